//! The fields that a pipe sets. All expressions see the row as it arrived, and a change event gets the fields in both rows.

use bytes::Bytes;
use cel_filter::{Computed, Formula, Root, ValueType};

use super::parts::{Part, ROWS, Scope, replaced};
use crate::error::{Outcome, fail};
use crate::java::{DAY_MS, float_text};
use crate::transforms::hidden::{Place, at_place};
use crate::transforms::masking::emptied;
use crate::transforms::shape::without_fields;
use crate::transforms::spelling;
use crate::{Data, DataError, Decimal, Field, Logical, Map, Schema, SchemaCache, Type, Value};

pub(super) struct Assignments {
    formulas: Vec<(String, Formula)>,
    /// For each formula: the names of the fields that it can copy with an object, and that a later step hides.
    hidden: Vec<Vec<String>>,
    plans: SchemaCache<Plan>,
}

struct Plan {
    schema: Schema,
    /// For each row and each formula: the place of the struct that has the field, and the field's position and schema.
    targets: Vec<(Place, usize, Schema)>,
}

impl Assignments {
    pub(super) fn new(formulas: Vec<(String, Formula)>, hidden: Vec<Vec<String>>) -> Self {
        Self { formulas, hidden, plans: SchemaCache::default() }
    }

    pub(super) fn is_empty(&self) -> bool {
        self.formulas.is_empty()
    }

    pub(super) fn apply(&mut self, scope: &Scope<'_>, data: &mut Data) -> Outcome<()> {
        if self.is_empty() {
            return Ok(());
        }
        let whole = Part::of(data);
        let rows = if whole.is_change() { &ROWS.map(Some)[..] } else { &[None] };
        let rows =
            Vec::from_iter(rows.iter().copied().filter(|row| row.is_none_or(|it| whole.field(it).is_some())));
        let mut results = Vec::with_capacity(rows.len() * self.formulas.len());
        for name in &rows {
            let row = name.and_then(|name| whole.field(name)).unwrap_or(whole);
            for (path, formula) in &self.formulas {
                results.push(match (!row.value.is_null()).then(|| scope.evaluate(formula, row)) {
                    Some(Ok(result)) => Some(result),
                    // `before` may have only the columns of the key.
                    Some(Err(error)) if *name != Some("before") => {
                        return fail(format!("set.{path}: {error}"));
                    }
                    _ => None,
                });
            }
        }
        let steps =
            rows.iter().flat_map(|row| self.formulas.iter().map(move |(path, _)| (row, path))).zip(results);
        let (Some(schema), Value::Struct(values)) = (&mut data.schema, &mut data.value) else {
            for (((row, path), result), hidden) in steps.zip(self.hidden.iter().cycle()) {
                let value = result.map(schemaless).transpose()?.unwrap_or_default();
                if let Some(name) = hidden.iter().find_map(|name| spelling::below(&value, name, &|_| false)) {
                    return fail(format!("set.{path} would copy {name:.200}, which the pipe hides"));
                }
                set_in_map(&mut data.value, row.iter().copied().chain(path.split('.')), value)
                    .map_err(|error| error.in_field(path))?;
            }
            return Ok(());
        };
        let without_schema = Schema::from(Type::String);
        let key = scope.key.schema.unwrap_or(&without_schema);
        // A later key of another type makes a result that does not fit, and so a bad record.
        let plan = self.plans.get(schema, || plan(&self.formulas, &rows, key, schema))?;
        for (((_, path), result), (parent, at, field)) in steps.zip(&plan.targets) {
            let value =
                result.map(|it| fitted(it, field)).transpose().map_err(|error| error.in_field(path))?;
            let set = |values: &mut Vec<Value>| {
                values.resize(values.len().max(at + 1), Value::Null);
                let unknown = || if field.is_optional() { Value::Null } else { emptied(&values[*at]) };
                values[*at] = value.clone().unwrap_or_else(unknown);
            };
            match &parent[..] {
                [] => set(values),
                parent => at_place(values, parent, &|values, at| {
                    if let Value::Struct(inner) = &mut values[at] {
                        set(inner);
                    }
                    Ok(())
                })?,
            }
        }
        *schema = plan.schema.clone();
        Ok(())
    }
}

/// An existing field keeps its schema if the result has its type. Otherwise the field is optional.
fn plan(
    formulas: &[(String, Formula)],
    rows: &[Option<&str>],
    key: &Schema,
    input: &Schema,
) -> Outcome<Plan> {
    let (mut schema, mut targets) = (input.clone(), Vec::new());
    for name in rows {
        let row = name.and_then(|name| input.field(name)).map_or(input, |(_, row)| row);
        let of_field = |root, path: &[&str]| {
            let start = if root == Root::Key { key } else { row };
            path.iter()
                .try_fold(start, |it, name| it.field(name).map(|it| it.1).or(it.items()))
                .and_then(type_of)
        };
        for (path, formula) in formulas {
            let failed = |reason: &str| DataError::new(format!("set.{path}: {reason}"));
            let kind = formula.result_type(&of_field).ok_or_else(|| {
                failed("the schema needs a type; check the field names, or wrap the expression in string(), int(), double() or bool()")
            })?;
            let mut names = Vec::from_iter(name.iter().copied().chain(path.split('.')));
            let (last, mut parent, mut inner) = (names.pop().unwrap_or_default(), Place::new(), &schema);
            for name in names {
                let found = inner.field(name).filter(|(_, it)| it.kind() == Type::Struct);
                let (at, next) = found.ok_or_else(|| failed(&format!("the schema has no struct {name}")))?;
                parent.push(at);
                inner = next;
            }
            if inner.is_json_union() {
                return Err(failed("a field cannot be set inside a union"));
            }
            let (at, old) = inner.field(last).map_or((inner.fields().len(), None), |(at, it)| (at, Some(it)));
            let field =
                old.filter(|old| type_of(old) == Some(kind)).cloned().unwrap_or_else(|| schema_of(kind));
            schema = replaced(&schema, &parent, &|old| {
                let mut fields = old.fields().to_vec();
                fields.splice(at..fields.len().min(at + 1), [Field::new(last, field.clone())]);
                Ok(old.with_fields(fields)?.optional_if(old.is_optional()))
            })?;
            targets.push((parent, at, field));
        }
    }
    Ok(Plan { schema, targets })
}

fn type_of(schema: &Schema) -> Option<ValueType> {
    Some(match (schema.logical(), schema.kind()) {
        (Some(Logical::Date | Logical::Timestamp), _) => ValueType::Timestamp,
        (Some(Logical::Decimal { .. }), _) | (_, Type::Float32 | Type::Float64) => ValueType::Double,
        (_, Type::Int8 | Type::Int16 | Type::Int32 | Type::Int64) => ValueType::Int,
        (_, Type::Boolean) => ValueType::Bool,
        (_, Type::String) => ValueType::Text,
        (_, Type::Bytes) => ValueType::Bytes,
        (_, Type::Array | Type::Map | Type::Struct) => return None,
    })
}

fn schema_of(kind: ValueType) -> Schema {
    let required = match kind {
        ValueType::Bool => Schema::from(Type::Boolean),
        ValueType::Int => Type::Int64.into(),
        ValueType::Double => Type::Float64.into(),
        ValueType::Text => Type::String.into(),
        ValueType::Bytes => Type::Bytes.into(),
        ValueType::Timestamp => Logical::Timestamp.into(),
    };
    required.optional()
}

/// A result as a value of this schema, without rounding.
fn fitted(result: Computed, schema: &Schema) -> Outcome<Value> {
    let value = match (schemaless(result)?, schema.logical()) {
        (Value::Float64(number), Some(Logical::Decimal { scale })) => {
            Decimal::parse(&float_text(number)).and_then(|it| it.with_scale(scale)).map(Value::Decimal)
        }
        (Value::Timestamp(ms), Some(Logical::Date)) => {
            (ms % DAY_MS == 0).then_some(Value::Date((ms / DAY_MS) as i32))
        }
        (Value::Int64(ms), Some(Logical::Time)) => {
            (0..=DAY_MS).contains(&ms).then_some(Value::Time(ms as i32))
        }
        (number @ (Value::Int64(_) | Value::Float64(_)), None) => number.to_number(schema.kind()),
        (other, _) => Some(other),
    };
    let value = value
        .ok_or_else(|| DataError::new(format!("the result does not fit into {}", schema.type_name())))?;
    schema.check(&value).map(|()| value)
}

fn schemaless(result: Computed) -> Outcome<Value> {
    Ok(match result {
        Computed::Null => Value::Null,
        Computed::Bool(truth) => truth.into(),
        Computed::Int(number) => number.into(),
        Computed::Double(number) => number.into(),
        Computed::Text(text) => text.into(),
        Computed::Bytes(bytes) => Bytes::from(bytes).into(),
        Computed::TimestampMs(ms) => Value::Timestamp(ms),
        Computed::List(items) => Value::Array(items.into_iter().map(schemaless).collect::<Outcome<_>>()?),
        Computed::Map(entries) => {
            let entries = entries.into_iter().map(|entry| match entry {
                (Computed::Text(name), value) => Ok((name, schemaless(value)?)),
                _ => fail("the keys of a JSON object are strings"),
            });
            entries.collect::<Outcome<Map>>()?.into()
        }
    })
}

/// Creates missing objects on the way. Nothing is set below null.
fn set_in_map<'a>(mut target: &mut Value, path: impl Iterator<Item = &'a str>, value: Value) -> Outcome<()> {
    for name in path {
        target = match target {
            Value::Null => return Ok(()),
            Value::Map(map) => {
                if map.get(name).is_none() {
                    *map.entry(name) = Map::default().into();
                }
                map.entry(name)
            }
            other => return without_fields(other),
        };
    }
    *target = value;
    Ok(())
}
