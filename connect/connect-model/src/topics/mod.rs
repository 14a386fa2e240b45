//! The records of Connect's three compacted topics, with the bytes of Java's workers, so that each can take over from the other.

mod config_record;
mod config_table;
mod key_order;
pub mod offsets;
mod status;

pub use config_record::{ConfigRecord, Restart, TargetState};
pub use config_table::{ConfigTable, Connector, Fencing};
pub use key_order::KeyOrder;
pub use status::{State, Status, StatusRecord, TopicUse};

use crate::converters::JsonFormat;
use crate::error::{DataError, Outcome, fail};
use crate::json::{self, Json};
use crate::{Map, Text, Value};

/// A task of a connector.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct TaskId {
    /// The name of the connector.
    pub connector: Text,
    /// From 0.
    pub task: u32,
}

impl TaskId {
    fn parse(text: &str) -> Outcome<Self> {
        let id = text.rsplit_once('-').and_then(|(connector, task)| {
            Some(Self { connector: connector.into(), task: task.parse().ok()? })
        });
        id.ok_or_else(|| DataError::new("the key does not end with the number of a task"))
    }
}

/// `CONNECTOR-TASK`.
impl std::fmt::Display for TaskId {
    fn fmt(&self, out: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(out, "{}-{}", self.connector, self.task)
    }
}

/// A record for a producer.
#[derive(Clone, PartialEq, Eq)]
pub struct Encoded {
    /// The key.
    pub key: Vec<u8>,
    /// `None` is a tombstone.
    pub value: Option<Vec<u8>>,
}

impl Encoded {
    fn new(key: String, value: Option<Value>) -> Self {
        Self { key: key.into_bytes(), value: value.as_ref().map(plain_json) }
    }
}

fn object<const N: usize>(members: [(&str, Value); N]) -> Value {
    Map::from_iter(members).into()
}

fn plain_json(value: &Value) -> Vec<u8> {
    let mut out = Vec::new();
    JsonFormat::default()
        .write(None, value, &mut out)
        .expect("without a schema only a struct fails, and there is none");
    out
}

/// The key, and the value unless it is a tombstone or `null`.
fn parsed<'a>(key: &'a [u8], value: Option<&'a [u8]>) -> Outcome<(&'a str, Option<Json<'a>>)> {
    let key = str::from_utf8(key).or_else(|_| fail("the key is not UTF-8"))?;
    Ok((key, value.map(json::parse).transpose()?.filter(|value| !matches!(value, Json::Null))))
}

/// A member that must be there.
fn member<'a, T>(json: &'a Json<'a>, name: &str, read: impl FnOnce(&'a Json<'a>) -> Option<T>) -> Outcome<T> {
    read(json.get(name)).ok_or_else(|| DataError::new(format!("the member {name} is missing or invalid")))
}
