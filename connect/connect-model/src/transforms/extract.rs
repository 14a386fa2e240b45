//! `ExtractField`, `HoistField` and `ValueToKey`: a field becomes the whole, and the reverse.

use std::mem::take;

use super::path::{Path, SYNTAX, follow};
use super::shape::shape;
use super::{Created, Side, keeping};
use crate::error::Outcome;
use crate::settings::{Key, NULLS, Settings};
use crate::{Data, Field, Map, Nulls, Schema, SchemaCache, Text, Value};

pub(super) const EXTRACT_KEYS: &[Key] =
    &[Key::string("field", "The field to extract.").required(), NULLS, SYNTAX];
pub(super) const HOIST_KEYS: &[Key] = &[Key::string("field", "The name of the only field.").required()];
pub(super) const TO_KEY_KEYS: &[Key] =
    &[Key::list("fields", "The fields of the value that make the key.").required(), NULLS, SYNTAX];

pub(super) fn extract(settings: &Settings, side: Side) -> Created {
    let path = Path::new(&settings.get::<Text>("field")?, "field", settings)?;
    let (nulls, mut plans) = (settings.get(NULLS.name)?, SchemaCache::default());
    side.always(move |data| {
        *data = match &data.schema {
            None => Data::schemaless(path.in_map(&data.value)?.clone()),
            Some(schema) => {
                let (positions, inner) = plans.get(schema, || path.locate(schema))?;
                Data::new(inner.clone(), follow(positions, schema, &data.value, nulls)?.clone())
            }
        };
        Ok(())
    })
}

pub(super) fn hoist(settings: &Settings, side: Side) -> Created {
    let (name, mut schemas) = (settings.get::<Text>("field")?, SchemaCache::default());
    side.always(move |data| {
        let value = take(&mut data.value);
        *data = match &data.schema {
            None => Data::schemaless(Map::from_iter([(name.clone(), value)])),
            Some(schema) => {
                let outer =
                    schemas.get(schema, || Schema::structure([Field::new(name.clone(), schema.clone())]))?;
                Data::new(outer.clone(), Value::Struct(vec![value]))
            }
        };
        Ok(())
    })
}

pub(super) fn value_to_key(settings: &Settings) -> Created {
    let names: Vec<Text> = settings.get("fields")?;
    let paths =
        names.iter().map(|name| Path::new(name, "fields", settings)).collect::<Result<Vec<_>, _>>()?;
    let (nulls, mut plans) = (settings.get(NULLS.name)?, SchemaCache::default());
    keeping(move |record| {
        shape(&mut record.value, Nulls::Keep)?;
        let (Data { schema, value }, named) = (&record.value, names.iter().cloned().zip(&paths));
        let Some(schema) = schema else {
            let mut key = named
                .map(|(name, path)| Ok((name, path.in_map(value)?.clone())))
                .collect::<Outcome<Map>>()?;
            key.reorder(names.len());
            record.key = Data::schemaless(key);
            return Ok(());
        };
        let (places, key_schema) = plans.get(schema, || {
            let located = named.map(|(name, path)| {
                path.locate(schema).map(|(place, schema)| (place, Field::new(name, schema)))
            });
            let (places, fields): (Vec<_>, Vec<_>) = located.collect::<Outcome<_>>()?;
            Schema::structure(fields).map(|schema| (places, schema))
        })?;
        let values = places.iter().map(|place| follow(place, schema, value, nulls).cloned());
        record.key = Data::new(key_schema.clone(), Value::Struct(values.collect::<Outcome<_>>()?));
        Ok(())
    })
}
