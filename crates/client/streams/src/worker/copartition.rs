//! Checks that equal keys of joined topics meet in one task.

use std::ops::ControlFlow;

use client::consumer::PartitionRecords;
use topology::Subtopology;
use topology::runtime::TaskId;
use types::{TopicName, TopicPartition};

use crate::cluster;
use crate::error::{Fault, StreamsError};
use crate::rules::placement::Placement;
use crate::shared::Shared;

/// Checks the numbers of partitions that a join needs, but that the coordinator of a streams group is not told about.
pub(super) async fn check(shared: &Shared, part: &Subtopology) -> Result<(), Fault> {
    // `rules::layout` checks those of a classic group.
    for group in part.copartition_groups.iter().filter(|_| shared.settings.classic.is_none()) {
        let covers = |declared: &Vec<TopicName>| group.iter().all(|topic| declared.contains(topic));
        if part.declared_copartition_groups.iter().any(covers) {
            continue;
        }
        let mut counts = Vec::new();
        for name in group {
            let topic =
                cluster::patiently(shared.settings.task_timeout, || cluster::topic(&shared.admin, name));
            counts.push(topic.await?.partitions.len());
        }
        if counts.iter().any(|count| *count != counts[0]) {
            let problem = format!(
                "{group:?} need equal numbers of partitions, but have {counts:?}; give the inputs of their join or \
                 cogroup new repartition topics with `Repartition::partitions`"
            );
            return Err(StreamsError::Topics(problem).into());
        }
    }
    Ok(())
}

/// What examines the keys of an input; `None` if their places cannot matter.
pub(super) fn placement_of(shared: &Shared, id: TaskId, input: &TopicPartition) -> Option<Placement> {
    let group = shared.subtopology(id).copartition_groups.iter().position(|it| it.contains(&input.topic))?;
    let partitions = shared.topics.current().get(&input.topic)?.partitions;
    (partitions > 1).then(|| Placement::new(group, input.partition, partitions))
}

/// Shows keys to a placement that wants them. Returns whether they have decided it.
pub(super) fn sample(placement: &mut Placement, records: &PartitionRecords) -> bool {
    if !placement.wants_keys() {
        return false;
    }
    // The task reports records that cannot be read.
    let _ = records.for_each(|record| {
        placement.see(record.key);
        if placement.wants_keys() { ControlFlow::Continue(()) } else { ControlFlow::Break(()) }
    });
    placement.is_default.is_some()
}
