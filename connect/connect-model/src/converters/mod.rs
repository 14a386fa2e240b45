//! Kafka's converters between data and the bytes of keys, values and headers.

mod binary;
mod delegating;
mod header;
mod json;
mod string;

use bytes::Bytes;
pub use json::{Decimals, JsonFormat};

pub(crate) use self::header::infer;
pub(crate) use self::json::numbers;
use crate::settings::{Config, Plugin, Problems, below};
use crate::{Data, DataError, Type};

/// A converter. Each task has its own, because a converter remembers schemas.
pub trait Converter: Send {
    /// The bytes of `data`; `None` for a null key, value or header. They are a part of `data`, or replace the content of `buffer`.
    ///
    /// # Errors
    /// The value does not fit its schema, or the format has no such type.
    fn write<'a>(&mut self, data: &'a Data, buffer: &'a mut Vec<u8>) -> Result<Option<&'a [u8]>, DataError>;

    /// The data in `bytes`.
    ///
    /// # Errors
    /// The bytes do not have the format.
    fn read(&mut self, bytes: Option<&Bytes>) -> Result<Data, DataError>;
}

/// The part of a record that a converter is for.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[allow(missing_docs, reason = "the names say it")]
pub enum Role {
    Key,
    Value,
    Header,
}

impl Role {
    /// The key that names the class.
    pub fn key(self) -> &'static str {
        ["key.converter", "value.converter", "header.converter"][self as usize]
    }

    /// The converters that can have this role.
    pub fn plugins(self) -> &'static [Plugin<Box<dyn Converter>>] {
        if self == Self::Header { CONVERTERS } else { &CONVERTERS[1..] }
    }
}

/// The converter that `config` names. Pass the connector's settings if they have [`Role::key`], and otherwise the worker's.
///
/// # Errors
/// The class is missing or unknown, or its settings are invalid.
pub fn build(role: Role, config: &Config) -> Result<Box<dyn Converter>, Problems> {
    let plugin = Plugin::find(role.plugins(), config, role.key())?;
    let prefix = format!("{}.", role.key());
    let mut own = below(config, &prefix);
    // Kafka's example files have this key, and people keep it when they change the class.
    // Both values pass: true is its default, and false describes these classes.
    if !plugin.keys.iter().any(|key| key.name == "schemas.enable") {
        own.remove("schemas.enable");
    }
    plugin.build(&own).map_err(|problems| problems.prefixed(&prefix))
}

macro_rules! binary {
    ($name:literal, $kind:ident, $summary:literal) => {
        Plugin {
            class: concat!("org.apache.kafka.connect.converters.", $name, "Converter"),
            summary: $summary,
            keys: &[],
            create: |_| Ok(binary::create(Type::$kind)),
        }
    };
}

/// The first is only for headers, and the last is not Kafka's.
static CONVERTERS: &[Plugin<Box<dyn Converter>>] = &[
    Plugin {
        class: "org.apache.kafka.connect.storage.SimpleHeaderConverter",
        summary: "Headers as text. Reading infers numbers, booleans, times, arrays and maps where that preserves the text.",
        keys: &[],
        create: |_| Ok(Box::new(header::SimpleHeader)),
    },
    Plugin {
        class: "org.apache.kafka.connect.json.JsonConverter",
        summary: "JSON, with or without the schema in each record.",
        keys: json::KEYS,
        create: json::create,
    },
    Plugin {
        class: "org.apache.kafka.connect.storage.StringConverter",
        summary: "Text. Other values than strings are written as Java prints them.",
        keys: string::KEYS,
        create: string::create,
    },
    binary!("ByteArray", Bytes, "Bytes as they are."),
    binary!("Boolean", Boolean, "A boolean as the byte 0 or 1."),
    binary!("Short", Int16, "An int16 in 2 bytes, big-endian."),
    binary!("Integer", Int32, "An int32 in 4 bytes, big-endian."),
    binary!("Long", Int64, "An int64 in 8 bytes, big-endian."),
    binary!("Float", Float32, "A float32 in 4 bytes, big-endian."),
    binary!("Double", Float64, "A float64 in 8 bytes, big-endian."),
    Plugin {
        class: "io.debezium.converters.BinaryDataConverter",
        summary: "Bytes as they are, and other data by another converter.",
        keys: delegating::KEYS,
        create: delegating::create,
    },
];
