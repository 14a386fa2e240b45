//! The records of the status topic.

use super::{Encoded, TaskId, member, object, parsed};
use crate::error::{DataError, Outcome, fail};
use crate::json::Json;
use crate::{Map, Text, Value};

/// What a connector or a task does. Kafka's state DESTROYED is a tombstone.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[allow(missing_docs, reason = "the names say it")]
pub enum State {
    Unassigned,
    Running,
    Paused,
    Failed,
    Restarting,
    Stopped,
}

impl State {
    const ALL: [Self; 6] =
        [Self::Unassigned, Self::Running, Self::Paused, Self::Failed, Self::Restarting, Self::Stopped];

    /// The name in the topic and in the REST API.
    pub fn name(self) -> &'static str {
        ["UNASSIGNED", "RUNNING", "PAUSED", "FAILED", "RESTARTING", "STOPPED"][self as usize]
    }
}

/// What a worker reports about a connector or a task.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Status {
    /// The state.
    pub state: State,
    /// The cause of a failure.
    pub trace: Option<Text>,
    /// What the job has dropped, and its warnings. Java's workers ignore this member, which is only written if there are any.
    pub notices: Vec<Text>,
    /// `HOST:PORT` of the worker.
    pub worker_id: Text,
    /// The generation of the workers' group.
    pub generation: i32,
    /// The version of the connector's class.
    pub version: Option<Text>,
}

/// The first use of a topic by a connector (KIP-558).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct TopicUse {
    /// The task that used it.
    pub task: u32,
    /// When, in milliseconds since 1970.
    pub discovered_ms: i64,
}

/// A record of the status topic. `None` is a tombstone.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum StatusRecord {
    /// `status-connector-C`.
    Connector(Text, Option<Status>),
    /// `status-task-C-N`.
    Task(TaskId, Option<Status>),
    /// `status-topic-T:connector-C`.
    #[allow(missing_docs, reason = "the names say it")]
    Topic { topic: Text, connector: Text, used: Option<TopicUse> },
    /// `status-fact-C`, a tab, and the id of something that a task has learnt for all later ones. Java's workers log and skip it.
    #[allow(missing_docs, reason = "the names say it")]
    Fact { connector: Text, id: Text, holds: bool },
}

impl StatusRecord {
    /// The bytes.
    pub fn encode(&self) -> Encoded {
        match self {
            Self::Connector(name, status) => {
                Encoded::new(format!("status-connector-{name}"), status.as_ref().map(Status::value))
            }
            Self::Task(id, status) => {
                Encoded::new(format!("status-task-{id}"), status.as_ref().map(Status::value))
            }
            Self::Topic { topic, connector, used } => {
                let facts = used.map(|used| {
                    object([
                        ("name", topic.clone().into()),
                        ("connector", connector.clone().into()),
                        ("task", i64::from(used.task).into()),
                        ("discoverTimestamp", used.discovered_ms.into()),
                    ])
                });
                Encoded::new(
                    format!("status-topic-{topic}:connector-{connector}"),
                    facts.map(|facts| object([("topic", facts)])),
                )
            }
            Self::Fact { connector, id, holds } => Encoded::new(
                format!("status-fact-{connector}\t{id}"),
                holds.then(|| object([("holds", true.into())])),
            ),
        }
    }

    /// Reads a record.
    ///
    /// # Errors
    /// The key is unknown, or the value does not fit it. Workers log and skip such a record.
    pub fn decode(key: &[u8], value: Option<&[u8]>) -> Result<Self, DataError> {
        let (key, value) = parsed(key, value)?;
        let status = || value.as_ref().map(Status::read).transpose();
        if let Some(name) = key.strip_prefix("status-connector-") {
            return Ok(Self::Connector(name.into(), status()?));
        }
        if let Some(id) = key.strip_prefix("status-task-") {
            return Ok(Self::Task(TaskId::parse(id)?, status()?));
        }
        if let Some((connector, id)) = key.strip_prefix("status-fact-").and_then(|rest| rest.split_once('\t'))
        {
            return Ok(Self::Fact { connector: connector.into(), id: id.into(), holds: value.is_some() });
        }
        let Some((topic, connector)) =
            key.strip_prefix("status-topic-").and_then(|rest| rest.split_once(":connector-"))
        else {
            return fail("the key is not one of the status topic");
        };
        let used = match value.as_ref().map(|value| value.get("topic")) {
            Some(facts) => Some(TopicUse {
                task: member(facts, "task", Json::number)?,
                discovered_ms: member(facts, "discoverTimestamp", Json::number)?,
            }),
            None => None,
        };
        Ok(Self::Topic { topic: topic.into(), connector: connector.into(), used })
    }
}

impl Status {
    fn value(&self) -> Value {
        let Self { state, trace, notices, worker_id, generation, version } = self.clone();
        let mut members = Map::from_iter([
            ("state", Value::from(state.name())),
            ("trace", trace.into()),
            ("worker_id", worker_id.into()),
            ("generation", generation.into()),
            ("version", version.into()),
        ]);
        if !notices.is_empty() {
            *members.entry("notices") = Value::Array(notices.into_iter().map(Value::String).collect());
        }
        members.into()
    }

    fn read(json: &Json<'_>) -> Outcome<Self> {
        Ok(Self {
            state: member(json, "state", |name| {
                State::ALL.into_iter().find(|state| name.as_str() == Some(state.name()))
            })?,
            trace: json.get("trace").as_str().map(Text::new),
            notices: match json.get("notices") {
                Json::Array(lines) => lines.iter().filter_map(Json::as_str).map(Text::new).collect(),
                _ => Vec::new(),
            },
            worker_id: member(json, "worker_id", Json::as_str)?.into(),
            generation: member(json, "generation", Json::number)?,
            version: json.get("version").as_str().map(Text::new),
        })
    }
}
