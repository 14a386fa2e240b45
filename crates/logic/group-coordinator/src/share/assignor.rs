//! The assignor `simple`: every partition has a member, and every member a partition. If there are more members than partitions, each
//! partition is shared by equally many. Members keep what they have, as far as that allows.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

use types::{PartitionIndex, TopicIdPartition, Uuid};

use super::Partitions;

/// A member, as the assignor sees it.
pub(super) struct Reader<'a> {
    pub(super) topics: BTreeSet<Uuid>,
    /// Its target so far.
    pub(super) target: &'a Partitions,
}

/// The target of each reader. If their subscriptions differ, each topic is shared on its own.
pub(super) fn assign(readers: &[Reader<'_>], assignable: &Partitions) -> Vec<Partitions> {
    let mut targets = vec![Partitions::new(); readers.len()];
    let topics: BTreeSet<Uuid> = readers.iter().flat_map(|reader| &reader.topics).copied().collect();
    let pools = match readers.iter().all(|reader| reader.topics == topics) {
        true => vec![topics],
        false => topics.into_iter().map(|topic| BTreeSet::from([topic])).collect(),
    };
    for pool in pools {
        let places: Vec<usize> =
            (0..readers.len()).filter(|at| readers[*at].topics.is_superset(&pool)).collect();
        let had: Vec<_> = places.iter().map(|at| of_topics(readers[*at].target, &pool)).collect();
        for (at, target) in places.into_iter().zip(share(&of_topics(assignable, &pool), &had)) {
            targets[at].extend(target);
        }
    }
    targets
}

fn of_topics(partitions: &Partitions, topics: &BTreeSet<Uuid>) -> Vec<TopicIdPartition> {
    let id = |topic_id, index| TopicIdPartition { topic_id, partition: PartitionIndex(index) };
    topics.iter().flat_map(|topic| partitions.range(id(*topic, 0)..=id(*topic, i32::MAX))).copied().collect()
}

/// Shares partitions among members that all read them; `had` is what each had before.
fn share(partitions: &[TopicIdPartition], had: &[Vec<TopicIdPartition>]) -> Vec<Vec<TopicIdPartition>> {
    let mut targets = vec![Vec::new(); had.len()];
    if partitions.is_empty() || had.is_empty() {
        return targets;
    }
    let sharing = had.len().div_ceil(partitions.len());
    let places = sharing * partitions.len();
    // Those who had most get the places that cannot be divided evenly.
    let mut order: Vec<usize> = (0..had.len()).collect();
    order.sort_by_key(|member| Reverse(had[*member].len()));
    let quotas = order
        .into_iter()
        .enumerate()
        .map(|(rank, member)| (member, places / had.len() + usize::from(rank < places % had.len())));
    let quotas: BTreeMap<usize, usize> = quotas.collect();

    let mut loads: BTreeMap<TopicIdPartition, usize> = partitions.iter().map(|it| (*it, 0)).collect();
    for (&member, &quota) in &quotas {
        for partition in &had[member] {
            if let Some(load) =
                loads.get_mut(partition).filter(|load| **load < sharing && targets[member].len() < quota)
            {
                *load += 1;
                targets[member].push(*partition);
            }
        }
    }
    let mut open: BTreeSet<_> =
        loads.into_iter().map(|(it, load)| (load, it)).filter(|(load, _)| *load < sharing).collect();
    for (target, quota) in targets.iter_mut().zip(quotas.into_values()) {
        // An open partition can only be the member's own if partitions are shared, and then it has two at most.
        while target.len() < quota
            && let Some(&(load, partition)) = open.iter().find(|(_, it)| sharing == 1 || !target.contains(it))
        {
            open.remove(&(load, partition));
            open.extend((load + 1 < sharing).then_some((load + 1, partition)));
            target.push(partition);
        }
    }
    targets
}

#[cfg(test)]
mod tests {
    use super::*;

    fn topic(number: u64, partitions: usize) -> impl Iterator<Item = TopicIdPartition> {
        let topic_id = Uuid::from_halves(1, number);
        (0..partitions as i32)
            .map(move |index| TopicIdPartition { topic_id, partition: PartitionIndex(index) })
    }

    fn assigned(had: &[Partitions], topics: impl Fn(usize) -> Vec<u64>, all: &Partitions) -> Vec<Partitions> {
        let ids = |member| topics(member).into_iter().map(|number| Uuid::from_halves(1, number)).collect();
        let readers: Vec<_> =
            had.iter().enumerate().map(|(member, target)| Reader { topics: ids(member), target }).collect();
        assign(&readers, all)
    }

    #[test]
    fn every_member_and_every_partition_is_served_while_members_come_and_go() {
        for partitions in 1..12 {
            let all: Partitions = topic(1, partitions).collect();
            let mut targets: Vec<Partitions> = Vec::new();
            for members in (1..30).chain((1..29).rev()) {
                let leaves = members < targets.len();
                targets.rotate_left(leaves.into());
                targets.resize(members, Partitions::new());
                targets = assigned(&targets, |_| vec![1], &all);
                let sizes = || targets.iter().map(Partitions::len);
                assert!(
                    sizes().min() >= Some(1) && sizes().max() <= sizes().min().map(|least| least + 1),
                    "{targets:?}"
                );
                for partition in &all {
                    let readers = targets.iter().filter(|target| target.contains(partition)).count();
                    assert!((1..=members.div_ceil(partitions)).contains(&readers), "{targets:?}");
                }
            }
        }
    }

    #[test]
    fn a_new_member_takes_partitions_only_from_others() {
        let all: Partitions = topic(1, 7).collect();
        let mut two = assigned(&[Partitions::new(), Partitions::new()], |_| vec![1], &all);
        two.push(Partitions::new());
        let three = assigned(&two, |_| vec![1], &all);
        assert!(three[0].is_subset(&two[0]) && three[1].is_subset(&two[1]), "{two:?} became {three:?}");
    }

    #[test]
    fn a_topic_is_shared_by_those_who_subscribe_to_it() {
        let all: Partitions = topic(1, 2).chain(topic(2, 1)).chain(topic(3, 1)).collect();
        let targets =
            assigned(&[Partitions::new(), Partitions::new()], |member| vec![1, 2][..=member].to_vec(), &all);
        assert_eq!(
            targets,
            [topic(1, 1).collect(), topic(1, 2).skip(1).chain(topic(2, 1)).collect::<Partitions>()]
        );
    }
}
