//! `milena rule list` and `describe`. The JSON of `describe` is also a file for `create` and `set`.

use clap::Args;
use operations::workers::json::{self, count, each, member};
use operations::workers::{items, text};
use schemas::json::Json;
use terminal::failure::Failure;
use terminal::output::{Column, Report, Value, View, column, wide};

use super::RuleArguments;
use super::saved::{address, target_in, waiting};
use super::secrets::shown_report;
use crate::bus::Reading;
use crate::bus::client::{Bus, parse_name};
use crate::connector::session::Session;

const COLUMNS: &[Column] = &[
    column("RULE", "name"),
    column("BUS", "bus"),
    column("STATE", "state"),
    column("WAITING", "waiting"),
    column("TROUBLES", "troubles"),
    column("DEAD LETTERS", "dead_letters"),
    column("LOST", "lost"),
    column("TO", "to"),
    wide("SCHEDULE", "rule.schedule"),
    wide("PATTERN", "rule.pattern"),
];

const PAGE: View = View::Pages {
    facts: &[
        column("rule", "name"),
        column("bus", "bus"),
        column("description", "rule.description"),
        column("author", "author"),
        column("state", "state"),
        column("error", "error"),
        column("view", "rule.view"),
        column("pattern", "rule.pattern"),
        column("condition", "rule.condition"),
        column("schedule", "rule.schedule"),
        column("next tick", "next_tick_ms"),
        column("dead letters", "dead_letters"),
    ],
    tables: &[("targets", TARGETS), ("targets", &[column("TARGET", "id"), column("SETTINGS", "settings")])],
};

const TARGETS: &[Column] = &[
    column("TARGET", "id"),
    column("TO", "to"),
    column("STATE", "state"),
    column("LAG", "lag"),
    column("RETRYING", "retrying"),
    column("DEAD LETTERS", "dead_letters"),
    column("LOST", "lost"),
    column("ERROR", "error"),
    wide("SINCE", "since_ms"),
    wide("QUEUE", "queue"),
];

#[derive(Args, Clone, Debug)]
pub struct ListArguments {
    /// Only the rules of this bus.
    #[arg(long, value_parser = parse_name)]
    bus: Option<String>,

    #[command(flatten)]
    pub(super) how: Reading,
}

pub(super) async fn list(arguments: &ListArguments, session: Session<'_>) -> Result<(), Failure> {
    let (mut rows, mut failures) = (Vec::new(), Vec::new());
    if let Some(name) = &arguments.bus {
        let bus = session.bus(name).await?;
        rows = each(&bus.list("/rules").await?, &|it| item(&bus, it));
    } else {
        let survey = session.survey().await?;
        failures = survey.failures;
        for (bus, _) in survey.buses.iter().filter(|(_, report)| count(report, "rules") > 0) {
            match session.may_read(&bus.name).await.and(bus.list("/rules").await) {
                Ok(reports) => rows.append(&mut each(&reports, &|it| item(bus, it))),
                Err(failure) => failures.push(failure),
            }
        }
    }
    session.show(Report::many(rows, View::Table(COLUMNS)))?;
    Failure::of_all(failures)
}

pub(super) async fn describe(arguments: &RuleArguments, session: Session<'_>) -> Result<(), Failure> {
    let (bus, report) = session.rule(&arguments.which.name, arguments.which.bus.as_deref()).await?;
    session.show(Report::one(item(&bus, &report), PAGE))
}

fn item(bus: &Bus<'_>, report: &Json) -> Value {
    let report = &shown_report(report);
    let (rule, targets) = (member(report, "rule"), items(report, "targets"));
    let sum = |part: fn(&Json) -> i64| Value::from(targets.iter().map(part).fold(0, i64::saturating_add));
    let row = |target: &Json| {
        let definition = target_in(rule, target);
        json::item(target, &[("to", address(definition).into()), ("settings", settings(definition).into())])
    };
    let fields = [
        ("to", Value::List(each(items(rule, "targets"), &|it| address(it).into()))),
        ("waiting", sum(waiting)),
        ("troubles", sum(|it| if text(it, "state") == "ok" { 0 } else { 1 })),
        ("lost", sum(|it| count(it, "lost"))),
        ("targets", Value::List(each(targets, &row))),
    ];
    bus.item(report, &fields)
}

/// The members of a target and of its webhook that have a value, on one line.
fn settings(target: &Json) -> String {
    let mut all = Vec::new();
    for (name, value) in target.as_object().unwrap_or_default() {
        match (name.as_str(), value) {
            ("id" | "topic" | "url" | "notes", _) | (_, Json::Null) => {}
            (_, Json::Object(members)) if members.is_empty() => {}
            ("webhook", _) => all.push(settings(value)),
            (_, Json::String(text)) => all.push(format!("{name}={text}")),
            _ => all.push(format!("{name}={value}")),
        }
    }
    all.join(" ")
}
