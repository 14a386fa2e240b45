//! Reads `type`, and the keywords that apply to one type.

use std::collections::{BTreeMap, BTreeSet};

use super::Builder;
use super::keywords::{Keywords, TYPES, digits, one_or_several};
use super::uri::Draft;
use crate::json::{Decimal, Json};
use crate::json_schema::limits::{self, Bound, Limit};
use crate::json_schema::model::{
    Allowed, Array, Node, NodeId, Object, Operator, Others, STRING_KEYWORDS, Shape,
};

impl Builder<'_> {
    /// A node for `type`, and one for each other type that has keywords here: `{"maxLength":5}` counts as a string.
    pub(super) fn typed_parts(&mut self, keywords: &Keywords<'_>) -> Vec<Node> {
        let declared = keywords.value("type").map(one_or_several).unwrap_or_default();
        let is_declared = |name: &str| declared.iter().any(|it| it.as_str() == Some(name));
        let (mut parts, mut implied) = (Vec::new(), Vec::new());
        for name in TYPES {
            let has_keywords = keywords.all.iter().any(|keyword| keyword.for_type == name);
            if is_declared(name) {
                parts.push(self.of_type(name, keywords));
            } else if has_keywords && !(name == "number" && is_declared("integer")) {
                implied.push(self.of_type(name, keywords));
            }
        }
        if let Some(Json::Array(_)) = keywords.value("type") {
            parts = vec![self.combine(Operator::Any, parts)];
        }
        parts.append(&mut implied);
        parts
    }

    fn of_type(&mut self, name: &str, keywords: &Keywords<'_>) -> Node {
        let (shape, limits): (_, &[&'static [Limit; 2]]) = match name {
            "null" => (Shape::Null, &[]),
            "boolean" => (Shape::Boolean, &[]),
            "object" => (self.object(keywords), &[&limits::OF_OBJECTS]),
            "array" if keywords.draft >= Draft::V2019 && keywords.get("contains").is_some() => {
                (self.array(keywords), &[&limits::OF_ARRAYS, &limits::OF_CONTAINS])
            }
            "array" => (self.array(keywords), &[&limits::OF_ARRAYS]),
            "string" => {
                let text =
                    |[name, ..]: [&str; 3]| keywords.value(name).and_then(Json::as_str).map(str::to_owned);
                (Shape::String { keywords: Box::new(STRING_KEYWORDS.map(text)) }, &[&limits::OF_STRINGS])
            }
            _ => {
                let multiple_of = keywords.value("multipleOf").and_then(digits).and_then(Decimal::parse);
                let shape = Shape::Number { is_integer: name == "integer", multiple_of };
                (shape, &[&limits::OF_NUMBERS, &limits::OF_NUMBERS_EXCLUSIVE])
            }
        };
        let bounds = limits.iter().copied().flatten().filter_map(|limit| bound(limit, keywords)).collect();
        Node { bounds, ..shape.into() }
    }

    fn object(&mut self, keywords: &Keywords<'_>) -> Shape {
        let mut dependent_schemas = self.schemas_by_name(keywords, "dependentSchemas");
        let mut dependent_names = BTreeMap::new();
        let dependencies = keywords.get("dependencies").or(keywords.get("dependentRequired"));
        for at in dependencies.map_or(0..0, |keyword| self.places[keyword.at].children.clone()) {
            let name = self.places[at].name.to_owned();
            match self.places[at].json.as_array() {
                Some([]) => {}
                Some(needed) => _ = dependent_names.insert(name, names(needed)),
                None => _ = dependent_schemas.insert(name, self.id_of(at)),
            }
        }
        Shape::Object(Box::new(Object {
            properties: self.schemas_by_name(keywords, "properties"),
            patterns: self.schemas_by_name(keywords, "patternProperties"),
            property_names: self.schema_in(keywords, "propertyNames"),
            required: names(keywords.value("required").and_then(Json::as_array).unwrap_or_default()),
            dependent_names,
            dependent_schemas,
            others: self.others(keywords, "additionalProperties", "unevaluatedProperties"),
        }))
    }

    fn array(&mut self, keywords: &Keywords<'_>) -> Shape {
        let prefix = keywords.get("prefixItems").map(|list| self.ids_in(list.at)).unwrap_or_default();
        let (items, tuple, additional) = match keywords.get("items").map(|items| (items.at, items.value)) {
            None => (None, prefix, "additionalItems"),
            Some((at, Json::Array(_))) => (None, self.ids_in(at), "additionalItems"),
            Some((_, Json::Bool(_))) if keywords.draft >= Draft::V2019 => (None, prefix, "items"),
            Some(_) if !prefix.is_empty() => (None, prefix, "items"),
            Some((at, _)) => (Some(self.id_of(at)), prefix, "additionalItems"),
        };
        let is_unique = keywords.value("uniqueItems") == Some(&Json::Bool(true));
        let others = self.others(keywords, additional, "unevaluatedItems");
        let contains = self.schema_in(keywords, "contains");
        Shape::Array(Box::new(Array { items, tuple, contains, is_unique, others }))
    }

    fn others(&mut self, keywords: &Keywords<'_>, additional: &str, unevaluated: &str) -> Others {
        let additional = match keywords.get(additional).map(|keyword| (keyword.at, keyword.value)) {
            None | Some((_, Json::Bool(true))) => Allowed::All,
            Some((_, Json::Bool(false))) => Allowed::Nothing,
            Some((at, _)) => Allowed::Only(self.id_of(at)),
        };
        Others { additional, unevaluated: self.schema_in(keywords, unevaluated) }
    }

    fn schemas_by_name(&mut self, keywords: &Keywords<'_>, name: &str) -> BTreeMap<String, NodeId> {
        let members = keywords.get(name).map_or(0..0, |keyword| self.places[keyword.at].children.clone());
        members.map(|at| (self.places[at].name.to_owned(), self.id_of(at))).collect()
    }
}

fn bound(limit: &'static Limit, keywords: &Keywords<'_>) -> Option<Bound> {
    let default = (limit.keyword == "minContains").then_some("1");
    // In draft 4, an exclusive limit is a flag for the value of the inclusive one.
    let value = match (limit.keyword, keywords.value(limit.keyword)) {
        ("exclusiveMaximum", Some(Json::Bool(true))) => keywords.value("maximum"),
        ("exclusiveMinimum", Some(Json::Bool(true))) => keywords.value("minimum"),
        (_, value) => value,
    };
    let text = value.and_then(digits).or(default)?;
    Some(Bound { limit, value: text.parse().ok()?, text: text.to_owned() })
}

fn names(list: &[Json]) -> BTreeSet<String> {
    list.iter().filter_map(Json::as_str).map(str::to_owned).collect()
}
