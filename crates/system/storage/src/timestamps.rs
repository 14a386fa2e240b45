//! Finds offsets by timestamp, for ListOffsets.

use record::{AnyBatch, Limits, RecordError};
use types::{LeaderEpoch, Offset};

use crate::index::TimestampOffset;
use crate::read::ReadError;
use crate::segment::scan::{HeaderScan, LOOKUP_BYTES, ScannedFile};
use crate::segment::{BatchPosition, Segment};
use crate::view::View;
use crate::{IoMode, Log, LogError};

/// The queries of ListOffsets, by the number in the request.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum OffsetQuery {
    /// −1: the log's end; the caller limits it by isolation level.
    Latest,
    /// −2: the log's start.
    Earliest,
    /// −3: the record with the largest timestamp (KIP-734).
    MaxTimestamp,
    /// −4: the start of the local log (KIP-405); without tiering the log's start.
    EarliestLocal,
    /// −5: the end of the tiered part (KIP-1005); without tiering nothing.
    LatestTiered,
    /// −6: the start of the part that is not tiered yet (KIP-1023); without tiering nothing.
    EarliestPendingUpload,
    /// The first record whose timestamp in milliseconds is not below this one.
    AtOrAfter(i64),
}

impl OffsetQuery {
    /// The query with this number in the request; `None` for numbers below −6.
    pub fn from_timestamp(timestamp_ms: i64) -> Option<Self> {
        Some(match timestamp_ms {
            -1 => Self::Latest,
            -2 => Self::Earliest,
            -3 => Self::MaxTimestamp,
            -4 => Self::EarliestLocal,
            -5 => Self::LatestTiered,
            -6 => Self::EarliestPendingUpload,
            0.. => Self::AtOrAfter(timestamp_ms),
            _ => return None,
        })
    }
}

/// A record found by timestamp, or one of the log's ends.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct FoundOffset {
    /// −1 if the query is for an end of the log.
    pub timestamp_ms: i64,
    /// −1 if nothing is tiered.
    pub offset: Offset,
    /// Its epoch, if known.
    pub leader_epoch: Option<LeaderEpoch>,
}

impl Log {
    /// Answers a query; `None` if no record matches. Timestamps are only looked for on the local disk.
    ///
    /// # Errors
    /// If the disk fails or its content is damaged.
    pub fn find_offset(&self, query: OffsetQuery) -> Result<Option<FoundOffset>, ReadError> {
        let end = |offset, leader_epoch| Ok(Some(FoundOffset { timestamp_ms: -1, offset, leader_epoch }));
        let (at, unknown) =
            (|offset| end(offset, self.epoch_at(offset)), || end(Offset(-1), Some(LeaderEpoch::NONE)));
        let view = self.view();
        match query {
            OffsetQuery::Latest => end(self.log_end_offset(), self.latest_epoch()),
            OffsetQuery::Earliest => at(view.log_start),
            OffsetQuery::EarliestLocal => at(view.local_start()),
            OffsetQuery::LatestTiered => view.tiered_end.map_or_else(unknown, |end| at(end.plus(-1))),
            OffsetQuery::EarliestPendingUpload => match view.tiered_end {
                Some(end) => at(end.max(view.log_start)),
                None if self.is_tiered() && view.log_start == view.local_start() => at(view.log_start),
                None => unknown(),
            },
            OffsetQuery::MaxTimestamp => self.answer(|view| Ok(find_max_timestamp(view)?)),
            OffsetQuery::AtOrAfter(timestamp_ms) => {
                self.answer(|view| Ok(find_at_or_after(view, timestamp_ms)?))
            }
        }
    }
}

fn find_max_timestamp(view: &View) -> Result<Option<FoundOffset>, LogError> {
    let start = view.local_start();
    let segments = &view.segments[view.floor(start).unwrap_or(0)..];
    let mut largest = (max_timestamp_from(&segments[0], start)?, &segments[0]);
    for segment in &segments[1..] {
        let candidate = segment.max_timestamp()?;
        if candidate.timestamp_ms > largest.0.timestamp_ms {
            largest = (candidate, segment);
        }
    }
    let (wanted, segment) = largest;
    if segment.pointers().is_some() {
        return find_in(segment, start, wanted.timestamp_ms);
    }
    let from = segment.offset_index.lookup(wanted.offset, IoMode::Blocking)?;
    let mut scan = segment.scan(from.position, LOOKUP_BYTES);
    while let Some(located) = scan.next()? {
        // The first format has no timestamps at all.
        if located.header.max_timestamp_ms == wanted.timestamp_ms && located.header.magic > 0 {
            let is_wanted = |timestamp_ms, _| timestamp_ms == wanted.timestamp_ms;
            return find_record(scan.scanned(), located.into(), is_wanted);
        }
    }
    Ok(None)
}

/// As in Kafka, the whole segment counts. But pointers below `start` do not, because their batches may be deleted.
fn max_timestamp_from(segment: &Segment, start: Offset) -> Result<TimestampOffset, LogError> {
    let Some(pointers) = segment.pointers().filter(|_| start > segment.base_offset) else {
        return segment.max_timestamp();
    };
    let (mut walk, mut timestamp_ms) = (pointers.walk(segment, start, IoMode::Blocking), -1);
    while let Some(placed) = walk.next()? {
        timestamp_ms = timestamp_ms.max(placed.header.max_timestamp_ms);
    }
    Ok(TimestampOffset { timestamp_ms, offset: start })
}

/// The first record whose timestamp in milliseconds is not below this one.
pub(crate) fn find_at_or_after(view: &View, timestamp_ms: i64) -> Result<Option<FoundOffset>, LogError> {
    // Segments that DeleteRecords has emptied are skipped even before they are deleted.
    for segment in &view.segments[view.floor(view.local_start()).unwrap_or(0)..] {
        if segment.largest_timestamp_ms()? < timestamp_ms {
            continue;
        }
        let was_open = segment.is_open();
        let found = find_in(segment, view.local_start(), timestamp_ms);
        if !was_open {
            // Many clients may search for different times, each in a segment without other readers.
            segment.close_files();
        }
        if let Some(found) = found? {
            return Ok(Some(found));
        }
    }
    Ok(None)
}

fn find_in(segment: &Segment, log_start: Offset, timestamp_ms: i64) -> Result<Option<FoundOffset>, LogError> {
    let entry = segment.time_index.lookup(timestamp_ms)?;
    let from = segment.offset_index.lookup(entry.offset.max(log_start), IoMode::Blocking)?;
    find_from(&mut segment.scan(from.position, LOOKUP_BYTES), log_start, timestamp_ms)
}

/// The first record in the batches of `scan` that is neither below `log_start` nor older than `timestamp_ms`.
pub(crate) fn find_from(
    scan: &mut HeaderScan<'_>,
    log_start: Offset,
    timestamp_ms: i64,
) -> Result<Option<FoundOffset>, LogError> {
    while let Some(located) = scan.next()? {
        if located.header.max_timestamp_ms < timestamp_ms || located.header.last_offset < log_start {
            continue;
        }
        let is_wanted = |timestamp, offset| timestamp >= timestamp_ms && offset >= log_start;
        if let Some(found) = find_record(scan.scanned(), located.into(), is_wanted)? {
            return Ok(Some(found));
        }
    }
    Ok(None)
}

/// The first record of a batch that `is_wanted`, by timestamp and offset.
fn find_record(
    segment: ScannedFile<'_>,
    batch: BatchPosition,
    is_wanted: impl Fn(i64, Offset) -> bool,
) -> Result<Option<FoundOffset>, LogError> {
    let corrupt = |reason| LogError::corrupt(segment.path(), batch.position, reason);
    if let ScannedFile::Segment(logged) = segment
        && let Some(pointers) = logged.pointers().filter(|_| batch.header.is_pointer())
    {
        let Some(placed) = pointers.walk(logged, batch.header.base_offset, IoMode::Blocking).next()? else {
            return Ok(None);
        };
        let filled = pointers.filled_from(&placed)?;
        let mut batch = BatchPosition { header: placed.header, position: filled.position };
        batch.header.size = batch.header.size.min(filled.length as u64);
        return find_record(ScannedFile::Other(&filled.file, &segment.path()), batch, is_wanted);
    }
    let mut bytes =
        vec![0; usize::try_from(batch.header.size).map_err(|_| corrupt("a batch too large to read"))?];
    segment
        .open(IoMode::Blocking)?
        .read_exact_at(&mut bytes, batch.position)
        .map_err(LogError::io(segment.path()))?;
    let whole = AnyBatch::new(bytes.into()).map_err(|_| corrupt("a broken batch"))?;
    let found = first_record(&whole, is_wanted).map_err(|_| corrupt("a batch with broken records"))?;
    let leader_epoch = (batch.header.leader_epoch >= 0).then_some(LeaderEpoch(batch.header.leader_epoch));
    Ok(found.map(|(timestamp_ms, offset)| FoundOffset { timestamp_ms, offset, leader_epoch }))
}

/// Timestamp and offset of the first record that `is_wanted`. Records may have any size: none is completely in memory.
fn first_record(
    batch: &AnyBatch,
    is_wanted: impl Fn(i64, Offset) -> bool,
) -> Result<Option<(i64, Offset)>, RecordError> {
    match batch {
        AnyBatch::Batch(batch) => {
            for summary in batch.summaries(Limits::default())? {
                let summary = summary?;
                if is_wanted(summary.timestamp, summary.offset) {
                    return Ok(Some((summary.timestamp, summary.offset)));
                }
            }
        }
        AnyBatch::Legacy(batch) => {
            let mut records = batch.records(Limits::default())?;
            while let Some(record) = records.next()? {
                if is_wanted(record.timestamp, record.offset) {
                    return Ok(Some((record.timestamp, record.offset)));
                }
            }
        }
    }
    Ok(None)
}
