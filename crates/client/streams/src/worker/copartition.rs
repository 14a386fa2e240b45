//! Checks the numbers of partitions that a join needs, but that the coordinator of a streams group is not told about.

use topology::Subtopology;
use types::TopicName;

use crate::cluster;
use crate::error::{Fault, StreamsError};
use crate::shared::Shared;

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
