//! Brokers, their directories and settings, and the quorum of controllers.

use terminal::failure::Failure;

use super::settings;
use crate::command::Command;
use crate::html::{Named, Page, Place, Table, chart};
use crate::query::Query;
use crate::visit::Visit;
use crate::watch::{Measure, Subject};

pub(crate) fn list(visit: &Visit) -> Result<Page, Failure> {
    let mut page = Page::new(Place::Nodes, "Nodes");
    page.actions.extend(visit.change("Elect the preferred leaders", "elect", &Query::default()));
    let parts = [
        ("Brokers", "node list", Table::new("brokers", Named::Node, "There are no brokers.")),
        ("Quorum of controllers", "cluster quorum", Table::new("quorum", Named::Nothing, "")),
        (
            "Moves of partitions",
            "partition list-moves",
            Table::new("moves", Named::Partition, "Nothing moves."),
        ),
        ("Features", "feature list", Table::new("features", Named::Nothing, "There are no features.")),
    ];
    // In an outage, each may wait for its time.
    let answers = std::thread::scope(|threads| {
        let ask = |verb| {
            threads.spawn(move || {
                let _context = visit.console.runtime.enter();
                let admin = commands::connect::impatient(visit.admin());
                Command::new(verb).run(&admin, &visit.console.runtime, None)
            })
        };
        parts
            .map(|(_, verb, _)| ask(verb))
            .map(|asked| asked.join().unwrap_or_else(|it| std::panic::resume_unwind(it)))
    });
    for ((heading, _, table), ran) in parts.into_iter().zip(answers) {
        page.heading(heading);
        page.ran(visit, &ran, table);
    }
    Ok(page)
}

pub(crate) fn describe(visit: &Visit) -> Result<Page, Failure> {
    let id: i32 = visit.parts.number("node")?.unwrap_or(0);
    let mut page = Page::new(Place::Nodes, format!("Broker {id}"));
    let mut described = visit.run(&Command::new("node describe").argument(id.to_string()));
    if let Some(failure) = described.failure.take_if(|failure| failure.is_not_found()) {
        return Err(failure);
    }
    let figures = visit.sample()?.figures.clone().unwrap_or_default();
    let flow = figures.nodes.get(&id).map(|(_, flow)| *flow).unwrap_or_default();
    let charts = [
        (Measure::Records, "Records per second, as leader", flow.records),
        (Measure::Bytes, "Written, as leader", flow.bytes),
    ];
    chart::add(&mut page, visit, &Subject::Node(id), &charts);
    page.heading("Data directories");
    page.ran(visit, &described, Table::new("broker", Named::Nothing, "It has no directories."));
    if !described.failure.is_some_and(|failure| failure.is_of_silent_cluster()) {
        page.heading("Settings");
        settings::add(&mut page, visit, "broker", &id.to_string());
    }
    Ok(page)
}
