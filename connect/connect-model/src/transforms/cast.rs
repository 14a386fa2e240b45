//! `Cast`: fields, or the whole key or value, get another primitive type. A value that the type cannot hold is an error.

use smol_str::ToSmolStr;

use super::shape::{Shape, edit, shape};
use super::{Created, Side};
use crate::data::text::{Printed, Style};
use crate::error::{DataError, Outcome};
use crate::settings::{FromSetting, Key, NULLS, Problems, Settings};
use crate::{Field, Schema, SchemaCache, Text, Type, Value};

pub(super) const KEYS: &[Key] = &[
    Key::list(
        "spec",
        "Entries `field:type`, or one type for the whole: \
         `int8` to `int64`, `float32`, `float64`, `boolean`, `string`.",
    )
    .required(),
    NULLS,
];

/// A field, unless the whole is cast, and its new type.
struct Entry(Option<Text>, Type);

impl FromSetting for Entry {
    fn from_setting(text: &str) -> Result<Self, String> {
        let (field, name) =
            text.split_once(':').map_or((None, text), |(field, name)| (Some(field.trim().into()), name));
        let mut kinds = Type::PRIMITIVES.into_iter().filter(|kind| *kind != Type::Bytes);
        let kind = kinds.find(|kind| kind.name().eq_ignore_ascii_case(name.trim()));
        Ok(Self(
            field,
            kind.ok_or("the types are int8, int16, int32, int64, float32, float64, boolean and string")?,
        ))
    }
}

pub(super) fn create(settings: &Settings, side: Side) -> Created {
    let entries: Vec<Entry> = settings.get("spec")?;
    if let [Entry(None, kind)] = entries[..] {
        return whole(kind, side);
    }
    let casts: Option<Vec<_>> = entries.into_iter().map(|Entry(field, kind)| Some((field?, kind))).collect();
    let casts = casts.ok_or_else(|| Problems::of("spec", "a type without a field must be the only entry"))?;
    let (nulls, mut plans) = (settings.get(NULLS.name)?, SchemaCache::default());
    side.unless_null(move |data| match shape(data, nulls)? {
        Shape::Map(map) => edit(map, |map| {
            casts.iter().try_for_each(|(name, kind)| {
                map.get_mut(name)
                    .map_or(Ok(()), |value| cast(value, *kind))
                    .map_err(|error| error.in_field(name))
            })
        }),
        Shape::Struct(schema, values) => {
            let (new, positions) = plans.get(schema, || plan(schema, &casts))?;
            for at in positions {
                let field = &new.fields()[*at];
                cast(&mut values[*at], field.schema().kind())
                    .map_err(|error| error.in_field(field.name()))?;
            }
            *schema = new.clone();
            Ok(())
        }
    })
}

fn whole(kind: Type, side: Side) -> Created {
    let mut schemas = SchemaCache::default();
    side.unless_null(move |data| {
        if let Some(schema) = &mut data.schema {
            // The name of a logical type would not fit the new value.
            let labelled =
                |new: Schema| if schema.logical().is_some() { new } else { new.labelled_as(schema) };
            *schema = schemas.get(schema, || Outcome::Ok(labelled(cast_schema(schema, kind))))?.clone();
        }
        cast(&mut data.value, kind)
    })
}

fn plan(schema: &Schema, casts: &[(Text, Type)]) -> Outcome<(Schema, Vec<usize>)> {
    let (mut fields, mut positions) = (schema.fields().to_vec(), Vec::new());
    for (name, kind) in casts {
        if let Some((at, old)) = schema.field(name) {
            fields[at] = Field::new(name.clone(), cast_schema(old, *kind));
            positions.push(at);
        }
    }
    Ok((schema.with_fields(fields)?.optional_if(schema.is_optional()), positions))
}

fn cast_schema(schema: &Schema, kind: Type) -> Schema {
    // A default that the type cannot hold is no reason to reject records with other values.
    Schema::from(kind).optional_if(schema.is_optional()).with_default(converted(schema.default_value(), kind))
}

fn cast(value: &mut Value, kind: Type) -> Outcome<()> {
    *value = converted(value, kind).ok_or_else(|| {
        DataError::new(format!(
            "this {} cannot be cast to {} without changing its value",
            value.type_name(),
            kind.name()
        ))
    })?;
    Ok(())
}

fn converted(value: &Value, kind: Type) -> Option<Value> {
    match (value, kind) {
        (Value::Null, _) => Some(Value::Null),
        (Value::Array(_) | Value::Map(_) | Value::Struct(_), _) => None,
        (_, Type::String) => Some(Printed(Style::Header, None, value).to_smolstr().into()),
        (Value::String(text), Type::Boolean) if text == "1" || text.eq_ignore_ascii_case("true") => {
            Some(true.into())
        }
        (Value::String(text), Type::Boolean) => {
            (text == "0" || text.eq_ignore_ascii_case("false")).then_some(false.into())
        }
        (Value::String(text), _) => Value::exact_number(text, kind),
        (_, Type::Boolean) => {
            let number = converted(value, Type::Int64)?.as_i64()?;
            matches!(number, 0 | 1).then_some((number == 1).into())
        }
        (Value::Boolean(value), _) => Value::Int8((*value).into()).to_number(kind),
        (Value::Date(number) | Value::Time(number), _) => Value::Int32(*number).to_number(kind),
        (Value::Timestamp(number), _) => Value::Int64(*number).to_number(kind),
        _ => value.to_number(kind),
    }
}
