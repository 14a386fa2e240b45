//! Debezium's `BinaryDataConverter`, for an outbox with bytes. Its delegate writes the other records, such as heartbeats.

use bytes::Bytes;

use super::{CONVERTERS, Converter, binary};
use crate::settings::{Key, Plugin, Problems, Settings};
use crate::{Data, DataError, Type, Value};

const DELEGATE: &str = "delegate.converter.type";
const OF_DELEGATE: &str = "delegate.converter.type.";

pub(super) const KEYS: &[Key] = &[
    Key::string(DELEGATE, "One of Kafka's converters, for data that are no bytes."),
    Key::string(OF_DELEGATE, "Its settings."),
];

struct Delegating {
    bytes: Box<dyn Converter>,
    delegate: Option<Box<dyn Converter>>,
}

pub(super) fn create(settings: &Settings) -> Result<Box<dyn Converter>, Problems> {
    let build = |class| {
        let of_kafka = &CONVERTERS[1..CONVERTERS.len() - 1];
        let plugin = Plugin::find(of_kafka, &[(DELEGATE.into(), class)].into(), DELEGATE)?;
        plugin.build(&settings.family(OF_DELEGATE)).map_err(|problems| problems.prefixed(OF_DELEGATE))
    };
    let delegate = settings.optional(DELEGATE)?.map(build).transpose()?;
    Ok(Box::new(Delegating { bytes: binary::create(Type::Bytes), delegate }))
}

impl Converter for Delegating {
    fn write<'a>(&mut self, data: &'a Data, buffer: &'a mut Vec<u8>) -> Result<Option<&'a [u8]>, DataError> {
        let has_bytes = matches!(data.value, Value::Bytes(_) | Value::Null)
            && data.schema.as_ref().is_none_or(|schema| schema.kind() == Type::Bytes);
        match &mut self.delegate {
            Some(delegate) if !has_bytes => delegate.write(data, buffer),
            _ => self.bytes.write(data, buffer),
        }
    }

    fn read(&mut self, bytes: Option<&Bytes>) -> Result<Data, DataError> {
        self.bytes.read(bytes)
    }
}
