//! A schema of any type.

use crate::avro::AvroSchema;
use crate::json_schema::{JsonSchema, Policy};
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
    /// A language without a parser here, such as `PROTOBUF`.
    Other(Box<str>),
}

impl SchemaType {
    /// The types that [`Schema::parse`] accepts.
    pub const SUPPORTED: [Self; 2] = [Self::Avro, Self::Json];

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
}

/// A parsed schema, together with the schemas that it refers to.
#[derive(Debug)]
pub enum Schema {
    /// An Avro schema.
    Avro(AvroSchema),
    /// A JSON Schema.
    Json(JsonSchema),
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
            SchemaType::Other(name) => Err(SchemaError::Invalid {
                path: "schemaType".to_owned(),
                reason: format!("schemas of the type {name} cannot be parsed, only AVRO and JSON"),
            }),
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
            SchemaType::Other(_) => None,
        }
    }

    /// The work of the parser that the length of the texts does not show: the bytes of full addresses and constants.
    pub fn copied_bytes(&self) -> usize {
        match self {
            Self::Avro(_) => 0,
            Self::Json(schema) => schema.copied_bytes,
        }
    }

    /// The language.
    pub fn schema_type(&self) -> SchemaType {
        match self {
            Self::Avro(_) => SchemaType::Avro,
            Self::Json(_) => SchemaType::Json,
        }
    }

    /// The text that a registry stores.
    pub fn canonical(&self) -> String {
        match self {
            Self::Avro(schema) => schema.canonical(),
            Self::Json(schema) => schema.canonical(),
        }
    }

    /// The text that a registry stores with `normalize=true`.
    pub fn normalized(&self) -> String {
        match self {
            Self::Avro(schema) => schema.normalized(),
            Self::Json(schema) => schema.normalized(),
        }
    }

    /// Whether the outermost record or object has this field.
    pub fn has_top_level_field(&self, name: &str) -> bool {
        match self {
            Self::Avro(schema) => schema.has_top_level_field(name),
            Self::Json(schema) => schema.has_top_level_field(name),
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
            _ => Vec::from_iter(self.schema_type().incompatibility(&old.schema_type())),
        }
    }
}
