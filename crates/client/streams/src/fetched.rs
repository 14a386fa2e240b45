//! Fetched records, read one at a time. Only the current batch is decompressed.

use std::collections::VecDeque;
use std::ops::Range;

use client::ClientError;
use client::consumer::PartitionRecords;
use record::{AnyBatch, HeaderRef, Limits};
use topology::runtime::{Batch, RawRecord};
use topology::{BoxError, Header, Headers};
use types::Offset;

/// The limit for the records of one batch in memory. A compressed megabyte can become thirty gigabytes.
const UNPACKED_BYTES_MAX: usize = 256 << 20;

pub(crate) struct Fetched {
    records: PartitionRecords,
    fetched_bytes: usize,
    /// The unread records of the current batch, and their keys and values.
    entries: VecDeque<Entry>,
    fields: Vec<u8>,
}

struct Entry {
    offset: Offset,
    timestamp: i64,
    key: Option<Range<usize>>,
    value: Option<Range<usize>>,
    headers: Headers,
}

impl Fetched {
    pub fn new(records: PartitionRecords) -> Self {
        Self { fetched_bytes: records.batch_bytes(), records, entries: VecDeque::new(), fields: Vec::new() }
    }

    pub fn read(&mut self) -> Result<Option<(Offset, RawRecord<'_>)>, ClientError> {
        while self.entries.is_empty()
            && let Some(batch) = self.records.take_batch()?
        {
            self.unpack(&batch).map_err(|error| ClientError::CorruptRecords {
                subject: self.records.partition.to_string(),
                offset: batch.last_offset().0,
                reason: error.to_string(),
            })?;
        }
        let Some(Entry { offset, timestamp, key, value, headers }) = self.entries.pop_front() else {
            return Ok(None);
        };
        let field = |range| &self.fields[range];
        let mut record = RawRecord::new(key.map(field), value.map(field), timestamp);
        record.headers = headers;
        Ok(Some((offset, record)))
    }

    fn unpack(&mut self, batch: &AnyBatch) -> Result<(), BoxError> {
        self.fields.clear();
        let wanted = self.records.position..self.records.next_position;
        let mut records =
            batch.records(Limits { inflated_bytes_max: UNPACKED_BYTES_MAX, ..Limits::default() })?;
        let mut overhead = 0;
        while let Some(record) = records.next()? {
            overhead += size_of::<Entry>() + record.headers.len() * size_of::<Header>();
            if self.fields.len() + overhead > UNPACKED_BYTES_MAX {
                return Err(format!("the batch needs more than {UNPACKED_BYTES_MAX} bytes of memory").into());
            }
            if wanted.contains(&record.offset) {
                let (key, value) = (self.keep(record.key), self.keep(record.value));
                let own = |it: HeaderRef<'_>| Header { key: it.key.into(), value: it.value.map(Vec::from) };
                let headers = record.headers.iter().map(own).collect();
                self.entries.push_back(Entry {
                    offset: record.offset,
                    timestamp: record.timestamp,
                    key,
                    value,
                    headers,
                });
            }
        }
        Ok(())
    }

    fn keep(&mut self, field: Option<&[u8]>) -> Option<Range<usize>> {
        let start = self.fields.len();
        self.fields.extend_from_slice(field?);
        Some(start..self.fields.len())
    }
}

impl Batch for Fetched {
    fn next(&mut self) -> Result<Option<(Offset, RawRecord<'_>)>, BoxError> {
        Ok(self.read()?)
    }

    fn end(&self) -> Offset {
        self.records.next_position
    }

    fn bytes(&self) -> usize {
        self.fetched_bytes + self.fields.capacity() + self.entries.capacity() * size_of::<Entry>()
    }
}
