//! The pages that show a topic's partitions, settings, producers and remote storage. Also builds the tabs that all topic pages share.

use terminal::failure::Failure;
use terminal::output::{Column, Value, column};

use super::{list, setting_value, settings, text};
use crate::command::{Command, CommandResult};
use crate::html::{Named, Page, Place, Table, chart};
use crate::query::Query;
use crate::visit::{Visit, topic_path};
use crate::watch::{Measure, Subject};

const FACTS: &[Column] = &[
    column("records", "records"),
    column("size", "bytes"),
    column("partitions", "partition_count"),
    column("replicas", "replication_factor"),
    column("cleanup", "cleanup.policy"),
    column("retention time", "retention.ms"),
    column("retention size", "retention.bytes"),
    column("id", "id"),
];

const PARTITIONS: &[Column] = &[
    column("partition", "partition"),
    column("state", "state"),
    column("leader", "leader"),
    column("replicas", "replicas"),
    column("in sync", "in_sync_replicas"),
    column("start offset", "earliest"),
    column("end offset", "end"),
    column("records", "records"),
];

const GROUPS: &[Column] = &[column("group", "name"), column("state", "state"), column("lag", "lag")];

/// Returns an empty page for the topic that the URL names.
pub(super) fn page(visit: &Visit) -> Result<Page, Failure> {
    let topic = visit.topic()?;
    let mut page = Page::new(Place::Topics, topic);
    let tabs = [
        ("Records", "/records"),
        ("Overview", ""),
        ("Settings", "/settings"),
        ("Producers", "/producers"),
        ("Tier", "/tier"),
        ("Access", "/access"),
        ("Analysis", "/analysis"),
    ];
    page.tabs = tabs.map(|(text, path)| visit.link(text, topic_path(topic) + path)).into();
    if Place::Schemas.exists(visit) {
        page.tabs.insert(2, visit.link("Schemas", topic_path(topic) + "/schemas"));
    }
    let own = Query::of("topic", topic);
    let like = Query::of("like", topic);
    page.actions.extend(visit.change("Send a record", "send", &own));
    let changes = [
        ("Add partitions", "add-partitions", &own),
        ("Change the number of replicas", "change-replicas", &own),
        ("Create a topic like this one", "create-topic", &like),
        ("Delete records before a time", "shorten-topic", &own),
        ("Delete all records", "empty-topic", &own),
        ("Delete and recreate", "recreate-topic", &like.clone().with("topic", topic)),
        ("Delete the topic", "delete-topic", &own),
    ];
    page.more_actions
        .extend(changes.into_iter().filter_map(|(text, name, given)| visit.change(text, name, given)));
    Ok(page)
}

pub(crate) fn partitions(visit: &Visit) -> Result<Page, Failure> {
    let mut page = page(visit)?.live();
    let topic = visit.topic()?;
    let described = describe(visit, topic)?;
    let Some(item) = described.items().first() else { return Ok(page) };
    let figures = visit.sample()?.figures.clone().unwrap_or_else(|failure| {
        page.partial(&format!("Rates, sizes and groups are missing: {failure}"));
        Default::default()
    });
    super::groups::warn_if_partial(&mut page, &figures);
    let flow = figures.topic(topic).map(|topic| topic.flow).unwrap_or_default();
    let partitions = list(item, "partitions");
    let settings = settings::describe(visit, "topic", topic);
    let setting = |key: &'static str| {
        let value =
            settings.items().iter().find(|row| text(row, "name") == key).and_then(|row| row.at("value"));
        (key, value.map(|value| setting_value::of(key, value)).into())
    };
    let more = [
        ("bytes", flow.size.map(Value::bytes).into()),
        ("partition_count", partitions.len().into()),
        setting("cleanup.policy"),
        setting("retention.ms"),
        setting("retention.bytes"),
    ];
    page.facts(visit, "topic", FACTS, &super::with(item, more));
    let charts = [
        (Measure::Records, "Records per second", flow.records),
        (Measure::Bytes, "Throughput", flow.bytes),
        (Measure::Lag, "Lag of the slowest group", flow.lag.map(|lag| lag as f64)),
    ];
    chart::add(&mut page, visit, &Subject::Topic(topic.into()), &charts);
    let groups = figures.groups.iter().filter_map(|(name, group)| {
        let (_, lag) = group.topics.iter().find(|(read, _)| **read == *topic)?;
        Some(Value::object([
            ("name", name.as_str().into()),
            ("state", group.state.as_str().into()),
            ("lag", (*lag).into()),
        ]))
    });
    page.heading("Groups");
    let groups: Vec<_> = groups.collect();
    page.table(
        visit,
        &Table::new(
            "groups",
            Named::Group,
            if page.is_partial { "" } else { "No group has offsets in this topic." },
        )
        .of(GROUPS, &groups),
    );
    let actions = |row: &Value| {
        let index = text(row, "partition");
        let path = topic_path(topic);
        let records = visit.link("Records", format!("{path}/records?partition={index}"));
        let why = visit.link("Why", format!("{path}/partitions/{index}"));
        let given = Query::of("topic", topic).with("partition", index);
        [records, why]
            .into_iter()
            .chain(visit.change("Delete old records", "delete-records", &given))
            .collect()
    };
    // The table of partitions does not use the sample, so the table's CSV export is complete even without a sample.
    page.is_partial &= visit.query.text("csv") != "partitions";
    page.heading("Partitions");
    page.table(
        visit,
        &Table::new("partitions", Named::Nothing, "").of(PARTITIONS, partitions).with(&actions),
    );
    Ok(page)
}

pub(super) fn describe(visit: &Visit, topic: &str) -> Result<CommandResult, Failure> {
    visit.run(&Command::new("topic describe").argument(topic)).found()
}

pub(crate) fn why(visit: &Visit) -> Result<Page, Failure> {
    let topic = visit.topic()?;
    let name = format!("{topic}-{}", visit.parts.number::<i32>("partition")?.unwrap_or(0));
    let mut page = Page::new(Place::Topics, format!("What {name} waits for")).live();
    page.trail.push(visit.link(topic, topic_path(topic)));
    page.why(&visit.run(&Command::new("why partition").argument(name)).existing()?);
    Ok(page)
}

pub(crate) fn settings(visit: &Visit) -> Result<Page, Failure> {
    let mut page = page(visit)?;
    settings::add(&mut page, visit, "topic", visit.topic()?)?;
    Ok(page)
}

pub(crate) fn tier(visit: &Visit) -> Result<Page, Failure> {
    let mut page = page(visit)?.live();
    let result = visit.run(&Command::new("topic tier").argument(visit.topic()?)).found()?;
    let headings = [
        ("bills", "Estimated monthly cost, in US dollars or the currency of your prices"),
        ("partitions", "Partitions"),
        ("waits", "What waits for the tier"),
        ("diskless_waits", "Other waits"),
    ];
    page.result_with_headings(visit, &result, Table::new("tier", Named::Nothing, ""), &headings);
    Ok(page)
}

pub(crate) fn producers(visit: &Visit) -> Result<Page, Failure> {
    let mut page = page(visit)?;
    let topic = visit.topic()?;
    let partitions = visit.describe_anew(topic)?.partitions;
    let names = partitions.iter().map(|partition| format!("{topic}-{}", partition.index.0));
    let result = visit.run(&Command::new("partition producers").arguments(names));
    page.result(
        visit,
        &result,
        Table::new("producers", Named::Partition, "No idempotent producer has written here lately."),
    );
    Ok(page)
}
