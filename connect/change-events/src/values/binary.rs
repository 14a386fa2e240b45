//! Bytes, and their text.

use base64::prelude::{BASE64_STANDARD, BASE64_URL_SAFE, Engine};
use connect_model::{Type, Value};

use crate::choices;

choices! { Binary { Bytes = "bytes", Base64 = "base64", UrlSafe = "base64-url-safe", Hex = "hex" } }

impl Binary {
    pub fn stored_as(self) -> Type {
        if self == Self::Bytes { Type::Bytes } else { Type::String }
    }

    pub fn value(self, bytes: Vec<u8>) -> Value {
        match self {
            Self::Bytes => Value::Bytes(bytes.into()),
            Self::Base64 => BASE64_STANDARD.encode(bytes).into(),
            Self::UrlSafe => BASE64_URL_SAFE.encode(bytes).into(),
            Self::Hex => hex(&bytes).into(),
        }
    }
}

/// The UUID that gets the bits of its version and its variant, and takes the others from `bytes`.
pub fn uuid_text(mut bytes: [u8; 16], version: u8) -> String {
    (bytes[6], bytes[8]) = (bytes[6] & 0x0f | version << 4, bytes[8] & 0x3f | 0x80);
    [0..4, 4..6, 6..8, 8..10, 10..16].map(|part| hex(&bytes[part])).join("-")
}

pub fn of_hex(text: &str) -> Option<Vec<u8>> {
    let (pairs, []) = text.as_bytes().as_chunks() else { return None };
    let digit = |letter: u8| char::from(letter).to_digit(16);
    pairs.iter().map(|&[high, low]| Some((digit(high)? << 4 | digit(low)?) as u8)).collect()
}

pub fn hex(bytes: &[u8]) -> String {
    bytes
        .iter()
        .flat_map(|byte| [byte >> 4, byte & 15])
        .filter_map(|digit| char::from_digit(digit.into(), 16))
        .collect()
}
