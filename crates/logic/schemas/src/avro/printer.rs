//! Prints types as Java's `Schema.toString` does: each named type is defined at its first use.

use std::collections::BTreeSet;

use super::model::{Field, Heading, Kind, Type, TypeId};
use super::name::Name;
use crate::json::{DEPTH_MAX, Json};

/// The JSON of `root`, in which the `referenced` types have only their names. `None` if it is too deep to be parsed again.
pub(super) fn print(types: &[Type], root: TypeId, referenced: &BTreeSet<Name>) -> Option<Json> {
    let json = Printer { types, known: referenced.iter().collect() }.json(root, "", 0)?;
    (depth_of(&json) <= DEPTH_MAX).then_some(json)
}

struct Printer<'a> {
    types: &'a [Type],
    known: BTreeSet<&'a Name>,
}

impl Printer<'_> {
    fn json(&mut self, id: TypeId, outer: &str, depth: usize) -> Option<Json> {
        if depth > DEPTH_MAX {
            return None;
        }
        let printed = &self.types[id];
        if let Some(name) = printed.name()
            && !self.known.insert(name)
        {
            return Some(relative(name, outer));
        }
        let namespace = printed.name().map_or(outer, |name| &name.namespace);
        let is_error = matches!(&printed.kind, Kind::Record(record) if record.is_error);
        let mut object = Object::default();
        object.text("type", Some(if is_error { "error" } else { printed.kind.word() }));
        if let Some(Heading { name, doc, .. }) = printed.heading.as_deref() {
            object.text("name", Some(&name.short));
            object.text("namespace", (namespace != outer).then_some(namespace));
            object.text("doc", doc.as_deref());
        }
        match &printed.kind {
            Kind::Union(branches) => {
                let branches = branches.iter().map(|branch| self.json(*branch, namespace, depth + 1));
                return branches.collect::<Option<_>>().map(Json::Array);
            }
            Kind::Array(items) => object.add("items", self.json(*items, namespace, depth + 1)?),
            Kind::Map(values) => object.add("values", self.json(*values, namespace, depth + 1)?),
            Kind::Record(record) => {
                let fields = record.fields.iter().map(|field| self.field(field, namespace, depth + 2));
                object.add("fields", Json::Array(fields.collect::<Option<_>>()?));
            }
            Kind::Enum(enumeration) => {
                object.add("symbols", Json::Array(strings(&enumeration.symbols)));
                object.text("default", enumeration.default.as_deref());
            }
            Kind::Fixed(size) => object.add("size", i64::from(*size).into()),
            primitive if printed.properties.is_empty() => return Some(primitive.word().into()),
            _ => {}
        }
        object.0.extend_from_slice(&printed.properties);
        object.aliases(printed.aliases().iter().map(|alias| relative(alias, namespace)).collect());
        Some(Json::Object(object.0))
    }

    fn field(&mut self, field: &Field, namespace: &str, depth: usize) -> Option<Json> {
        let mut object = Object::default();
        object.text("name", Some(&field.name));
        object.add("type", self.json(field.type_id, namespace, depth + 1)?);
        object.text("doc", field.doc.as_deref());
        if let Some(default) = &field.default {
            object.add("default", default.clone());
        }
        object.text("order", field.order);
        object.aliases(strings(&field.aliases));
        object.0.extend_from_slice(&field.properties);
        Some(Json::Object(object.0))
    }
}

#[derive(Default)]
struct Object(Vec<(String, Json)>);

impl Object {
    fn add(&mut self, key: &str, value: Json) {
        self.0.push((key.to_owned(), value));
    }

    fn text(&mut self, key: &str, text: Option<&str>) {
        if let Some(text) = text {
            self.add(key, text.into());
        }
    }

    fn aliases(&mut self, aliases: Vec<Json>) {
        if !aliases.is_empty() {
            self.add("aliases", Json::Array(aliases));
        }
    }
}

/// The name as it is written inside `namespace`. A name that looks like a keyword keeps its namespace.
fn relative(name: &Name, namespace: &str) -> Json {
    let short = name.short.as_str();
    let is_keyword = Kind::primitive(short).is_some()
        || ["record", "enum", "array", "map", "union", "fixed"].contains(&short);
    if *name.namespace == *namespace && !is_keyword { short.into() } else { Json::String(name.to_string()) }
}

fn strings(texts: &[String]) -> Vec<Json> {
    texts.iter().cloned().map(Json::String).collect()
}

fn depth_of(json: &Json) -> usize {
    match json {
        Json::Array(items) => 1 + items.iter().map(depth_of).max().unwrap_or(0),
        Json::Object(members) => 1 + members.iter().map(|(_, value)| depth_of(value)).max().unwrap_or(0),
        _ => 0,
    }
}
