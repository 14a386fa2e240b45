//! The changes that Confluent's `normalize=true` makes to types before they are printed.
//!
//! There are two differences. A type without a namespace keeps its name, where Confluent moves it into the enclosing namespace. A
//! default that makes Confluent fail is only sorted.

use std::cmp::Ordering;

use super::budget::Budget;
use super::model::{Field, Kind, Type, TypeId, Types};
use super::name::Name;
use super::values::{self, sorted, sorted_members, text_order};
use crate::json::Json;

/// The normal form of each type, at the same index.
pub(super) fn normalize(types: &[Type]) -> Types {
    let mut defaults = Defaults { types, budget: Budget::default() };
    let mut normal_types = types.to_vec();
    for normal in &mut normal_types {
        let leading = logical_properties(normal);
        normal.properties = sorted_members(&normal.properties);
        normal.properties.sort_by_key(|(key, _)| !leading.contains(&key.as_str()));
        if let Some(heading) = &mut normal.heading {
            heading.doc.take_if(|doc| doc.is_empty());
            heading.aliases.sort_by(|first, second| alias_order(first, second, &heading.name));
        }
        if let Kind::Record(record) = &mut normal.kind {
            record.is_error = false;
            for field in &mut record.fields {
                field.default = defaults.of_field(field).as_ref().map(sorted);
                field.aliases.sort_by(|first, second| text_order(first, second));
                field.properties = sorted_members(&field.properties);
            }
        }
    }
    normal_types
}

/// The order of full names. If the `owner` has a namespace, an alias without one begins with a dot.
fn alias_order(first: &Name, second: &Name, owner: &Name) -> Ordering {
    if first.namespace == second.namespace {
        return text_order(&first.short, &second.short);
    }
    let full = |alias: &Name| {
        if owner.namespace.is_empty() {
            alias.to_string()
        } else {
            format!("{}.{}", alias.namespace, alias.short)
        }
    };
    text_order(&full(first), &full(second))
}

/// The properties that come first, because they describe a logical type that Java knows and finds valid.
fn logical_properties(described: &Type) -> &'static [&'static str] {
    let property =
        |key: &str| described.properties.iter().find(|(known, _)| known == key).map(|(_, value)| value);
    let text = |key: &str| property(key).and_then(Json::as_str);
    if ["avro.java.string", "java-class", "java-key-class", "java-element-class"]
        .into_iter()
        .any(|key| text(key).is_some())
    {
        return &[];
    }
    let digits_max = match (text("logicalType").unwrap_or_default(), &described.kind) {
        ("decimal", Kind::Bytes) => i32::MAX,
        ("decimal", Kind::Fixed(size)) => (std::f64::consts::LOG10_2 * (8.0 * f64::from(*size) - 1.0)) as i32,
        ("big-decimal", Kind::Bytes)
        | ("uuid", Kind::String | Kind::Fixed(16))
        | ("duration", Kind::Fixed(12))
        | ("date" | "time-millis", Kind::Int)
        | ("time-micros" | "timestamp-millis" | "timestamp-micros" | "timestamp-nanos", Kind::Long)
        | ("local-timestamp-millis" | "local-timestamp-micros" | "local-timestamp-nanos", Kind::Long) => {
            return &["logicalType"];
        }
        _ => return &[],
    };
    let precision = property("precision")
        .and_then(Json::as_i64)
        .filter(|digits| (1..=i64::from(digits_max)).contains(digits));
    match precision.zip(property("scale").map_or(Some(0), Json::as_i64)) {
        Some((_, 0)) => &["logicalType", "precision"],
        Some((precision, scale)) if (1..=precision).contains(&scale) => {
            &["logicalType", "precision", "scale"]
        }
        _ => &[],
    }
}

/// Spells defaults as they are after a conversion to Java's objects and back: `1` becomes `1.0` for a double.
struct Defaults<'a> {
    types: &'a [Type],
    budget: Budget,
}

enum Unconverted {
    /// A number or string of another type. A union tries its next branch, and a field loses its default.
    Mismatch,
    /// Confluent fails, or the budget is spent.
    Failure,
}

impl Defaults<'_> {
    fn of_field(&mut self, field: &Field) -> Option<Json> {
        let value = field.default.as_ref()?;
        let kind = &self.types[field.type_id].kind;
        // Only here, and not inside other types, may a number be NaN or become infinite.
        match (value, kind) {
            (Json::String(_), Kind::Float | Kind::Double) => Some(value.clone()),
            (Json::Number(digits), Kind::Float) => number(digits, kind),
            _ => match self.convert(value, field.type_id, 0) {
                Ok(converted) => Some(converted),
                Err(Unconverted::Mismatch) => None,
                Err(Unconverted::Failure) => Some(value.clone()),
            },
        }
    }

    fn convert(&mut self, value: &Json, id: TypeId, depth: usize) -> Result<Json, Unconverted> {
        self.budget.spend(1, depth).map_err(|_| Unconverted::Failure)?;
        let types = self.types;
        let mut inner = |value, id| self.convert(value, id, depth + 1).ok();
        let converted = match (value, &types[id].kind) {
            (Json::Null, _) => Some(Json::Null),
            (_, Kind::Union(branches)) => {
                let branches = branches.iter().filter(|branch| !matches!(types[**branch].kind, Kind::Null));
                let mut results = branches.map(|branch| self.convert(value, *branch, depth + 1));
                let decisive = results.find(|result| !matches!(result, Err(Unconverted::Mismatch)));
                return decisive.unwrap_or(Err(Unconverted::Mismatch));
            }
            (Json::Number(digits), kind) => Some(number(digits, kind).ok_or(Unconverted::Mismatch)?)
                .filter(|it| matches!(it, Json::Number(_))),
            (Json::String(text), Kind::Bytes | Kind::Fixed(_)) => {
                Some(Json::String(text.replace(|character| character > '\u{ff}', "?")))
            }
            (Json::String(_), Kind::String | Kind::Enum(_)) => Some(value.clone()),
            (Json::String(_), _) => return Err(Unconverted::Mismatch),
            (Json::Array(items), Kind::Array(id)) => {
                items.iter().map(|item| inner(item, *id)).collect::<Option<_>>().map(Json::Array)
            }
            (Json::Object(members), kind @ (Kind::Map(_) | Kind::Record(_))) => {
                let members = members
                    .iter()
                    .map(|(key, value)| Some((key.clone(), inner(value, member_type(kind, key)?)?)));
                members.collect::<Option<_>>().map(Json::Object)
            }
            _ => Some(value.clone()),
        };
        converted.ok_or(Unconverted::Failure)
    }
}

fn member_type(kind: &Kind, key: &str) -> Option<TypeId> {
    match kind {
        Kind::Map(values) => Some(*values),
        Kind::Record(record) => record.field(key).map(|field| field.type_id),
        _ => None,
    }
}

/// The number as a value of `kind`. Java converts no integer beyond 64 bits.
fn number(digits: &str, kind: &Kind) -> Option<Json> {
    let integer = digits.parse::<i64>().ok();
    match kind {
        Kind::Int | Kind::Long => integer.map(Json::from),
        _ if integer.is_none() && !digits.contains('.') => None,
        Kind::Float => digits.parse().ok().map(values::float),
        Kind::Double => digits.parse().ok().map(values::double),
        _ => None,
    }
}
