//! The operations on the tags of buses and rules.

use bus::{Error, Outcome, Rule};
use serde_json::Value;

use crate::call::Call;
use crate::failure::Answer;
use crate::json::{Json, note, object};
use crate::rules;
use crate::tags::apply;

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

/// A bus, and perhaps one of its rules.
fn resource(call: &Call) -> Outcome<(&str, Option<&str>)> {
    match call.input.text("ResourceARN") {
        arn if arn.contains(":rule/") => call.rule_of(arn).map(|(bus, rule)| (bus, Some(rule))),
        arn if arn.contains(":event-bus/") => call.resource("event-bus", arn).map(|bus| (bus, None)),
        _ => Err(Error::invalid("ResourceARN: only buses and rules have tags")),
    }
}
