//! `Flatten`: nested fields become fields of the top level, with joined names.

use std::mem::take;

use super::shape::{Shape, shape, values, with_distinct_names};
use super::{Created, Side};
use crate::error::{Outcome, fail};
use crate::settings::{Key, NULLS, Settings};
use crate::{Field, Map, Nulls, Schema, SchemaCache, Text, Type, Value};

pub(super) const KEYS: &[Key] =
    &[Key::string("delimiter", "What stands between the parts of a name.").default("."), NULLS];

/// Each name repeats those of its parents, so their sum can be quadratic in the size of a record.
const NAMES_BYTES_MAX: usize = 16 << 20;

pub(super) fn create(settings: &Settings, side: Side) -> Created {
    let (delimiter, mut schemas) = (settings.get::<Text>("delimiter")?, SchemaCache::default());
    let nulls: Nulls = settings.get(NULLS.name)?;
    side.unless_null(move |data| {
        let mut names = Names { delimiter: &delimiter, size_bytes: 0 };
        match shape(data, nulls)? {
            Shape::Map(map) => {
                let mut entries = Vec::new();
                names.entries("", take(map), &mut entries)?;
                *map = with_distinct_names(entries)?;
            }
            Shape::Struct(schema, values) => {
                let new = schemas.get(schema, || {
                    let mut fields = Vec::new();
                    names.fields("", schema, &mut fields)?;
                    schema.with_fields(fields)
                })?;
                let mut flat = Vec::with_capacity(new.fields().len());
                leaves(schema, take(values), nulls, &mut flat)?;
                (*schema, *values) = (new.clone(), flat);
            }
        }
        Ok(())
    })
}

struct Names<'a> {
    delimiter: &'a str,
    size_bytes: usize,
}

impl Names<'_> {
    fn joined(&mut self, parent: &str, name: &str) -> Outcome<Text> {
        self.size_bytes += parent.len() + self.delimiter.len();
        if self.size_bytes > NAMES_BYTES_MAX {
            return fail("the joined names have more than 16 MiB");
        }
        Ok(if parent.is_empty() { name.into() } else { [parent, self.delimiter, name].into_iter().collect() })
    }

    fn entries(&mut self, parent: &str, map: Map, flat: &mut Vec<(Value, Value)>) -> Outcome<()> {
        for (key, value) in map {
            let Some(name) = key.as_str() else {
                return fail("a map whose keys are not strings cannot be flattened");
            };
            match (self.joined(parent, name)?, value) {
                (name, Value::Map(inner)) if !inner.is_empty() => self.entries(&name, inner, flat)?,
                (name, value) => flat.push((name.into(), value)),
            }
        }
        Ok(())
    }

    /// A field inherits from its struct that it is optional, and its part of the default.
    fn fields(&mut self, parent: &str, schema: &Schema, flat: &mut Vec<Field>) -> Outcome<()> {
        for (at, field) in schema.fields().iter().enumerate() {
            let name = self.joined(parent, field.name())?;
            let mut inner =
                field.schema().clone().optional_if(schema.is_optional() || field.schema().is_optional());
            if let (Value::Null, Value::Struct(defaults)) = (inner.default_value(), schema.default_value()) {
                inner = inner.with_default(defaults.get(at).cloned());
            }
            match inner.kind() {
                Type::Struct => self.fields(&name, &inner, flat)?,
                Type::Map => {
                    return fail(format!("field {name:.200}: a map with a schema cannot be flattened"));
                }
                _ => flat.push(Field::new(name, inner)),
            }
        }
        Ok(())
    }
}

/// `row` is empty for a struct that is null.
fn leaves(schema: &Schema, mut row: Vec<Value>, nulls: Nulls, flat: &mut Vec<Value>) -> Outcome<()> {
    nulls.fill(schema, &mut row);
    let mut row = row.into_iter();
    for inner in schema.fields().iter().map(Field::schema) {
        match (inner.kind(), row.next().unwrap_or_default()) {
            (Type::Struct, Value::Null) => leaves(inner, Vec::new(), nulls, flat)?,
            (Type::Struct, mut value) => leaves(inner, take(values(inner, &mut value)?), nulls, flat)?,
            (_, value) => flat.push(value),
        }
    }
    Ok(())
}
