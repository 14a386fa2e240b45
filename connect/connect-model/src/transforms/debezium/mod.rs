//! Debezium's transforms of change events, and its rules for names.

mod dropped_fields;
mod expansion;
pub(super) mod logical_table;
pub(super) mod new_state;
pub(super) mod outbox;
mod references;
pub(super) mod zones;

use super::shape::values;
use super::{Created, keeping};
use crate::settings::{FromSetting, Key};
use crate::{Data, Schema};

/// `ReadToInsertEvent`.
pub(super) fn reads_as_inserts() -> Created {
    keeping(|record| {
        if let Some(schema) = envelope(&record.value).filter(|_| !record.value.value.is_null())
            && let Some((at, _)) = schema.field("op")
            && let operation = &mut values(&schema, &mut record.value.value)?[at]
            && operation.as_str() == Some("r")
        {
            *operation = "c".into();
        }
        Ok(())
    })
}

/// The schema of `data`, if it is that of a change event. Heartbeats and the records about transactions have others.
fn envelope(data: &Data) -> Option<Schema> {
    data.schema
        .as_ref()
        .filter(|schema| schema.name().is_some_and(|name| name.ends_with(".Envelope")))
        .cloned()
}

/// How names are made valid for Avro: `schema.name.adjustment.mode` and `field.name.adjustment.mode`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum NameAdjustment {
    /// Names stay.
    None,
    /// An invalid character becomes `_`.
    Avro,
    /// An invalid character, and `_` itself, becomes an escape such as `_u002d`.
    AvroUnicode,
}

impl NameAdjustment {
    /// The definition of such a setting.
    pub const fn key(name: &'static str) -> Key {
        Key::string(name, "How characters that Avro rejects in names are replaced.")
            .default("none")
            .one_of(&["none", "avro", "avro_unicode"])
    }

    /// The name of a schema, which may contain dots.
    pub fn schema_name(self, name: &str) -> String {
        self.adjusted(name, b"0123456789.")
    }

    /// The name of a field.
    pub fn field_name(self, name: &str) -> String {
        self.adjusted(name, b"0123456789")
    }

    fn adjusted(self, name: &str, valid_after_first: &[u8]) -> String {
        if self == Self::None {
            return name.to_owned();
        }
        let mut result = String::new();
        for (index, unit) in name.encode_utf16().enumerate() {
            match u8::try_from(unit) {
                Ok(byte) if byte.is_ascii_alphabetic() || index > 0 && valid_after_first.contains(&byte) => {
                    result.push(byte.into())
                }
                Ok(byte) if self == Self::Avro && byte.is_ascii_digit() => result.extend(['_', byte.into()]),
                _ if self == Self::Avro => result.push('_'),
                Ok(byte) => result += &format!("_u00{byte:x}"),
                Err(_) => result += &format!("_u{unit:x}"),
            }
        }
        result
    }
}

impl FromSetting for NameAdjustment {
    fn from_setting(text: &str) -> Result<Self, String> {
        match text {
            "none" => Ok(Self::None),
            "avro" => Ok(Self::Avro),
            "avro_unicode" => Ok(Self::AvroUnicode),
            _ => Err("must be one of: none, avro, avro_unicode".into()),
        }
    }
}
