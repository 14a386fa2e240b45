//! Reading: a range of bytes of one segment file, in whole batches from the one with the requested offset.

use std::ops::Range;
use std::sync::Arc;

use ::io::FileRegion;
use types::Offset;

use crate::index::AbortedTransaction;
use crate::segment::Segment;
use crate::segment::pointers::{Placed, Pointers};
use crate::transactions::collect_aborted;
use crate::view::{LogOffsets, View};
use crate::{IoMode, Log, LogError};

/// Up to which offset a reader may read.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ReadUpTo {
    /// The log's end: for replicas. Only they get pointers; other readers get the batches, or [`LogError::NotFilled`].
    LogEnd,
    /// The high watermark: for read_uncommitted consumers.
    HighWatermark,
    /// The last stable offset: for read_committed consumers, which also get the aborted transactions.
    LastStable,
}

/// A request for records.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ReadRequest {
    /// The first requested offset.
    pub from: Offset,
    /// Maximum number of bytes.
    pub bytes_max: usize,
    /// Up to which offset the reader may read.
    pub up_to: ReadUpTo,
    /// Whether the first batch is returned completely even if it is larger than `bytes_max`.
    pub whole_first_batch: bool,
}

/// The result of a read.
#[derive(Clone, Debug)]
pub struct ReadSlice {
    /// The bytes; `None` if there are none.
    pub region: Option<FileRegion>,
    /// Offset at which the first batch begins, at or below the requested one; the requested one if there are no bytes.
    pub first_offset: Offset,
    /// Base offset of the segment that the bytes are in: readers compute the bytes between two positions of one
    /// segment.
    pub segment_base_offset: Offset,
    /// The first batch is larger than the returned bytes.
    pub is_first_batch_incomplete: bool,
    /// For [`ReadUpTo::LastStable`]: the transactions whose records the reader skips.
    pub aborted_transactions: Option<Vec<AbortedTransaction>>,
    /// The log's offsets when this was read.
    pub offsets: LogOffsets,
}

impl ReadSlice {
    /// Number of returned bytes.
    pub fn bytes(&self) -> usize {
        self.region.as_ref().map_or(0, |region| region.length)
    }
}

/// Why a read failed.
#[derive(Debug, thiserror::Error)]
pub enum ReadError {
    /// The offset is outside the log.
    #[error("offset {requested} is not in {log_start} to {log_end}")]
    OffsetOutOfRange {
        /// The requested offset.
        requested: Offset,
        /// First offset that can be read.
        log_start: Offset,
        /// Offset of the next record.
        log_end: Offset,
    },
    /// The offset is between the start of the log and that of its local part.
    #[error("the records are in remote storage only")]
    InTier,
    /// The disk failed, or its content is damaged.
    #[error(transparent)]
    Log(#[from] LogError),
}

impl Log {
    /// Finds the bytes for `request`; reads headers only, and waits for the disk.
    ///
    /// # Errors
    /// See [`ReadError`].
    pub fn read(&self, request: ReadRequest) -> Result<ReadSlice, ReadError> {
        self.read_with(request, IoMode::Blocking)
    }

    /// As [`Self::read`], with or without waiting for the disk. The bytes in the result need not be in memory.
    ///
    /// # Errors
    /// See [`ReadError`]; [`LogError::NotInMemory`] if it would have to wait and must not.
    pub fn read_with(&self, request: ReadRequest, io_mode: IoMode) -> Result<ReadSlice, ReadError> {
        self.answer(|view| read(view, request, io_mode))
    }

    /// Reads from the current view of the log. A reader that needs longer than `file.delete.delay.ms` may find that
    /// files were removed: then it uses the next view.
    pub(crate) fn answer<T>(&self, read: impl Fn(&View) -> Result<T, ReadError>) -> Result<T, ReadError> {
        loop {
            let view = self.view();
            match read(&view) {
                Err(ReadError::Log(error))
                    if error.is_missing_file() && !Arc::ptr_eq(&view.segments, &self.view().segments) => {}
                answer => return answer,
            }
        }
    }
}

/// See [`Log::read_with`].
pub(crate) fn read(view: &View, request: ReadRequest, io_mode: IoMode) -> Result<ReadSlice, ReadError> {
    let from = request.from;
    if (view.log_start..view.local_start()).contains(&from) {
        return Err(ReadError::InTier);
    }
    let floor = view.floor(from).filter(|_| (view.log_start..=view.end.offset).contains(&from));
    let Some(floor) = floor else {
        let (log_start, log_end) = (view.log_start, view.end.offset);
        return Err(ReadError::OffsetOutOfRange { requested: from, log_start, log_end });
    };
    let upper_bound = match request.up_to {
        ReadUpTo::LogEnd => view.end.offset,
        ReadUpTo::HighWatermark => view.high_watermark,
        ReadUpTo::LastStable => view.last_stable(),
    };
    let mut slice = nothing(view, from, request.up_to);
    if from >= upper_bound {
        return Ok(slice);
    }
    let bound = Bound::of(view, upper_bound, io_mode)?;
    for index in floor..=bound.segment {
        let segment = &view.segments[index];
        let Some(batch) = segment.find(from, io_mode)? else { continue };
        let limit = if index == bound.segment { bound.position } else { segment.size() };
        let bytes_max = match request.whole_first_batch {
            true => batch.header.size.max(request.bytes_max as u64),
            false => request.bytes_max as u64,
        };
        let length = limit.saturating_sub(batch.position).min(bytes_max);
        slice.first_offset = batch.header.base_offset;
        slice.segment_base_offset = segment.base_offset;
        slice.is_first_batch_incomplete = bytes_max < batch.header.size;
        if let Some(pointers) = segment.pointers().filter(|_| request.up_to != ReadUpTo::LogEnd) {
            let (region, first_bytes, until) = read_filled(
                segment,
                &pointers,
                from..upper_bound.min(view.end_of_segment(index)),
                request,
                io_mode,
            )?;
            slice.is_first_batch_incomplete =
                !request.whole_first_batch && (request.bytes_max as u64) < first_bytes;
            slice.region = region;
            if request.up_to == ReadUpTo::LastStable {
                slice.aborted_transactions = Some(collect_aborted(view, index, from, until, io_mode)?);
            }
            return Ok(slice);
        }
        if length > 0 {
            let length = usize::try_from(length).unwrap_or(usize::MAX);
            slice.region =
                Some(FileRegion { file: segment.file(io_mode)?, position: batch.position, length });
        }
        if request.up_to == ReadUpTo::LastStable {
            let after = segment.offset_index.first_offset_from(batch.position + length, io_mode)?;
            let until = after.unwrap_or_else(|| view.end_of_segment(index));
            slice.aborted_transactions = Some(collect_aborted(view, index, from, until, io_mode)?);
        }
        return Ok(slice);
    }
    Ok(slice)
}

/// Reads from the scratch file of a segment, up to the next batch that is not filled. Returns the bytes, the size of the first batch, and the
/// offset after the last batch.
fn read_filled(
    segment: &Segment,
    pointers: &Pointers,
    offsets: Range<Offset>,
    request: ReadRequest,
    io_mode: IoMode,
) -> Result<(Option<FileRegion>, u64, Offset), LogError> {
    let mut walk = pointers.walk(segment, offsets.start, io_mode);
    let is_visible = |placed: &Placed| placed.header.last_offset < offsets.end;
    let Some(first) = walk.next()?.filter(is_visible) else { return Ok((None, 0, offsets.start)) };
    if first.header.size > request.bytes_max as u64 && !request.whole_first_batch {
        return Ok((None, first.header.size, offsets.start));
    }
    let filled = pointers.filled_from(&first)?;
    let (mut length, mut until) = (filled.length.min(first.header.size as usize), first.header.next_offset());
    while let Some(Placed { header, .. }) = walk.next()?.filter(is_visible)
        && length + header.size as usize <= filled.length.min(request.bytes_max)
    {
        (length, until) = (length + header.size as usize, header.next_offset());
    }
    Ok((Some(FileRegion { length, ..filled }), first.header.size, until))
}

fn nothing(view: &View, from: Offset, up_to: ReadUpTo) -> ReadSlice {
    ReadSlice {
        region: None,
        first_offset: from,
        segment_base_offset: view
            .floor(from)
            .map_or(view.log_start, |index| view.segments[index].base_offset),
        is_first_batch_incomplete: false,
        aborted_transactions: (up_to == ReadUpTo::LastStable).then(Vec::new),
        offsets: view.offsets(),
    }
}

/// Where a reader must stop.
struct Bound {
    /// Number of the segment.
    segment: usize,
    position: u64,
}

impl Bound {
    fn of(view: &View, offset: Offset, io_mode: IoMode) -> Result<Self, LogError> {
        let last = view.segments.len() - 1;
        if offset >= view.end.offset {
            return Ok(Self { segment: last, position: view.end.position });
        }
        let segment = view.floor(offset).unwrap_or(0);
        let found = view.segments[segment].find(offset, io_mode)?;
        let position = found.map_or_else(|| view.segments[segment].size(), |batch| batch.position);
        Ok(Self { segment, position })
    }
}
