//! Fetched records, read one at a time.
//!
//! A compressed megabyte can become thirty gigabytes, so a batch is unpacked in portions. Most batches are one portion, and
//! hold no decompressor while their records wait.

use std::collections::VecDeque;
use std::ops::Range;

use client::ClientError;
use client::consumer::PartitionRecords;
use record::{AnyBatch, AnyRecords, HeaderRef, Limits, RecordError, RecordView};
use topology::runtime::{Batch, RawRecord, Unreadable};
use topology::{BoxError, Header, Headers};
use types::{Offset, TopicPartition};

/// A portion ends with the record that takes its memory above this size.
const PORTION_BYTES: usize = 4 << 20;
/// An empty header has two bytes in a batch, and many more in memory.
const HEADERS_MAX: usize = (256 << 20) / size_of::<Header>();

/// A record with its offset, or a range of records that cannot be unpacked.
type Item<'a> = Result<(Offset, RawRecord<'a>), Box<Unreadable>>;

pub(crate) struct Fetched {
    records: PartitionRecords,
    fetched_bytes: usize,
    /// The batch that has further portions.
    open: Option<OpenBatch>,
    /// The offsets of the current batch that are wanted, and not yet unpacked.
    packed: Range<Offset>,
    /// The unread records of the current portion, and their keys and values.
    entries: VecDeque<Result<Entry, Box<Unreadable>>>,
    fields: Vec<u8>,
}

self_cell::self_cell!(
    struct OpenBatch {
        owner: AnyBatch,
        #[not_covariant]
        dependent: AnyRecords,
    }
);

struct Entry {
    offset: Offset,
    timestamp: i64,
    key: Option<Range<usize>>,
    value: Option<Range<usize>>,
    headers: Headers,
}

impl Fetched {
    pub fn new(records: PartitionRecords) -> Self {
        Self {
            fetched_bytes: records.batch_bytes(),
            packed: records.position..records.position,
            records,
            open: None,
            entries: VecDeque::new(),
            fields: Vec::new(),
        }
    }

    /// Fails if a batch is not what its producer has sent. Another replica may have it, so no policy skips it.
    pub fn read(&mut self) -> Result<Option<Item<'_>>, ClientError> {
        while self.entries.is_empty() {
            let open = match self.open.take() {
                Some(open) => Ok(open),
                None => match self.records.take_batch()? {
                    Some(batch) => self.begin(batch),
                    None => break,
                },
            };
            if let Err(error) = open.and_then(|open| self.unpack(open))
                && !self.packed.is_empty()
            {
                self.pass_over(self.packed.start, self.packed.end.plus(-1), error.to_string());
            }
        }
        Ok(self.entries.pop_front().map(|entry| {
            let Entry { offset, timestamp, key, value, headers } = entry?;
            let field = |range| &self.fields[range];
            let mut record = RawRecord::new(key.map(field), value.map(field), timestamp);
            record.headers = headers;
            Ok((offset, record))
        }))
    }

    fn begin(&mut self, batch: AnyBatch) -> Result<OpenBatch, RecordError> {
        let first = batch.header().base_offset().unwrap_or(self.packed.end);
        self.packed =
            first.max(self.records.position)..batch.last_offset().plus(1).min(self.records.next_position);
        OpenBatch::try_new(batch, |batch| batch.records(Limits::default()))
    }

    /// Unpacks the next portion. After an error, the rest of the batch cannot be read.
    fn unpack(&mut self, mut open: OpenBatch) -> Result<(), RecordError> {
        self.fields.clear();
        let wanted = self.records.position..self.records.next_position;
        let has_more = open.with_dependent_mut(|_, records| -> Result<bool, RecordError> {
            let mut overhead = 0;
            while self.fields.len() + overhead <= PORTION_BYTES {
                match records.next() {
                    Ok(None) => return Ok(false),
                    Ok(Some(record)) if wanted.contains(&record.offset) => {
                        overhead += size_of::<Entry>() + self.add(&record);
                    }
                    Ok(Some(_)) => {}
                    Err(error) => {
                        let reason = error.to_string();
                        let offset = records.pass_oversized()?.ok_or(error)?;
                        if wanted.contains(&offset) {
                            self.packed.start = offset.plus(1);
                            self.pass_over(offset, offset, reason);
                            break;
                        }
                    }
                }
            }
            Ok(true)
        })?;
        self.open = has_more.then_some(open);
        Ok(())
    }

    /// Returns the memory of the record's headers, in bytes.
    fn add(&mut self, record: &RecordView<'_>) -> usize {
        let offset = record.offset;
        self.packed.start = offset.plus(1);
        if record.headers.len() > HEADERS_MAX {
            self.pass_over(offset, offset, format!("the record has more than {HEADERS_MAX} headers"));
            return 0;
        }
        let key = self.keep(record.key);
        let value = self.keep(record.value);
        let own = |it: HeaderRef<'_>| Header { key: it.key.into(), value: it.value.map(Vec::from) };
        let headers: Headers = record.headers.iter().map(own).collect();
        let size = |it: &Header| size_of::<Header>() + it.key.len() + it.value.as_ref().map_or(0, Vec::len);
        let bytes = headers.iter().map(size).sum();
        self.entries.push_back(Ok(Entry { offset, timestamp: record.timestamp, key, value, headers }));
        bytes
    }

    fn pass_over(&mut self, first: Offset, last: Offset, reason: String) {
        self.entries.push_back(Err(Box::new(Unreadable { first, last, reason })));
    }

    fn keep(&mut self, field: Option<&[u8]>) -> Option<Range<usize>> {
        let start = self.fields.len();
        self.fields.extend_from_slice(field?);
        Some(start..self.fields.len())
    }
}

impl Batch for Fetched {
    fn next(&mut self) -> Result<Option<(Offset, RawRecord<'_>)>, BoxError> {
        self.read()?.transpose().map_err(|records| records as BoxError)
    }

    fn end(&self) -> Offset {
        self.records.next_position
    }

    fn bytes(&self) -> usize {
        self.fetched_bytes + self.fields.capacity() + self.entries.capacity() * size_of::<Entry>()
    }
}

/// The error of a reader that cannot continue without these records.
pub(crate) fn corrupt(partition: &TopicPartition, records: &Unreadable) -> ClientError {
    ClientError::corrupt_records(partition.to_string(), records.first.0, records.reason.clone())
}
