//! Questions to the cluster that several routes have.

use std::collections::BTreeMap;

use client::admin::{Admin, OffsetSpec, PartitionDescription, TopicDescription};
use client::consumer::IsolationLevel;
use types::{LeaderEpoch, Offset, TopicPartition};

use crate::call::Call;
use crate::error::{ApiError, Code, Result, only};

/// The topic in the path.
#[io::boxed]
pub(crate) async fn topic(call: &Call) -> Result<TopicDescription> {
    only(call.admin().describe_topics(&[call.topic().to_owned()]).await?)
}

/// The names of the topics that the user may describe.
#[io::boxed]
pub(crate) async fn topic_names(call: &Call) -> Result<Vec<String>> {
    let topics = call.admin().list_topics().await?;
    Ok(topics.into_iter().filter(|topic| !topic.is_internal).map(|topic| topic.name).collect())
}

/// The partition in the path.
#[io::boxed]
pub(crate) async fn partition(call: &Call) -> Result<PartitionDescription> {
    let index = call.path.parsed("partition")?.unwrap_or(-1);
    let found = topic(call).await?.partitions.into_iter().find(|partition| partition.index.0 == index);
    found.ok_or_else(|| no_partition(call.topic(), index))
}

pub(crate) fn no_partition(topic: &str, index: i32) -> ApiError {
    Code::UnknownPartition.because(format!("{topic} has no partition {index}"))
}

/// The partition in the path, with its first offset and its end.
#[io::boxed]
pub(crate) async fn bounds(call: &Call) -> Result<(TopicPartition, [Option<Offset>; 2])> {
    let asked = [TopicPartition::new(call.topic(), partition(call).await?.index)];
    let mut bounds = [None; 2];
    for (bound, spec) in bounds.iter_mut().zip([OffsetSpec::Earliest, OffsetSpec::Latest]) {
        *bound = offsets(call.admin(), &asked, spec, IsolationLevel::ReadUncommitted)
            .await?
            .into_values()
            .next()
            .map(|(offset, _)| offset);
    }
    let [partition] = asked;
    Ok((partition, bounds))
}

/// One offset of each partition, with its leader epoch. Only a search by time omits partitions: those without such a record.
#[io::boxed]
pub(crate) async fn offsets(
    admin: &Admin,
    partitions: &[TopicPartition],
    spec: OffsetSpec,
    isolation: IsolationLevel,
) -> Result<BTreeMap<TopicPartition, (Offset, LeaderEpoch)>> {
    let queries = partitions.iter().map(|partition| (partition.clone(), spec)).collect();
    let mut listed = admin.list_offsets(&queries, isolation).await?;
    let mut offsets = BTreeMap::new();
    for partition in queries.into_keys() {
        match listed.remove(&partition).transpose()?.and_then(|it| Some((it.offset?, it.leader_epoch))) {
            Some((offset, epoch)) => {
                offsets.insert(partition, (offset, epoch.unwrap_or(LeaderEpoch::NONE)));
            }
            None if matches!(spec, OffsetSpec::Timestamp(_)) => {}
            None => return Err(Code::Retriable.because(format!("the leader of {partition} tells no offset"))),
        }
    }
    Ok(offsets)
}
