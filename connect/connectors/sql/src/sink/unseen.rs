//! Warns of entries in the list of included fields that no record has had. A misspelt one would leave its column empty.

use connector::Notices;

use super::change::Change;
use super::rules::{Verb, names};

const SUBJECT: &str = "the list of included fields";

pub(super) struct UnseenFields {
    entries: Vec<String>,
    has_warned: bool,
}

impl UnseenFields {
    pub(super) fn new(entries: &[String]) -> Self {
        Self { entries: entries.to_vec(), has_warned: false }
    }

    pub(super) fn see(&mut self, topic: &str, change: &Change<'_>, notices: &Notices) {
        let before = self.entries.len();
        if before == 0 || change.verb == Verb::Delete {
            return;
        }
        self.entries.retain(|entry| !change.members.iter().any(|member| names(entry, topic, member.name)));
        if self.entries.is_empty() {
            notices.clear(SUBJECT);
        } else if !std::mem::replace(&mut self.has_warned, true) || self.entries.len() < before {
            notices.warn(SUBJECT, format_args!("no record of this task has had {}", self.entries.join(", ")));
        }
    }
}
