//! What waits at a partition, and what holds it: everything is looked up in memory, under the locks of one look.

use std::collections::BTreeMap;

use config::StorageMode;
use metadata::{ClusterImage, MetadataImage, PartitionImage};
use tokio::time::Instant;
use types::measures::ReplicaCounts;
use types::{LeaderEpoch, NodeId, Offset, PartitionIndex, TopicIdPartition, TopicPartition};
use waits::{OpenTransaction, PartitionWait, TierWait, UnopenedLog, WaitingFetch};

use super::Partitions;
use super::unopened_logs::Unopened;
use crate::delayed::{DelayedFetch, DelayedProduce};
use crate::partition::{Isolation, Partition, ProducerEntry, TierSummary};

/// Waiting requests of one kind that are listed; the others are counted.
const REQUESTS_TOLD_MAX: usize = 100;

/// Producers repeat refused requests. If none has been refused for so long, no producer waits, and the disk may have space again.
const REFUSAL_TOLD_MS: i64 = 60_000;

/// The state of a partition, and the requests that wait on it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PartitionWhy {
    /// Its leader.
    pub leader: Option<NodeId>,
    /// Counts the leaders.
    pub leader_epoch: LeaderEpoch,
    /// All replicas, preferred leader first.
    pub replicas: Vec<NodeId>,
    /// The replicas in sync.
    pub isr: Vec<NodeId>,
    /// Its log, where this broker leads and has opened it.
    pub log: Option<LogWhy>,
    /// What it has in remote storage, if it is tiered.
    pub tier: Option<TierSummary>,
    /// What requests wait for, and what holds back the offsets. Empty if nothing is wrong and no request waits.
    pub waits: Vec<PartitionWait>,
}

/// The state of a partition's log.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct LogWhy {
    /// First offset that can be read.
    pub log_start: Offset,
    /// First offset on the local disk, if the topic is tiered.
    pub local_start: Option<Offset>,
    /// Up to where read_committed consumers see, exclusive.
    pub last_stable: Offset,
    /// Up to where consumers see, exclusive.
    pub high_watermark: Offset,
    /// Offset of the next record.
    pub log_end: Offset,
    /// Everything below is durable in the segments.
    pub flushed: Offset,
    /// The end of what survives a power failure: beyond `flushed`, the journal has it.
    pub durable_end: Offset,
    /// Bytes above that.
    pub unflushed_bytes: u64,
    /// How long the oldest record that is not flushed has waited for it.
    pub unflushed_ms: Option<i64>,
    /// `flush.messages`.
    pub flush_messages: i64,
    /// `flush.ms`.
    pub flush_ms: i64,
    /// `min.insync.replicas`.
    pub min_insync_replicas: i32,
    /// Bytes of its batches.
    pub size_bytes: u64,
    /// The same, where pointers count as their batches.
    pub data_bytes: u64,
    /// The number of its segments on the local disk.
    pub segments: usize,
    /// That of its topic.
    pub storage_mode: StorageMode,
    /// First offset that no cleaning has reached, if the topic is compacted; `None` if no cleaning has finished.
    pub first_dirty: Option<Option<Offset>>,
    /// Transactions that are open here.
    pub open_transactions: usize,
    /// Produce requests that wait.
    pub waiting_produces: usize,
    /// Fetch requests that wait.
    pub waiting_fetches: usize,
}

/// Why nothing is known of a partition's waits.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum PartitionWhyError {
    /// No topic has this name.
    #[error("no topic has this name")]
    UnknownTopic,
    /// The topic has fewer partitions.
    #[error("the topic has {partitions} partitions")]
    UnknownPartition {
        /// How many it has, from 0 on.
        partitions: usize,
    },
    /// Another broker knows.
    #[error("node {leader} leads the partition")]
    LedElsewhere {
        /// Which.
        leader: NodeId,
    },
}

impl Partitions {
    /// The state of a partition and what waits on it. Only its leader knows that; if it has no leader, every broker can say so.
    ///
    /// # Errors
    /// See [`PartitionWhyError`].
    pub fn why_partition(
        &self,
        topic: &str,
        index: PartitionIndex,
    ) -> Result<PartitionWhy, PartitionWhyError> {
        let image = self.metadata.image();
        let topic = image.topics.by_name(topic).ok_or(PartitionWhyError::UnknownTopic)?;
        let unknown = PartitionWhyError::UnknownPartition { partitions: topic.partitions.len() };
        let state = topic.partition(index).ok_or(unknown)?;
        let mut why = PartitionWhy {
            leader: state.leader,
            leader_epoch: state.leader_epoch,
            replicas: state.replicas.clone(),
            isr: state.isr.clone(),
            log: None,
            tier: None,
            waits: Vec::new(),
        };
        let id = TopicIdPartition { topic_id: topic.id, partition: index };
        match (state.leader, self.registry.get(&id)) {
            (None, _) => {
                // A log in a data directory that is offline leaves its partition without a leader, too.
                why.waits.extend(self.why_not_open(&id));
                let (replicas, in_sync) = (state.replicas.clone(), state.isr.clone());
                let mut eligible = in_sync.clone();
                eligible.extend(state.eligible_leader_replicas.iter().filter(|node| !in_sync.contains(node)));
                if eligible.is_empty() {
                    // The first of them leads when it is back. The last leader does so even after it was unregistered.
                    eligible.extend(state.last_known_eligible.first());
                }
                why.waits.push(PartitionWait::NoLeader { replicas, in_sync, eligible });
            }
            (Some(leader), _) if leader != self.metadata.node_id() => {
                return Err(PartitionWhyError::LedElsewhere { leader });
            }
            (Some(node), None) => {
                why.waits.push(self.why_not_open(&id).unwrap_or(PartitionWait::LogOpening { node }));
            }
            (Some(_), Some(partition)) => {
                self.look_at(&partition, &mut why);
                why.waits.splice(0..0, absences(&image.cluster, partition.name(), state));
            }
        }
        Ok(why)
    }

    /// Why this broker has not opened the log of a partition; `None` if no attempt has failed.
    pub(crate) fn why_not_open(&self, id: &TopicIdPartition) -> Option<PartitionWait> {
        let node = self.metadata.node_id();
        Some(match self.unopened_logs.reason(id)? {
            Unopened::Unreadable { reason, .. } => PartitionWait::LogNotOpened { node, reason },
            Unopened::NotYet { reason, .. } => PartitionWait::LogNotOpenedYet { node, reason },
            Unopened::NotMade(reason) => PartitionWait::LogNotMade { node, reason },
            Unopened::Offline(reason) => PartitionWait::LogNotOpened { node, reason },
        })
    }

    /// The log of a partition that this broker failed to open or create, and what that waits for.
    pub(crate) fn unopened_log(
        &self,
        image: &MetadataImage,
        topic: &str,
        index: PartitionIndex,
    ) -> Option<UnopenedLog> {
        let id = TopicIdPartition { topic_id: image.topics.id_of(topic)?, partition: index };
        let wait = Box::new(self.why_not_open(&id)?);
        Some(UnopenedLog { partition: TopicPartition::new(topic, index), wait })
    }

    fn look_at(&self, partition: &Partition, why: &mut PartitionWhy) {
        let produces =
            self.listeners.delayed_produces().notes(&partition.id(), |note| produce_wait(partition, note));
        let fetches =
            self.listeners.delayed_fetches().notes(&partition.id(), |note| fetch_wait(partition, note));
        let fetches: Vec<PartitionWait> = fetches.into_iter().flatten().collect();
        let (log, config) = (partition.log(), partition.log().config());
        let offsets = log.offsets();
        let open = open_transactions(partition);
        let now_ms = self.clock.now_ms();
        let stands = LogWhy {
            log_start: offsets.log_start,
            local_start: log.is_tiered().then_some(offsets.local_start),
            last_stable: offsets.last_stable,
            high_watermark: offsets.high_watermark,
            log_end: offsets.log_end,
            flushed: log.recovery_point(),
            durable_end: log.durable_end(),
            unflushed_bytes: log.unflushed_bytes(),
            unflushed_ms: log.unflushed_ms(now_ms),
            flush_messages: config.flush_messages,
            flush_ms: config.flush_ms,
            min_insync_replicas: config.min_insync_replicas,
            size_bytes: log.size(),
            data_bytes: log.data_bytes(),
            storage_mode: config.storage_mode,
            first_dirty: config.cleanup_policy.compact.then(|| log.first_dirty_offset()),
            open_transactions: open.len(),
            segments: partition.log().segment_count(),
            waiting_produces: produces.len(),
            waiting_fetches: fetches.len(),
        };
        let held = self.holds(partition, why, &stands);
        why.waits.extend(held);
        why.waits.extend(
            partition.tier_waits().into_iter().filter(|wait| !wait.is_defect()).map(PartitionWait::Tier),
        );
        why.tier = partition.tier_summary();
        why.waits.extend(transaction_wait(&open, partition, now_ms));
        why.waits.extend(produces.into_iter().take(REQUESTS_TOLD_MAX));
        why.waits.extend(fetches.into_iter().take(REQUESTS_TOLD_MAX));
        why.log = Some(stands);
    }

    /// What holds the log and its high watermark.
    fn holds(&self, partition: &Partition, why: &PartitionWhy, stands: &LogWhy) -> Vec<PartitionWait> {
        let mut waits = self.defects(partition, why.isr.len(), why.replicas.len());
        waits.extend(self.records_lost().remove(partition.name()));
        waits.extend(self.mirror_wait(partition));
        let LogWhy { high_watermark, log_end, flushed, .. } = *stands;
        if high_watermark < log_end {
            waits.push(match partition.is_held_by_own_disk() {
                true => PartitionWait::NotFlushed { high_watermark, flushed, log_end },
                false => PartitionWait::NotReplicated { high_watermark, log_end, in_sync: why.isr.clone() },
            });
        }
        waits
    }

    /// The partitions whose logs were incomplete when they were opened.
    pub(crate) fn records_lost(&self) -> BTreeMap<TopicPartition, PartitionWait> {
        let mut lost: BTreeMap<TopicPartition, Vec<String>> = BTreeMap::new();
        for finding in self.log_dirs.findings() {
            lost.entry(finding.partition).or_default().push(finding.missing);
        }
        lost.into_iter().map(|(name, missing)| (name, PartitionWait::RecordsLost { missing })).collect()
    }

    /// Problems that do not end without action, or only after disk space has been freed.
    pub(crate) fn defects(
        &self,
        partition: &Partition,
        in_sync: usize,
        replicas: usize,
    ) -> Vec<PartitionWait> {
        let (log, config, node) = (partition.log(), partition.log().config(), self.metadata.node_id());
        let mut waits = Vec::new();
        if log.has_failed() {
            waits.push(PartitionWait::LogFailed { node });
        } else if let Some(refusal) = partition.last_refusal()
            && let ago_ms = self.clock.now_ms().saturating_sub(refusal.at_ms).max(0)
            && ago_ms < REFUSAL_TOLD_MS
        {
            let is_alone = || partition.has_followers() && partition.order_of_succession().is_none();
            let alone =
                || is_alone().then(|| "no other replica that is in sync could lead instead".to_owned());
            let handover = self.handovers.last_attempt(&partition.id()).or_else(alone);
            waits.push(PartitionWait::AppendRefused { node, reason: refusal.reason, ago_ms, handover });
        }
        let unread = self.listeners.coordinators().unread_log(partition);
        waits.extend(unread.map(PartitionWait::CoordinatorLogNotRead));
        let minimum = usize::try_from(config.min_insync_replicas).unwrap_or(1);
        let counts = ReplicaCounts {
            is_led: true,
            all: replicas,
            adding: 0,
            in_sync,
            min_in_sync: partition.leadership().needed_in_sync(minimum),
        };
        if counts.is_under_min_in_sync() {
            waits.push(PartitionWait::TooFewInSync { in_sync, needed: counts.needed_in_sync() });
        }
        if config.cleanup_policy.compact && log.is_unfit_for_cleaning() {
            let first_dirty = log.first_dirty_offset().unwrap_or(log.log_start_offset());
            waits.push(PartitionWait::NotCleaned { first_dirty });
        }
        if partition.led_epoch().is_none()
            && backup::restore_of(&self.metadata.image(), &partition.name().topic).is_some()
        {
            waits.push(PartitionWait::Tier(TierWait::NotRestored));
        }
        waits.extend(partition.tier_waits().into_iter().filter(TierWait::is_defect).map(PartitionWait::Tier));
        waits
    }
}

/// Replicas that do not have every record, and why the partition does not get to new ones.
fn absences(
    cluster: &ClusterImage,
    partition: &TopicPartition,
    state: &PartitionImage,
) -> Vec<PartitionWait> {
    let is_in_service = |node: &NodeId| cluster.broker(*node).is_some_and(|broker| !broker.fenced);
    let lacking = |nodes: &[NodeId]| {
        let nodes = nodes.iter().filter(|node| !state.isr.contains(node)).copied();
        nodes.partition::<Vec<NodeId>, _>(is_in_service)
    };
    let mut waits = Vec::new();
    if state.is_reassigning() {
        waits.push(PartitionWait::Reassigning {
            partition: partition.to_string(),
            adding: state.adding_replicas.clone(),
            removing: state.removing_replicas.clone(),
            missing: lacking(&state.adding_replicas).1,
        });
    }
    // Replicas that are being added are reported above.
    let is_old = |node: &&NodeId| !state.adding_replicas.contains(node);
    let old: Vec<NodeId> = state.replicas.iter().filter(is_old).copied().collect();
    let (behind, missing) = lacking(&old);
    if !behind.is_empty() || !missing.is_empty() {
        waits.push(PartitionWait::ReplicasNotInSync { missing, behind });
    }
    waits
}

/// The oldest open transaction: it holds the last stable offset.
pub(crate) fn transaction_wait(
    open: &[(Offset, ProducerEntry)],
    partition: &Partition,
    now_ms: i64,
) -> Option<PartitionWait> {
    let (first_offset, producer) = open.first()?;
    let offsets = partition.log().offsets();
    Some(PartitionWait::OpenTransaction(OpenTransaction {
        producer_id: producer.producer_id,
        producer_epoch: producer.producer_epoch,
        first_offset: *first_offset,
        last_stable: offsets.last_stable,
        high_watermark: offsets.high_watermark,
        silent_ms: now_ms.saturating_sub(producer.last_timestamp_ms).max(0),
        others: open.len() - 1,
    }))
}

/// Who has a transaction open, by its first offset.
pub(crate) fn open_transactions(partition: &Partition) -> Vec<(Offset, ProducerEntry)> {
    let producers = partition.log().producers().into_iter();
    let open = producers.filter_map(|entry| Some((entry.current_transaction_first_offset?, entry)));
    let mut open: Vec<_> = open.collect();
    open.sort_unstable_by_key(|(first_offset, _)| *first_offset);
    open
}

fn produce_wait(partition: &Partition, note: &DelayedProduce) -> PartitionWait {
    let (client, end) = ((*note.client).clone(), note.end);
    let (waited_ms, left_ms) = (since_ms(note.since), until_ms(note.deadline));
    match note.is_flush_due && partition.log().recovery_point() < end {
        true => PartitionWait::ProduceNotFlushed { client, end, waited_ms, left_ms },
        false => PartitionWait::ProduceNotCommitted { client, end, waited_ms, left_ms },
    }
}

fn fetch_wait(partition: &Partition, note: &DelayedFetch) -> Option<PartitionWait> {
    let entry = note.entries.iter().find(|entry| entry.partition.id() == partition.id())?;
    // A replica that waits for new records is as it should be.
    if note.bounds.isolation == Isolation::LogEnd {
        return None;
    }
    let fetch_offset = entry.request.fetch_offset;
    let visible_end = partition.visible_end(note.bounds.isolation);
    let fetch = WaitingFetch {
        client: note.client.clone(),
        fetch_offset,
        visible_end,
        min_bytes: note.bounds.min_bytes,
        waited_ms: since_ms(note.since),
        left_ms: until_ms(note.since + note.bounds.max_wait),
    };
    let is_held =
        note.bounds.isolation == Isolation::ReadCommitted && visible_end < partition.log().high_watermark();
    Some(match fetch_offset < visible_end {
        true if fetch_offset < partition.log().offsets().local_start => PartitionWait::FetchFromTier(fetch),
        true if fetch.min_bytes <= 1 && partition.log().pointers_start().is_some() => {
            PartitionWait::FetchFromTier(fetch)
        }
        true => PartitionWait::FetchBelowMinBytes(fetch),
        false if is_held => PartitionWait::FetchBehindTransaction(fetch),
        false => PartitionWait::FetchAtEnd(fetch),
    })
}

fn since_ms(since: Instant) -> i64 {
    i64::try_from(since.elapsed().as_millis()).unwrap_or(i64::MAX)
}

fn until_ms(until: Instant) -> i64 {
    let left = until.saturating_duration_since(Instant::now());
    i64::try_from(left.as_millis()).unwrap_or(i64::MAX)
}
