//! A file of fixed-size entries in ascending order, of which the newest are in memory. The file is only open while it
//! is used frequently.
//!
//! *Invariant:* entries `cached_from..` are in `cached`; entries `..written` are in the file; `cached_from <= written`.
//! The last entry is always in `cached`: an append compares with it, and must not fail for lack of a file descriptor
//! after its batches are written.

use std::io::{self, IoSlice};
use std::path::PathBuf;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, RwLockReadGuard, RwLockWriteGuard};

use ::io::DiskFile;
use types::{Offset, RwLock};

use crate::files::{FileKind, LogDirectory};
use crate::segment_file::SegmentFile;
use crate::{IoMode, LogError};

/// Maximum number of entries in memory before they are written: 2 MB of log at the default distance of entries.
const UNWRITTEN_MAX: usize = 512;
/// Entries kept in memory after they were written: readers near the end find them without a read.
const KEPT: usize = 256;
/// A binary search reads the remaining entries at once when there are only so many.
const BLOCK: usize = 256;

/// Entries read at once by an iteration over all.
const WALK: usize = 4096;

/// See the module's text. `N` is an entry's size in bytes.
#[derive(Debug)]
pub(super) struct EntryFile<const N: usize> {
    file: Arc<SegmentFile>,
    state: RwLock<State<N>>,
    /// Whether the disk may lack some of the file: it was written or truncated since it was opened, or a recovery has checked it.
    has_changed: AtomicBool,
}

#[derive(Debug)]
struct State<const N: usize> {
    /// Whether the content of the file is known: it is read when it is first needed.
    is_known: bool,
    /// Bytes in the file, of which those after the `written` entries are ignored.
    file_bytes: u64,
    written: usize,
    cached_from: usize,
    cached: Vec<[u8; N]>,
}

impl<const N: usize> State<N> {
    const UNKNOWN: Self =
        Self { is_known: false, file_bytes: 0, written: 0, cached_from: 0, cached: Vec::new() };

    fn len(&self) -> usize {
        self.cached_from + self.cached.len()
    }
}

impl<const N: usize> EntryFile<N> {
    pub(super) fn new(directory: LogDirectory, base_offset: Offset, kind: FileKind) -> Self {
        let file = SegmentFile::new(directory, base_offset, kind);
        Self { file, state: RwLock::new(State::UNKNOWN), has_changed: AtomicBool::new(false) }
    }

    pub(super) fn file(&self) -> &SegmentFile {
        &self.file
    }

    pub(super) fn path(&self) -> PathBuf {
        self.file.path()
    }

    /// All entries, as they are in the file.
    pub(super) fn content(&self) -> Result<Vec<u8>, LogError> {
        self.write_out()?;
        self.file.beginning(self.len()? * N)
    }

    pub(super) fn len(&self) -> Result<usize, LogError> {
        Ok(self.read(IoMode::Blocking)?.len())
    }

    pub(super) fn entry(&self, number: usize, io_mode: IoMode) -> Result<Option<[u8; N]>, LogError> {
        let state = self.read(io_mode)?;
        if number < state.len() { self.get(&state, number, io_mode).map(Some) } else { Ok(None) }
    }

    pub(super) fn last(&self) -> Result<Option<[u8; N]>, LogError> {
        let state = self.read(IoMode::Blocking)?;
        match state.len() {
            0 => Ok(None),
            len => self.get(&state, len - 1, IoMode::Blocking).map(Some),
        }
    }

    /// The number of leading entries for which `is_in` is true; it must be true for a prefix of them.
    pub(super) fn partition_point(
        &self,
        is_in: impl Fn(&[u8; N]) -> bool,
        io_mode: IoMode,
    ) -> Result<usize, LogError> {
        let state = self.read(io_mode)?;
        if state.cached.first().is_some_and(&is_in) || state.cached_from == 0 {
            return Ok(state.cached_from + state.cached.partition_point(is_in));
        }
        let (mut low, mut high) = (0, state.cached_from);
        while high - low > BLOCK {
            let middle = low + (high - low) / 2;
            if is_in(&self.get(&state, middle, io_mode)?) { low = middle + 1 } else { high = middle }
        }
        let mut block = vec![[0; N]; high - low];
        self.read_entries(low, block.as_flattened_mut(), io_mode)?;
        Ok(low + block.partition_point(is_in))
    }

    /// Adds an entry; it stays in memory until [`Self::write_out`].
    pub(super) fn push(&self, entry: [u8; N]) -> Result<(), LogError> {
        self.write()?.cached.push(entry);
        Ok(())
    }

    /// Whether so many entries wait in memory that they should be written.
    pub(super) fn is_write_due(&self) -> bool {
        let state = self.state.read();
        state.len() - state.written >= UNWRITTEN_MAX
    }

    /// Keeps the first `length` entries, in the file too.
    pub(super) fn truncate(&self, length: usize) -> Result<(), LogError> {
        let mut state = self.write()?;
        // Even if all entries stay: a recovery keeps entries that an earlier process has not synced.
        self.has_changed.store(true, Ordering::Relaxed);
        if length >= state.len() {
            return Ok(());
        }
        let kept = length.saturating_sub(state.cached_from);
        state.cached.truncate(kept);
        state.cached_from = state.cached_from.min(length);
        state.written = state.written.min(length);
        self.cut_file(&mut state)?;
        self.hold_last(&mut state)
    }

    /// Removes all entries; a missing file is created. The file itself is truncated when entries are written to it:
    /// file systems treat a file that is emptied and written again as a replacement, and write it to the device at
    /// once.
    pub(super) fn reset(&self) -> Result<(), LogError> {
        let mut state = self.state.write();
        let file_bytes = self.file.get_or_create()?.len().map_err(LogError::io(self.path()))?;
        *state = State { is_known: true, file_bytes, ..State::UNKNOWN };
        Ok(())
    }

    /// Writes all entries to the file and truncates it to its exact size.
    pub(super) fn write_out(&self) -> Result<(), LogError> {
        let mut state = self.state.write();
        // An index that was never used is complete in its file.
        if state.is_known { self.write_entries(&mut state) } else { Ok(()) }
    }

    /// Writes all entries to the file, syncs it and closes it: it accepts no more entries.
    pub(super) fn sync(&self) -> Result<(), LogError> {
        self.write_out()?;
        let file = match self.file.get(IoMode::Blocking) {
            // The segment was deleted in the meantime.
            Err(LogError::Io { source, .. }) if source.kind() == io::ErrorKind::NotFound => return Ok(()),
            file => file?,
        };
        self.file.sync(&file, None)?;
        drop(file);
        self.file.close();
        Ok(())
    }

    /// As [`Self::sync`], unless the file is unchanged: a stop must not wait for thousands of idle logs.
    pub(super) fn sync_changes(&self) -> Result<(), LogError> {
        self.write_out()?;
        if self.has_changed.load(Ordering::Relaxed) { self.sync() } else { Ok(()) }
    }

    /// Removes all entries from the first one that does not `follow` the previous one: after a power failure, entries
    /// that were not durable may be damaged.
    pub(super) fn truncate_unless(
        &self,
        follows: impl Fn(&[u8; N], &[u8; N]) -> bool,
    ) -> Result<(), LogError> {
        let kept = {
            let state = self.read(IoMode::Blocking)?;
            let mut block = vec![[0; N]; WALK.min(state.len())];
            let (mut kept, mut before) = (0, None);
            'walk: while kept < state.len() {
                let count = WALK.min(state.len() - kept);
                for (index, entry) in block[..count].iter_mut().enumerate() {
                    if kept + index >= state.cached_from {
                        *entry = state.cached[kept + index - state.cached_from];
                    }
                }
                let in_file = state.cached_from.saturating_sub(kept).min(count);
                self.read_entries(kept, block[..in_file].as_flattened_mut(), IoMode::Blocking)?;
                for entry in &block[..count] {
                    if before.is_some_and(|before| !follows(&before, entry)) {
                        break 'walk;
                    }
                    before = Some(*entry);
                    kept += 1;
                }
            }
            kept
        };
        self.truncate(kept)
    }

    /// Writes all entries to the file and closes it until it is needed again: logs may have many old segments.
    pub(super) fn release(&self) -> Result<(), LogError> {
        let mut state = self.state.write();
        self.write_entries(&mut state)?;
        *state = State::UNKNOWN;
        self.file.close();
        Ok(())
    }

    fn read(&self, io_mode: IoMode) -> Result<RwLockReadGuard<'_, State<N>>, LogError> {
        let state = io_mode.read_lock(&self.state)?;
        if state.is_known {
            return Ok(state);
        }
        drop(state);
        io_mode.check_open(false)?;
        drop(self.write()?);
        Ok(self.state.read())
    }

    fn write(&self) -> Result<RwLockWriteGuard<'_, State<N>>, LogError> {
        let mut state = self.state.write();
        if !state.is_known {
            let file = self.file.get(IoMode::Blocking)?;
            let entries = valid_entries::<N>(&file).map_err(LogError::io(self.path()))?;
            *state = State {
                is_known: true,
                file_bytes: (entries * N) as u64,
                written: entries,
                cached_from: entries,
                cached: Vec::new(),
            };
            self.hold_last(&mut state)?;
        }
        Ok(state)
    }

    fn hold_last(&self, state: &mut State<N>) -> Result<(), LogError> {
        if state.cached.is_empty() && state.cached_from > 0 {
            let last = self.get(state, state.cached_from - 1, IoMode::Blocking)?;
            state.cached_from -= 1;
            state.cached.push(last);
        }
        Ok(())
    }

    fn get(&self, state: &State<N>, number: usize, io_mode: IoMode) -> Result<[u8; N], LogError> {
        if let Some(cached) = number.checked_sub(state.cached_from) {
            return Ok(state.cached[cached]);
        }
        let mut entry = [0; N];
        self.read_entries(number, &mut entry, io_mode)?;
        Ok(entry)
    }

    fn read_entries(&self, number: usize, buffer: &mut [u8], io_mode: IoMode) -> Result<(), LogError> {
        if buffer.is_empty() {
            return Ok(());
        }
        let file = self.file.get(io_mode)?;
        let read = io_mode.read(&file, buffer, (number * N) as u64, || self.path())?;
        if read < buffer.len() {
            return Err(LogError::io(self.path())(io::ErrorKind::UnexpectedEof.into()));
        }
        Ok(())
    }

    fn write_entries(&self, state: &mut State<N>) -> Result<(), LogError> {
        if state.written < state.len() {
            let unwritten = state.cached[state.written - state.cached_from..].as_flattened();
            let file = self.file.get(IoMode::Blocking)?;
            self.has_changed.store(true, Ordering::Relaxed);
            let appended = file.append(&mut [IoSlice::new(unwritten)], (state.written * N) as u64);
            // If this failed, some entries may have been written anyway.
            state.file_bytes = state.file_bytes.max((state.len() * N) as u64);
            appended.map_err(LogError::io(self.path()))?;
            state.written = state.len();
        }
        if state.cached.len() >= UNWRITTEN_MAX {
            let surplus = state.cached.len() - KEPT;
            state.cached.drain(..surplus);
            state.cached_from += surplus;
        }
        self.cut_file(state)
    }

    /// Truncates the file to the exact size of its entries.
    fn cut_file(&self, state: &mut State<N>) -> Result<(), LogError> {
        let length = (state.written * N) as u64;
        if state.file_bytes > length {
            let file = self.file.get(IoMode::Blocking)?;
            self.has_changed.store(true, Ordering::Relaxed);
            file.set_len(length).map_err(LogError::io(self.path()))?;
            state.file_bytes = length;
        }
        Ok(())
    }
}

/// Entries in a file before the zeros that preallocation left, which are removed.
fn valid_entries<const N: usize>(file: &DiskFile) -> io::Result<usize> {
    let length = file.len()?;
    let entries = usize::try_from(length).map_err(io::Error::other)? / N;
    let is_zero = |number: usize| {
        let mut entry = [0; N];
        file.read_exact_at(&mut entry, (number * N) as u64).map(|()| entry == [0; N])
    };
    let (mut low, mut high) = (0, entries);
    // A single zero entry is valid: a record at the epoch's first millisecond, at the segment's first offset.
    if entries > 1 && is_zero(entries - 1)? {
        while low < high {
            let middle = low + (high - low) / 2;
            if is_zero(middle)? { high = middle } else { low = middle + 1 }
        }
    } else {
        low = entries;
    }
    if length != (low * N) as u64 {
        file.set_len((low * N) as u64)?;
    }
    Ok(low)
}
