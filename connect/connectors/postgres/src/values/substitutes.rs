//! Values that no row has: defaults, zeros, and placeholders.

use connect_model::settings::Placeholder;
use connect_model::{Map, Schema, Type, Value};

use super::{Kind, Number, Temporal, arrays, numbers};
use crate::relation::Column;

const CLOCKS: [&str; 5] =
    ["CURRENT_TIMESTAMP", "CURRENT_TIME", "CURRENT_DATE", "LOCALTIME", "LOCALTIMESTAMP"];

/// The default in the schema, by Debezium's rule: the first literal of the expression, or a zero for a call such as `now()`.
pub(crate) fn default_value(Column { default, data_type, .. }: &Column, kind: &Kind) -> Option<Value> {
    if default.is_empty() || default.starts_with("NULL::") || data_type.is_domain {
        return None;
    }
    let zero = match (data_type.name.as_str(), kind) {
        _ if data_type.labels.is_some() => None,
        ("bool" | "int2" | "int4" | "int8" | "float4" | "float8" | "numeric" | "bit" | "varbit", _) => {
            Some("0")
        }
        ("text" | "varchar" | "bpchar" | "xml", _) => Some(""),
        ("json" | "jsonb", _) => Some("{}"),
        ("uuid", _) => Some("00000000-0000-0000-0000-000000000000"),
        (name, Kind::Temporal(temporal)) if name != "timetz" => Some(temporal.zero()),
        _ => return None,
    };
    let text = if is_call(default) { zero?.into() } else { first_literal(default) };
    if let ("numeric", Some(scale)) = (data_type.name.as_str(), numbers::scale(data_type.modifier)) {
        // A default that the column would round is left out in all modes.
        Number::Fixed(scale).value(&text)?;
    }
    kind.value(&text).filter(|value| !matches!(value, Value::Struct(_)))
}

fn is_call(expression: &str) -> bool {
    let is_name = |name: &str| {
        !name.is_empty() && name.chars().all(|letter| letter.is_ascii_alphanumeric() || "_.".contains(letter))
    };
    let inner = expression.strip_prefix('(').unwrap_or(expression);
    CLOCKS.contains(&expression) || inner.split_once('(').is_some_and(|(name, _)| is_name(name))
}

/// The whole expression if it has no quotes.
fn first_literal(expression: &str) -> String {
    let Some((_, rest)) = expression.split_once('\'') else { return expression.into() };
    // No text of PostgreSQL contains a zero.
    rest.replace("''", "\0").split('\'').next().unwrap_or_default().replace('\0', "'")
}

impl Kind {
    /// The value of a required field that an old row lacks.
    pub(crate) fn zero(&self) -> Option<Value> {
        self.value(match self {
            Self::Boolean | Self::Int16 | Self::Int32 | Self::Int64 | Self::Float32 | Self::Float64 => "0",
            Self::Number(_) | Self::Money(..) => "0",
            Self::Text
            | Self::Unknown(_)
            | Self::Bits
            | Self::HstoreMap
            | Self::HstoreJson
            | Self::Vector(_) => "",
            Self::Temporal(Temporal::ZonedTimestamp { .. }) => return Some("1970-01-01T00:00:00Z".into()),
            Self::Temporal(temporal) => temporal.zero(),
            Self::Shape(shape) => shape.zero(),
            Self::Bytes(_) => "\\x",
            Self::Array(..) => "{}",
            Self::SparseVector => "{}/0",
        })
    }

    /// `unavailable.value.placeholder` as a value of the schema, if that is possible.
    pub(crate) fn placeholder(&self, schema: &Schema, placeholder: &Placeholder) -> Option<Value> {
        let (text, bytes) = (|| Value::from(placeholder.text.clone()), &placeholder.bytes);
        match (self, schema.kind()) {
            (Self::HstoreMap, _) => Some(Map::from_iter([(text(), text())]).into()),
            (Self::HstoreJson, _) => arrays::json(Map::from_iter([(text(), text())])),
            _ if schema.name() == Some("io.debezium.data.Uuid") => Some(placeholder.uuid.clone().into()),
            (_, Type::String) => Some(text()),
            (_, Type::Bytes) if schema.logical().is_none() => Some(bytes.clone().into()),
            (Self::Array(kind, _) | Self::Vector(kind), _) => {
                let items = schema.items()?;
                let one = kind.placeholder(items, placeholder).map(|value| vec![value]);
                one.or_else(|| bytes.iter().map(|byte| number(items, byte.cast_signed())).collect())
                    .map(Value::Array)
            }
            _ => None,
        }
    }
}

fn number(schema: &Schema, number: i8) -> Option<Value> {
    Some(match schema.kind() {
        _ if schema.logical().is_some() => return None,
        Type::Int16 => Value::Int16(number.into()),
        Type::Int32 => Value::Int32(number.into()),
        Type::Int64 => Value::Int64(number.into()),
        Type::Float32 => Value::Float32(number.into()),
        Type::Float64 => Value::Float64(number.into()),
        _ => return None,
    })
}
