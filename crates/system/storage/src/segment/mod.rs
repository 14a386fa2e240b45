//! One file of batches with its indexes.

mod append;
mod checksum;
pub(crate) mod header;
mod newest;
pub(crate) mod pointers;
mod read;
mod recover;
pub(crate) mod scan;
mod scratch;

use std::path::PathBuf;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, MutexGuard};

use ::io::DiskFile;
use arc_swap::ArcSwapOption;
use types::{Mutex, Offset};

use crate::files::{DELETED, FileKind, LogDirectory};
use crate::index::{OffsetIndex, TimeIndex, TimestampOffset, TransactionIndex};
use crate::segment_file::SegmentFile;
use crate::{IoMode, LogError};
use newest::NewestBatches;

pub use append::AppendTarget;
pub(crate) use append::{Incoming, RollRules};
pub(crate) use checksum::are_intact;
pub(crate) use read::BatchPosition;
pub(crate) use recover::marker;

/// A sync writes the new entries of the indexes after so many bytes of batches, or a quarter of a small segment. That saves a
/// replica two of three writes, and a recovery checks at most this much more.
const INDEX_LAG_BYTES: u64 = 256 << 10;

/// A segment. One writer at a time, under the log's append mutex; readers need no lock: bytes below [`Segment::size`]
/// only change by truncation.
#[derive(Debug)]
pub(crate) struct Segment {
    /// At or below the offset of every record in it, above every record of the segments before.
    pub(crate) base_offset: Offset,
    directory: LogDirectory,
    file: Arc<SegmentFile>,
    size: AtomicU64,
    /// How often it was truncated: a copy that began before has other bytes.
    truncations: AtomicU64,
    pub(crate) offset_index: OffsetIndex,
    pub(crate) time_index: TimeIndex,
    pub(crate) transaction_index: TransactionIndex,
    pointers: ArcSwapOption<pointers::Pointers>,
    /// Never held while the disk works.
    newest: Mutex<NewestBatches>,
    progress: Mutex<Progress>,
}

/// The writer's state of the segment.
#[derive(Debug)]
struct Progress {
    /// The file while it has batches that are not durable: if it were closed before its sync, an error might be lost.
    unsynced: Option<DiskFile>,
    /// The file may have a tail in memory, and blocks beyond its end.
    may_have_reserved: bool,
    /// Largest timestamp so far, with the last offset of the first batch that had it; `None`: not read from the time
    /// index yet.
    max_timestamp: Option<TimestampOffset>,
    /// Largest timestamp of the first batch: the start for rolls by time.
    first_batch_timestamp_ms: Option<i64>,
    /// When the segment was created or opened, for rolls if batches have no timestamps.
    created_ms: i64,
    /// Bytes appended since the batch of the last index entry began.
    bytes_since_index_entry: u64,
    /// The size at which a sync last wrote the entries of the indexes.
    indexed_size: u64,
    roll_jitter_ms: i64,
}

/// Empties the file. An empty one is not changed: its truncation would be treated as a replacement, which file systems
/// write to the device at once.
pub(crate) fn emptied(file: DiskFile) -> std::io::Result<DiskFile> {
    if !file.is_empty()? {
        file.set_len(0)?;
    }
    Ok(file)
}

impl Segment {
    /// Creates the files of a new segment, and replaces leftovers with the same names. If one cannot be created, all
    /// are removed.
    pub(crate) fn create(
        directory: &LogDirectory,
        base_offset: Offset,
        now_ms: i64,
        roll_jitter_ms: i64,
    ) -> Result<Self, LogError> {
        let created = Self::make_files(directory, base_offset, now_ms, roll_jitter_ms);
        created.inspect_err(|_| Self::remove_files(directory, base_offset))
    }

    /// Removes the files of a segment that is not in a log. Remaining files are removed when the log is opened.
    pub(crate) fn remove_files(directory: &LogDirectory, base_offset: Offset) {
        // The batches first: indexes without them are leftovers.
        for kind in FileKind::SEGMENT {
            let _ = directory.disk.remove_file(&directory.file(base_offset, kind, ""));
        }
    }

    /// Removes the offset and the time index, which are created again when the log is opened.
    pub(crate) fn remove_indexes(&self) {
        for kind in [FileKind::OffsetIndex, FileKind::TimeIndex] {
            let _ = self.directory.disk.remove_file(&self.directory.file(self.base_offset, kind, ""));
        }
    }

    fn make_files(
        directory: &LogDirectory,
        base_offset: Offset,
        now_ms: i64,
        roll_jitter_ms: i64,
    ) -> Result<Self, LogError> {
        let segment = Self::new(directory, base_offset, false, now_ms, roll_jitter_ms);
        emptied(segment.file.get_or_create()?).map_err(LogError::io(segment.path()))?;
        let leftover = directory.file(base_offset, FileKind::TransactionIndex, "");
        if directory.disk.exists(&leftover) {
            directory.disk.remove_file(&leftover).map_err(LogError::io(&leftover))?;
        }
        segment.offset_index.reset()?;
        segment.time_index.reset()?;
        segment.progress().max_timestamp = Some(TimestampOffset { timestamp_ms: -1, offset: base_offset });
        Ok(segment)
    }

    /// Opens the files of an existing segment; its indexes are read when they are first needed.
    pub(crate) fn open(
        directory: &LogDirectory,
        base_offset: Offset,
        has_transaction_index: bool,
        now_ms: i64,
        roll_jitter_ms: i64,
    ) -> Result<Self, LogError> {
        let segment = Self::new(directory, base_offset, has_transaction_index, now_ms, roll_jitter_ms);
        let size = segment.file(IoMode::Blocking)?.len().map_err(LogError::io(segment.path()))?;
        segment.set_size(size);
        Ok(segment)
    }

    /// The segment `written` in `directory`, whose files already have their final names. Opens none of them: it cannot
    /// fail.
    pub(crate) fn renamed(written: &Self, directory: &LogDirectory, now_ms: i64) -> Self {
        let has_transaction_index = !written.transaction_index.is_absent();
        let segment = Self::new(directory, written.base_offset, has_transaction_index, now_ms, 0);
        segment.set_size(written.size());
        segment
    }

    /// Keeps the file of batches open until it is synced: recovery found batches that may not be durable.
    pub(crate) fn hold_until_synced(&self) -> Result<(), LogError> {
        let file = self.file(IoMode::Blocking)?;
        self.progress().unsynced = Some(file);
        Ok(())
    }

    fn new(
        directory: &LogDirectory,
        base_offset: Offset,
        has_transaction_index: bool,
        now_ms: i64,
        roll_jitter_ms: i64,
    ) -> Self {
        Self {
            base_offset,
            directory: directory.clone(),
            file: SegmentFile::new(directory.clone(), base_offset, FileKind::Log),
            size: AtomicU64::new(0),
            truncations: AtomicU64::new(0),
            offset_index: OffsetIndex::new(directory.clone(), base_offset),
            time_index: TimeIndex::new(directory.clone(), base_offset),
            transaction_index: TransactionIndex::new(directory.clone(), base_offset, has_transaction_index),
            pointers: ArcSwapOption::empty(),
            newest: Mutex::default(),
            progress: Mutex::new(Progress {
                unsynced: None,
                may_have_reserved: false,
                max_timestamp: None,
                first_batch_timestamp_ms: None,
                created_ms: now_ms,
                bytes_since_index_entry: 0,
                indexed_size: 0,
                roll_jitter_ms,
            }),
        }
    }

    /// Bytes of whole batches in the file and its tail.
    pub(crate) fn size(&self) -> u64 {
        self.size.load(Ordering::Acquire)
    }

    /// How often it was truncated. Changes only with the append mutex held.
    pub(crate) fn truncations(&self) -> u64 {
        self.truncations.load(Ordering::Relaxed)
    }

    /// For all changes but an append.
    fn set_size(&self, size: u64) {
        *self.newest.lock() = NewestBatches::default();
        self.size.store(size, Ordering::Release);
    }

    /// The file of batches; it stays readable even if the segment is closed or removed.
    pub(crate) fn file(&self, io_mode: IoMode) -> Result<DiskFile, LogError> {
        self.file.get(io_mode)
    }

    pub(crate) fn path(&self) -> PathBuf {
        self.file.path()
    }

    fn files(&self) -> [&SegmentFile; 4] {
        [&self.file, self.offset_index.file(), self.time_index.file(), self.transaction_index.file()]
    }

    /// Whether the file of batches is open, which means that it is in regular use.
    pub(crate) fn is_open(&self) -> bool {
        self.file(IoMode::NonBlocking).is_ok()
    }

    /// Closes files that are not in use; they are opened again on demand.
    pub(crate) fn close_files(&self) {
        self.files().into_iter().for_each(SegmentFile::close);
    }

    /// Closes all files, after durable copies have taken their places.
    pub(crate) fn let_go_of_files(&self) {
        self.progress().unsynced = None;
        self.transaction_index.note_durable();
        self.files().into_iter().for_each(SegmentFile::let_go);
    }

    fn progress(&self) -> MutexGuard<'_, Progress> {
        self.progress.lock()
    }

    /// The largest timestamp, with the last offset of the first batch that has it; −1 if no batch has one.
    pub(crate) fn max_timestamp(&self) -> Result<TimestampOffset, LogError> {
        let mut progress = self.progress();
        if let Some(known) = progress.max_timestamp {
            return Ok(known);
        }
        let last = self.time_index.last()?;
        progress.max_timestamp = Some(last);
        // A lookup by time reads this index of every segment: none of them may stay open.
        self.time_index.file().close();
        Ok(last)
    }

    /// The largest timestamp; if no batch has one, when the file was last written. Retention by time uses it.
    pub(crate) fn largest_timestamp_ms(&self) -> Result<i64, LogError> {
        let largest = self.max_timestamp()?.timestamp_ms;
        if largest >= 0 {
            return Ok(largest);
        }
        self.modified_ms()
    }

    /// Writes the tail to the file, and frees the blocks that were reserved for further batches. The file keeps its modification time,
    /// which retention may use.
    fn complete_file(&self) -> Result<(), LogError> {
        if !self.progress().may_have_reserved {
            return Ok(());
        }
        let (file, modified_ms) = (self.file(IoMode::Blocking)?, self.modified_ms());
        file.set_len(self.size()).map_err(LogError::io(self.path()))?;
        // Only the owner of a file may set its time.
        _ = modified_ms.map(|at_ms| file.set_modified_ms(at_ms));
        self.progress().may_have_reserved = false;
        Ok(())
    }

    /// Completes the files of a segment that accepts no more batches. Its tail must not be lost while later batches survive.
    pub(crate) fn become_inactive(&self) -> Result<(), LogError> {
        self.complete_file()?;
        *self.newest.lock() = NewestBatches::default();
        self.time_index.maybe_append(self.max_timestamp()?)?;
        // In this order for the same reason as in `write_entries`.
        self.time_index.release()?;
        self.offset_index.release()
    }

    /// Completes the files of the last segment for a clean stop, and makes its indexes durable: the next start trusts them.
    pub(crate) fn close(&self) -> Result<(), LogError> {
        self.complete_file()?;
        let max_timestamp = self.progress().max_timestamp;
        if let Some(max_timestamp) = max_timestamp {
            self.time_index.maybe_append(max_timestamp)?;
        }
        self.time_index.sync_changes()?;
        self.offset_index.sync_changes()
    }

    /// Makes batches and aborted transactions durable; their names need the directory to be synced. The offset and the
    /// time index are only written now and then, to the page cache and as far as there is space: a crash may lose entries, which
    /// recovery creates again. The batches below `recovery_point` are durable already.
    pub(crate) fn sync(&self, recovery_point: Offset) -> Result<(), LogError> {
        let covered = self.size();
        self.file.sync(&self.file(IoMode::Blocking)?, Some(recovery_point))?;
        let mut progress = self.progress();
        if self.size() == covered {
            progress.unsynced = None;
        }
        let are_entries_due = covered.abs_diff(progress.indexed_size) >= INDEX_LAG_BYTES.min(covered / 4);
        if are_entries_due {
            progress.indexed_size = covered;
        }
        drop(progress);
        if are_entries_due {
            self.write_entries();
        }
        self.transaction_index.sync()
    }

    /// Writes the entries of the offset and the time index to the page cache. Those without space stay in memory and
    /// are written with later ones.
    fn write_entries(&self) {
        // Recovery assumes that the time index is complete up to every entry of the offset index.
        if let Err(error) = self.time_index.write_out().and_then(|()| self.offset_index.write_out()) {
            tracing::debug!(%error, "the newest entries of an index stay in memory");
        }
    }

    /// As [`Segment::write_entries`], if there are many.
    fn write_due_entries(&self) {
        if self.offset_index.is_write_due() {
            self.write_entries();
        }
    }

    /// Makes the indexes of a completed segment durable: recovery will not check them again.
    pub(crate) fn sync_indexes(&self) -> Result<(), LogError> {
        self.time_index.sync()?;
        self.offset_index.sync()
    }

    /// Makes the names of files in the segment's directory durable.
    pub(crate) fn sync_directory(&self) -> Result<(), LogError> {
        let path = self.directory.path();
        self.directory.disk.sync_directory(&path).map_err(LogError::io(&*path))
    }

    /// When the batches were last written, in milliseconds.
    pub(crate) fn modified_ms(&self) -> Result<i64, LogError> {
        self.file.modified_ms()
    }

    /// Sets the time when its batches were last written.
    pub(crate) fn set_modified_ms(&self, at_ms: i64) -> Result<(), LogError> {
        self.file(IoMode::Blocking)?.set_modified_ms(at_ms).map_err(LogError::io(self.path()))
    }

    /// Marks the files for removal; the segment stays readable. Returns the marked files.
    pub(crate) fn mark_deleted(&self) -> Result<Vec<PathBuf>, LogError> {
        let mut marked = Vec::new();
        for file in self.files() {
            marked.extend(file.rename(DELETED)?);
        }
        Ok(marked)
    }
}
