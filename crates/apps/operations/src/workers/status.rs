//! The states of a connector and its tasks, and the causes in their traces.

use std::iter::once;

use clap::ValueEnum;
use connection::secrets::Secrets;
use schemas::json::Json;

use super::json::member;
use super::{items, shortened, text};

/// The state of a connector or task that works.
pub const RUNNING: &str = "RUNNING";
/// Paused by a user; tasks stay assigned.
pub const PAUSED: &str = "PAUSED";
/// Stopped by a user; the connector has no tasks.
pub const STOPPED: &str = "STOPPED";
/// Failed, until it is restarted.
pub const FAILED: &str = "FAILED";
/// Not assigned to a worker yet.
pub const UNASSIGNED: &str = "UNASSIGNED";

/// A state that a user can ask for.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
#[allow(missing_docs, reason = "clap would show them in the help")]
pub enum Target {
    Running,
    Paused,
    Stopped,
}

impl Target {
    /// The state that workers report once it is reached.
    pub fn state(self) -> &'static str {
        match self {
            Self::Running => RUNNING,
            Self::Paused => PAUSED,
            Self::Stopped => STOPPED,
        }
    }

    pub(super) fn route(self) -> &'static str {
        match self {
            Self::Running => "/resume",
            Self::Paused => "/pause",
            Self::Stopped => "/stop",
        }
    }
}

/// The state of a connector and its tasks.
pub struct Status {
    /// The connector itself.
    pub connector: Part,
    /// Its tasks.
    pub tasks: Vec<Part>,
}

/// A task, or the connector itself.
pub struct Part {
    /// The task id; `None` for the connector.
    pub task: Option<i64>,
    /// Such as [`RUNNING`].
    pub state: String,
    /// The worker that runs it.
    pub worker_id: String,
    /// Without secrets; empty if there is none.
    pub trace: String,
    /// What it has dropped, and its warnings, without secrets. Only Milena's worker has them.
    pub notices: Vec<String>,
}

impl Status {
    /// A connector without a status counts as unassigned.
    pub(crate) fn read(json: &Json, secrets: &Secrets) -> Self {
        let word = |text: &str| shortened(text).replace(char::is_control, " ");
        let part = |json: &Json| Part {
            task: json.get("id").and_then(Json::as_i64),
            state: word(json.get("state").and_then(Json::as_str).unwrap_or(UNASSIGNED)),
            worker_id: word(text(json, "worker_id")),
            trace: secrets.in_text(text(json, "trace")),
            notices: items(json, "notices")
                .iter()
                .filter_map(Json::as_str)
                .map(|line| secrets.in_text(line).replace(char::is_control, " "))
                .collect(),
        };
        let tasks = items(json, "tasks").iter().map(part).collect();
        Self { connector: part(json.get("connector").unwrap_or(&Json::Null)), tasks }
    }

    /// The connector, then its tasks.
    pub fn parts(&self) -> impl Iterator<Item = &Part> {
        once(&self.connector).chain(&self.tasks)
    }

    /// The parts that have failed.
    pub fn failed(&self) -> impl Iterator<Item = &Part> {
        self.parts().filter(|part| part.state == FAILED)
    }

    /// The parts that run, but retry after an error. Only Milena's worker gives a trace for a running part.
    pub fn stalled(&self) -> impl Iterator<Item = &Part> {
        self.parts().filter(|part| part.state == RUNNING && !part.trace.is_empty())
    }

    /// The notices of all parts, each after the name of its part.
    pub fn notices(&self) -> Vec<String> {
        self.parts()
            .flat_map(|part| part.notices.iter().map(move |line| format!("{}: {line}", part.name())))
            .collect()
    }

    /// The state of the whole. Workers call a connector RUNNING even if all its tasks have failed.
    pub fn state(&self) -> &str {
        &self.failed().next().unwrap_or(&self.connector).state
    }

    /// Whether no part will change any more on the way to `target`. A failed part stays failed until it is restarted.
    pub fn has_reached(&self, target: Target) -> bool {
        self.parts().all(|part| part.state == target.state() || part.state == FAILED)
            && (target != Target::Stopped || self.tasks.is_empty())
    }

    /// Whether the connector runs without tasks.
    pub fn lacks_tasks(&self) -> bool {
        self.connector.state == RUNNING && self.tasks.is_empty()
    }
}

impl Part {
    /// `task 0`, or `the connector`.
    pub fn name(&self) -> String {
        self.task.map_or_else(|| "the connector".to_owned(), |id| format!("task {id}"))
    }

    /// The messages in the trace, from the outermost exception to the first cause. Java indents all other lines with a tab.
    pub fn causes(&self) -> impl Iterator<Item = String> {
        self.trace.split("\nCaused by: ").filter(|it| !it.is_empty()).map(|exception| {
            let message = exception.lines().take_while(|line| !line.starts_with('\t'));
            shortened(&Vec::from_iter(message.map(str::trim)).join(" "))
        })
    }

    /// Its name and the root cause of its error.
    pub fn failure_in_words(&self) -> String {
        let cause = self.causes().last().unwrap_or_else(|| "the worker gives no cause".to_owned());
        let what = if self.state == RUNNING { "is retrying" } else { "has failed" };
        format!("{} {what}: {cause}", self.name())
    }
}

/// The state of a bus's router: that of its connector; or `MISSING`; or `UNUSED` for the default bus before its first use.
pub fn router_state(report: &Json) -> &str {
    match (member(report, "router"), member(report, "created_ms")) {
        (Json::Null, Json::Null) => "UNUSED",
        (Json::Null, _) => "MISSING",
        (router, _) => text(router, "state"),
    }
}
