//! Connect's schemas as JSON Schema, and JSON Schemas as shapes, with the keywords that Confluent's converter uses.

use std::collections::{BTreeMap, BTreeSet};

use connect_model::{Field, Schema, Type};
use schemas::Referenced;
use schemas::json::{Comments, Json};

use crate::labels::{self, Names};
use crate::scalars::{default_of, to_value};
use crate::shape::{
    Expansion, Form, Language, Member, Outcome, Rules, Shape, failed, has_text_keys, object, part,
};

const LABELS: Names = ["title", "description"];
const INDEX: &str = "connect.index";
const KIND: &str = "connect.type";

pub(crate) fn text(rules: Rules, schema: &Schema) -> Outcome<String> {
    Ok(print(rules.closes_objects, schema, None)?.to_string())
}

/// A Connect schema as a JSON Schema; `None` if it is invalid.
pub fn json_schema_of(schema: &Schema) -> Option<Json> {
    print(false, schema, None).ok()
}

/// `index` is the position of a field.
fn print(closes_objects: bool, schema: &Schema, index: Option<i64>) -> Outcome<Json> {
    let (kind, items) = (schema.kind(), || print(closes_objects, part(schema.items())?, None));
    let (word, parts) = match kind {
        Type::Int8 | Type::Int16 | Type::Int32 | Type::Int64 => ("integer", None),
        Type::Bytes if schema.logical().is_none() => ("string", None),
        Type::Float32 | Type::Float64 | Type::Bytes => ("number", None),
        Type::Boolean | Type::String => (kind.name(), None),
        Type::Array => ("array", Some(("items", items()?))),
        Type::Map if has_text_keys(schema) => ("object", Some(("additionalProperties", items()?))),
        Type::Map => {
            let entry = [
                Field::new("key", part(schema.keys())?.clone()),
                Field::new("value", part(schema.items())?.clone()),
            ];
            ("array", Some(("items", print(closes_objects, &Schema::structure(entry)?, None)?)))
        }
        Type::Struct => {
            let fields = (0..).zip(schema.fields()).map(|(index, field)| {
                Ok((field.name(), print(closes_objects, field.schema(), Some(index))?))
            });
            ("object", Some(("properties", object(fields.collect::<Outcome<Vec<_>>>()?))))
        }
    };
    let mut members = vec![("type", Json::from(word))];
    members.extend((kind != Type::Struct && word != kind.name()).then(|| (KIND, kind.name().into())));
    members.extend(labels::properties(schema, LABELS).into_iter().chain(parts));
    members.extend(
        (kind == Type::Struct && closes_objects).then_some(("additionalProperties", Json::Bool(false))),
    );
    members.extend(default_of(Language::Json, schema).map(|default| ("default", default)));
    if schema.is_optional() {
        members = vec![("oneOf", Json::Array(vec![object([("type", "null".into())]), object(members)]))];
    }
    Ok(object(members.into_iter().chain(index.map(|index| (INDEX, index.into())))))
}

pub(crate) fn shape(text: &str, references: &[Referenced<'_>]) -> Outcome<Shape> {
    let parse = |text| Json::parse(text, Comments::Allowed).map_err(failed);
    let (root, documents) =
        (parse(text)?, references.iter().map(|it| Ok((it.name, parse(it.text)?))).collect::<Outcome<_>>()?);
    Parser { documents: &documents, expansion: Expansion::default() }.shape(&root, &root, 0)
}

struct Parser<'a> {
    documents: &'a BTreeMap<&'a str, Json>,
    expansion: Expansion,
}

impl<'a> Parser<'a> {
    fn shape(&mut self, node: &'a Json, document: &'a Json, depth: usize) -> Outcome<Shape> {
        self.expansion.add(depth, 0)?;
        if let Some(address) = labels::text(node, "$ref") {
            let (target, document) = self
                .resolve(address, document)
                .ok_or_else(|| failed(format!("the $ref {address:.200} cannot be followed")))?;
            self.expansion.add(depth, target.to_string().len())?;
            return self.shape(target, document, depth + 1);
        }
        let listed = node
            .get("type")
            .map_or(&[][..], |listed| listed.as_array().unwrap_or(std::slice::from_ref(listed)));
        let mut words = BTreeSet::from_iter(listed.iter().filter_map(Json::as_str));
        let allows_null = words.remove("null");
        let (kind, branches) =
            (labels::text(node, KIND), node.get("oneOf").or(node.get("anyOf")).and_then(Json::as_array));
        let (properties, others) =
            (node.get("properties").and_then(Json::as_object), node.get("additionalProperties"));
        let has_texts = node
            .get("enum")
            .and_then(Json::as_array)
            .is_some_and(|all| all.iter().all(|it| it.as_str().is_some()));
        let shape = match (&Vec::from_iter(words)[..], properties, branches) {
            _ if node.get("allOf").is_some() => return Ok(Shape::untyped()),
            ([], None, Some(branches)) => self.union(branches, document, depth + 1)?,
            (["object"] | [], Some(properties), None) => {
                self.structure(node, properties, document, depth + 1)?
            }
            (["object"], None, None) => match others.filter(|it| it.as_object().is_some()) {
                Some(values) => {
                    Shape::object(Shape::scalar(Type::String), self.shape(values, document, depth + 1)?)
                }
                None => return Ok(Shape::untyped()),
            },
            (["array"], ..) => {
                let items = self.shape(node.get("items").unwrap_or(&Json::Null), document, depth + 1)?;
                if kind == Some("map") { Shape::entries(items) } else { Shape::array(items) }
            }
            (["integer"], ..) => Shape::scalar(labels::kind(kind, Type::Int64)),
            (["number"] | ["integer", "number"], ..) => Shape::scalar(labels::kind(kind, Type::Float64)),
            (["string"], ..) => Shape::scalar(labels::kind(kind, Type::String)),
            (["boolean"], ..) => Shape::scalar(Type::Boolean),
            ([], ..) if has_texts => Shape::scalar(Type::String),
            _ => return Ok(Shape::untyped()),
        };
        let shape = shape
            .with(|schema| labels::apply(if allows_null { schema.optional() } else { schema }, node, LABELS));
        Ok(match node.get("default").and_then(|default| to_value(Language::Json, &shape.schema, default)) {
            Some(default) => shape.with(|schema| schema.with_default(default)),
            None => shape,
        })
    }

    /// Follows the name of a reference and a JSON pointer. Returns the target and its document.
    fn resolve(&mut self, address: &str, own: &'a Json) -> Option<(&'a Json, &'a Json)> {
        let (name, pointer) = address.split_once('#').unwrap_or((address, ""));
        let document =
            if name.is_empty() { own } else { self.documents.get(address).or(self.documents.get(name))? };
        let mut steps = pointer.split('/');
        steps.next().filter(|anchor| anchor.is_empty())?;
        let target = steps.try_fold(document, |node, step| match node {
            Json::Array(items) => items.get(step.parse::<usize>().ok()?),
            _ => self
                .expansion
                .add(0, node.as_object()?.len())
                .ok()
                .and(node.get(&step.replace("~1", "/").replace("~0", "~"))),
        });
        Some((target?, document))
    }

    fn union(&mut self, nodes: &'a [Json], document: &'a Json, depth: usize) -> Outcome<Shape> {
        let others = nodes.iter().filter(|node| labels::text(node, "type") != Some("null"));
        let shapes = others.map(|node| self.shape(node, document, depth)).collect::<Outcome<Vec<_>>>()?;
        let allows_null = shapes.len() < nodes.len() || shapes.iter().any(|shape| shape.schema.is_optional());
        let shape = match <[Shape; 1]>::try_from(shapes) {
            Ok([only]) => only,
            Err(shapes) => {
                let branches = (0..).zip(shapes).map(|(at, shape)| {
                    Member::new(&format!("{}.field.{at}", Schema::JSON_UNION), shape.with(Schema::optional))
                });
                Shape::structure(branches.collect(), Form::Union)?
                    .with(|schema| schema.named(Schema::JSON_UNION))
            }
        };
        Ok(shape.with(|schema| schema.optional_if(allows_null)))
    }

    fn structure(
        &mut self,
        node: &Json,
        properties: &'a [(String, Json)],
        document: &'a Json,
        depth: usize,
    ) -> Outcome<Shape> {
        let required = BTreeSet::from_iter(
            node.get("required").and_then(Json::as_array).into_iter().flatten().filter_map(Json::as_str),
        );
        let mut properties = Vec::from_iter(
            properties.iter().map(|(name, property)| (labels::integer(property, INDEX), name, property)),
        );
        properties.sort_by_key(|(index, ..)| index.unwrap_or(i32::MAX));
        let mut members = Vec::new();
        for (index, name, property) in properties {
            // A schema that came from Connect has no list `required`, and marks optional fields with null.
            let may_be_missing = index.is_none() && !required.contains(name.as_str());
            let shape = self
                .shape(property, document, depth)?
                .with(|schema| if may_be_missing { schema.optional() } else { schema });
            members.push(Member {
                default: default_of(Language::Json, &shape.schema).unwrap_or(Json::Null),
                ..Member::new(name, shape)
            });
        }
        Shape::structure(members, Form::Struct)
    }
}
