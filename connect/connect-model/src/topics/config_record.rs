//! The records of the config topic.

use super::key_order::KeyOrder;
use super::{Encoded, TaskId, member, object, parsed};
use crate::error::{DataError, Outcome, fail};
use crate::json::Json;
use crate::settings::{Config, Secret};
use crate::{Map, Text, Value};

/// What the user wants a connector to do.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum TargetState {
    /// It runs.
    #[default]
    Started,
    /// Its tasks exist, and move no records.
    Paused,
    /// It has no tasks (KIP-875).
    Stopped,
}

impl TargetState {
    /// The name in the topic.
    pub fn name(self) -> &'static str {
        ["STARTED", "PAUSED", "STOPPED"][self as usize]
    }

    /// Workers before Kafka 3.5 read only `state`, and do not know STOPPED.
    fn value(self) -> Value {
        let older = if self == Self::Stopped { Self::Paused } else { self };
        object([("state", older.name().into()), ("state.v2", self.name().into())])
    }

    fn read(json: &Json<'_>) -> Outcome<Self> {
        let newest = if json.get("state.v2").as_str().is_some() { "state.v2" } else { "state" };
        member(json, newest, |name| {
            [Self::Started, Self::Paused, Self::Stopped]
                .into_iter()
                .find(|state| name.as_str() == Some(state.name()))
        })
    }
}

/// What a restart includes (KIP-745).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Restart {
    /// The tasks, too.
    pub include_tasks: bool,
    /// Only what has failed.
    pub only_failed: bool,
}

/// A record of the config topic. The first part is the connector, and `None` is a tombstone. `Debug` shows only the key.
#[derive(Clone, PartialEq, Eq)]
pub enum ConfigRecord {
    /// `connector-C`: the settings. To delete a connector, write this tombstone, and then that of the target state.
    Connector(Text, Option<(Config, KeyOrder)>),
    /// `target-state-C`. An initial state is written before the connector.
    TargetState(Text, Option<TargetState>),
    /// `task-C-N`: the settings of a task, which count from the next commit.
    Task(TaskId, Config),
    /// `commit-C`: the number of tasks.
    Commit(Text, u32),
    /// `tasks-fencing-C`: the producers of all earlier tasks are fenced, and this number of tasks may start (KIP-618).
    TaskCount(Text, u32),
    /// `restart-connector-C`. Workers act only on those that arrive after their start.
    Restart(Text, Restart),
    /// `logger-cluster-L`. Workers act only on those that arrive after their start.
    #[allow(missing_docs, reason = "the names say it")]
    LoggerLevel { logger: Text, level: Text },
    /// `session-key`: the key, in Base64, with which workers sign their requests to each other.
    #[allow(missing_docs, reason = "the names say it")]
    SessionKey { key: Secret, algorithm: Text, created_ms: i64 },
}

impl ConfigRecord {
    /// The key.
    pub fn key(&self) -> String {
        match self {
            Self::Connector(name, _) => format!("connector-{name}"),
            Self::TargetState(name, _) => format!("target-state-{name}"),
            Self::Task(id, _) => format!("task-{id}"),
            Self::Commit(name, _) => format!("commit-{name}"),
            Self::TaskCount(name, _) => format!("tasks-fencing-{name}"),
            Self::Restart(name, _) => format!("restart-connector-{name}"),
            Self::LoggerLevel { logger, .. } => format!("logger-cluster-{logger}"),
            Self::SessionKey { .. } => "session-key".to_owned(),
        }
    }

    /// The bytes.
    pub fn encode(&self) -> Encoded {
        let properties = |map: Map| object([("properties", map.into())]);
        let value = match self {
            Self::Connector(_, config) => {
                config.as_ref().map(|(config, order)| properties(order.arrange(config)))
            }
            Self::TargetState(_, state) => state.map(TargetState::value),
            Self::Task(_, config) => Some(properties(Map::from_iter(config.clone()).in_java_order())),
            Self::Commit(_, tasks) => Some(object([("tasks", i64::from(*tasks).into())])),
            Self::TaskCount(_, tasks) => Some(object([("task-count", i64::from(*tasks).into())])),
            Self::Restart(_, restart) => Some(object([
                ("include-tasks", restart.include_tasks.into()),
                ("only-failed", restart.only_failed.into()),
            ])),
            Self::LoggerLevel { level, .. } => Some(object([("level", level.clone().into())])),
            Self::SessionKey { key, algorithm, created_ms } => Some(object([
                ("key", key.reveal().into()),
                ("algorithm", algorithm.clone().into()),
                ("creation-timestamp", (*created_ms).into()),
            ])),
        };
        Encoded::new(self.key(), value)
    }

    /// Reads a record.
    ///
    /// # Errors
    /// The key is unknown, or the value does not fit it. Workers log and skip such a record.
    pub fn decode(key: &[u8], value: Option<&[u8]>) -> Result<Self, DataError> {
        let (key, value) = parsed(key, value)?;
        let (after, json) =
            (|prefix| key.strip_prefix(prefix).map(Text::new), value.as_ref().unwrap_or(&Json::Null));
        let text = |name| member(json, name, Json::as_str);
        Ok(if let Some(name) = after("connector-") {
            let config = value.as_ref().map(properties).transpose()?;
            Self::Connector(name, config.map(|config| (config, KeyOrder::of_members(json.get("properties")))))
        } else if let Some(name) = after("target-state-") {
            Self::TargetState(name, value.as_ref().map(TargetState::read).transpose()?)
        } else if let Some(id) = after("task-") {
            Self::Task(TaskId::parse(&id)?, properties(json)?)
        } else if let Some(name) = after("commit-") {
            Self::Commit(name, member(json, "tasks", Json::number)?)
        } else if let Some(name) = after("tasks-fencing-") {
            Self::TaskCount(name, member(json, "task-count", Json::number)?)
        } else if let (Some(name), Json::Object(_)) = (after("restart-connector-"), json) {
            Self::Restart(
                name,
                Restart {
                    include_tasks: json.get("include-tasks").is_true(),
                    only_failed: json.get("only-failed").is_true(),
                },
            )
        } else if let Some(logger) = after("logger-cluster-") {
            Self::LoggerLevel { logger, level: text("level")?.into() }
        } else if key == "session-key" {
            Self::SessionKey {
                key: text("key")?.into(),
                algorithm: text("algorithm")?.into(),
                created_ms: member(json, "creation-timestamp", Json::number)?,
            }
        } else {
            return fail("the record is not one of the config topic");
        })
    }
}

/// A setting whose value is null counts as missing.
fn properties(json: &Json<'_>) -> Outcome<Config> {
    member(json, "properties", |properties| {
        let Json::Object(members) = properties else { return None };
        let present = members.iter().filter(|(_, value)| !matches!(value, Json::Null));
        present.map(|(name, value)| Some((name.to_string(), value.as_str()?.to_owned()))).collect()
    })
}

impl std::fmt::Debug for ConfigRecord {
    fn fmt(&self, out: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        out.write_str(&self.key())
    }
}
