//! One partition in a fetcher: what it asks for next, and what an answer does to its log.

use std::collections::VecDeque;
use std::sync::Arc;
use std::time::Duration;

use broker::Partitions;
use broker::partition::{AppendError, FollowError, Partition};
use bytes::Bytes;
use linking::Fault;
use linking::copy::{self, Fit, MirrorEnd, Terms};
use protocol::Records;
use protocol::messages::fetch_response::PartitionData;
use record::BatchHeader;
use types::{Backoff, ErrorCode, LeaderEpoch, Offset, Uuid};

use crate::link::Copy;
use crate::refusal::Refusal;

/// A partition pauses while its replicas lack this many appends, so that they stay in sync.
const UNREPLICATED_APPENDS_MAX: usize = 16;
const BACKOFF: Backoff = Backoff::from_millis(10, 1_000);

/// A partition as its fetcher gets it.
#[derive(Clone)]
pub(super) struct Assigned {
    pub(super) copy: Arc<Copy>,
    /// The epoch in which this broker leads.
    pub(super) leader_epoch: LeaderEpoch,
    pub(super) source_epoch: LeaderEpoch,
    /// Zero if the source has no topic ids.
    pub(super) source_id: Uuid,
    /// Since when the topic is a mirror, in milliseconds.
    pub(super) since_ms: i64,
}

impl PartialEq for Assigned {
    fn eq(&self, other: &Self) -> bool {
        let terms = |it: &Self| (Arc::as_ptr(&it.copy), it.leader_epoch, it.source_epoch, it.source_id);
        terms(self) == terms(other)
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Phase {
    /// The source may have changed since its last answer.
    Unchecked,
    /// The source has refused the offset.
    OutOfRange,
    /// With the last batch, until the source has confirmed it.
    Fetching(Option<BatchHeader>),
}

/// Why a partition is left alone for a while.
pub(super) enum Hold {
    Fault(Fault),
    /// The source has answered with an error, and may have another leader.
    Refused(Refusal),
    /// This cluster is not ready.
    Local(String),
}

impl From<Fault> for Hold {
    fn from(fault: Fault) -> Self {
        Self::Fault(fault)
    }
}

impl From<Refusal> for Hold {
    fn from(refusal: Refusal) -> Self {
        Self::Refused(refusal)
    }
}

impl From<FollowError> for Hold {
    fn from(error: FollowError) -> Self {
        Self::Local(error.to_string())
    }
}

pub(super) struct Entry {
    pub(super) assigned: Assigned,
    pub(super) phase: Phase,
    /// The end of the log that the next answer continues.
    end: Offset,
    source_start: Offset,
    unreplicated: VecDeque<Offset>,
    backoff: Duration,
}

impl Entry {
    pub(super) fn new(assigned: Assigned) -> Self {
        let (end, source_start) = (Offset(0), Offset(0));
        Self {
            assigned,
            phase: Phase::Unchecked,
            end,
            source_start,
            unreplicated: VecDeque::new(),
            backoff: BACKOFF.first,
        }
    }

    pub(super) fn partition(&self) -> &Partition {
        &self.assigned.copy.partition
    }

    pub(super) fn end(&self) -> MirrorEnd {
        let unconfirmed = if let Phase::Fetching(batch) = self.phase { batch } else { None };
        MirrorEnd { offset: self.end, last_epoch: self.partition().log().latest_epoch(), unconfirmed }
    }

    /// Reads the end of the log, which the source has to confirm. `epoch_end` is its answer for the last epoch, if the link's user may ask
    /// that: Kafka before 2.3 tells only brokers. Waits for the disk.
    pub(super) fn check(
        &mut self,
        epoch_end: Option<Result<(LeaderEpoch, Offset), Refusal>>,
        now_ms: i64,
    ) -> Result<(), Hold> {
        let log = self.assigned.copy.partition.log();
        let last = log.last_batch().map_err(|error| Hold::Local(error.to_string()))?;
        if let Some(last) = last {
            self.assigned.copy.state.lock().progress.note_record(last.max_timestamp, now_ms);
        }
        match epoch_end {
            Some(Err(refusal)) if refusal.code == ErrorCode::ClusterAuthorizationFailed => {}
            Some(answer) => copy::check_epoch_end(&self.end(), answer?, log.config().cleanup_policy.compact)?,
            None => {}
        }
        // The fetcher of the source's former leader may have appended since.
        if self.end != log.log_end_offset() {
            return Err(Hold::Local("the log has changed".to_owned()));
        }
        self.phase = Phase::Fetching(last.filter(|it| it.next_offset() == self.end));
        Ok(())
    }

    /// Notes the end of the log, before the source is asked about it. Returns the epoch of its last batch.
    pub(super) fn begin_check(&mut self) -> Option<LeaderEpoch> {
        self.end = self.partition().log().log_end_offset();
        self.partition().log().latest_epoch()
    }

    /// Goes on after OFFSET_OUT_OF_RANGE, with the log start and the high watermark of the source. Waits for the disk.
    pub(super) fn fit(
        &mut self,
        partitions: &Partitions,
        start: Offset,
        source_end: Offset,
    ) -> Result<(), Hold> {
        match copy::fit(&self.end(), start, source_end)? {
            Fit::StartAt(start) => {
                partitions.start_copy_at(self.partition(), self.assigned.leader_epoch, start)?;
                self.phase = Phase::Unchecked;
            }
            Fit::Confirmed => self.phase = Phase::Fetching(None),
            Fit::Again => {
                return Err(Refusal::new(ErrorCode::OffsetOutOfRange, ErrorCode::OffsetOutOfRange).into());
            }
        }
        Ok(())
    }

    /// Takes the source's answer to a fetch, and returns the number of appended bytes. Waits for the disk, if the answer has records.
    pub(super) fn take(
        &mut self,
        partitions: &Partitions,
        data: PartitionData,
        now_ms: i64,
    ) -> Result<usize, Hold> {
        if data.error_code == ErrorCode::OffsetOutOfRange.code() {
            self.phase = Phase::OutOfRange;
            return Ok(0);
        }
        Refusal::check(data.error_code)?;
        if data.preferred_read_replica >= 0 {
            return Err(Hold::Local(
                "the source's replica.selector.class sends the link away from the leader".to_owned(),
            ));
        }
        let (copy, leader_epoch) = (self.assigned.copy.clone(), self.assigned.leader_epoch);
        let (config, progress) = (copy.partition.log().config(), copy.state.lock().progress);
        let is_late = progress.may_miss_deletions(self.assigned.since_ms, config.delete_retention_ms, now_ms);
        let terms = Terms { leader_epoch, may_miss_deletions: config.cleanup_policy.compact && is_late };
        let records = if let Some(Records::Bytes(records)) = data.records { records } else { Bytes::new() };
        let taken = copy::take(&records, &self.end(), terms)?;
        let bytes = taken.batches.len();
        if bytes > 0 {
            partitions.append_copied(&copy.partition, leader_epoch, taken.batches).map_err(|error| {
                match error {
                    FollowError::Append(AppendError::Invalid(error)) => {
                        Fault::Invalid { offset: self.end, reason: error.to_string() }.into()
                    }
                    error => Hold::from(error),
                }
            })?;
            self.end = copy.partition.log().log_end_offset();
            self.unreplicated.push_back(self.end);
        }
        if taken.confirms {
            self.phase = Phase::Fetching(None);
        }
        let mut state = copy.state.lock();
        state.progress.note_record(taken.newest_ms.unwrap_or(-1), now_ms);
        if let Some(epoch) = taken.held_epoch {
            state.source_epoch = state.source_epoch.max(Some(epoch));
            return Err(Hold::Local(format!(
                "the leader epoch has to be raised above the source's, {epoch}"
            )));
        }
        state.wait.clear();
        if self.phase == Phase::Fetching(None) {
            state.progress.observe(Offset(data.high_watermark), self.end, now_ms);
            (self.source_start, self.backoff) = (Offset(data.log_start_offset), BACKOFF.first);
        } else if data.high_watermark < self.end.0 {
            state.wait = format!(
                "the source's high watermark, {}, is below the end of the mirror",
                data.high_watermark
            );
        }
        Ok(bytes)
    }

    /// The source has answered, and would have named the partition if anything had changed. Waits for the disk.
    pub(super) fn confirm(&self, partitions: &Partitions, now_ms: i64) -> Result<(), Hold> {
        let mut state = self.assigned.copy.state.lock();
        let Some(source_end) = state.progress.source_end.filter(|_| self.phase == Phase::Fetching(None))
        else {
            return Ok(());
        };
        state.progress.observe(source_end, self.end, now_ms);
        drop(state);
        if self.source_start <= self.partition().log().log_start_offset() {
            return Ok(());
        }
        let followed =
            partitions.follow_source_start(self.partition(), self.assigned.leader_epoch, self.source_start);
        followed.map_err(|error| Hold::Local(error.to_string()))
    }

    /// Whether the next fetch has to wait for the replicas.
    pub(super) fn is_ahead_of_replicas(&mut self) -> bool {
        let high_watermark = self.partition().log().high_watermark();
        self.unreplicated.retain(|end| *end > high_watermark);
        self.unreplicated.len() >= UNREPLICATED_APPENDS_MAX
    }

    /// How long to leave the partition alone: twice as long each time, until it has taken an answer.
    pub(super) fn next_backoff(&mut self) -> Duration {
        let next = BACKOFF.after(self.backoff);
        std::mem::replace(&mut self.backoff, next)
    }
}
