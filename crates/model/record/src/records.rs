//! Iterates over the records of a magic 2 batch with limited decompression.
//!
//! An uncompressed batch is read in place. A compressed one is decompressed during the iteration: the memory is the
//! codec's window and, if whole records are borrowed, one record.

use std::io::{BufRead, Read};

use bytes::Bytes;
use types::Offset;

use crate::compression::{Inflater, Wrapping};
use crate::record::{Base, header_count, parse_record};
use crate::varint::{Bounded, varint};
use crate::{BatchHeader, HEADER_SIZE, Record, RecordBatch, RecordError, RecordSummary, RecordView};

/// The limits of an iteration over records.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Limits {
    /// Largest record, in bytes, that is completely in memory while it is read from a compressed batch.
    pub record_bytes_max: usize,
    /// Largest record of a compressed batch that is valid, in bytes after its length field (`max.decompressed.message.bytes`).
    pub valid_record_bytes_max: usize,
    /// Maximum bytes of all records of a compressed batch: a megabyte can become thirty gigabytes.
    pub inflated_bytes_max: usize,
    /// Largest zstd window, as a power of two. Kafka's library refuses more than 27 (128 MiB), and levels up to 22 can
    /// need that; frames of small batches declare no more than their size.
    pub zstd_window_log_max: u32,
}

impl Default for Limits {
    /// 100 MiB per record (`socket.request.max.bytes`), any number of records, and Kafka's limit of windows.
    fn default() -> Self {
        Self {
            record_bytes_max: 100 << 20,
            valid_record_bytes_max: usize::MAX,
            inflated_bytes_max: usize::MAX,
            zstd_window_log_max: 27,
        }
    }
}

/// The remaining records and their source.
struct Walk<'a> {
    source: Inflater<'a>,
    base: Base,
    left: u32,
    inflated: Inflated,
}

/// Bytes of the records of a compressed batch so far.
struct Inflated {
    bytes: usize,
    bytes_max: usize,
    record_bytes_max: usize,
}

impl Inflated {
    /// Counts a record before it is decompressed.
    fn add(&mut self, size: usize) -> Result<(), RecordError> {
        if size > self.record_bytes_max {
            return Err(RecordError::InvalidSize { size, limit: self.record_bytes_max });
        }
        self.bytes = self.bytes.saturating_add(size);
        if self.bytes > self.bytes_max {
            return Err(RecordError::TooLarge { size: self.bytes, limit: self.bytes_max });
        }
        Ok(())
    }
}

impl<'a> Walk<'a> {
    fn new(header: &BatchHeader, body: &'a [u8], limits: Limits) -> Result<Self, RecordError> {
        let codec = header.attributes.codec()?;
        let left = header.checked_count()?;
        // Kafka does not read the body of an empty batch either.
        let body = if left == 0 { &[] } else { body };
        let source = if body.is_empty() {
            Inflater::Stored(body)
        } else {
            Inflater::new(codec, body, Wrapping::Batch, limits).map_err(RecordError::Inflate)?
        };
        let base = Base {
            offset: header.base_offset.0,
            timestamp: header.base_timestamp,
            log_append_time: header.log_append_time(),
        };
        let inflated = Inflated {
            bytes: 0,
            bytes_max: limits.inflated_bytes_max,
            record_bytes_max: limits.valid_record_bytes_max,
        };
        Ok(Self { source, base, left, inflated })
    }

    /// Counts the next record down; `false` when the last was returned and nothing follows it.
    fn advance(&mut self) -> Result<bool, RecordError> {
        if self.left > 0 {
            self.left -= 1;
            return Ok(true);
        }
        match self.source.fill_buf().map_err(RecordError::Inflate)? {
            [] => Ok(false),
            _ => Err(RecordError::LeftOver),
        }
    }

    /// Counts the bytes of a record.
    fn add(&mut self, size: usize) -> Result<(), RecordError> {
        match self.source {
            Inflater::Stored(_) => Ok(()),
            _ => self.inflated.add(size),
        }
    }
}

/// Borrows the records one by one. An error ends the iteration, unless [`Records::pass_oversized`] goes past its record.
pub struct Records<'a> {
    walk: Walk<'a>,
    limits: Limits,
    buffer: Vec<u8>,
    /// Bytes of the decompressor's buffer that are currently borrowed.
    lent: usize,
    /// The length of the record that was just refused as too large for the memory, and whose bytes are still unread.
    oversized: Option<i32>,
    body_size: usize,
}

/// The position of an iteration over an uncompressed batch, see [`RecordBatch::records_from`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct RecordsPosition {
    /// Number of bytes of earlier records.
    bytes: usize,
    /// Number of remaining records.
    left: u32,
}

impl<'a> Records<'a> {
    pub(crate) fn new(header: &BatchHeader, body: &'a [u8], limits: Limits) -> Result<Self, RecordError> {
        Ok(Self {
            walk: Walk::new(header, body, limits)?,
            limits,
            buffer: Vec::new(),
            lent: 0,
            oversized: None,
            body_size: body.len(),
        })
    }

    /// Continues at the position of another iteration over the same batch.
    pub(crate) fn resume(
        header: &BatchHeader,
        body: &'a [u8],
        at: RecordsPosition,
        limits: Limits,
    ) -> Result<Self, RecordError> {
        let mut this = Self::new(header, body, limits)?;
        if let Inflater::Stored(rest) = &mut this.walk.source {
            *rest = rest.get(at.bytes..).ok_or(RecordError::Truncated)?;
            this.walk.left = at.left;
        }
        Ok(this)
    }

    /// The position of the next record; `None` in a compressed batch, which can only be read from its start.
    pub fn position(&self) -> Option<RecordsPosition> {
        match &self.walk.source {
            Inflater::Stored(rest) => {
                Some(RecordsPosition { bytes: self.body_size - rest.len(), left: self.walk.left })
            }
            _ => None,
        }
    }

    /// The next record, valid until the next call; `None` after the last.
    ///
    /// Fails if the records contradict the header: see [`RecordError`].
    #[allow(clippy::should_implement_trait, reason = "it lends, which an Iterator cannot")]
    pub fn next(&mut self) -> Result<Option<RecordView<'_>>, RecordError> {
        self.walk.source.consume(std::mem::take(&mut self.lent));
        if !self.walk.advance()? {
            return Ok(None);
        }
        let size = next_size(&mut self.walk.source)?;
        self.walk.add(size)?;
        let Walk { source, base, .. } = &mut self.walk;
        if matches!(source, Inflater::Stored(_)) {
            return parse_record(base, take_body(source, &mut self.buffer, size, self.limits)?).map(Some);
        }
        // Nearly always the whole record is in the decompressor's buffer: it is borrowed from there.
        if size <= self.limits.record_bytes_max
            && source.fill_buf().map_err(RecordError::Inflate)?.len() >= size
        {
            self.lent = size;
            let there = source.fill_buf().map_err(RecordError::Inflate)?;
            return parse_record(base, &there[..size]).map(Some);
        }
        self.oversized = i32::try_from(size).ok().filter(|_| size > self.limits.record_bytes_max);
        parse_record(base, take_body(source, &mut self.buffer, size, self.limits)?).map(Some)
    }

    /// After an error of [`Self::next`] for a record above [`Limits::record_bytes_max`], goes past that record without keeping its bytes,
    /// and returns its offset. `None` after any other error.
    ///
    /// Fails if the record is damaged.
    pub fn pass_oversized(&mut self) -> Result<Option<Offset>, RecordError> {
        let Some(size) = self.oversized.take() else { return Ok(None) };
        let record = Bounded::new(&mut self.walk.source, size)?;
        Ok(Some(summarize(record, &self.walk.base, 0)?.offset))
    }
}

/// Reads the length field of the next record.
fn next_size(source: &mut Inflater<'_>) -> Result<usize, RecordError> {
    let declared = varint(source)?.0;
    usize::try_from(declared).map_err(|_| RecordError::LengthMismatch { declared })
}

/// The bytes of the next record after its length field: in place if they are uncompressed, else decompressed to
/// `buffer`.
fn take_body<'b, 'a: 'b>(
    source: &'b mut Inflater<'a>,
    buffer: &'b mut Vec<u8>,
    size: usize,
    limits: Limits,
) -> Result<&'b [u8], RecordError> {
    if let Inflater::Stored(rest) = source {
        let (body, after) = rest.split_at_checked(size).ok_or(RecordError::Truncated)?;
        *rest = after;
        return Ok(body);
    }
    if size > limits.record_bytes_max {
        return Err(RecordError::TooLarge { size, limit: limits.record_bytes_max });
    }
    buffer.clear();
    // Grows with the decompressed bytes, never from the length alone.
    let read = source.take(size as u64).read_to_end(buffer).map_err(RecordError::Inflate)?;
    if read == size { Ok(buffer) } else { Err(RecordError::Truncated) }
}

/// Returns owned records, see [`RecordBatch::owned_records`]. An error is the last item.
pub struct OwnedRecords<'a> {
    batch: &'a RecordBatch,
    walk: Walk<'a>,
    limits: Limits,
    failed: bool,
}

impl<'a> OwnedRecords<'a> {
    pub(crate) fn new(batch: &'a RecordBatch, limits: Limits) -> Result<Self, RecordError> {
        let walk = Walk::new(batch.header(), &batch.bytes()[HEADER_SIZE..], limits)?;
        Ok(Self { batch, walk, limits, failed: false })
    }

    fn advance(&mut self) -> Result<Option<Record>, RecordError> {
        if !self.walk.advance()? {
            return Ok(None);
        }
        let stored = matches!(self.walk.source, Inflater::Stored(_));
        let mut buffer = Vec::new();
        let size = next_size(&mut self.walk.source)?;
        self.walk.add(size)?;
        let body = take_body(&mut self.walk.source, &mut buffer, size, self.limits)?;
        if stored {
            let shared = self.batch.bytes();
            return Ok(Some(
                parse_record(&self.walk.base, body)?.into_record_with(&|slice| shared.slice_ref(slice)),
            ));
        }
        let body = Bytes::from(buffer);
        Ok(Some(parse_record(&self.walk.base, &body)?.into_record_with(&|slice| body.slice_ref(slice))))
    }
}

impl Iterator for OwnedRecords<'_> {
    type Item = Result<Record, RecordError>;

    fn next(&mut self) -> Option<Self::Item> {
        if self.failed {
            return None;
        }
        let item = self.advance().transpose();
        self.failed = matches!(item, Some(Err(_)));
        item
    }
}

/// Measures the records one by one, see [`RecordBatch::summaries`]. An error is the last item.
pub struct Summaries<'a> {
    walk: Walk<'a>,
    failed: bool,
}

impl<'a> Summaries<'a> {
    pub(crate) fn new(header: &BatchHeader, body: &'a [u8], limits: Limits) -> Result<Self, RecordError> {
        Ok(Self { walk: Walk::new(header, body, limits)?, failed: false })
    }

    fn advance(&mut self) -> Result<Option<RecordSummary>, RecordError> {
        if !self.walk.advance()? {
            return Ok(None);
        }
        let Walk { source, base, inflated, .. } = &mut self.walk;
        // The uncompressed case is decided once, so that it compiles to plain slicing.
        let summary = match source {
            Inflater::Stored(rest) => pass_over(rest, base, |_| Ok(()))?,
            source => pass_over(source, base, |size| inflated.add(size))?,
        };
        Ok(Some(summary))
    }
}

impl Iterator for Summaries<'_> {
    type Item = Result<RecordSummary, RecordError>;

    fn next(&mut self) -> Option<Self::Item> {
        if self.failed {
            return None;
        }
        let item = self.advance().transpose();
        self.failed = matches!(item, Some(Err(_)));
        item
    }
}

/// Measures a record. `count` is called with its size before the record is read.
fn pass_over<R: BufRead>(
    source: &mut R,
    base: &Base,
    count: impl FnOnce(usize) -> Result<(), RecordError>,
) -> Result<RecordSummary, RecordError> {
    let (declared, length_size) = varint(source)?;
    let record = Bounded::new(source, declared)?;
    count(declared as usize)?;
    summarize(record, base, length_size)
}

/// Measures a record behind its length field, which has `length_size` bytes.
#[inline(always)]
fn summarize<R: BufRead>(
    mut record: Bounded<'_, R>,
    base: &Base,
    length_size: usize,
) -> Result<RecordSummary, RecordError> {
    let size = length_size + record.left();
    let _attributes = record.byte()?;
    let timestamp = base.timestamp(record.varlong()?);
    let offset = base.offset(record.varint()?);
    let key_size = record.varint()?;
    record.skip(key_size)?;
    let value_size = record.varint()?;
    record.skip(value_size)?;
    let headers = header_count(record.varint()?, record.left())?;
    for _ in 0..headers {
        let size = record.varint()?;
        if size < 0 {
            return Err(RecordError::HeaderKey { size });
        }
        record.skip(size)?;
        let size = record.varint()?;
        record.skip(size)?;
    }
    record.finish()?;
    Ok(RecordSummary {
        offset,
        timestamp,
        key_size: u32::try_from(key_size).ok(),
        value_size: u32::try_from(value_size).ok(),
        headers: headers as u32,
        size,
    })
}
