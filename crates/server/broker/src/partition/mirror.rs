//! A partition of a mirror. Its leader appends what a link has fetched from another cluster, and its followers copy that as always.

use std::sync::atomic::Ordering;

use bytes::Bytes;
use config::Origin;
use record::ControlRecordType;
use record::control_batch::{MarkerOwner, end_transaction};
use storage::{AppendContext, AppendOrigin, ReadError};
use types::{LeaderEpoch, Offset};

use super::{FollowError, Partition};

/// A log to which nothing is copied any more, and in which no transaction is open.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct EndedCopy {
    /// The end of the source's records.
    pub copied_end: Offset,
    /// The end of the markers after them.
    pub log_end: Offset,
}

impl Partition {
    /// Whether it refuses all writes but those of its link.
    pub fn is_read_only(&self) -> bool {
        self.is_read_only_in(self.leader_epoch())
    }

    pub(super) fn is_read_only_in(&self, epoch: LeaderEpoch) -> bool {
        epoch.0 < self.writable_from.load(Ordering::Acquire)
    }

    /// Appends batches of the source, as the leader in `epoch`. Returns whether the high watermark moved.
    pub(crate) fn append_copied(
        &self,
        epoch: LeaderEpoch,
        batches: Bytes,
        now_ms: i64,
    ) -> Result<bool, FollowError> {
        let _writing = self.writing();
        self.check_mirror(epoch, Origin::Mirror)?;
        self.complete_truncation()?;
        // Only an empty log may begin anew.
        self.copy(epoch, batches, Offset(0), now_ms).inspect_err(|error| {
            if let FollowError::Append(error) = error {
                self.note_refusal(error, now_ms);
            }
        })?;
        self.refusals.note_success();
        self.count_appended()
    }

    /// Lets an empty log begin at `offset`, as the leader in `epoch`.
    pub(crate) fn start_copy_at(
        &self,
        epoch: LeaderEpoch,
        offset: Offset,
        now_ms: i64,
    ) -> Result<(), FollowError> {
        let _alone = self.until_nothing_is_written();
        self.check_mirror(epoch, Origin::Mirror)?;
        if self.log.is_empty() && self.log.log_end_offset() < offset {
            self.truncate(|dirs| dirs.start_over_at(&self.name, offset, now_ms))?;
        }
        Ok(())
    }

    /// Moves the log start towards that of the source, as the leader in `epoch`. Returns whether it moved.
    pub(crate) fn follow_source_start(&self, epoch: LeaderEpoch, start: Offset) -> Result<bool, ReadError> {
        let _writing = self.writing();
        match self.check_mirror(epoch, Origin::Mirror) {
            Ok(()) => self.log.maybe_increment_log_start(start.min(self.log.high_watermark())),
            Err(_) => Ok(false),
        }
    }

    /// Aborts the open transactions, as the leader in `epoch`. Nothing was copied in the epochs from `own_epoch` on. Also returns whether
    /// the high watermark moved.
    pub(crate) fn end_copy(
        &self,
        epoch: LeaderEpoch,
        own_epoch: LeaderEpoch,
        now_ms: i64,
    ) -> Result<(EndedCopy, bool), FollowError> {
        let _alone = self.until_nothing_is_written();
        self.check_mirror(epoch.max(own_epoch), Origin::Stopping)?;
        self.complete_truncation()?;
        for entry in self.log.producers().iter().filter(|it| it.current_transaction_first_offset.is_some()) {
            let owner = MarkerOwner {
                producer_id: entry.producer_id,
                producer_epoch: entry.producer_epoch,
                coordinator_epoch: entry.coordinator_epoch.max(0),
            };
            let marker =
                end_transaction(ControlRecordType::Abort, owner, now_ms).expect("an abort is a marker");
            self.log.append_as_leader(marker, AppendContext::of(AppendOrigin::Coordinator, epoch, now_ms))?;
        }
        let log_end = self.log.log_end_offset();
        let own = self.log.leader_epochs().entries().find(|(epoch, _)| *epoch >= own_epoch);
        let copied_end = own.map_or(log_end, |(_, start)| start);
        Ok((EndedCopy { copied_end, log_end }, self.count_appended()?))
    }

    /// Removes the records from `offset` on, and keeps them in a stray directory. The topic must be closed in `epoch`.
    pub(crate) fn cut_back(&self, epoch: LeaderEpoch, offset: Offset, now_ms: i64) -> Result<(), String> {
        let _alone = self.until_nothing_is_written();
        self.check_closed(epoch).map_err(|error| error.to_string())?;
        let kept = self.context.log_dirs.keep_tail(&self.name, offset).map_err(|error| error.to_string())?;
        if let Some(path) = kept {
            let (partition, path) = (&self.name, path.display());
            tracing::warn!(%partition, %offset, %path, "the log is cut back for a link, and its later records are kept");
        }
        let cut = self.truncate(|dirs| dirs.truncate_to(&self.name, offset, now_ms));
        cut.map(drop).map_err(|error| error.to_string())
    }

    /// Flushes, or has synced, what counts only then. Returns whether the high watermark moved.
    fn count_appended(&self) -> Result<bool, FollowError> {
        let end = self.log.log_end_offset();
        if self.is_flush_due(end) {
            self.log.flush_up_to(end).map_err(FollowError::Flush)?;
        }
        self.sync_if_due();
        Ok(self.advance_high_watermark(|_| ()))
    }

    fn check_mirror(&self, epoch: LeaderEpoch, origin: Origin) -> Result<(), FollowError> {
        let is_due = self.led_epoch() == Some(epoch) && self.log.config().origin == origin;
        is_due.then_some(()).ok_or(FollowError::NotFollowing(epoch))
    }
}
