//! Records and offsets as JSON. Keys, values and headers have the form of `JsonConverter` with schemas.

use bytes::Bytes;
use connect_model::converters::{self, Converter, JsonFormat, Role};
use connect_model::topics::offsets::{decode_value, encode_value};
use connect_model::{Data, DataError, Header, Map, Record};
use connector::{Fault, Offsets, SinkRecord};
use serde::Serialize;
use types::Uuid;

use crate::json::{Part, Raw, Reader, array, breach, fields, object, optional, raw, required, written};
use crate::messages::Position;

/// The record of a source.
#[derive(Default)]
pub(crate) struct JsonRecord {
    topic: String,
    partition: Option<i32>,
    timestamp_ms: Option<i64>,
    key: Option<Raw>,
    value: Option<Raw>,
    headers: Vec<(String, Option<Raw>)>,
}

impl Part for JsonRecord {
    fn read(reader: &mut Reader<'_>) -> Result<Self, Fault> {
        let mut topic = None;
        let mut record = Self::default();
        fields(
            reader,
            [
                ("topic", &mut |it| it.text().map(|name| topic = Some(name))),
                ("partition", &mut |it| Part::read(it).map(|index| record.partition = index)),
                ("timestamp_ms", &mut |it| Part::read(it).map(|ms| record.timestamp_ms = ms)),
                ("key", &mut |it| optional(it, raw).map(|json| record.key = json)),
                ("value", &mut |it| optional(it, raw).map(|json| record.value = json)),
                ("headers", &mut |it| it.items(header).map(|all| record.headers = all)),
            ],
        )?;
        Ok(Self { topic: required("topic", topic)?.into(), ..record })
    }
}

fn header(reader: &mut Reader<'_>) -> Result<(String, Option<Raw>), Fault> {
    if reader.take("[")
        && let name = reader.text()?
        && reader.take(",")
        && let data = optional(reader, raw)?
        && reader.take("]")
    {
        return Ok((name.into(), data));
    }
    Err(breach("a header is an array of its name and its value"))
}

/// Where Kafka has the record of a sink.
#[derive(Serialize)]
struct Place {
    topic: String,
    topic_id: String,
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
            let bytes = text.map(Bytes::from);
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

    pub(crate) fn write(
        &mut self,
        SinkRecord { record, origin }: &SinkRecord,
        topic_id: Uuid,
    ) -> Result<Raw, DataError> {
        let mut buffer = Vec::new();
        let mut text = |data: &Data| {
            let json = if data.value.is_null() { None } else { self.0.write(data, &mut buffer)? };
            Ok::<_, DataError>(converted(json.unwrap_or(b"null")))
        };
        let key = text(&record.key)?;
        let value = text(&record.value)?;
        let headers =
            record.headers.iter().map(|header| Ok(array(&[written(&*header.name), text(&header.data)?])));
        let headers = headers.collect::<Result<Vec<_>, DataError>>()?;
        let place = Place {
            topic: origin.partition.topic.to_string(),
            topic_id: topic_id.to_string(),
            partition: origin.partition.partition.0,
            offset: origin.offset.0,
        };
        Ok(object(&[
            ("topic", &written(&*record.topic)),
            ("partition", &written(&record.partition)),
            ("timestamp_ms", &written(&record.timestamp_ms)),
            ("key", &key),
            ("value", &value),
            ("headers", &array(&headers)),
            ("origin", &written(&place)),
        ]))
    }
}

/// The offsets that exist.
pub(crate) fn positions(offsets: &Offsets) -> Vec<Position> {
    let text = |map: &Map| {
        let mut out = Vec::new();
        JsonFormat::default().write(None, &map.clone().into(), &mut out).expect("an offset has no structs");
        converted(&out)
    };
    let existing = offsets.iter().filter_map(|(partition, offset)| Some((partition, offset.as_ref()?)));
    existing
        .map(|(partition, offset)| Position { partition: text(partition), offset: text(offset) })
        .collect()
}

/// An offset that cannot be stored is refused here, before its records are written.
pub(crate) fn offsets(positions: &[Position]) -> Result<Offsets, DataError> {
    let map = |text: &Raw| {
        let map = decode_value(Some(text.as_bytes()))?;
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

fn converted(json: &[u8]) -> Raw {
    str::from_utf8(json).expect("the converter writes JSON").into()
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
        let record =
            Codec::new().read(Reader::whole(&format!("{{{members}}}"), Part::read).unwrap()).unwrap();
        assert_eq!(record.value.value.type_name(), "Decimal");
        let (partition, offset) = (TopicPartition::new("old", 2), Offset(3));
        let origin =
            Origin { partition, offset, timestamp_ms: None, key: None, value: None, headers: Vec::new() };
        let written = Codec::new().write(&SinkRecord { record, origin: origin.into() }, Uuid::ZERO).unwrap();
        assert_eq!(
            written,
            format!(
                r#"{{{members},"origin":{{"topic":"old","topic_id":"AAAAAAAAAAAAAAAAAAAAAA","partition":2,"offset":3}}}}"#
            )
        );
    }

    #[test]
    fn unusual_json_is_read_as_the_table_says() {
        crate::unusual::check("plug-ins", |document, member| {
            let read = |payload: &str| {
                let json = format!(r#"{{"topic":"t","value":{{"schema":null,"payload":{payload}}}}}"#);
                Some(Codec::new().read(Reader::whole(&json, Part::read).ok()?).ok()?.value.value)
            };
            let connect_model::Value::Map(members) = read(document)? else { return Some(false) };
            Some(members.get("a") == Some(&read(member).unwrap()))
        });
    }

    #[test]
    fn offsets_are_flat_objects() {
        let again = |text: &str| {
            let read = offsets(&Reader::new(text).items(Position::read).ok()?).ok()?;
            Some(Position::list(&positions(&read)))
        };
        let valid = r#"[{"partition":{"table":"a"},"offset":{"row":7}}]"#;
        assert_eq!(again(valid).unwrap(), valid);
        for text in hard_values::integers().iter().map(|digits| valid.replace('7', digits)) {
            assert!(again(&text).is_none_or(|read| read == text), "{text}");
        }
        assert_eq!(again(r#"[{"partition":{},"offset":null}]"#).unwrap(), "[]");
        for text in
            [&valid.replace('7', "[7]"), r#"[{"partition":null,"offset":{}}]"#, r#"[{"partition":{}}]"#]
        {
            assert_eq!(again(text), None, "{text}");
        }
    }
}
