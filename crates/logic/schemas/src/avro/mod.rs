//! Avro schemas, with the texts and verdicts of Avro's Java library 1.12, which Confluent's registry uses.
//!
//! A few valid schemas that the library refuses are accepted: a comment at the end, an integer beyond 64 bits in a property, a default
//! for a type whose definition ends later in the text, a recursive type that is defined twice in the same way, and a name
//! in the form `{"type":"Order"}`, which Confluent's registry takes.

mod attributes;
mod branches;
mod budget;
mod checks;
mod codec;
mod comparison;
mod compatibility;
mod defaults;
mod explanation;
mod fault;
mod finding;
mod linking;
mod model;
mod name;
mod normal_form;
mod outline;
mod parser;
mod printer;
mod values;

use std::collections::BTreeSet;

use crate::json::DEPTH_MAX;
use crate::{Direction, Incompatibility, Referenced, SchemaError, Strictness};
use linking::Linker;
use model::{Kind, TypeId, Types};
use name::Name;

pub(crate) use codec::AvroCodec;
pub use codec::{Cursor, Fields, JsonStyle, Piece, Place, TimeType};
pub use outline::Outline;

/// A parsed Avro schema, with the types of the schemas that it refers to.
#[derive(Debug)]
pub struct AvroSchema {
    types: Types,
    root: TypeId,
    /// The outermost type of each referenced schema. Confluent prints only these by name, and repeats the types inside them.
    referenced: BTreeSet<Name>,
    canonical: String,
}

impl AvroSchema {
    /// Parses a schema that may use every named type of `references`. Names and defaults are checked only for [`Strictness::New`].
    ///
    /// # Errors
    /// If the text or a reference is not an Avro schema, or exceeds a limit: 1,000 bytes in a name, [`DEPTH_MAX`] levels in the
    /// canonical text, or two million steps to check the defaults.
    pub fn parse(
        text: &str,
        references: &[Referenced<'_>],
        strictness: Strictness,
    ) -> Result<Self, SchemaError> {
        let mut linker = Linker::new(strictness);
        let mut referenced = BTreeSet::new();
        for Referenced { name, text } in references {
            let root = linker.add(text).map_err(|error| SchemaError::InReference {
                name: (*name).to_owned(),
                error: Box::new(error),
            })?;
            referenced.extend(linker.types[root].name().cloned());
        }
        let root = linker.add(text)?;
        let canonical = printer::print(&linker.types, root, &referenced).ok_or_else(|| SchemaError::Invalid {
            path: "/".to_owned(),
            reason: format!("with each type defined at its first use, the schema has more than {DEPTH_MAX} levels of nesting"),
        })?;
        Ok(Self { types: linker.types, root, referenced, canonical: canonical.to_string() })
    }

    /// The text that Confluent's registry stores. Two schemas are the same if these texts are equal.
    pub fn canonical(&self) -> String {
        self.canonical.clone()
    }

    /// The text that is stored with `normalize=true`: properties and aliases are sorted, and each default has one spelling.
    pub fn normalized(&self) -> String {
        printer::print(&normal_form::normalize(&self.types), self.root, &self.referenced)
            .expect("the normal form is nested no deeper than the canonical text")
            .to_string()
    }

    /// The canonical text with the referenced types inside. `None` if it would have more than [`DEPTH_MAX`] levels.
    pub(crate) fn resolved(&self) -> Option<String> {
        Some(printer::print(&self.types, self.root, &BTreeSet::new())?.to_string())
    }

    /// A text that depends neither on the order of properties nor on whether a type is defined in a reference. `None` if
    /// it would have more than [`DEPTH_MAX`] levels.
    pub fn comparable_text(&self) -> Option<String> {
        let mut json = printer::print(&self.types, self.root, &BTreeSet::new())?;
        json.sort_members(str::cmp);
        Some(json.to_string())
    }

    /// Whether the schema is a record with a field of this name. Aliases do not count.
    pub fn has_top_level_field(&self, name: &str) -> bool {
        matches!(&self.types[self.root].kind, Kind::Record(record) if record.field(name).is_some())
    }

    /// Why this new schema is not compatible with `old`: at most 100 reasons, and none if it is compatible.
    ///
    /// Two kinds are not Java's, and each comes alone: `AMBIGUOUS_FIELD_ALIAS` where Java throws an exception, and
    /// `COMPARISON_TOO_COMPLEX` if the comparison exceeds its budget. The work is added to `steps`.
    pub fn incompatibilities(
        &self,
        old: &Self,
        direction: Direction,
        steps: &mut usize,
    ) -> Vec<Incompatibility> {
        let (reader, writer) = match direction {
            Direction::Backward => (self, old),
            Direction::Forward => (old, self),
        };
        let findings = compatibility::compare(&reader.types, reader.root, &writer.types, writer.root, steps);
        findings.iter().map(|finding| explanation::explain(finding, direction)).collect()
    }
}

#[cfg(test)]
mod golden_test;
#[cfg(test)]
mod limits_test;
#[cfg(test)]
mod usage_test;
