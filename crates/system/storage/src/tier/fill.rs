//! A *fill* writes the batch of a pointer into the scratch file of its segment, from which consumers and the copy to the tier read.
//!
//! *Invariant:* scratch files are a cache. Dropping them delays answers, and changes none.

use std::io::IoSlice;
use std::ops::Range;
use std::sync::Arc;
use std::sync::atomic::Ordering;

use ::io::FileRegion;
use bytes::Bytes;
use record::{AnyBatch, Codec, HEADER_SIZE, Pointer};
use types::Offset;

use crate::segment::Segment;
use crate::segment::pointers::{Placed, Pointers};
use crate::{IoMode, Log, LogError};

/// A pointer whose batch is not on the disk.
#[derive(Clone, Debug)]
pub struct Unfilled {
    /// Where the batch is.
    pub pointer: Pointer,
    logged: record::BatchHeader,
    position: u64,
    segment: Arc<Segment>,
    pointers: Arc<Pointers>,
}

/// The result of [`Log::unfilled`].
#[derive(Debug, Default)]
pub struct Fills {
    /// In the order of the log.
    pub unfilled: Vec<Unfilled>,
    /// Whether the search has ended at a limit.
    pub has_more: bool,
}

/// The scratch files of a log.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct ScratchUse {
    /// Each needs a descriptor.
    pub files: usize,
    /// What they take of the disk.
    pub bytes: u64,
    /// Those of the active segment.
    pub active_bytes: u64,
    /// Whether any was read or written since the last [`Log::scratch_use`].
    pub is_used: bool,
}

impl Unfilled {
    /// The offsets of the batch.
    pub fn offsets(&self) -> Range<Offset> {
        self.logged.base_offset..self.logged.next_offset()
    }

    /// Whether the batch has been filled since it was found.
    pub fn is_filled(&self) -> bool {
        self.pointers.scratch.lock().as_ref().is_some_and(|scratch| scratch.run_end(self.position).is_some())
    }

    /// Gives up the records. Readers and the copy get a batch without records, as after a compaction. Waits for the disk.
    ///
    /// # Errors
    /// If the disk fails.
    pub fn skip(&self) -> Result<(), LogError> {
        if self.is_filled() {
            return Ok(());
        }
        let (attributes, length) = (
            self.logged.attributes.with_codec(Codec::None),
            self.logged.length - (Pointer::SIZE - HEADER_SIZE) as i32,
        );
        let mut header = record::BatchHeader { attributes, length, count: 0, ..self.logged };
        header.crc = header.compute_crc(&[]);
        let scratch = self.pointers.scratch_of(&self.segment)?;
        scratch
            .file
            .append(&mut [IoSlice::new(&header.to_bytes())], self.position)
            .map_err(LogError::io(self.segment.path()))?;
        scratch.skipped.lock().insert(self.position);
        scratch
            .note_filled(self.position..self.position + u64::from(self.pointer.bytes), header.next_offset());
        Ok(())
    }

    /// Writes the batch. Returns `false` if `stored` is damaged, or is another batch. Waits for the disk.
    ///
    /// # Errors
    /// If the disk fails.
    pub fn fill(&self, stored: Bytes) -> Result<bool, LogError> {
        if self.is_filled() {
            return Ok(true);
        }
        let Some((header, body)) = self.pointer.resolve(&self.logged, stored) else { return Ok(false) };
        write(&self.segment, &self.pointers, self.position, [&header.to_bytes(), &body], header.next_offset())
            .map(|()| true)
    }
}

fn write(
    segment: &Segment,
    pointers: &Pointers,
    position: u64,
    parts: [&[u8]; 2],
    next: Offset,
) -> Result<(), LogError> {
    let scratch = pointers.scratch_of(segment)?;
    scratch
        .file
        .append(&mut parts.map(IoSlice::new), position)
        .map_err(|error| LogError::io(segment.path())(error))?;
    scratch.note_filled(position..position + (parts[0].len() + parts[1].len()) as u64, next);
    Ok(())
}

/// Fills a marker, or another batch that the log has whole.
fn copy_whole(
    segment: &Segment,
    pointers: &Pointers,
    Placed { header, place, .. }: Placed,
) -> Result<(), LogError> {
    let region = FileRegion {
        file: segment.file(IoMode::Blocking)?,
        position: place.logged,
        length: header.size as usize,
    };
    let batch = region.read().map_err(LogError::io(segment.path()))?;
    if AnyBatch::new(batch.clone()).and_then(|batch| batch.verify_crc()).is_err() {
        return Err(LogError::corrupt(segment.path(), place.logged, "a corrupt batch"));
    }
    write(segment, pointers, place.data, batch.split_at(record::PREFIX_SIZE).into(), header.next_offset())
}

impl Log {
    /// The first pointers with these offsets whose batches are not on the disk, until they are `count_max` or have `bytes_max`. Whole batches
    /// between them are filled at once, and count towards `bytes_max`. Waits for the disk.
    ///
    /// # Errors
    /// If the disk fails, or the log is damaged.
    pub fn unfilled(
        &self,
        offsets: Range<Offset>,
        count_max: usize,
        bytes_max: u64,
    ) -> Result<Fills, LogError> {
        let view = self.view();
        let (from, end) = (offsets.start.max(view.local_start()), offsets.end.min(view.end.offset));
        let (mut unfilled, mut bytes) = (Vec::new(), 0);
        for segment in view.range(from, end) {
            let Some(pointers) = segment.pointers() else { continue };
            let scratch = pointers.scratch.lock().clone();
            let run_end = |position| scratch.as_ref()?.run_end(position);
            if run_end(0).is_some_and(|run| run.position == segment.data_bytes()) {
                continue;
            }
            let mut walk = pointers.walk(segment, from, IoMode::Blocking);
            while let Some(placed) = walk.next()?.filter(|placed| placed.header.base_offset < end) {
                let position = placed.place.data;
                if let Some(run) = run_end(position) {
                    walk =
                        pointers.walk(segment, run.offset.max(placed.header.next_offset()), IoMode::Blocking);
                    continue;
                }
                if unfilled.len() >= count_max || bytes >= bytes_max {
                    return Ok(Fills { unfilled, has_more: true });
                }
                bytes += placed.header.size;
                match placed.pointer {
                    Some((pointer, logged)) => unfilled.push(Unfilled {
                        pointer,
                        logged,
                        position,
                        segment: segment.clone(),
                        pointers: pointers.clone(),
                    }),
                    None => copy_whole(segment, &pointers, placed)?,
                }
            }
        }
        Ok(Fills { unfilled, has_more: false })
    }

    /// What the scratch files take.
    pub fn scratch_use(&self) -> ScratchUse {
        let mut sum = ScratchUse::default();
        for pointers in self.view().segments.iter().map(|segment| segment.pointers()) {
            let scratch = pointers.as_ref().and_then(|pointers| pointers.scratch.lock().clone());
            sum.active_bytes = scratch.as_ref().map_or(0, |scratch| scratch.filled_bytes());
            sum.bytes += sum.active_bytes;
            sum.files += scratch.iter().count();
            sum.is_used |= pointers.is_some_and(|pointers| pointers.is_used.swap(false, Ordering::Relaxed));
        }
        sum
    }

    /// What the scratch files take of the disk. Unlike [`Log::scratch_use`], this changes nothing.
    pub fn scratch_bytes(&self) -> u64 {
        self.view()
            .segments
            .iter()
            .filter_map(|it| Some(it.pointers()?.scratch.lock().as_ref()?.filled_bytes()))
            .sum()
    }

    /// How many scratch files all logs of the node may have open: half as many as their other files.
    pub fn scratch_files_max(&self) -> usize {
        self.settings.open_files.max() / 2
    }

    /// Closes the scratch files, which frees their space. Waits for the disk.
    pub fn drop_scratch(&self) {
        let view = self.view();
        view.segments.iter().filter_map(|segment| segment.pointers()?.scratch.lock().take()).for_each(drop);
    }
}
