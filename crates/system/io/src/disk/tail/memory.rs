//! The bytes of a tail, in chunks.

use std::collections::VecDeque;
use std::io::IoSlice;
use std::ops::Range;

use bytes::{BufMut, Bytes};

use super::BLOCK;
use super::pool::{Chunk, Chunks};

/// After this many ticks, a tail takes part in the paced writes. These reach all tails of an even load in twice that time.
const RIPE_TICKS: u32 = 4;
/// A tail that grows slowly is written after so many ticks.
const UNWRITTEN_TICKS_MAX: u32 = 10;

/// How long the bytes of a tail have waited.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Age {
    Young,
    /// It would soon be old.
    Ripe,
    /// It grows, but has not been written for seconds.
    Old,
    /// Nothing was appended for a whole tick.
    Idle,
}

/// The bytes of a file from `start` to `end`. A byte has the same place in a block of memory as in its block of the file.
#[derive(Debug)]
pub(super) struct Memory {
    chunk_bytes: usize,
    /// The position at which the first chunk begins: that of a block, at or below `start`.
    base: u64,
    /// Readers share these.
    full: VecDeque<Bytes>,
    /// The chunk after them, which readers copy.
    open: Option<Chunk>,
    pub(super) start: u64,
    /// The file has the bytes below.
    pub(super) written: u64,
    pub(super) end: u64,
    pub(super) has_write_failed: bool,
    /// The ticks of the pool since the last append, and since the last write.
    idle_ticks: u32,
    unwritten_ticks: u32,
}

impl Memory {
    /// The empty tail of a file of this length.
    pub(super) fn at(position: u64, chunk_bytes: usize) -> Self {
        Self {
            chunk_bytes,
            base: position / BLOCK * BLOCK,
            full: VecDeque::new(),
            open: None,
            start: position,
            written: position,
            end: position,
            has_write_failed: false,
            idle_ticks: 0,
            unwritten_ticks: 0,
        }
    }

    /// The position after the full chunks.
    pub(super) fn chunks_end(&self) -> u64 {
        self.base + (self.full.len() * self.chunk_bytes) as u64
    }

    /// Bytes in full chunks that the file lacks.
    pub(super) fn unwritten_chunk_bytes(&self) -> usize {
        self.chunks_end().saturating_sub(self.written) as usize
    }

    /// Appends all slices or none. `take` provides a number of empty chunks.
    pub(super) fn append(
        &mut self,
        slices: &[IoSlice<'_>],
        position: u64,
        take: impl FnOnce(usize) -> Option<Chunks>,
    ) -> bool {
        assert_eq!(position, self.end, "a tail has no gaps");
        let end = position + slices.iter().map(|slice| slice.len() as u64).sum::<u64>();
        let needed = (end - self.chunks_end()).div_ceil(self.chunk_bytes as u64) as usize;
        let Some(mut chunks) =
            (!self.has_write_failed).then(|| take(needed - usize::from(self.open.is_some()))).flatten()
        else {
            return false;
        };
        self.idle_ticks = 0;
        for mut rest in slices.iter().map(|slice| &**slice) {
            while !rest.is_empty() {
                let gap = (self.end - self.chunks_end()) as usize;
                let open = self.open.get_or_insert_with(|| {
                    let mut chunk = chunks.pop().expect("the chunks were counted");
                    chunk.put_bytes(0, gap);
                    chunk
                });
                let part;
                (part, rest) = rest.split_at(rest.len().min(open.remaining_mut()));
                open.put_slice(part);
                self.end += part.len() as u64;
                self.full.extend(self.open.take_if(|it| !it.has_remaining_mut()).map(Bytes::from_owner));
            }
        }
        true
    }

    /// A write has reached this position, or has failed.
    pub(super) fn note_write(&mut self, written: Option<u64>) {
        self.has_write_failed = written.is_none();
        (self.written, self.unwritten_ticks) = (written.unwrap_or(self.written), 0);
    }

    pub(super) fn tick(&mut self) {
        self.idle_ticks += 1;
        self.unwritten_ticks += u32::from(self.written < self.end);
    }

    pub(super) fn age(&self) -> Age {
        match (self.idle_ticks, self.unwritten_ticks) {
            (2.., _) => Age::Idle,
            (_, UNWRITTEN_TICKS_MAX..) => Age::Old,
            (_, RIPE_TICKS..) => Age::Ripe,
            _ => Age::Young,
        }
    }

    /// Drops the full chunks that are written and lie below `position`.
    pub(super) fn release_below(&mut self, position: u64) {
        while !self.full.is_empty() && self.base + self.chunk_bytes as u64 <= position.min(self.written) {
            self.full.pop_front();
            self.base += self.chunk_bytes as u64;
            self.start = self.base;
        }
    }

    /// How many bytes of a range lie below `start`.
    pub(super) fn below(&self, position: u64, length: usize) -> usize {
        self.start.saturating_sub(position).min(length as u64) as usize
    }

    /// Fills the buffer from a position at or above `start`, as far as the bytes go. Returns their number.
    pub(super) fn copy(&self, mut buffer: &mut [u8], position: u64) -> usize {
        let length = self.end.saturating_sub(position).min(buffer.len() as u64);
        for (index, part) in self.parts(position..position + length) {
            buffer.put_slice(&self.full.get(index).map_or_else(|| self.open_bytes(), AsRef::as_ref)[part]);
        }
        length as usize
    }

    /// The bytes of a range between `start` and `end`.
    pub(super) fn pieces(&self, range: Range<u64>) -> Vec<Bytes> {
        let piece = |(index, part): (usize, Range<usize>)| match self.full.get(index) {
            Some(chunk) => chunk.slice(part),
            None => Bytes::copy_from_slice(&self.open_bytes()[part]),
        };
        self.parts(range).map(piece).collect()
    }

    fn open_bytes(&self) -> &[u8] {
        self.open.as_ref().map_or(&[], AsRef::as_ref)
    }

    /// The chunks of a range by their indexes, each with its part of the range.
    fn parts(&self, mut range: Range<u64>) -> impl Iterator<Item = (usize, Range<usize>)> {
        std::iter::from_fn(move || {
            let from = (!range.is_empty()).then(|| (range.start - self.base) as usize)?;
            let (index, at) = (from / self.chunk_bytes, from % self.chunk_bytes);
            let length = (self.chunk_bytes - at).min((range.end - range.start) as usize);
            range.start += length as u64;
            Some((index, at..at + length))
        })
    }
}
