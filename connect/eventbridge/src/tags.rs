//! The tags of buses and rules. They are kept in notes, and have no effect.

use bus::{Error, Notes, Outcome, Rule};
use serde_json::Value;

use crate::call::Call;
use crate::failure::Answer;
use crate::json::{Json, note, object, set_note};
use crate::rules;
use crate::shape::Shape::{self, List, Object, Text};

const TAGS_MAX: usize = 50;
pub(crate) const TAGS: Shape =
    List(&Object(&[("Key!", Text(1, 128)), ("Value!", Text(0, 256))]), 0, TAGS_MAX);

pub(crate) async fn list(call: &Call) -> Answer {
    let notes = match resource(call)? {
        (bus, Some(rule)) => call.session.rule(bus, rule).await?.notes,
        (bus, None) => call.session.bus(bus).await?.notes,
    };
    let tag = |(key, value)| object().with("Key", key).with("Value", value);
    Ok(object().with("Tags", Value::from_iter(note(&notes).pairs("Tags").into_iter().map(tag))))
}

pub(crate) async fn change(call: &Call) -> Answer {
    match resource(call)? {
        (bus, Some(name)) => {
            rules::edit(call, bus, name, &|rule: &mut Rule| apply(&call.input, &mut rule.notes)).await?
        }
        (bus, None) => call.session.update_bus(bus, &|_, notes| apply(&call.input, notes)).await?,
    }
    Ok(object())
}

/// Adds the `Tags` of a request, and removes its `TagKeys`.
pub(crate) fn apply(input: &Value, notes: &mut Notes) -> Outcome {
    let mut tags = note(notes)["Tags"].clone();
    for tag in input.items("Tags") {
        tags = tags.with(tag.text("Key"), tag.text("Value"));
    }
    for key in input.items("TagKeys").iter().filter_map(Value::as_str) {
        tags = tags.with(key, Value::Null);
    }
    if tags.as_object().is_some_and(|tags| tags.len() > TAGS_MAX) {
        return Err(Error::Limit(format!("a resource has at most {TAGS_MAX} tags")));
    }
    set_note(notes, "Tags", tags);
    Ok(())
}

/// A bus, and perhaps one of its rules.
fn resource(call: &Call) -> Outcome<(&str, Option<&str>)> {
    match call.input.text("ResourceARN") {
        arn if arn.contains(":rule/") => call.rule_of(arn).map(|(bus, rule)| (bus, Some(rule))),
        arn if arn.contains(":event-bus/") => call.resource("event-bus", arn).map(|bus| (bus, None)),
        _ => Err(Error::invalid("ResourceARN: only buses and rules have tags")),
    }
}
