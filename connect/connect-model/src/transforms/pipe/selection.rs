//! The filter. For change events it selects rows, so that the output is the change log of the selected part of the table.
//!
//! The pipe has no state, and `before` may have only the key, with nulls and defaults in the other columns. So a delete always
//! passes, but shows more than its key only if the filter selects its `before`.

use std::mem::take;

use cel_filter::{Computed, Formula, Node};

use super::parts::{Part, Scope};
use crate::error::{Outcome, fail};
use crate::transforms::masking::emptied;
use crate::{Data, Map, Schema, Value};

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Selected {
    Same,
    /// A change event that no longer shows a row outside the filter.
    Changed,
    /// An update that may have moved its row out of the filter. It is now a delete.
    Left,
    /// A record that is no change event.
    Rejected,
    /// A change event of a row that is not in the output.
    Irrelevant,
}

pub(super) fn select(filter: &Formula, scope: &Scope<'_>, data: &mut Data) -> Outcome<Selected> {
    let passes = |row: Part<'_>| match scope.evaluate(filter, row) {
        Ok(Computed::Bool(truth)) => Ok(truth),
        Ok(_) => fail("where: the result is not true or false"),
        Err(error) => fail(format!("where: {error}")),
    };
    let event = Part::of(data);
    if !event.is_change() {
        return Ok(if passes(event)? { Selected::Same } else { Selected::Rejected });
    }
    let row = |name| event.field(name).filter(|row| !row.value.is_null());
    let has_key = !scope.key.value.is_null();
    // Without a key, only `before` identifies the row, so it must be complete.
    let was_selected = match row("before").map(passes).transpose() {
        Err(error) if !has_key => return Err(error),
        result => result.unwrap_or(None),
    };
    let is_selected = row("after").map(passes).transpose()?;
    let operation = event.field("op").and_then(|op| op.value.as_str());
    let key_only = |name| row(name).map_or(Value::Null, |row| only_key(row, scope.key));
    let (selected, operation, before) = match (operation, was_selected, is_selected) {
        (_, Some(true), Some(true) | None) => return Ok(Selected::Same),
        (_, None, Some(true) | None) if row("before").is_none() => return Ok(Selected::Same),
        (Some("u"), Some(false), Some(true)) => (Selected::Changed, Some("c"), Value::Null),
        (.., Some(true)) => (Selected::Changed, None, Value::Null),
        (.., None) if has_key => (Selected::Changed, None, key_only("before")),
        (Some("u"), Some(true), Some(false)) => (
            if has_key { Selected::Left } else { Selected::Changed },
            Some("d"),
            take(field(data, "before")?),
        ),
        (Some("u"), None, Some(false)) if has_key => (Selected::Left, Some("d"), key_only("after")),
        (Some("u"), None, Some(false)) => return fail("where: an update needs a key or its `before`"),
        _ => return Ok(Selected::Irrelevant),
    };
    *field(data, "before")? = before;
    if operation == Some("d") {
        *field(data, "after")? = Value::Null;
    }
    if let Some(operation) = operation {
        *field(data, "op")? = operation.into();
    }
    Ok(selected)
}

/// The row with the columns of the key, as PostgreSQL reports a deleted one.
fn only_key(row: Part<'_>, key: Part<'_>) -> Value {
    match row.value {
        _ if !matches!(key.value, Value::Struct(_) | Value::Map(_)) => Value::Null,
        Value::Struct(values) => {
            let columns = row.schema.map_or(&[][..], Schema::fields).iter().zip(values);
            Value::Struct(Vec::from_iter(columns.map(|(field, value)| match field.schema().is_optional() {
                _ if key.field(field.name()).is_some() => value.clone(),
                true => Value::Null,
                false => emptied(value),
            })))
        }
        _ => Map::from_iter(key.children().map(|(name, column)| (name, column.value.clone()))).into(),
    }
}

fn field<'a>(event: &'a mut Data, name: &str) -> Outcome<&'a mut Value> {
    match (&event.schema, &mut event.value) {
        (_, Value::Map(map)) => Ok(map.entry(name)),
        (Some(schema), Value::Struct(values)) => Ok(&mut values[schema.required_field(name)?.0]),
        _ => fail("a change event is a struct or an object"),
    }
}
