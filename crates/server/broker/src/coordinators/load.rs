//! Reading a partition's log into a fresh shard.

use std::collections::VecDeque;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::{Arc, MutexGuard};

use coordinator::Shard;
use coordinator::runtime::LoadNumber;
use record::Batches;
use storage::{ReadError, ReadRequest, ReadUpTo};
use types::Offset;

use super::batches::{self, ReplayError};
use super::leadership::tell_committed;
use super::{Coordinator, Slot};
use crate::partition::{Partition, PartitionAppendError};

/// Logs that are read at the same time.
const LOADS_MAX: usize = 4;

/// Loads that wait for their turn.
pub(super) struct LoadQueue<S: Shard> {
    waiting: VecDeque<(Arc<Slot<S>>, LoadNumber)>,
    workers: usize,
}

impl<S: Shard> Default for LoadQueue<S> {
    fn default() -> Self {
        Self { waiting: VecDeque::new(), workers: 0 }
    }
}

/// Why a log was not loaded.
#[derive(Debug, thiserror::Error)]
enum LoadError {
    #[error(transparent)]
    Read(#[from] ReadError),
    #[error(transparent)]
    Disk(#[from] std::io::Error),
    #[error(transparent)]
    Replay(#[from] ReplayError),
    #[error("the log cannot be flushed: {0}")]
    Flush(#[from] PartitionAppendError),
    #[error("the log ends inside a batch at offset {0}")]
    CutShort(Offset),
    #[error("reading the log panicked")]
    Panicked,
    /// Something newer took its place.
    #[error("no longer needed")]
    Unwanted,
}

/// Runs work of a shard for which no task waits; `None` if it panics, which the panic handler logs. The shard has to be notified
/// of the panic: otherwise it would never be served again.
pub(super) fn catch<T>(work: impl FnOnce() -> T) -> Option<T> {
    catch_unwind(AssertUnwindSafe(work)).ok()
}

impl<S> Coordinator<S>
where
    S: Shard + Send + 'static,
    S::Request: Send,
    S::Reply: Send,
{
    /// Loads a shard when its turn comes.
    pub(super) fn begin_load(self: &Arc<Self>, slot: Arc<Slot<S>>, number: LoadNumber) {
        let mut queue = self.load_queue();
        queue.waiting.push_back((slot, number));
        if queue.workers < LOADS_MAX {
            queue.workers += 1;
            let coordinator = self.clone();
            self.blocking.spawn(move || coordinator.work_off_loads());
        }
    }

    fn work_off_loads(self: Arc<Self>) {
        loop {
            let next = {
                let mut queue = self.load_queue();
                let next = queue.waiting.pop_front();
                if next.is_none() {
                    queue.workers -= 1;
                }
                next
            };
            let Some((slot, number)) = next else { return };
            self.load(&slot, number);
        }
    }

    fn load(self: &Arc<Self>, slot: &Arc<Slot<S>>, number: LoadNumber) {
        let loaded = catch(|| self.read(slot, number)).unwrap_or(Err(LoadError::Panicked));
        let partition = &slot.partition;
        let mut state = slot.lock();
        match loaded {
            Ok((shard, end)) => {
                tracing::debug!(partition = %partition.name(), %end, "coordinator loaded");
                tell_committed(&mut state.runtime, partition);
                state.runtime.loaded(number, shard, end, self.now());
                self.loaded.send_modify(|count| *count += 1);
            }
            Err(LoadError::Unwanted) => {}
            Err(error) => {
                tracing::error!(code = "coordinator-not-loaded", partition = %partition.name(), %error, "coordinator not loaded, its clients are rejected until it is");
                state.runtime.load_failed(number, error.to_string(), self.now());
            }
        }
        self.perform(slot, &mut state, None);
        for (kind, request) in std::mem::take(&mut state.deferred) {
            self.notify(slot, &mut state, kind, request);
        }
    }

    /// Replays the whole log into a fresh shard and returns the log's end with it.
    fn read(&self, slot: &Slot<S>, number: LoadNumber) -> Result<(S, Offset), LoadError> {
        let log = slot.partition.log();
        self.flush_what_was_left(&slot.partition)?;
        let mut shard = (self.new_shard)();
        let mut from = log.log_start_offset();
        while from < log.log_end_offset() {
            if !slot.lock().runtime.is_wanted(number) {
                return Err(LoadError::Unwanted);
            }
            let slice = log.read(ReadRequest {
                from,
                bytes_max: self.settings.load_bytes,
                up_to: ReadUpTo::LogEnd,
                whole_first_batch: true,
            })?;
            // Compaction may have removed what came last.
            let Some(region) = slice.region else { return Ok((shard, slice.offsets.log_end)) };
            let before = from;
            for batch in Batches::new(region.read()?) {
                let batch = batch.map_err(ReplayError::from)?;
                batches::replay(&mut shard, &batch)?;
                from = batch.last_offset().plus(1);
            }
            if from <= before {
                return Err(LoadError::CutShort(from));
            }
        }
        Ok((shard, from))
    }

    /// Replies wait until all that is loaded is committed. Where that takes a flush, the last one may have failed, and the
    /// next append may never come.
    fn flush_what_was_left(&self, partition: &Partition) -> Result<(), LoadError> {
        let end = partition.log().log_end_offset();
        if partition.is_flush_due(end) && partition.flush_for_acknowledgement(end)? {
            self.wake(partition);
        }
        Ok(())
    }

    fn load_queue(&self) -> MutexGuard<'_, LoadQueue<S>> {
        self.loads.lock()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_panic_is_a_reading_that_failed() {
        assert_eq!(catch(|| 1), Some(1));
        assert_eq!(catch(|| -> u8 { panic!("as the test wants it") }), None);
    }
}
