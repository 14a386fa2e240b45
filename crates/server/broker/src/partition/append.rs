//! Appending to a partition this broker leads.

use std::time::Duration;

use bytes::Bytes;
use record::validate::Inspector;
use storage::{
    AppendContext, AppendError, AppendInfo, AppendOrigin, AppendTarget, CheckedBatch, VerificationGuard,
};
use types::{LeaderEpoch, Offset, ProducerEpoch, ProducerId};

use super::error::PartitionAppendError;
use super::{LeadershipError, Partition};

/// What an append did.
#[derive(Debug)]
pub struct Appended {
    /// The offsets of the records. For a duplicate, those of the first append.
    pub info: AppendInfo,
    /// The epoch of the records.
    pub leader_epoch: LeaderEpoch,
    /// Whether the high watermark moved, so that delayed requests have to be checked.
    pub moved_high_watermark: bool,
    /// Whether the partition has followers, which may wait for these records.
    pub has_followers: bool,
    /// Whether their response waits for the high watermark.
    pub awaits_high_watermark: bool,
    /// Whether they are acknowledged to acks=all already, as far as that is known without asking
    /// [`Partition::acknowledgement`].
    pub is_acknowledged: bool,
}

/// A batch that may be appended to the partition that checked it.
#[derive(Debug)]
pub struct CheckedAppend {
    pub(crate) batch: CheckedBatch,
    origin: AppendOrigin,
    acks: i16,
    now_ms: i64,
}

/// The transaction of an append.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct TransactionTerms {
    /// Shown with the first records of a transaction.
    pub guard: Option<VerificationGuard>,
    /// `transaction.version` that a marker is written under.
    pub transaction_version: i16,
}

impl Partition {
    /// Appends one batch of a producer; `guard` is what [`Partition::start_verification`] gave for it. With `acks` −1 the in-sync replicas must be enough beforehand.
    ///
    /// When this returns the records have their offsets. They are acknowledged to an acks=all producer only once the high watermark has
    /// passed them. If they are acknowledged at once, they survive the end of the process.
    ///
    /// # Errors
    /// See [`PartitionAppendError`]; nothing was appended then.
    pub fn append(
        &self,
        records: Bytes,
        acks: i16,
        guard: Option<VerificationGuard>,
        now_ms: i64,
    ) -> Result<Appended, PartitionAppendError> {
        let terms = TransactionTerms { guard, ..TransactionTerms::default() };
        self.append_from(AppendOrigin::Client, records, acks, terms, now_ms)
    }

    /// Appends one batch of a coordinator, as with acks=all: to its internal topic, or the marker of a transaction.
    ///
    /// # Errors
    /// See [`PartitionAppendError`]; nothing was appended then.
    pub fn append_as_coordinator(
        &self,
        records: Bytes,
        terms: TransactionTerms,
        now_ms: i64,
    ) -> Result<Appended, PartitionAppendError> {
        self.append_from(AppendOrigin::Coordinator, records, -1, terms, now_ms)
    }

    /// Whether an append of so many bytes would wait for a write of earlier ones.
    pub(crate) fn would_wait(&self, bytes: usize, acks: i16) -> bool {
        let awaits_high_watermark = self.leadership().awaits_high_watermark(acks);
        self.log.would_wait(bytes, target(acks, awaits_high_watermark))
    }

    /// Whether the producer is fenced here: a newer epoch of it was written.
    ///
    /// # Errors
    /// This broker does not lead.
    pub fn is_fenced(
        &self,
        (producer_id, epoch): (ProducerId, ProducerEpoch),
    ) -> Result<bool, LeadershipError> {
        self.check_epoch(None)?;
        Ok(self.log.has_newer_epoch(producer_id, epoch))
    }

    /// Begins to verify a producer's transaction: the guard that its first records here must show once the transaction
    /// coordinator knows of them, `None` where the transaction is open here already (KIP-890). With `supports_epoch_bump`
    /// the client bumps its epoch with each transaction.
    ///
    /// # Errors
    /// This broker does not lead.
    pub fn start_verification(
        &self,
        (producer_id, epoch): (ProducerId, ProducerEpoch),
        sequence: i32,
        supports_epoch_bump: bool,
        now_ms: i64,
    ) -> Result<Option<VerificationGuard>, LeadershipError> {
        let _writing = self.writing();
        self.check_epoch(None)?;
        Ok(self.log.start_transaction_verification(producer_id, epoch, sequence, supports_epoch_bump, now_ms))
    }

    /// Checks one batch of a producer, and recompresses it if the topic requires that: the longest part of an append. No lock is
    /// held. `None` if it would take longer than `time_max`.
    ///
    /// # Errors
    /// Those of [`Partition::append`] that can be told before.
    pub fn check(
        &self,
        records: Bytes,
        acks: i16,
        now_ms: i64,
        time_max: Option<Duration>,
        inspector: Option<Inspector<'_>>,
    ) -> Result<Option<CheckedAppend>, PartitionAppendError> {
        // A follower that acts for the leader need not know the owner.
        if let Err(replaced @ PartitionAppendError::Replaced(_)) = self.check_fence() {
            return Err(replaced);
        }
        self.check_from(AppendOrigin::Client, records, acks, now_ms, time_max, inspector)
    }

    /// Takes a producer's batch that a replica has checked, or its pointer.
    pub(crate) fn check_relayed(
        &self,
        batch: Bytes,
        acks: i16,
        now_ms: i64,
    ) -> Result<CheckedAppend, PartitionAppendError> {
        Ok(CheckedAppend {
            batch: self.log.check_relayed(batch, now_ms)?,
            origin: AppendOrigin::Client,
            acks,
            now_ms,
        })
    }

    /// Appends a batch that was checked; otherwise as [`Partition::append`].
    ///
    /// # Errors
    /// See [`PartitionAppendError`]; nothing was appended then.
    pub fn append_checked(
        &self,
        checked: CheckedAppend,
        terms: TransactionTerms,
    ) -> Result<Appended, PartitionAppendError> {
        let CheckedAppend { batch, origin, acks, now_ms } = checked;
        let _writing = self.writing();
        let leader_epoch = self.check_for_append(acks)?;
        // Even a marker would lead the log another way than the one in the store.
        self.check_fence()?;
        let awaits_high_watermark = self.leadership().awaits_high_watermark(acks);
        let context = AppendContext {
            target: target(acks, awaits_high_watermark),
            guard: terms.guard,
            transaction_version: terms.transaction_version,
            ..AppendContext::of(origin, leader_epoch, now_ms)
        };
        let is_ready = self.complete_truncation().map_err(AppendError::from);
        let appended = is_ready.and_then(|()| self.log.append_checked(batch, context));
        let info = appended.inspect_err(|error| self.note_refusal(error, now_ms))?;
        self.refusals.note_success();
        let mut has_followers = false;
        let moved_high_watermark =
            self.advance_high_watermark(|leadership| has_followers = !leadership.followers().is_empty());
        self.sync_if_due();
        let is_acknowledged = !has_followers && self.log.high_watermark() > info.last_offset;
        let leader_epoch = match info.is_duplicate {
            true => self.log.epoch_at(info.last_offset).unwrap_or(leader_epoch),
            false => leader_epoch,
        };
        Ok(Appended {
            info,
            leader_epoch,
            moved_high_watermark,
            has_followers,
            awaits_high_watermark,
            is_acknowledged,
        })
    }

    fn append_from(
        &self,
        origin: AppendOrigin,
        records: Bytes,
        acks: i16,
        terms: TransactionTerms,
        now_ms: i64,
    ) -> Result<Appended, PartitionAppendError> {
        let bytes = records.len();
        let checked = self.check_from(origin, records, acks, now_ms, None, None).transpose();
        let checked = checked.expect("there is no limit on time");
        let appended = checked.and_then(|checked| self.append_checked(checked, terms));
        self.traffic.note_append(bytes, &appended);
        appended
    }

    fn check_from(
        &self,
        origin: AppendOrigin,
        records: Bytes,
        acks: i16,
        now_ms: i64,
        time_max: Option<Duration>,
        inspector: Option<Inspector<'_>>,
    ) -> Result<Option<CheckedAppend>, PartitionAppendError> {
        let leader_epoch = match self.check_for_append(acks) {
            // A follower checks the batches that it passes on to the leader.
            Err(PartitionAppendError::Leadership(_)) if self.is_diskless() => self.leader_epoch(),
            checked => checked?,
        };
        let batch =
            self.log.check(records, AppendContext::of(origin, leader_epoch, now_ms), time_max, inspector)?;
        Ok(batch.map(|batch| CheckedAppend { batch, origin, acks, now_ms }))
    }

    /// Whether an append with these `acks` may be made; the epoch in which this broker leads.
    fn check_for_append(&self, acks: i16) -> Result<LeaderEpoch, PartitionAppendError> {
        let leadership = self.checked_leadership(None)?;
        if self.is_read_only_in(leadership.leader_epoch()) {
            return Err(PartitionAppendError::ReadOnly);
        }
        // Without followers no setting is looked up.
        if acks == -1 && !leadership.followers().is_empty() {
            let (in_sync, needed) =
                (leadership.isr().len(), leadership.needed_in_sync(self.min_insync_replicas()));
            if in_sync < needed {
                return Err(PartitionAppendError::NotEnoughReplicas { in_sync, needed });
            }
        }
        Ok(leadership.leader_epoch())
    }

    /// Flushes the log up to `end` (exclusive), and moves the high watermark if it waited for the flush. Returns whether it
    /// moved.
    ///
    /// # Errors
    /// When the disk refuses: the records may be lost and must not be acknowledged.
    pub fn flush_for_acknowledgement(&self, end: Offset) -> Result<bool, PartitionAppendError> {
        self.log.flush_up_to(end)?;
        Ok(self.advance_high_watermark(|_| ()))
    }

    /// Whether an append that ended at `end` (exclusive) has to be flushed before it is acknowledged, because `flush.messages`
    /// records are not flushed. With 1, that is every append.
    pub fn is_flush_due(&self, end: Offset) -> bool {
        let is_flushed = self.log.recovery_point() >= end;
        !is_flushed && self.log.unflushed_messages() >= self.log.config().flush_messages
    }
}

/// Records that are acknowledged at once must not be only in the memory of this process.
fn target(acks: i16, awaits_high_watermark: bool) -> AppendTarget {
    if acks == 0 || awaits_high_watermark { AppendTarget::Tail } else { AppendTarget::File }
}
