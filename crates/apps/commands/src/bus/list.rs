//! `milena bus list` and `describe`.

use operations::workers::status::router_state;
use schemas::json::Json;
use terminal::failure::Failure;
use terminal::output::{Column, Report, Value, View, column, wide};

use super::BusArguments;
use super::client::Bus;
use crate::connector::session::Session;

const COLUMNS: &[Column] = &[
    column("BUS", "name"),
    column("ROUTER", "state"),
    column("RULES", "rules"),
    column("LAG", "lag"),
    column("WAITING", "waiting"),
    column("TROUBLES", "troubles"),
    column("DEAD LETTERS", "dead_letters"),
    column("LOST", "lost"),
    wide("CONNECT", "connect"),
    wide("DESCRIPTION", "description"),
];

const FACTS: &[Column] = &[
    column("bus", "name"),
    column("description", "description"),
    column("router", "state"),
    column("connector", "connector"),
    column("worker", "router.worker"),
    column("rules", "rules"),
    column("sources", "sources"),
    column("lag", "lag"),
    column("waiting", "waiting"),
    column("troubles", "troubles"),
    column("dead letters", "dead_letters"),
    column("lost", "lost"),
];

pub(super) async fn list(session: Session<'_>) -> Result<(), Failure> {
    let survey = session.survey().await?;
    let items = survey.buses.iter().map(|(bus, report)| item(bus, report)).collect();
    session.show(Report::many(items, View::Table(COLUMNS)))?;
    Failure::of_all(survey.failures)
}

pub(super) async fn describe(arguments: &BusArguments, session: Session<'_>) -> Result<(), Failure> {
    let bus = session.bus(&arguments.bus).await?;
    session.show(Report::one(item(&bus, &bus.get("").await?), View::Pages { facts: FACTS, tables: &[] }))
}

fn item(bus: &Bus<'_>, report: &Json) -> Value {
    bus.item(report, &[("state", router_state(report).into())])
}
