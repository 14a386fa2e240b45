//! The tags inside the text of a schema, such as `PII` on a field. Rules of clients select fields by them.

mod in_json;

use std::collections::{BTreeMap, BTreeSet};

pub use crate::entity::EntityKind;
use crate::entity::TagVisitor;
use crate::json::{Comments, Json};
use crate::{SchemaError, SchemaType, protobuf};

/// Each entity repeats the path of its parent, so this limit bounds the work.
const PATH_BYTES_MAX: usize = 2000;

/// A record or field with tags.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Tagged {
    /// What the path names.
    pub kind: EntityKind,
    /// Such as `shop.Order.id` in Avro, `object.id` in JSON Schema, and `Order.id` in Protobuf.
    pub path: String,
    /// The tags.
    pub tags: Vec<String>,
}

/// The records and fields that have tags, in the order of the text. References are not followed.
///
/// # Errors
/// If the text cannot be read, or a path has more than 2,000 bytes.
pub fn find(schema_type: &SchemaType, text: &str) -> Result<Vec<Tagged>, SchemaError> {
    let mut found = Vec::new();
    visit(schema_type, text, &mut |kind, paths, tags| {
        if !tags.is_empty() {
            found.push(Tagged { kind, path: paths[0].clone(), tags: tags.to_vec() });
        }
        Ok(None)
    })?;
    Ok(found)
}

/// The text after adding some tags, and then removing others.
///
/// # Errors
/// As [`find`], and if the schema has nothing with one of the paths.
pub fn edit(
    schema_type: &SchemaType,
    text: &str,
    added: &[Tagged],
    removed: &[Tagged],
) -> Result<String, SchemaError> {
    let mut edits = [added, removed].map(|list| {
        let mut by_entity = BTreeMap::<_, Vec<&String>>::new();
        for Tagged { kind, path, tags } in list {
            by_entity.entry((*kind, path.trim_start_matches('.').to_owned())).or_default().extend(tags);
        }
        by_entity
    });
    let text = visit(schema_type, text, &mut |kind, paths, tags| {
        let [added, removed] = edits.each_mut().map(|edits| {
            Vec::from_iter(paths.iter().filter_map(|path| edits.remove(&(kind, path.clone()))).flatten())
        });
        let mut excluded = BTreeSet::<&String>::new();
        excluded.extend(removed);
        let new: Vec<_> = tags.iter().chain(added).filter(|tag| excluded.insert(*tag)).cloned().collect();
        Ok((new != tags).then_some(new))
    })?;
    match edits.iter().flat_map(BTreeMap::keys).next() {
        Some((EntityKind::Record, path)) => {
            Err(SchemaError::invalid(path, "the schema has no such record to tag"))
        }
        Some((EntityKind::Field, path)) => {
            Err(SchemaError::invalid(path, "the schema has no such field to tag"))
        }
        None => Ok(text),
    }
}

fn visit(schema_type: &SchemaType, text: &str, visitor: &mut TagVisitor<'_>) -> Result<String, SchemaError> {
    let visitor: &mut TagVisitor<'_> =
        &mut |kind, paths, tags| check_length(&paths[0]).and_then(|()| visitor(kind, paths, tags));
    let walk = match schema_type {
        SchemaType::Avro => in_json::avro,
        SchemaType::Json => in_json::json_schema,
        SchemaType::Protobuf => return protobuf::visit_tags(text, visitor),
        SchemaType::Other(_) => return Err(schema_type.unsupported()),
    };
    let mut json = Json::parse(text, Comments::Allowed)?;
    walk(&mut json, "", visitor)?;
    Ok(json.to_string())
}

fn check_length(path: &str) -> Result<(), SchemaError> {
    if path.len() > PATH_BYTES_MAX {
        return Err(SchemaError::invalid(
            &format!("{path:.100}…"),
            &format!("a path for tags has more than {PATH_BYTES_MAX} bytes"),
        ));
    }
    Ok(())
}
