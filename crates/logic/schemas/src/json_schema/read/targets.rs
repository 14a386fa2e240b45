//! Finds what a `$ref` means: a reference or an `$id`, and in that a JSON pointer or an anchor.

use std::collections::BTreeMap;

use super::places::{At, Places};
use super::uri::{self, Draft};
use crate::SchemaError;
use crate::json::quoted;

/// What a `$ref` leads to.
pub enum Target<'a> {
    Place(At),
    /// A path at json-schema.org.
    MetaSchema(&'a str),
    /// Another document that is not among the references.
    Outside,
}

/// All names that a `$ref` can use. Of two places with the same name, the outer one counts.
pub struct Targets<'a> {
    places: &'a Places<'a>,
    /// One for each place.
    scopes: Vec<Scope>,
    /// The address of each resource, which is a document or a schema with an `$id`.
    addresses: BTreeMap<At, String>,
    resources: BTreeMap<String, At>,
    /// By resource and name.
    anchors: BTreeMap<(At, &'a str), At>,
}

/// What a value inherits from the values around it.
#[derive(Clone, Copy)]
struct Scope {
    document: At,
    resource: At,
    draft: Draft,
    role: Role,
}

/// Only in a schema is a member `$id` a keyword.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Role {
    Schema,
    SchemasByName,
    Data,
}

impl Role {
    fn of_child(self, name: &str) -> Self {
        match (self, name) {
            (Self::Data, _) | (Self::Schema, "const" | "default" | "enum" | "examples") => Self::Data,
            (Self::Schema, "$defs" | "definitions" | "properties" | "patternProperties") => {
                Self::SchemasByName
            }
            (Self::Schema, "dependencies" | "dependentSchemas") => Self::SchemasByName,
            (Self::Schema | Self::SchemasByName, _) => Self::Schema,
        }
    }
}

impl<'a> Targets<'a> {
    pub fn new(places: &'a Places<'a>) -> Result<Self, SchemaError> {
        let (scopes, addresses, resources, anchors) = Default::default();
        let mut targets = Self { places, scopes, addresses, resources, anchors };
        for at in 0..places.count() {
            let mut scope = match places[at].parent.map(|parent| targets.scopes[parent]) {
                Some(outer) => Scope { role: outer.role.of_child(places[at].name), ..outer },
                None => targets.add_document(at)?,
            };
            if scope.role == Role::Schema && places[at].json.as_object().is_some() {
                targets.add_names(at, &mut scope)?;
            }
            targets.scopes.push(scope);
        }
        Ok(targets)
    }

    pub fn draft(&self, at: At) -> Draft {
        self.scopes[at].draft
    }

    /// The innermost resource that contains `at`, or is `at`.
    pub fn resource_around(&self, at: At) -> At {
        self.scopes[at].resource
    }

    /// The places whose members can be keywords.
    pub fn schemas(&self) -> impl Iterator<Item = At> {
        (0..self.scopes.len()).filter(|at| self.scopes[*at].role == Role::Schema)
    }

    /// The target of `reference`, which is the text at `at`.
    pub fn find(&self, at: At, reference: &'a str) -> Result<Target<'a>, SchemaError> {
        let refused = || self.places.error(at, format!("the $ref {} leads to nothing", quoted(reference)));
        self.search(at, reference)?.ok_or_else(refused)
    }

    /// As [`Self::find`], with `None` if the document lacks the fragment.
    pub fn search(&self, at: At, reference: &'a str) -> Result<Option<Target<'a>>, SchemaError> {
        let (scope, (address, fragment)) = (self.scopes[at], uri::split_fragment(reference));
        let found = if address.is_empty() {
            // Up to draft 7, Confluent starts a pointer at the document, also below another `$id`.
            self.inside(scope.resource, fragment).or_else(|| self.inside(scope.document, fragment))
        } else if let Some(whole) = self.resource(at, reference)? {
            // The name of a reference can include a fragment.
            Some(whole)
        } else if let Some(resource) = self.resource(at, address)? {
            self.inside(resource, fragment)
        } else if let Some((_, path)) = Draft::of_meta_schema(reference) {
            return Ok(Some(Target::MetaSchema(path)));
        } else {
            return Ok(Some(Target::Outside));
        };
        Ok(found.map(Target::Place))
    }

    fn add_document(&mut self, at: At) -> Result<Scope, SchemaError> {
        let address = self.resolve(at, 0, self.places[at].name.trim_end_matches('#'))?;
        // The name of a reference has precedence over an `$id`, which copies of a schema often share.
        self.resources.insert(address.clone(), at);
        self.addresses.insert(at, address);
        let declared = self.places.text(at, "$schema").and_then(Draft::of_meta_schema);
        let inherited = self.scopes.first().map_or(Draft::V7, |root| root.draft);
        let draft = declared.map_or(inherited, |(draft, _)| draft);
        Ok(Scope { document: at, resource: at, draft, role: Role::Schema })
    }

    fn add_names(&mut self, at: At, scope: &mut Scope) -> Result<(), SchemaError> {
        let text = |keyword| self.places.text(at, keyword).unwrap_or_default();
        let (address, fragment) = uri::split_fragment(text(scope.draft.id_keyword()));
        if !address.is_empty() {
            let address = self.resolve(at, scope.resource, address)?;
            let first = *self.resources.entry(address.clone()).or_insert(at);
            self.addresses.insert(at, address);
            scope.resource = if fragment.is_empty() { at } else { first };
        }
        for anchor in [fragment, text("$anchor"), text("$dynamicAnchor")] {
            if !anchor.is_empty() {
                self.anchors.entry((scope.resource, anchor)).or_insert(at);
            }
        }
        Ok(())
    }

    /// The names of all references, also of indirect ones, are relative to the root. So the root is tried as a second base.
    fn resource(&self, at: At, address: &str) -> Result<Option<At>, SchemaError> {
        let Scope { resource, draft, .. } = self.scopes[at];
        // Up to draft 7, an `$id` beside the `$ref` does not change the base, so the base around both comes first.
        let is_beside_id = draft <= Draft::V7 && self.places[at].parent == Some(resource);
        let outer = self.places[resource].parent.filter(|_| is_beside_id).map(|it| self.resource_around(it));
        for base in outer.into_iter().chain([resource, 0]) {
            if let Some(resource) = self.resources.get(&self.resolve(at, base, address)?) {
                return Ok(Some(*resource));
            }
        }
        Ok(None)
    }

    fn resolve(&self, at: At, base: At, address: &str) -> Result<String, SchemaError> {
        let base = self.addresses.get(&base).map_or("", String::as_str);
        self.places.count_copy(at, base.len() + address.len())?;
        Ok(uri::resolve(base, address))
    }

    fn inside(&self, resource: At, fragment: &str) -> Option<At> {
        let pointer = uri::decode(fragment);
        self.follow(resource, &pointer)
            .or_else(|| self.anchors.get(&(resource, fragment)).copied())
            // Confluent also finds the members of `definitions` by the newer name.
            .or_else(|| {
                self.follow(self.places.child(resource, "definitions")?, pointer.strip_prefix("/$defs")?)
            })
    }

    fn follow(&self, start: At, pointer: &str) -> Option<At> {
        let mut names = pointer.split('/');
        names.next().filter(|first| first.is_empty())?;
        names.try_fold(start, |at, name| self.places.child(at, &name.replace("~1", "/").replace("~0", "~")))
    }
}
