//! A record as formatters get it, from both kinds of consumer.

use client::consumer::{BatchHeader, RecordView, TimestampType};
use client::share_consumer::ShareRecord;
use types::{Offset, PartitionIndex};

/// The fields of a record that a formatter may print.
pub struct Shown<'a> {
    pub(super) partition: PartitionIndex,
    pub(super) offset: Offset,
    pub(super) delivery_count: Option<i16>,
    pub(super) timestamp: i64,
    pub(super) timestamp_type: Option<TimestampType>,
    pub(super) key: Option<&'a [u8]>,
    pub(super) value: Option<&'a [u8]>,
    pub(super) headers: Vec<(&'a [u8], Option<&'a [u8]>)>,
}

impl<'a> Shown<'a> {
    /// A record of a consumer that is not in a share group.
    pub fn of(partition: PartitionIndex, batch: Option<&BatchHeader>, record: &RecordView<'a>) -> Self {
        Self {
            partition,
            offset: record.offset,
            delivery_count: None,
            timestamp: record.timestamp,
            timestamp_type: batch.map(|batch| batch.attributes.timestamp_type()),
            key: record.key,
            value: record.value,
            headers: record.headers.iter().map(|header| (header.key, header.value)).collect(),
        }
    }
}

impl<'a> From<&'a ShareRecord> for Shown<'a> {
    fn from(record: &'a ShareRecord) -> Self {
        Self {
            partition: record.partition.partition,
            offset: record.offset,
            delivery_count: Some(record.delivery_count),
            timestamp: record.timestamp,
            timestamp_type: record.timestamp_type,
            key: record.key.as_deref(),
            value: record.value.as_deref(),
            headers: record.headers.iter().map(|(key, value)| (&key[..], value.as_deref())).collect(),
        }
    }
}
