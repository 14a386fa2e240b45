//! `DropHeaders`, `InsertHeader` and `HeaderFrom`.

use std::collections::BTreeSet;

use super::shape::{Selection, Shape, edit, shape};
use super::{Created, Side, keeping};
use crate::converters::infer;
use crate::error::Outcome;
use crate::settings::{Key, NULLS, Problems, Settings};
use crate::{Data, Header, Nulls, SchemaCache, Text};

pub(super) const DROP_KEYS: &[Key] =
    &[Key::list("headers", "The names of the headers to remove.").required()];
pub(super) const INSERT_KEYS: &[Key] = &[
    Key::string("header", "The name of the new header.").required(),
    Key::string("value.literal", "Its value. The type is inferred as by `SimpleHeaderConverter`.").required(),
];
pub(super) const FROM_KEYS: &[Key] = &[
    Key::list("fields", "The fields that become headers.").required(),
    Key::list("headers", "The name of a header for each field.").required(),
    Key::string("operation", "`move` removes the fields.").required().one_of(&["move", "copy"]),
    NULLS,
];

pub(super) fn remove(settings: &Settings) -> Created {
    let names = BTreeSet::from_iter(settings.get::<Vec<Text>>("headers")?);
    keeping(move |record| {
        record.headers.retain(|header| !names.contains(&header.name));
        Ok(())
    })
}

pub(super) fn insert(settings: &Settings) -> Created {
    let header =
        Header { name: settings.get("header")?, data: infer(&settings.get::<Text>("value.literal")?) };
    keeping(move |record| {
        record.headers.push(header.clone());
        Ok(())
    })
}

pub(super) fn from_fields(settings: &Settings, side: Side) -> Created {
    let (fields, names): (Vec<Text>, Vec<Text>) = (settings.get("fields")?, settings.get("headers")?);
    if fields.len() != names.len() {
        return Err(Problems::of("headers", "needs as many entries as fields has"));
    }
    let moves = settings.text("operation") == Some("move");
    let (nulls, mut plans) = (settings.get::<Nulls>(NULLS.name)?, SchemaCache::default());
    keeping(move |record| {
        let mut found = Vec::with_capacity(fields.len());
        match shape(side.of(record), if moves { nulls } else { Nulls::Keep })? {
            Shape::Map(map) => edit(map, |map| {
                found.extend(fields.iter().map(|name| Data::schemaless(map.get(name).cloned())));
                for name in fields.iter().filter(|_| moves) {
                    map.remove(name);
                }
                Ok(())
            })?,
            Shape::Struct(schema, values) => {
                let (positions, others) = plans.get(schema, || {
                    let positions = fields
                        .iter()
                        .map(|name| Ok(schema.required_field(name)?.0))
                        .collect::<Outcome<Vec<_>>>()?;
                    let moved = BTreeSet::from_iter(fields.iter().map(Text::as_str));
                    Selection::new(schema, |field| Some(field.name()).filter(|name| !moved.contains(name)))
                        .map(|others| (positions, others))
                })?;
                for at in positions {
                    let schema = schema.fields()[*at].schema();
                    found.push(Data::new(schema.clone(), nulls.resolve(schema, &values[*at]).clone()));
                }
                if moves {
                    others.apply(schema, values);
                }
            }
        }
        record.headers.extend(names.iter().cloned().zip(found).map(|(name, data)| Header { name, data }));
        Ok(())
    })
}
