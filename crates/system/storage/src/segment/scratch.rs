//! The *scratch file* of a segment with pointers: a sparse file without a name, which has the batches that consumers get. Each batch has the
//! position that it would have in a segment without pointers, so the file can be filled in any order. It is never synced.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

use ::io::FileRegion;
use ::io::disk::DiskFile;
use types::{Mutex, Offset};

#[derive(Debug)]
pub(crate) struct Scratch {
    pub(crate) file: DiskFile,
    /// The filled ranges by their first positions. Adjacent ranges are merged.
    runs: Mutex<BTreeMap<u64, RunEnd>>,
    /// The positions of lost batches. Each has a header without records, and then a hole.
    pub(crate) skipped: Mutex<BTreeSet<u64>>,
}

/// Where a filled range ends.
#[derive(Clone, Copy, Debug)]
pub(crate) struct RunEnd {
    pub(crate) position: u64,
    pub(crate) offset: Offset,
}

impl Scratch {
    pub(crate) fn new(file: DiskFile) -> Self {
        Self { file, runs: Mutex::default(), skipped: Mutex::default() }
    }

    /// The end of the filled range with `position`; `None` if the file has a hole there.
    pub(crate) fn run_end(&self, position: u64) -> Option<RunEnd> {
        self.runs
            .lock()
            .range(..=position)
            .next_back()
            .map(|(_, end)| *end)
            .filter(|end| end.position > position)
    }

    /// The batches from `position` up to the next hole.
    pub(crate) fn region(&self, position: u64) -> Option<FileRegion> {
        let end = self.run_end(position)?.position;
        let length = match self.skipped.lock().range(position..end).next() {
            Some(skipped) if *skipped == position => record::HEADER_SIZE,
            skipped => (skipped.unwrap_or(&end) - position) as usize,
        };
        Some(FileRegion { file: self.file.clone(), position, length })
    }

    /// Notes that a batch was written, after which the log continues at `offset`.
    pub(crate) fn note_filled(&self, batch: Range<u64>, offset: Offset) {
        let mut runs = self.runs.lock();
        let start = match runs.range(..=batch.start).next_back() {
            Some((_, end)) if end.position > batch.start => return,
            Some((start, end)) if end.position == batch.start => *start,
            _ => batch.start,
        };
        let end = runs.remove(&batch.end).unwrap_or(RunEnd { position: batch.end, offset });
        runs.insert(start, end);
    }

    pub(crate) fn filled_bytes(&self) -> u64 {
        self.runs.lock().iter().map(|(start, end)| end.position - start).sum()
    }
}
