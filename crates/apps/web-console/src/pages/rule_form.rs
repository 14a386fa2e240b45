//! The forms for rules: their first values, and their previews on the latest events of the bus.

use terminal::failure::Failure;
use terminal::output::Value;

use super::{list, rule, text};
use crate::changes::Change;
use crate::changes::buses::identity;
use crate::changes::rules::{CREATE, PARTS, SET, SET_TARGET, command, defining};
use crate::html::Page;
use crate::query::Query;
use crate::visit::Visit;

/// The first values of a form.
pub(super) fn suggested(visit: &Visit, change: &Change) -> Result<Query, Failure> {
    let values = visit.query.clone();
    if ![SET, SET_TARGET].contains(&change.name) {
        return Ok(values);
    }
    let item = rule::described(visit)?;
    if change.name == SET {
        let targets = Vec::from_iter(list(&item, "to").iter().map(Value::plain)).join("\n");
        let with_part = |values: Query, part| values.with(part, text(&item, &format!("rule.{part}")));
        return Ok(PARTS.into_iter().fold(values.with("destination", targets), with_part));
    }
    let target = list(&item, "rule.targets").iter().find(|it| text(it, "id") == values.text("target"));
    let target = target.ok_or_else(|| Failure::not_found("no-bus", "the rule has no such target"))?;
    let mut variables = String::new();
    if let Some(Value::Object(pairs)) = target.at("variables") {
        pairs.iter().for_each(|(name, path)| variables += &format!("{name}={}\n", path.plain()));
    }
    Ok(values
        .with("destination", text(target, "topic") + &text(target, "webhook.url"))
        .with("template", text(target, "template"))
        .with("variable", variables)
        .with("order", text(target, "webhook.order"))
        .with("rate", text(target, "webhook.rate"))
        .with("max-attempts", text(target, "webhook.max_attempts")))
}

/// Adds to the preview of a rule what it would make of the latest events. Other changes get nothing.
pub(super) fn add_trials(page: &mut Page, visit: &Visit, change: &Change, values: &Query) {
    let preview = match change.name {
        CREATE => command("rule preview", &identity(values)),
        SET | SET_TARGET => command("rule preview", values),
        _ => return,
    };
    page.heading("Recent events");
    rule::add_trials(page, &visit.run(&defining(preview, change.name, values)));
}
