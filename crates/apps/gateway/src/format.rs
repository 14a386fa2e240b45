//! How keys and values are embedded in the JSON of v2 and v3.

use std::borrow::Cow;

use record_formats::json_parts::{normalized_key, on_one_line, text_of};
use registry_client::{Encoder, InputRules, JsonStyle, Part, SchemaType};

use crate::error::{Code, Result};
use crate::settings::Settings;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Format {
    /// A string in Base64.
    Binary,
    Json,
    Avro,
    JsonSchema,
    Protobuf,
    /// A string. Only v3 has this format.
    Text,
}

impl Format {
    const ALL: [Self; 6] =
        [Self::Binary, Self::Json, Self::Avro, Self::JsonSchema, Self::Protobuf, Self::Text];

    /// In the order of the formats.
    pub(crate) const V2_TYPES: [&str; 5] = [
        "application/vnd.kafka.binary.v2+json",
        "application/vnd.kafka.json.v2+json",
        "application/vnd.kafka.avro.v2+json",
        "application/vnd.kafka.jsonschema.v2+json",
        "application/vnd.kafka.protobuf.v2+json",
    ];

    pub(crate) fn name(self) -> &'static str {
        ["BINARY", "JSON", "AVRO", "JSONSCHEMA", "PROTOBUF", "STRING"][self as usize]
    }

    pub(crate) fn named(name: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|format| format.name().eq_ignore_ascii_case(name))
    }

    pub(crate) fn of_media_type(media_type: &str) -> Option<Self> {
        Self::V2_TYPES.iter().position(|known| *known == media_type).map(|index| Self::ALL[index])
    }

    pub(crate) fn schema_type(self) -> Option<SchemaType> {
        match self {
            Self::Avro => Some(SchemaType::Avro),
            Self::JsonSchema => Some(SchemaType::Json),
            Self::Protobuf => Some(SchemaType::Protobuf),
            Self::Binary | Self::Json | Self::Text => None,
        }
    }

    pub(crate) fn of_schema(encoder: &Encoder) -> Option<Self> {
        Self::ALL.into_iter().find(|format| format.schema_type().as_ref() == Some(&encoder.schema_type))
    }
}

/// Turns embedded data into the bytes of a key or a value.
#[derive(Clone)]
pub(crate) enum Packer {
    Binary,
    Json,
    /// Equal keys must have equal bytes, however they were spelled.
    JsonKey,
    Text,
    Schema(Encoder),
}

impl Packer {
    /// `None` if the format needs a schema.
    pub(crate) fn plain(format: Format, part: Part, settings: &Settings) -> Option<Self> {
        match format {
            Format::Binary => Some(Self::Binary),
            Format::Json if part == Part::Key && settings.has_confluent_rules => Some(Self::JsonKey),
            Format::Json => Some(Self::Json),
            Format::Text => Some(Self::Text),
            Format::Avro | Format::JsonSchema | Format::Protobuf => None,
        }
    }

    /// Fails if the request names another format than that of the schema.
    pub(crate) fn with_schema(encoder: Encoder, named: Option<Format>, settings: &Settings) -> Result<Self> {
        let rules = InputRules { applies_formats_and_defaults: settings.has_confluent_rules };
        match named.filter(|named| Some(*named) != Format::of_schema(&encoder)) {
            Some(named) => {
                Err(Code::InvalidSchema.because(format!("schema {} is not {}", encoder.id, named.name())))
            }
            None => Ok(Self::Schema(encoder.with_rules(rules))),
        }
    }

    pub(crate) fn schema(&self) -> Option<&Encoder> {
        if let Self::Schema(encoder) = self { Some(encoder) } else { None }
    }

    /// `json` is a valid JSON text.
    pub(crate) fn pack<'a>(&self, json: &'a str) -> Result<Cow<'a, [u8]>> {
        let text = || text_of(json).map_err(|reason| Code::BadRequest.because(reason));
        Ok(match self {
            Self::Binary => {
                let bytes = types::base64::decode_optional_padding(&text()?);
                bytes.ok_or_else(|| Code::BadRequest.because("expected a string in Base64"))?.into()
            }
            Self::JsonKey if let Some(key) = normalized_key(json.as_bytes()) => key.into(),
            Self::Json | Self::JsonKey => on_one_line(json.as_bytes()).into(),
            Self::Text => match text()? {
                Cow::Borrowed(text) => text.as_bytes().into(),
                Cow::Owned(text) => text.into_bytes().into(),
            },
            Self::Schema(encoder) => encoder
                .encode(json, JsonStyle::Avro)
                .map_err(|error| Code::DataMismatch.because(error))?
                .into(),
        })
    }
}
