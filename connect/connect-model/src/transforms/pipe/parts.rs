//! A view of a key, a value or a part of one, which is the same for structs and for maps.

use cel_filter::{Computed, Formula, Node, View};

use super::Input;
use crate::error::Outcome;
use crate::{Data, DataError, Field, Schema, Type, Value};

/// The fields of a change event that hold a row.
pub(super) const ROWS: [&str; 2] = ["before", "after"];

#[derive(Clone, Copy)]
pub(super) struct Part<'a> {
    pub(super) schema: Option<&'a Schema>,
    pub(super) value: &'a Value,
}

/// All that an expression sees, except for the value.
pub(super) struct Scope<'a> {
    input: Input<'a>,
    pub(super) key: Part<'a>,
    headers: Vec<(&'a [u8], Option<&'a [u8]>)>,
}

impl<'a> Part<'a> {
    pub(super) fn of(data: &'a Data) -> Self {
        Self::new(data.schema.as_ref(), &data.value)
    }

    /// A union of JSON Schema is its branch, as in the JSON.
    fn new(schema: Option<&'a Schema>, value: &'a Value) -> Self {
        if let (Some(union), Value::Struct(values)) = (schema, value)
            && union.is_json_union()
            && let Some((field, value)) =
                union.fields().iter().zip(values).find(|(_, value)| !value.is_null())
        {
            return Self::new(Some(field.schema()), value);
        }
        Self { schema, value }
    }

    pub(super) fn field(self, name: &str) -> Option<Self> {
        match self.value {
            Value::Map(map) => Some(Self::new(self.schema.and_then(Schema::items), map.get(name)?)),
            Value::Struct(values) => {
                let (at, schema) = self.schema?.field(name)?;
                Some(Self::new(Some(schema), values.get(at)?))
            }
            _ => None,
        }
    }

    pub(super) fn is_change(self) -> bool {
        let is_row = |row: Self| match row.schema {
            Some(schema) => schema.kind() == Type::Struct,
            None => matches!(row.value, Value::Null | Value::Map(_)),
        };
        self.field("op").is_some() && ROWS.iter().any(|row| self.field(row).is_some_and(is_row))
    }

    /// The rows of a change event, also those that are null; otherwise the value itself.
    pub(super) fn rows(self) -> impl Iterator<Item = Self> + Clone {
        let rows = if self.is_change() { ROWS.map(|row| self.field(row)) } else { [Some(self), None] };
        rows.into_iter().flatten()
    }

    /// Calls `visit` with each value at a path, which also leads through arrays.
    pub(super) fn visit(self, path: &str, visit: &mut dyn FnMut(Self)) {
        if let Value::Array(_) = self.value {
            return self.children().for_each(|(_, item)| item.visit(path, visit));
        }
        if let Some(field) = self.field(path) {
            visit(field);
        }
        if let Some((inner, rest)) =
            path.split_once('.').and_then(|(first, rest)| Some((self.field(first)?, rest)))
        {
            inner.visit(rest, visit);
        }
    }

    /// Whether the value or its schema has a field at the path. A schema allows any key in a map.
    pub(super) fn may_have(self, path: &str) -> bool {
        let mut is_found = self.schema.is_some_and(|schema| {
            let step = |schema: &'a Schema, name| match schema.kind() {
                Type::Map => schema.items(),
                _ => Some(schema.field(name)?.1),
            };
            path.split('.').try_fold(schema, step).is_some()
        });
        self.visit(path, &mut |_| is_found = true);
        is_found
    }
}

impl<'a> Node<'a> for Part<'a> {
    fn view(self) -> View<'a> {
        match self.value {
            Value::Null => View::Null,
            Value::Boolean(truth) => View::Bool(*truth),
            Value::Int8(number) => View::Int((*number).into()),
            Value::Int16(number) => View::Int((*number).into()),
            Value::Int32(number) | Value::Time(number) => View::Int((*number).into()),
            Value::Int64(number) => View::Int(*number),
            Value::Float32(number) => View::Double((*number).into()),
            Value::Float64(number) => View::Double(*number),
            Value::Decimal(number) => View::Double(number.to_string().parse().unwrap_or(f64::NAN)),
            Value::Date(_) | Value::Timestamp(_) => View::TimestampMs(self.value.as_time_ms().unwrap_or(0)),
            Value::String(text) => View::Text(text),
            Value::Bytes(bytes) if self.schema.is_none() => {
                str::from_utf8(bytes).map_or(View::Bytes(bytes), View::Text)
            }
            Value::Bytes(bytes) => View::Bytes(bytes),
            Value::Array(_) => View::List,
            Value::Map(_) | Value::Struct(_) => View::Map,
        }
    }

    fn children(self) -> impl Iterator<Item = (&'a str, Self)> {
        let (values, entries) = match self.value {
            Value::Array(values) | Value::Struct(values) => (&values[..], &[][..]),
            Value::Map(map) => (&[][..], &map[..]),
            _ => Default::default(),
        };
        let (fields, items) = self.schema.map_or((&[][..], None), |it| (it.fields(), it.items()));
        let values = values.iter().enumerate().map(move |(at, value)| {
            let field = fields.get(at);
            (field.map_or("", Field::name), Self::new(field.map(Field::schema).or(items), value))
        });
        values.chain(
            entries.iter().filter_map(move |(name, value)| Some((name.as_str()?, Self::new(items, value)))),
        )
    }
}

impl<'a> Scope<'a> {
    pub(super) fn new(input: Input<'a>, key: &'a Data) -> Self {
        let headers = input.headers.iter().map(|(name, value)| (&name[..], value.as_deref())).collect();
        Self { input, key: Part::of(key), headers }
    }

    /// The result of a formula whose variable `value` is `row`.
    pub(super) fn evaluate(&self, formula: &Formula, row: Part<'_>) -> Outcome<Computed> {
        let Input { partition, offset, timestamp_ms, key, value, .. } = self.input;
        let record = cel_filter::Record {
            partition,
            offset,
            timestamp_ms: timestamp_ms.unwrap_or(-1),
            key: key.map(|bytes| &bytes[..]),
            value: value.map(|bytes| &bytes[..]),
            headers: &self.headers,
        };
        formula.evaluate(&record, [self.key, row]).map_err(|error| DataError::new(error.to_string()))
    }
}

/// The paths of all fields.
pub(super) fn paths(schema: &Schema) -> Vec<String> {
    let mut all = schema.items().map(paths).unwrap_or_default();
    for field in schema.fields() {
        if schema.is_json_union() {
            all.extend(paths(field.schema()));
        } else {
            all.push(field.name().to_owned());
            all.extend(paths(field.schema()).into_iter().map(|rest| format!("{}.{rest}", field.name())));
        }
    }
    all
}

/// The schema with another one in place of the field at `place`, which also leads through arrays.
pub(super) fn replaced(
    schema: &Schema,
    place: &[usize],
    new: &dyn Fn(&Schema) -> Outcome<Schema>,
) -> Outcome<Schema> {
    let changed = match (place, schema.items()) {
        ([], _) => return new(schema),
        (_, Some(items)) => Schema::array(replaced(items, place, new)?).labelled_as(schema),
        ([at, rest @ ..], None) => {
            let mut fields = schema.fields().to_vec();
            fields[*at] = Field::new(fields[*at].name(), replaced(fields[*at].schema(), rest, new)?);
            schema.with_fields(fields)?
        }
    };
    Ok(changed.optional_if(schema.is_optional()))
}
