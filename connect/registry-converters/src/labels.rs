//! The properties in which Avro and JSON Schema keep the name, the description, the version and the parameters of a Connect schema.

use connect_model::{Schema, Type};
use schemas::json::Json;

use crate::shape::object;

/// The properties for the name and for the description.
pub(crate) type Names = [&'static str; 2];

pub(crate) fn properties(schema: &Schema, [name, doc]: Names) -> Vec<(&'static str, Json)> {
    let parameters = schema.parameters().iter().map(|(name, value)| (name.as_str(), value.as_str().into()));
    let all = [
        (doc, schema.doc().map(Json::from)),
        ("connect.version", schema.version().map(|version| i64::from(version).into())),
        ("connect.parameters", (!schema.parameters().is_empty()).then(|| object(parameters))),
        (name, schema.name().map(Json::from)),
    ];
    all.into_iter().filter_map(|(name, value)| Some((name, value?))).collect()
}

pub(crate) fn apply(mut schema: Schema, node: &Json, [name, doc]: Names) -> Schema {
    if let Some(name) = text(node, name) {
        schema = schema.named(name);
    }
    if let Some(doc) = text(node, doc) {
        schema = schema.with_doc(doc);
    }
    if let Some(version) = integer(node, "connect.version") {
        schema = schema.with_version(version);
    }
    match node.get("connect.parameters").and_then(Json::as_object) {
        Some(parameters) => schema
            .with_parameters(parameters.iter().filter_map(|(name, value)| Some((name, value.as_str()?)))),
        None => schema,
    }
}

/// The type in a property `connect.type`, or else `usual`.
pub(crate) fn kind(name: Option<&str>, usual: Type) -> Type {
    let kinds =
        [Type::Int8, Type::Int16, Type::Int32, Type::Int64, Type::Float32, Type::Float64, Type::Bytes];
    kinds.into_iter().find(|kind| name == Some(kind.name())).unwrap_or(usual)
}

pub(crate) fn text<'a>(node: &'a Json, name: &str) -> Option<&'a str> {
    node.get(name)?.as_str()
}

pub(crate) fn integer(node: &Json, name: &str) -> Option<i32> {
    node.get(name)?.as_i64()?.try_into().ok()
}
