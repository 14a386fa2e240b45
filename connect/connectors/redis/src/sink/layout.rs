//! The command for a record.

use connect_model::converters::{Decimals, JsonFormat};
use connect_model::{Data, DataError, Decimal, Nulls, Record, Schema, Value};

use crate::server::Words;

/// The setting, and the header that has precedence over it.
pub(super) const TTL: &str = "redis.key.ttl";
/// A script passes fewer than 8000 words to a command.
const FIELDS_MAX: usize = 3900;
const UNDELETABLE: &str = "a tombstone cannot delete from a stream or a time series: choose another redis.type, or drop tombstones \
                           with the transform Filter and the predicate RecordIsTombstone";

#[derive(Clone, Copy, Debug, PartialEq)]
pub(super) enum Command {
    Set,
    Hset,
    JsonSet,
    Del,
    Xadd,
    Lpush,
    Rpush,
    Sadd,
    Zadd,
    TsAdd,
}

pub(super) struct Layout {
    pub(super) command: Command,
    /// It can contain `${topic}`.
    pub(super) keyspace: String,
    pub(super) separator: String,
    /// 0 is for ever.
    pub(super) ttl_seconds: u32,
}

pub(super) struct Write {
    pub(super) verb: &'static str,
    pub(super) key: Vec<u8>,
    pub(super) arguments: Words,
    pub(super) ttl_seconds: u32,
}

impl Command {
    /// Whether all records of a topic go to one key.
    pub(super) fn is_for_collection(self) -> bool {
        !matches!(self, Self::Set | Self::Hset | Self::JsonSet | Self::Del)
    }
}

impl Layout {
    /// Fails for a record that Redis would reject, or would not store unchanged.
    pub(super) fn write(&self, record: &Record) -> Result<Write, DataError> {
        let (value, keyspace) = (&record.value, self.keyspace.replace("${topic}", &record.topic));
        let is_tombstone = value.value.is_null();
        let key = match self.command.is_for_collection() {
            true => keyspace.into_bytes(),
            false if keyspace.is_empty() => key_of(record)?,
            false => [(keyspace + &self.separator).into_bytes(), key_of(record)?].concat(),
        };
        let (verb, arguments) = match self.command {
            Command::Xadd | Command::TsAdd if is_tombstone => return Err(DataError::new(UNDELETABLE)),
            Command::Lpush | Command::Rpush if is_tombstone => ("LREM", vec!["0".into(), key_of(record)?]),
            Command::Sadd if is_tombstone => ("SREM", vec![key_of(record)?]),
            Command::Zadd if is_tombstone => ("ZREM", vec![key_of(record)?]),
            _ if is_tombstone => ("DEL", vec![]),
            Command::Del => ("DEL", vec![]),
            Command::Set => ("SET", vec![content(value)?]),
            Command::Hset => ("HSET", fields(value)?),
            Command::JsonSet => {
                let json = content(value)?;
                JsonFormat::default().read(None, &json)?;
                ("JSON.SET", vec!["$".into(), json])
            }
            Command::Xadd => ("XADD", ["*".into()].into_iter().chain(fields(value)?).collect()),
            Command::Lpush => ("LPUSH", vec![key_of(record)?]),
            Command::Rpush => ("RPUSH", vec![key_of(record)?]),
            Command::Sadd => ("SADD", vec![key_of(record)?]),
            Command::Zadd => ("ZADD", vec![number(value)?, key_of(record)?]),
            Command::TsAdd => {
                let time_ms = record.key.value.as_time_ms().or_else(|| parsed(&record.key));
                let time_ms =
                    time_ms.ok_or_else(|| DataError::new("the key must be a time in milliseconds"))?;
                (
                    "TS.ADD",
                    vec![time_ms.to_string().into(), number(value)?, "ON_DUPLICATE".into(), "LAST".into()],
                )
            }
        };
        let own_ttl =
            record.headers.iter().filter(|header| header.name == TTL).find_map(|header| parsed(&header.data));
        let ttl_seconds = own_ttl.filter(|seconds| *seconds > 0).unwrap_or(self.ttl_seconds);
        Ok(Write { verb, key, arguments: Words::of(arguments), ttl_seconds })
    }
}

fn key_of(Record { key, .. }: &Record) -> Result<Vec<u8>, DataError> {
    let text =
        Some(text(key.schema.as_ref(), &key.value)).filter(|text| !text.is_empty() && !key.value.is_null());
    text.ok_or_else(|| DataError::new("the key is null or empty"))
}

/// Strings and bytes as they are, and other values as JSON.
fn content(Data { schema, value }: &Data) -> Result<Vec<u8>, DataError> {
    if let Value::String(_) | Value::Bytes(_) = value {
        return Ok(text(None, value));
    }
    let mut json = Vec::new();
    JsonFormat { decimals: Decimals::Base64, nulls: Nulls::Keep }.write(schema.as_ref(), value, &mut json)?;
    Ok(json)
}

/// Names and values in turns. As in Java, null is empty in a struct, and `null` in a map.
fn fields(Data { schema, value }: &Data) -> Result<Vec<Vec<u8>>, DataError> {
    let words = match (value, schema.as_ref()) {
        (Value::Struct(values), Some(schema)) => {
            Vec::from_iter(schema.fields().iter().zip(values).flat_map(|(field, value)| {
                [
                    field.name().into(),
                    if value.is_null() { Vec::new() } else { text(Some(field.schema()), value) },
                ]
            }))
        }
        (Value::Map(map), schema) => {
            let (keys, items) = (schema.and_then(Schema::keys), schema.and_then(Schema::items));
            map.iter().flat_map(|(key, value)| [text(keys, key), text(items, value)]).collect()
        }
        _ => Vec::new(),
    };
    if words.is_empty() || words.len() > 2 * FIELDS_MAX {
        let found = value.type_name();
        return Err(DataError::new(format!(
            "the value ({found}) must have 1 to {FIELDS_MAX} fields; check value.converter and redis.type"
        )));
    }
    Ok(words)
}

/// Redis keeps a score or a sample as a double.
fn number(value: &Data) -> Result<Vec<u8>, DataError> {
    let given = parsed::<String>(value).unwrap_or_default();
    let kept = given.parse::<f64>().ok().filter(|number| number.is_finite());
    let kept = kept.ok_or_else(|| DataError::new("the value must be a finite number"))?.to_string();
    let is_rounded =
        |given: Decimal| Decimal::parse(&kept).and_then(|it| it.with_scale(given.scale())) != Some(given);
    if given != kept
        && !matches!(value.value, Value::Float64(_))
        && Decimal::parse(&given).is_some_and(is_rounded)
    {
        return Err(DataError::new(
            "the number has more digits than a double of Redis: round it in the producer, or choose another redis.type",
        ));
    }
    Ok(kept.into())
}

fn parsed<T: std::str::FromStr>(data: &Data) -> Option<T> {
    str::from_utf8(&text(data.schema.as_ref(), &data.value)).ok()?.parse().ok()
}

/// Bytes as they are, and other values as Java prints them.
fn text(schema: Option<&Schema>, value: &Value) -> Vec<u8> {
    match value {
        Value::Bytes(bytes) => bytes.to_vec(),
        _ => Data { schema: schema.cloned(), value: value.clone() }.to_string().into_bytes(),
    }
}

#[cfg(test)]
mod tests {
    use connect_model::{Field, Map, Type};

    use super::*;

    fn write(command: Command, key: impl Into<Value>, value: Data) -> Result<Write, DataError> {
        let layout = Layout { command, keyspace: "${topic}".into(), separator: ":".into(), ttl_seconds: 0 };
        layout.write(&Record { topic: "t".into(), key: Data::schemaless(key), value, ..Record::default() })
    }

    #[test]
    fn a_row_becomes_fields_or_json_and_a_number_a_sample() {
        let schema = Schema::structure([
            Field::new("a", Type::Int32),
            Field::new("b", Schema::from(Type::String).optional()),
        ]);
        let row = Data::new(schema.unwrap(), Value::Struct(vec![1.into(), Value::Null]));
        for (command, value, expected) in [
            (Command::Hset, row.clone(), "HSET t:7 a 1 b "),
            (Command::JsonSet, row, r#"JSON.SET t:7 $ {"a":1,"b":null}"#),
            (Command::JsonSet, Data::default(), "DEL t:7"),
            (Command::Sadd, Data::default(), "SREM t 7"),
            (Command::Zadd, Data::default(), "ZREM t 7"),
            (Command::Rpush, Data::default(), "LREM t 0 7"),
            (Command::TsAdd, Data::schemaless(1.5), "TS.ADD t 7 1.5 ON_DUPLICATE LAST"),
        ] {
            let write = write(command, 7, value).unwrap();
            let mut words = Words::of([write.verb.as_bytes(), &write.key]);
            words.append(&write.arguments);
            assert_eq!(words, Words::of(expected.split(' ')), "{expected}");
        }
    }

    #[test]
    fn hard_values_stay_as_they_are() {
        let texts =
            hard_values::texts().into_iter().map(|text| (Value::from(text.as_str()), text.into_bytes()));
        let bytes = hard_values::bytes().into_iter().map(|bytes| (Value::Bytes(bytes.clone().into()), bytes));
        let longs = hard_values::longs().into_iter().map(|long| (long.into(), long.to_string().into_bytes()));
        for (value, expected) in texts.chain(bytes).chain(longs) {
            assert_eq!(content(&Data::schemaless(value.clone())).unwrap(), expected);
            assert_eq!(fields(&Data::schemaless(Map::from_iter([("a", value)]))).unwrap()[1], expected);
        }
    }

    #[test]
    fn a_score_is_exact_or_rejected() {
        for double in
            hard_values::doubles().into_iter().chain(hard_values::seeded(1).take(500).map(f64::from_bits))
        {
            let score = number(&Data::schemaless(double)).ok();
            let bits = score.map(|text| str::from_utf8(&text).unwrap().parse::<f64>().unwrap().to_bits());
            assert_eq!(bits, double.is_finite().then_some(double.to_bits()));
        }
        assert_eq!(
            ["1.10", "9007199254740993"].map(|text| number(&Data::schemaless(text)).is_ok()),
            [true, false]
        );
    }

    #[test]
    fn a_time_keeps_its_milliseconds() {
        let written = |ms| {
            let value = Data::schemaless(Map::from_iter([("at", Value::Timestamp(ms))]));
            write(Command::Hset, Value::Timestamp(ms), value).unwrap()
        };
        let (one, other) = (written(1001), written(1002));
        assert!(one.key != other.key && one.arguments != other.arguments);
    }

    #[test]
    fn a_tombstone_that_cannot_delete_is_rejected() {
        for (command, key) in [(Command::Xadd, "k"), (Command::TsAdd, "7"), (Command::Sadd, "")] {
            assert!(write(command, key, Data::default()).is_err(), "{command:?}");
        }
    }

    #[test]
    fn what_redis_would_refuse_is_a_bad_record() {
        assert!(write(Command::Set, Value::Null, Data::schemaless("v")).is_err());
        assert!(write(Command::Hset, "k", Data::schemaless(Map::default())).is_err());
        for command in [Command::Xadd, Command::Zadd, Command::JsonSet, Command::TsAdd] {
            assert!(write(command, "k", Data::schemaless("NaN")).is_err(), "{command:?}");
        }
    }
}
