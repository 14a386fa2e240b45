//! Reads values from JSON. A value of the wrong type or size is an error, where Kafka reads 0, false or the low bits.

use std::borrow::Cow;

use super::{JsonFormat, numbers};
use crate::error::{DataError, Outcome, fail};
use crate::java::DAY_MS;
use crate::json::{self, Json};
use crate::{Decimal, Logical, Map, Nulls, Schema, Type, Value};

impl JsonFormat {
    /// Reads a document. Without a schema, objects are maps in Java's order, and numbers are int64 or float64, or decimals if those
    /// types would change them.
    ///
    /// # Errors
    /// The bytes are not JSON, are nested more than 128 levels deep, or do not fit the schema.
    pub fn read(self, schema: Option<&Schema>, bytes: &[u8]) -> Result<Value, DataError> {
        Reader::new(self.nulls, bytes.len()).value(schema, &json::parse(bytes)?)
    }
}

pub(super) struct Reader {
    nulls: Nulls,
    /// What defaults and missing fields may still add. Without a limit, a large schema and many `{}` would need quadratic memory.
    budget_bytes: usize,
}

impl Reader {
    pub(super) fn new(nulls: Nulls, input_bytes: usize) -> Self {
        Self { nulls, budget_bytes: (4 << 20) + 64 * input_bytes }
    }

    pub(super) fn value(&mut self, schema: Option<&Schema>, json: &Json<'_>) -> Outcome<Value> {
        let (keys, items) = (schema.and_then(Schema::keys), schema.and_then(Schema::items));
        let is = |kind| schema.is_none_or(|schema| schema.kind() == kind);
        let has_names = keys.is_none_or(|keys| keys.kind() == Type::String);
        match (json, schema) {
            (Json::Null, Some(schema)) => self.null(schema, self.nulls),
            (Json::Object(members), Some(schema)) if is(Type::Struct) => self.structure(schema, members),
            (Json::Object(members), _) if is(Type::Map) && has_names => {
                let mut entries = Vec::with_capacity(members.len());
                for (name, value) in members {
                    entries.push((&**name, self.value(items, value)?));
                }
                Ok(Map::from_iter(entries).in_java_order().into())
            }
            (Json::Array(values), _) if is(Type::Array) => {
                values.iter().map(|value| self.value(items, value)).collect::<Outcome<_>>().map(Value::Array)
            }
            (Json::Array(pairs), _) if !has_names => {
                let entries = pairs.iter().map(|pair| match pair {
                    Json::Array(pair) if pair.len() == 2 => {
                        Ok((self.value(keys, &pair[0])?, self.value(items, &pair[1])?))
                    }
                    _ => fail("an entry of the map is not an array of a key and a value"),
                });
                Ok(entries.collect::<Outcome<Map>>()?.in_java_order().into())
            }
            (_, Some(schema)) => scalar(schema, json)
                .ok_or_else(|| DataError::new(format!("the value is not a valid {}", schema.type_name()))),
            (Json::Boolean(value), None) => Ok((*value).into()),
            (Json::String(text), None) => Ok((&**text).into()),
            (Json::Number(text), None) => {
                numbers::exact(text).ok_or_else(|| DataError::new("a number is too long"))
            }
            (_, None) => Ok(Value::Null),
        }
    }

    fn structure(&mut self, schema: &Schema, members: &[(Cow<'_, str>, Json<'_>)]) -> Outcome<Value> {
        let fields = schema.fields();
        let mut values = vec![Value::Null; fields.len()];
        for (index, (name, json)) in members.iter().enumerate() {
            // Members are nearly always in the order of the fields.
            let in_order =
                fields.get(index).filter(|field| field.name() == name).map(|field| (index, field.schema()));
            match in_order.or_else(|| schema.field(name)) {
                Some((at, schema)) => {
                    values[at] = self.value(Some(schema), json).map_err(|error| error.in_field(name))?
                }
                None if json.is_empty() => {}
                None => return Err(DataError::new("the schema has no such field").in_field(name)),
            }
        }
        for (field, value) in fields.iter().zip(&mut values).filter(|(_, value)| value.is_null()) {
            self.spend(field.name().len())?;
            // A required field is still null only if its member is missing, which is what its default is for.
            let nulls = if field.schema().is_optional() { self.nulls } else { Nulls::Replace };
            *value = self.null(field.schema(), nulls).map_err(|error| error.in_field(field.name()))?;
        }
        Ok(Value::Struct(values))
    }

    fn null(&mut self, schema: &Schema, nulls: Nulls) -> Outcome<Value> {
        self.spend(schema.default_value().size_bytes())?;
        let value = nulls.resolve(schema, &Value::Null);
        if value.is_null() && !schema.is_optional() && !schema.default_value().is_null() {
            return fail(
                "the schema does not allow null; replace.null.with.default=true replaces it with the default",
            );
        }
        schema.check(value).map(|()| value.clone())
    }

    fn spend(&mut self, size_bytes: usize) -> Outcome<()> {
        let Some(left) = self.budget_bytes.checked_sub(size_bytes) else {
            return fail("defaults and missing fields make the record more than 64 times as large");
        };
        self.budget_bytes = left;
        Ok(())
    }
}

fn scalar(schema: &Schema, json: &Json<'_>) -> Option<Value> {
    let bytes = || types::base64::decode_data(json.as_str()?);
    match (schema.logical(), schema.kind(), json) {
        (Some(Logical::Decimal { .. }), _, Json::Number(text)) => Decimal::parse(text).map(Value::Decimal),
        (Some(Logical::Decimal { scale }), ..) => Decimal::from_bytes(&bytes()?, scale).map(Value::Decimal),
        (Some(Logical::Date), ..) => json.number().map(Value::Date),
        (Some(Logical::Time), ..) => {
            json.number().filter(|ms| (0..=DAY_MS as i32).contains(ms)).map(Value::Time)
        }
        (Some(Logical::Timestamp), ..) => json.number().map(Value::Timestamp),
        (None, Type::Boolean, Json::Boolean(value)) => Some((*value).into()),
        (None, Type::String, Json::String(text)) => Some((&**text).into()),
        (None, Type::Bytes, _) => Some(Value::Bytes(bytes()?.into())),
        (None, kind, Json::String(text)) if matches!(&**text, "NaN" | "Infinity" | "-Infinity") => {
            Value::parse_number(text, kind)
        }
        (None, kind, Json::Number(text)) => Value::parse_number(text, kind).or_else(|| {
            // Some programs write integers as 5.0 or 1e3.
            Value::parse_number(&Decimal::parse(text)?.with_scale(0)?.unscaled()?.to_string(), kind)
        }),
        _ => None,
    }
}
