//! `milena rule preview`.

use clap::Args;
use operations::workers::json::{count, each, is, item, line, member};
use operations::workers::{items, shortened, text};
use schemas::json::Json;
use terminal::failure::Failure;
use terminal::output::{Column, Report, Value, View, column, wide};
use web::client::Method;

use super::edit::Edit;
use super::options::EditArguments;
use crate::bus::Reading;
use crate::bus::client::parse_name;
use crate::connector::session::Session;

const PAGE: View = View::Pages {
    facts: &[column("bus", "bus"), column("events", "count"), column("matches", "matches")],
    tables: &[("events", EVENTS)],
};

const EVENTS: &[Column] = &[
    column("EVENT", "name"),
    column("TIME", "time_ms"),
    column("RESULT", "state"),
    column("DETAIL", "detail"),
    wide("JSON", "event"),
];

#[derive(Args, Clone, Debug)]
pub struct PreviewArguments {
    /// A saved rule, which the other options change for this preview.
    #[arg(value_parser = parse_name, required_unless_present = "bus")]
    name: Option<String>,

    /// The bus [default: the only one that has a rule of this name].
    #[arg(long, value_parser = parse_name)]
    bus: Option<String>,

    /// The number of events, at most 100.
    #[arg(long, value_name = "NUMBER", default_value = "20")]
    limit: i64,

    #[command(flatten)]
    pub(super) changes: EditArguments,

    #[command(flatten)]
    pub(super) how: Reading,
}

pub(super) async fn preview(
    arguments: &PreviewArguments,
    edit: &Edit,
    session: Session<'_>,
) -> Result<(), Failure> {
    let PreviewArguments { name, bus, limit, .. } = arguments;
    let (bus, report) = match name {
        Some(name) => session.rule(name, bus.as_deref()).await?,
        None => (session.bus(bus.as_deref().unwrap_or_default()).await?, Json::Null),
    };
    let rule = edit.apply(member(&report, "rule")).map_err(|reason| Failure::usage("rule", reason))?;
    let answer = match name {
        Some(name) if *edit == Edit::default() => {
            bus.get(&format!("/rules/{name}/preview?limit={limit}")).await?
        }
        _ => bus.send(Method::POST, &format!("/preview?limit={limit}"), rule.to_string()).await?,
    };
    if !is(&answer, "is_complete") {
        session
            .caller
            .warn("the worker has not read to the end of the bus, so newer events are missing".into());
    }
    let events = items(&answer, "events");
    let fields = [
        ("name", name.as_deref().into()),
        ("count", events.len().into()),
        ("matches", events.iter().filter(|it| is(it, "matches")).count().into()),
        ("events", Value::List(each(events, &row))),
    ];
    session.show(Report::one(bus.item(&answer, &fields), PAGE))
}

fn row(trial: &Json) -> Value {
    let (state, detail) = match (errors(trial), items(trial, "targets").first()) {
        (errors, _) if !errors.is_empty() => ("dead letter", errors.join("; ")),
        _ if !is(trial, "matches") => ("no match", reasons(trial).join("; ")),
        (_, first) => ("matches", first.map_or(text(trial, "event"), |it| text(it, "body")).to_owned()),
    };
    let place = format!("{}:{}", count(trial, "partition"), count(trial, "offset"));
    item(trial, &[("name", place.into()), ("state", state.into()), ("detail", shortened(&detail).into())])
}

/// Why the event of a trial does not match.
pub(super) fn reasons(trial: &Json) -> Vec<String> {
    items(trial, "reasons").iter().map(|it| line(it.as_str().unwrap_or_default())).collect()
}

/// Why it would become a dead letter.
pub(super) fn errors(trial: &Json) -> Vec<String> {
    let mut errors = Vec::from_iter(member(trial, "error").as_str().map(line));
    for target in items(trial, "targets") {
        errors.extend(
            member(target, "error").as_str().map(|it| line(&format!("target {}: {it}", text(target, "id")))),
        );
    }
    errors
}
