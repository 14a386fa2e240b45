//! The rules for names, and the mistakes that break them.

use std::collections::BTreeMap;
use std::panic::Location;

use super::Graph;
use super::description::InternalTopic;
use crate::error::Mistake;

const TOPIC_BYTES_MAX: usize = 249;

impl Graph {
    /// Notes a mistake at the application's line, if all callers up to there have `#[track_caller]`.
    #[track_caller]
    pub fn mistake(&mut self, message: String) {
        self.mistakes.push(Mistake { location: Location::caller(), message });
    }

    /// Checks a name that is a topic or a part of one.
    #[track_caller]
    pub fn check_name(&mut self, kind: &str, name: &str) {
        let is_legal = name.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"._-".contains(&byte));
        if !is_legal || matches!(name, "" | "." | "..") || name.len() > TOPIC_BYTES_MAX {
            self.mistake(format!("the {kind} {name:?} needs a name of 1 to {TOPIC_BYTES_MAX} ASCII letters, digits, '.', '_' or '-'"));
        }
    }

    /// Checks a name, and reserves it among the things of its kind.
    #[track_caller]
    pub fn claim(&mut self, kind: &'static str, name: &str) {
        if !self.is_pattern(name) {
            self.check_name(kind, name);
        }
        if let Some(other) = self.names.insert((kind, name.to_owned()), Location::caller()) {
            self.mistake(format!("the {kind} {name:?} is already declared at {other}; use what that call returns, or another name"));
        }
    }

    /// The topic `<application>-<name>`. The application's `configs` override the `defaults`.
    #[track_caller]
    pub fn internal_topic(
        &mut self,
        name: &str,
        defaults: Vec<(&'static str, String)>,
        mut configs: BTreeMap<String, String>,
    ) -> InternalTopic {
        let name = format!("{}-{name}", self.application);
        if name.len() > TOPIC_BYTES_MAX {
            self.mistake(format!("the internal topic {name:?} has more than {TOPIC_BYTES_MAX} characters"));
        }
        for (key, value) in defaults.into_iter().chain([("message.timestamp.type", "CreateTime".into())]) {
            configs.entry(key.into()).or_insert(value);
        }
        InternalTopic { name: name.into(), partitions: None, configs }
    }
}
