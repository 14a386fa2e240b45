//! The names by which the Avro files of a folder depend on each other.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use super::name::Name;
use super::parser::Parser;
use crate::json::{Comments, Json};
use crate::{SchemaError, Strictness};

/// The full names of the types that one text defines and needs.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Outline {
    /// Its records, enums and fixed types, also the inner ones.
    pub defined: BTreeSet<String>,
    /// The types that references must define. A name without a dot has got the namespace around it; a type with that short
    /// name and no namespace would also do.
    pub outside: BTreeSet<String>,
}

impl Outline {
    /// Reads a schema without its references.
    ///
    /// # Errors
    /// If the text does not have the structure of an Avro schema.
    pub fn of(text: &str) -> Result<Self, SchemaError> {
        let document = Json::parse(text, Comments::Allowed)?;
        let mut parser = Parser {
            strictness: Strictness::Stored,
            types: &mut Vec::new(),
            defined: &mut BTreeMap::new(),
            added: Vec::new(),
            unresolved: Vec::new(),
        };
        parser.parse(&document, &Arc::default()).map_err(|fault| fault.locate(&document))?;
        let used = parser.unresolved.iter().map(|(_, name, _)| name);
        Ok(Self {
            defined: parser.defined.keys().map(Name::to_string).collect(),
            outside: used.filter(|name| !parser.defined.contains_key(name)).map(Name::to_string).collect(),
        })
    }
}
