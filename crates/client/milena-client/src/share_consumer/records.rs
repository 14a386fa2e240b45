//! The records of a ShareFetch response.

use bytes::Bytes;
use protocol::messages::share_fetch_response::AcquiredRecords;
use record::{AnyBatch, Batches, Limits, TimestampType};
use types::{Offset, TopicIdPartition, TopicPartition};

use super::acknowledgements::{AcknowledgeType, Acknowledgements, GAP};
use crate::error::ClientError;

/// A record that is locked for this member.
///
/// Example: [`share_consumer`](crate::share_consumer).
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ShareRecord {
    /// The topic and partition.
    pub partition: TopicPartition,
    /// The offset in the partition.
    pub offset: Offset,
    /// How often it is delivered, including this time.
    pub delivery_count: i16,
    /// The timestamp in milliseconds since 1970; −1 if there is none.
    pub timestamp: i64,
    /// Who has set the timestamp; `None` in the formats with magic 0 and 1.
    pub timestamp_type: Option<TimestampType>,
    /// The key; `None` is a null key.
    pub key: Option<Vec<u8>>,
    /// The value; `None` is a null value.
    pub value: Option<Vec<u8>>,
    /// The headers in their order. Keys may occur more than once.
    pub headers: Vec<(Vec<u8>, Option<Vec<u8>>)>,
    pub(super) id: TopicIdPartition,
}

/// The part of a response about one partition.
#[derive(Debug)]
pub(crate) struct Fetched {
    pub(super) id: TopicIdPartition,
    pub(super) partition: TopicPartition,
    pub(super) batches: Bytes,
    /// In the order of their offsets.
    pub(super) acquired: Vec<AcquiredRecords>,
}

impl Fetched {
    /// Appends the acquired records, and acknowledges the acquired offsets that have none.
    ///
    /// # Errors
    /// `CorruptRecords`. Then those offsets are released, and counted out in the end: they may have records that nobody has seen.
    pub(super) fn decode(
        &self,
        check_crcs: bool,
        records: &mut Vec<ShareRecord>,
        others: &mut Acknowledgements,
    ) -> Result<(), ClientError> {
        let (before, mut damage) = (records.len(), None);
        for batch in Batches::new(self.batches.clone()) {
            let is_last = batch.is_err();
            let decoded = batch
                .map_err(|error| error.to_string())
                .and_then(|batch| self.decode_batch(&batch, check_crcs, records));
            damage = damage.or(decoded.err());
            if is_last {
                break;
            }
        }
        let kind = if damage.is_some() { AcknowledgeType::Release as i8 } else { GAP };
        let mut offsets = records[before..].iter().map(|record| record.offset.0).peekable();
        for range in &self.acquired {
            let mut next = range.first_offset;
            while next <= range.last_offset {
                let found = offsets.next_if(|offset| *offset <= range.last_offset);
                let last = found.map_or(range.last_offset, |offset| offset - 1);
                if next <= last {
                    others.add(self.id, next, last, kind);
                }
                let Some(after) = found.and_then(|offset| offset.checked_add(1)) else { break };
                next = after;
            }
        }
        let offset = self.acquired.first().map_or(-1, |range| range.first_offset);
        damage.map_or(Ok(()), |reason| {
            Err(ClientError::CorruptRecords { subject: self.partition.to_string(), offset, reason })
        })
    }

    fn decode_batch(
        &self,
        batch: &AnyBatch,
        check_crcs: bool,
        records: &mut Vec<ShareRecord>,
    ) -> Result<(), String> {
        if check_crcs {
            batch.verify_crc().map_err(|error| error.to_string())?;
        }
        let attributes = batch.header().as_batch().map(|header| header.attributes);
        if attributes.is_some_and(|attributes| attributes.is_control()) {
            return Ok(());
        }
        let mut all = batch.records(Limits::default()).map_err(|error| error.to_string())?;
        while let Some(record) = all.next().map_err(|error| error.to_string())? {
            let at = self.acquired.partition_point(|range| range.last_offset < record.offset.0);
            let Some(range) = self.acquired.get(at) else { break };
            if range.first_offset <= record.offset.0 {
                records.push(ShareRecord {
                    partition: self.partition.clone(),
                    offset: record.offset,
                    delivery_count: range.delivery_count,
                    timestamp: record.timestamp,
                    timestamp_type: attributes.map(|attributes| attributes.timestamp_type()),
                    key: record.key.map(<[u8]>::to_vec),
                    value: record.value.map(<[u8]>::to_vec),
                    headers: record
                        .headers
                        .iter()
                        .map(|it| (it.key.to_vec(), it.value.map(<[u8]>::to_vec)))
                        .collect(),
                    id: self.id,
                });
            }
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use record::{BatchBuilder, BatchOptions};
    use types::{PartitionIndex, Uuid};

    use super::*;

    /// The offsets of the records, and the acknowledgements, if a batch of five records is fetched with the offsets 1–2 and 4–7.
    fn decoded(change: impl FnOnce(&mut Vec<u8>)) -> (Vec<i64>, Vec<(i64, i64, i8)>, bool) {
        let mut batch = BatchBuilder::new(BatchOptions::default()).unwrap();
        (0..5).for_each(|_| _ = batch.append(0, None, Some(b"job"), &[]).unwrap());
        let mut bytes = batch.build().unwrap().unwrap().to_vec();
        change(&mut bytes);
        let range =
            |(first_offset, last_offset)| AcquiredRecords { first_offset, last_offset, ..Default::default() };
        let id = TopicIdPartition { topic_id: Uuid::ZERO, partition: PartitionIndex(0) };
        let fetched = Fetched {
            id,
            partition: TopicPartition::new("t", 0),
            batches: bytes.into(),
            acquired: [(1, 2), (4, 7)].map(range).into(),
        };
        let (mut records, mut others) = (Vec::new(), Acknowledgements::default());
        let is_whole = fetched.decode(true, &mut records, &mut others).is_ok();
        (records.iter().map(|record| record.offset.0).collect(), others.runs(&id), is_whole)
    }

    #[test]
    fn offsets_without_records_are_gaps_unless_a_batch_is_damaged() {
        assert_eq!(decoded(|_| {}), (vec![1, 2, 4], vec![(5, 7, GAP)], true));
        assert_eq!(decoded(|bytes| bytes[70] ^= 1), (vec![], vec![(1, 2, 2), (4, 7, 2)], false));
    }
}
