//! Records as rows of a table. The schema of the table decides, and fields find their columns by name.

mod columns;
mod conversion;
mod defaults;
mod evolution;
mod partition;
#[cfg(test)]
mod rows_test;
mod scalars;

use std::collections::BTreeMap;

use connect_model::converters::{Decimals, JsonFormat};
use connect_model::settings::Rounding;
use connect_model::{Data, DataError, Nulls, Schema, Type, Value};
use iceberg::spec::NestedFieldRef;

pub(crate) use self::columns::{batch, column, first_row};
pub(crate) use self::conversion::Row;
pub(crate) use self::defaults::{default_of, promoted, schema_json};
pub(crate) use self::evolution::widened;
pub(crate) use self::partition::{Partitioner, cell_at, path_to};

/// Debezium's type for a `numeric` without a scale.
const VARIABLE_DECIMAL: &str = "data.VariableScaleDecimal";

/// How the fields of records relate to columns.
#[derive(Clone)]
pub(crate) struct Matching {
    pub(crate) ignores_case: bool,
    pub(crate) forces_optional: bool,
    /// Whether a field without a column is counted, to be added or dropped. Otherwise its record is bad.
    pub(crate) allows_unmatched: bool,
    pub(crate) nulls: Nulls,
    pub(crate) rounding: Rounding,
    /// The table's name mapping: further names by the ids of columns.
    pub(crate) aliases: BTreeMap<i32, Vec<String>>,
}

impl Matching {
    /// The position of the column for a field. The search begins at `likely`, which is at most the number of columns.
    pub(crate) fn find(&self, columns: &[NestedFieldRef], name: &str, likely: usize) -> Option<usize> {
        let is_similar =
            |other: &String| other == name || self.ignores_case && is_same_in_lower_case(other, name);
        (likely..columns.len()).chain(0..likely).find(|at| columns[*at].name == name).or_else(|| {
            columns.iter().position(|it| {
                self.aliases.get(&it.id).into_iter().flatten().chain([&it.name]).any(is_similar)
            })
        })
    }
}

fn is_same_in_lower_case(one: &str, other: &str) -> bool {
    one.chars().flat_map(char::to_lowercase).eq(other.chars().flat_map(char::to_lowercase))
}

/// A value within a record.
#[derive(Clone, Copy)]
pub(crate) struct Part<'a> {
    pub(crate) schema: Option<&'a Schema>,
    pub(crate) value: &'a Value,
}

type Members<'a> = Box<dyn Iterator<Item = (&'a str, Part<'a>)> + 'a>;

impl<'a> Part<'a> {
    pub(crate) fn of(data: &'a Data) -> Self {
        Self { schema: data.schema.as_ref(), value: &data.value }
    }

    pub(crate) fn resolved(self, nulls: Nulls) -> Self {
        Self { value: self.schema.map_or(self.value, |schema| nulls.resolve(schema, self.value)), ..self }
    }

    /// The fields of a struct, also if it is null, or the entries of a map whose keys are strings.
    pub(crate) fn members(self) -> Option<Members<'a>> {
        match (self.schema, self.value) {
            (_, Value::Map(map)) if map.iter().all(|(key, _)| key.as_str().is_some()) => Some(Box::new(
                map.iter().filter_map(move |(key, value)| Some((key.as_str()?, self.item(value)))),
            )),
            (Some(schema), value) if schema.kind() == Type::Struct => {
                let values = if let Value::Struct(values) = value { &values[..] } else { &[] };
                Some(Box::new(schema.fields().iter().enumerate().map(move |(at, field)| {
                    (
                        field.name(),
                        Self { schema: Some(field.schema()), value: values.get(at).unwrap_or(&Value::Null) },
                    )
                })))
            }
            _ => None,
        }
    }

    pub(crate) fn member(self, name: &str) -> Option<Self> {
        match (self.schema, self.value) {
            (_, Value::Map(map)) => Some(self.item(map.get(name)?)),
            (Some(schema), Value::Struct(values)) => {
                let (at, schema) = schema.field(name)?;
                Some(Self { schema: Some(schema), value: values.get(at)? })
            }
            _ => None,
        }
    }

    /// A string as it is, and numbers, structs, maps and arrays as JSON.
    pub(crate) fn text(self) -> Option<String> {
        match self.value {
            Value::Null | Value::Bytes(_) | Value::Date(_) | Value::Time(_) | Value::Timestamp(_) => None,
            Value::String(text) => Some(text.as_str().into()),
            Value::Decimal(number) => Some(number.to_string()),
            _ => {
                let mut json = Vec::new();
                JsonFormat { decimals: Decimals::Base64, nulls: Nulls::Keep }
                    .write(self.schema, self.value, &mut json)
                    .ok()?;
                String::from_utf8(json).ok()
            }
        }
    }

    /// An element of this array, or a value of this map.
    fn item(self, value: &'a Value) -> Self {
        Self { schema: self.schema.and_then(Schema::items), value }
    }

    fn key(self, value: &'a Value) -> Self {
        Self { schema: self.schema.and_then(Schema::keys), value }
    }

    /// The name of one of Debezium's logical types without `io.debezium.`; empty for other values.
    fn debezium_type(self) -> &'a str {
        self.schema.and_then(|schema| schema.name()?.strip_prefix("io.debezium.")).unwrap_or_default()
    }

    fn misfit(self, kind: impl std::fmt::Display) -> DataError {
        DataError::new(format!("this {} does not fit the type {kind}", self.value.type_name()))
    }
}
