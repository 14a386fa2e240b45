//! The memory of all tails. Written chunks stay for readers until the pool needs them. While few bytes are appended, it takes none.

use std::collections::VecDeque;
use std::ops::{Deref, DerefMut};
use std::sync::{Arc, Weak};
use std::time::Duration;

use smallvec::SmallVec;
use tokio::sync::Notify;
use tokio::time::Instant;
use types::Mutex;

use super::Tail;
use crate::LargeBuffer;
use crate::disk::BLOCK_BYTES;

/// An idle tail is written after one tick at least, and two at most.
pub(super) const TICK: Duration = Duration::from_millis(450);
/// In a tick: about 2 MB/s.
const BUSY_BYTES: usize = 1 << 20;
const CHUNK_BYTES_MAX: usize = 16 << 10;
/// The pool grows by so much: the size of a huge page.
const SLAB_BYTES: usize = 2 << 20;

/// A bounded amount of memory for tails; clones share it.
#[derive(Clone, Debug)]
pub struct TailPool(Arc<Shared>);

#[derive(Debug)]
struct Shared {
    chunk_bytes: usize,
    chunks_max: usize,
    /// No tail is locked and no chunk is dropped while this is locked.
    state: Mutex<State>,
    work: Notify,
}

#[derive(Debug, Default)]
struct State {
    free: Vec<LargeBuffer>,
    /// Chunks that tails and their readers have.
    taken: usize,
    taken_lately: usize,
    /// The bytes that were appended to files without a tail in the current tick, and its end.
    offered: Option<(usize, Instant)>,
    /// The tails with memory. Some may have left it.
    tails: Vec<Weak<Tail>>,
    /// Up to where tails were written, the oldest write first.
    written: VecDeque<(Weak<Tail>, u64)>,
}

impl State {
    fn is_unused(&self) -> bool {
        self.tails.is_empty() && self.taken == 0
    }
}

/// Memory at the address of a block, which returns to its pool.
#[derive(Debug)]
pub(super) struct Chunk {
    buffer: Option<LargeBuffer>,
    pool: Arc<Shared>,
}

/// The new chunks for one append.
pub(super) type Chunks = SmallVec<Chunk, 4>;

impl TailPool {
    /// A pool of at most `bytes`. With 0, every append goes to its file at once.
    pub fn new(bytes: usize) -> Self {
        let chunk_bytes = (bytes / 1024).next_power_of_two().clamp(BLOCK_BYTES, CHUNK_BYTES_MAX);
        let (state, work) = (Mutex::default(), Notify::new());
        Self(Arc::new(Shared { chunk_bytes, chunks_max: bytes / chunk_bytes, state, work }))
    }

    /// The bytes that tails and their readers have now.
    pub fn used_bytes(&self) -> usize {
        self.0.state.lock().taken * self.0.chunk_bytes
    }

    /// Returns when the first tail has come, or a 32nd of the pool was taken since [`Self::visit`].
    pub(super) async fn work(&self) {
        self.0.work.notified().await;
    }

    pub(super) fn is_unused(&self) -> bool {
        self.0.state.lock().is_unused()
    }

    /// Visits the tails in the order of their arrival, which a simulation repeats, and forgets those for which `has_memory` is false.
    /// Returns the bytes that tails have taken since the last visit.
    pub(super) fn visit(&self, mut has_memory: impl FnMut(Arc<Tail>) -> bool) -> usize {
        let (taken, mut listed) = {
            let mut state = self.0.state.lock();
            (std::mem::take(&mut state.taken_lately), state.tails.clone())
        };
        let count = listed.len();
        listed.retain(|tail| tail.upgrade().is_some_and(&mut has_memory));
        if listed.len() < count {
            self.0.state.lock().tails.splice(..count, listed);
        }
        taken * self.0.chunk_bytes
    }

    pub(super) fn free_memory(&self) {
        let mut state = self.0.state.lock();
        if state.is_unused() {
            let unused = std::mem::take(&mut *state);
            drop((state, unused));
        }
    }

    /// Drops the chunks that were written first, until an eighth of the pool is free. The caller has locked no tail.
    pub(super) fn make_room(&self) {
        loop {
            let mut state = self.0.state.lock();
            let is_needed =
                state.taken > self.0.chunks_max / 8 * 7 || state.written.len() > self.0.chunks_max;
            let Some((tail, position)) = state.written.pop_front_if(|_| is_needed) else { return };
            drop(state);
            tail.upgrade().inspect(|tail| tail.release_below(position));
        }
    }

    /// Whether so many bytes may not find room.
    pub(super) fn is_short_of(&self, length: usize) -> bool {
        self.used_bytes() + length + 2 * self.0.chunk_bytes > self.bytes()
    }

    pub(super) fn chunk_bytes(&self) -> usize {
        self.0.chunk_bytes
    }

    /// Whether an append of this length should begin a tail. Under a light load, tails would save little and delay other programs that read
    /// the files. So the pool begins its work when a tick brings [`BUSY_BYTES`] or a 64th of its size, and ends it when all tails are idle.
    pub(super) fn wants(&self, length: usize) -> bool {
        let (mut state, now) = (self.0.state.lock(), Instant::now());
        let (bytes, until) = state.offered.filter(|(_, until)| now < *until).unwrap_or((0, now + TICK));
        state.offered = Some((bytes + length, until));
        (1..self.bytes()).contains(&length)
            && (!state.is_unused() || bytes + length >= BUSY_BYTES.min(self.bytes() / 64))
    }

    pub(super) fn bytes(&self) -> usize {
        self.0.chunks_max * self.0.chunk_bytes
    }

    /// A tail begins to use memory.
    pub(super) fn watch(&self, tail: Weak<Tail>) {
        let mut state = self.0.state.lock();
        state.tails.push(tail);
        if state.tails.len() == 1 {
            self.0.work.notify_one();
        }
    }

    pub(super) fn note_written(&self, tail: Weak<Tail>, position: u64) {
        self.0.state.lock().written.push_back((tail, position));
    }

    /// `None` if the pool or the system has not so many.
    pub(super) fn take(&self, count: usize) -> Option<Chunks> {
        let mut chunks = Chunks::with_capacity(count);
        if count == 0 {
            return Some(chunks);
        }
        let mut state = self.0.state.lock();
        let step = self.0.chunks_max.div_ceil(32);
        if state.taken_lately < step && state.taken_lately + count >= step {
            self.0.work.notify_one();
        }
        state.taken_lately += count;
        if state.taken + count > self.0.chunks_max {
            return None;
        }
        while state.free.len() < count {
            let chunks = state.taken + state.free.len();
            let slab =
                LargeBuffer::new(SLAB_BYTES.min((self.0.chunks_max - chunks) * self.0.chunk_bytes)).ok()?;
            slab.prefer_huge_pages();
            state.free.extend(slab.into_parts(self.0.chunk_bytes));
        }
        state.taken += count;
        let kept = state.free.len() - count;
        chunks.extend(state.free.drain(kept..).map(|it| Chunk { buffer: Some(it), pool: self.0.clone() }));
        Some(chunks)
    }
}

impl Deref for Chunk {
    type Target = LargeBuffer;

    fn deref(&self) -> &LargeBuffer {
        self.buffer.as_ref().expect("only a drop takes it")
    }
}

impl DerefMut for Chunk {
    fn deref_mut(&mut self) -> &mut LargeBuffer {
        self.buffer.as_mut().expect("only a drop takes it")
    }
}

impl AsRef<[u8]> for Chunk {
    fn as_ref(&self) -> &[u8] {
        self
    }
}

impl Drop for Chunk {
    fn drop(&mut self) {
        self.clear();
        let mut state = self.pool.state.lock();
        state.taken -= 1;
        state.free.extend(self.buffer.take());
    }
}
