//! Checks the keywords that use no other schema. Numbers are compared exactly, not as doubles.

use std::cmp::Ordering;
use std::collections::BTreeMap;

use crate::data::{Checked, Fault, Steps};
use crate::json::{Decimal, Json, excerpt, quoted};
use crate::json_schema::constraints::{Assertion, identity};

pub fn check(assertion: &Assertion, value: &Json, steps: &mut Steps) -> Checked {
    let wanted = match (assertion, value) {
        (Assertion::Never, _) => return Err(Fault::invalid("the schema allows no value here")),
        (Assertion::Type { names, is_draft_4 }, _) if !names.contains(&type_of(value)) => {
            if let Json::Number(digits) = value
                && names.contains(&"integer")
            {
                steps.read(digits)?;
                let is_plain = digits.bytes().all(|byte| !matches!(byte, b'.' | b'e' | b'E'));
                if is_plain || !is_draft_4 && number(digits, steps)?.is_integer() {
                    return Ok(());
                }
            }
            names.join(" or ")
        }
        (Assertion::Values(allowed, words), _) if !allowed.contains(&paid_identity(value, steps)?) => {
            words.clone()
        }
        (Assertion::Bound { limit, refused, is_exclusive }, Json::Number(digits)) => {
            let order = number(digits, steps)?.compare(limit);
            if order != *refused && !(*is_exclusive && order.is_eq()) {
                return Ok(());
            }
            format!("{} {limit}", allowed_side(*refused)[usize::from(*is_exclusive)])
        }
        (Assertion::MultipleOf(divisor), Json::Number(digits)) if !is_multiple(digits, divisor, steps)? => {
            format!("a multiple of {divisor}")
        }
        (Assertion::Pattern(matcher), Json::String(text)) if !matcher.matches(text, steps)? => {
            format!("a match of the pattern {}", matcher.quoted)
        }
        (Assertion::Size { of_type, limit, refused }, _) if *of_type == type_of(value) => {
            return size(value, *limit, *refused, steps);
        }
        (Assertion::UniqueItems, Json::Array(items)) => return unique(items, steps),
        (Assertion::Required { names, beside }, Json::Object(members)) => {
            return required(members, names, beside.as_deref(), steps);
        }
        _ => return Ok(()),
    };
    Err(Fault::expected(&wanted, value))
}

/// Whether the sorted `members` have this name.
pub fn has(members: &[(String, Json)], name: &str, steps: &mut Steps) -> Checked<bool> {
    steps.read(name)?;
    Ok(members.binary_search_by(|(known, _)| known.as_str().cmp(name)).is_ok())
}

fn type_of(value: &Json) -> &'static str {
    match value {
        Json::Null => "null",
        Json::Bool(_) => "boolean",
        Json::Number(_) => "number",
        Json::String(_) => "string",
        Json::Array(_) => "array",
        Json::Object(_) => "object",
    }
}

/// The words for an inclusive and for an exclusive limit.
fn allowed_side(refused: Ordering) -> [&'static str; 2] {
    if refused.is_gt() { ["at most", "less than"] } else { ["at least", "more than"] }
}

fn number(digits: &str, steps: &mut Steps) -> Checked<Decimal> {
    steps.spend(4 + digits.len())?;
    Decimal::parse(digits)
        .ok_or_else(|| Fault::unsupported(format!("the number {} is out of range", excerpt(digits))))
}

fn is_multiple(digits: &str, divisor: &Decimal, steps: &mut Steps) -> Checked<bool> {
    if !divisor.is_exact_divisor() {
        return Err(Fault::unsupported("\"multipleOf\" has too many digits"));
    }
    steps.spend(16)?;
    let number = number(digits, steps)?;
    Ok(number.is_zero() || number.is_multiple_of(divisor))
}

fn size(value: &Json, limit: usize, refused: Ordering, steps: &mut Steps) -> Checked {
    let (size, noun) = match value {
        Json::String(text) => (steps.read(text).map(|()| text.chars().count())?, "characters"),
        Json::Array(items) => (items.len(), "items"),
        _ => (value.as_object().unwrap_or_default().len(), "properties"),
    };
    if size.cmp(&limit) != refused {
        return Ok(());
    }
    Err(Fault::invalid(format!(
        "the number of {noun} must be {} {limit}, found {size}",
        allowed_side(refused)[0]
    )))
}

fn unique(items: &[Json], steps: &mut Steps) -> Checked {
    let mut seen = BTreeMap::new();
    for (at, item) in items.iter().enumerate() {
        if let Some(earlier) = seen.insert(paid_identity(item, steps)?, at) {
            return Err(Fault::invalid(format!(
                "the items must be unique, but {earlier} and {at} are equal"
            )));
        }
    }
    Ok(())
}

fn paid_identity(value: &Json, steps: &mut Steps) -> Checked<String> {
    steps.spend(weight(value)).map(|()| identity(value))
}

/// The steps to read all of a value.
fn weight(value: &Json) -> usize {
    4 + match value {
        Json::Null | Json::Bool(_) => 0,
        Json::Number(text) | Json::String(text) => text.len() / 4,
        Json::Array(items) => items.iter().map(weight).sum(),
        Json::Object(members) => members.iter().map(|(name, member)| name.len() / 4 + weight(member)).sum(),
    }
}

fn required(
    members: &[(String, Json)],
    names: &[String],
    beside: Option<&str>,
    steps: &mut Steps,
) -> Checked {
    if let Some(other) = beside
        && !has(members, other, steps)?
    {
        return Ok(());
    }
    for name in names {
        if !has(members, name, steps)? {
            let condition = beside.map(|other| format!(" beside {}", quoted(other))).unwrap_or_default();
            return Err(Fault::invalid(format!("the property {} is required{condition}", quoted(name))));
        }
    }
    Ok(())
}
