//! Collects the types of a schema and of its references in one arena, and resolves the names between them.

use std::collections::BTreeMap;
use std::sync::Arc;

use super::budget::Budget;
use super::fault::{Checked, Fault, word};
use super::model::{Kind, TypeId, Types};
use super::name::Name;
use super::parser::Parser;
use super::{checks, defaults};
use crate::json::{Comments, Json};
use crate::{SchemaError, Strictness};

pub(super) struct Linker {
    pub types: Types,
    defined: BTreeMap<Name, TypeId>,
    strictness: Strictness,
    /// For the defaults of all documents together.
    budget: Budget,
}

impl Linker {
    pub fn new(strictness: Strictness) -> Self {
        Self { types: Types::new(), defined: BTreeMap::new(), strictness, budget: Budget::default() }
    }

    /// Adds a schema that may use the names of earlier ones, and returns its outermost type.
    pub fn add(&mut self, text: &str) -> Result<TypeId, SchemaError> {
        let document = Json::parse(text, Comments::Allowed)?;
        self.link(&document).map_err(|fault| fault.locate(&document))
    }

    fn link<'j>(&mut self, document: &'j Json) -> Checked<'j, TypeId> {
        let mut parser = Parser {
            strictness: self.strictness,
            types: &mut self.types,
            defined: &mut self.defined,
            added: Vec::new(),
            unresolved: Vec::new(),
        };
        let root = parser.parse(document, &Arc::default())?;
        let Parser { added, unresolved, .. } = parser;
        let mut targets = BTreeMap::new();
        for (placeholder, name, json) in unresolved {
            targets.insert(placeholder, self.resolve(&name, json)?);
        }
        for &(id, _) in &added {
            replace_placeholders(&mut self.types[id].kind, &targets);
        }
        for &(id, json) in &added {
            checks::check_repetition(&self.types, self.first_definition(id), id, json)?;
            match &self.types[id].kind {
                Kind::Union(branches) => checks::check_union(&self.types, branches, json)?,
                Kind::Record(record) if self.strictness == Strictness::New => {
                    defaults::check(&self.types, record, json, &mut self.budget)?
                }
                _ => {}
            }
        }
        Ok(self.first_definition(root))
    }

    fn resolve<'j>(&self, name: &Name, json: &'j Json) -> Checked<'j, TypeId> {
        let mut found = self.defined.get(name);
        if found.is_none() && self.strictness == Strictness::Stored {
            // Java prints this for an enclosing record without a namespace, although version 1.12 cannot read it again.
            found = self.defined.get(&Name::new(word(json)?, &Arc::default()));
        }
        let reason = || format!("the type {name} is defined neither in the schema nor in a reference");
        found.copied().ok_or_else(|| Fault::new(json, reason()))
    }

    fn first_definition(&self, id: TypeId) -> TypeId {
        self.types[id].name().map_or(id, |name| self.defined[name])
    }
}

fn replace_placeholders(kind: &mut Kind, targets: &BTreeMap<TypeId, TypeId>) {
    let replace = |id: &mut TypeId| *id = *targets.get(id).unwrap_or(id);
    match kind {
        Kind::Array(inner) | Kind::Map(inner) => replace(inner),
        Kind::Union(branches) => branches.iter_mut().for_each(replace),
        Kind::Record(record) => record.fields.iter_mut().for_each(|field| replace(&mut field.type_id)),
        _ => {}
    }
}
