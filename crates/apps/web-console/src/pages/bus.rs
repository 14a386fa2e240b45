//! The list of event buses, and the pages of one: its rules, their targets, its sources and its replays.

use maud::html;
use terminal::failure::Failure;
use terminal::output::{Column, Value, column};

use super::{rule, text};
use crate::changes::buses::{command, identity};
use crate::changes::rules;
use crate::command::Command;
use crate::html::{Named, Page, Place, Table, form};
use crate::query::Query;
use crate::visit::{Visit, topic_path};

const FACTS: &[Column] = &[
    column("router", "state"),
    column("lag", "lag"),
    column("waiting for webhooks", "waiting"),
    column("dead letters", "dead_letters"),
    column("lost", "lost"),
    column("description", "description"),
];

pub(crate) fn all(visit: &Visit) -> Result<Page, Failure> {
    let (mut page, result) = (Page::new(Place::Buses, "Buses"), visit.run(&Command::new("bus list")));
    if result.failure.as_ref().is_some_and(Failure::is_unsupported) {
        page.html(html! { p.empty { "These workers serve no event buses. " code { "milena connect" } " starts one that does." } });
        return Ok(page);
    }
    let result = result.found()?;
    let worker = result.items().first().map(|bus| text(bus, "connect")).unwrap_or_default();
    page.actions.extend(visit.change("Create a bus", "create-bus", &Query::of("connect", worker)));
    page.result(visit, &result, Table::new("buses", Named::Bus, "There are no buses."));
    Ok(page.live())
}

pub(crate) fn rules(visit: &Visit) -> Result<Page, Failure> {
    let (mut page, item, own) = page(visit)?;
    page.actions.extend(visit.change("Publish events", "publish-events", &own));
    page.actions.extend(visit.change("Create a rule", rules::CREATE, &own));
    page.facts(visit, "bus", FACTS, &item);
    page.waits(&visit.run(&command("why bus", &own)));
    let kept = html! { @for (name, value) in own.pairs() { input type="hidden" name=(name) value=(value); } };
    page.html(form::find(visit, "Find rules by name", kept));
    let (mut result, is_wanted) = (visit.run(&rules::command("rule list", &own)), form::finder(visit));
    result.retain(|row| is_wanted(&text(row, "name")));
    let empty = if visit.query.has("find") { "No rule has such a name." } else { "The bus has no rules." };
    page.result(visit, &result, Table::new("rules", Named::Rule, empty));
    Ok(page.live())
}

pub(crate) fn targets(visit: &Visit) -> Result<Page, Failure> {
    let (mut page, _, own) = page(visit)?;
    let rules = visit.run(&rules::command("rule list", &own)).found()?;
    rule::add_targets(&mut page, visit, rules.items(), rule::TARGETS);
    Ok(page.live())
}

pub(crate) fn sources(visit: &Visit) -> Result<Page, Failure> {
    let (mut page, _, own) = page(visit)?;
    page.actions.extend(visit.change("Create a source", "create-source", &own));
    let delete = |row: &Value| {
        Vec::from_iter(visit.change("Delete", "delete-source", &own.clone().with("name", text(row, "name"))))
    };
    let table = Table::new("sources", Named::Nothing, "The bus accepts no signed webhooks.").with(&delete);
    page.result(visit, &visit.run(&command("bus sources", &own)), table);
    Ok(page)
}

pub(crate) fn replays(visit: &Visit) -> Result<Page, Failure> {
    let (mut page, _, own) = page(visit)?;
    page.actions.extend(visit.change("Replay events", "start-replay", &own));
    let cancel = |row: &Value| {
        let link = visit.change("Cancel", "cancel-replay", &own.clone().with("name", text(row, "name")));
        Vec::from_iter(link.filter(|_| matches!(text(row, "state").as_str(), "starting" | "running")))
    };
    let table = Table::new("replays", Named::Nothing, "There are no replays.").with(&cancel);
    page.result(visit, &visit.run(&command("bus replays", &own)), table);
    Ok(page.live())
}

/// A page with tabs and changes, the item of `milena bus describe`, and the parameters that name the bus.
pub(super) fn page(visit: &Visit) -> Result<(Page, Value, Query), Failure> {
    let name = visit.query.get("bus").ok_or_else(|| Failure::unparsed("bus is missing"))?;
    let item =
        Value::from(visit.run(&command("bus describe", &visit.query)).found()?.items().first().cloned());
    let (mut page, own) =
        (Page::new(Place::Buses, name), identity(&visit.query).with("connect", text(&item, "connect")));
    for (title, path) in [
        ("Rules", ""),
        ("Targets", "/targets"),
        ("Dead letters", "/dead-letters"),
        ("Sources", "/sources"),
        ("Replays", "/replays"),
    ] {
        page.tabs.push(visit.link(title, format!("/bus{path}{own}")));
    }
    if text(&item, "state") != "UNUSED" {
        page.actions.push(visit.link("Its topic", topic_path(name) + "/records"));
        page.more_actions.extend(visit.change("Delete", "delete-bus", &own));
    }
    Ok((page, item, own))
}
