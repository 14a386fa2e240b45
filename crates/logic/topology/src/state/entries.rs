//! The bytes of uncommitted writes.
//!
//! All keys and values are in one buffer, so a write allocates nothing. An entry consists of three lengths, the key, and room
//! for the value. A value that outgrows its room moves to a new entry with at least twice as much.

use std::ops::Range;

use super::keyspace::{Row, VALUE_BYTES_MAX};

/// The lengths of the key, the room and the value.
const LENGTHS_BYTES: usize = 12;
/// The length of the value of a deleted key.
const DELETED: usize = u32::MAX as usize;
/// The length of the value of an entry whose key has a newer one.
const MOVED: usize = DELETED - 1;
/// A buffer of the first size takes the second at once. An allocator maps so much by itself, and unused pages cost nothing.
/// The holes that doubling leaves in the heap would stay resident.
const LARGE_BYTES: usize = 2 << 20;
const MAPPED_BYTES: usize = 32 << 20;

const _: () = assert!(2 * VALUE_BYTES_MAX < DELETED);

/// What precedes all keys of a store in the keyspace. Entries have it, so that a commit copies nothing.
pub(super) type Head = [u8; HEAD_BYTES];
pub(super) const HEAD_BYTES: usize = 5;

/// An argument `at` is where an entry begins.
#[derive(Default)]
pub(super) struct Entries(Vec<u8>);

impl Entries {
    pub fn push(&mut self, head: Head, key: &[u8], room: usize) {
        if (LARGE_BYTES..MAPPED_BYTES).contains(&self.0.capacity()) {
            self.0.reserve_exact(MAPPED_BYTES - self.0.len());
        }
        let lengths = [HEAD_BYTES + key.len(), room, DELETED].map(|length| (length as u32).to_ne_bytes());
        self.0.extend_from_slice(lengths.as_flattened());
        self.0.extend_from_slice(&head);
        self.0.extend_from_slice(key);
        self.0.resize(self.0.len() + room, 0);
    }

    /// The entry of each key. This is the order of the buffer, which is much faster to read than any other.
    pub fn current(&self) -> impl Iterator<Item = usize> {
        let within = |at: usize| (at < self.0.len()).then_some(at);
        let all = std::iter::successors(within(0), move |at| within(self.room(*at).end));
        all.filter(|at| self.lengths(*at)[2] != MOVED)
    }

    /// Where the next entry begins.
    pub fn bytes(&self) -> usize {
        self.0.len()
    }

    /// Notes that the key has a newer entry.
    pub fn retire(&mut self, at: usize) {
        self.set_length(at, MOVED);
    }

    fn set_length(&mut self, at: usize, length: usize) {
        self.0[at..].as_chunks_mut().0[2] = (length as u32).to_ne_bytes();
    }

    pub fn set_value(&mut self, at: usize, value: Option<&[&[u8]]>) {
        self.set_length(at, value.map_or(DELETED, length_of));
        let mut end = self.room(at).start;
        for part in value.unwrap_or_default() {
            self.0[end..][..part.len()].copy_from_slice(part);
            end += part.len();
        }
    }

    #[inline]
    pub fn key(&self, at: usize) -> &[u8] {
        &self.0[at + LENGTHS_BYTES + HEAD_BYTES..self.room(at).start]
    }

    #[inline]
    pub fn row(&self, at: usize) -> Row<'_> {
        let [key, _, value] = self.lengths(at);
        let (key, rest) = self.0[at + LENGTHS_BYTES..].split_at(key);
        (key, (value != DELETED).then(|| &rest[..value]))
    }

    #[inline]
    pub fn room(&self, at: usize) -> Range<usize> {
        let [key, room, _] = self.lengths(at);
        let start = at + LENGTHS_BYTES + key;
        start..start + room
    }

    #[inline]
    fn lengths(&self, at: usize) -> [usize; 3] {
        let (lengths, _) = self.0[at..][..LENGTHS_BYTES].as_chunks();
        std::array::from_fn(|index| u32::from_ne_bytes(lengths[index]) as usize)
    }
}

pub(super) fn length_of(parts: &[&[u8]]) -> usize {
    parts.iter().map(|part| part.len()).sum()
}
