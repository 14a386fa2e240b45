//! A dead letter: a record whose headers name the one that a group has given up. Any producer may have written it.

use operations::log_reader::Record;
use types::TopicPartition;

use super::letter_set::LetterRange;

/// The length of the longest name of a topic.
pub(super) const TOPIC_LENGTH_MAX: usize = 249;
/// A sink writes this header in place of `offset` if the record is too large for a copy.
const OMITTED_OFFSET: &str = "omitted.offset";

/// Who writes letters.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Writer {
    Broker,
    Sink,
}

impl Writer {
    /// The beginning of the names of its headers.
    fn prefix(self) -> &'static [u8] {
        match self {
            Self::Broker => b"__dlq.errors.",
            Self::Sink => b"__connect.errors.",
        }
    }
}

#[derive(Clone, Debug)]
pub(super) struct Letter {
    /// In the topic of dead letters.
    pub(super) partition: i32,
    pub(super) record: Record,
    pub(super) writer: Writer,
}

impl Letter {
    pub(super) fn name(&self) -> LetterRange {
        LetterRange { partition: self.partition, first: self.record.offset, last: self.record.offset }
    }

    /// The last header with the writer's prefix and this name, if it is text. Kafka may leave out `delivery.count` and `message`.
    pub(super) fn header(&self, name: &str) -> Option<&str> {
        let is_named = |key: &[u8]| key.strip_prefix(self.writer.prefix()) == Some(name.as_bytes());
        let (_, value) = self.record.headers.iter().rfind(|(key, _)| is_named(key))?;
        str::from_utf8(value.as_deref()?).ok()
    }

    /// The partition and the offset of the original; `None` if the letter is malformed.
    pub(super) fn origin(&self) -> Option<(TopicPartition, i64)> {
        let is_name = |name: &&str| {
            (1..=TOPIC_LENGTH_MAX).contains(&name.len())
                && name.bytes().all(|it| it.is_ascii_alphanumeric() || b"._-".contains(&it))
        };
        let index: i32 = self.header("partition")?.parse().ok().filter(|index| *index >= 0)?;
        let offset = self.header("offset").or_else(|| self.header(OMITTED_OFFSET))?;
        let offset = offset.parse().ok().filter(|offset| *offset >= 0)?;
        Some((TopicPartition::new(self.header("topic").filter(is_name)?, index), offset))
    }

    /// The original, as far as the letter has it. A broker keeps the headers only in a default topic.
    pub(super) fn copy(&self) -> Record {
        let mut copy = self.record.clone();
        copy.headers.retain(|(key, _)| !key.starts_with(self.writer.prefix()));
        copy
    }

    /// Whether it has the key and the value of the original.
    pub(super) fn has_copy(&self) -> bool {
        match self.writer {
            Writer::Sink => self.header("offset").is_some() || self.header(OMITTED_OFFSET).is_none(),
            Writer::Broker => self.record.key.is_some() || self.record.value.is_some(),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn origin(values: &[&[u8]]) -> Option<(TopicPartition, i64)> {
        let names = ["topic", "partition", "offset"].map(|name| format!("__dlq.errors.{name}").into_bytes());
        let headers = names.into_iter().zip(values.iter().map(|value| Some(value.to_vec()))).collect();
        Letter { partition: 0, writer: Writer::Broker, record: Record { headers, ..Record::default() } }
            .origin()
    }

    #[test]
    fn a_sink_can_name_a_record_without_copying_it() {
        let headers = [("topic", "jobs"), ("partition", "1"), (OMITTED_OFFSET, "7")]
            .map(|(name, value)| (format!("__connect.errors.{name}").into_bytes(), Some(Vec::from(value))));
        let record = Record { headers: headers.into(), ..Record::default() };
        let letter = Letter { partition: 0, writer: Writer::Sink, record };
        assert_eq!((letter.origin(), letter.has_copy()), (Some((TopicPartition::new("jobs", 1), 7)), false));
    }

    #[test]
    fn only_a_topic_a_partition_and_an_offset_name_a_record() {
        assert_eq!(origin(&[b"jobs", b"1", b"7"]), Some((TopicPartition::new("jobs", 1), 7)));
        assert_eq!(origin(&[b"jobs", b"1"]), None);
        assert_eq!(origin(&[b"jobs", b"-1", b"7"]), None);
        assert_eq!(origin(&[b"jobs", b"1", b"-1"]), None);
        for topic in [&b""[..], b"\xff", b"\x1b[2J", &[b'a'; 250]] {
            assert_eq!(origin(&[topic, b"1", b"7"]), None);
        }
    }
}
