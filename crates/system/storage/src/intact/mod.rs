//! Reading for a copy that outlives the log: only intact batches, all in format 2, and past damage.

mod search;

use std::ops::Range;

use bytes::Bytes;
use record::{AnyBatch, AnyHeader, BatchBuilder, Batches, Limits, RecordBatch};
use replication::LeaderEpochs;
use types::Offset;

use crate::cleaner::{BatchFailure, options_of_legacy};
pub use search::IntactRead;

/// Small messages are nearly three times as large in format 2. The conversion ends when it has added this much.
const GROWTH_BYTES_MAX: usize = 64 << 10;

/// Batches in format 2, with correct checksums and ascending offsets.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct IntactBatches {
    /// Their bytes.
    pub content: Bytes,
    /// The offsets that they span; `0..0` if there are none.
    pub offsets: Range<Offset>,
}

impl IntactBatches {
    /// The first batches of `content`, as long as they are whole, intact and within `bounds`. Older formats are converted. No checksum
    /// covers the leader epoch of a batch, so it is taken from `epochs` where they have it.
    ///
    /// # Errors
    /// If the first batch is damaged.
    pub fn of(content: &Bytes, bounds: Range<Offset>, epochs: &LeaderEpochs) -> Result<Self, BatchFailure> {
        let mut batches = Batches::new(content.clone());
        let mut offsets = None::<Range<Offset>>;
        let mut length = 0;
        // Nothing is copied until a batch differs from its source.
        let mut changed = None::<Vec<u8>>;
        let mut later_epochs = epochs.entries().peekable();
        let mut epoch = None;
        while let Some(source) = batches.next() {
            let batch = match source.map_err(unreadable).and_then(in_format_2) {
                Err(_) if offsets.is_some() => break,
                batch => batch?,
            };
            let mut header = *batch.header();
            let expected = offsets.as_ref().map_or(bounds.start, |it| it.end);
            if !(expected..bounds.end).contains(&header.base_offset) || header.last_offset() >= bounds.end {
                break;
            }
            // No checksum covers the offset either. A gap is the cleaner's work only if the next batch agrees.
            let end = header.last_offset().plus(1);
            let is_confirmed = || first_offset(batches.rest()).map_or(end == bounds.end, |next| next >= end);
            if offsets.is_some() && header.base_offset > expected && !is_confirmed() {
                break;
            }
            while let Some((next, _)) = later_epochs.next_if(|(_, start)| *start < end) {
                epoch = Some(next);
            }
            header.partition_leader_epoch = epoch.unwrap_or(header.partition_leader_epoch);
            let header_bytes = header.to_bytes();
            if changed.is_some() || !content[length..].starts_with(&header_bytes) {
                let changed = changed.get_or_insert_with(|| content[..length].to_vec());
                changed.extend_from_slice(&header_bytes);
                changed.extend_from_slice(batch.body());
            }
            length += header.size();
            offsets.get_or_insert(header.base_offset..end).end = end;
            if length >= content.len() + GROWTH_BYTES_MAX {
                break;
            }
        }
        let content = changed.map_or_else(|| content.slice(..length), Bytes::from);
        Ok(Self { content, offsets: offsets.unwrap_or_default() })
    }
}

/// The offset with which the header of a batch begins.
fn first_offset(batch: &[u8]) -> Option<Offset> {
    AnyHeader::parse(batch).ok().map(|it| it.base_offset().unwrap_or_else(|| it.last_offset()))
}

fn unreadable(error: record::BatchError) -> BatchFailure {
    BatchFailure::Record(error.into())
}

/// Verifies a batch, and converts it if necessary. Only one record at a time is in memory without compression.
fn in_format_2(batch: AnyBatch) -> Result<RecordBatch, BatchFailure> {
    batch.verify_crc().map_err(unreadable)?;
    let legacy = match batch {
        AnyBatch::Batch(batch) => return Ok(batch),
        AnyBatch::Legacy(legacy) => legacy,
    };
    let limits = Limits::default();
    let mut builder = BatchBuilder::new(options_of_legacy(&legacy, legacy.base_offset(limits)?)?)?;
    let mut records = legacy.records(limits)?;
    while let Some(record) = records.next()? {
        builder.append_view(record.offset, &record)?;
    }
    RecordBatch::new(builder.build()?.unwrap_or_default()).map_err(unreadable)
}
