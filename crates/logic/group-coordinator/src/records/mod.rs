//! Records of `__consumer_offsets`: their types and formats.
//!
//! A key begins with its type, which Kafka calls the key's version; a value begins with its own version.

mod consumer_record;
#[cfg(test)]
mod golden_test;
mod group_metadata;
mod offset_commit;
mod record_type;
mod share_record;
mod streams_record;

pub(crate) use consumer_record::{ConsumerRecord, GroupEpoch};
pub(crate) use group_metadata::{
    GroupMetadata, LoadedMember, group_metadata_record, group_metadata_tombstone,
};
pub(crate) use offset_commit::{
    offset_commit_record, offset_commit_tombstone, read_offset_commit_key, read_offset_commit_value,
};
pub(crate) use record_type::{RecordType, group_of};
pub(crate) use share_record::ShareRecord;
pub(crate) use streams_record::StreamsRecord;

use bytes::Bytes;
use coordinator::MalformedRecord;
use protocol::{Message, Reader, Writer};

/// Reads `bytes` as a version and what follows it.
fn versioned<T>(
    kind: &'static str,
    bytes: &Bytes,
    decode: impl FnOnce(&mut Reader, i16) -> Result<T, protocol::DecodeError>,
) -> Result<T, MalformedRecord> {
    let mut reader = Reader::new(bytes.clone());
    let decoded = reader.i16().and_then(|version| decode(&mut reader, version));
    decoded.map_err(|error| MalformedRecord { kind, reason: error.to_string() })
}

/// Reads a value.
fn decode<V: Message>(value: &Bytes) -> Result<V, MalformedRecord> {
    versioned(V::NAME, value, |reader, version| V::decode(reader, version))
}

/// A value of version 0.
fn encode<V: Message>(value: &V) -> Bytes {
    let mut writer = Writer::new();
    writer.i16(0);
    value.encode(&mut writer, 0).expect("strings from requests are short enough for records");
    writer.into_bytes()
}

/// The key of the type `number` for a group, or for a part of it, such as a member.
fn encode_key(number: i16, group_id: &str, part: Option<&str>) -> Bytes {
    let mut key = Writer::new();
    key.i16(number);
    let written = std::iter::once(group_id).chain(part).try_for_each(|text| key.string(text, false, "Key"));
    written.expect("strings from requests are short enough for records");
    key.into_bytes()
}
