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
            Self::Hex => hex::encode(bytes).into(),
        }
    }
}
