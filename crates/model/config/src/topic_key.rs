//! One topic key as data: what it takes, what it means, and which broker keys give it its default.

use std::collections::BTreeMap;
use std::sync::LazyLock;

use crate::node_error::ConfigError;
use crate::node_key::{KeyType, NodeKey, Support, Valid, Value};
use crate::{schema_validation, topic_keys};

/// How a broker key's value becomes the topic key's.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Unit {
    /// As it is.
    Same,
    /// Milliseconds, of which every negative number means for ever.
    MillisOrForever,
    /// Minutes become milliseconds.
    Minutes,
    /// Hours become milliseconds.
    Hours,
}

/// A broker key that gives a topic key its default.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct BrokerSynonym {
    /// The broker key's name.
    pub name: &'static str,
    /// How its value is read.
    pub unit: Unit,
}

/// A topic key.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct TopicKey {
    /// Name, type, default and valid values.
    pub key: NodeKey,
    /// What it means, in a sentence.
    pub doc: &'static str,
    /// The broker keys that give it its default, the one that counts most first.
    pub broker_synonyms: &'static [BrokerSynonym],
    /// Not shown to anybody who has not set it.
    pub is_internal: bool,
}

impl TopicKey {
    /// Every key of Apache Kafka 4.4.0, by name.
    pub fn all() -> &'static [TopicKey] {
        topic_keys::KEYS
    }

    /// Kafka's keys, and then those that only Milena has.
    pub(crate) fn accepted() -> impl Iterator<Item = &'static TopicKey> {
        Self::all().iter().chain(schema_validation::KEYS).chain(crate::storage_mode::KEYS)
    }

    /// The key of this name, also if Kafka does not have it.
    pub fn find(name: &str) -> Option<&'static TopicKey> {
        static BY_NAME: LazyLock<BTreeMap<&str, &TopicKey>> =
            LazyLock::new(|| TopicKey::accepted().map(|key| (key.name(), key)).collect());
        BY_NAME.get(name).copied()
    }

    /// The key's name.
    pub const fn name(&self) -> &'static str {
        self.key.name
    }

    /// The key with another answer to what Milena does with it.
    pub(crate) const fn but(mut self, support: Support) -> Self {
        self.key.support = support;
        self
    }

    /// The key, hidden from topics that do not set it.
    pub(crate) const fn internal(mut self) -> Self {
        self.is_internal = true;
        self
    }

    /// Whether values can be appended and subtracted.
    pub fn is_list(&self) -> bool {
        self.key.key_type == KeyType::List
    }

    /// The value as Kafka shows it: without spaces around it, numbers in plain decimal.
    ///
    /// # Errors
    /// [`ConfigError::Invalid`] where the key does not take it.
    pub fn canonical(&self, text: &str) -> Result<String, ConfigError> {
        self.parse(text).map(|value| shown(&value))
    }

    pub(crate) fn parse(&self, text: &str) -> Result<Value, ConfigError> {
        let value = self.key.parse(text)?;
        match (&value, topic_keys::is_throttled_replicas(self.name())) {
            (Value::List(entries), true) if !are_throttled_replicas(entries) => Err(ConfigError::Invalid {
                key: self.name().to_owned(),
                value: text.to_owned(),
                expected: "* or a list of partition:broker".to_owned(),
            }),
            _ => Ok(value),
        }
    }

    /// The default when no broker key is set anywhere.
    pub(crate) fn default_value(&self) -> Option<Value> {
        self.key.default.map(|text| self.key.parse(text).expect("a default is a valid value of its key"))
    }
}

impl BrokerSynonym {
    /// The topic's value that a broker key's text stands for; `None` where it is no valid one.
    pub(crate) fn convert(&self, text: &str) -> Option<String> {
        let unit_ms = match self.unit {
            Unit::Same => return Some(text.to_owned()),
            Unit::MillisOrForever => 1,
            Unit::Minutes => 60_000,
            Unit::Hours => 3_600_000,
        };
        text.trim().parse::<i64>().ok().map(|count| count.saturating_mul(unit_ms).max(-1).to_string())
    }
}

fn are_throttled_replicas(entries: &[String]) -> bool {
    let is_number = |text: &str| !text.is_empty() && text.bytes().all(|byte| byte.is_ascii_digit());
    let is_replica = |entry: &String| {
        entry.is_empty()
            || entry
                .split_once(':')
                .is_some_and(|(partition, broker)| is_number(partition) && is_number(broker))
    };
    entries.concat() == "*" || entries.iter().all(is_replica)
}

/// A value as Kafka writes it.
pub(crate) fn shown(value: &Value) -> String {
    match value {
        Value::Boolean(value) => value.to_string(),
        Value::Number(value) => value.to_string(),
        Value::Double(value) => types::java_numbers::double_text(*value),
        Value::Text(value) => value.clone(),
        Value::List(entries) => entries.join(","),
    }
}

pub(crate) const fn topic_key(
    name: &'static str,
    key_type: KeyType,
    default: Option<&'static str>,
    valid: Valid,
    broker_synonyms: &'static [BrokerSynonym],
    doc: &'static str,
) -> TopicKey {
    let key =
        NodeKey { name, key_type, default, valid, support: Support::Implemented, marks: &[], meaning: None };
    TopicKey { key, doc, broker_synonyms, is_internal: false }
}

/// A topic's own settings, as they were set.
pub type TopicOverrides = BTreeMap<String, String>;
