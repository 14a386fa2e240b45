//! Reads the keywords that apply other schemas.

use super::{Compiler, count};
use crate::SchemaError;
use crate::json_schema::constraints::{Applicator, Id, Properties};
use crate::json_schema::read::keywords::Keywords;
use crate::json_schema::read::places::At;
use crate::json_schema::read::uri::Draft;

impl<'a> Compiler<'a> {
    pub(super) fn applicators(&mut self, keywords: &Keywords<'a>) -> Result<Vec<Applicator>, SchemaError> {
        let (mut all, places) = (Vec::new(), self.places);
        all.extend(self.properties(keywords));
        all.extend(self.items(keywords));
        // The keywords are sorted, so the two that depend on what all others have evaluated come last.
        for keyword in &keywords.all {
            let at = keyword.at;
            self.constraints.has_unevaluated |= keyword.name.starts_with("unevaluated");
            match keyword.name {
                "$ref" | "$recursiveRef" | "$dynamicRef" => all.push(self.reference(keyword)?),
                "allOf" => all.extend(self.ids_in(at).into_iter().map(Applicator::Also)),
                "anyOf" => all.push(Applicator::AnyOf(self.ids_in(at))),
                "oneOf" => all.push(Applicator::OneOf(self.ids_in(at))),
                "not" => all.push(Applicator::Not(self.id_of(at))),
                "if" => all.push(Applicator::If {
                    condition: self.id_of(at),
                    then: self.schema_in(keywords, "then"),
                    otherwise: self.schema_in(keywords, "else"),
                }),
                "dependencies" | "dependentSchemas" => {
                    for at in places[at].children.clone().filter(|at| places[*at].json.as_array().is_none()) {
                        all.push(Applicator::Dependent(places[at].name.to_owned(), self.id_of(at)));
                    }
                }
                "contains" => {
                    let limit = |name| keywords.value(name).and_then(count);
                    all.push(Applicator::Contains {
                        schema: self.id_of(at),
                        count: limit("minContains").unwrap_or(1)..=limit("maxContains").unwrap_or(usize::MAX),
                        evaluates: keywords.draft == Draft::V2020,
                    });
                }
                "propertyNames" => all.push(Applicator::PropertyNames(self.id_of(at))),
                "unevaluatedItems" => all.push(Applicator::UnevaluatedItems(self.id_of(at))),
                "unevaluatedProperties" => all.push(Applicator::UnevaluatedProperties(self.id_of(at))),
                _ => {}
            }
        }
        Ok(all)
    }

    fn properties(&mut self, keywords: &Keywords<'a>) -> Option<Applicator> {
        let places = self.places;
        let members = |name| keywords.get(name).map_or(0..0, |keyword| places[keyword.at].children.clone());
        let mut it = Properties {
            additional: self.schema_in(keywords, "additionalProperties"),
            ..Properties::default()
        };
        for at in members("properties") {
            it.named.insert(places[at].name.to_owned(), self.id_of(at));
        }
        for at in members("patternProperties") {
            it.patterns.push((self.matcher(places[at].name), self.id_of(at)));
        }
        (it.additional.is_some() || it.named.len() + it.patterns.len() > 0)
            .then_some(Applicator::Properties(it))
    }

    fn items(&mut self, keywords: &Keywords<'a>) -> Option<Applicator> {
        let (first, rest) = if keywords.draft == Draft::V2020 {
            ("prefixItems", "items")
        } else {
            ("items", "additionalItems")
        };
        Some(match keywords.get(first).filter(|first| first.value.as_array().is_some()) {
            Some(first) => {
                Applicator::Items { first: self.ids_in(first.at), rest: self.schema_in(keywords, rest) }
            }
            None => Applicator::Items { first: Vec::new(), rest: Some(self.schema_in(keywords, "items")?) },
        })
    }

    fn schema_in(&mut self, keywords: &Keywords<'a>, name: &str) -> Option<Id> {
        keywords.get(name).map(|keyword| self.id_of(keyword.at))
    }

    fn ids_in(&mut self, list: At) -> Vec<Id> {
        self.places[list].children.clone().map(|at| self.id_of(at)).collect()
    }
}
