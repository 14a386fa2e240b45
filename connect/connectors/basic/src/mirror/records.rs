//! The bytes of MirrorMaker's offset syncs, checkpoints and heartbeats.

use std::collections::BTreeMap;

use bytes::{BufMut, Bytes};
use client::TopicPartition;
use client::consumer::RecordView;
use connect_model::topics::Encoded;
use connect_model::{Data, DataError, Record, Schema, Type};
use connector::Copies;
use connector::log::Table;

/// Checkpoints and heartbeats begin with it.
const VERSION: [u8; 2] = [0; 2];

/// What the offset syncs add up to, by the partition of the source.
#[derive(Default)]
pub(super) struct Syncs(pub(super) BTreeMap<TopicPartition, Copies>);

/// The offset of a group in the source, and where the group would continue in the copy.
#[derive(Clone, Debug, PartialEq)]
pub(super) struct Checkpoint {
    pub(super) original: i64,
    pub(super) copy: i64,
    pub(super) metadata: String,
}

/// By the group, and by the partition of the target.
#[derive(Clone, Default)]
pub(super) struct Checkpoints(pub(super) BTreeMap<String, BTreeMap<TopicPartition, Checkpoint>>);

pub(super) fn sync(partition: &TopicPartition, (original, copy): (i64, i64)) -> Encoded {
    let key = [&text(&partition.topic)[..], &partition.partition.0.to_be_bytes()].concat();
    Encoded { key, value: Some([original.to_be_bytes(), copy.to_be_bytes()].concat()) }
}

pub(super) fn checkpoint(
    topic: &str,
    group: &str,
    partition: &TopicPartition,
    checkpoint: &Checkpoint,
) -> Record {
    let Encoded { key, value } = sync(partition, (checkpoint.original, checkpoint.copy));
    record(
        topic,
        [text(group), key].concat(),
        [&VERSION[..], &value.unwrap_or_default(), &text(&checkpoint.metadata)].concat(),
    )
}

pub(super) fn heartbeat(topic: &str, [source, target]: [&str; 2], now_ms: i64) -> Record {
    record(topic, [text(source), text(target)].concat(), [&VERSION[..], &now_ms.to_be_bytes()].concat())
}

fn record(topic: &str, key: Vec<u8>, value: Vec<u8>) -> Record {
    let [key, value] =
        [key, value].map(|bytes| Data::new(Schema::from(Type::Bytes), Some(Bytes::from(bytes))));
    Record {
        topic: topic.into(),
        partition: Some(0),
        offset: None,
        timestamp_ms: None,
        key,
        value,
        headers: Vec::new(),
    }
}

fn text(text: &str) -> Vec<u8> {
    let (text, mut bytes) = (&text[..text.floor_char_boundary(i16::MAX as usize)], Vec::new());
    bytes.put_u16(text.len() as u16);
    bytes.put_slice(text.as_bytes());
    bytes
}

struct Fields<'a>(&'a [u8]);

impl<'a> Fields<'a> {
    fn array<const LENGTH: usize>(&mut self) -> Option<[u8; LENGTH]> {
        self.0.split_off(..LENGTH)?.try_into().ok()
    }

    fn text(&mut self) -> Option<&'a str> {
        let length = u16::from_be_bytes(self.array()?);
        str::from_utf8(self.0.split_off(..usize::from(length))?).ok()
    }

    fn partition(&mut self) -> Option<TopicPartition> {
        Some(TopicPartition::new(self.text()?, i32::from_be_bytes(self.array()?)))
    }

    fn offset(&mut self) -> Option<i64> {
        Some(i64::from_be_bytes(self.array()?)).filter(|offset| *offset >= 0)
    }
}

impl Table for Syncs {
    fn replay(&mut self, key: &[u8], record: &RecordView<'_>) -> Result<(), DataError> {
        let mut value = Fields(record.value.unwrap_or_default());
        let (partition, (original, copy)) = Fields(key)
            .partition()
            .zip(value.offset().zip(value.offset()))
            .ok_or_else(|| DataError::new("it is no offset sync"))?;
        self.0.entry(partition).or_default().add(original, copy);
        Ok(())
    }
}

impl Table for Checkpoints {
    fn replay(&mut self, key: &[u8], record: &RecordView<'_>) -> Result<(), DataError> {
        let mut read = || {
            let (mut key, mut value) = (Fields(key), Fields(record.value?.strip_prefix(&VERSION)?));
            let (group, partition) = (key.text()?, key.partition()?);
            let checkpoint = Checkpoint {
                original: value.offset()?,
                copy: value.offset()?,
                metadata: value.text()?.into(),
            };
            self.0.entry(group.into()).or_default().insert(partition, checkpoint);
            Some(())
        };
        read().ok_or_else(|| DataError::new("it is no checkpoint"))
    }
}
