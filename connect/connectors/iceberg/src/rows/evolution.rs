//! The schema that a table needs for a record. A new table is the evolution of no schema.

use std::collections::BTreeMap;
use std::sync::Arc;

use connect_model::{DataError, Logical, Type as Kind, Value};
use iceberg::spec::{
    ListType, MapType, NestedField, NestedFieldRef, PrimitiveType, Schema, StructType, Type,
};
use inference::{COLUMNS_MAX, DEPTH_MAX, NAME_BYTES_MAX, NumberType, PRECISION_MAX, Sample, Scalar, View};

use super::defaults::retyped;
use super::{Matching, Part, VARIABLE_DECIMAL, is_same_in_lower_case};

/// `None` if nothing changes, or if a value such as null or `[]` tells no type.
type Change<T> = Result<Option<T>, DataError>;

struct Evolution<'a> {
    matching: &'a Matching,
    identifiers: Vec<i32>,
    /// By the ids of new columns without a schema: what their values have in common.
    inferred: BTreeMap<i32, Scalar>,
    last_id: i32,
    columns: usize,
    depth: usize,
    adds_columns: bool,
}

/// The schema for the first of `rows`. New columns get ids above `last_id`. Iceberg cannot turn integers into fractions later, so the
/// other rows widen the types that are inferred for these columns.
pub(crate) fn widened<'a>(
    old: Option<&Schema>,
    last_id: i32,
    rows: impl IntoIterator<Item = Part<'a>>,
    matching: &Matching,
) -> Change<Schema> {
    let mut rows = rows.into_iter();
    let Some(first) = rows.next() else { return Ok(None) };
    let mut evolution = Evolution {
        matching,
        identifiers: old.iter().flat_map(|old| old.identifier_field_ids()).collect(),
        inferred: BTreeMap::new(),
        last_id,
        columns: old.map_or(0, |old| old.field_id_to_fields().len()),
        depth: 0,
        adds_columns: true,
    };
    let Some(mut kind) = evolution.fields(old.map(Schema::as_struct), first)?.map(StructType::new) else {
        return Ok(None);
    };
    evolution.adds_columns = false;
    for row in rows.filter(|row| row.schema.is_none()) {
        kind = evolution.fields(Some(&kind), row)?.map_or(kind, StructType::new);
    }
    let fields = kind.fields().to_vec();
    let schema =
        Schema::builder().with_fields(fields).with_identifier_field_ids(evolution.identifiers).build();
    schema
        .map(Some)
        .map_err(|error| DataError::new(format!("the columns would be invalid: {:.300}", error.message())))
}

impl Evolution<'_> {
    fn fields(&mut self, old: Option<&StructType>, part: Part<'_>) -> Change<Vec<NestedFieldRef>> {
        let (mut fields, mut is_changed) = (old.map_or(Vec::new(), |old| old.fields().to_vec()), false);
        let mut is_absent = vec![part.schema.is_some_and(|it| it.kind() == Kind::Struct); fields.len()];
        for (name, member) in part.members().into_iter().flatten() {
            let at = self.matching.find(&fields, name, 0);
            if let Some(is_absent) = at.and_then(|at| is_absent.get_mut(at)) {
                *is_absent = false;
            }
            let Some(field) = self.field(at.map(|at| &*fields[at]), name, member)? else { continue };
            match at {
                Some(at) => fields[at] = field.into(),
                // Query engines cannot tell such columns apart.
                None if fields.iter().any(|it| is_same_in_lower_case(&it.name, name)) => {
                    let reason =
                        "a column has this name in another case; see iceberg.tables.schema-case-insensitive";
                    return Err(DataError::new(reason).in_field(name));
                }
                // Older rows have no value for it.
                None => {
                    fields.push(NestedField { required: field.required && old.is_none(), ..field }.into())
                }
            }
            is_changed = true;
        }
        for (field, is_absent) in fields.iter_mut().zip(is_absent) {
            if is_absent
                && field.required
                && field.write_default.is_none()
                && !self.identifiers.contains(&field.id)
            {
                (Arc::make_mut(field).required, is_changed) = (false, true);
            }
        }
        Ok(is_changed.then_some(fields))
    }

    fn field(&mut self, old: Option<&NestedField>, name: &str, part: Part<'_>) -> Change<NestedField> {
        if old.is_none() && !self.adds_columns {
            return Ok(None);
        }
        self.depth += 1;
        let kind = self.kind(old, part)?;
        self.depth -= 1;
        let is_optional = part.schema.map(connect_model::Schema::is_optional);
        if let Some(old) = old {
            let required = old.required && (is_optional != Some(true) || self.identifiers.contains(&old.id));
            let is_changed = kind.is_some() || required != old.required;
            return Ok(is_changed.then(|| NestedField {
                required,
                ..kind.map_or_else(|| old.clone(), |kind| retyped(old, kind))
            }));
        }
        let Some(kind) = kind else { return Ok(None) };
        (self.last_id, self.columns) = (self.last_id + 1, self.columns + 1);
        if self.columns > COLUMNS_MAX
            || self.depth >= DEPTH_MAX
            || !(1..=NAME_BYTES_MAX).contains(&name.len())
        {
            return Err(DataError::new(format!(
                "a table gets at most {COLUMNS_MAX} columns in {DEPTH_MAX} levels, with names of 1 to {NAME_BYTES_MAX} bytes"
            )));
        }
        Ok(Some(NestedField::new(
            self.last_id,
            name,
            kind,
            is_optional == Some(false) && !self.matching.forces_optional,
        )))
    }

    fn kind(&mut self, old: Option<&NestedField>, part: Part<'_>) -> Change<Type> {
        use PrimitiveType::{Double, Float, Int, Long};
        let Some(kind) = part.schema.map(connect_model::Schema::kind).or(part.value.kind()) else {
            return Ok(None);
        };
        let is_typed = part.schema.is_some();
        let structure = |fields| Type::Struct(StructType::new(fields));
        let list = |element| Type::List(ListType::new(element));
        Ok(match (old.map(|old| &*old.field_type), kind) {
            (None, Kind::Map) if is_typed => {
                let key = self
                    .field(None, "key", part.key(&Value::Null))?
                    .map(|key| NestedField { required: true, ..key });
                key.zip(self.items(None, "value", part)?)
                    .map(|(key, value)| Type::Map(MapType::new(key.into(), value)))
            }
            // Each value has its own scale.
            (None, Kind::Struct) if part.debezium_type() == VARIABLE_DECIMAL => {
                Some(PrimitiveType::String.into())
            }
            (None, Kind::Struct | Kind::Map) => self.fields(None, part)?.map(structure),
            (None, Kind::Array) => self.items(None, "element", part)?.map(list),
            (None, _) if !is_typed => self.infer(self.last_id + 1, part.value),
            (None, _) => Some(time(part).unwrap_or_else(|| primitive(part, kind)).into()),
            (Some(Type::Struct(old)), _) => self.fields(Some(old), part)?.map(structure),
            (Some(Type::List(old)), Kind::Array) => {
                self.items(Some(&old.element_field), "element", part)?.map(list)
            }
            (Some(Type::Map(old)), Kind::Map) => self
                .items(Some(&old.value_field), "value", part)?
                .map(|value| Type::Map(MapType::new(old.key_field.clone(), value))),
            // The `int` has days or milliseconds, and a time in an int64 has a finer unit.
            (Some(Type::Primitive(Int)), Kind::Int64) if is_typed && time(part).is_none() => {
                Some(Long.into())
            }
            (Some(Type::Primitive(Float)), Kind::Float64) if is_typed => Some(Double.into()),
            // An array such as [1, 2.5]. Iceberg cannot make a double or a decimal of a stored long.
            _ => old
                .filter(|old| self.inferred.contains_key(&old.id))
                .and_then(|old| self.infer(old.id, part.value)),
        })
    }

    /// The type of a new column that also holds `value`; `None` if there is none.
    fn infer(&mut self, id: i32, value: &Value) -> Option<Type> {
        // C prints doubles with more digits than they need, and the scale of a decimal column cannot grow for the next one.
        let double = match value {
            Value::Decimal(number) if number.scale() > 0 => {
                Value::exact_number(&number.to_string(), Kind::Float64)
            }
            _ => None,
        };
        let View::Scalar(own) = double.as_ref().unwrap_or(value).view() else { return None };
        let scalar = self.inferred.get(&id).map_or(Some(own), |earlier| earlier.join(own))?;
        self.inferred.insert(id, scalar);
        Some(Type::Primitive(match scalar {
            Scalar::Number(numbers) => match numbers.kind() {
                NumberType::Long => PrimitiveType::Long,
                NumberType::Double => PrimitiveType::Double,
                NumberType::Decimal { precision: ..=PRECISION_MAX, scale } => {
                    PrimitiveType::Decimal { precision: PRECISION_MAX, scale }
                }
                NumberType::Decimal { .. } => PrimitiveType::String,
            },
            Scalar::Boolean => PrimitiveType::Boolean,
            Scalar::String => PrimitiveType::String,
            Scalar::Bytes => PrimitiveType::Binary,
            Scalar::Date => PrimitiveType::Date,
            Scalar::Time => PrimitiveType::Time,
            Scalar::LocalTimestamp => PrimitiveType::Timestamp,
            Scalar::Timestamp => PrimitiveType::Timestamptz,
        }))
    }

    /// The field for all elements of an array, or for all values of a map.
    fn items(&mut self, old: Option<&NestedFieldRef>, name: &str, part: Part<'_>) -> Change<NestedFieldRef> {
        let values = match part.value {
            Value::Array(values) if !values.is_empty() => Vec::from_iter(values),
            Value::Map(map) if !map.is_empty() => map.iter().map(|entry| &entry.1).collect(),
            _ => vec![&Value::Null],
        };
        let mut changed = None;
        for value in values {
            changed =
                self.field(changed.as_ref().or(old.map(|old| &**old)), name, part.item(value))?.or(changed);
        }
        Ok(changed.map(Into::into))
    }
}

/// The type for one of Debezium's times. In a column of numbers, their units would mix when the source's column gets another precision.
fn time(part: Part<'_>) -> Option<PrimitiveType> {
    Some(match part.debezium_type().strip_prefix("time.")? {
        "Date" => PrimitiveType::Date,
        "Time" | "MicroTime" | "NanoTime" => PrimitiveType::Time,
        "ZonedTimestamp" => PrimitiveType::Timestamptz,
        _ if part.schema?.is_avro_instant() => PrimitiveType::Timestamptz,
        "Timestamp" | "MicroTimestamp" | "NanoTimestamp" => PrimitiveType::Timestamp,
        _ => return None,
    })
}

fn primitive(part: Part<'_>, kind: Kind) -> PrimitiveType {
    match (part.schema.and_then(connect_model::Schema::logical), kind) {
        (Some(Logical::Decimal { scale }), _) => match scale.max(0).unsigned_abs() {
            scale @ ..=PRECISION_MAX => PrimitiveType::Decimal { precision: PRECISION_MAX, scale },
            _ => PrimitiveType::String,
        },
        (Some(Logical::Date), _) => PrimitiveType::Date,
        (Some(Logical::Time), _) => PrimitiveType::Time,
        (Some(Logical::Timestamp), _) => PrimitiveType::Timestamptz,
        (_, Kind::Int8 | Kind::Int16 | Kind::Int32) => PrimitiveType::Int,
        (_, Kind::Int64) => PrimitiveType::Long,
        (_, Kind::Float32) => PrimitiveType::Float,
        (_, Kind::Float64) => PrimitiveType::Double,
        (_, Kind::Boolean) => PrimitiveType::Boolean,
        (_, Kind::Bytes) => PrimitiveType::Binary,
        (_, Kind::String | Kind::Array | Kind::Map | Kind::Struct) => PrimitiveType::String,
    }
}
