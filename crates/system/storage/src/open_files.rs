//! Limits the number of open files of a node's logs, and the memory for their tails.
//!
//! A file is opened when it is needed ([`SegmentFile`]) and closed when others need its descriptor, or when it was not
//! used for a while. Candidates are checked in turn: a file that was used since its last turn gets another. A file that
//! is in use always stays open: by a reader, a response that is being sent, or a segment with unflushed bytes.
//!
//! *Lock order:* a file's lock, then `turns`. Code that holds `turns` only tries to lock a file.

use std::collections::VecDeque;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Arc, MutexGuard, Weak};

use ::io::disk::TailPool;
use types::Mutex;

use crate::segment_file::SegmentFile;

/// Number of files that are checked for each file that is opened above the limit: if all files are in use, an open does
/// not check all of them.
const TURNS_PER_OPEN: usize = 256;

/// The open files of logs, and their limit; cheap to clone.
#[derive(Clone, Debug)]
pub struct OpenFiles {
    shared: Arc<Shared>,
    tails: Option<TailPool>,
}

#[derive(Debug)]
struct Shared {
    max: usize,
    /// The number of open files at which no further file is opened.
    limit: usize,
    open: AtomicUsize,
    /// Open files, and some that were closed or deleted.
    turns: Mutex<VecDeque<Weak<SegmentFile>>>,
}

impl Default for OpenFiles {
    fn default() -> Self {
        Self::at_most(usize::MAX)
    }
}

impl OpenFiles {
    /// More than `max` files are only open while all of them are in use.
    pub fn at_most(max: usize) -> Self {
        Self::bounded(max, usize::MAX)
    }

    /// As [`OpenFiles::at_most`], but with `limit` open files no other is opened, as if the system had no descriptor:
    /// the rest is reserved for others, and for the flush that closes some.
    pub fn bounded(max: usize, limit: usize) -> Self {
        let (open, turns) = (AtomicUsize::new(0), Mutex::default());
        Self { shared: Arc::new(Shared { max, limit, open, turns }), tails: None }
    }

    /// Lets the newest batches of each log wait in this pool. They may end with the process unless they are below [`crate::Log::durable_end`].
    #[must_use = "only the result has the pool"]
    pub fn with_tails(self, tails: TailPool) -> Self {
        Self { tails: Some(tails), ..self }
    }

    /// The pool of [`OpenFiles::with_tails`].
    pub fn tails(&self) -> Option<&TailPool> {
        self.tails.as_ref()
    }

    /// The number of open files.
    pub fn count(&self) -> usize {
        self.shared.open.load(Ordering::Relaxed)
    }

    /// Whether the limit is exceeded: a flush makes it possible to close files with unflushed bytes.
    pub fn is_exceeded(&self) -> bool {
        self.count() > self.shared.max
    }

    /// Closes files until the limit is kept, or all are in use.
    pub fn close_surplus(&self) {
        let turns = 2 * self.turns().len();
        for _ in 0..turns {
            if !self.is_exceeded() {
                break;
            }
            take_turn(&mut self.turns());
        }
    }

    /// Closes the files that were not used since the last call.
    pub fn close_unused(&self) {
        let turns = self.turns().len();
        for _ in 0..turns {
            // Locked for one file at a time, so that others can open files in the meantime.
            take_turn(&mut self.turns());
        }
    }

    /// Whether another file may be opened, if necessary after closing others.
    pub(crate) fn has_room(&self) -> bool {
        if self.count() >= self.shared.limit {
            self.close_some(&mut self.turns());
        }
        self.count() < self.shared.limit
    }

    /// A file was opened; one that has no turns yet gets them.
    pub(crate) fn note_opened(&self, file: Option<Weak<SegmentFile>>) {
        self.shared.open.fetch_add(1, Ordering::Relaxed);
        let mut turns = self.turns();
        turns.extend(file);
        self.close_some(&mut turns);
    }

    /// As [`OpenFiles::close_surplus`], but checks a limited number of files: an open must not wait for all of them.
    fn close_some(&self, turns: &mut VecDeque<Weak<SegmentFile>>) {
        for _ in 0..TURNS_PER_OPEN.min(2 * turns.len()) {
            if !self.is_exceeded() {
                break;
            }
            take_turn(turns);
        }
    }

    /// A file was closed.
    pub(crate) fn note_closed(&self) {
        self.shared.open.fetch_sub(1, Ordering::Relaxed);
    }

    pub(crate) fn max(&self) -> usize {
        self.shared.max
    }

    fn turns(&self) -> MutexGuard<'_, VecDeque<Weak<SegmentFile>>> {
        self.shared.turns.lock()
    }
}

/// Closes the file whose turn it is, unless it is in use.
fn take_turn(turns: &mut VecDeque<Weak<SegmentFile>>) {
    if let Some(next) = turns.pop_front()
        && next.upgrade().is_some_and(|file| file.take_turn().is_continue())
    {
        turns.push_back(next);
    }
}
