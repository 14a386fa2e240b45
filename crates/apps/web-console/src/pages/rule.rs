//! The pages of a rule: its definition with its targets, and what it makes of the latest events.

use maud::html;
use terminal::failure::Failure;
use terminal::output::{Column, Value, column, words};

use super::{list, text, with};
use crate::changes::buses::identity;
use crate::changes::rules::{SET, SET_TARGET, command};
use crate::command::CommandResult;
use crate::html::{Named, Page, Place, Table, parts};
use crate::query::Query;
use crate::visit::Visit;

const FACTS: &[Column] = &[
    column("state", "state"),
    column("author", "author"),
    column("view", "rule.view"),
    column("schedule", "rule.schedule"),
    column("next tick", "next_tick_ms"),
    column("description", "rule.description"),
];

pub(super) const TARGETS: &[Column] = &[
    column("rule", "name"),
    column("target", "id"),
    column("to", "to"),
    column("state", "state"),
    column("lag", "lag"),
    column("retrying", "retrying"),
    column("dead letters", "dead_letters"),
    column("lost", "lost"),
];

pub(crate) fn show(visit: &Visit) -> Result<Page, Failure> {
    let (mut page, item, own) = page(visit)?;
    page.actions.extend(visit.change("Edit", SET, &own));
    page.facts(visit, "rule", FACTS, &item);
    page.waits(&visit.run(&command("why rule", &own)));
    add_targets(&mut page, visit, std::slice::from_ref(&item), &TARGETS[1..]);
    let mut add = |title: &str, part: String| {
        page.html(html! { @if !part.is_empty() { h2 { (title) } pre { (part) } } })
    };
    add("Pattern", text(&item, "rule.pattern"));
    add("Condition", text(&item, "rule.condition"));
    for target in list(&item, "targets") {
        add(&format!("Settings of target {}", text(target, "id")), text(target, "settings"));
    }
    Ok(page.live())
}

pub(crate) fn events(visit: &Visit) -> Result<Page, Failure> {
    let (mut page, _, own) = page(visit)?;
    page.actions.extend(visit.change("Edit", SET, &own));
    add_trials(&mut page, &visit.run(&command("rule preview", &own)));
    Ok(page)
}

/// Adds the targets of these items of `milena rule list`.
pub(super) fn add_targets(page: &mut Page, visit: &Visit, rules: &[Value], columns: &[Column]) {
    let mut rows = Vec::new();
    for rule in rules {
        for target in list(rule, "targets") {
            rows.push(with(target, ["name", "bus", "connect"].map(|key| (key, text(rule, key).into()))));
        }
    }
    let actions = |row: &Value| {
        let (own, mut links) = (named_by(row).with("target", text(row, "id")), Vec::new());
        for (title, change, applies) in [
            ("Send back", "send-back-to-target", text(row, "dead_letters") != "0"),
            ("Resume", "enable-rule", text(row, "state") == "paused"),
            ("New secret", "rotate-secret", !text(row, "queue").is_empty()),
            ("Change", SET_TARGET, true),
        ] {
            links.extend(visit.change(title, change, &own).filter(|_| applies));
        }
        links
    };
    page.table(
        visit,
        &Table::new("targets", Named::Rule, "There are no targets.").of(columns, &rows).with(&actions),
    );
}

/// Adds the result of `milena rule preview`.
pub(super) fn add_trials(page: &mut Page, result: &CommandResult) {
    page.failure_of(result);
    result.warnings.iter().for_each(|warning| page.partial(warning));
    let [answer] = result.items() else { return };
    let events = list(answer, "events");
    page.html(html! {
        p.sentence { "The rule matches " (text(answer, "matches")) " of " (words::counted(events.len(), "recent event")) "." }
        @for event in events {
            details.card.event {
                summary {
                    (parts::badge(&text(event, "state"))) (parts::time(text(event, "time_ms").parse().unwrap_or(-1)))
                    code { (text(event, "detail")) }
                }
                p.quiet { "The event at offset " (text(event, "offset")) " of partition " (text(event, "partition")) }
                pre { (text(event, "event")) }
                @for target in list(event, "targets").iter().filter(|it| text(it, "error").is_empty()) {
                    p.quiet { "Target " (text(target, "id")) " would get" }
                    pre { (text(target, "body")) }
                }
            }
        }
    });
    page.data("events", Value::List(events.to_vec()));
}

/// The item of `milena rule describe` for the rule in the URL.
pub(super) fn described(visit: &Visit) -> Result<Value, Failure> {
    let name = visit.query.get("rule").ok_or_else(|| Failure::unparsed("rule is missing"))?;
    let result = visit.run(&command("rule describe", &identity(&visit.query).with("rule", name))).found()?;
    Ok(result.items().first().cloned().into())
}

/// A page with tabs and changes, the item of the rule, and the parameters that name it.
pub(super) fn page(visit: &Visit) -> Result<(Page, Value, Query), Failure> {
    let item = described(visit)?;
    let (mut page, own) = (Page::new(Place::Buses, text(&item, "name")), named_by(&item));
    page.trail.push(visit.link(own.text("bus"), format!("/bus{}", identity(&own))));
    for (title, path) in [("Targets", ""), ("Recent events", "/events"), ("Dead letters", "/dead-letters")] {
        page.tabs.push(visit.link(title, format!("/rule{path}{own}")));
    }
    let is_enabled = text(&item, "rule.enabled") == "true";
    for (title, change, applies) in [
        ("Enable", "enable-rule", !is_enabled),
        ("Disable", "disable-rule", is_enabled),
        ("Replay events", "start-replay", is_enabled),
        ("Delete", "delete-rule", true),
    ] {
        page.more_actions.extend(visit.change(title, change, &own).filter(|_| applies));
    }
    Ok((page, item, own))
}

fn named_by(rule: &Value) -> Query {
    Query::of("bus", text(rule, "bus"))
        .with("connect", text(rule, "connect"))
        .with("rule", text(rule, "name"))
}
