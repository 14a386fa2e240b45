//! One partition's log: Kafka's UnifiedLog.
//!
//! *Locks:* `state`, the append mutex, orders all writers; `epochs` is taken after it, `flush_turn` before it. Readers
//! take neither: they load the latest published [`View`].

use std::path::PathBuf;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, MutexGuard, RwLockReadGuard};

use ::io::Entropy;
use arc_swap::ArcSwap;
use config::TopicConfig;
use replication::{LeaderEpochs, ProducerState};
use types::{Mutex, Offset, RwLock};

use crate::cleaner::CleanerMarks;
use crate::expiration::Expiration;
use crate::files::LogDirectory;
use crate::journal::Member;
use crate::producer_snapshot::ProducerSnapshots;
use crate::segment::Segment;
use crate::switch::Switch;
use crate::view::{LogEnd, LogOffsets, View};
use crate::{IoMode, LogError, OpenFiles};

/// A partition's log. All methods take `&self`: one writer and any number of readers at a time.
#[derive(Debug)]
pub struct Log {
    pub(crate) directory: LogDirectory,
    pub(crate) config: ArcSwap<TopicConfig>,
    pub(crate) settings: LogSettings,
    /// The random source of the jitter of rolls.
    pub(crate) entropy: Entropy,
    /// Locked only to copy or replace the pointer. An `ArcSwap` would visit every thread of the process at each append.
    pub(crate) view: RwLock<Arc<View>>,
    pub(crate) epochs: RwLock<LeaderEpochs>,
    /// Bytes appended since the recovery point.
    pub(crate) unflushed_bytes: AtomicU64,
    /// Held during a sync; taken before `state`, never after it.
    pub(crate) flush_turn: Mutex<()>,
    pub(crate) state: Mutex<State>,
    pub(crate) cleaner: CleanerMarks,
    pub(crate) member: Member,
    /// Segments that were missing when the log was opened.
    pub(crate) missing_segments: Vec<String>,
    /// When the log was opened, a checkpoint of the data directory had an offset above its end.
    pub(crate) is_below_checkpoints: bool,
}

const _: () = {
    const fn is_shared_between_threads<T: Send + Sync>() {}
    is_shared_between_threads::<Log>();
};

/// Settings of the broker for all logs.
#[derive(Clone, Debug)]
pub struct LogSettings {
    /// `producer.id.expiration.ms`.
    pub producer_id_expiration: Expiration,
    /// `transaction.partition.verification.enable`.
    pub transaction_verification: Switch,
    /// `remote.log.storage.system.enable`.
    pub has_remote_storage: bool,
    /// The open files of all logs of the node.
    pub open_files: OpenFiles,
    /// What their flushes have made durable.
    pub flushed_bytes: FlushedBytes,
}

/// Bytes that all logs of the node have flushed since their recovery points were last written down; clones share the number.
#[derive(Clone, Debug, Default)]
pub struct FlushedBytes(pub(crate) Arc<AtomicU64>);

impl LogSettings {
    /// Whether the old records of a topic with these settings may be in remote storage.
    pub(crate) fn is_tiered(&self, config: &TopicConfig) -> bool {
        self.has_remote_storage && config.remote_storage_enable
    }
}

impl Default for LogSettings {
    fn default() -> Self {
        Self {
            producer_id_expiration: Expiration::of_ms(86_400_000),
            transaction_verification: Switch::new(true),
            has_remote_storage: false,
            open_files: OpenFiles::default(),
            flushed_bytes: FlushedBytes::default(),
        }
    }
}

/// The state that the append mutex guards.
#[derive(Debug)]
pub(crate) struct State {
    pub(crate) producers: ProducerState,
    /// Of a former mirror, as of the last [`State::note_origin`]: its first own leader epoch, and where that begins.
    pub(crate) own_start: Option<(types::LeaderEpoch, Offset)>,
    pub(crate) snapshots: ProducerSnapshots,
    /// When the oldest unflushed record was appended or found.
    pub(crate) unflushed_since_ms: Option<i64>,
    /// The log's end at the last flush, where entries of the journal can begin.
    pub(crate) flushed_end: Option<LogEnd>,
    /// Bytes appended since the last producer snapshot, which would be replayed after a crash.
    pub(crate) bytes_since_snapshot: u64,
    /// Segments that were completed since the last flush.
    pub(crate) unsynced_indexes: Vec<Arc<Segment>>,
    pub(crate) deleted: Vec<DeletedFile>,
    /// A power failure may bring back segments that retention has removed.
    pub(crate) has_unsynced_removal: bool,
    /// `leader-epoch-checkpoint` is outdated: it may lack epochs that began at or above this offset. `None`: it is up
    /// to date.
    pub(crate) unwritten_epochs_from: Option<Offset>,
    /// First offset that was not cleaned; `None` if there was no cleaning.
    pub(crate) first_dirty: Option<Offset>,
    /// The number of truncations and renames: a cleaning that began before one must not replace any segment.
    pub(crate) cuts: u64,
    /// Pointers to older objects are refused: see [`Log::pointer_floor`].
    pub(crate) generation_min: i64,
    /// A write left files in an unknown state, or the log was deleted: it accepts no more writes.
    pub(crate) has_failed: bool,
}

impl State {
    /// Writes a producer snapshot at the log's end.
    pub(crate) fn take_snapshot(&mut self) -> Result<(), LogError> {
        self.snapshots.take(&self.producers)?;
        self.bytes_since_snapshot = 0;
        Ok(())
    }
}

/// A file marked for removal, which slow readers may still use.
#[derive(Clone, Debug)]
pub(crate) struct DeletedFile {
    pub(crate) path: PathBuf,
    pub(crate) remove_at_ms: i64,
}

impl Log {
    pub(crate) fn view(&self) -> Arc<View> {
        self.view.read().clone()
    }

    /// Takes the append mutex. A panic while it was held has not changed the view, so poisoning is ignored.
    pub(crate) fn lock(&self) -> MutexGuard<'_, State> {
        self.state.lock()
    }

    pub(crate) fn epochs(&self) -> RwLockReadGuard<'_, LeaderEpochs> {
        self.epochs.read()
    }

    /// Publishes a changed view; the append mutex must be held.
    pub(crate) fn publish(&self, state: &State, change: impl FnOnce(&mut View)) {
        let mut view = View::clone(&self.view.read());
        change(&mut view);
        let unstable = state.producers.first_unstable_offset();
        view.first_unstable = unstable.map(|offset| offset.max(view.log_start));
        view.assert_consistent();
        // The former view is dropped after the lock, because that can close files. Usually no reader has it, and its memory is reused.
        std::mem::swap(Arc::make_mut(&mut *self.view.write()), &mut view);
    }

    pub(crate) fn check_not_failed(&self, state: &State) -> Result<(), LogError> {
        if state.has_failed { Err(LogError::Failed { path: self.path() }) } else { Ok(()) }
    }

    /// Segments that were missing when the log was opened, each with the evidence.
    pub fn missing_segments(&self) -> &[String] {
        &self.missing_segments
    }

    /// Whether the log, when it was opened, ended below an offset that the checkpoints say is durable or cleaned: a truncation did not
    /// get to write them. [`crate::log_dirs::LogDirs::complete_truncation`] does, and must come before anything is appended.
    pub fn is_below_checkpoints(&self) -> bool {
        self.is_below_checkpoints
    }

    /// The log's directory.
    pub fn path(&self) -> PathBuf {
        self.directory.path().as_ref().clone()
    }

    /// Whether a write left files in an unknown state, so that it accepts no more writes; the next start recovers the
    /// log.
    pub fn has_failed(&self) -> bool {
        self.lock().has_failed
    }

    /// The current settings of the topic.
    pub fn config(&self) -> Arc<TopicConfig> {
        self.config.load_full()
    }

    /// Replaces the settings. A log whose remote storage they switch off begins with its local records from then on.
    pub fn update_config(&self, config: Arc<TopicConfig>) {
        let was_tiered = self.settings.is_tiered(&self.config.swap(config));
        if was_tiered && !self.is_tiered() {
            self.forget_tier();
        }
    }

    /// A consistent set of the log's offsets.
    pub fn offsets(&self) -> LogOffsets {
        self.view.read().offsets()
    }

    /// First offset that can be read.
    pub fn log_start_offset(&self) -> Offset {
        self.view.read().log_start
    }

    /// Base offset of the first segment; the log's start may be higher, and in a tiered log lower.
    pub fn first_segment_offset(&self) -> Offset {
        self.view().segments[0].base_offset
    }

    /// Offset of the next record.
    pub fn log_end_offset(&self) -> Offset {
        self.view.read().end.offset
    }

    /// First offset not yet replicated to every in-sync replica.
    pub fn high_watermark(&self) -> Offset {
        self.view.read().high_watermark
    }

    /// First offset that a read_committed reader must not read.
    pub fn last_stable_offset(&self) -> Offset {
        self.view.read().last_stable()
    }

    /// First offset of a transaction that is open, or whose end is not below the high watermark.
    pub fn first_unstable_offset(&self) -> Option<Offset> {
        self.view().first_unstable
    }

    /// Everything below is durable in the segments.
    pub fn recovery_point(&self) -> Offset {
        self.view.read().recovery_point
    }

    /// Where a recovery has to begin: everything below is durable, including the leader epochs.
    pub fn recovery_start(&self) -> Offset {
        // The recovery point first: in the meantime, a flush may move it past a new epoch.
        let recovery_point = self.recovery_point();
        let unwritten_from = self.lock().unwritten_epochs_from;
        unwritten_from.map_or(recovery_point, |from| from.min(recovery_point))
    }

    /// Bytes of batches in all segments.
    pub fn size(&self) -> u64 {
        self.view().size()
    }

    /// Bytes above the recovery point: the part that a restart after a crash has to check.
    pub fn unflushed_bytes(&self) -> u64 {
        self.unflushed_bytes.load(Ordering::Relaxed)
    }

    /// Offsets above the recovery point, which `flush.messages` limits.
    pub fn unflushed_messages(&self) -> i64 {
        let view = self.view();
        view.end.offset.0 - view.recovery_point.0
    }

    /// The age of the oldest unflushed record, which `flush.ms` limits; `None` if all are flushed.
    pub fn unflushed_ms(&self, now_ms: i64) -> Option<i64> {
        // Most logs have nothing to flush: this avoids their mutex.
        if self.unflushed_messages() == 0 {
            return None;
        }
        self.lock().unflushed_since_ms.map(|since_ms| now_ms.saturating_sub(since_ms))
    }

    /// Number of segments; at least one.
    pub fn segment_count(&self) -> usize {
        self.view().segments.len()
    }

    /// Whether no record can be read.
    pub fn is_empty(&self) -> bool {
        let view = self.view();
        view.log_start == view.end.offset
    }

    /// Raises the high watermark to `offset`, at most to the log's end. Returns the old one if it moved.
    pub fn maybe_increment_high_watermark(&self, offset: Offset) -> Option<Offset> {
        // The common case of a repeated value costs no lock.
        if self.view().high_watermark >= offset {
            return None;
        }
        let mut state = self.lock();
        let old = self.view().high_watermark;
        let new = offset.min(self.view().end.offset);
        if new <= old {
            return None;
        }
        self.set_high_watermark(&mut state, new);
        Some(old)
    }

    /// Raises the high watermark to what `reached` returns, at most to the log's end; returns whether it moved. What comes with the
    /// offset, a lock, say, is dropped when others see the new value.
    /// `reached` is called with the append mutex held: no writer to this log may hold the locks that `reached` takes.
    ///
    /// # Errors
    /// [`LogError::NotInMemory`] if the caller does not wait for the disk, and the holder of the mutex may do so.
    pub fn advance_high_watermark<G>(
        &self,
        io_mode: IoMode,
        reached: impl FnOnce() -> Option<(Offset, G)>,
    ) -> Result<bool, LogError> {
        let mut state = io_mode.lock(&self.state)?;
        let Some((reached, _held)) = reached() else { return Ok(false) };
        let view = self.view();
        let new = reached.min(view.end.offset);
        let has_moved = new > view.high_watermark;
        if has_moved {
            self.set_high_watermark(&mut state, new);
        }
        Ok(has_moved)
    }

    /// Sets the high watermark to `offset`, limited to the log's range. Used for the value from a follower's leader or
    /// from a checkpoint. Returns the new value.
    pub fn update_high_watermark(&self, offset: Offset) -> Offset {
        let mut state = self.lock();
        let view = self.view();
        let new = offset.max(view.local_start()).min(view.end.offset);
        if new != view.high_watermark {
            self.set_high_watermark(&mut state, new);
        }
        new
    }

    pub(crate) fn set_high_watermark(&self, state: &mut State, high_watermark: Offset) {
        state.producers.on_high_watermark_updated(high_watermark);
        self.publish(state, |view| view.high_watermark = high_watermark);
    }

    /// The position of the next batch in the active segment.
    pub(crate) fn end_at(view: &View, offset: Offset) -> LogEnd {
        let active = view.active();
        LogEnd { offset, base_offset: active.base_offset, position: active.size() }
    }
}
