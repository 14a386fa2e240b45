//! Finds the next intact batch of a log, without trusting the lengths and offsets in its files.

use std::ops::Range;

use ::io::FileRegion;
use replication::LeaderEpochs;
use types::Offset;

use super::IntactBatches;
use crate::index::OffsetPosition;
use crate::segment::Segment;
use crate::segment::scan::{HeaderScan, LOOKUP_BYTES, Located, ScannedFile};
use crate::view::View;
use crate::{IoMode, Log, LogError, ReadError};

/// What the disk has at an offset.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum IntactRead {
    /// The next batches; none at the end, or if the log was truncated meanwhile.
    Batches(IntactBatches),
    /// Nothing is readable below this offset.
    DamagedUntil(Offset),
    /// The offset is not in the local log, or its segment has pointers. [`Log::read`] tells more.
    Elsewhere,
}

impl Log {
    /// Reads about `bytes_max` bytes of the batches with `offsets`, as [`IntactBatches::of`] gives them. Waits for the disk.
    ///
    /// # Errors
    /// If the disk fails.
    pub fn read_intact(&self, offsets: Range<Offset>, bytes_max: usize) -> Result<IntactRead, ReadError> {
        let epochs = self.leader_epochs();
        self.answer(|view| {
            let is_local = (view.local_start()..=view.end.offset).contains(&offsets.start);
            let Some(floor) = view.floor(offsets.start).filter(|_| is_local) else {
                return Ok(IntactRead::Elsewhere);
            };
            for (index, segment) in view.segments.iter().enumerate().skip(floor) {
                if offsets.start.max(segment.base_offset) >= offsets.end {
                    break;
                }
                let truncations = segment.truncations();
                let mut search = Search::new(view, index, offsets.start)?;
                let found = search.read(&offsets, bytes_max, &epochs)?;
                if segment.truncations() != truncations || segment.size() < search.size {
                    break;
                }
                if let Some(found) = found {
                    return Ok(found);
                }
            }
            Ok(IntactRead::Batches(IntactBatches::default()))
        })
    }
}

/// A walk through one segment.
struct Search<'a> {
    segment: &'a Segment,
    scan: HeaderScan<'a>,
    size: u64,
    /// The index entry at which the walk begins.
    entry: OffsetPosition,
    /// The offsets that the remaining batches can have.
    possible: Range<Offset>,
}

impl<'a> Search<'a> {
    fn new(view: &'a View, index: usize, from: Offset) -> Result<Self, LogError> {
        let segment = &*view.segments[index];
        let size = if index + 1 == view.segments.len() { view.end.position } else { segment.size() };
        let mut scan = HeaderScan::new(ScannedFile::Segment(segment), 0, size, LOOKUP_BYTES);
        let mut entry = segment.offset_index.lookup(from.plus(-1), IoMode::Blocking)?;
        if scan.at(entry.position)?.is_none_or(|it| it.header.base_offset > entry.offset) {
            entry = OffsetPosition { offset: segment.base_offset, position: 0 };
        }
        Ok(Self { segment, scan, size, entry, possible: segment.base_offset..view.end_of_segment(index) })
    }

    /// `None` if the segment ends in order before the offsets.
    fn read(
        &mut self,
        wanted: &Range<Offset>,
        bytes_max: usize,
        epochs: &LeaderEpochs,
    ) -> Result<Option<IntactRead>, LogError> {
        let end = wanted.end.min(self.possible.end);
        let has_pointers = self.segment.pointers().is_some();
        let mut position = self.entry.position;
        let mut follows_damage = false;
        while position < self.size {
            match self.in_order_at(position)? {
                Some(Located { header, .. }) if header.last_offset < wanted.start => {
                    self.possible.start = header.next_offset();
                    position += header.size;
                    follows_damage = false;
                    continue;
                }
                Some(Located { header, .. }) if header.last_offset >= end => break,
                Some(Located { header, .. }) => {
                    let length = if has_pointers { header.size } else { header.size.max(bytes_max as u64) };
                    let length = length.min(self.size - position) as usize;
                    let region = FileRegion { file: self.segment.file(IoMode::Blocking)?, position, length };
                    let content = region.read().map_err(LogError::io(self.segment.path()))?;
                    let batches = IntactBatches::of(&content, self.possible.start..end, epochs);
                    if let Some(batches) = batches.ok().filter(|it| it.offsets.end > wanted.start) {
                        return Ok(Some(match batches.offsets.start {
                            start if follows_damage && start > wanted.start => {
                                IntactRead::DamagedUntil(start)
                            }
                            _ if has_pointers => IntactRead::Elsewhere,
                            _ => IntactRead::Batches(batches),
                        }));
                    }
                }
                None => {}
            }
            follows_damage = true;
            position = self.after_damage(position)?;
        }
        Ok(follows_damage.then_some(IntactRead::DamagedUntil(end)))
    }

    /// The batch at `position`, if its offsets are possible.
    fn possible_at(&mut self, position: u64) -> Result<Option<Located>, LogError> {
        let Range { start, end } = self.possible;
        Ok(self.scan.at(position)?.filter(|it| it.header.base_offset >= start && it.header.last_offset < end))
    }

    /// The batch at `position`, if its length and its offsets can be trusted. Its records may be damaged.
    fn in_order_at(&mut self, position: u64) -> Result<Option<Located>, LogError> {
        let Some(batch) = self.possible_at(position)? else { return Ok(None) };
        let is_in_order =
            self.is_continued(&batch)? || self.scan.is_intact(&batch)? && !self.is_raised(&batch)?;
        Ok(is_in_order.then_some(batch))
    }

    /// Whether the next batch or segment begins with the next offset, and where the length says.
    fn is_continued(&mut self, batch: &Located) -> Result<bool, LogError> {
        let next = match batch.position + batch.header.size {
            end if end == self.size => Some(self.possible.end),
            end => self.scan.at(end)?.map(|it| it.header.base_offset),
        };
        Ok(next == Some(batch.header.next_offset()))
    }

    /// Whether a batch overlaps the next one, although there is room for it before that.
    fn is_raised(&mut self, &Located { header, position }: &Located) -> Result<bool, LogError> {
        let is_indexed = position == self.entry.position && header.last_offset == self.entry.offset;
        let lowest_end = self.possible.start.plus(header.next_offset().0 - header.base_offset.0);
        match self.possible_at(position + header.size)?.filter(|_| !is_indexed) {
            Some(next) if (lowest_end..header.next_offset()).contains(&next.header.base_offset) => {
                self.scan.is_intact(&next)
            }
            _ => Ok(false),
        }
    }

    /// The position of the batch after a damaged one, or the end of the segment.
    fn after_damage(&mut self, damaged: u64) -> Result<u64, LogError> {
        if let Some(batch) = self.scan.at(damaged)?
            && (self.is_continued(&batch)? || self.scan.is_intact(&batch)?)
        {
            return Ok(damaged + batch.header.size);
        }
        for position in damaged + 1..self.size {
            let Some(batch) = self.possible_at(position)? else { continue };
            // The value of a record can be a batch, but no header follows that.
            let end = position + batch.header.size;
            if (end == self.size || self.possible_at(end)?.is_some()) && self.scan.is_intact(&batch)? {
                return Ok(position);
            }
        }
        Ok(self.size)
    }
}
