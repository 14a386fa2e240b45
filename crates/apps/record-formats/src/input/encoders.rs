//! `milena produce --schema`: encodes the keys and values of the input with registered schemas.

use std::borrow::Cow;
use std::collections::BTreeSet;

use registry_client::{DataError, Encoder, JsonStyle, Part};
use schemas::json::{Comments, Json, Quoted};

use super::line::Line;
use crate::record_json::RecordToProduce;

/// Limits the attempts to encode one row.
const CONVERSIONS_MAX: usize = 1000;

/// The schemas of the records. A part without an encoder is sent as it is, and null stays null.
#[derive(Clone, Debug)]
pub struct Encoders {
    /// For keys.
    pub key: Option<Encoder>,
    /// For values.
    pub value: Option<Encoder>,
    /// How the input writes Avro's values.
    pub style: JsonStyle,
    /// The key of records without a key.
    pub default_key: Option<String>,
    /// `Some` if the values are rows of a table: the columns in which the schema has refused a text so far.
    pub typed_columns: Option<BTreeSet<String>>,
}

impl Encoders {
    /// Encodes a single record.
    ///
    /// # Errors
    /// Why the key or the value does not fit its schema.
    pub fn encode_record(&mut self, record: RecordToProduce) -> Result<RecordToProduce, String> {
        let Line { key, value, headers, timestamp } = self.encode(Line::of_json(record))?;
        let [key, value] = [key, value].map(|bytes| bytes.map(Cow::into_owned));
        Ok(RecordToProduce { key, value, headers: headers.into_owned(), timestamp })
    }

    pub(super) fn encode(&mut self, line: Line<'_>) -> Result<Line<'static>, String> {
        let mut headers = line.headers.into_owned();
        let mut encode = |part: Part, encoder: &Option<Encoder>, bytes: Option<&[u8]>| {
            let (Some(encoder), Some(bytes)) = (encoder, bytes) else { return Ok(bytes.map(<[u8]>::to_vec)) };
            // A reader would prefer the id in the header of a copied record to the new prefix.
            headers.retain(|(name, _)| name != part.header());
            let text = str::from_utf8(bytes).map_err(|_| {
                format!("the {} is not UTF-8; --encoding names another encoding", part.name())
            })?;
            let encoded = match (part, &mut self.typed_columns) {
                (Part::Value, Some(typed)) => row(encoder, text, self.style, typed),
                _ => json_or_text(encoder, text, self.style),
            };
            encoded.map(Some).map_err(|error| refusal(encoder, part, text, &error))
        };
        let key = encode(
            Part::Key,
            &self.key,
            line.key.as_deref().or(self.default_key.as_deref().map(str::as_bytes)),
        )?;
        let value = encode(Part::Value, &self.value, line.value.as_deref())?;
        Ok(Line {
            key: key.map(Cow::Owned),
            value: value.map(Cow::Owned),
            headers: Cow::Owned(headers),
            timestamp: line.timestamp,
        })
    }
}

/// A string needs no quotes. Broken JSON and blank lines never become strings, because that would hide the mistake.
fn json_or_text(encoder: &Encoder, text: &str, style: JsonStyle) -> Result<Vec<u8>, DataError> {
    match encoder.encode(text, style) {
        Err(error) if text.trim_start().starts_with(|first| !"{[\"".contains(first)) => {
            encoder.encode(&Quoted(text).to_string(), style).map_err(|_| error)
        }
        encoded => encoded,
    }
}

/// All cells arrive as texts. A cell that the schema refuses is read as JSON instead; an empty cell as null, and then as missing.
fn row(
    encoder: &Encoder,
    text: &str,
    style: JsonStyle,
    typed: &mut BTreeSet<String>,
) -> Result<Vec<u8>, DataError> {
    let Json::Object(mut cells) = Json::parse(text, Comments::Refused)? else {
        return encoder.encode(text, style);
    };
    for (_, cell) in cells.iter_mut().filter(|(column, _)| typed.contains(column)) {
        convert(cell);
    }
    let mut conversions = 0..CONVERSIONS_MAX;
    loop {
        let encoded = encoder.encode(&Json::Object(cells.clone()).to_string(), style);
        let (Err(DataError::Invalid { path, .. }), Some(_)) = (&encoded, conversions.next()) else {
            return encoded;
        };
        let Some(at) = cells.iter().position(|(column, _)| path.strip_prefix('/') == Some(column)) else {
            return encoded;
        };
        if cells[at].1 == Json::Null {
            cells.remove(at);
        } else if !convert(&mut cells[at].1) {
            return encoded;
        } else if cells[at].1 != Json::Null {
            typed.insert(cells[at].0.clone());
        }
    }
}

/// Replaces a text by the value that it spells; false if it spells none.
fn convert(cell: &mut Json) -> bool {
    let value = cell.as_str().and_then(|text| match text {
        "" => Some(Json::Null),
        "TRUE" | "True" => Some(Json::Bool(true)),
        "FALSE" | "False" => Some(Json::Bool(false)),
        _ => Json::parse(text, Comments::Refused).ok(),
    });
    value.map(|value| *cell = value).is_some()
}

fn refusal(encoder: &Encoder, part: Part, text: &str, error: &DataError) -> String {
    let part = part.name();
    match (error, text.trim(), encoder.subject.as_ref().zip(encoder.version)) {
        (DataError::Syntax(_), "", _) => format!("the {part} is empty, which is not JSON"),
        (DataError::Syntax(_), "{" | "[", _) => "the JSON has several lines: add --json-values".to_owned(),
        (DataError::Syntax(_), ..) => format!("the {part} is not JSON: {error}"),
        (.., Some((subject, version))) => {
            format!("the {part} does not fit version {version} of {subject}: {error}")
        }
        (.., None) => format!("the {part} does not fit the schema with the id {}: {error}", encoder.id),
    }
}
