//! The number of records in topics.

use std::collections::BTreeMap;

use client::ClientError;
use client::admin::{Admin, ListedOffset, OffsetSpec, Outcomes};
use client::consumer::IsolationLevel;
use types::{Offset, TopicPartition};

/// The first and last offset of each partition that is available.
#[derive(Clone, Copy, Debug)]
pub struct Extent {
    /// The log start offset.
    pub begin: Offset,
    /// The offset after the last record.
    pub end: Offset,
}

impl Extent {
    /// The number of offsets, which includes compacted records and transaction markers.
    pub fn records(self) -> i64 {
        (self.end.0 - self.begin.0).max(0)
    }
}

/// Requests the offsets of some partitions.
pub async fn of_partitions(
    admin: &Admin,
    partitions: impl Iterator<Item = TopicPartition>,
) -> Result<BTreeMap<TopicPartition, Extent>, ClientError> {
    let mut queries: BTreeMap<_, _> = partitions.map(|partition| (partition, OffsetSpec::Earliest)).collect();
    let begins = admin.list_offsets(&queries, IsolationLevel::ReadUncommitted).await?;
    queries.values_mut().for_each(|spec| *spec = OffsetSpec::Latest);
    let ends = admin.list_offsets(&queries, IsolationLevel::ReadUncommitted).await?;
    let extents = queries.into_keys().filter_map(|partition| {
        let begin = begins.get(&partition)?.as_ref().ok()?.offset?;
        let end = ends.get(&partition)?.as_ref().ok()?.offset?;
        Some((partition, Extent { begin, end }))
    });
    Ok(extents.collect())
}

/// The log start offsets of the partitions whose `ends` are known. No other is requested, because it would only delay the command.
pub async fn starts(
    admin: &Admin,
    ends: &Outcomes<TopicPartition, ListedOffset>,
) -> Result<BTreeMap<TopicPartition, Offset>, ClientError> {
    let queries =
        ends.iter().filter(|(_, end)| end.is_ok()).map(|(it, _)| (it.clone(), OffsetSpec::Earliest));
    let starts = admin.list_offsets(&queries.collect(), IsolationLevel::ReadUncommitted).await?;
    Ok(starts.into_iter().filter_map(|(partition, it)| Some((partition, it.ok()?.offset?))).collect())
}
