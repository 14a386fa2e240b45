//! How a key or a value names its schema, in the formats of Confluent's serializers.
//!
//! The id stands before the data, or in a header of the record. For Protobuf, the indexes of the message follow the id.
//! Serializers put numbers before the data and GUIDs into headers, but readers accept both forms in both places.

use crate::data::varint;

/// The header with the id of the key's schema.
pub const KEY_HEADER: &str = "__key_schema_id";

/// The header with the id of the value's schema.
pub const VALUE_HEADER: &str = "__value_schema_id";

/// More than a Protobuf schema has levels of messages.
const INDEXES_MAX: i64 = 128;

/// What identifies a schema in a registry.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum SchemaId {
    /// The id within a context: the byte 0, then four bytes, big-endian.
    Number(i32),
    /// The GUID: the byte 1, then these bytes.
    Guid([u8; 16]),
}

/// Why a key or a value names no schema or message.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum PayloadError {
    /// The first byte, which begins no id.
    #[error("no schema id: the first byte is {0}, not 0 or 1")]
    UnknownFormat(u8),
    /// The bytes end before the id does.
    #[error("no schema id: there are too few bytes")]
    TooShort,
    /// The indexes are cut off, negative or too many.
    #[error("the schema id is not followed by the indexes of a Protobuf message")]
    InvalidIndexes,
}

/// A key or a value whose id is read. What follows the id depends on the type of that schema.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Payload<'a> {
    /// The schema with which the data was written.
    pub id: SchemaId,
    rest_of_header: Option<&'a [u8]>,
    body: &'a [u8],
}

impl SchemaId {
    /// Appends the prefix of a payload, or the value of a header. `indexes` is empty unless the schema is Protobuf.
    pub fn write(self, indexes: &[i32], out: &mut Vec<u8>) {
        let (format, id): (u8, &[u8]) = match &self {
            Self::Number(number) => (0, &number.to_be_bytes()),
            Self::Guid(guid) => (1, guid),
        };
        out.push(format);
        out.extend_from_slice(id);
        match indexes {
            [] => {}
            [0] => out.push(0),
            _ => {
                varint::put(indexes.len() as i64, out);
                indexes.iter().for_each(|&index| varint::put(index.into(), out));
            }
        }
    }
}

impl<'a> Payload<'a> {
    /// Reads the id from `header`, which is the value of the record's last [`KEY_HEADER`] or [`VALUE_HEADER`], and without
    /// a header from the front of `bytes`.
    ///
    /// # Errors
    /// If there is no id in that place.
    pub fn read(header: Option<&'a [u8]>, bytes: &'a [u8]) -> Result<Self, PayloadError> {
        let found = match header.unwrap_or(bytes) {
            [] => None,
            [0, rest @ ..] => {
                rest.split_first_chunk().map(|(id, rest)| (SchemaId::Number(i32::from_be_bytes(*id)), rest))
            }
            [1, rest @ ..] => rest.split_first_chunk().map(|(id, rest)| (SchemaId::Guid(*id), rest)),
            [other, ..] => return Err(PayloadError::UnknownFormat(*other)),
        };
        let (id, rest) = found.ok_or(PayloadError::TooShort)?;
        Ok(match header {
            Some(_) => Self { id, rest_of_header: Some(rest), body: bytes },
            None => Self { id, rest_of_header: None, body: rest },
        })
    }

    /// The data, if the schema is Avro or JSON Schema.
    pub fn data(&self) -> &'a [u8] {
        self.body
    }

    /// The indexes and the data, if the schema is Protobuf. `[1, 0]` is the first message inside the file's second message.
    ///
    /// # Errors
    /// If no indexes follow the id.
    pub fn indexes_and_data(&self) -> Result<(Vec<i32>, &'a [u8]), PayloadError> {
        let Self { mut rest_of_header, mut body, .. } = *self;
        let indexes = take_indexes(rest_of_header.as_mut().unwrap_or(&mut body));
        Ok((indexes.ok_or(PayloadError::InvalidIndexes)?, body))
    }
}

fn take_indexes(rest: &mut &[u8]) -> Option<Vec<i32>> {
    match varint::take(rest)? {
        0 => Some(vec![0]),
        count @ 1..=INDEXES_MAX => {
            (0..count).map(|_| i32::try_from(varint::take(rest)?).ok().filter(|index| *index >= 0)).collect()
        }
        _ => None,
    }
}
