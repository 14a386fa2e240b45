//! `InsertField`: the topic, partition, offset or timestamp of a record, or a constant, becomes a field.

use std::mem::take;

use super::shape::{Shape, edit, shape};
use super::{Created, Side, keeping};
use crate::error::fail;
use crate::settings::{Key, NULLS, Problems, Settings};
use crate::{Field, Logical, Schema, SchemaCache, Text, Type, Value};

/// The first five are in the order of the schemas and values in [`create`].
pub(super) const KEYS: &[Key] = &[
    Key::string(
        "topic.field",
        "The field for the topic. Here and below, `!` after the name makes the field required.",
    ),
    Key::string("partition.field", "The field for the partition."),
    Key::string("offset.field", "The field for the offset; only in sinks."),
    Key::string("timestamp.field", "The field for the timestamp."),
    Key::string("static.field", "The field for `static.value`."),
    Key::string("static.value", "A constant string."),
    NULLS,
];

pub(super) fn create(settings: &Settings, side: Side) -> Created {
    let schemas: [Schema; 5] = [
        Type::String.into(),
        Type::Int32.into(),
        Type::Int64.into(),
        Logical::Timestamp.into(),
        Type::String.into(),
    ];
    let added = schemas.into_iter().enumerate().filter_map(|(index, schema)| {
        let name = settings.text(KEYS[index].name)?;
        Some((
            index,
            Field::new(
                name.strip_suffix(['!', '?']).unwrap_or(name),
                schema.optional_if(!name.ends_with('!')),
            ),
        ))
    });
    let added: Vec<_> = added.collect();
    if added.is_empty() {
        return Err(Problems::of(
            "static.field",
            "this key, or another that ends with .field, needs a value",
        ));
    }
    let constant = settings.text("static.field").map(|_| settings.get::<Text>("static.value")).transpose()?;
    let needs_offset = settings.text("offset.field").is_some();
    let (nulls, mut schemas) = (settings.get(NULLS.name)?, SchemaCache::default());
    keeping(move |record| {
        if side.of(record).value.is_null() {
            return Ok(());
        }
        if needs_offset && record.offset.is_none() {
            return fail("offset.field works only in sinks: the record of a source has no offset yet");
        }
        let time = if side.of(record).schema.is_some() { Value::Timestamp } else { Value::Int64 };
        let mut all: [Value; 5] = [
            record.topic.clone().into(),
            record.partition.into(),
            record.offset.into(),
            record.timestamp_ms.map(time).into(),
            constant.clone().into(),
        ];
        let new = added.iter().map(|(index, field)| (field, take(&mut all[*index])));
        match shape(side.of(record), nulls)? {
            Shape::Map(map) => edit(map, |map| {
                for (field, value) in new.filter(|(_, value)| !value.is_null()) {
                    let entry = map.entry(field.name());
                    let is_same =
                        *entry == value || entry.as_i64().is_some() && entry.as_i64() == value.as_i64();
                    if !entry.is_null() && !is_same {
                        return fail(format!(
                            "the field {} already has another value; remove it first with ReplaceField",
                            field.name()
                        ));
                    }
                    *entry = value;
                }
                Ok(())
            }),
            Shape::Struct(schema, values) => {
                *schema = schemas
                    .get(schema, || schema.extended(added.iter().map(|(_, field)| field.clone())))?
                    .clone();
                values.extend(new.map(|(_, value)| value));
                Ok(())
            }
        }
    })
}
