//! The list of topics.

use maud::html;
use terminal::failure::Failure;
use terminal::output::{Column, Value, column, words};

use crate::html::parts::{bytes_per_second, grouped, measured, rounded};
use crate::html::{Named, Page, Place, Table, form};
use crate::query::Query;
use crate::visit::Visit;
use crate::watch::TopicFigures;

const COLUMNS: &[Column] = &[
    column("topic", "name"),
    column("state", "state"),
    column("partitions", "partitions"),
    column("replicas", "replication_factor"),
    column("records/s", "records_per_second"),
    column("records", "records"),
    column("size", "bytes"),
    column("groups", "groups"),
    column("lag", "lag"),
    column("cleanup", "cleanup_policy"),
];

type FieldOf = fn(&TopicFigures) -> Value;

/// The fields of a row. Each is computed on its own, so that sorting thousands of topics builds no rows.
const FIELDS: [(&str, FieldOf); 11] = [
    ("name", |topic| (*topic.name).into()),
    ("state", |topic| match topic {
        TopicFigures { offline: 1.., .. } => "offline".into(),
        TopicFigures { under_replicated: 1.., .. } => "under-replicated".into(),
        _ => "in sync".into(),
    }),
    ("partitions", |topic| topic.partitions().into()),
    ("replication_factor", |topic| topic.replication_factor.into()),
    ("records_per_second", |topic| measured(topic.flow.records, rounded)),
    ("bytes_per_second", |topic| measured(topic.flow.bytes, bytes_per_second)),
    ("bytes", |topic| topic.flow.size.map(Value::bytes).into()),
    ("records", |topic| topic.records().into()),
    ("cleanup_policy", |topic| topic.cleanup_policy.as_deref().into()),
    ("groups", |topic| topic.groups.into()),
    ("lag", |topic| topic.flow.lag.into()),
];

pub(crate) fn show(visit: &Visit) -> Result<Page, Failure> {
    let mut page = Page::new(Place::Topics, "Topics").live();
    page.actions.extend(visit.change("Create a topic", "create-topic", &Query::default()));
    let internal = visit.query.has("internal");
    let flag = html! { label { input type="checkbox" name="internal" checked[internal]; "Internal topics" } };
    page.html(form::find(visit, "Find topics by name", flag));
    let figures = visit.sample()?.figures.clone()?;
    let is_found = form::finder(visit);
    let found: Vec<_> = figures
        .topics
        .iter()
        .filter(|it| (internal || !visit.folds(&it.name)) && is_found(&it.name))
        .collect();
    super::groups::warn_if_partial(&mut page, &figures);
    let empty =
        if visit.query.has("find") { "No topic has this in its name." } else { "There are no topics." };
    if visit.query.has("find") && !internal && (1..=100).contains(&found.len()) {
        let names: Vec<_> = found.iter().map(|topic| &*topic.name).collect();
        page.more_actions.extend(visit.change(
            "Delete or empty the topics found",
            "delete-topics",
            &Query::of("topics", names.join("\n")),
        ));
    }
    let folded =
        figures.topics.iter().filter(|it| !internal && visit.folds(&it.name) && is_found(&it.name)).count();
    let partitions: usize = found.iter().map(|topic| topic.partitions()).sum();
    let bytes = found.iter().filter_map(|topic| topic.flow.size).reduce(i64::saturating_add);
    page.html(html! {
        p.quiet { (words::counted(grouped(found.len()), "topic")) ", " (words::counted(grouped(partitions), "partition")) @if let Some(bytes) = bytes { ", " (words::bytes(bytes)) }
            @if folded > 0 { ". " a href=(visit.here(&visit.query.clone().with("internal", "on"))) { (words::counted(folded, "internal topic")) } " not shown." } }
    });
    let field =
        |at: usize, key: &str| FIELDS.iter().find(|(name, _)| *name == key).map(|(_, of)| of(found[at]));
    let table = Table::new("topics", Named::Topic, empty).of(COLUMNS, &[]);
    page.long_table(visit, table, found.len(), &|at| item(found[at]), &field);
    Ok(page)
}

pub(super) fn item(topic: &TopicFigures) -> Value {
    Value::object(FIELDS.map(|(name, of)| (name, of(topic))))
}
