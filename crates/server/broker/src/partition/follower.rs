//! Copying the log of the broker that leads the partition.
//!
//! Each change locks `writing` for reading, as appends of a leader do: after the metadata has named another leader, no record of
//! the former leader is written.

use std::sync::RwLockReadGuard;
use std::sync::atomic::Ordering;

use ::replication::EpochEnd;
use ::replication::follower::{LocalLog, Repair, truncation_offset};
use bytes::Bytes;
use storage::log_dirs::LogDirs;
use storage::{AppendError, LogError, TierStart};
use types::{LeaderEpoch, NodeId, Offset};

use super::Partition;

/// What a leader has sent for a partition.
#[derive(Clone, Debug)]
pub(crate) struct Fetched {
    /// Batches as they lie in its log; the last one may be incomplete.
    pub(crate) records: Bytes,
    /// Its high watermark.
    pub(crate) high_watermark: Offset,
    /// First offset of its log.
    pub(crate) log_start: Offset,
}

/// Why a replica did not do as its leader has it.
#[derive(Debug, thiserror::Error)]
pub enum FollowError {
    /// The metadata names another leader, or none.
    #[error("the partition no longer follows in leader epoch {0}")]
    NotFollowing(LeaderEpoch),
    /// The records were refused.
    #[error(transparent)]
    Append(#[from] AppendError),
    /// The log could not be cut.
    #[error(transparent)]
    Log(#[from] LogError),
    /// Records that must be flushed before they are acknowledged are written, and may be lost. The leader must not learn that
    /// this replica has them.
    #[error("not flushed: {0}")]
    Flush(LogError),
}

impl Partition {
    /// The partition's log as its follower knows it.
    pub fn local_log(&self) -> LocalLog {
        let offsets = self.log.offsets();
        LocalLog {
            log_start: offsets.log_start,
            replicated_end: self.replicated_end(offsets.log_end),
            log_end: offsets.log_end,
            high_watermark: offsets.high_watermark,
            last_epoch: self.log.latest_epoch(),
        }
    }

    /// Takes what the leader of this epoch has sent: its records, high watermark and log start. True where the high
    /// watermark moved.
    ///
    /// # Errors
    /// See [`FollowError`].
    pub(crate) fn append_as_follower(
        &self,
        leader_epoch: LeaderEpoch,
        fetched: Fetched,
        now_ms: i64,
    ) -> Result<bool, FollowError> {
        let _writing = self.following(leader_epoch)?;
        let bytes = fetched.records.len();
        if !fetched.records.is_empty() {
            self.complete_truncation()?;
            self.copy(leader_epoch, fetched.records, fetched.log_start, now_ms).inspect_err(|error| {
                if let FollowError::Append(error) = error {
                    self.refusals.note(error, now_ms);
                }
            })?;
            self.refusals.note_success();
            // The next fetch reports to the leader that this replica has the records.
            let end = self.log.log_end_offset();
            if self.is_flush_due(end) {
                self.log.flush_up_to(end).map_err(FollowError::Flush)?;
            }
        }
        let missing = fetched.high_watermark.0 - self.log.log_end_offset().0;
        self.traffic.note_copied(bytes, u64::try_from(missing).unwrap_or(0));
        // Committed records remain committed. A new leader may not know the high watermark yet.
        let has_moved = self.log.maybe_increment_high_watermark(fetched.high_watermark).is_some();
        // The log start moves further after the records up to there have been copied.
        let log_start = fetched.log_start.min(self.log.high_watermark());
        if log_start > self.log.log_start_offset()
            && let Err(error) = self.log.maybe_increment_log_start(log_start)
        {
            tracing::warn!(partition = %self.name, %error, "the log start offset is not yet that of the leader");
        }
        Ok(has_moved)
    }

    pub(super) fn copy(
        &self,
        leader_epoch: LeaderEpoch,
        records: Bytes,
        leader_start: Offset,
        now_ms: i64,
    ) -> Result<(), FollowError> {
        match self.log.append_as_follower(records.clone(), leader_epoch, now_ms) {
            // After DeleteRecords the leader's log may start within a batch. A log that is empty, or was cut there, begins with it: the
            // leader has deleted everything before.
            Err(AppendError::UnexpectedOffset { first, expected })
                if (self.log.is_empty() || first < leader_start)
                    && first < expected
                    && expected == self.log.log_end_offset() =>
            {
                self.truncate(|dirs| dirs.start_over_at(&self.name, first, now_ms))?;
                self.log.append_as_follower(records, leader_epoch, now_ms)?;
            }
            appended => drop(appended?),
        }
        Ok(())
    }

    /// Truncates the log where it diverges from that of the leader of this epoch. `leaders` is the largest epoch in the leader's
    /// log that is not greater than the last one here, with its end.
    ///
    /// # Errors
    /// See [`FollowError`].
    pub(crate) fn truncate_to_leader(
        &self,
        leader_epoch: LeaderEpoch,
        leaders: EpochEnd,
        now_ms: i64,
    ) -> Result<(), FollowError> {
        let offset =
            truncation_offset(leaders, &self.local_log(), |epoch| self.log.end_offset_for_epoch(epoch));
        self.repair(leader_epoch, Repair::TruncateTo(offset), now_ms)
    }

    /// Makes the log fit that of the leader of this epoch.
    ///
    /// # Errors
    /// See [`FollowError`].
    pub(crate) fn repair(
        &self,
        leader_epoch: LeaderEpoch,
        repair: Repair,
        now_ms: i64,
    ) -> Result<(), FollowError> {
        let _writing = self.following(leader_epoch)?;
        let (partition, log_end) = (&self.name, self.log.log_end_offset());
        match repair {
            Repair::TruncateTo(offset) => {
                if self.truncate(|dirs| dirs.truncate_to(partition, offset, now_ms))? {
                    tracing::info!(%partition, %log_end, %offset, "log truncated to that of its leader");
                }
            }
            Repair::StartOverAt(offset) => {
                self.truncate(|dirs| dirs.start_over_at(partition, offset, now_ms))?;
                tracing::warn!(%partition, %log_end, %offset, "log emptied, and restarted at the log start offset of its leader");
            }
        }
        Ok(())
    }

    /// Empties the log, and lets it go on where a segment in remote storage ends.
    ///
    /// # Errors
    /// See [`FollowError`].
    pub(crate) fn start_after_tier(
        &self,
        leader_epoch: LeaderEpoch,
        start: &TierStart,
        now_ms: i64,
    ) -> Result<(), FollowError> {
        let _writing = self.following(leader_epoch)?;
        self.truncate(|dirs| dirs.start_after_tier(&self.name, start, now_ms))?;
        tracing::info!(partition = %self.name, offset = %start.local_start, "the log continues after the records in remote storage");
        Ok(())
    }

    pub(super) fn truncate<T>(
        &self,
        change: impl FnOnce(&LogDirs) -> Result<T, LogError>,
    ) -> Result<T, LogError> {
        self.is_truncation_incomplete.store(true, Ordering::Release);
        let done = change(&self.context.log_dirs)?;
        self.is_truncation_incomplete.store(false, Ordering::Release);
        Ok(done)
    }

    /// Writes the checkpoints that the last truncation could not write, on a full disk. That comes before anything is appended, be it
    /// as the follower or as the next leader: after a power cut, the old ones would have bytes trusted that were never synced.
    pub(super) fn complete_truncation(&self) -> Result<(), LogError> {
        if self.is_truncation_incomplete.load(Ordering::Acquire) {
            self.context.log_dirs.complete_truncation(&self.name)?;
            self.is_truncation_incomplete.store(false, Ordering::Release);
        }
        Ok(())
    }

    /// Keeps the leader epoch as it is, where this replica follows in that epoch.
    fn following(&self, leader_epoch: LeaderEpoch) -> Result<RwLockReadGuard<'_, ()>, FollowError> {
        let writing = self.writing();
        let current = self.leadership();
        let has_leader = !current.leads() && current.leader() != NodeId::NONE;
        match has_leader && current.leader_epoch() == leader_epoch {
            true => Ok(writing),
            false => Err(FollowError::NotFollowing(leader_epoch)),
        }
    }
}
