//! JSON Schema, drafts 4 to 2020-12: parsing, canonical text, validation, and compatibility by the rules of Confluent's registry.
//!
//! Those rules compare the structure of two schemas, not the sets of valid values. They refuse some harmless changes.
//!
//! *Differences from Confluent:*
//! - `format`, `contentEncoding`, `contentMediaType`, `if`, `then`, `else`, `contains`, `propertyNames`, `patternProperties`, the
//!   exclusive limits of draft 4, and a `required` name without a property are compared, too. So is a `title` that is
//!   a time type of Kafka Connect.
//! - A remote `$ref` is refused. A `$ref` to a meta-schema is accepted, and compared by its address.
//! - A `$ref` to a `$ref` is followed to its end, and a lower `exclusiveMaximum` is always found.
//! - From draft 2019-09 on, the order of keywords has no effect, and a branch such as `{"type":…,"enum":…}` stays one branch.
//! - The kinds `COMPARISON_TOO_COMPLEX` and `PATTERN_NOT_SUPPORTED` say that compatibility could not be decided.

mod backtracking;
mod codec;
mod compare;
mod constraints;
mod formats;
mod limits;
mod matcher;
mod model;
mod pattern;
mod read;
mod text;
mod validate;

use std::collections::BTreeSet;

use crate::json::{Json, excerpt};
use crate::{Direction, Incompatibility, Referenced, SchemaError, Strictness};

pub(crate) use codec::JsonCodec;

/// A JSON Schema, with all that it uses of its references.
#[derive(Debug)]
pub struct JsonSchema {
    document: Json,
    nodes: Vec<model::Node>,
    pub(crate) copied_bytes: usize,
}

/// Confluent's `compatibilityPolicy`: whether data may have properties that its schema allows but does not declare.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Policy {
    /// It may, so an open object cannot get a new property.
    Strict,
    /// Such properties are disregarded, so optional properties can be added to and removed from open and closed objects.
    Lenient,
}

impl JsonSchema {
    /// Parses a schema of the draft in its `$schema`, by default draft 7.
    ///
    /// Up to draft 7, a definition is checked only if a `$ref` leads to it, as in Confluent's registry.
    ///
    /// # Errors
    /// If a text is not a JSON object or boolean, if a `$ref` leads to nothing in `text` and `references`, or if a keyword
    /// has a wrong value. [`Strictness::Stored`] ignores such a keyword.
    pub fn parse(
        text: &str,
        references: &[Referenced<'_>],
        strictness: Strictness,
    ) -> Result<Self, SchemaError> {
        let document = text::parse(text)?;
        let (nodes, copied_bytes) = read::nodes(document.clone(), references, strictness)?;
        Ok(Self { document, nodes, copied_bytes })
    }

    /// The names of the references that a text needs: the address in each `$ref` to another document, as it is written and
    /// without its fragment. Definitions that the text does not use count too, and meta-schemas do not.
    ///
    /// # Errors
    /// If the text is not a JSON object or boolean, or if its full addresses exceed 32 MiB.
    pub fn outside_names(text: &str) -> Result<BTreeSet<String>, SchemaError> {
        read::outside_names(text::parse(text)?)
    }

    /// The text that a registry stores: without spaces, in the given order, with numbers as Java's `BigDecimal` prints them.
    pub fn canonical(&self) -> String {
        self.document.to_string()
    }

    /// The canonical form of a text, without reading its keywords and references.
    pub(crate) fn canonical_of(text: &str) -> Option<String> {
        Some(text::parse(text).ok()?.to_string())
    }

    /// The canonical text with the members of all objects in Java's order of strings.
    pub fn normalized(&self) -> String {
        let mut document = self.document.clone();
        document.sort_members(|first, second| first.encode_utf16().cmp(second.encode_utf16()));
        document.to_string()
    }

    /// Whether the outermost `properties` has this name. No `$ref` is followed.
    pub fn has_top_level_field(&self, name: &str) -> bool {
        self.document.get("properties").is_some_and(|properties| properties.get(name).is_some())
    }

    /// The check of `validateFields`. As in Confluent's registry, it applies only if the schema is a plain object.
    ///
    /// # Errors
    /// If a name in the outermost `properties` begins with `$$`.
    pub fn check_field_names(&self) -> Result<(), SchemaError> {
        let properties = self.document.get("properties").and_then(Json::as_object).unwrap_or_default();
        match (&self.nodes[0].shape, properties.iter().find(|(name, _)| name.starts_with("$$"))) {
            (model::Shape::Object(_), Some((name, _))) => Err(SchemaError::Invalid {
                path: format!("#/properties/{}", excerpt(name)),
                reason: "with validateFields, the name of a property must not begin with $$".to_owned(),
            }),
            _ => Ok(()),
        }
    }

    /// At most 100 reasons why this schema cannot follow `old`; none if it is compatible. Adds its work to `steps`.
    ///
    /// Paths are Confluent's: the root is `#/`, names are not escaped, and a `$ref` adds nothing.
    pub fn incompatibilities(
        &self,
        old: &Self,
        direction: Direction,
        policy: Policy,
        steps: &mut usize,
    ) -> Vec<Incompatibility> {
        compare::incompatibilities(&self.nodes, &old.nodes, direction, policy, compare::STEPS_MAX, steps)
    }
}

#[cfg(test)]
mod bounds_test;
#[cfg(test)]
mod compare_test;
#[cfg(test)]
mod parse_test;
#[cfg(test)]
mod properties_test;
