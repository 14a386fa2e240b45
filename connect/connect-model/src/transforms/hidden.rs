//! Finds the fields that `MaskField` and `ReplaceField` hide. A name that matches nothing is an error, because the data that it was
//! meant for would pass. Without a schema a field can be optional, so there the chain requires only a first match: see `unmatched`.
//!
//! A name is a field, or a path with dots that also leads through arrays. In a change event, `email` and `after.email` both name
//! the column in `before` and in `after`. A name such as `source` hides both the field of the envelope and the column.

use std::collections::BTreeSet;

use super::shape::without_fields;
use super::spelling;
use crate::error::{Outcome, fail};
use crate::settings::{Problems, Settings};
use crate::{Field, Map, Schema, Text, Type, Value};

/// The positions that lead to a field through nested structs.
pub(super) type Place = Vec<usize>;

/// The names in one setting.
pub(super) struct Hidden {
    key: &'static str,
    names: Vec<Name>,
}

pub(super) struct Name {
    pub(super) text: Text,
    /// The paths of the column in the two rows of a change event.
    in_rows: [Text; 2],
}

impl Hidden {
    pub(super) fn new(settings: &Settings, key: &'static str) -> Result<Self, Problems> {
        Ok(Self { key, names: Name::all(settings, key)? })
    }

    /// The places of the fields, last first, so that removing one does not move the next.
    pub(super) fn locate(&self, schema: &Schema) -> Outcome<Vec<Place>> {
        // Heartbeats, transaction markers and schema changes have no rows.
        let is_metadata = schema.name().is_some_and(|name| name.starts_with("io.debezium.connector."));
        let mut places = BTreeSet::new();
        for name in &self.names {
            let paths = name.paths(|field| schema.field(field).is_some());
            let Places { found, has_union, .. } = Places::of(schema, paths.map(Text::as_str));
            // Only pipes check that no other branch of a union has the field in another form.
            if (found.is_empty() || has_union) && !is_metadata {
                return fail(format!(
                    "the schema has no field {}, which the setting {} should hide; correct the name, or limit the \
                     transform to some topics with the predicate TopicNameMatches",
                    name.text, self.key
                ));
            }
            places.extend(found);
        }
        Ok(places.into_iter().rev().collect())
    }

    /// Calls `hide` with each map that has one of the fields, and with the key in that map.
    pub(super) fn in_map(&self, map: &mut Map, hide: &impl Fn(&mut Map, &str) -> Outcome<()>) -> Outcome<()> {
        // All fields are found first, because hiding one can remove what identifies a change event, or the parent of another field.
        let mut paths = Vec::with_capacity(self.names.len());
        for name in &self.names {
            let earlier = paths.len();
            paths.extend(name.paths_in(map).cloned());
            if paths.len() == earlier {
                self.check_absent(name, map)?;
            }
        }
        paths.iter().try_for_each(|path| at_path(map, path, hide))
    }

    fn check_absent(&self, name: &Name, map: &Map) -> Outcome<()> {
        let is_listed = |key: &str| self.names.iter().any(|listed| listed.field() == key);
        spelling::find(map, name.field(), &is_listed).map_or(Ok(()), |other| {
            fail(format!(
                "the record has no field {}, which the setting {} should hide, but it has {other:.200}; hide that \
                 field, too, or select the records that have the field with the predicate Cel",
                name.text, self.key
            ))
        })
    }
}

impl Name {
    /// The names in the setting `key`.
    pub(super) fn all(settings: &Settings, key: &str) -> Result<Vec<Self>, Problems> {
        let name = |text: Text| {
            let column = text.strip_prefix("after.").unwrap_or(&text);
            let in_rows = ["before.", "after."].map(|row| Text::from_iter([row, column]));
            Self { text, in_rows }
        };
        Ok(settings.get::<Vec<Text>>(key)?.into_iter().map(name).collect())
    }

    /// The paths at which a record without a schema has the field.
    pub(super) fn paths_in(&self, map: &Map) -> impl Iterator<Item = &Text> {
        self.paths(move |field| map.get(field).is_some()).filter(move |path| has_path(map, path))
    }

    /// The last step of the path.
    fn field(&self) -> &str {
        self.text.rsplit('.').next().unwrap_or_default()
    }

    /// `has` tells the top-level fields of the record.
    fn paths(&self, has: impl Fn(&str) -> bool) -> impl Iterator<Item = &Text> {
        let is_change = has("op") && (has("before") || has("after"));
        std::iter::once(&self.text).chain(self.in_rows.iter().filter(move |_| is_change))
    }
}

/// Where a path leads in a schema. It also leads through arrays, and into each branch of a union of JSON Schema.
#[derive(Default)]
pub(super) struct Places {
    pub(super) found: Vec<Place>,
    /// The strings and maps on the way, whose values could have the field. A property without a type is a string of JSON.
    pub(super) opaque: Vec<Place>,
    pub(super) has_union: bool,
}

impl Places {
    pub(super) fn of<'a>(schema: &Schema, paths: impl IntoIterator<Item = &'a str>) -> Self {
        let mut places = Self::default();
        paths.into_iter().for_each(|path| places.add(schema, path, &[]));
        places
    }

    fn add(&mut self, schema: &Schema, path: &str, place: &[usize]) {
        let below = |at: usize| [place, &[at]].concat();
        self.found.extend(schema.field(path).map(|(at, _)| below(at)));
        match (schema.kind(), schema.items(), first_step(path)) {
            (Type::Array, Some(items), _) => self.add(items, path, place),
            (Type::String | Type::Map, ..) => self.opaque.push(place.into()),
            _ if schema.is_json_union() => {
                self.has_union = true;
                for (at, branch) in schema.fields().iter().enumerate() {
                    self.add(branch.schema(), path, &below(at));
                }
            }
            (.., Some((first, rest))) if let Some((at, inner)) = schema.field(first) => {
                self.add(inner, rest, &below(at));
            }
            _ => {}
        }
    }
}

/// Calls `hide` with the values of each struct that has the field at `place`, and with the position of the field.
pub(super) fn at_place(
    values: &mut Vec<Value>,
    place: &[usize],
    hide: &impl Fn(&mut Vec<Value>, usize) -> Outcome<()>,
) -> Outcome<()> {
    match place {
        [at] if *at < values.len() => hide(values, *at),
        [at, rest @ ..] if *at < values.len() => below_place(&mut values[*at], rest, hide),
        _ => fail("a struct has fewer values than fields"),
    }
}

fn below_place(
    value: &mut Value,
    place: &[usize],
    hide: &impl Fn(&mut Vec<Value>, usize) -> Outcome<()>,
) -> Outcome<()> {
    match value {
        Value::Null => Ok(()),
        Value::Struct(values) => at_place(values, place, hide),
        Value::Array(items) => items.iter_mut().try_for_each(|item| below_place(item, place, hide)),
        other => without_fields(other),
    }
}

/// The schema without the field at `place`.
pub(super) fn without(schema: &Schema, place: &[usize]) -> Outcome<Schema> {
    let mut fields = schema.fields().to_vec();
    let new = match (schema.items(), place) {
        (Some(items), _) => Schema::array(without(items, place)?).labelled_as(schema),
        (None, [at]) => {
            fields.remove(*at);
            schema.with_fields(fields)?
        }
        (None, _) => {
            let field = &mut fields[place[0]];
            *field = Field::new(field.name(), without(field.schema(), &place[1..])?);
            schema.with_fields(fields)?
        }
    };
    Ok(new.optional_if(schema.is_optional()))
}

pub(super) fn has_path(map: &Map, path: &str) -> bool {
    fn below(value: &Value, path: &str) -> bool {
        match value {
            Value::Map(map) => has_path(map, path),
            Value::Array(items) => items.iter().any(|item| below(item, path)),
            _ => false,
        }
    }
    map.get(path).is_some()
        || first_step(path).is_some_and(|(first, rest)| map.get(first).is_some_and(|it| below(it, rest)))
}

pub(super) fn at_path(
    map: &mut Map,
    path: &str,
    hide: &impl Fn(&mut Map, &str) -> Outcome<()>,
) -> Outcome<()> {
    if map.get(path).is_some() {
        hide(map, path)?;
    }
    match first_step(path) {
        Some((first, rest)) if map.get(first).is_some() => below_path(map.entry(first), rest, hide),
        _ => Ok(()),
    }
}

/// `split_once`, whose searcher costs more than the few bytes of a path do.
fn first_step(path: &str) -> Option<(&str, &str)> {
    let at = path.bytes().position(|byte| byte == b'.')?;
    Some((&path[..at], &path[at + 1..]))
}

fn below_path(value: &mut Value, path: &str, hide: &impl Fn(&mut Map, &str) -> Outcome<()>) -> Outcome<()> {
    match value {
        Value::Map(map) => at_path(map, path, hide),
        Value::Array(items) => items.iter_mut().try_for_each(|item| below_path(item, path, hide)),
        _ => Ok(()),
    }
}
