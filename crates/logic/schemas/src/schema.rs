//! A schema of any type.

use types::ColdSort;

use crate::avro::AvroSchema;
use crate::json::{Comments, Json};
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

    /// A text that is equal for schemas that a look-up takes as the same. For Avro, it does not matter in which order
    /// the properties are, or whether a type is defined in the text or in a reference.
    ///
    /// # Errors
    /// As [`Self::parse`] for a stored schema.
    pub fn comparable_text(
        schema_type: &SchemaType,
        text: &str,
        references: &[Referenced<'_>],
    ) -> Result<String, SchemaError> {
        if *schema_type != SchemaType::Avro {
            return Ok(Self::parse(schema_type, text, references, Strictness::Stored)?.canonical());
        }
        // A canonical text defines every type but the outermost one of each reference, so each reference is wrapped.
        let arrays: Vec<_> =
            references.iter().map(|each| format!(r#"{{"type":"array","items":{}}}"#, each.text)).collect();
        let wrapped: Vec<_> =
            references.iter().zip(&arrays).map(|(each, text)| Referenced { text, ..*each }).collect();
        let whole = AvroSchema::parse(text, &wrapped, Strictness::Stored)?.canonical();
        let mut json = Json::parse(&whole, Comments::Refused)?;
        sort_members(&mut json);
        Ok(json.to_string())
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
    pub fn incompatibilities(
        &self,
        old: &Self,
        direction: Direction,
        policy: Policy,
    ) -> Vec<Incompatibility> {
        match (self, old) {
            (Self::Avro(new), Self::Avro(old)) => new.incompatibilities(old, direction),
            (Self::Json(new), Self::Json(old)) => new.incompatibilities(old, direction, policy),
            _ => Vec::from_iter(self.schema_type().incompatibility(&old.schema_type())),
        }
    }
}

fn sort_members(json: &mut Json) {
    match json {
        Json::Array(items) => items.iter_mut().for_each(sort_members),
        Json::Object(members) => {
            members.cold_sort_by(|first, second| first.0.cmp(&second.0));
            members.iter_mut().for_each(|(_, value)| sort_members(value));
        }
        Json::Null | Json::Bool(_) | Json::Number(_) | Json::String(_) => {}
    }
}
