//! Links for people and programs.

use client::admin::links::{DescribedLink, LinkState};
use operations::mirrors::{finding_text, known, lag, lag_ms, wait};
use terminal::output::{Column, Format, Report, Value, View, column, words};

const FACTS: &[Column] = &[
    column("Link", "name"),
    column("State", "state"),
    column("Source", "source"),
    column("Lag", "lag"),
    column("Behind", "lag_ms"),
    column("Time left", "time_left_ms"),
    column("Groups", "group_count"),
    column("ACLs", "acls"),
    column("Schemas", "schemas"),
];
const TOPICS: &[Column] = &[
    column("TOPIC", "name"),
    column("STATE", "state"),
    column("PARTITIONS", "partition_count"),
    column("LAG", "lag"),
    column("BEHIND", "lag_ms"),
    column("WAITS FOR", "wait"),
];
const PARTITIONS: &[Column] = &[
    column("TOPIC", "topic"),
    column("PARTITION", "partition"),
    column("START", "start_offset"),
    column("END", "end_offset"),
    column("SOURCE END", "source_end"),
    column("STOP POINT", "stop_point"),
    column("BEHIND", "lag_ms"),
    column("WAITS FOR", "wait"),
];
const GROUPS: &[Column] =
    &[column("GROUP", "name"), column("SYNCED", "is_synced"), column("LOWERED BY", "lowered_by")];
const SETTINGS: &[Column] = &[column("SETTING", "name"), column("VALUE", "value")];
const TABLES: &[(&str, &[Column])] =
    &[("topics", TOPICS), ("partitions", PARTITIONS), ("groups", GROUPS), ("settings", SETTINGS)];
const PLANNED: &[Column] =
    &[column("TOPIC", "name"), column("PARTITIONS", "partition_count"), column("OFFSETS", "lag")];

fn duration(ms: Option<i64>) -> Value {
    ms.map(Value::duration_ms).into()
}

fn text(text: &str) -> Value {
    Some(text).filter(|it| !it.is_empty()).into()
}

/// A link for programs. Unknown numbers are null.
pub(crate) fn item(link: &DescribedLink, time_left_ms: Option<i64>) -> Value {
    let topics = link.mirrors.iter().map(|mirror| {
        Value::object([
            ("name", mirror.topic.as_str().into()),
            ("state", LinkState::of(mirror.state).name().into()),
            ("partition_count", mirror.partitions.len().into()),
            ("lag", lag(std::slice::from_ref(mirror)).into()),
            ("lag_ms", duration(lag_ms(std::slice::from_ref(mirror)))),
            ("wait", wait(mirror).into()),
        ])
    });
    let partitions = link.mirrors.iter().flat_map(|mirror| {
        mirror.partitions.iter().enumerate().map(|(index, it)| {
            Value::object([
                ("topic", mirror.topic.as_str().into()),
                ("partition", index.into()),
                ("start_offset", known(it.start_offset).into()),
                ("end_offset", known(it.end_offset).into()),
                ("source_end", known(it.source_end).into()),
                ("stop_point", known(it.copied_end).into()),
                ("transactions", it.transactions.into()),
                ("lag_ms", duration(known(it.lag_ms))),
                ("wait", text(&it.wait)),
            ])
        })
    });
    let groups = link.groups.iter().map(|it| {
        Value::object([
            ("name", it.name.as_str().into()),
            ("is_synced", it.is_synced.into()),
            ("lowered_by", it.lowered_by.into()),
        ])
    });
    let findings = link.findings.iter().map(|it| {
        Value::object([
            ("is_problem", it.is_problem.into()),
            ("topic", text(&it.topic)),
            ("finding", text(&it.text)),
            ("help", text(&it.remedy)),
        ])
    });
    let settings = link
        .settings
        .iter()
        .map(|it| Value::object([("name", it.name.as_str().into()), ("value", it.value.as_str().into())]));
    Value::object([
        ("name", link.name.as_str().into()),
        ("state", LinkState::of(link.state).name().into()),
        ("source", source(link).into()),
        ("source_cluster_id", link.source_cluster_id.as_str().into()),
        ("lag", lag(&link.mirrors).into()),
        ("lag_ms", duration(lag_ms(&link.mirrors))),
        ("time_left_ms", duration(time_left_ms)),
        ("synced_ago_ms", duration(known(link.synced_ago_ms))),
        ("topic_count", link.mirrors.len().into()),
        ("group_count", link.groups.len().into()),
        ("acls", link.acls.into()),
        ("schemas", known(link.schemas.into()).into()),
        ("problems", link.findings.iter().filter(|it| it.is_problem).count().into()),
        ("topics", Value::list(topics)),
        ("partitions", Value::list(partitions)),
        ("groups", Value::list(groups)),
        ("settings", Value::list(settings)),
        ("findings", Value::list(findings)),
    ])
}

pub(super) fn source(link: &DescribedLink) -> &str {
    link.settings.iter().find(|it| it.name == "bootstrap.servers").map_or("", |it| &it.value)
}

/// These lines for people, and then the findings, problems last.
pub(super) fn with_findings(link: &DescribedLink, item: Value, lines: &str) -> Report {
    let mut text = lines.trim_end().to_owned();
    let mut separator = if text.is_empty() { "" } else { "\n\n" };
    for (is_problem, word) in [(false, "note"), (true, "problem")] {
        for finding in link.findings.iter().filter(|it| it.is_problem == is_problem) {
            // The source has chosen a part of these texts.
            let [finding, help] =
                [finding_text(finding), finding.remedy.clone()].map(|it| it.replace(char::is_control, " "));
            text += &format!("{}{word}: {finding}", std::mem::replace(&mut separator, "\n"));
            text.extend((!help.is_empty()).then(|| format!("\n  help: {help}")));
        }
    }
    Report::one(item, View::Texts(vec![text]))
}

fn rendered(report: &Report) -> String {
    report.render(&Format::Table).expect("a table has no template")
}

/// `milena link describe`.
pub(super) fn page(link: &DescribedLink, time_left_ms: Option<i64>, has_all: bool) -> Report {
    let item = item(link, time_left_ms);
    let tables = if has_all { TABLES } else { &TABLES[..1] };
    let lines = rendered(&Report::one(item.clone(), View::Pages { facts: FACTS, tables }));
    with_findings(link, item, &lines)
}

/// What a check has found. `outcome` is such as `would be copied`.
pub(super) fn plan(link: &DescribedLink, outcome: &str) -> Report {
    let item = item(link, None);
    let table = rendered(&Report::many(
        item.at("topics").map_or(&[][..], Value::items).to_vec(),
        View::Table(PLANNED),
    ));
    let [topics, groups, acls] =
        [(link.mirrors.len(), "topic"), (link.groups.len(), "group"), (link.acls as usize, "ACL")]
            .map(|(count, one)| words::counted(count, one));
    let schemas = known(link.schemas.into())
        .map(|count| format!("{}, ", words::counted(count, "schema")))
        .unwrap_or_default();
    with_findings(
        link,
        item,
        &format!("{topics}, {schemas}{groups} and {acls} of {} {outcome}\n\n{table}", source(link)),
    )
}
