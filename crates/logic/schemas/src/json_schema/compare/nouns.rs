//! Short names for places, types and values in messages.

use super::finding::{Step, Value};
use crate::json::{excerpt, quoted};
use crate::json_schema::model::{Node, NodeId, Operator, Shape, followed};

const LISTED_MAX: usize = 5;

/// The place in the data that the steps lead to, such as `"lines[].price"`.
pub fn subject(steps: &[Step<'_>]) -> String {
    let mut place = String::new();
    for step in steps {
        match step {
            Step::Member("properties" | "required", name) => place.extend([".", &excerpt(name)]),
            Step::Keyword("additionalProperties" | "unevaluatedProperties")
            | Step::Member("patternProperties", _) => place.push_str(".*"),
            Step::Keyword("items" | "additionalItems" | "unevaluatedItems") => place.push_str("[]"),
            Step::Item(index) => place.push_str(&format!("[{index}]")),
            Step::Here | Step::Keyword(_) | Step::Member(..) => {}
        }
    }
    if place.is_empty() {
        "the top-level value".to_owned()
    } else {
        quoted(place.strip_prefix('.').unwrap_or(&place))
    }
}

/// What a node allows, such as `null or a string`.
pub fn described(nodes: &[Node], id: NodeId) -> String {
    match &nodes[id].shape {
        Shape::Combined(operator, branches) if !branches.is_empty() => listed(
            &mut branches.iter().map(|branch| noun(&nodes[followed(nodes, *branch)].shape)),
            if *operator == Operator::All { " that is also " } else { " or " },
        ),
        shape => noun(shape),
    }
}

fn noun(shape: &Shape) -> String {
    String::from(match shape {
        Shape::Anything => "any value",
        Shape::Nothing => "no value",
        Shape::Null => "null",
        Shape::Boolean => "a boolean",
        Shape::Number { is_integer: true, .. } => "an integer",
        Shape::Number { is_integer: false, .. } => "a number",
        Shape::String { .. } => "a string",
        Shape::Array(_) => "an array",
        Shape::Object(_) => "an object",
        Shape::Enum(_) => "a value of an \"enum\"",
        Shape::Not(_) => "a value that passes \"not\"",
        Shape::Conditional(_) => "a value that passes \"if\"",
        Shape::Reference(_) => "a value that passes \"$ref\"",
        Shape::Combined(operator, _) => return format!("a value that passes \"{}\"", operator.keyword()),
        Shape::Const(value) => return format!("the constant {}", excerpt(value)),
        Shape::MetaSchema(path) => return format!("a schema of {}", quoted(path)),
    })
}

pub fn value(value: Value<'_>) -> String {
    match value {
        Value::Json(text) => excerpt(text),
        Value::String(text) => quoted(text),
        Value::Number(number) => excerpt(&number.to_string()),
    }
}

/// The first few items, and the number of the others.
pub fn listed(items: &mut dyn Iterator<Item = String>, separator: &str) -> String {
    let first = items.take(LISTED_MAX).collect::<Vec<_>>().join(separator);
    match items.count() {
        0 => first,
        more => format!("{first} (and {more} more)"),
    }
}
