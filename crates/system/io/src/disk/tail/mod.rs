//! A file whose newest bytes, its tail, are in memory: readers need no system call for them, and they reach the disk later, in large writes.
//!
//! ```text
//! 0                      start           written                end        reserved
//! |---- in the file ------------------------|                    |            |
//!                          |---- in chunks of the pool ----------|            |
//! |---- has blocks on the disk ------------------------------------------------|
//! ```
//!
//! Whole blocks are written past the page cache, and parts of a block through it. So the file is never padded, and no byte is written twice.
//!
//! *Invariant:* bytes stay in memory only if the disk has reserved blocks for them, so a full disk fails the append, and no later write.
//! *Locks:* `writing`, then `memory`, then the pool's. Only `writing` is held while the disk works.

mod memory;
mod pool;
#[cfg(test)]
mod tail_test;
mod writer;

use std::io::{self, IoSlice};
use std::ops::Range;
use std::path::Path;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::{Arc, OnceLock};

use bytes::Bytes;
use types::Mutex;

use super::{BLOCK_BYTES, DiskFile};
use memory::{Age, Memory};
pub use pool::TailPool;

const BLOCK: u64 = BLOCK_BYTES as u64;
/// A reservation adds an eighth of the file's length, within these limits. A file below the lower one doubles.
const RESERVED_BYTES: Range<u64> = 256 << 10..4 << 20;

/// See the module's text. One thread at a time appends or truncates.
#[derive(Debug)]
pub struct Tail {
    pub(super) file: DiskFile,
    pool: TailPool,
    /// Tails with the same path share a writer.
    disk: Arc<Path>,
    /// `None`: the file has all bytes.
    memory: Mutex<Option<Memory>>,
    /// Whether the pool lists this tail. It changes only while `memory` is locked.
    is_watched: AtomicBool,
    /// Held while the file is written or truncated.
    writing: Mutex<()>,
    reserved: AtomicU64,
    keeps_reservations: OnceLock<bool>,
}

/// Which bytes a write takes from memory.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Write {
    /// The full chunks.
    Chunks,
    /// All.
    All,
    /// All; then the chunks return to the pool, unless more was appended meanwhile.
    Last,
    /// All, to the page cache, because the thread should not wait for the disk.
    AllCached,
}

impl Tail {
    pub(super) fn new(file: DiskFile, pool: TailPool, disk: Arc<Path>) -> Arc<Self> {
        let (memory, is_watched, writing, reserved, keeps_reservations) = Default::default();
        Arc::new(Self { file, pool, disk, memory, is_watched, writing, reserved, keeps_reservations })
    }

    /// Whether an append of so many bytes would wait for a write that is under way.
    pub(super) fn would_wait(&self, length: usize, may_keep: bool) -> bool {
        let Some(end) = self.memory.lock().as_ref().map(|memory| memory.end + length as u64) else {
            return false;
        };
        let is_kept =
            || may_keep && end <= self.reserved.load(Ordering::Relaxed) && !self.pool.is_short_of(length);
        self.writing.try_lock().is_none() && !is_kept()
    }

    /// Appends to memory. Returns false, and appends nothing, if the load is light, the pool or the disk has no room, or the last write has failed.
    pub(super) fn keep(self: &Arc<Self>, slices: &[IoSlice<'_>], position: u64) -> bool {
        let length: usize = slices.iter().map(|slice| slice.len()).sum();
        let is_wanted = self.memory.lock().is_some() || self.pool.wants(length);
        if !is_wanted
            || !self.keeps_reservations.get_or_init(|| self.file.keeps_reservations())
            || self.reserve_up_to(position, position + length as u64).is_err()
        {
            return false;
        }
        self.pool.make_room();
        let mut guard = self.memory.lock();
        let memory = guard.get_or_insert_with(|| {
            if !self.is_watched.swap(true, Ordering::Relaxed) {
                self.pool.watch(Arc::downgrade(self));
            }
            Memory::at(position, self.pool.chunk_bytes())
        });
        memory.append(slices, position, |count| self.pool.take(count))
    }

    fn reserve_up_to(&self, position: u64, end: u64) -> io::Result<()> {
        if end > self.reserved.load(Ordering::Relaxed) {
            let ahead = (position / 8).clamp(position.min(RESERVED_BYTES.start), RESERVED_BYTES.end);
            let until = end + ahead / BLOCK * BLOCK;
            self.file.reserve(position..until)?;
            self.reserved.store(until, Ordering::Relaxed);
        }
        Ok(())
    }

    /// Appends to the file, after all that is in memory.
    pub(super) fn append(&self, slices: &mut [IoSlice<'_>], position: u64) -> io::Result<()> {
        let _writing = self.writing.lock();
        self.leave_memory()?;
        self.file.append(slices, position)
    }

    /// It also frees the reserved blocks.
    pub(super) fn set_len(&self, length: u64) -> io::Result<()> {
        let _writing = self.writing.lock();
        self.leave_memory()?;
        self.reserved.store(0, Ordering::Relaxed);
        self.file.set_len(length)
    }

    /// The caller holds `writing`, and nobody appends.
    fn leave_memory(&self) -> io::Result<()> {
        self.write_in_turn(Write::AllCached)?;
        *self.memory.lock() = None;
        Ok(())
    }

    pub(super) fn sync(self: &Arc<Self>) -> io::Result<()> {
        self.write(Write::All)?;
        self.file.sync()
    }

    pub(super) fn begin_sync(self: &Arc<Self>) {
        // The sync tries again, and reports the error.
        _ = self.write(Write::All);
        self.file.begin_sync();
    }

    fn write(self: &Arc<Self>, what: Write) -> io::Result<()> {
        let _writing = self.writing.lock();
        if let Some(written) = self.write_in_turn(what)? {
            self.pool.note_written(Arc::downgrade(self), written);
        }
        self.memory.lock().take_if(|it| what == Write::Last && it.age() == Age::Idle && it.written == it.end);
        Ok(())
    }

    /// Returns the position up to which it has written, if there was anything to write. The caller holds `writing`.
    fn write_in_turn(&self, what: Write) -> io::Result<Option<u64>> {
        let (range, blocks, pieces) = {
            let memory = self.memory.lock();
            let Some(memory) = memory.as_ref() else { return Ok(None) };
            let range = memory.written..if what == Write::Chunks { memory.chunks_end() } else { memory.end };
            if range.is_empty() {
                return Ok(None);
            }
            let mut blocks = range.start.next_multiple_of(BLOCK)..memory.chunks_end();
            // Less than a chunk costs less in the page cache.
            if what == Write::AllCached || blocks.end < blocks.start + self.pool.chunk_bytes() as u64 {
                blocks = range.end..range.end;
            }
            let parts = [range.start..blocks.start, blocks.clone(), blocks.end..range.end];
            (range, blocks, parts.map(|part| memory.pieces(part)))
        };
        let [before, whole, after] = pieces;
        let written = write_pieces(&self.file, &before, range.start)
            .and_then(|()| self.write_blocks(&whole, blocks.start))
            .and_then(|()| write_pieces(&self.file, &after, blocks.end));
        if let Some(memory) = self.memory.lock().as_mut() {
            memory.note_write(written.is_ok().then_some(range.end));
        }
        written.map(|()| Some(range.end))
    }

    fn write_blocks(&self, pieces: &[Bytes], position: u64) -> io::Result<()> {
        if pieces.is_empty() {
            return Ok(());
        }
        match self.file.reopen_direct().map(|direct| write_pieces(&direct, pieces, position)) {
            // The file system has no direct writes, or larger blocks, or there is no descriptor.
            Err(_) => write_pieces(&self.file, pieces, position),
            Ok(Err(error)) if error.kind() == io::ErrorKind::InvalidInput => {
                write_pieces(&self.file, pieces, position)
            }
            Ok(written) => written,
        }
    }

    /// Gives the chunks below `position` back to the pool, as far as they are written.
    fn release_below(&self, position: u64) {
        self.memory.lock().iter_mut().for_each(|memory| memory.release_below(position));
    }

    pub(super) fn len(&self) -> io::Result<u64> {
        let end = self.memory.lock().as_ref().map(|memory| memory.end);
        end.map_or_else(|| self.file.len(), Ok)
    }

    /// How many bytes at the beginning of a range are not in memory.
    pub(super) fn in_file(&self, position: u64, length: usize) -> usize {
        self.memory.lock().as_ref().map_or(length, |memory| memory.below(position, length))
    }

    /// Fills the part of the buffer whose bytes are in memory. Returns the length of the part before it, and its own.
    pub(super) fn copy(&self, buffer: &mut [u8], position: u64) -> (usize, usize) {
        let memory = self.memory.lock();
        let Some(memory) = memory.as_ref() else { return (buffer.len(), 0) };
        let below = memory.below(position, buffer.len());
        (below, memory.copy(&mut buffer[below..], position + below as u64))
    }

    /// The bytes of a range, if all are in memory.
    pub(super) fn pieces(&self, position: u64, length: usize) -> Option<Vec<Bytes>> {
        let (memory, end) = (self.memory.lock(), position + length as u64);
        memory.as_ref().filter(|it| it.start <= position && end <= it.end).map(|it| it.pieces(position..end))
    }
}

fn write_pieces(file: &DiskFile, pieces: &[Bytes], position: u64) -> io::Result<()> {
    match pieces {
        [] => Ok(()),
        _ => file.append(&mut Vec::from_iter(pieces.iter().map(|piece| IoSlice::new(piece))), position),
    }
}
