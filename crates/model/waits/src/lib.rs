//! Why something waits: the causes as types, and their explanations for people.
//!
//! `milena why` shows them. Code that lets a request wait describes the cause (an enum such as [`GroupWait`], with the
//! evidence as data); [`Explanation`] is the common form for people, and a [`Report`] contains everything about one
//! subject.

mod diskless;
mod group;
mod no_members;
mod not_reached;
#[doc(hidden)]
pub mod other_topology;
mod partition;
mod queue;
mod streams;
mod team;
mod tier;
mod together;
mod transaction;
mod unopened_log;
mod unread_log;

use std::borrow::Cow;
use std::fmt;

pub use diskless::{BatchStage, DisklessWait};
pub use group::{GroupWait, LaggingPartition, LastCommit, WaitingMember};
pub use not_reached::Needed;
pub use partition::{OpenTransaction, PartitionWait, WaitingClient, WaitingFetch};
pub use queue::{FlightState, QueueReport, QueueWait, RecordsInFlight};
pub use streams::{StreamsWait, TopicsFault, UnfitTopics};
pub use team::TeamWait;
pub use tier::{TierWait, TierWork};
pub use transaction::TransactionWait;
pub use unopened_log::UnopenedLog;
pub use unread_log::UnreadLog;

/// The explanation of a wait for people.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Explanation {
    /// The code of the cause, which is the same in all versions: `group.member-has-not-joined`.
    pub code: Cow<'static, str>,
    /// What it waits for.
    pub cause: String,
    /// The evidence: current names and numbers.
    pub evidence: Vec<String>,
    /// What ends the wait.
    pub freed_by: String,
    /// Milliseconds until a timeout ends it, if there is one.
    pub left_ms: Option<i64>,
}

impl Explanation {
    /// A wait with one piece of evidence and without a timeout.
    fn of(code: &'static str, cause: &str, evidence: String, freed_by: &str) -> Self {
        let (cause, freed_by) = (cause.to_owned(), freed_by.to_owned());
        Self { code: code.into(), cause, evidence: vec![evidence], freed_by, left_ms: None }
    }

    /// The same, with a timeout.
    fn within(self, left_ms: i64) -> Self {
        Self { left_ms: Some(left_ms), ..self }
    }
}

impl fmt::Display for Explanation {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} [{}]", self.cause, self.code)?;
        for evidence in &self.evidence {
            write!(f, "\n  seen: {evidence}")?;
        }
        write!(f, "\n  freed by: {}", self.freed_by)?;
        match self.left_ms {
            Some(left_ms) => write!(f, "; at the latest in {left_ms} ms"),
            None => Ok(()),
        }
    }
}

/// The facts about one subject, a group or a partition, and its waits.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Report {
    /// The facts, in the order of the output.
    pub facts: Vec<Fact>,
    /// The waits; empty if nothing waits.
    pub waits: Vec<Explanation>,
}

impl Report {
    /// Adds a number.
    pub fn number(&mut self, name: &'static str, number: i64) {
        self.facts.push(Fact { name: name.into(), value: FactValue::Number(number) });
    }

    /// Adds a text.
    pub fn text(&mut self, name: &'static str, text: impl Into<String>) {
        self.facts.push(Fact { name: name.into(), value: FactValue::Text(text.into()) });
    }

    /// Adds a list of texts.
    pub fn list(&mut self, name: &'static str, texts: impl IntoIterator<Item = String>) {
        self.facts.push(Fact { name: name.into(), value: FactValue::List(texts.into_iter().collect()) });
    }
}

/// One fact.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Fact {
    /// Its name, such as `high watermark`; is the same in all versions.
    pub name: Cow<'static, str>,
    /// Its value.
    pub value: FactValue,
}

/// The value of a [`Fact`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum FactValue {
    /// An offset, an epoch, a number of bytes.
    Number(i64),
    /// A word or a sentence.
    Text(String),
    /// Several of them.
    List(Vec<String>),
}

impl FactValue {
    /// On the wire (`ValueType`): a number.
    pub const NUMBER: i8 = 0;
    /// On the wire: one text.
    pub const TEXT: i8 = 1;
    /// On the wire: a list of texts.
    pub const LIST: i8 = 2;
}
