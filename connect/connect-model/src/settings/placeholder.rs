//! Debezium's placeholder for a large value that an update has not changed. A source writes it, pipes pass it on, and sinks keep the
//! stored value.

use std::sync::LazyLock;

use base64::prelude::{BASE64_STANDARD, Engine};
use bytes::Bytes;
use md5::{Digest, Md5};

use super::{FromSetting, Key, Problems, Settings};
use crate::java::uuid_text;
use crate::{Text, Value};

static DEFAULT: LazyLock<Placeholder> =
    LazyLock::new(|| Placeholder::new(b"__debezium_unavailable_value".to_vec()));

/// The placeholder, in the forms that it has in columns of different types.
#[derive(Clone, PartialEq, Eq)]
pub struct Placeholder {
    /// In binary columns. An array of numbers has one for each byte.
    pub bytes: Bytes,
    /// In strings. A map has it as its only key and value.
    pub text: Text,
    /// In UUIDs.
    pub uuid: Text,
    /// That map as JSON.
    json: Text,
    /// The bytes in JSON without a schema.
    base64: Text,
}

impl Placeholder {
    /// The name of the setting.
    pub const KEY: &str = "unavailable.value.placeholder";

    /// The definition of the setting for those who read change events.
    pub const READER_KEY: Key = Key::string(
        Self::KEY,
        "The value of this setting in the source connector, if it has one. Debezium's default placeholder is always recognized.",
    );

    /// The placeholder in the settings, or Debezium's default.
    ///
    /// # Errors
    /// The digits after `hex:` are invalid.
    pub fn read(settings: &Settings) -> Result<Self, Problems> {
        settings.text(Self::KEY).map_or_else(
            || Ok(DEFAULT.clone()),
            |text| Self::from_setting(text).map_err(|reason| Problems::of(Self::KEY, reason)),
        )
    }

    /// Whether a value is this placeholder, or Debezium's default.
    pub fn matches(&self, value: &Value) -> bool {
        self.has_form(value) || DEFAULT.has_form(value)
    }

    fn new(bytes: Vec<u8>) -> Self {
        let text = String::from_utf8_lossy(&bytes);
        Self {
            json: serde_json::json!({ &*text: text }).to_string().into(),
            text: text.into(),
            uuid: uuid_text(Md5::digest(&bytes).into(), 3).into(),
            base64: BASE64_STANDARD.encode(&bytes).into(),
            bytes: bytes.into(),
        }
    }

    fn has_form(&self, value: &Value) -> bool {
        let number = |item: &Value| match *item {
            Value::Float32(number) => Some(number.into()),
            Value::Float64(number) => Some(number),
            _ => item.as_i64().map(|number| number as f64),
        };
        match value {
            Value::String(text) => [&self.text, &self.uuid, &self.json, &self.base64].contains(&text),
            Value::Bytes(bytes) => *bytes == self.bytes,
            Value::Map(map) => map.len() == 1 && map.get(&self.text).is_some_and(|it| self.has_form(it)),
            Value::Array(items) => {
                matches!(&items[..], [only] if self.has_form(only))
                    || items.iter().map(number).eq(self.bytes.iter().map(|it| Some(it.cast_signed().into())))
            }
            _ => false,
        }
    }
}

impl FromSetting for Placeholder {
    fn from_setting(text: &str) -> Result<Self, String> {
        let bytes = text.strip_prefix("hex:").map_or(Ok(text.into()), hex::decode);
        bytes.map(Self::new).map_err(|_| "needs pairs of hexadecimal digits after hex:".into())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::Map;

    #[test]
    fn each_form_of_the_configured_and_of_the_default_placeholder_is_recognized() {
        let own = Placeholder::from_setting("hex:6f6b").unwrap();
        let map = |value: &str| Value::from(Map::from_iter([("ok", Value::from(value))]));
        for value in [
            "ok".into(),
            "b2s=".into(),
            r#"{"ok":"ok"}"#.into(),
            Bytes::from("ok").into(),
            map("ok"),
            Value::Array(vec!["ok".into()]),
            Value::Array(vec![Value::Int32(111), Value::Float64(107.0)]),
            "__debezium_unavailable_value".into(),
            "b68a35a7-17ad-35b3-af2a-ae46edb4545a".into(),
        ] {
            assert!(own.matches(&value), "{value:?}");
        }
        for value in ["okay".into(), map("secret"), Value::Array(Vec::new()), Value::Null] {
            assert!(!own.matches(&value), "{value:?}");
        }
    }
}
