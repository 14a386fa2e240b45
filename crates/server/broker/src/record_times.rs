//! When records were written, and how a broker asks others for that: a tagged field in the requests and responses of ListOffsets (KIP-482).
//!
//! Apache Kafka skips fields that it does not know, and answers the rest. Its own fields have numbers from 0 on
//! (`docs/decisions/0013-a-private-api-for-why.md`).

use std::sync::Arc;

use protocol::TaggedFields;
use record::HEADER_SIZE;
use storage::{IoMode, ReadRequest, ReadUpTo};
use types::Offset;

use crate::partition::Partition;
use crate::tiered_storage::TieredStorage;

/// The number of the field.
const TAG: u32 = 22_000;

impl Partition {
    /// When the first visible record at this offset or later was written, according to its batch: milliseconds since 1970.
    /// `None` if there is none, or the log does not say. May wait for a disk, but not for remote storage: the time of a record in `tier`
    /// may be an estimate.
    pub fn written_ms(self: &Arc<Self>, offset: Offset, tier: Option<&TieredStorage>) -> Option<i64> {
        let offsets = self.log().offsets();
        let from = offset.max(offsets.log_start);
        let written_ms = if from < offsets.local_start {
            tier?.cold.written_ms(self, from)?
        } else if from >= offsets.high_watermark {
            return None;
        } else {
            // A pointer has the time of its batch.
            let request = ReadRequest {
                from,
                bytes_max: HEADER_SIZE,
                up_to: ReadUpTo::LogEnd,
                whole_first_batch: true,
            };
            Self::batch_time_ms(self.log().read_with(request, IoMode::Blocking).ok()?.region?)?
        };
        (written_ms >= 0).then_some(written_ms)
    }
}

/// Asks for the times of the records at these offsets.
pub fn question(offsets: impl IntoIterator<Item = Offset>) -> TaggedFields {
    field(offsets.into_iter().map(|offset| offset.0))
}

/// The offsets in a request; none if it does not ask.
pub fn asked(fields: &TaggedFields) -> Vec<Offset> {
    numbers(fields).into_iter().map(Offset).collect()
}

/// A time for each offset of the question, in their order: milliseconds since 1970; `None` if the log does not say.
pub fn answer(times_ms: impl IntoIterator<Item = Option<i64>>) -> TaggedFields {
    field(times_ms.into_iter().map(|time_ms| time_ms.unwrap_or(-1)))
}

/// The times in a response; none if the other broker does not know the question.
pub fn answered(fields: &TaggedFields) -> Vec<Option<i64>> {
    numbers(fields).into_iter().map(|time_ms| (time_ms >= 0).then_some(time_ms)).collect()
}

fn field(numbers: impl Iterator<Item = i64>) -> TaggedFields {
    let value: Vec<u8> = numbers.flat_map(i64::to_be_bytes).collect();
    if value.is_empty() { TaggedFields::default() } else { TaggedFields::of(TAG, &value) }
}

fn numbers(fields: &TaggedFields) -> Vec<i64> {
    let Some((_, value)) = fields.iter().find(|(tag, _)| *tag == TAG) else { return Vec::new() };
    value.as_chunks().0.iter().map(|bytes| i64::from_be_bytes(*bytes)).collect()
}

#[cfg(test)]
mod tests {
    use protocol::messages::list_offsets_request::{
        ListOffsetsPartition, ListOffsetsRequest, ListOffsetsTopic,
    };
    use protocol::{Reader, Writer};

    use super::*;

    #[test]
    fn a_question_survives_the_way_to_the_leader() {
        let offsets = [Offset(0), Offset(i64::MAX)];
        let partition =
            ListOffsetsPartition { unknown_tagged_fields: question(offsets), ..Default::default() };
        let topic = ListOffsetsTopic { partitions: vec![partition], ..Default::default() };
        let request = ListOffsetsRequest { topics: vec![topic], ..Default::default() };
        let mut writer = Writer::new();
        request.encode(&mut writer, ListOffsetsRequest::MAX_VERSION).expect("it has no other fields");
        let mut reader = Reader::new(writer.into_bytes());
        let read = ListOffsetsRequest::decode(&mut reader, ListOffsetsRequest::MAX_VERSION);
        let read = read.expect("it was encoded");
        assert_eq!(asked(&read.topics[0].partitions[0].unknown_tagged_fields), offsets);
    }

    #[test]
    fn what_the_log_does_not_say_is_unknown() {
        assert_eq!(answered(&answer([Some(7), None])), [Some(7), None]);
        assert_eq!(answered(&TaggedFields::default()), []);
        assert_eq!(question([]), TaggedFields::default());
    }

    #[test]
    fn other_fields_and_broken_ones_are_no_question() {
        assert_eq!(asked(&TaggedFields::of(0, &[0; 8])), []);
        assert_eq!(asked(&TaggedFields::of(TAG, &[0; 7])), []);
    }
}
