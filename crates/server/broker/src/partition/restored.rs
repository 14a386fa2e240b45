//! A replica of a topic that is being restored.

use bytes::Bytes;
use record::Batches;
use storage::{LogError, TierStart};
use types::{LeaderEpoch, Offset};

use super::{FollowError, Partition};

impl Partition {
    /// Empties the log, and lets it go on at `start`. The topic must be closed in `epoch`.
    pub fn start_restored(
        &self,
        epoch: LeaderEpoch,
        start: &TierStart,
        now_ms: i64,
    ) -> Result<(), FollowError> {
        let _alone = self.until_nothing_is_written();
        self.check_closed(epoch)?;
        Ok(self.start_at(start, now_ms)?)
    }

    /// Appends the batches that the log lacks, durably. The topic must be closed in `epoch`.
    pub fn append_restored(
        &self,
        epoch: LeaderEpoch,
        batches: &Bytes,
        log_start: Offset,
        now_ms: i64,
    ) -> Result<(), FollowError> {
        let _alone = self.until_nothing_is_written();
        self.check_closed(epoch)?;
        self.append_saved(epoch, batches, log_start, now_ms)
    }

    pub(super) fn check_closed(&self, epoch: LeaderEpoch) -> Result<(), FollowError> {
        let is_closed = self.leader_epoch() == epoch && !self.leadership().is_retired();
        is_closed.then_some(()).ok_or(FollowError::NotFollowing(epoch))
    }

    pub(super) fn start_at(&self, start: &TierStart, now_ms: i64) -> Result<(), LogError> {
        if start.local_start > start.log_start {
            self.truncate(|dirs| dirs.start_after_tier(&self.name, start, now_ms))?;
        } else if (self.log.log_start_offset(), self.log.log_end_offset())
            != (start.log_start, start.log_start)
        {
            self.truncate(|dirs| dirs.start_over_at(&self.name, start.log_start, now_ms))?;
        }
        Ok(())
    }

    /// One batch at a time, because together they may be larger than a segment.
    pub(super) fn append_saved(
        &self,
        epoch: LeaderEpoch,
        batches: &Bytes,
        log_start: Offset,
        now_ms: i64,
    ) -> Result<(), FollowError> {
        self.complete_truncation()?;
        for batch in Batches::new(batches.clone()).map_while(Result::ok) {
            if batch.last_offset() >= self.log.log_end_offset() {
                self.copy(epoch, batch.bytes().clone(), log_start, now_ms)?;
            }
        }
        let end = self.log.log_end_offset();
        self.log.flush_up_to(end).map_err(FollowError::Flush)?;
        self.log.maybe_increment_high_watermark(end);
        // The log may start within its first batch. Only a failed log refuses, which the flush has ruled out.
        _ = self.log.maybe_increment_log_start(log_start.min(end));
        Ok(())
    }
}
