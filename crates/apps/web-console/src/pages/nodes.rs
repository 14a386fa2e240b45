//! Brokers, their directories and settings, and the quorum of controllers.

use terminal::failure::Failure;
use terminal::output::{Column, Value, column};

use super::{settings, text};
use crate::command::Command;
use crate::html::parts::{measured, rounded};
use crate::html::{Named, Page, Place, Table, chart};
use crate::query::Query;
use crate::visit::{Link, Visit};
use crate::watch::{Measure, Subject};

const BROKERS: &[Column] = &[
    column("broker", "name"),
    column("address", "address"),
    column("rack", "rack"),
    column("state", "state"),
    column("leaders", "leaders"),
    column("leader skew", "skew_percent"),
    column("replicas", "replicas"),
    column("in sync", "in_sync_replicas"),
    column("records/s", "records_per_second"),
    column("size", "bytes"),
];

const DIRECTORIES: &[Column] = &[
    column("directory", "directory"),
    column("state", "state"),
    column("partitions", "partition_count"),
    column("size", "bytes"),
    column("free", "free_bytes"),
    column("capacity", "total_bytes"),
];

pub(crate) fn list(visit: &Visit) -> Result<Page, Failure> {
    let mut page = Page::new(Place::Nodes, "Nodes");
    page.actions.push(all_link(visit));
    page.actions.extend([visit.link("Moves", "/moves"), visit.link("Links", "/links")]);
    page.actions.extend(visit.change("Balance", "balance", &Query::default()));
    page.actions.extend(visit.change("Elect the preferred leaders", "elect", &Query::default()));
    let parts = [
        ("Brokers", "node list", Table::new("brokers", Named::Node, "There are no brokers.")),
        ("Controller quorum", "cluster quorum", Table::new("quorum", Named::Nothing, "")),
        ("Partition moves", "partition list-moves", Table::new("moves", Named::Partition, "Nothing moves.")),
        ("Features", "feature list", Table::new("features", Named::Nothing, "There are no features.")),
    ];
    // The commands run in parallel, because in an outage each command may wait until its timeout.
    let answers = std::thread::scope(|threads| {
        let ask = |verb| {
            threads.spawn(move || {
                let _context = visit.console.runtime.enter();
                let admin = operations::connect::with_short_timeouts(visit.admin());
                Command::new(verb).run(&admin, &visit.services, &visit.session, &visit.console, None)
            })
        };
        parts
            .map(|(_, verb, _)| ask(verb))
            .map(|asked| asked.join().unwrap_or_else(|it| std::panic::resume_unwind(it)))
    });
    for ((heading, _, table), result) in parts.into_iter().zip(answers) {
        page.heading(heading);
        match (table.named, &result.failure) {
            (Named::Node, None) => page.table(visit, &table.of(BROKERS, &with_load(visit, result.items()))),
            _ => page.result(visit, &result, table),
        }
    }
    Ok(page)
}

/// Adds three fields to each broker: throughput, size, and leader skew. The skew is how far the broker's leader count is from the mean, in
/// percent.
fn with_load(visit: &Visit, brokers: &[Value]) -> Vec<Value> {
    let figures = visit.sample().and_then(|sample| sample.figures.clone()).unwrap_or_default();
    let leaders = |broker: &Value| text(broker, "leaders").parse().unwrap_or(0.0);
    let mean = brokers.iter().map(leaders).sum::<f64>() / brokers.len() as f64;
    let loaded = |broker: &Value| {
        let of_broker = text(broker, "name").parse().ok().and_then(|id| figures.nodes.get(&id));
        let flow = of_broker.map(|(_, flow)| *flow).unwrap_or_default();
        let skew = (mean > 0.0).then(|| (leaders(broker) / mean - 1.0) * 100.0);
        super::with(
            broker,
            [
                ("skew_percent", measured(skew, |percent| format!("{} %", percent.round() as i64))),
                ("records_per_second", measured(flow.records, rounded)),
                ("bytes", flow.size.map(Value::bytes).into()),
            ],
        )
    };
    brokers.iter().map(loaded).collect()
}

pub(crate) fn all(visit: &Visit) -> Result<Page, Failure> {
    let mut page = Page::new(Place::Nodes, "Settings for all brokers");
    page.html(maud::html! {
        p.quiet { "A value that is set here applies to every broker, including future ones, unless the broker has its own dynamic value." }
    });
    settings::add(&mut page, visit, "broker", "all")?;
    Ok(page)
}

fn all_link(visit: &Visit) -> Link {
    visit.link("Settings for all brokers", "/nodes/all")
}

pub(crate) fn describe(visit: &Visit) -> Result<Page, Failure> {
    let id: i32 = visit.parts.number("node")?.unwrap_or(0);
    let mut page = Page::new(Place::Nodes, format!("Broker {id}"));
    page.actions.push(all_link(visit));
    page.actions.extend(visit.change("Drain", "drain", &Query::of("node", id)));
    let described = visit.run(&Command::new("node describe").argument(id.to_string())).existing()?;
    let figures = visit.sample()?.figures.clone().unwrap_or_default();
    let flow = figures.nodes.get(&id).map(|(_, flow)| *flow).unwrap_or_default();
    let charts = [
        (Measure::Records, "Records per second, as leader", flow.records),
        (Measure::Bytes, "Throughput, as leader", flow.bytes),
    ];
    chart::add(&mut page, visit, &Subject::Node(id), &charts);
    page.heading("Data directories");
    let directories = described.items().first().map_or(&[][..], |broker| super::list(broker, "directories"));
    let directories: Vec<_> = directories.iter().map(without_partitions).collect();
    page.table(visit, &Table::new("directories", Named::Nothing, "").of(DIRECTORIES, &directories));
    page.failure_of(&described);
    if !described.failure.is_some_and(|failure| failure.is_of_silent_cluster()) {
        page.heading("Settings");
        settings::add(&mut page, visit, "broker", &id.to_string())?;
    }
    Ok(page)
}

/// Copies the item that describes a data directory, keeping only the fields that the table shows. The list of replicas is left out, because
/// that list may be very long.
fn without_partitions(directory: &Value) -> Value {
    let fields = DIRECTORIES
        .iter()
        .filter_map(|column| Some((column.key.to_owned(), directory.at(column.key)?.clone())));
    Value::Object(fields.collect())
}
