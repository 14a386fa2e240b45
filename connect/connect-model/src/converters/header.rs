//! `SimpleHeaderConverter`: text whose type is inferred. A header gets a type only if writing the value gives the same text again;
//! Kafka reads `007` as 7, and `12:30` as 12.

use std::io::Write;

use bytes::Bytes;
use smol_str::ToSmolStr;

use super::{Converter, numbers};
use crate::data::text::ISO;
use crate::error::Outcome;
use crate::java::{DAY_MS, trim};
use crate::json::DEPTH_MAX;
use crate::{Data, Decimal, Logical, Map, Schema, Type, Value};

pub(super) struct SimpleHeader;

impl Converter for SimpleHeader {
    fn write<'a>(&mut self, data: &'a Data, buffer: &'a mut Vec<u8>) -> Outcome<Option<&'a [u8]>> {
        Ok(match &data.value {
            Value::Null => None,
            Value::String(text) => Some(text.as_bytes()),
            _ => {
                buffer.clear();
                write!(buffer, "{}", data.as_header()).expect("a vector grows");
                Some(buffer)
            }
        })
    }

    fn read(&mut self, bytes: Option<&Bytes>) -> Outcome<Data> {
        let Some(bytes) = bytes else { return Ok(Data::default()) };
        Ok(str::from_utf8(bytes).map_or_else(|_| Data::new(Type::Bytes, bytes.clone()), infer))
    }
}

/// The value that a text looks like, or the text itself.
pub(crate) fn infer(text: &str) -> Data {
    let is_faithful = |data: &Data| !data.value.is_null() && data.as_header().to_smolstr() == text;
    Reader(text).value(0).filter(is_faithful).unwrap_or_else(|| Data::new(Type::String, text))
}

/// The text that has not been read.
struct Reader<'a>(&'a str);

impl Reader<'_> {
    fn take(&mut self, token: char) -> bool {
        self.0 = self.0.trim_ascii_start();
        self.0.strip_prefix(token).map(|rest| self.0 = rest).is_some()
    }

    fn value(&mut self, depth: usize) -> Option<Data> {
        match depth {
            DEPTH_MAX.. => None,
            _ if self.take('[') => self.array(depth + 1),
            _ if self.take('{') => self.map(depth + 1),
            1.. if self.take('"') => self.quoted(),
            _ => self.word(),
        }
    }

    fn array(&mut self, depth: usize) -> Option<Data> {
        let mut items = Vec::new();
        while !self.take(']') {
            items.push(self.value(depth)?);
            (self.take(',') || self.0.starts_with(']')).then_some(())?;
        }
        let (schema, values) = unified(items)?;
        Some(Data::new(schema.map_or_else(|| Type::Array.into(), Schema::array), Value::Array(values)))
    }

    fn map(&mut self, depth: usize) -> Option<Data> {
        let (mut keys, mut values) = (Vec::new(), Vec::new());
        while !self.take('}') {
            // With maps as keys, the search for repeated keys would read the same parts at every level.
            let is_simple = |key: &Data| !matches!(key.value, Value::Null | Value::Array(_) | Value::Map(_));
            keys.push(self.value(depth).filter(|key| is_simple(key) && self.take(':'))?);
            values.push(self.value(depth)?);
            self.take(',');
        }
        let ((key_schema, keys), (value_schema, values)) = (unified(keys)?, unified(values)?);
        let schema = Schema::partial_map(key_schema, value_schema);
        Some(Data::new(schema, keys.into_iter().zip(values).collect::<Map>()))
    }

    /// As in Kafka, backslashes stay in the string.
    fn quoted(&mut self) -> Option<Data> {
        let mut is_escaped = false;
        let (text, rest) = self.0.split_once(|letter| {
            let is_end = letter == '"' && !is_escaped;
            is_escaped = letter == '\\' && !is_escaped;
            is_end
        })?;
        self.0 = rest;
        Some(temporal(text).unwrap_or_else(|| Data::new(Type::String, text)))
    }

    fn word(&mut self) -> Option<Data> {
        for (start, rest) in [24, 13, 10].into_iter().filter_map(|length| self.0.split_at_checked(length)) {
            if let Some(data) = temporal(start) {
                self.0 = rest;
                return Some(data);
            }
        }
        let (word, rest) = self.0.split_at(self.0.find([',', ':', ']', '}']).unwrap_or(self.0.len()));
        self.0 = rest;
        match trim(word) {
            "null" => Some(Data::default()),
            word @ ("true" | "false") => Some(Data::new(Type::Boolean, word == "true")),
            word if word.starts_with('.') || word.len() > 1000 => None,
            word => number(word),
        }
    }
}

fn temporal(text: &str) -> Option<Data> {
    let [time, date, timestamp] = &*ISO;
    let exact = |format: &crate::java::DateFormat| format.parse(text).filter(|ms| format.format(*ms) == text);
    match (text.len(), text.as_bytes()) {
        (13, [.., b'Z']) => exact(time).map(|ms| Data::new(Logical::Time, Value::Time(ms as i32))),
        (10, [.., b'-', _, _]) => {
            exact(date).map(|ms| Data::new(Logical::Date, Value::Date((ms / DAY_MS) as i32)))
        }
        (24, [.., b'Z']) => exact(timestamp).map(|ms| Data::new(Logical::Timestamp, Value::Timestamp(ms))),
        _ => None,
    }
}

/// The narrowest integer, a decimal for a larger one, or a float64.
fn number(text: &str) -> Option<Data> {
    if !numbers::is_integer(text) {
        return text.parse::<f64>().ok().filter(|it| it.is_finite()).map(|it| Data::new(Type::Float64, it));
    }
    let narrowest = Type::PRIMITIVES[..4]
        .iter()
        .find_map(|kind| Value::parse_number(text, *kind).map(|value| Data::new(*kind, value)));
    narrowest.or_else(|| Decimal::parse(text).map(|number| Data::new(Logical::Decimal { scale: 0 }, number)))
}

/// The schema that all items share, if there is one, and their values; numbers get the widest type. Kafka refuses null among items
/// that share a schema.
fn unified(items: Vec<Data>) -> Option<(Option<Schema>, Vec<Value>)> {
    let is_number =
        |schema: &Schema| Type::PRIMITIVES[..6].contains(&schema.kind()) && schema.logical().is_none();
    let mut schemas = items.iter().filter_map(|item| item.schema.as_ref());
    let widest = schemas.clone().max_by_key(|schema| schema.kind() as u8);
    let shared = widest
        .filter(|widest| schemas.all(|schema| schema == *widest || is_number(schema) && is_number(widest)))
        .cloned();
    let values = items.into_iter().map(|item| match &shared {
        Some(_) if item.value.is_null() => None,
        Some(schema) if is_number(schema) => item.value.to_number(schema.kind()),
        _ => Some(item.value),
    });
    let values = values.collect::<Option<_>>()?;
    Some((shared, values))
}
