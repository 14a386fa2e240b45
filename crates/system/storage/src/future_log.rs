//! The copy of a log in another data directory, which takes its place in the end (KIP-113).
//!
//! Files are copied as they are, segment by segment, while the log is in use. No batch is parsed, and the log keeps its state in memory:
//! at the switch it only gets another directory.
//!
//! *Invariant:* the directory is a valid beginning of the log, also for Apache Kafka. The file of a segment has the suffix `.cleaned`
//! until it is whole and durable, and has its indexes. The log is not cleaned in the meantime, as in Kafka.

use std::collections::VecDeque;
use std::io::IoSlice;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use ::io::disk::OpenMode;
use ::io::{Disk, DiskFile};
use types::Offset;

use crate::checkpoint::{LEADER_EPOCH_CHECKPOINT, PARTITION_METADATA};
use crate::files::{CLEANED, FileKind, FileName, LogDirectory};
use crate::log::State;
use crate::open::end_of_copy;
use crate::segment::Segment;
use crate::{IoMode, Log, LogError, OpenFiles};

/// Bytes that are read and written at once.
const CHUNK_BYTES: u64 = 256 << 10;
/// Bytes that are copied at most while appends wait.
const TAIL_BYTES_MAX: u64 = 16 << 20;
/// What the other files of a segment, and their syncs, count as in a step.
const SEGMENT_COST_BYTES: u64 = 256 << 10;

/// The files that belong to a segment besides its batches.
const COMPANIONS: [FileKind; 4] =
    [FileKind::OffsetIndex, FileKind::TimeIndex, FileKind::TransactionIndex, FileKind::ProducerSnapshot];

/// See the module's text.
#[derive(Debug)]
pub(crate) struct FutureLog {
    log: Arc<Log>,
    directory: LogDirectory,
    /// Of the first segments of the log. All but the last are complete.
    copies: VecDeque<SegmentCopy>,
    /// The log is not cleaned, and `copies` agree with the directory.
    has_begun: bool,
}

#[derive(Debug)]
struct SegmentCopy {
    of: Source,
    /// Copied and durable.
    bytes: u64,
    is_complete: bool,
}

/// A segment of the log at one moment.
#[derive(Clone, Debug)]
struct Source {
    segment: Arc<Segment>,
    truncations: u64,
    size: u64,
    end: Offset,
}

/// How far a copy is.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct CopyProgress {
    /// Bytes of batches that the last step has copied.
    pub step_bytes: u64,
    /// Bytes of batches in the copy.
    pub bytes: u64,
    /// The offset that it has reached; within a segment, this is estimated by the bytes.
    pub end: Offset,
    /// It has all that the log had when the last step began.
    pub is_caught_up: bool,
}

impl FutureLog {
    /// The copy in the directory `path`, which exists. Complete segments of an earlier run in it are kept.
    pub(crate) fn new(log: Arc<Log>, path: PathBuf) -> Self {
        let directory = LogDirectory::new(log.directory.disk.clone(), path, OpenFiles::default());
        Self { log, directory, copies: VecDeque::new(), has_begun: false }
    }

    /// Whether the directory has records beyond the end of the log. The first step would remove them.
    pub(crate) fn is_ahead(&self) -> Result<bool, LogError> {
        Ok(end_of_copy(&self.directory)? > Some(self.log.log_end_offset()))
    }

    /// Copies about `bytes_max` bytes. `None` while the log is being cleaned.
    pub(crate) fn step(&mut self, bytes_max: u64) -> Result<Option<CopyProgress>, LogError> {
        if !self.has_begun {
            if !self.log.cleaner.try_hold() {
                return Ok(None);
            }
            self.adopt_files().inspect_err(|_| self.log.cleaner.release())?;
            self.has_begun = true;
        }
        let log = self.log.clone();
        let sources = log.sources(&log.lock());
        self.drop_outdated(&sources)?;
        match self.copy(&sources, bytes_max) {
            // Retention or a truncation has taken the bytes away.
            Err(_) if self.valid_copies(&log.sources(&log.lock())) < self.copies.len() => {
                Ok(Some(self.progress(0, false)))
            }
            copied => copied.map(Some),
        }
    }

    /// Copies the rest while appends wait, renames the log's directory to `retired`, and the copy to `current`. False if too much is
    /// left: then nothing has changed. After an error, this copy cannot continue.
    pub(crate) fn switch(&mut self, retired: &Path, current: &Path) -> Result<bool, LogError> {
        let log = self.log.clone();
        let _turn = log.flush_turn.lock();
        let _left = log.leave_journal()?;
        let mut state = log.lock();
        log.check_not_failed(&state)?;
        let sources = log.sources(&state);
        self.drop_outdated(&sources)?;
        if !self.has_begun || !self.copy(&sources, TAIL_BYTES_MAX)?.is_caught_up {
            return Ok(false);
        }
        self.complete_last()?;
        let unmarked = self.disk().read_directory(&log.path()).map_err(LogError::io(log.path()))?;
        let is_state = |name: &str| match FileName::parse(name) {
            Some(file) => file.kind == FileKind::ProducerSnapshot && file.mark.is_empty(),
            None => name == LEADER_EPOCH_CHECKPOINT,
        };
        for name in unmarked.into_iter().map(|entry| entry.name).filter(|name| is_state(name)) {
            let to = self.directory.path().join(&name);
            if !self.disk().exists(&to) {
                copy_file(self.disk(), &log.path().join(&name), &to)?;
            }
        }
        let future = self.directory.path();
        self.disk().sync_directory(&future).map_err(LogError::io(&*future))?;
        log.directory.exchange(retired, &future, current).map_err(|failure| {
            state.has_failed |= !failure.is_undone;
            LogError::io(current)(failure.source)
        })?;
        sources.iter().for_each(|source| source.segment.let_go_of_files());
        state.deleted.clear();
        Ok(true)
    }

    fn disk(&self) -> &Disk {
        &self.directory.disk
    }

    /// Keeps the segments of an earlier run that have the size and the time of the log's, and removes all other files.
    fn adopt_files(&mut self) -> Result<(), LogError> {
        self.copies.clear();
        let mut sources = self.log.sources(&self.log.lock());
        sources.pop();
        let is_there = |source: &Source| {
            let path = self.directory.file(source.segment.base_offset, FileKind::Log, "");
            let size = self.disk().open(&path, OpenMode::Read).and_then(|file| file.len());
            size.is_ok_and(|size| size == source.size)
                && self
                    .disk()
                    .modified_ms(&path)
                    .is_ok_and(|at| source.segment.modified_ms().ok() == Some(at))
        };
        let kept: Vec<Source> = sources.into_iter().take_while(is_there).collect();
        let is_kept = |file: FileName| {
            let found = kept.binary_search_by_key(&file.base_offset, |source| source.segment.base_offset);
            file.kind == FileKind::Log && file.mark.is_empty() && found.is_ok()
        };
        let path = self.directory.path();
        for entry in self.disk().read_directory(&path).map_err(LogError::io(&*path))? {
            if entry.name != PARTITION_METADATA && !FileName::parse(&entry.name).is_some_and(is_kept) {
                remove(self.disk(), &path.join(&entry.name))?;
            }
        }
        for source in kept {
            // Their names may not have been durable.
            self.copy_companions(source.segment.base_offset)?;
            self.copies.push_back(SegmentCopy { bytes: source.size, of: source, is_complete: true });
        }
        Ok(())
    }

    /// The number of copies, from the first on, whose segments are still the first ones of the log, and have only grown.
    fn valid_copies(&self, sources: &[Source]) -> usize {
        let is_valid = |(copy, source): &(&SegmentCopy, &Source)| {
            Arc::ptr_eq(&copy.of.segment, &source.segment) && copy.of.truncations == source.truncations
        };
        self.copies.iter().zip(sources).take_while(is_valid).count()
    }

    fn drop_outdated(&mut self, sources: &[Source]) -> Result<(), LogError> {
        let first = sources[0].segment.base_offset;
        while let Some(copy) = self.copies.front().filter(|copy| copy.of.segment.base_offset < first) {
            self.remove_files(copy.of.segment.base_offset)?;
            self.copies.pop_front();
        }
        let valid = self.valid_copies(sources);
        while let Some(copy) = self.copies.back().filter(|_| self.copies.len() > valid) {
            self.remove_files(copy.of.segment.base_offset)?;
            self.copies.pop_back();
        }
        Ok(())
    }

    fn remove_files(&self, base_offset: Offset) -> Result<(), LogError> {
        let batches = [(FileKind::Log, ""), (FileKind::Log, CLEANED)];
        let mut files = batches.into_iter().chain(COMPANIONS.map(|kind| (kind, "")));
        files.try_for_each(|(kind, mark)| remove(self.disk(), &self.directory.file(base_offset, kind, mark)))
    }

    fn copy(&mut self, sources: &[Source], bytes_max: u64) -> Result<CopyProgress, LogError> {
        let (mut copied, mut left) = (0, bytes_max);
        let first = self.copies.iter().take_while(|copy| copy.is_complete).count();
        for (number, source) in sources.iter().enumerate().skip(first) {
            let done = self.copies.get(number).map_or(0, |copy| copy.bytes);
            self.copies.truncate(number);
            self.copies.push_back(SegmentCopy { of: source.clone(), bytes: done, is_complete: false });
            let end = source.size.min(done.saturating_add(left));
            if end > done {
                let from = source.segment.file(IoMode::Blocking)?;
                let to = self.directory.file(source.segment.base_offset, FileKind::Log, CLEANED);
                copy_range(self.disk(), (&from, &source.segment.path()), &to, done..end)?;
                self.copies[number].bytes = end;
            }
            copied += end - done;
            left = left.saturating_sub(end - done + SEGMENT_COST_BYTES);
            if end < source.size || number + 1 == sources.len() {
                return Ok(self.progress(copied, end == source.size));
            }
            self.complete_last()?;
            source.segment.close_files();
            if left == 0 {
                break;
            }
        }
        Ok(self.progress(copied, false))
    }

    /// Gives the last copy, which has all its batches, its other files and its name.
    fn complete_last(&mut self) -> Result<(), LogError> {
        let segment = self.copies.back().expect("a segment is being copied").of.segment.clone();
        self.copy_companions(segment.base_offset)?;
        let [from, to] =
            [CLEANED, ""].map(|mark| self.directory.file(segment.base_offset, FileKind::Log, mark));
        // Retention goes by this time if the batches have none.
        let modified_ms = segment.modified_ms()?;
        let file = self.disk().open(&from, OpenMode::ReadWriteOrCreate);
        let named = file.and_then(|file| file.set_modified_ms(modified_ms).and_then(|()| file.sync()));
        named.and_then(|()| self.disk().rename(&from, &to)).map_err(LogError::io(&from))?;
        self.copies.back_mut().expect("a segment is being copied").is_complete = true;
        Ok(())
    }

    fn copy_companions(&self, base_offset: Offset) -> Result<(), LogError> {
        for kind in COMPANIONS {
            let from = self.log.directory.file(base_offset, kind, "");
            copy_file(self.disk(), &from, &self.directory.file(base_offset, kind, ""))?;
        }
        Ok(())
    }

    fn progress(&self, step_bytes: u64, is_caught_up: bool) -> CopyProgress {
        let reached = |SegmentCopy { of, bytes, .. }: &SegmentCopy| {
            let share = if of.size == 0 { 1.0 } else { *bytes as f64 / of.size as f64 };
            of.segment.base_offset.plus(((of.end.0 - of.segment.base_offset.0) as f64 * share) as i64)
        };
        let end = self.copies.back().map_or_else(|| self.log.log_start_offset(), reached);
        CopyProgress { step_bytes, bytes: self.copies.iter().map(|copy| copy.bytes).sum(), end, is_caught_up }
    }
}

impl Drop for FutureLog {
    fn drop(&mut self) {
        if self.has_begun {
            self.log.cleaner.release();
        }
    }
}

impl Log {
    /// The segments. With the append mutex held, none is being truncated.
    fn sources(&self, _held: &State) -> Vec<Source> {
        let view = self.view();
        let source = |(number, segment): (usize, &Arc<Segment>)| Source {
            segment: segment.clone(),
            truncations: segment.truncations(),
            size: segment.size(),
            end: view.end_of_segment(number),
        };
        view.segments.iter().enumerate().map(source).collect()
    }
}

/// Copies a file durably, if it exists.
fn copy_file(disk: &Disk, from: &Path, to: &Path) -> Result<(), LogError> {
    let file = match disk.open(from, OpenMode::Read) {
        Err(error) if error.kind() == std::io::ErrorKind::NotFound => return Ok(()),
        file => file.map_err(LogError::io(from))?,
    };
    copy_range(disk, (&file, from), to, 0..file.len().map_err(LogError::io(from))?)
}

/// Makes the file `to` end with these bytes of `from`, durably.
fn copy_range(
    disk: &Disk,
    (from, from_path): (&DiskFile, &Path),
    to: &Path,
    range: std::ops::Range<u64>,
) -> Result<(), LogError> {
    let file = disk.open(to, OpenMode::ReadWriteOrCreate).map_err(LogError::io(to))?;
    if file.len().map_err(LogError::io(to))? != range.start {
        file.set_len(range.start).map_err(LogError::io(to))?;
    }
    let mut chunk = vec![0; CHUNK_BYTES.min(range.end - range.start) as usize];
    for position in range.clone().step_by(CHUNK_BYTES as usize) {
        let chunk = &mut chunk[..CHUNK_BYTES.min(range.end - position) as usize];
        from.read_exact_at(chunk, position).map_err(LogError::io(from_path))?;
        file.append(&mut [IoSlice::new(chunk)], position).map_err(LogError::io(to))?;
    }
    file.sync().map_err(LogError::io(to))
}

fn remove(disk: &Disk, path: &Path) -> Result<(), LogError> {
    match disk.remove_file(path) {
        Err(error) if error.kind() != std::io::ErrorKind::NotFound => Err(LogError::io(path)(error)),
        _ => Ok(()),
    }
}
