//! The list of topics.

use maud::html;
use terminal::failure::Failure;
use terminal::output::{Column, Value, column, words};

use crate::html::parts::{bytes_per_second, grouped, measured, rounded};
use crate::html::{Named, Page, Place, Table, form};
use crate::query::Query;
use crate::visit::Visit;
use crate::watch::{Figures, TopicFigures};

const COLUMNS: &[Column] = &[
    column("topic", "name"),
    column("state", "state"),
    column("partitions", "partitions"),
    column("replicas", "replication_factor"),
    column("records/s", "records_per_second"),
    column("records, at most", "records"),
    column("size", "bytes"),
    column("groups", "groups"),
    column("lag", "lag"),
    column("cleanup", "cleanup_policy"),
];

pub(crate) fn show(visit: &Visit) -> Result<Page, Failure> {
    let mut page = Page::new(Place::Topics, "Topics").live();
    page.actions.extend(visit.change("Create a topic", "create-topic", &Query::default()));
    let internal = visit.query.has("internal");
    let flag = html! { label { input type="checkbox" name="internal" checked[internal]; "Internal topics" } };
    page.html(form::find(visit, "Find topics by name", flag));
    let figures = visit.sample()?.figures.clone()?;
    let is_found = form::finder(visit);
    let shown =
        figures.topics.iter().filter(|(name, _)| (internal || !Figures::is_internal(name)) && is_found(name));
    let rows: Vec<_> = shown.map(|(name, topic)| item(name, topic)).collect();
    let empty =
        if visit.query.has("find") { "No topic has this in its name." } else { "There are no topics." };
    if visit.query.has("find") && !internal && (1..=100).contains(&rows.len()) {
        let names: Vec<_> = rows.iter().map(|row| super::text(row, "name")).collect();
        page.more_actions.extend(visit.change(
            "Delete or empty the topics found",
            "delete-topics",
            &Query::of("topics", names.join("\n")),
        ));
    }
    let sum = |key| rows.iter().filter_map(|row| super::text(row, key).parse::<i64>().ok()).sum::<i64>();
    page.html(html! {
        p.quiet { (words::counted(grouped(rows.len()), "topic")) ", " (words::counted(grouped(sum("partitions")), "partition")) ", " (words::bytes(sum("bytes"))) }
    });
    page.table(visit, &Table::new("topics", Named::Topic, empty).of(COLUMNS, &rows));
    Ok(page)
}

pub(super) fn item(name: &str, topic: &TopicFigures) -> Value {
    let state = match topic {
        TopicFigures { offline: 1.., .. } => "offline",
        TopicFigures { under_replicated: 1.., .. } => "under-replicated",
        _ => "in sync",
    };
    Value::object([
        ("name", name.into()),
        ("state", state.into()),
        ("partitions", topic.partitions.into()),
        ("replication_factor", topic.replication_factor.into()),
        ("records_per_second", measured(topic.flow.records, rounded)),
        ("bytes_per_second", measured(topic.flow.bytes, bytes_per_second)),
        ("bytes", topic.flow.size.map(Value::bytes).into()),
        ("records", topic.records.into()),
        ("cleanup_policy", topic.cleanup_policy.as_deref().into()),
        ("groups", topic.groups.into()),
        ("lag", topic.flow.lag.into()),
    ])
}
