//! The log of a coordinator as an input.
//!
//! It is a sequence of records: a byte of choices (1: a tombstone), the key's length, the value's length in two bytes, key, value.

use bytes::Bytes;
use coordinator::CoordinatorRecord;
use types::Offset;

/// The whole records of an input, with their offsets and choices.
pub fn records(mut input: &[u8]) -> impl Iterator<Item = (Offset, u8, CoordinatorRecord)> {
    (0..).map_while(move |offset| {
        let (&[choices, key, high, low], rest) = input.split_first_chunk()?;
        let (key, rest) = rest.split_at_checked(key.into())?;
        let (value, rest) = rest.split_at_checked(u16::from_be_bytes([high, low]).into())?;
        input = rest;
        let value = (choices & 1 == 0).then(|| Bytes::copy_from_slice(value));
        Some((Offset(offset), choices, CoordinatorRecord { key: Bytes::copy_from_slice(key), value }))
    })
}

/// A record as a part of an input; `None` if it is too long for that.
pub fn encode(choices: u8, key: &[u8], value: Option<&[u8]>) -> Option<Vec<u8>> {
    let head = [choices | u8::from(value.is_none()), u8::try_from(key.len()).ok()?];
    let value = value.unwrap_or_default();
    Some([&head, &u16::try_from(value.len()).ok()?.to_be_bytes(), key, value].concat())
}
