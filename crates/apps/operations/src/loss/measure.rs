//! Requests the offsets and sizes of the logs that a command cuts.

use std::collections::BTreeMap;
use std::time::Duration;

use client::admin::{Admin, OffsetSpec, ReplicaFilter};
use client::consumer::IsolationLevel;
use config::StorageMode;
use tokio::time::{Instant, timeout, timeout_at};
use types::{NodeId, Offset, TopicPartition};
use waits::FactValue;

use super::amount::{Amount, Cut, Log, scaled};
use crate::connect::with_short_timeouts;
use crate::extent::{self, Extent};

/// The longest time for which a measurement delays its command.
const MEASURING_TIME_MAX: Duration = Duration::from_secs(12);

/// The same for the numbers of segments, which take a request for each partition.
const SEGMENTS_TIME_MAX: Duration = Duration::from_secs(4);

/// A partition, its leader if it has one, and the part of its log that is deleted.
pub(super) type PartitionCut = (TopicPartition, Option<NodeId>, Cut);

/// What the leaders have answered so far.
#[derive(Default)]
struct Answers {
    extents: BTreeMap<TopicPartition, Extent>,
    /// The offsets for [`Cut::BeforeListed`].
    listed: BTreeMap<TopicPartition, Option<Offset>>,
    bytes: BTreeMap<TopicPartition, i64>,
}

/// What the retention does with the records beyond its limit. Brokers delete only whole segments.
#[derive(Default)]
pub(super) struct Expiry {
    /// The records that the next check of the retention can delete.
    pub(super) now: Amount,
    /// Whether some of those may share a segment with records that stay.
    pub(super) is_upper_bound: bool,
    /// The records that are known to share a segment with records that stay.
    pub(super) later: Amount,
}

/// Measures what the cuts delete.
pub(super) async fn amount(admin: &Admin, cuts: &[PartitionCut]) -> Amount {
    let mut amount = Amount::default();
    for (partition, log, cut) in logs(admin, cuts).await {
        amount.add(&partition, log, cut);
    }
    amount
}

/// Measures what cuts of whole segments delete.
pub(super) async fn expiry(admin: &Admin, cuts: &[PartitionCut]) -> Expiry {
    let logs = logs(admin, cuts).await;
    let (admin, deadline) = (with_short_timeouts(admin), Instant::now() + SEGMENTS_TIME_MAX);
    let mut expiry = Expiry::default();
    for (partition, log, cut) in logs {
        if log.is_some_and(|log| log.is_split_by(cut)) {
            if Instant::now() < deadline
                && timeout_at(deadline, reported(&admin, &partition, "segments")).await == Ok(Some(1))
            {
                expiry.later.add(&partition, log, cut);
                continue;
            }
            expiry.is_upper_bound = true;
        }
        expiry.now.add(&partition, log, cut);
    }
    expiry
}

/// Each partition with its log, if its leader has answered, and with its cut in offsets.
#[io::boxed]
async fn logs(admin: &Admin, cuts: &[PartitionCut]) -> Vec<(TopicPartition, Option<Log>, Cut)> {
    let (mut answers, mut logs) = (Answers::default(), Vec::new());
    // After a timeout or an error, the amount names what is not known.
    let _ = timeout(MEASURING_TIME_MAX, answers.ask(&with_short_timeouts(admin), cuts)).await;
    for (partition, _, cut) in cuts {
        let bytes = answers.bytes.get(partition).copied();
        let log = answers.extents.get(partition).map(|&extent| Log { extent, bytes });
        let cut = match answers.listed.get(partition).zip(log) {
            // The log may have grown between the two answers.
            Some((Some(offset), log)) => Cut::Before(log.extent.end.min(*offset)),
            Some((None, _)) => Cut::All,
            None => *cut,
        };
        logs.push((partition.clone(), log, cut));
    }
    logs
}

impl Answers {
    async fn ask(&mut self, admin: &Admin, cuts: &[PartitionCut]) -> Option<()> {
        let mut leaders: BTreeMap<_, _> =
            cuts.iter().filter_map(|(it, leader, _)| Some((it.clone(), (*leader)?))).collect();
        self.extents = extent::of_partitions(admin, leaders.keys().cloned()).await.ok()?;
        leaders.retain(|partition, _| self.extents.get(partition).is_some_and(|it| it.records() > 0));
        if leaders.is_empty() {
            return None;
        }
        let queries = cuts.iter().filter_map(|(partition, _, cut)| match cut {
            Cut::BeforeListed(spec) if leaders.contains_key(partition) => Some((partition.clone(), *spec)),
            _ => None,
        });
        self.listed = offsets(admin, &queries.collect()).await;

        let queries = leaders.keys().map(|it| (it.clone(), OffsetSpec::LatestTiered)).collect();
        for (partition, last) in offsets(admin, &queries).await {
            let extent = *self.extents.get(&partition)?;
            let Some(last) = last.filter(|last| *last >= extent.begin) else { continue };
            // The local size of a tiered log says little. The size of the whole log is extrapolated from its remote part.
            leaders.remove(&partition);
            if let Some(bytes) = reported(admin, &partition, "remote bytes").await {
                self.bytes.insert(partition, scaled(bytes, extent.records(), last.0 - extent.begin.0 + 1));
            }
        }
        let mut topics: Vec<_> = leaders.keys().map(|it| it.topic.to_string()).collect();
        topics.dedup();
        let diskless =
            admin.topic_config_values(&topics, StorageMode::DISKLESS_KEY).await.unwrap_or_default();
        // Their files have only pointers.
        for partition in
            Vec::from_iter(leaders.keys().filter(|it| diskless.contains_key(&*it.topic)).cloned())
        {
            leaders.remove(&partition);
            self.bytes
                .extend(reported(admin, &partition, "data bytes").await.map(|bytes| (partition, bytes)));
        }
        let local = Vec::from_iter(leaders.keys().cloned());
        for (node, directories) in admin.describe_log_dirs_by_broker(ReplicaFilter::Of(&local)).await.ok()? {
            for (partition, replica) in directories.into_iter().flatten().flat_map(|it| it.partitions) {
                if leaders.get(&partition) == Some(&node) && !replica.is_future {
                    self.bytes.insert(partition, replica.bytes);
                }
            }
        }
        Some(())
    }
}

/// The answers of ListOffsets, without the partitions that have failed.
async fn offsets(
    admin: &Admin,
    queries: &BTreeMap<TopicPartition, OffsetSpec>,
) -> BTreeMap<TopicPartition, Option<Offset>> {
    let listed = admin.list_offsets(queries, IsolationLevel::ReadUncommitted).await.unwrap_or_default();
    listed.into_iter().filter_map(|(partition, it)| Some((partition, it.ok()?.offset))).collect()
}

/// A number about a partition that only brokers of Milena report.
async fn reported(admin: &Admin, partition: &TopicPartition, name: &str) -> Option<i64> {
    match admin.why_partition(partition).await.ok()?.facts.iter().find(|fact| fact.name == name)?.value {
        FactValue::Number(number) => Some(number),
        _ => None,
    }
}
