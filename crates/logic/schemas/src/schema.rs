//! A schema of any type.

use crate::avro::AvroSchema;
use crate::json_schema::{JsonSchema, Policy};
use crate::protobuf::ProtobufSchema;
use crate::source::{Referenced, SchemaError, Strictness};
use crate::verdict::{Direction, Incompatibility};

/// The language of a schema.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub enum SchemaType {
    /// Avro, which is meant where no type is named.
    #[default]
    Avro,
    /// JSON Schema.
    Json,
    /// Protocol Buffers.
    Protobuf,
    /// A language without a parser here, which a plug-in of another registry has stored.
    Other(Box<str>),
}

impl SchemaType {
    /// The types that [`Schema::parse`] accepts.
    pub const SUPPORTED: [Self; 3] = [Self::Avro, Self::Json, Self::Protobuf];

    /// The type with this `schemaType`.
    pub fn named(name: &str) -> Self {
        Self::SUPPORTED
            .into_iter()
            .find(|known| known.name() == name)
            .unwrap_or_else(|| Self::Other(name.into()))
    }

    /// The `schemaType` of Confluent's API.
    pub fn name(&self) -> &str {
        match self {
            Self::Avro => "AVRO",
            Self::Json => "JSON",
            Self::Protobuf => "PROTOBUF",
            Self::Other(name) => name,
        }
    }

    /// Why a schema of this type cannot follow a schema of the type `old`, if the types differ.
    pub fn incompatibility(&self, old: &Self) -> Option<Incompatibility> {
        (self != old).then(|| Incompatibility {
            kind: "SCHEMA_TYPE_CHANGED",
            path: "/".to_owned(),
            reason: format!("the new schema has the type {}, and the old schema {}", self.name(), old.name()),
            advice: format!("keep the type {}, or use another subject", old.name()),
        })
    }

    pub(crate) fn unsupported(&self) -> SchemaError {
        SchemaError::invalid(
            "schemaType",
            &format!("schemas of the type {} cannot be parsed, only AVRO, JSON and PROTOBUF", self.name()),
        )
    }
}

/// A text of a schema other than the stored one.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Format {
    /// Avro with the referenced types inside.
    Resolved,
    /// Protobuf as a `FileDescriptorProto` in base64.
    Serialized,
    /// Protobuf without extensions and custom options.
    IgnoreExtensions,
}

impl Format {
    /// The value of the parameter `format`, if schemas of this type have such a format.
    pub fn named(name: &str, schema_type: &SchemaType) -> Option<Self> {
        match (schema_type, name.to_ascii_lowercase().as_str()) {
            (SchemaType::Avro, "resolved") => Some(Self::Resolved),
            (SchemaType::Protobuf, "serialized") => Some(Self::Serialized),
            (SchemaType::Protobuf, "ignore_extensions") => Some(Self::IgnoreExtensions),
            _ => None,
        }
    }
}

/// A parsed schema, together with the schemas that it refers to.
#[derive(Debug)]
pub enum Schema {
    /// An Avro schema.
    Avro(AvroSchema),
    /// A JSON Schema.
    Json(JsonSchema),
    /// A Protobuf file.
    Protobuf(ProtobufSchema),
}

impl Schema {
    /// Parses a schema.
    ///
    /// # Errors
    /// If the type has no parser, or if the text or a reference is not a schema of this type.
    pub fn parse(
        schema_type: &SchemaType,
        text: &str,
        references: &[Referenced<'_>],
        strictness: Strictness,
    ) -> Result<Self, SchemaError> {
        match schema_type {
            SchemaType::Avro => AvroSchema::parse(text, references, strictness).map(Self::Avro),
            SchemaType::Json => JsonSchema::parse(text, references, strictness).map(Self::Json),
            SchemaType::Protobuf => ProtobufSchema::parse(text, references, strictness).map(Self::Protobuf),
            SchemaType::Other(_) => Err(schema_type.unsupported()),
        }
    }

    /// A text that is equal for schemas that a look-up takes as the same. `None` if the text cannot be read.
    pub fn comparable_text(
        schema_type: &SchemaType,
        text: &str,
        references: &[Referenced<'_>],
    ) -> Option<String> {
        match schema_type {
            SchemaType::Avro => {
                AvroSchema::parse(text, references, Strictness::Stored).ok()?.comparable_text()
            }
            SchemaType::Json => JsonSchema::canonical_of(text),
            SchemaType::Protobuf => ProtobufSchema::comparable_text(text),
            SchemaType::Other(_) => None,
        }
    }

    /// The work of the parser that the length of the texts does not show: the bytes of full addresses and constants.
    pub fn copied_bytes(&self) -> usize {
        match self {
            Self::Avro(_) => 0,
            Self::Json(schema) => schema.copied_bytes,
            Self::Protobuf(schema) => schema.copied_bytes(),
        }
    }

    /// The language.
    pub fn schema_type(&self) -> SchemaType {
        match self {
            Self::Avro(_) => SchemaType::Avro,
            Self::Json(_) => SchemaType::Json,
            Self::Protobuf(_) => SchemaType::Protobuf,
        }
    }

    /// The text that a registry stores.
    pub fn canonical(&self) -> String {
        match self {
            Self::Avro(schema) => schema.canonical(),
            Self::Json(schema) => schema.canonical(),
            Self::Protobuf(schema) => schema.canonical(),
        }
    }

    /// The text that a registry stores with `normalize=true`.
    pub fn normalized(&self) -> String {
        match self {
            Self::Avro(schema) => schema.normalized(),
            Self::Json(schema) => schema.normalized(),
            Self::Protobuf(schema) => schema.normalized(),
        }
    }

    /// The text in a format, or the canonical text if the format is for another type.
    ///
    /// # Errors
    /// If a resolved schema would be nested too deeply.
    pub fn formatted(&self, format: Format) -> Result<String, SchemaError> {
        match (self, format) {
            (Self::Avro(schema), Format::Resolved) => schema.resolved().ok_or_else(|| {
                SchemaError::invalid("/", "with its references inside, the schema is nested too deeply")
            }),
            (Self::Protobuf(schema), Format::Serialized) => Ok(schema.serialized()),
            (Self::Protobuf(schema), Format::IgnoreExtensions) => Ok(schema.without_extensions()),
            _ => Ok(self.canonical()),
        }
    }

    /// Whether an outermost record, object or message has this field.
    pub fn has_top_level_field(&self, name: &str) -> bool {
        match self {
            Self::Avro(schema) => schema.has_top_level_field(name),
            Self::Json(schema) => schema.has_top_level_field(name),
            Self::Protobuf(schema) => schema.has_top_level_field(name),
        }
    }

    /// Why this schema cannot follow `old`; empty if it can. Only JSON Schema has a policy.
    ///
    /// The work is added to `steps`, so that the caller can limit the sum of many comparisons.
    pub fn incompatibilities(
        &self,
        old: &Self,
        direction: Direction,
        policy: Policy,
        steps: &mut usize,
    ) -> Vec<Incompatibility> {
        match (self, old) {
            (Self::Avro(new), Self::Avro(old)) => new.incompatibilities(old, direction, steps),
            (Self::Json(new), Self::Json(old)) => new.incompatibilities(old, direction, policy, steps),
            (Self::Protobuf(new), Self::Protobuf(old)) => new.incompatibilities(old, direction, steps),
            _ => Vec::from_iter(self.schema_type().incompatibility(&old.schema_type())),
        }
    }
}
