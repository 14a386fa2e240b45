//! `JsonConverter`. The text of a schema is written once and read once, however many records repeat it.

pub(crate) mod numbers;
mod reading;
mod schemas;
mod writing;

use std::collections::BTreeMap;

use bytes::Bytes;

use self::reading::Reader;
use super::Converter;
use crate::error::{Outcome, fail};
use crate::json::{self, Parser};
use crate::settings::{Key, NULLS, Problems, Settings};
use crate::{Data, Nulls, Schema, SchemaCache, Text};

pub(super) const KEYS: &[Key] = &[
    Key::boolean("schemas.enable", "Whether each record is an object with `schema` and `payload`.")
        .default("true"),
    Key::int("schemas.cache.size", "How many schemas are remembered when records are read.").default("1000"),
    Key::string(
        "schema.content",
        "With `schemas.enable`, the schema of all records that are read. A record then is only the payload.",
    ),
    Key::string("decimal.format", "How decimals are written. Both forms are read.")
        .default("BASE64")
        .one_of(&["BASE64", "NUMERIC"]),
    NULLS,
];

const KNOWN_BYTES_MAX: usize = 32 << 20;

/// Values as plain JSON, for connectors whose targets take JSON. The default keeps nulls, and writes decimals as numbers.
#[derive(Clone, Copy, Debug)]
pub struct JsonFormat {
    /// How decimals are written.
    pub decimals: Decimals,
    /// Whether defaults replace nulls.
    pub nulls: Nulls,
}

/// The JSON of a decimal.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Decimals {
    /// The bytes of the unscaled integer: 1.50 is `"AJY="`.
    Base64,
    /// A number with all digits.
    Numeric,
}

impl Default for JsonFormat {
    fn default() -> Self {
        Self { decimals: Decimals::Numeric, nulls: Nulls::Keep }
    }
}

#[derive(Default)]
struct JsonConverter {
    format: JsonFormat,
    has_envelope: bool,
    fixed_schema: Option<Schema>,
    written: SchemaCache<Vec<u8>>,
    /// The schemas that were read, by their texts.
    known: BTreeMap<Text, Schema>,
    known_bytes: usize,
    known_max: usize,
}

pub(super) fn create(settings: &Settings) -> Result<Box<dyn Converter>, Problems> {
    let decimals =
        if settings.text("decimal.format") == Some("NUMERIC") { Decimals::Numeric } else { Decimals::Base64 };
    let format = JsonFormat { decimals, nulls: settings.get(NULLS.name)? };
    let has_envelope = settings.get("schemas.enable")?;
    let content = settings.optional::<String>("schema.content")?.filter(|_| has_envelope);
    let fixed_schema = content
        .map(|text| format.read_schema(text.as_bytes()))
        .transpose()
        .map_err(|error| Problems::of("schema.content", error))?;
    let known_max = settings.get("schemas.cache.size")?;
    Ok(Box::new(JsonConverter { format, has_envelope, fixed_schema, known_max, ..JsonConverter::default() }))
}

impl Converter for JsonConverter {
    fn write<'a>(&mut self, data: &'a Data, buffer: &'a mut Vec<u8>) -> Outcome<Option<&'a [u8]>> {
        if data.schema.is_none() && data.value.is_null() {
            return Ok(None);
        }
        buffer.clear();
        if self.has_envelope {
            buffer.extend_from_slice(br#"{"schema":"#);
            buffer.extend_from_slice(match &data.schema {
                Some(schema) => self.written.get(schema, || self.format.schema_text(schema))?,
                None => b"null",
            });
            buffer.extend_from_slice(br#","payload":"#);
        }
        self.format.write(data.schema.as_ref(), &data.value, buffer)?;
        buffer.extend(self.has_envelope.then_some(b'}'));
        Ok(Some(buffer))
    }

    fn read(&mut self, bytes: Option<&Bytes>) -> Outcome<Data> {
        match bytes {
            Some(bytes) if self.has_envelope && self.fixed_schema.is_none() => self.read_envelope(bytes),
            Some(bytes) if self.has_envelope || !bytes.trim_ascii().is_empty() => {
                let schema = self.fixed_schema.clone();
                let mut reader = Reader::new(self.format.nulls, bytes.len());
                Ok(Data { value: reader.value(schema.as_ref(), &json::parse(bytes)?)?, schema })
            }
            _ => Ok(Data::default()),
        }
    }
}

impl JsonConverter {
    fn read_envelope(&mut self, bytes: &[u8]) -> Outcome<Data> {
        let mut parser = Parser::new(json::text_of(bytes)?);
        let mut schema = None;
        let mut payload = None;
        for separator in ["{", ","] {
            match parser.take(separator).then(|| parser.name().ok()).flatten().as_deref() {
                Some("schema") if parser.take("null") => schema = Some(None),
                Some("schema") => schema = Some(Some(self.next_schema(&mut parser)?)),
                Some("payload") => payload = Some(json::next_value(&mut parser)?),
                _ => break,
            }
        }
        let (Some(schema), Some(payload), true) = (schema, payload, parser.take("}")) else {
            json::parse(bytes)?;
            return fail(
                "the JSON must have exactly the members schema and payload; for plain JSON, set the converter's schemas.enable to false",
            );
        };
        parser.end()?;
        Ok(Data {
            value: Reader::new(self.format.nulls, bytes.len()).value(schema.as_ref(), &payload)?,
            schema,
        })
    }

    fn next_schema(&mut self, parser: &mut Parser<'_>) -> Outcome<Schema> {
        use std::ops::Bound::{Included, Unbounded};
        let start = parser.rest();
        // No object is the beginning of another. So if the input begins with a known text, that text is the last one that sorts before it.
        if let Some((text, schema)) = self.known.range::<str, _>((Unbounded, Included(start))).next_back()
            && parser.take(text)
        {
            return Ok(schema.clone());
        }
        let document = json::next_value(parser)?;
        let text = &start[..start.len() - parser.rest().len()];
        let schema = schemas::read(&document, text.len())?;
        if self.known.len() >= self.known_max || self.known_bytes > KNOWN_BYTES_MAX {
            (self.known, self.known_bytes) = (BTreeMap::new(), 0);
        }
        self.known_bytes += text.len() + schema.size_bytes();
        self.known.insert(text.into(), schema.clone());
        Ok(schema)
    }
}
