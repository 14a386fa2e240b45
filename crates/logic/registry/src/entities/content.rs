//! What an id stands for: the text of a schema with its type, references, metadata and rules.

use std::collections::BTreeSet;
use std::sync::Arc;

use md5::{Digest, Md5};
use schemas::SchemaType;
use schemas::json::Json;

use super::guid::Guid;
use super::metadata::{METADATA, Metadata};
use super::rules::{RULE_SET, RuleSet};
use super::shape::{Shape, java_order};
use crate::json::{Malformed, ToJson, object, optional, present, required};

/// A schema without its place in the registry. Equal contents in one context share an id.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Content {
    /// The language of the text.
    pub schema_type: SchemaType,
    /// The schema, which is the whole response of the routes that end in `/schema`.
    pub text: Arc<str>,
    /// The schemas that the text names.
    pub references: Vec<Reference>,
    /// The metadata.
    pub metadata: Option<Metadata>,
    /// The rules.
    pub rule_set: Option<RuleSet>,
}

impl Content {
    /// The GUID. The type is not a part of it, and MD5 has collisions, so equal GUIDs do not prove equal contents.
    pub fn guid(&self) -> Guid {
        let mut md5 = Md5::new();
        md5.update(&*self.text);
        for reference in &self.references {
            md5.update(&reference.name);
            md5.update(&reference.subject);
            md5.update(reference.version.to_be_bytes());
        }
        if let Some(metadata) = &self.metadata {
            md5.update([1]);
            METADATA.digest(&metadata.0, &mut md5);
        }
        if let Some(rules) = &self.rule_set {
            md5.update([1]);
            RULE_SET.digest(&rules.0, &mut md5);
        }
        Guid(md5.finalize().into())
    }

    /// The value of a property of the metadata.
    pub fn property(&self, name: &str) -> Option<&str> {
        self.metadata.as_ref()?.property(name)
    }

    /// Reads the members that requests and records have in common.
    pub(crate) fn read(json: &Json) -> Result<Self, Malformed> {
        let shaped =
            |shape: &Shape, name| present(json, name).map(|value| shape.read(value, name)).transpose();
        let references: &[Json] = optional(json, "references")?.unwrap_or_default();
        let schema_type = optional::<&str>(json, "schemaType")?.filter(|name| !name.is_empty());
        Ok(Self {
            schema_type: schema_type.map(SchemaType::named).unwrap_or_default(),
            text: optional(json, "schema")?.unwrap_or("").into(),
            references: references.iter().map(Reference::read).collect::<Result<_, _>>()?,
            metadata: shaped(&METADATA, "metadata")?.map(Metadata),
            rule_set: shaped(&RULE_SET, "ruleSet")?.map(RuleSet),
        })
    }

    pub(crate) fn has_text(&self) -> bool {
        !self.text.trim_start().is_empty()
    }

    /// The property `confluent:version`.
    pub(crate) fn stated_version(&self) -> Option<&str> {
        self.metadata.as_ref()?.version()
    }

    /// The references without repetitions, sorted by subject and version.
    pub(crate) fn normalized_references(&self) -> Vec<Reference> {
        let mut seen = BTreeSet::new();
        let mut unique: Vec<_> = self.references.iter().filter(|each| seen.insert(*each)).cloned().collect();
        unique.sort_by(|first, second| {
            java_order(&first.subject, &second.subject).then(first.version.cmp(&second.version))
        });
        unique
    }
}

/// Where a schema is stored that another schema names.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Reference {
    /// The name in the text of the referring schema.
    pub name: String,
    /// The subject. Without a context, it is in the context of the referring schema.
    pub subject: String,
    /// The version. In a request, -1 is the latest.
    pub version: i32,
}

impl Reference {
    fn read(json: &Json) -> Result<Self, Malformed> {
        Ok(Self {
            // Confluent's registry leaves an empty name out of its records.
            name: optional(json, "name")?.unwrap_or("").to_owned(),
            subject: required::<&str>(json, "subject")?.to_owned(),
            version: required(json, "version")?,
        })
    }
}

impl ToJson for Reference {
    fn to_json(&self) -> Json {
        object(&[("name", &self.name), ("subject", &self.subject), ("version", &self.version)])
    }
}
