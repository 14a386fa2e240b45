//! Turns documents into the constraints of validation, with the same queue and the same targets as for compatibility.

mod applicators;
mod assertions;

use std::collections::BTreeMap;
use std::sync::Arc;

use super::keywords::{Keyword, Keywords};
use super::places::{At, Places};
use super::targets::{Target, Targets};
use super::uri::{self, Draft};
use crate::data::Steps;
use crate::json::Json;
use crate::json_schema::constraints::{Applicator, Assertion, Constraints, Id, Subschema};
use crate::json_schema::formats::TextFormat;
use crate::json_schema::matcher::{COMPILING_STEPS_MAX, Matcher};
use crate::{Referenced, SchemaError, Strictness};

/// The constraints of `root` and of all that it uses. A keyword with a wrong value is ignored, as in any stored schema.
pub fn constraints(root: Json, references: &[Referenced<'_>]) -> Result<Constraints, SchemaError> {
    let documents = super::documents(root, references)?;
    let places = &Places::new(&documents);
    let mut compiler = Compiler {
        places,
        targets: Targets::new(places)?,
        ids: vec![None; places.count()],
        queue: Vec::new(),
        unused_anchors: BTreeMap::new(),
        matchers: BTreeMap::new(),
        compiling_steps: Steps(COMPILING_STEPS_MAX),
        constraints: Constraints::default(),
    };
    for at in compiler.targets.schemas() {
        if let Some(anchor) = compiler.dynamic_anchor(at) {
            compiler.unused_anchors.entry(anchor).or_default().push(at);
        }
    }
    compiler.id_of(0);
    while let Some(&at) = compiler.queue.get(compiler.constraints.schemas.len()) {
        let schema = compiler.schema(at)?;
        compiler.constraints.schemas.push(schema);
    }
    Ok(compiler.constraints)
}

struct Compiler<'a> {
    places: &'a Places<'a>,
    targets: Targets<'a>,
    /// For each place, its id if it is used as a schema.
    ids: Vec<Option<Id>>,
    /// For each id, its place.
    queue: Vec<At>,
    /// The dynamic anchors that no reference has used so far.
    unused_anchors: BTreeMap<&'a str, Vec<At>>,
    matchers: BTreeMap<&'a str, Arc<Matcher>>,
    compiling_steps: Steps,
    constraints: Constraints,
}

impl<'a> Compiler<'a> {
    fn schema(&mut self, at: At) -> Result<Subschema, SchemaError> {
        let mut schema = Subschema { resource: self.targets.resource_around(at), ..Subschema::default() };
        match self.places[at].json {
            Json::Bool(false) => schema.assertions.push(Assertion::Never),
            Json::Object(_) => {
                let keywords = Keywords::read(self.places, at, self.targets.draft(at), Strictness::Stored)?;
                schema.assertions = self.assertions(&keywords)?;
                schema.applicators = self.applicators(&keywords)?;
                self.add_format_and_default(&keywords, &mut schema)?;
            }
            _ => {}
        }
        Ok(schema)
    }

    fn add_format_and_default(
        &self,
        keywords: &Keywords<'a>,
        schema: &mut Subschema,
    ) -> Result<(), SchemaError> {
        let draft = match keywords.draft {
            Draft::V4 => 4,
            Draft::V6 => 6,
            Draft::V7 => 7,
            Draft::V2019 | Draft::V2020 => return Ok(()),
        };
        schema.format = keywords.value("format").and_then(|name| TextFormat::named(name.as_str()?, draft));
        let Some(default) = keywords.get("default") else { return Ok(()) };
        self.places.count_copy(default.at, schema.default.insert(default.value.to_string()).len())
    }

    fn reference(&mut self, keyword: &Keyword<'a>) -> Result<Applicator, SchemaError> {
        let uri = keyword.value.as_str().unwrap_or_default();
        let Target::Place(target) = self.targets.find(keyword.at, uri)? else {
            return Ok(Applicator::Unresolved(uri.to_owned()));
        };
        let (id, anchor) = (self.id_of(target), uri::split_fragment(uri).1);
        if keyword.name == "$ref" || self.dynamic_anchor(target) != Some(anchor) {
            return Ok(Applicator::Also(id));
        }
        for at in self.unused_anchors.remove(anchor).unwrap_or_default() {
            let (resource, id) = (self.targets.resource_around(at), self.id_of(at));
            self.constraints
                .dynamic_anchors
                .entry(anchor.to_owned())
                .or_default()
                .entry(resource)
                .or_insert(id);
        }
        Ok(Applicator::Dynamic(anchor.to_owned(), id))
    }

    fn dynamic_anchor(&self, at: At) -> Option<&'a str> {
        let flag =
            self.places.child(at, "$recursiveAnchor").and_then(|flag| self.places[flag].json.as_bool());
        let is_recursive = flag == Some(true) && self.targets.resource_around(at) == at;
        self.places.text(at, "$dynamicAnchor").or(is_recursive.then_some(""))
    }

    fn matcher(&mut self, source: &'a str) -> Arc<Matcher> {
        let compile = || Arc::new(Matcher::new(source, &mut self.compiling_steps));
        Arc::clone(self.matchers.entry(source).or_insert_with(compile))
    }

    /// The id of the schema at `at`. The first call queues the schema.
    fn id_of(&mut self, at: At) -> Id {
        *self.ids[at].get_or_insert_with(|| {
            self.queue.push(at);
            self.queue.len() - 1
        })
    }
}

/// The value of a keyword such as `maxItems`, which may be written as 2.0, or exceed every size.
fn count(value: &Json) -> Option<usize> {
    super::keywords::digits(value)?.parse::<f64>().ok().map(|number| number as usize)
}
