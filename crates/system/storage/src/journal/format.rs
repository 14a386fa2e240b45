//! The bytes of a journal's file: rounds, each of which begins at a block. `docs/data-format.md` has the layout.

use std::io;

use ::io::LargeBuffer;
use ::io::disk::BLOCK_BYTES;
use record::checksum::crc32c;
use types::{Offset, Uuid};

/// The size of a round before its padding, at most.
pub(super) const ROUND_BYTES_MAX: usize = 2 << 20;
const LARGE_ROUND_BYTES: u64 = 256 << 10;
const ROUND_HEADER_BYTES: usize = 32;
/// Those of an entry without its name and its bytes.
const ENTRY_HEADER_BYTES: usize = 22;
/// An entry repeats so many bytes before its batches, by which a replay recognizes the segment.
const OVERLAP_BYTES: u64 = 64;

/// What all rounds in a file have in common. It tells them from older rounds, and from records that look like rounds.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Lap {
    pub(super) journal: Uuid,
    /// The file with the higher number has the later rounds.
    pub(super) number: u64,
}

/// Where the batches of an entry belong.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Place<'a> {
    /// The name of the log's directory.
    pub(super) log: &'a str,
    pub(super) base_offset: Offset,
    /// Of the first batch in the segment.
    pub(super) position: u64,
}

impl Place<'_> {
    /// How many of an entry's bytes precede its batches.
    pub(super) fn overlap(&self) -> u64 {
        self.position.min(OVERLAP_BYTES)
    }
}

/// A round that is being filled, in memory that suits direct writes.
#[derive(Debug)]
pub(super) struct Round {
    memory: LargeBuffer,
    has_huge_pages: bool,
    length: usize,
}

impl Round {
    /// The system provides the memory only when it is used.
    pub(super) fn new(bytes_max: usize) -> io::Result<Self> {
        let memory = LargeBuffer::zeroed(bytes_max.max(1).next_multiple_of(BLOCK_BYTES))?;
        Ok(Self { memory, has_huge_pages: false, length: ROUND_HEADER_BYTES })
    }

    /// Moves an empty round to a huge page, if the last one of `bytes` shows that this is worth the memory.
    pub(super) fn adapt_to(&mut self, bytes: u64) {
        if bytes >= LARGE_ROUND_BYTES
            && !self.has_huge_pages
            && let Ok(memory) = LargeBuffer::zeroed(self.memory.len())
        {
            memory.prefer_huge_pages();
            (self.memory, self.has_huge_pages) = (memory, true);
        }
    }

    /// Its size in a file, without padding.
    pub(super) fn length(&self) -> usize {
        self.length
    }

    /// The size of an entry with so many bytes of a segment.
    pub(super) fn entry_bytes(log: &str, bytes: usize) -> usize {
        ENTRY_HEADER_BYTES + log.len() + bytes
    }

    /// Adds an entry, unless `fill` fails to provide its bytes.
    pub(super) fn add(
        &mut self,
        place: Place<'_>,
        bytes: usize,
        fill: impl FnOnce(&mut [u8]) -> bool,
    ) -> bool {
        let size = Self::entry_bytes(place.log, bytes);
        let mut rest = &mut self.memory[self.length..][..size];
        let fields: [&[u8]; 5] = [
            &(place.log.len() as u16).to_be_bytes(),
            &(bytes as u32).to_be_bytes(),
            &place.base_offset.0.to_be_bytes(),
            &place.position.to_be_bytes(),
            place.log.as_bytes(),
        ];
        for field in fields {
            rest.split_off_mut(..field.len()).expect("the size counts each field").copy_from_slice(field);
        }
        let is_filled = fill(rest);
        self.length += if is_filled { size } else { 0 };
        is_filled
    }

    /// Adds an entry without bytes, which cancels all earlier entries of its log.
    pub(super) fn cancel(&mut self, log: &str) {
        self.add(Place { log, base_offset: Offset(0), position: 0 }, 0, |_| true);
    }

    /// Completes the round, pads it with zeros to whole blocks, and begins the next one.
    pub(super) fn seal(&mut self, lap: Lap) -> &[u8] {
        let length = std::mem::replace(&mut self.length, ROUND_HEADER_BYTES);
        let bytes = &mut self.memory[..length.next_multiple_of(BLOCK_BYTES)];
        bytes[4..8].copy_from_slice(&(length as u32).to_be_bytes());
        bytes[8..24].copy_from_slice(lap.journal.as_bytes());
        bytes[24..32].copy_from_slice(&lap.number.to_be_bytes());
        let checksum = crc32c(&bytes[4..length]);
        bytes[..4].copy_from_slice(&checksum.to_be_bytes());
        bytes[length..].fill(0);
        bytes
    }
}

/// The lap and the length of the round that this block claims to begin.
pub(super) fn round_header(block: &[u8]) -> Option<(Lap, usize)> {
    let mut rest = block.get(4..)?;
    let length = u32::from_be_bytes(take(&mut rest)?) as usize;
    let lap =
        Lap { journal: Uuid::from_bytes(take(&mut rest)?), number: u64::from_be_bytes(take(&mut rest)?) };
    (ROUND_HEADER_BYTES..=ROUND_BYTES_MAX).contains(&length).then_some((lap, length))
}

/// An entry of a round.
#[derive(Debug, PartialEq, Eq)]
pub(super) struct Entry<'a> {
    pub(super) place: Place<'a>,
    /// The position of its bytes in the round.
    pub(super) at: usize,
    /// Their number; 0 if the entry cancels.
    pub(super) bytes: usize,
}

/// The entries of a round without its padding; `None` if it is damaged.
pub(super) fn entries(round: &[u8]) -> Option<Vec<Entry<'_>>> {
    let (checksum, covered) = round.split_first_chunk()?;
    let mut rest = round.get(ROUND_HEADER_BYTES..).filter(|_| crc32c(covered).to_be_bytes() == *checksum)?;
    let mut entries = Vec::new();
    while !rest.is_empty() {
        let name_bytes = usize::from(u16::from_be_bytes(take(&mut rest)?));
        let bytes = u32::from_be_bytes(take(&mut rest)?) as usize;
        let base_offset = Offset(i64::from_be_bytes(take(&mut rest)?));
        let position = u64::from_be_bytes(take(&mut rest)?);
        let log = str::from_utf8(rest.split_off(..name_bytes)?).ok().filter(|name| !name.contains('/'))?;
        entries.push(Entry {
            place: Place { log, base_offset, position },
            at: round.len() - rest.len(),
            bytes,
        });
        rest.split_off(..bytes)?;
    }
    Some(entries)
}

fn take<const N: usize>(rest: &mut &[u8]) -> Option<[u8; N]> {
    rest.split_off(..N)?.try_into().ok()
}
