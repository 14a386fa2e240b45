//! The connectors and rules of a cluster with the topics that they read and write, for the console's picture of the flow.

use client::admin::Admin;
use schemas::json::Json;
use terminal::failure::Failure;

use crate::bus::json::{count, line, member};
use crate::checks::Services;
use crate::workers::plugins::{class_of, simple_name};
use crate::workers::{Worker, items, segment, text};

/// The most sources of one Connect cluster whose topics are asked for.
const SOURCES_MAX: usize = 100;

/// What a stage is.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum StageKind {
    /// A connector that writes topics.
    Source,
    /// A connector that reads topics.
    Sink,
    /// A rule, whose only topic is its bus.
    Rule,
}

/// A connector or a rule.
#[derive(Clone, Debug)]
#[allow(missing_docs, reason = "the names say it")]
pub struct Stage {
    pub kind: StageKind,
    pub name: String,
    /// The URL of its Connect cluster.
    pub connect: String,
    /// The class of a connector, or the targets of a rule.
    pub detail: String,
    pub state: String,
    pub is_troubled: bool,
    pub topics: Vec<String>,
    /// The group with which it reads.
    pub group: Option<String>,
    /// The events of a rule that wait for its targets.
    pub waiting: i64,
}

/// All stages that the user may see, and the reasons why others are missing.
#[io::boxed]
pub async fn stages(admin: &Admin, services: &Services) -> (Vec<Stage>, Vec<Failure>) {
    if let Err(failure) = services.check_right(admin).await {
        return (Vec::new(), vec![failure]);
    }
    let (mut stages, mut failures) = (Vec::new(), Vec::new());
    for worker in &services.workers {
        let added = add(worker, &mut stages, &mut failures).await;
        failures.extend(added.err());
    }
    (stages, failures)
}

async fn add(worker: &Worker, stages: &mut Vec<Stage>, gaps: &mut Vec<Failure>) -> Result<(), Failure> {
    let mut sources = 0;
    for connector in worker.connectors().await? {
        if let Some(bus) = connector.bus() {
            match worker.get(&format!("/buses/{}/rules", segment(bus))).await {
                Ok(rules) => stages.extend(
                    rules.as_array().unwrap_or_default().iter().map(|rule| of_rule(worker, bus, rule)),
                ),
                Err(failure) => gaps.push(failure.about(format_args!("the bus {bus}"))),
            }
            continue;
        }
        let kind = if connector.kind == "sink" { StageKind::Sink } else { StageKind::Source };
        let mut topics = Vec::from_iter(
            connector
                .setting("topics")
                .into_iter()
                .flat_map(|it| it.split(','))
                .map(|it| it.trim().to_owned()),
        );
        if kind == StageKind::Source {
            sources += 1;
            topics = if sources <= SOURCES_MAX {
                connector.topics().await?.unwrap_or_default()
            } else {
                Vec::new()
            };
        }
        stages.push(Stage {
            kind,
            connect: worker.url().to_owned(),
            detail: simple_name(class_of(&connector.config)).to_owned(),
            state: connector.status.state().to_lowercase(),
            is_troubled: connector.status.failed().next().is_some(),
            topics,
            group: connector.group(),
            waiting: 0,
            name: connector.name,
        });
    }
    if sources > SOURCES_MAX {
        let reason = format!(
            "only {SOURCES_MAX} of the {sources} sources at {} are shown with their topics",
            worker.url()
        );
        gaps.push(Failure::runtime("connect", reason));
    }
    Ok(())
}

fn of_rule(worker: &Worker, bus: &str, rule: &Json) -> Stage {
    let targets = items(member(rule, "rule"), "targets")
        .iter()
        .map(|it| it.get("topic").and_then(Json::as_str).unwrap_or("a webhook"));
    let troubled =
        [rule].into_iter().chain(items(rule, "targets")).find(|part| !text(part, "error").is_empty());
    Stage {
        kind: StageKind::Rule,
        name: line(text(rule, "name")),
        connect: worker.url().to_owned(),
        detail: line(&format!("to {}", Vec::from_iter(targets).join(", "))),
        state: line(text(troubled.unwrap_or(rule), "state")),
        is_troubled: troubled.is_some(),
        topics: vec![bus.to_owned()],
        group: Some(format!("connect-bus-{bus}")),
        waiting: items(rule, "targets").iter().map(|target| count(target, "lag")).sum(),
    }
}
