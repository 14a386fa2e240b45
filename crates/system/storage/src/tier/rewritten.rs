//! The indexes of a copy whose batches have other positions than in any local segment: pointers are filled, or records are cleaned.

use types::Offset;

use crate::index::{AbortedTransaction, TimestampOffset, TransactionIndex};
use crate::segment::header::BatchHeader;

/// Builds the indexes that a segment with these batches would have.
#[derive(Debug)]
pub(crate) struct Indexer {
    pub(crate) start: Offset,
    pub(crate) bytes: u64,
    pub(crate) aborted: Vec<AbortedTransaction>,
    pub(crate) largest: TimestampOffset,
    interval_bytes: u64,
    /// The position and the timestamp of the last entries.
    indexed: (u64, i64),
    offsets: Vec<u8>,
    times: Vec<u8>,
}

impl Indexer {
    /// For a segment that begins at `start`, or with the batch that has this offset.
    pub(crate) fn new(start: Offset, interval_bytes: i32) -> Self {
        let (largest, interval_bytes) =
            (TimestampOffset { timestamp_ms: -1, offset: start }, interval_bytes.unsigned_abs().into());
        let (aborted, offsets, times) = Default::default();
        Self { start, bytes: 0, aborted, largest, interval_bytes, indexed: (0, -1), offsets, times }
    }

    pub(crate) fn add(&mut self, header: &BatchHeader) {
        self.start = self.start.min(header.base_offset);
        if header.max_timestamp_ms > self.largest.timestamp_ms {
            self.largest =
                TimestampOffset { timestamp_ms: header.max_timestamp_ms, offset: header.last_offset };
        }
        if self.bytes - self.indexed.0 > self.interval_bytes {
            self.offsets.extend(self.relative(header.last_offset));
            self.offsets.extend((self.bytes as u32).to_be_bytes());
            self.indexed.0 = self.bytes;
            self.index_time();
        }
        self.bytes += header.size;
    }

    /// The contents of `.index`, `.timeindex` and `.txnindex`.
    pub(crate) fn finish(mut self) -> (Vec<u8>, Vec<u8>, Option<Vec<u8>>) {
        self.index_time();
        (
            self.offsets,
            self.times,
            (!self.aborted.is_empty()).then(|| TransactionIndex::encode_all(&self.aborted)),
        )
    }

    fn index_time(&mut self) {
        if self.largest.timestamp_ms > self.indexed.1 {
            self.indexed.1 = self.largest.timestamp_ms;
            self.times.extend(self.largest.timestamp_ms.to_be_bytes());
            self.times.extend(self.relative(self.largest.offset));
        }
    }

    fn relative(&self, offset: Offset) -> [u8; 4] {
        ((offset.0 - self.start.0) as u32).to_be_bytes()
    }
}
