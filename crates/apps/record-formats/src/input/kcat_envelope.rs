//! Reads the JSON envelope in which `kcat -J` prints a record.

use std::fmt;

use serde::Deserialize;
use serde::de::{Deserializer, IgnoredAny, Visitor};

use crate::json_parts::{each_field, take};
use crate::record_json::{self, Fields, RecordToProduce};

/// The fields that tell where kcat has read the record. They are ignored.
const ORIGIN: [&str; 5] = ["topic", "partition", "offset", "tstype", "broker"];

/// Whether an object is an envelope. kcat prints `key` and `payload` even if they are null.
pub(super) fn is_envelope(object: &[u8]) -> bool {
    let (mut has_key, mut has_payload) = (false, false);
    // A syntax error is reported when the object is parsed.
    let _ = each_field(object, |name, rest| {
        has_key |= name == "key";
        has_payload |= name == "payload";
        take::<IgnoredAny>(rest).map(drop)
    });
    has_key && has_payload
}

/// Parses an envelope. The error names the field that is wrong.
pub(super) fn parse(object: &[u8]) -> Result<RecordToProduce, String> {
    let mut record = RecordToProduce::default();
    let mut read = |name: &str, rest: &mut &[u8]| {
        match name {
            "key" => record.key = bytes(rest)?,
            "payload" => record.value = bytes(rest)?,
            "ts" => record.timestamp = take::<Option<i64>>(rest)?.0.filter(|ms| *ms >= 0),
            "headers" => record.headers = headers(rest)?,
            _ if ORIGIN.contains(&name) => drop(take::<IgnoredAny>(rest)?),
            _ => return Err("unknown field; if each object is a value, use --json-values".to_owned()),
        }
        Ok(())
    };
    each_field(object, |name, rest| read(name, rest).map_err(|reason| format!("{name}: {reason}")))?;
    Ok(record)
}

fn bytes(rest: &mut &[u8]) -> Result<Option<Vec<u8>>, String> {
    match rest.trim_ascii_start() {
        [b'"', ..] => Ok(Some(take::<RawText>(rest)?.0.0)),
        _ => record_json::bytes_of(rest),
    }
}

/// Reads an array in which names and values alternate, or an object.
fn headers(rest: &mut &[u8]) -> Result<Fields, String> {
    if rest.trim_ascii_start().starts_with(b"{") {
        return record_json::fields(take::<IgnoredAny>(rest)?.1);
    }
    let header = |pair: &[Option<RawText>]| match pair {
        [Some(name), value] => {
            Some((String::from_utf8(name.0.clone()).ok()?, value.as_ref().map(|it| it.0.clone())))
        }
        _ => None,
    };
    let headers: Option<Fields> = take::<Vec<Option<RawText>>>(rest)?.0.chunks(2).map(header).collect();
    headers.ok_or_else(|| "expected a name in UTF-8 and a value for each header".to_owned())
}

/// A JSON string that need not be UTF-8: kcat prints binary keys and values as they are.
struct RawText(Vec<u8>);

impl<'de> Deserialize<'de> for RawText {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        deserializer.deserialize_bytes(Self(Vec::new()))
    }
}

impl Visitor<'_> for RawText {
    type Value = Self;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("a string")
    }

    fn visit_bytes<E>(self, bytes: &[u8]) -> Result<Self, E> {
        Ok(Self(bytes.to_vec()))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_envelope_gives_the_bytes_of_its_record() {
        let start = br#"{"topic":"t","partition":0,"offset":1,"tstype":"create","ts":7,"broker":1,"#;
        let line = [&start[..], br#""headers":["h","x","h",null],"key":null,"payload":"\u0000"#, b"\xff\"}"]
            .concat();
        assert!(is_envelope(&line));
        let headers = vec![("h".to_owned(), Some(b"x".to_vec())), ("h".to_owned(), None)];
        assert_eq!(
            parse(&line),
            Ok(RecordToProduce { key: None, value: Some(vec![0, 0xff]), headers, timestamp: Some(7) })
        );
    }

    #[test]
    fn no_field_is_dropped_silently() {
        assert!(!is_envelope(br#"{"schema":null,"payload":1}"#));
        assert!(parse(br#"{"key":"k","payload":null,"payload_error":"x"}"#).is_err());
        assert!(parse(br#"{"headers":["h"]}"#).is_err());
    }
}
