//! `ReplaceField` and `SetSchemaMetadata`: other names for fields and schemas.

use std::collections::{BTreeMap, BTreeSet};
use std::mem::take;

use super::hidden::{Hidden, at_place, without};
use super::shape::{Selection, Shape, shape, with_distinct_names};
use super::{Created, Side};
use crate::error::{Outcome, fail};
use crate::settings::{Key, NULLS, Problems, Settings};
use crate::{Nulls, Schema, SchemaCache, Text, Value};

pub(super) const FIELD_KEYS: &[Key] = &[
    Key::list("exclude", "The fields to remove, even if `include` has them. Dots lead into nested fields. [Each name must match](#hiding-fields).").default(""),
    Key::list("include", "If not empty, the only fields to keep.").default(""),
    Key::list("renames", "Entries `old:new`.").default(""),
    Key::original("former\n  whitelist=include blacklist=exclude"),
    NULLS,
];
pub(super) const METADATA_KEYS: &[Key] =
    &[Key::string("schema.name", "The new name."), Key::int("schema.version", "The new version."), NULLS];

struct Rules {
    include: BTreeSet<Text>,
    renames: BTreeMap<Text, Text>,
}

impl Rules {
    fn new_name<'a>(&'a self, name: &'a str) -> Option<&'a str> {
        let is_kept = self.include.is_empty() || self.include.contains(name);
        is_kept.then(|| self.renames.get(name).map_or(name, Text::as_str))
    }
}

pub(super) fn fields(settings: &Settings, side: Side) -> Created {
    let excluded = Hidden::new(settings, "exclude")?;
    let renames =
        settings.get::<Vec<Text>>("renames")?.into_iter().map(|entry| match entry.split_once(':') {
            Some((old, new)) if !new.is_empty() && !new.contains(':') => Ok((old.into(), new.into())),
            _ => Err(Problems::of("renames", "each entry must be old:new")),
        });
    let rules = Rules {
        include: BTreeSet::from_iter(settings.get::<Vec<Text>>("include")?),
        renames: renames.collect::<Result<_, _>>()?,
    };
    let (nulls, mut plans) = (settings.get(NULLS.name)?, SchemaCache::default());
    side.unless_null(move |data| {
        match shape(data, nulls)? {
            Shape::Map(map) => {
                let capacity = map.len();
                excluded.in_map(map, &|map, name| {
                    map.remove(name);
                    Ok(())
                })?;
                let renamed = take(map).into_iter().filter_map(|(key, value)| match key.as_str() {
                    Some(name) => Some((rules.new_name(name)?.into(), value)),
                    None => rules.include.is_empty().then_some((key, value)),
                });
                *map = with_distinct_names(renamed.collect())?;
                map.reorder(capacity);
            }
            Shape::Struct(schema, values) => {
                let (places, selection) = plans.get(schema, || {
                    let places = excluded.locate(schema)?;
                    let rest = places.iter().try_fold(schema.clone(), |rest, place| without(&rest, place))?;
                    Selection::new(&rest, |field| rules.new_name(field.name())).map(|it| (places, it))
                })?;
                for place in places {
                    at_place(values, place, &|values, at| {
                        values.remove(at);
                        Ok(())
                    })?;
                }
                selection.apply(schema, values);
            }
        }
        Ok(())
    })
}

pub(super) fn metadata(settings: &Settings, side: Side) -> Created {
    let (name, version) = (settings.text("schema.name").map(Text::new), settings.optional("schema.version")?);
    if name.is_none() && version.is_none() {
        return Err(Problems::of("schema.name", "this key or schema.version needs a value"));
    }
    let labelled = move |schema: &Schema| {
        let named = name.clone().into_iter().fold(schema.clone(), Schema::named);
        Outcome::Ok(version.into_iter().fold(named, Schema::with_version))
    };
    let (nulls, mut schemas) = (settings.get::<Nulls>(NULLS.name)?, SchemaCache::default());
    side.always(move |data| {
        let Some(schema) = &mut data.schema else {
            return if data.value.is_null() {
                Ok(())
            } else {
                fail("the data has no schema; check the converter")
            };
        };
        *schema = schemas.get(schema, || labelled(schema))?.clone();
        if let Value::Struct(values) = &mut data.value {
            nulls.fill(schema, values);
        }
        Ok(())
    })
}
