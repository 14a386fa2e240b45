//! Changelog records that wait for the commit.
//!
//! Without transactions, a crash can keep any part of what a task has sent. A store forgets what it has passed on: a suppressed
//! update, an unmatched record, a closed window, a row of a processor. If its changelog were ahead of those results, they would
//! be lost. So a changelog is written only when everything after its store is acknowledged.

use std::ops::Range;

use crate::error::Flow;
use crate::record::{RawRecord, Record};

/// A record whose key and value are in a shared buffer.
type Packed = Record<Option<Range<usize>>, Option<Range<usize>>>;

#[derive(Default)]
pub(crate) struct Unsent {
    records: Vec<Packed>,
    fields: Vec<u8>,
    header_bytes: usize,
}

impl Unsent {
    pub fn push(&mut self, record: &RawRecord<'_>) {
        let (key, value) = (self.keep(record.key), self.keep(record.value));
        self.header_bytes += record.headers.bytes();
        self.records.push(record.clone().with_key(key).with_value(value));
    }

    pub fn bytes(&self) -> usize {
        size_of_val(&self.records[..]) + self.fields.len() + self.header_bytes
    }

    pub fn try_for_each(self, mut visit: impl FnMut(&RawRecord<'_>) -> Flow) -> Flow {
        let field = |range| &self.fields[range];
        self.records.into_iter().try_for_each(|Record { key, value, timestamp, headers }| {
            visit(&Record { key: key.map(field), value: value.map(field), timestamp, headers })
        })
    }

    fn keep(&mut self, field: Option<&[u8]>) -> Option<Range<usize>> {
        let start = self.fields.len();
        self.fields.extend_from_slice(field?);
        Some(start..self.fields.len())
    }
}
