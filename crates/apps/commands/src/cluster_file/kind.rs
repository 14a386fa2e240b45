//! What every kind of resource provides, and helpers for the entries of an export.

use schemas::json::Json;
use terminal::output::Value;

use super::node::Node;
use super::plan::{Plan, Task};
use super::session::Session;
use super::shape::Field;

/// A section of the file.
pub(super) struct Kind {
    /// Its key, its shape and its description.
    pub(super) section: Field,
    /// Reads the value of the section from the cluster; `None` if the cluster cannot have such resources.
    /// It fails unless it has read all of them.
    pub(super) export: for<'a> fn(&'a Session) -> Task<'a, Option<Value>>,
    /// Compares the section, which has the right shape, with the cluster, and adds the differences to the plan. It changes nothing.
    /// A mistake in one entry goes to [`Plan::reject`], so that the user sees all mistakes in one run.
    pub(super) plan: for<'a, 'b> fn(&'a Session, &'a Node, &'b mut Plan<'a>) -> Task<'b, ()>,
}

/// An entry of an export, without the fields that are null or an empty mapping.
pub(super) fn entry(fields: &[(&str, Value)]) -> Value {
    let has_value = |value: &Value| *value != Value::Null && *value != Value::Object(Vec::new());
    let given = fields.iter().filter(|(_, value)| has_value(value));
    Value::Object(given.map(|(name, value)| ((*name).to_owned(), value.clone())).collect())
}

/// `true`, or no field.
pub(super) fn flag(is_set: bool) -> Value {
    is_set.then_some(true).into()
}

/// A service's JSON as a part of an export.
pub(super) fn value_of(json: &Json) -> Value {
    match json {
        Json::Null => Value::Null,
        Json::Bool(flag) => (*flag).into(),
        Json::Number(digits) => json.as_i64().map_or_else(|| digits.parse::<f64>().ok().into(), Value::from),
        Json::String(text) => text.as_str().into(),
        Json::Array(items) => Value::List(items.iter().map(value_of).collect()),
        Json::Object(members) => {
            Value::Object(members.iter().map(|(name, it)| (name.clone(), value_of(it))).collect())
        }
    }
}

/// Whether two values are equal, apart from the order of members, null members, and the spelling of numbers.
pub(super) fn is_same_json(one: &Json, other: &Json) -> bool {
    match (one, other) {
        (Json::Number(left), Json::Number(right)) => match (one.as_i64(), other.as_i64()) {
            (Some(left), Some(right)) => left == right,
            _ => left.parse::<f64>() == right.parse(),
        },
        (Json::Array(left), Json::Array(right)) => {
            left.len() == right.len() && left.iter().zip(right).all(|(one, other)| is_same_json(one, other))
        }
        (Json::Object(left), Json::Object(right)) => {
            left.iter().all(|(name, value)| is_same_json(value, other.get(name).unwrap_or(&Json::Null)))
                && right.iter().all(|(name, value)| *value == Json::Null || one.get(name).is_some())
        }
        _ => one == other,
    }
}
