//! `-f`, and the JSON of `-J`.
//!
//! The format of `milena consume` has the same letters, and prints topics and numbers here, too. It cannot read the whole
//! format: it gives braces and more letters a meaning, and has other escapes.

use client::consumer::{RecordView, TimestampType};
use registry_client::{Part, SchemaId};

use super::avro::Avro;
use super::c_text::{BY_PREFIX, leading_number, split, until_zero};
use super::json::Json;
use super::pack::Pack;
use crate::record_format::{Place, RecordFormat};

/// How keys and values become text.
#[derive(Default)]
pub struct Decoding {
    /// `-s key=`.
    pub key: Option<Pack>,
    /// `-s value=`.
    pub value: Option<Pack>,
    /// `-s avro`, which overrides the letters.
    pub avro: Avro,
    /// `-Z`: null and empty ones are a word.
    pub shows_nulls: bool,
}

/// A parsed `-f`.
#[derive(Debug, Default, PartialEq, Eq)]
pub struct Format(Vec<Piece>);

#[derive(Debug, PartialEq, Eq)]
enum Piece {
    Text(Vec<u8>),
    Key,
    Value,
    Headers,
    Common(RecordFormat),
}

impl Format {
    /// Parses the value of `-f`. An error is kcat's message.
    pub fn parse(mut typed: &[u8]) -> Result<Self, String> {
        let mut pieces = Vec::new();
        while !typed.is_empty() {
            let (text, rest) = split(typed, b"%").map_or((typed, None), |(text, rest)| (text, Some(rest)));
            if !text.is_empty() {
                pieces.push(Piece::Text(unescaped(text)?));
            }
            let Some(rest) = rest else { break };
            let (letter, rest) = rest.split_first().ok_or_else(|| "Empty formatter".to_owned())?;
            let token = format!("%{}", char::from(*letter));
            pieces.push(match letter {
                b'%' => Piece::Text(vec![b'%']),
                b'k' => Piece::Key,
                b's' => Piece::Value,
                b'h' => Piece::Headers,
                b't' | b'p' | b'o' | b'T' | b'K' | b'S' | b'R' => Piece::Common(RecordFormat::parse(&token)?),
                _ => return Err(format!("Unsupported formatter: {token}")),
            });
            typed = rest;
        }
        Ok(Self(pieces))
    }

    /// Writes a record, up to the part that does not fit `-s`.
    pub fn write(
        &self,
        output: &mut Vec<u8>,
        decoding: &Decoding,
        place: Place<'_>,
        record: &RecordView<'_>,
    ) -> Result<(), String> {
        let write_part = |output: &mut Vec<u8>, part: Part, bytes: Option<&[u8]>, pack: &Option<Pack>| {
            match (bytes.unwrap_or_default(), pack) {
                ([], _) if decoding.shows_nulls => output.extend_from_slice(b"NULL"),
                ([_, ..], _) if let Some(decoded) = decoding.avro.decode(place.topic, part, record) => {
                    let noun = if part == Part::Key { "key" } else { "message" };
                    let decoded = decoded
                        .map_err(|reason| format!("Avro/Schema-registry {noun} deserialization: {reason}"))?;
                    output.extend_from_slice(decoded.json.as_bytes());
                }
                (bytes @ [], _) | (bytes, None) => output.extend_from_slice(bytes),
                (bytes, Some(pack)) => return pack.write(output, bytes),
            }
            Ok(())
        };
        for piece in &self.0 {
            match piece {
                Piece::Text(text) => output.extend_from_slice(text),
                Piece::Key => write_part(output, Part::Key, record.key, &decoding.key)?,
                Piece::Value => write_part(output, Part::Value, record.value, &decoding.value)?,
                Piece::Common(format) => {
                    format.write(output, place, record).map_err(|error| error.to_string())?
                }
                Piece::Headers => {
                    for (number, header) in record.headers.iter().enumerate() {
                        let comma: &[u8] = if number == 0 { b"" } else { b"," };
                        // Unlike in `milena consume`, a zero byte ends a name and a value.
                        for part in [comma, header.key, b"=", header.value.unwrap_or(b"NULL")] {
                            output.extend_from_slice(until_zero(part));
                        }
                    }
                }
            }
        }
        Ok(())
    }

    /// Writes a record as an object, and after it the text that the format begins with.
    ///
    /// # Errors
    /// The first part that is not decoded, and the reason. The object is complete, and has that reason in place of the part.
    pub fn write_json(
        &self,
        output: &mut Vec<u8>,
        avro: &Avro,
        broker: i32,
        place: Place<'_>,
        record: &RecordView<'_>,
    ) -> Result<(), (Part, String)> {
        let mut json = Json::new(output);
        json.open(b'{').key("topic").text(place.topic).key("partition").number(place.partition.into());
        json.key("offset").number(record.offset.0);
        if place.batch.is_some() || record.timestamp >= 0 {
            let is_of_log = place
                .batch
                .is_some_and(|batch| batch.attributes.timestamp_type() == TimestampType::LogAppendTime);
            json.key("tstype")
                .text(if is_of_log { "logappend" } else { "create" })
                .key("ts")
                .number(record.timestamp);
        }
        json.key("broker").number(broker.into());
        if !record.headers.is_empty() {
            json.key("headers").open(b'[');
            for header in record.headers.iter() {
                json.bytes(Some(until_zero(header.key))).bytes(header.value);
            }
            json.close(b']');
        }
        let mut ended = Ok(());
        for (part, name, bytes) in [(Part::Key, "key", record.key), (Part::Value, "payload", record.value)] {
            match avro.decode(place.topic, part, record) {
                None => _ = json.key(name).bytes(bytes),
                Some(Ok(decoded)) => {
                    json.key(name).value(decoded.json.as_bytes());
                    if let SchemaId::Number(id) = decoded.id {
                        json.key(&format!("{}_schema_id", part.name())).number(id.into());
                    }
                }
                Some(Err(reason)) => {
                    json.key(name).bytes(None).key(&format!("{name}_error")).text(&reason);
                    ended = ended.and(Err((part, reason)));
                }
            }
        }
        json.close(b'}');
        if let Some(Piece::Text(text)) = self.0.first() {
            output.extend_from_slice(text);
        }
        ended
    }
}

/// A number after a backslash has to begin with a decimal digit, and takes all digits that follow. A zero byte ends the text.
fn unescaped(mut typed: &[u8]) -> Result<Vec<u8>, String> {
    let number = |digits, radix| {
        leading_number(digits, radix).map_or((0, digits), |(number, rest)| (number as u8, rest))
    };
    let mut bytes = Vec::new();
    loop {
        let (byte, rest) = match typed {
            [] | br"\x" => break,
            [b'\\', b'n', rest @ ..] => (b'\n', rest),
            [b'\\', b'r', rest @ ..] => (b'\r', rest),
            [b'\\', b't', rest @ ..] => (b'\t', rest),
            [b'\\', b'x', b'0'..=b'9', ..] => number(&typed[2..], 16),
            [b'\\', b'0'..=b'9', ..] => number(&typed[1..], BY_PREFIX),
            [b'\\', b'x', byte, rest @ ..] | [b'\\', byte, rest @ ..] | [byte, rest @ ..] => (*byte, rest),
        };
        bytes.push(byte);
        typed = rest;
    }
    match until_zero(&bytes) {
        // kcat fails at the first record.
        [] => Err("Unsupported formatter: a zero byte".to_owned()),
        text => Ok(text.to_vec()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn escapes_are_those_of_kcat() {
        assert_eq!(unescaped(br"\t\x41 \65 \0101 \xff\q\\\"), Ok(b"\tA A A ffq\\\\".to_vec()));
    }

    #[test]
    fn braces_and_other_letters_have_no_meaning() {
        assert_eq!(Format::parse(b"%s{hex}"), Ok(Format(vec![Piece::Value, Piece::Text(b"{hex}".to_vec())])));
        assert_eq!(Format::parse(b"%v"), Err("Unsupported formatter: %v".to_owned()));
        assert_eq!(Format::parse(b"100%"), Err("Empty formatter".to_owned()));
    }
}
