//! Carries out the effects that a shard's runtime returns.

use std::sync::Arc;
use std::time::Duration;

use coordinator::runtime::{Append, AppendFailure, Effect, FailedAppend};
use coordinator::{Shard, Token};
use record::validate::ValidateError;
use storage::AppendError;

use super::leadership::tell_committed;
use super::load::catch;
use super::{Coordinator, ShardReply, Slot, SlotState, batch_bytes_max, batches};
use crate::partition::{Partition, PartitionAppendError, TransactionTerms, VerificationGuard};

/// How long after a flush that failed comes the next.
const FLUSH_AGAIN_INTERVAL: Duration = Duration::from_secs(1);

impl<S> Coordinator<S>
where
    S: Shard + Send + 'static,
    S::Request: Send,
    S::Reply: Send,
{
    /// Carries out all effects. Returns the reply to `asked`, if there is one already; sends other replies to their callers.
    pub(super) fn perform(
        self: &Arc<Self>,
        slot: &Arc<Slot<S>>,
        state: &mut SlotState<S>,
        asked: Option<Token>,
    ) -> Option<ShardReply<S>> {
        let mut found = None;
        while let Some(effect) = state.runtime.poll_effect() {
            match effect {
                Effect::Reply(token, reply) if Some(token) == asked => found = Some(reply),
                Effect::Reply(token, reply) => {
                    if let Some(waiting) = state.waiting.remove(&token) {
                        // The caller may have stopped waiting.
                        let _ = waiting.send(reply);
                    }
                }
                Effect::Append(append) => self.append(slot, state, &append),
                Effect::Load(number) => self.begin_load(slot.clone(), number),
            }
        }
        self.arm(slot, state);
        found
    }

    fn append(self: &Arc<Self>, slot: &Arc<Slot<S>>, state: &mut SlotState<S>, append: &Append) {
        let now = self.now();
        let partition = &slot.partition;
        let (written, appended) = self.append_batches(partition, append, state.guard, now.clock_ms);
        // The high watermark first: if it is at the end of the log, replies need not be kept.
        tell_committed(&mut state.runtime, partition);
        let end = partition.log().log_end_offset();
        match appended {
            Ok(()) => state.runtime.appended(end, now),
            Err(failure) => {
                state.runtime.append_failed(FailedAppend { append, written, end, failure }, now);
            }
        }
        if partition.is_flush_due(end) {
            self.begin_flush(slot, state);
        }
    }

    /// Appends records or a marker. Returns how many records are in the log, from the first on, and why not the others.
    fn append_batches(
        &self,
        partition: &Partition,
        append: &Append,
        guard: Option<VerificationGuard>,
        now_ms: i64,
    ) -> (usize, Result<(), AppendFailure>) {
        let bytes_max = batch_bytes_max(partition);
        let mut terms = TransactionTerms { guard, ..TransactionTerms::default() };
        let batches = match append {
            Append::Records { records, transaction } => {
                batches::encode(records, *transaction, self.settings.compression, now_ms, bytes_max)
            }
            Append::Marker(end) => {
                terms.transaction_version = end.transaction_version;
                batches::encode_marker(end, now_ms).map(|batch| vec![(1, batch)])
            }
        };
        let batches = match batches {
            Ok(batches) => batches,
            Err(error) => {
                tracing::error!(code = "program-error", partition = %partition.name(), %error, "records of a coordinator not encoded");
                return (0, Err(AppendFailure::TooLarge));
            }
        };
        let mut written = 0;
        for (count, batch) in batches {
            match partition.append_as_coordinator(batch, terms, now_ms) {
                // Followers fetch what is new before it is committed.
                Ok(appended) if appended.moved_high_watermark || appended.has_followers => {
                    self.wake(partition);
                }
                Ok(_) => {}
                Err(error) => {
                    tracing::warn!(partition = %partition.name(), %error, "records of a coordinator not appended");
                    return (written, Err(failure(&error)));
                }
            }
            written += count;
        }
        (written, Ok(()))
    }

    /// Flushes the log on the pool for blocking work until all that was appended is durable. One such flush at a time:
    /// appends that come meanwhile share the next. One that fails is tried again.
    fn begin_flush(self: &Arc<Self>, slot: &Arc<Slot<S>>, state: &mut SlotState<S>) {
        if std::mem::replace(&mut state.is_flushing, true) {
            return;
        }
        let (coordinator, slot) = (self.clone(), slot.clone());
        self.blocking.spawn(move || {
            let partition = slot.partition.clone();
            loop {
                let end = partition.log().log_end_offset();
                let flushed = catch(|| partition.flush_for_acknowledgement(end));
                if matches!(flushed, Some(Ok(true))) {
                    coordinator.wake(&partition);
                }
                let mut state = slot.lock();
                let has_failed = !matches!(flushed, Some(Ok(_)));
                if let Some(Err(error)) = flushed {
                    tracing::error!(code = "disk-error", partition = %partition.name(), %error, "records of a coordinator not flushed");
                }
                if has_failed {
                    state.runtime.flush_failed();
                    coordinator.perform(&slot, &mut state, None);
                    // There may be no further append, and replies to reads wait, too.
                    return coordinator.clone().flush_later(slot.clone());
                }
                tell_committed(&mut state.runtime, &partition);
                let is_done = !partition.is_flush_due(partition.log().log_end_offset());
                state.is_flushing = !is_done;
                coordinator.perform(&slot, &mut state, None);
                if is_done {
                    return;
                }
            }
        });
    }

    /// Repeats the flush after a pause, unless another broker leads the partition by then.
    fn flush_later(self: Arc<Self>, slot: Arc<Slot<S>>) {
        io::spawn(async move {
            tokio::time::sleep(FLUSH_AGAIN_INTERVAL).await;
            let mut state = slot.lock();
            state.is_flushing = false;
            if state.runtime.is_led() {
                self.begin_flush(&slot, &mut state);
            }
        });
    }

    /// Wakes clients that read the internal topic, or wait for writes of their own to it.
    pub(super) fn wake(&self, partition: &Partition) {
        self.delayed_produces.touch(&partition.id());
        self.delayed_fetches.touch(&partition.id());
    }
}

fn failure(error: &PartitionAppendError) -> AppendFailure {
    match error {
        PartitionAppendError::NotEnoughReplicas { .. }
        | PartitionAppendError::NoRoomForFallback
        | PartitionAppendError::Replaced(_)
        | PartitionAppendError::OwnerUnknown
        | PartitionAppendError::ReadOnly
        | PartitionAppendError::Append(AppendError::Producer(_)) => AppendFailure::NotNow,
        PartitionAppendError::Append(
            AppendError::Invalid(ValidateError::TooLarge { .. }) | AppendError::SegmentTooSmall { .. },
        ) => AppendFailure::TooLarge,
        PartitionAppendError::Leadership(_)
        | PartitionAppendError::Append(_)
        | PartitionAppendError::Schema(_)
        | PartitionAppendError::Flush(_) => AppendFailure::NotLeader,
    }
}
