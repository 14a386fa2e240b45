//! A segment with pointers, and the positions of its batches in its scratch file.
//!
//! *Invariant:* such a segment begins with a pointer. So one header tells it from other segments, whatever the topic's settings say.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use ::io::FileRegion;
use record::Pointer;
use types::{Mutex, Offset};

use super::Segment;
use super::header::BatchHeader;
use super::scan::{HeaderScan, LOOKUP_BYTES};
use super::scratch::Scratch;
use crate::files::DELETED;
use crate::{IoMode, LogError};

/// The distance in the segment's file between the batches whose positions are kept.
const MARK_BYTES: u64 = 4 << 10;

/// What is in memory of a segment with pointers. A truncation replaces the whole value, so a fill that began earlier has no effect.
#[derive(Debug, Default)]
pub(crate) struct Pointers {
    layout: Mutex<Layout>,
    pub(crate) scratch: Mutex<Option<Arc<Scratch>>>,
    /// Whether the scratch file was read or written since this flag was cleared.
    pub(crate) is_used: AtomicBool,
}

#[derive(Debug, Default)]
struct Layout {
    marks: Vec<Mark>,
    end: Place,
    /// When the object of the first pointer was written.
    begun_ms: Option<i64>,
}

#[derive(Clone, Copy, Debug)]
struct Mark {
    offset: Offset,
    place: Place,
    /// Of the pointers from here to the next mark.
    oldest_generation: i64,
}

/// Where a batch begins in the segment's file, and in the scratch file.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Place {
    pub(crate) logged: u64,
    pub(crate) data: u64,
}

/// A batch of a segment with pointers.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Placed {
    /// With the size of the batch that consumers get.
    pub(crate) header: BatchHeader,
    pub(crate) place: Place,
    /// With its header in the log. `None` if the log has the whole batch.
    pub(crate) pointer: Option<(Pointer, record::BatchHeader)>,
}

/// The batches of a segment with pointers, from an offset on.
pub(crate) struct Walk<'a> {
    scan: HeaderScan<'a>,
    from: Offset,
    place: Place,
}

impl Walk<'_> {
    pub(crate) fn next(&mut self) -> Result<Option<Placed>, LogError> {
        while let Some(located) = self.scan.next()? {
            let mut placed = Placed { header: located.header, place: self.place, pointer: None };
            if located.header.is_pointer() {
                let parse = |bytes| Pointer::parse(bytes).zip(record::BatchHeader::parse(bytes).ok());
                let is_intact = self.scan.is_intact(&located)?;
                placed.pointer = self.scan.bytes(&located)?.and_then(parse).filter(|_| is_intact);
                let damaged =
                    || LogError::corrupt(self.scan.scanned().path(), located.position, "a corrupt pointer");
                placed.header.size = placed.pointer.ok_or_else(damaged)?.0.bytes.into();
            }
            self.place = Place {
                logged: located.position + located.header.size,
                data: self.place.data + placed.header.size,
            };
            if located.header.last_offset >= self.from {
                return Ok(Some(placed));
            }
        }
        Ok(None)
    }
}

impl Layout {
    /// The marks from the last one at or before `offset` on.
    fn marks_from(&self, offset: Offset) -> &[Mark] {
        &self.marks[self.marks.partition_point(|mark| mark.offset <= offset).saturating_sub(1)..]
    }

    fn add(&mut self, placed: &Placed, end: Place) {
        let object = placed.pointer.map(|(pointer, _)| pointer.object);
        let generation = object.map_or(i64::MAX, |object| object.generation);
        match self.marks.last_mut().filter(|last| placed.place.logged < last.place.logged + MARK_BYTES) {
            Some(last) => last.oldest_generation = last.oldest_generation.min(generation),
            None => self.marks.push(Mark {
                offset: placed.header.base_offset,
                place: placed.place,
                oldest_generation: generation,
            }),
        }
        self.begun_ms = self.begun_ms.or(object.map(|object| i64::from(object.written_s) * 1000));
        self.end = end;
    }
}

impl Pointers {
    pub(crate) fn walk<'a>(&self, segment: &'a Segment, from: Offset, io_mode: IoMode) -> Walk<'a> {
        let place = self.layout.lock().marks_from(from).first().map(|mark| mark.place).unwrap_or_default();
        Walk { scan: segment.scan(place.logged, LOOKUP_BYTES).with(io_mode), from, place }
    }

    /// At or below the generation of each pointer from this offset on.
    pub(crate) fn oldest_generation(&self, from: Offset) -> Option<i64> {
        self.layout.lock().marks_from(from).iter().map(|mark| mark.oldest_generation).min()
    }

    /// The filled bytes of the scratch file, from a batch up to the next hole. They are fewer than the size of the batch if it was skipped.
    pub(crate) fn filled_from(&self, first: &Placed) -> Result<FileRegion, LogError> {
        let (scratch, position) = (self.scratch.lock().clone(), first.place.data);
        self.is_used.store(true, Ordering::Relaxed);
        scratch
            .and_then(|scratch| scratch.region(position))
            .ok_or(LogError::NotFilled(first.header.base_offset))
    }

    /// The scratch file, which is created if there is none. Waits for the disk.
    pub(crate) fn scratch_of(&self, segment: &Segment) -> Result<Arc<Scratch>, LogError> {
        self.is_used.store(true, Ordering::Relaxed);
        if let Some(scratch) = self.scratch.lock().clone() {
            return Ok(scratch);
        }
        let path = segment.directory.path();
        let file = segment.directory.disk.unnamed_file(&path, DELETED).map_err(LogError::io(&*path))?;
        Ok(self.scratch.lock().get_or_insert(Arc::new(Scratch::new(file))).clone())
    }

    /// Adds the batches that were appended since the last call. Only the writer of the segment calls this.
    fn catch_up(&self, segment: &Segment) -> Result<(), LogError> {
        let place = self.layout.lock().end;
        let mut walk = Walk { scan: segment.scan(place.logged, LOOKUP_BYTES), from: Offset(0), place };
        while let Some(placed) = walk.next()? {
            self.layout.lock().add(&placed, walk.place);
        }
        Ok(())
    }
}

impl Segment {
    /// `None` if the segment has no pointer.
    pub(crate) fn pointers(&self) -> Option<Arc<Pointers>> {
        self.pointers.load_full()
    }

    /// The size that the segment would have without pointers.
    pub(crate) fn data_bytes(&self) -> u64 {
        self.pointers().map_or_else(|| self.size(), |pointers| pointers.layout.lock().end.data)
    }

    /// When the object of the first pointer was written, or else when the segment was created or opened.
    pub(crate) fn begun_ms(&self) -> i64 {
        let created_ms = self.progress().created_ms;
        self.pointers().and_then(|pointers| pointers.layout.lock().begun_ms).unwrap_or(created_ms)
    }

    /// Finds out whether the segment has pointers, and reads them.
    pub(crate) fn load_pointers(&self) -> Result<(), LogError> {
        let has_pointers = match self.first_batch() {
            // Its readers report the damage.
            Err(LogError::Corrupt { .. }) => false,
            first => first?.is_some_and(|first| first.header.is_pointer()),
        };
        let pointers = has_pointers.then(Arc::<Pointers>::default);
        pointers.iter().try_for_each(|pointers| pointers.catch_up(self))?;
        self.pointers.store(pointers);
        Ok(())
    }

    /// Follows an append, which began with the batch `first`.
    pub(super) fn note_pointers(&self, first: Option<&BatchHeader>) -> Result<(), LogError> {
        match self.pointers() {
            Some(pointers) => pointers.catch_up(self),
            None if first.is_some_and(BatchHeader::is_pointer) => self.load_pointers(),
            None => Ok(()),
        }
    }
}
