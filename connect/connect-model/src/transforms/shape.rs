//! What transforms of fields share: data as a struct or a map, and the removal of fields.

use crate::error::{Outcome, fail};
use crate::{Data, Field, Map, Nulls, Schema, Type, Value};

/// Data that has fields.
pub(super) enum Shape<'a> {
    /// There is a value for each field.
    Struct(&'a mut Schema, &'a mut Vec<Value>),
    Map(&'a mut Map),
}

pub(super) fn shape(data: &mut Data, nulls: Nulls) -> Outcome<Shape<'_>> {
    match data {
        Data { schema: None, value: Value::Map(map) } => Ok(Shape::Map(map)),
        Data { schema: None, value } => without_fields(value),
        Data { schema: Some(schema), value } => {
            let values = values(schema, value)?;
            nulls.fill(schema, values);
            Ok(Shape::Struct(schema, values))
        }
    }
}

/// The values of a struct, one for each field of the schema.
pub(super) fn values<'a>(schema: &Schema, value: &'a mut Value) -> Outcome<&'a mut Vec<Value>> {
    if value.kind() == Some(Type::Struct) {
        schema.check(value)?;
    }
    match value {
        Value::Struct(values) => Ok(values),
        other => without_fields(other),
    }
}

pub(super) fn without_fields<T>(value: &Value) -> Outcome<T> {
    let remedy = if value.is_null() {
        "the predicate RecordIsTombstone can exclude tombstones"
    } else {
        "check the converter"
    };
    fail(format!("fields need a struct, or a map without a schema, not {}; {remedy}", value.type_name()))
}

/// Changes a map. Kafka changes a copy, whose table has another size, and so another order.
pub(super) fn edit<T>(map: &mut Map, change: impl FnOnce(&mut Map) -> Outcome<T>) -> Outcome<T> {
    let capacity = map.capacity_of_copy();
    let result = change(map)?;
    map.reorder(capacity);
    Ok(result)
}

/// A map of entries that have new names. Fails if one would replace another.
pub(super) fn with_distinct_names(entries: Vec<(Value, Value)>) -> Outcome<Map> {
    let count = entries.len();
    let map = Map::from_iter(entries);
    if map.len() == count { Ok(map) } else { fail("two fields would get the same name") }
}

/// Some of the fields of a struct, perhaps with other names.
pub(super) struct Selection {
    schema: Schema,
    is_kept: Vec<bool>,
}

impl Selection {
    /// `name` gives the new name of a field, or `None` to remove the field.
    pub(super) fn new<'a>(schema: &'a Schema, name: impl Fn(&'a Field) -> Option<&'a str>) -> Outcome<Self> {
        let fields = schema.fields().iter();
        let kept = fields.clone().filter_map(|field| Some(Field::new(name(field)?, field.schema().clone())));
        Ok(Self {
            schema: schema.with_fields(kept)?,
            is_kept: fields.map(|field| name(field).is_some()).collect(),
        })
    }

    pub(super) fn apply(&self, schema: &mut Schema, values: &mut Vec<Value>) {
        let mut is_kept = self.is_kept.iter();
        values.retain(|_| is_kept.next() == Some(&true));
        *schema = self.schema.clone();
    }
}
