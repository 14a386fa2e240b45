//! The logs that one fetcher writes to. Responses of the leader are appended to them, or change the next requests.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use ::replication::EpochEnd;
use ::replication::follower::{Followers, LocalLog, Next, Repair, repair};
use protocol::Records;
use protocol::messages::fetch_response::{FetchResponse, PartitionData};
use storage::AppendTarget;
use tokio::time::Instant;
use types::{ErrorCode, LeaderEpoch, Offset, PartitionIndex, TopicIdPartition, TopicPartition};

use super::ReplicaFetcherManager;
use super::leader::Ranged;
use super::replica_fetchers::{Following, FoundStart, News};
use super::requests::{Asked, error_code};
use crate::partition::{Fetched, FollowError, Partition};
use crate::partitions::Partitions;

/// The partitions of a fetcher.
#[derive(Debug)]
pub(super) struct Copies {
    manager: Arc<ReplicaFetcherManager>,
    /// What times of [`Followers`] are counted from.
    began_at: Instant,
    /// `replica.fetch.backoff.ms`.
    backoff: Duration,
    followers: Followers,
    partitions: BTreeMap<TopicIdPartition, Arc<Partition>>,
    /// What last went wrong with a partition, so that it is logged once.
    troubles: BTreeMap<TopicIdPartition, String>,
    /// How long the partitions wait whose leader does not know yet that it leads.
    waits: BTreeMap<TopicIdPartition, Duration>,
    /// Partitions for which the driver is to ask remote storage where they go on.
    below_tier: Vec<Following>,
}

/// What is to be done to logs.
#[derive(Debug)]
pub(super) enum Work {
    /// Cut them at these offsets.
    Truncate(Vec<(TopicIdPartition, Offset)>),
    /// Make them fit their leader's, which begin and end there.
    Fit(Vec<Ranged>),
    /// Let them go on after remote storage.
    StartAfterTier(Vec<FoundStart>),
    /// Append the records of a fetch.
    Take(FetchResponse),
}

/// The first wait for a leader that does not know yet that it leads. Meanwhile, no record with acks=all is acknowledged.
const FIRST_WAIT: Duration = Duration::from_millis(20);

/// Appending this number of bytes takes less than the millisecond that a thread of the network may spend on a Produce request.
const SHORT_BYTES_MAX: usize = 2 << 20;

fn diverges(data: &PartitionData) -> bool {
    data.diverging_epoch.epoch >= 0
}

/// The state of a log, which is synced if it has records that count only then: [`Copies::change`] receives its new state.
fn synced_log(partition: &Partition) -> LocalLog {
    let log = partition.local_log();
    if log.replicated_end < log.log_end {
        partition.ask_for_sync();
    }
    log
}

impl Copies {
    pub(super) fn new(manager: Arc<ReplicaFetcherManager>, backoff: Duration) -> Self {
        Self {
            manager,
            began_at: Instant::now(),
            backoff,
            followers: Followers::default(),
            partitions: BTreeMap::new(),
            troubles: BTreeMap::new(),
            waits: BTreeMap::new(),
            below_tier: Vec::new(),
        }
    }

    /// Whether it may be done by a thread that serves connections.
    pub(super) fn is_short(&self, work: &Work) -> bool {
        let Work::Take(response) = work else { return false };
        let topics = response.responses.iter();
        let mut partitions =
            topics.flat_map(|topic| topic.partitions.iter().map(|data| (topic.topic_id, data)));
        let bytes =
            partitions.clone().map(|(_, data)| data.records.as_ref().map_or(0, Records::len)).sum::<usize>();
        let waits_for_disk = |topic_id, data: &PartitionData| {
            let id = TopicIdPartition { topic_id, partition: PartitionIndex(data.partition_index) };
            self.partitions.get(&id).is_some_and(|partition| {
                let log = partition.log();
                log.would_wait(data.records.as_ref().map_or(0, Records::len), AppendTarget::Tail)
                    || log.config().flush_messages == 1
                    || data.log_start_offset > log.log_start_offset().0
            })
        };
        bytes <= SHORT_BYTES_MAX
            && !partitions.any(|(topic, data)| diverges(data) || waits_for_disk(topic, data))
    }

    /// Whether there are none.
    pub(super) fn is_empty(&self) -> bool {
        self.followers.is_empty()
    }

    /// Returns what to do next. While throttled replicas exceed their quota, those that lag are excluded.
    pub(super) fn next(&mut self) -> Next {
        let exceeded_until = self.manager.quotas.follower.exceeded_until();
        let is_throttled = |id: &TopicIdPartition| self.partitions[id].is_throttled_as_follower();
        let is_throttled: Option<&dyn Fn(&_) -> _> =
            if exceeded_until.is_some() { Some(&is_throttled) } else { None };
        let are_held_back = self.followers.hold_back(is_throttled);
        let next = self.followers.next(self.began_at.elapsed());
        let allowed = exceeded_until.filter(|_| are_held_back).map(|until| until - self.began_at);
        match next {
            Next::Wait(until) => Next::Wait(until.into_iter().chain(allowed).min()),
            next => next,
        }
    }

    /// A time of [`Next::Wait`].
    pub(super) fn instant(&self, time: Duration) -> Instant {
        self.began_at + time
    }

    fn name(&self, id: &TopicIdPartition) -> TopicPartition {
        self.partitions[id].name().clone()
    }

    /// Partitions for a request to their leader.
    pub(super) fn named(&self, asked: Vec<(TopicIdPartition, LeaderEpoch)>) -> Vec<Asked> {
        let named =
            asked.into_iter().map(|(id, leader_epoch)| Asked { id, name: self.name(&id), leader_epoch });
        named.collect()
    }

    /// It is not known what the leader knows.
    pub(super) fn begin_session_anew(&mut self) {
        self.followers.session_refused(false);
    }

    /// Adds and removes partitions, and continues with those whose logs have been synced.
    pub(super) fn change(&mut self, news: News) {
        for (id, change) in news.changes {
            self.troubles.remove(&id);
            self.waits.remove(&id);
            match change {
                Some(Following { partition, leader_epoch }) => {
                    self.followers.follow(id, leader_epoch, synced_log(&partition));
                    self.partitions.insert(id, partition);
                }
                None => {
                    self.followers.leave(&id);
                    self.partitions.remove(&id);
                }
            }
        }
        for id in news.synced {
            match self.partitions.get(&id) {
                Some(partition) if partition.has_sync_failed() => self.abandon(id),
                Some(partition) => self.followers.synced(id, synced_log(partition)),
                None => {}
            }
        }
    }

    /// The leader must not learn that this replica has records that may be lost.
    fn abandon(&mut self, id: TopicIdPartition) {
        let partition = self.name(&id);
        tracing::error!(code = "not-following", %partition, "records are not synced: the partition does not follow until it has another leader");
        self.followers.leave(&id);
    }

    /// Changes the logs, and the next requests.
    pub(super) fn perform(mut self, work: Work) -> Self {
        match work {
            Work::Truncate(cuts) => {
                cuts.into_iter().for_each(|(id, offset)| self.repair(id, Some(Repair::TruncateTo(offset))));
            }
            Work::Fit(ranges) => ranges.into_iter().for_each(|(id, leader)| match leader {
                Ok(leader) => self.fit(id, repair(leader, &self.partitions[&id].local_log())),
                Err(error) => self.refused(id, error),
            }),
            Work::StartAfterTier(found) => found.into_iter().for_each(|found| self.start_after_tier(found)),
            Work::Take(response) => self.take(response),
        }
        self
    }

    fn repair(&mut self, id: TopicIdPartition, repair: Option<Repair>) {
        let change = |partition: &Partition, partitions: &Partitions, epoch| match repair {
            Some(repair) => partition.repair(epoch, repair, partitions.clock().now_ms()),
            None => Ok(()),
        };
        self.write(id, change, Followers::resume);
    }

    fn fit(&mut self, id: TopicIdPartition, repair: Option<Repair>) {
        self.repair(id, repair);
        let skips =
            self.manager.tiered_storage.as_ref().is_some_and(|tier| tier.config().follows_from_tiers_end);
        if skips && matches!(repair, Some(Repair::StartOverAt(_))) && self.followers.is_fetching(&id) {
            self.ask_tier(id);
        }
    }

    /// False if the partition is not tiered here.
    fn ask_tier(&mut self, id: TopicIdPartition) -> bool {
        let partition = self.partitions[&id].clone();
        let Some(leader_epoch) = self.followers.leader_epoch(&id).filter(|_| partition.log().is_tiered())
        else {
            return false;
        };
        self.followers.below_tier(id);
        self.below_tier.push(Following { partition, leader_epoch });
        true
    }

    /// The partitions that have begun to wait for [`Work::StartAfterTier`] since the last call.
    pub(super) fn take_below_tier(&mut self) -> Vec<Following> {
        std::mem::take(&mut self.below_tier)
    }

    fn start_after_tier(&mut self, (id, leader_epoch, found): FoundStart) {
        if !self.followers.is_below_tier(&id, leader_epoch) {
            return;
        }
        // After an error, the leader is asked again.
        self.followers.resume(id, synced_log(&self.partitions[&id]));
        match found {
            Ok(Some(start)) => {
                let skip = |partition: &Partition, partitions: &Partitions, epoch| {
                    partition.start_after_tier(epoch, &start, partitions.clock().now_ms())
                };
                self.write(id, skip, Followers::resume);
            }
            Ok(None) => self.followers.out_of_range(id),
            Err(error) => self.delay(id, error.to_string()),
        }
    }

    fn take(&mut self, response: FetchResponse) {
        let mut deleted = Vec::new();
        match error_code(response.error_code) {
            ErrorCode::None => self.followers.answered(response.session_id),
            // All partitions are requested again.
            error => self.followers.session_refused(error == ErrorCode::FetchSessionIdNotFound),
        }
        for topic in response.responses {
            for partition in topic.partitions {
                let index = PartitionIndex(partition.partition_index);
                let id = TopicIdPartition { topic_id: topic.topic_id, partition: index };
                if self.followers.is_fetching(&id) {
                    let copy = self.partitions[&id].clone();
                    let start = copy.log().log_start_offset();
                    self.take_partition(id, partition);
                    let (log, now) = (copy.log(), copy.log().log_start_offset());
                    if now > start && (log.is_tiered() || now > log.first_segment_offset()) {
                        deleted.push(copy.name().clone());
                    }
                }
            }
        }
        // The next fetch says that the records are deleted here, too: after a power cut, they must not return.
        if let Err(error) = self.manager.partitions.log_dirs().checkpoint_deletions(&deleted) {
            tracing::warn!(%error, "after a power cut, deleted records may return");
        }
    }

    fn take_partition(&mut self, id: TopicIdPartition, data: PartitionData) {
        match error_code(data.error_code) {
            ErrorCode::None if diverges(&data) && data.diverging_epoch.end_offset < 0 => {
                self.delay(id, "the leader does not say where a diverging epoch ends".to_owned());
            }
            ErrorCode::None if diverges(&data) => {
                let epoch = LeaderEpoch(data.diverging_epoch.epoch);
                let leaders = EpochEnd { epoch, end_offset: Offset(data.diverging_epoch.end_offset) };
                let cut = |partition: &Partition, partitions: &Partitions, epoch| {
                    let now_ms = partitions.clock().now_ms();
                    partition.truncate_to_leader(epoch, leaders, now_ms)
                };
                self.write(id, cut, Followers::resume);
            }
            ErrorCode::None => self.append(id, data),
            ErrorCode::OffsetOutOfRange => self.followers.out_of_range(id),
            ErrorCode::OffsetMovedToTieredStorage if self.ask_tier(id) => {}
            error => self.refused(id, error),
        }
    }

    fn append(&mut self, id: TopicIdPartition, data: PartitionData) {
        let records = match data.records {
            Some(Records::Bytes(records)) => records,
            _ => bytes::Bytes::new(),
        };
        let has_records = !records.is_empty();
        self.followers.note_high_watermark(&id, Offset(data.high_watermark));
        if self.partitions[&id].is_throttled_as_follower() {
            self.manager.quotas.follower.record(records.len());
        }
        let fetched = Fetched {
            records,
            high_watermark: Offset(data.high_watermark),
            log_start: Offset(data.log_start_offset),
        };
        let append = |partition: &Partition, partitions: &Partitions, epoch| {
            let now_ms = partitions.clock().now_ms();
            let has_moved = partition.append_as_follower(epoch, fetched, now_ms)?;
            if has_moved {
                partitions.listeners().high_watermark_moved(partition);
            }
            Ok(())
        };
        self.write(id, append, if has_records { Followers::advance } else { Followers::resume });
    }

    /// Changes a log, and passes its new state to the followers.
    fn write(
        &mut self,
        id: TopicIdPartition,
        change: impl FnOnce(&Partition, &Partitions, LeaderEpoch) -> Result<(), FollowError>,
        done: impl FnOnce(&mut Followers, TopicIdPartition, LocalLog),
    ) {
        let Some(epoch) = self.followers.leader_epoch(&id) else { return };
        let partition = self.partitions[&id].clone();
        match change(&partition, &self.manager.partitions, epoch) {
            Ok(()) => {
                self.waits.remove(&id);
                if self.troubles.remove(&id).is_some() {
                    tracing::info!(partition = %partition.name(), "the partition follows its leader again");
                }
                done(&mut self.followers, id, partition.local_log());
                if self.followers.awaits_sync(&id) {
                    partition.ask_for_sync();
                }
            }
            // The news is on its way here.
            Err(FollowError::NotFollowing(_)) => self.followers.fenced(id),
            Err(FollowError::Flush(error)) if !error.is_no_descriptor() => {
                let partition = partition.name();
                tracing::error!(code = "not-following", %partition, %error, "the partition does not follow until it has another leader");
                self.followers.leave(&id);
            }
            Err(error) => self.delay(id, error.to_string()),
        }
    }

    /// The leader has returned an error for a partition.
    fn refused(&mut self, id: TopicIdPartition, error: ErrorCode) {
        match error {
            ErrorCode::FencedLeaderEpoch => self.followers.fenced(id),
            // Leader and follower receive metadata at different times.
            ErrorCode::NotLeaderOrFollower
            | ErrorCode::UnknownLeaderEpoch
            | ErrorCode::UnknownTopicId
            | ErrorCode::UnknownTopicOrPartition => {
                tracing::debug!(partition = %self.name(&id), %error, "the leader does not lead yet, or no longer");
                let wait = self.waits.get(&id).map_or(FIRST_WAIT, |last| last.saturating_mul(2));
                let wait = wait.min(self.backoff);
                self.waits.insert(id, wait);
                self.leave_alone(id, wait);
            }
            error => self.delay(id, format!("the leader responds with {error}")),
        }
    }

    /// An error has occurred in one partition: it is tried again after a while, and the others continue.
    fn delay(&mut self, id: TopicIdPartition, reason: String) {
        if self.troubles.get(&id) != Some(&reason) {
            let partition = self.name(&id);
            tracing::error!(code = "not-following", %partition, reason, "the partition does not follow its leader, and is retried");
            self.troubles.insert(id, reason);
        }
        self.leave_alone(id, self.backoff);
    }

    fn leave_alone(&mut self, id: TopicIdPartition, wait: Duration) {
        let log = synced_log(&self.partitions[&id]);
        self.followers.delay(id, self.began_at.elapsed() + wait, log);
    }
}
