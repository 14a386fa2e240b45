//! The way to a field, which can be nested (KIP-821).

use super::shape::without_fields;
use crate::error::{DataError, Outcome};
use crate::settings::{Key, Problems, Settings};
use crate::{Nulls, Schema, Value};

pub(super) const SYNTAX: Key = Key::string(
    "field.syntax.version",
    "With `V2`, dots lead into nested fields, and backticks enclose a name that has dots.",
)
.default("V1")
.one_of(&["V1", "V2"]);

pub(super) struct Path(Vec<String>);

impl Path {
    /// Reads `text`, which is from the setting `key`.
    pub(super) fn new(text: &str, key: &str, settings: &Settings) -> Result<Self, Problems> {
        if settings.text(SYNTAX.name) == Some("V1") {
            return Ok(Self(vec![text.to_owned()]));
        }
        steps(text).map(Self).ok_or_else(|| Problems::of(key, "a backtick is not closed"))
    }

    /// The position of each step, and the schema of the field.
    pub(super) fn locate(&self, mut schema: &Schema) -> Outcome<(Vec<usize>, Schema)> {
        let mut positions = Vec::new();
        for name in &self.0 {
            let (at, inner) = schema.required_field(name)?;
            positions.push(at);
            schema = inner;
        }
        Ok((positions, schema.clone()))
    }

    /// The field in nested maps; null if a map on the way is null. A missing field is an error, because null would be a tombstone
    /// as a value, and would merge unrelated records as a key.
    pub(super) fn in_map<'a>(&self, value: &'a Value) -> Outcome<&'a Value> {
        self.0.iter().try_fold(value, |value, name| match value {
            Value::Map(map) => {
                map.get(name).ok_or_else(|| DataError::new(format!("the record has no field {name}")))
            }
            Value::Null => Ok(value),
            _ => without_fields(value),
        })
    }
}

/// The field at `positions` of this schema; null if a struct on the way is null.
pub(super) fn follow<'a>(
    positions: &[usize],
    schema: &'a Schema,
    value: &'a Value,
    nulls: Nulls,
) -> Outcome<&'a Value> {
    let ([at, rest @ ..], false) = (positions, value.is_null()) else { return Ok(value) };
    schema.check(value)?;
    let Value::Struct(values) = value else { return without_fields(value) };
    let schema = schema.fields()[*at].schema();
    follow(rest, schema, nulls.resolve(schema, &values[*at]), nulls)
}

/// A backtick opens a name after a dot, and closes it before a dot, unless it follows a backslash.
fn steps(text: &str) -> Option<Vec<String>> {
    let (mut steps, mut pieces) = (Vec::new(), text.split('.'));
    while let Some(first) = pieces.next() {
        let Some(mut piece) = first.strip_prefix('`') else {
            steps.push(first.to_owned());
            continue;
        };
        let mut name = String::new();
        loop {
            match (piece.strip_suffix("\\`"), piece.strip_suffix('`')) {
                (Some(start), _) => name.extend([start, "`."]),
                (None, Some(last)) => break steps.push(name + last),
                (None, None) => name.extend([piece, "."]),
            }
            piece = pieces.next()?;
        }
    }
    Some(steps)
}
