//! The offsets of sources: `["CONNECTOR",{partition}]` and `{offset}`.
//!
//! Java looks an offset up by the bytes of its key, so the order of a partition's entries counts. It is that of a `HashMap`, as in
//! Debezium and MirrorMaker. Entries with the same place in the hash table keep their order, so a connector lists them in the order
//! in which Java's connector puts them.

use super::plain_json;
use crate::converters::JsonFormat;
use crate::error::{DataError, Outcome, fail};
use crate::{Map, Text, Type, Value};

/// The key for a partition of a source. Kafka allows the partition null.
///
/// # Errors
/// A key of the map is not a string, or a value is an array, a map or a struct.
pub fn encode_key(connector: &str, partition: Option<&Map>) -> Result<Vec<u8>, DataError> {
    Ok(plain_json(&Value::Array(vec![connector.into(), partition.map(ordered).transpose()?.into()])))
}

/// The value for an offset. A tombstone removes an offset.
///
/// # Errors
/// Those of [`encode_key`].
pub fn encode_value(offset: &Map) -> Result<Vec<u8>, DataError> {
    Ok(plain_json(&ordered(offset)?.into()))
}

/// The connector and the partition. To remove an offset, use the bytes that were read: their order can be another.
///
/// # Errors
/// The bytes are not such a key.
pub fn decode_key(bytes: &[u8]) -> Result<(Text, Option<Map>), DataError> {
    if let Value::Array(parts) = JsonFormat::default().read(None, bytes)?
        && let Ok([Value::String(connector), partition]) = <[Value; 2]>::try_from(parts)
    {
        return Ok((connector, map_or_null(partition)?));
    }
    fail("the key of an offset must be an array of a connector and a partition")
}

/// The offset; `None` if it was removed. All integers are int64.
///
/// # Errors
/// The bytes are neither an object nor null.
pub fn decode_value(bytes: Option<&[u8]>) -> Result<Option<Map>, DataError> {
    bytes.map_or(Ok(None), |bytes| map_or_null(JsonFormat::default().read(None, bytes)?))
}

fn ordered(map: &Map) -> Outcome<Map> {
    let is_nested = |value: &Value| matches!(value.kind(), Some(Type::Array | Type::Map | Type::Struct));
    if map.iter().any(|(key, value)| key.as_str().is_none() || is_nested(value)) {
        return fail("partitions and offsets must have strings as keys, and no nested values");
    }
    Ok(map.clone().in_java_order())
}

fn map_or_null(value: Value) -> Outcome<Option<Map>> {
    match value {
        Value::Null => Ok(None),
        Value::Map(map) => Ok(Some(map)),
        other => fail(format!("a partition or an offset must be an object, not {}", other.type_name())),
    }
}
