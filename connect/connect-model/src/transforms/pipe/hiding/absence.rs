//! Whether a record without a field to hide really does not have it.

use bytes::Bytes;
use cel_filter::Root;

use super::{Rule, UNMATCHED, outer_paths};
use crate::converters::JsonFormat;
use crate::error::{Outcome, fail};
use crate::transforms::pipe::Stop;
use crate::transforms::pipe::parts::Part;
use crate::transforms::spelling;
use crate::{Map, Value};

/// Fails unless a record may be without the field.
pub(super) fn check(
    rules: &[Rule],
    rule: &Rule,
    is_change: bool,
    map: &Map,
    text: Option<&Bytes>,
) -> Result<(), Stop> {
    // A change event has all columns, so this one was renamed, or added later.
    let has_row =
        is_change && !rule.column().contains('.') && matches!(map.get("after"), Some(Value::Map(_)));
    let is_needed = !rule.is_optional && (!rule.evidence.is_found || has_row);
    let cause = match search(rules, rule, is_change, map, text) {
        searched if !is_needed => return Ok(searched?),
        Err(error) => return Err(Stop::Unsafe { cause: error.to_string(), remedy: "correct the path" }),
        Ok(()) if rule.evidence.is_found => format!("the change event has no column {}", rule.path()),
        Ok(()) => format!("no record has the field {}", rule.path()),
    };
    Err(Stop::Unsafe { cause, remedy: UNMATCHED })
}

/// Fails if a string or a map on the way to the field could contain it.
pub(super) fn check_opaque(rule: &Rule, value: &Value) -> Outcome<()> {
    let path = rule.path();
    match value {
        Value::Array(items) => items.iter().try_for_each(|item| check_opaque(rule, item)),
        Value::String(text) if text.contains('{') => fail(format!(
            "{path} cannot be hidden inside a string or a value without a type; hide the whole value"
        )),
        Value::Map(map) if !map.is_empty() => {
            fail(format!("{path} cannot be hidden inside a map; hide the whole map"))
        }
        _ => Ok(()),
    }
}

/// Fails if a record has the field in a form that the path misses: with another spelling, below other fields, or inside a string.
fn search(rules: &[Rule], rule: &Rule, is_change: bool, map: &Map, text: Option<&Bytes>) -> Outcome<()> {
    // The map may have only the members that the paths name.
    let whole = text
        .and_then(|text| JsonFormat::default().read(None, text).ok())
        .filter(|_| map.iter().any(|it| it.0.is_null()));
    let whole = whole.unwrap_or_else(|| map.clone().into());
    let (part, mut has_string) = (Part { schema: None, value: &whole }, false);
    for outer in outer_paths(rule.paths(Root::Value, is_change)) {
        part.visit(outer, &mut |part| {
            has_string |= part.value.as_str().is_some_and(|text| text.contains('{'))
        });
    }
    if has_string {
        return fail(format!("{} cannot be hidden inside a string; hide the whole string", rule.path()));
    }
    let Value::Map(members) = &whole else { return Ok(()) };
    let misspelled =
        spelling::find(members, rule.name(), &|name| rules.iter().any(|rule| rule.name() == name));
    let in_row = if is_change { Rule::column } else { Rule::path };
    let is_hidden = |path: &str| rules.iter().any(|rule| in_row(rule) == path);
    let moved = || part.rows().find_map(|row| spelling::find_path(row.value, "", in_row(rule), &is_hidden));
    match misspelled.map(str::to_owned).or_else(moved) {
        Some(other) => fail(format!(
            "the record has no field {}, but it has {other:.200}; hide that field, too",
            rule.path()
        )),
        None => Ok(()),
    }
}
