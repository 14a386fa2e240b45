//! The round-robin assignor: the members get the partitions in turn, in the order of the topics. Members that
//! are not subscribed to a topic are skipped.

use super::{Assignment, Members, PartitionCounts, in_order, partitions_of};

pub(super) fn assign(members: &Members, counts: &PartitionCounts) -> Assignment {
    let mut assignment: Assignment = members.keys().map(|id| (id.clone(), Vec::new())).collect();
    let readers = in_order(members.iter());
    let mut turn = 0;
    for partition in partitions_of(counts.iter().map(|(topic, count)| (topic, *count))) {
        // Every topic here has a subscribed member, so this loop ends.
        while !members[readers[turn]].topics.contains(&partition.topic) {
            turn = (turn + 1) % readers.len();
        }
        assignment.get_mut(readers[turn]).expect("every member has an entry").push(partition);
        turn = (turn + 1) % readers.len();
    }
    assignment
}
