//! Records and offsets as JSON. Keys, values and headers have the form of `JsonConverter` with schemas.

use bytes::Bytes;
use connect_model::converters::{self, Converter, JsonFormat, Role};
use connect_model::topics::offsets::{decode_value, encode_value};
use connect_model::{Data, DataError, Header, Map, Record};
use connector::{Offsets, SinkRecord};
use serde::{Deserialize, Serialize};

use crate::messages::{Position, Raw};

/// A record of either direction.
#[derive(Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct JsonRecord {
    topic: String,
    partition: Option<i32>,
    timestamp_ms: Option<i64>,
    key: Option<Raw>,
    value: Option<Raw>,
    #[serde(default)]
    headers: Vec<(String, Option<Raw>)>,
    #[serde(skip_deserializing)]
    origin: Place,
}

/// Where Kafka has the record of a sink.
#[derive(Default, Serialize)]
struct Place {
    topic: String,
    partition: i32,
    offset: i64,
}

/// It remembers the texts of schemas.
pub(crate) struct Codec(Box<dyn Converter>);

impl Codec {
    pub(crate) fn new() -> Self {
        let config =
            [("", "JsonConverter"), (".decimal.format", "NUMERIC"), (".replace.null.with.default", "false")];
        let config = config.map(|(key, value)| (format!("value.converter{key}"), value.to_owned()));
        Self(converters::build(Role::Value, &config.into()).expect("the settings are constant"))
    }

    pub(crate) fn read(&mut self, json: JsonRecord) -> Result<Record, DataError> {
        if json.partition.is_some_and(i32::is_negative) || json.timestamp_ms.is_some_and(i64::is_negative) {
            return Err(DataError::new("partition and timestamp_ms must not be negative"));
        }
        let mut data = |part: &str, text: Option<Raw>| {
            let bytes = text.map(|text| Bytes::from(Box::<str>::from(text).into_string()));
            // The converter's advice about its settings does not help here.
            let without_advice = |error: DataError| {
                DataError::new(error.to_string().split("; for plain JSON").next().unwrap_or_default())
            };
            self.0.read(bytes.as_ref()).map_err(|error| without_advice(error).in_field(part))
        };
        let (key, value) = (data("key", json.key)?, data("value", json.value)?);
        let headers = json
            .headers
            .into_iter()
            .map(|(name, text)| Ok(Header { name: name.into(), data: data("headers", text)? }));
        Ok(Record {
            topic: json.topic.into(),
            partition: json.partition,
            offset: None,
            timestamp_ms: json.timestamp_ms,
            key,
            value,
            headers: headers.collect::<Result<_, DataError>>()?,
        })
    }

    pub(crate) fn write(&mut self, SinkRecord { record, origin }: &SinkRecord) -> Result<Raw, DataError> {
        let mut buffer = Vec::new();
        let mut text = |data: &Data| {
            if data.value.is_null() {
                Ok(None)
            } else {
                self.0.write(data, &mut buffer).map(|json| json.map(raw))
            }
        };
        let (key, value) = (text(&record.key)?, text(&record.value)?);
        let headers = record.headers.iter().map(|header| Ok((header.name.to_string(), text(&header.data)?)));
        let json = JsonRecord {
            topic: record.topic.to_string(),
            partition: record.partition,
            timestamp_ms: record.timestamp_ms,
            key,
            value,
            headers: headers.collect::<Result<_, DataError>>()?,
            origin: Place {
                topic: origin.partition.topic.to_string(),
                partition: origin.partition.partition.0,
                offset: origin.offset.0,
            },
        };
        Ok(serde_json::value::to_raw_value(&json).expect("all names are strings"))
    }
}

/// The offsets that exist.
pub(crate) fn positions(offsets: &Offsets) -> Vec<Position> {
    let text = |map: &Map| {
        let mut out = Vec::new();
        JsonFormat::default().write(None, &map.clone().into(), &mut out).expect("an offset has no structs");
        raw(&out)
    };
    let existing = offsets.iter().filter_map(|(partition, offset)| Some((partition, offset.as_ref()?)));
    existing
        .map(|(partition, offset)| Position { partition: text(partition), offset: text(offset) })
        .collect()
}

/// An offset that cannot be stored is refused here, before its records are written.
pub(crate) fn offsets(positions: &[Position]) -> Result<Offsets, DataError> {
    let map = |text: &Raw| {
        let map = decode_value(Some(text.get().as_bytes()))?;
        map.map(|map| encode_value(&map).map(|_| map)).transpose()
    };
    let mut offsets = Offsets::default();
    for Position { partition, offset } in positions {
        offsets.set(
            map(partition)?.ok_or_else(|| DataError::new("a partition must be an object"))?,
            map(offset)?,
        );
    }
    Ok(offsets)
}

fn raw(json: &[u8]) -> Raw {
    serde_json::from_slice(json).expect("the converter writes JSON")
}

#[cfg(test)]
mod tests {
    use connector::Origin;
    use types::{Offset, TopicPartition};

    use super::*;

    #[test]
    fn a_record_keeps_its_types_and_digits() {
        let members = concat!(
            r#""topic":"new","partition":1,"timestamp_ms":5,"key":{"schema":null,"payload":[9007199254740993]},"#,
            r#""value":{"schema":{"type":"bytes","optional":false,"name":"org.apache.kafka.connect.data.Decimal","#,
            r#""parameters":{"scale":"2"}},"payload":12345678901234567890123.50},"headers":[["a",null]]"#
        );
        let record = Codec::new().read(serde_json::from_str(&format!("{{{members}}}")).unwrap()).unwrap();
        assert_eq!(record.value.value.type_name(), "Decimal");
        let (partition, offset) = (TopicPartition::new("old", 2), Offset(3));
        let origin =
            Origin { partition, offset, timestamp_ms: None, key: None, value: None, headers: Vec::new() };
        let written = Codec::new().write(&SinkRecord { record, origin: origin.into() }).unwrap();
        assert_eq!(
            written.get(),
            format!(r#"{{{members},"origin":{{"topic":"old","partition":2,"offset":3}}}}"#)
        );
    }

    #[test]
    fn offsets_are_flat_objects() {
        let again = |text: &str| {
            let read = offsets(&serde_json::from_str::<Vec<_>>(text).ok()?).ok()?;
            serde_json::to_string(&positions(&read)).ok()
        };
        let valid = r#"[{"partition":{"table":"a"},"offset":{"row":7}}]"#;
        assert_eq!(again(valid).unwrap(), valid);
        assert_eq!(again(r#"[{"partition":{},"offset":null}]"#).unwrap(), "[]");
        for text in
            [&valid.replace('7', "[7]"), r#"[{"partition":null,"offset":{}}]"#, r#"[{"partition":{}}]"#]
        {
            assert_eq!(again(text), None, "{text}");
        }
    }
}
