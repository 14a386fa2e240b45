//! A record as JSON: what `milena consume --json` prints, and `milena produce --json` reads.
//!
//! Key, value and the values of headers are texts if they are UTF-8, else `key_base64`, `value_base64`; null is null. When read,
//! a key or value may also be an object, an array, a number or a boolean: its JSON text is sent, on one line. Headers may also be an
//! object.

use std::io::{self, Write};

use record::{HeaderRef, RecordView};
use serde::de::IgnoredAny;
use serde::{Deserialize, Serialize};
use terminal::output::suggest::{nearest, or_nearest};
use types::base64;

use crate::datetime;
use crate::json_parts::{each_field, on_one_line, take};

/// A record with its position.
#[derive(Debug, Serialize)]
pub struct JsonRecord {
    #[serde(skip_serializing_if = "Option::is_none")]
    topic: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    partition: Option<i32>,
    #[serde(skip_serializing_if = "Option::is_none")]
    offset: Option<i64>,
    /// Milliseconds since 1970.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) timestamp: Option<i64>,
    key: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    key_base64: Option<String>,
    value: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    value_base64: Option<String>,
    headers: Vec<JsonHeader>,
}

#[derive(Debug, Default, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
struct JsonHeader {
    key: String,
    value: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    value_base64: Option<String>,
}

/// A record that was read from JSON.
#[derive(Debug, Default, PartialEq, Eq)]
pub struct RecordToProduce {
    /// `None` is null.
    pub key: Option<Vec<u8>>,
    /// `None` is null.
    pub value: Option<Vec<u8>>,
    /// Their names and values.
    pub headers: Vec<(String, Option<Vec<u8>>)>,
    /// Milliseconds since 1970.
    pub timestamp: Option<i64>,
}

impl JsonRecord {
    /// A record without its topic and partition.
    pub fn of(record: &RecordView<'_>) -> Self {
        let (key, key_base64) = text_or_base64(record.key);
        let (value, value_base64) = text_or_base64(record.value);
        Self {
            topic: None,
            partition: None,
            offset: Some(record.offset.0),
            timestamp: Some(record.timestamp),
            key,
            key_base64,
            value,
            value_base64,
            headers: record.headers.iter().map(|header| json_header(&header)).collect(),
        }
    }
}

/// Writes a record and a line feed.
pub fn write(
    output: &mut impl Write,
    topic: &str,
    partition: i32,
    record: &RecordView<'_>,
) -> io::Result<()> {
    let line =
        JsonRecord { topic: Some(topic.to_owned()), partition: Some(partition), ..JsonRecord::of(record) };
    serde_json::to_writer(&mut *output, &line)?;
    output.write_all(b"\n")
}

/// Parses an object.
///
/// # Errors
/// Describes the error.
pub fn parse(text: &[u8]) -> Result<RecordToProduce, String> {
    let mut parts = Parts::default();
    each_field(text, |name, rest| match FIELDS.contains(&name) {
        true => parts.read(name, rest).map_err(|reason| format!("{name}: {reason}")),
        false => {
            let meant = or_nearest(nearest(name, FIELDS));
            Err(format!("unknown field `{name}`{meant}; if each object is a value, use --json-values"))
        }
    })?;
    let (key, value) = (parts.key.bytes("key")?, parts.value.bytes("value")?);
    Ok(RecordToProduce { key, value, headers: parts.headers, timestamp: parts.timestamp })
}

/// Whether an object is a record. An object without key, value or headers is a value itself; `{}` is a record without both.
pub(crate) fn is_record(text: &[u8]) -> bool {
    let (mut is_empty, mut has_content) = (true, false);
    // An object that cannot be read is no record either, which `parse` and `fields` report.
    let _ = each_field(text, |name, rest| {
        is_empty = false;
        has_content |= CONTENT.contains(&name);
        take::<IgnoredAny>(rest).map(|_| ())
    });
    is_empty || has_content
}

/// The fields of a record that have been read.
#[derive(Default)]
struct Parts {
    key: Field,
    value: Field,
    headers: Fields,
    timestamp: Option<i64>,
}

impl Parts {
    fn read(&mut self, name: &str, rest: &mut &[u8]) -> Result<(), String> {
        match name {
            "key" => self.key.plain = bytes_of(rest)?,
            "key_base64" => self.key.encoded = take(rest)?.0,
            "value" => self.value.plain = bytes_of(rest)?,
            "value_base64" => self.value.encoded = take(rest)?.0,
            "timestamp" if rest.trim_ascii_start().starts_with(b"\"") => {
                self.timestamp = Some(datetime::parse_ms(take::<String>(rest)?.0.trim())?);
            }
            "timestamp" => self.timestamp = take(rest)?.0,
            "headers" if rest.trim_ascii_start().starts_with(b"{") => {
                self.headers = fields(take::<IgnoredAny>(rest)?.1)?;
            }
            "headers" => {
                let headers = take::<Option<Vec<JsonHeader>>>(rest)?.0.unwrap_or_default();
                self.headers = headers.into_iter().map(JsonHeader::into_bytes).collect::<Result<_, _>>()?;
            }
            // The old position is ignored.
            _ => drop(take::<IgnoredAny>(rest)?),
        }
        Ok(())
    }
}

const FIELDS: [&str; 9] =
    ["key", "key_base64", "value", "value_base64", "headers", "timestamp", "topic", "partition", "offset"];

/// The fields that an object needs to be a record.
const CONTENT: [&str; 5] = ["key", "key_base64", "value", "value_base64", "headers"];

/// The fields of an object in order, each with the text or the JSON of its value; `None` for null.
pub(crate) type Fields = Vec<(String, Option<Vec<u8>>)>;

/// Reads an object of any fields.
///
/// # Errors
/// If it is not an object.
pub(crate) fn fields(text: &[u8]) -> Result<Fields, String> {
    let mut fields = Vec::with_capacity((text.len() / 8).min(32));
    each_field(text, |name, rest| {
        fields.push((name.to_owned(), bytes_of(rest)?));
        Ok(())
    })?;
    Ok(fields)
}

/// The bytes of a value: the content of a string, or the JSON text of any other value.
pub(crate) fn bytes_of(rest: &mut &[u8]) -> Result<Option<Vec<u8>>, String> {
    match rest.trim_ascii_start() {
        [b'"', ..] => Ok(Some(take::<String>(rest)?.0.into_bytes())),
        [b'n', ..] => take::<()>(rest).map(|_| None),
        _ => Ok(Some(on_one_line(take::<IgnoredAny>(rest)?.1))),
    }
}

/// A key or a value, as text or in Base64.
#[derive(Default)]
struct Field {
    plain: Option<Vec<u8>>,
    encoded: Option<String>,
}

impl Field {
    fn bytes(self, name: &str) -> Result<Option<Vec<u8>>, String> {
        match (self.plain, self.encoded) {
            (Some(_), Some(_)) => Err(format!("{name} and {name}_base64 exclude each other")),
            (plain, None) => Ok(plain),
            (None, Some(encoded)) => match base64::decode_data(&encoded) {
                Some(bytes) => Ok(Some(bytes)),
                None => Err(format!("{name}_base64 is not base64")),
            },
        }
    }
}

impl JsonHeader {
    fn into_bytes(self) -> Result<(String, Option<Vec<u8>>), String> {
        let value = Field { plain: self.value.map(String::into_bytes), encoded: self.value_base64 };
        Ok((self.key, value.bytes("value")?))
    }
}

fn json_header(header: &HeaderRef<'_>) -> JsonHeader {
    let (value, value_base64) = text_or_base64(header.value);
    JsonHeader { key: String::from_utf8_lossy(header.key).into_owned(), value, value_base64 }
}

fn text_or_base64(bytes: Option<&[u8]>) -> (Option<String>, Option<String>) {
    match bytes.map(|bytes| std::str::from_utf8(bytes).map_err(|_| bytes)) {
        None => (None, None),
        Some(Ok(text)) => (Some(text.to_owned()), None),
        Some(Err(bytes)) => (None, Some(base64::encode(bytes))),
    }
}

#[cfg(test)]
mod tests {
    use types::Offset;

    use super::*;

    #[test]
    fn printed_records_can_be_read_again() {
        let record = RecordView {
            offset: Offset(7),
            timestamp: 1000,
            key: Some(b"say \"k\""),
            value: Some(&[0xff, 0]),
            headers: Default::default(),
        };
        let mut line = Vec::new();
        write(&mut line, "t", 2, &record).expect("memory takes all");
        let expected = r#"{"topic":"t","partition":2,"offset":7,"timestamp":1000,"key":"say \"k\"","value":null,"value_base64":"/wA=","headers":[]}"#;
        assert_eq!(String::from_utf8(line.clone()).expect("text"), format!("{expected}\n"));
        let read = parse(&line).expect("JSON");
        assert_eq!((read.key.as_deref(), read.value.as_deref()), (record.key, record.value));
        assert_eq!((read.headers, read.timestamp), (Vec::new(), Some(1000)));
    }

    #[test]
    fn hard_texts_and_bytes_survive_printing_and_reading() {
        let texts = hard_values::texts().into_iter().map(String::into_bytes);
        let seeded = hard_values::seeded(1).take(100).map(|bits| bits.to_be_bytes().to_vec());
        for bytes in texts.chain(hard_values::bytes()).chain(seeded).map(Some).chain([None]) {
            let part = bytes.as_deref();
            let record = RecordView {
                offset: Offset(0),
                timestamp: 0,
                key: part,
                value: part,
                headers: Default::default(),
            };
            let mut line = Vec::new();
            write(&mut line, "t", 0, &record).unwrap();
            let read = parse(&line).unwrap();
            assert_eq!([read.key.as_deref(), read.value.as_deref()], [part; 2]);
        }
    }

    #[test]
    fn a_line_may_have_few_fields_but_no_unknown_ones() {
        assert_eq!(parse(b" { } "), Ok(RecordToProduce::default()));
        let read = parse(br#"{"value":"v","headers":[{"key":"h","value":"x"},{"key":"n"}]}"#).expect("JSON");
        let headers = [("h".to_owned(), Some(b"x".to_vec())), ("n".to_owned(), None)];
        assert_eq!(read.headers, headers);
        assert_eq!(parse(br#"{"headers":{"h":"x","n":null}}"#).expect("JSON").headers, headers);
        for wrong in [
            r#"{"vlaue":"v"}"#,
            "[]x",
            r#"{"value":"v","value_base64":"dg=="}"#,
            r#"{"key_base64":"!"}"#,
            "{",
            "",
            "{}x",
            r#"{"key":"k""#,
            r#"{"key":"k",}"#,
            r#"{"key":"k" "value":"v"}"#,
            r#"{"key" "k"}"#,
            r#"{"value":{"a":1}"#,
            r#"{"value":{"a":}}"#,
            r#"{"value":nil}"#,
            r#"{"timestamp":"now"}"#,
        ] {
            assert!(parse(wrong.as_bytes()).is_err(), "{wrong}");
        }
        let reason = |wrong: &str| parse(wrong.as_bytes()).expect_err("refused");
        assert_eq!(reason(r#"{"key":"k","value":{"n":NaN}}"#), "value: invalid JSON: expected value");
        assert!(reason(r#"{"timestamp":"now"}"#).starts_with("timestamp: expected a time such as "));
        let read = parse(br#"{"value":"v","timestamp":"1970-01-01T00:00:01Z"}"#).expect("JSON");
        assert_eq!(read.timestamp, Some(1000));
    }

    #[test]
    fn a_value_that_is_no_text_is_written_as_json_on_one_line() {
        let check = |json: &str, key: Option<&str>, value: Option<&str>| {
            let read = parse(json.as_bytes()).expect(json);
            let text = |bytes: Option<Vec<u8>>| bytes.map(|bytes| String::from_utf8(bytes).expect("text"));
            assert_eq!((text(read.key).as_deref(), text(read.value).as_deref()), (key, value), "{json}");
        };
        let value = "{\n  \"b\": 1.0,\n  \"a \\\" b\": [null]\n}";
        check(&format!("{{\"key\":7,\"value\":{value}}}"), Some("7"), Some(r#"{"b":1.0,"a \" b":[null]}"#));
        check(
            r#"{"key":true ,"value": 123456789012345678901234567890}"#,
            Some("true"),
            Some("123456789012345678901234567890"),
        );
        check(r#"{"key":null,"value":"a\nb"}"#, None, Some("a\nb"));
    }
}
