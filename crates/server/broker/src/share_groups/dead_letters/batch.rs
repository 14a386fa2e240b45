//! Encodes dead letters.

use std::ops::Range;

use bytes::Bytes;
use record::{BatchBuilder, BatchOptions, BuildError, HEADER_SIZE, HeaderRef};
use share_coordinator::partition::{Cause, DeadLetters};
use types::TopicPartition;

use super::originals::Originals;

/// What the letters for adjacent records have in common.
pub(super) struct LetterBatch<'a> {
    pub(super) group_id: &'a str,
    pub(super) source: &'a TopicPartition,
    pub(super) letters: &'a DeadLetters,
    /// The size limit of a batch in the dead-letter topic.
    pub(super) bytes_max: usize,
}

impl LetterBatch<'_> {
    /// A batch with the letters for as many of `offsets` as fit, at least one. Also returns the first offset that the batch does not cover.
    pub(super) fn encode(
        &self,
        offsets: Range<i64>,
        originals: &Originals,
        now_ms: i64,
    ) -> Result<(Bytes, i64), BuildError> {
        let Self { group_id, source, letters, bytes_max } = *self;
        let mut end = offsets.end;
        let message = match letters.cause {
            Cause::Rejected => "Offset rejected by client.",
            Cause::DeliveryLimitReached => "Offset delivery count exceeded the threshold.",
        };
        let index = source.partition.to_string();
        let count = letters.delivery_count.to_string();
        let mut batch = BatchBuilder::new(BatchOptions::default())?;
        for offset in offsets {
            let number = offset.to_string();
            let headers = [
                ("__dlq.errors.topic", &*source.topic),
                ("__dlq.errors.partition", &index),
                ("__dlq.errors.offset", &number),
                ("__dlq.errors.group", group_id),
                ("__dlq.errors.delivery.count", &count),
                ("__dlq.errors.message", message),
            ]
            .map(|(key, value)| HeaderRef { key: key.as_bytes(), value: Some(value.as_bytes()) });
            let size = |key, value, headers: &[HeaderRef<'_>]| {
                BatchBuilder::record_size(0, batch.count(), key, value, headers)
            };
            let copy = originals.get(&offset).map(|original| {
                let own =
                    original.headers.iter().map(|it| HeaderRef { key: &it.key, value: it.value.as_deref() });
                (original.key.as_deref(), original.value.as_deref(), Vec::from_iter(own.chain(headers)))
            });
            // If a record is too large for the dead-letter topic, its dead letter has no copy.
            let (key, value, headers) = copy
                .filter(|(key, value, headers)| HEADER_SIZE + size(*key, *value, headers) <= bytes_max)
                .unwrap_or_else(|| (None, None, headers.to_vec()));
            if !batch.is_empty() && batch.uncompressed_size() + size(key, value, &headers) > bytes_max {
                end = offset;
                break;
            }
            batch.append(now_ms, key, value, &headers)?;
        }
        Ok((batch.build()?.unwrap_or_default(), end))
    }
}
