//! The records and fields of Avro and JSON Schema, whose tags are in the member `confluent:tags`.

use super::check_length;
use crate::SchemaError;
use crate::entity::{EntityKind, TagVisitor};
use crate::json::Json;

const TAGS: &str = "confluent:tags";

type Visited = Result<(), SchemaError>;

/// Visits an Avro type in a namespace. A path can leave the namespace out, and then means the first record with that name.
pub(super) fn avro(json: &mut Json, namespace: &str, visitor: &mut TagVisitor<'_>) -> Visited {
    let inner = match text(json, "type") {
        Some("record" | "error") => return record(json, namespace, visitor),
        Some("array") => "items",
        Some("map") => "values",
        _ => "type",
    };
    for branch in items(json) {
        avro(branch, namespace, visitor)?;
    }
    member(json, inner).map_or(Ok(()), |inner| avro(inner, namespace, visitor))
}

fn record(json: &mut Json, outer: &str, visitor: &mut TagVisitor<'_>) -> Visited {
    let name = text(json, "name").unwrap_or_default();
    let (namespace, name) = name.rsplit_once('.').unwrap_or((text(json, "namespace").unwrap_or(outer), name));
    let paths = [format!("{namespace}.{name}").trim_start_matches('.').to_owned(), name.to_owned()];
    let namespace = namespace.to_owned();
    visit(json, EntityKind::Record, &paths, visitor)?;
    for field in member(json, "fields").map(items).unwrap_or_default() {
        let paths =
            paths.each_ref().map(|path| format!("{path}.{}", text(field, "name").unwrap_or_default()));
        visit(field, EntityKind::Field, &paths, visitor)?;
        avro(field, &namespace, visitor)?;
    }
    Ok(())
}

/// Visits a JSON Schema whose paths begin with `prefix`. Branches are numbered in the order of the text.
pub(super) fn json_schema(json: &mut Json, prefix: &str, visitor: &mut TagVisitor<'_>) -> Visited {
    if text(json, "type") == Some("object") || json.get("properties").is_some() {
        visit(json, EntityKind::Record, &[format!("{prefix}object")], visitor)?;
    }
    subschemas(json, prefix, visitor)
}

fn subschemas(json: &mut Json, prefix: &str, visitor: &mut TagVisitor<'_>) -> Visited {
    check_length(prefix)?;
    for (keyword, value) in members(json) {
        match keyword.as_str() {
            "properties" => {
                for (name, property) in members(value) {
                    visit(property, EntityKind::Field, &[format!("{prefix}object.{name}")], visitor)?;
                    subschemas(property, &format!("{prefix}object.{name}."), visitor)?;
                }
            }
            "definitions" | "$defs" => {
                for (name, definition) in members(value) {
                    json_schema(definition, &format!("{prefix}object.{keyword}.{name}."), visitor)?;
                }
            }
            "allOf" | "anyOf" | "oneOf" => {
                for (at, branch) in items(value).iter_mut().enumerate() {
                    json_schema(branch, &format!("{prefix}{}.{at}.", keyword.to_ascii_lowercase()), visitor)?;
                }
            }
            "items" => json_schema(value, &format!("{prefix}array."), visitor)?,
            "not" => json_schema(value, &format!("{prefix}not."), visitor)?,
            "if" | "then" | "else" => {
                json_schema(value, &format!("{prefix}conditional.{keyword}."), visitor)?
            }
            _ => {}
        }
    }
    Ok(())
}

fn visit(json: &mut Json, kind: EntityKind, paths: &[String], visitor: &mut TagVisitor<'_>) -> Visited {
    let old = json.get(TAGS).and_then(Json::as_array).unwrap_or_default();
    let old: Vec<_> =
        old.iter().map(|tag| tag.as_str().map_or_else(|| tag.to_string(), str::to_owned)).collect();
    if let Json::Object(members) = json
        && let Some(new) = visitor(kind, paths, &old)?
    {
        let position = members.iter().position(|(name, _)| name == TAGS).unwrap_or(members.len());
        members.retain(|(name, _)| name != TAGS);
        if !new.is_empty() {
            members.insert(
                position,
                (TAGS.to_owned(), Json::Array(new.into_iter().map(Json::String).collect())),
            );
        }
    }
    Ok(())
}

fn text<'a>(json: &'a Json, name: &str) -> Option<&'a str> {
    json.get(name)?.as_str()
}

fn member<'a>(json: &'a mut Json, name: &str) -> Option<&'a mut Json> {
    members(json).iter_mut().find(|(known, _)| known == name).map(|(_, value)| value)
}

fn members(json: &mut Json) -> &mut [(String, Json)] {
    if let Json::Object(members) = json { members } else { &mut [] }
}

fn items(json: &mut Json) -> &mut [Json] {
    if let Json::Array(items) = json { items } else { &mut [] }
}
