//! `MaskField`: fields get an empty value of their type, or a replacement.

use super::hidden::{Hidden, at_place};
use super::shape::{Shape, edit, shape};
use super::{Created, Side};
use crate::error::{DataError, Outcome};
use crate::settings::{Key, NULLS, Settings};
use crate::{Decimal, Map, SchemaCache, Text, Type, Value};

pub(super) const KEYS: &[Key] = &[
    Key::list(
        "fields",
        "The fields to mask. Dots lead into nested fields. [Each name must match](#hiding-fields).",
    )
    .required(),
    Key::string(
        "replacement",
        "The new value of strings and numbers. Without it, fields become 0, false or empty.",
    ),
    NULLS,
];

pub(super) fn create(settings: &Settings, side: Side) -> Created {
    let hidden = Hidden::new(settings, "fields")?;
    let masks = masks(settings.text("replacement").map(|_| settings.filled("replacement")).transpose()?);
    let mask = move |value: &mut Value| {
        let found = masks.iter().find(|mask| std::mem::discriminant(*mask) == std::mem::discriminant(value));
        *value = found
            .cloned()
            .ok_or_else(|| DataError::new(format!("there is no mask of the type {}", value.type_name())))?;
        Outcome::Ok(())
    };
    let (nulls, mut plans) = (settings.get(NULLS.name)?, SchemaCache::default());
    side.unless_null(move |data| match shape(data, nulls)? {
        Shape::Map(map) => edit(map, |map| {
            hidden.in_map(map, &|map, name| mask(map.entry(name)).map_err(|error| error.in_field(name)))
        }),
        Shape::Struct(schema, values) => {
            let places = plans.get(schema, || hidden.locate(schema))?;
            places.iter().try_for_each(|place| {
                at_place(values, place, &|values, at| mask(&mut values[at]))
                    .map_err(|error| error.in_field(schema.fields()[place[0]].name()))
            })
        }
    })
}

/// A mask for each variant that can be masked.
fn masks(replacement: Option<Text>) -> Vec<Value> {
    let mut masks = vec![Value::Null, replacement.clone().unwrap_or_default().into()];
    if let Some(number) = Decimal::parse(replacement.as_deref().unwrap_or("0")).map(Value::Decimal) {
        masks.extend(Type::PRIMITIVES.into_iter().filter_map(|kind| number.to_number(kind)));
        masks.push(number);
    }
    if replacement.is_none() {
        masks.extend([false.into(), Value::Date(0), Value::Time(0), Value::Timestamp(0)]);
        masks.extend([Value::Array(Vec::new()), Map::default().into()]);
    }
    masks
}
