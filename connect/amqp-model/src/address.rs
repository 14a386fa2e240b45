//! The addresses that clients write, and the topics for them.

use std::fmt::Write;

use serde::{Deserialize, Serialize};

use crate::codec::Value;
use crate::error::{Condition, Error};

pub(crate) const DEAD_LETTERS: &str = "dlq.";
/// Kafka's limit, less the prefix of dead letters.
const TOPIC_BYTES_MAX: usize = 249 - DEAD_LETTERS.len();

/// A queue and a topic of one name share a topic of Kafka, and each sees only its own messages and those of Kafka's producers.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize, Serialize)]
#[serde(rename_all = "lowercase")]
pub enum Kind {
    /// Each message goes to one consumer.
    Queue,
    /// Each message goes to every subscription.
    Topic,
}

impl Kind {
    /// By the capabilities of a source or a target.
    pub(crate) fn of_capabilities(capabilities: Value<'_>) -> Option<Self> {
        let has = |names: &[&str]| names.iter().any(|name| capabilities.has(name));
        match has(&["topic", "temporary-topic", "shared"]) {
            true => Some(Self::Topic),
            false => has(&["queue", "temporary-queue"]).then_some(Self::Queue),
        }
    }

    pub(crate) fn temporary_prefix(self) -> &'static str {
        match self {
            Self::Queue => "temp-queue://",
            Self::Topic => "temp-topic://",
        }
    }
}

/// The name in an address, and the kind if the address has ActiveMQ's prefix for one.
pub(crate) fn split(address: &str) -> (&str, Option<Kind>) {
    let with = |prefix, kind| Some((address.strip_prefix(prefix)?, Some(kind)));
    with("queue://", Kind::Queue).or_else(|| with("topic://", Kind::Topic)).unwrap_or((address, None))
}

pub(crate) fn is_temporary(name: &str) -> bool {
    [Kind::Queue, Kind::Topic].iter().any(|kind| name.starts_with(kind.temporary_prefix()))
}

/// The topic for a name. A byte that Kafka does not allow becomes `--` and two hexadecimal digits, so no two names share a topic.
///
/// # Errors
/// For names to which other brokers give a meaning, because messages for them would wait where nobody looks.
pub(crate) fn topic(name: &str) -> Result<String, Error> {
    let is_wildcard = |word: &str| ["*", ">", "#"].contains(&word);
    let is_below =
        |parent: &str| name.strip_prefix(parent).is_some_and(|it| it.is_empty() || it.starts_with('.'));
    let unserved = [
        (name.split(['.', '/']).any(is_wildcard), "wildcards"),
        (name.contains(',') && !name.contains(", "), "composite destinations"),
        (name.contains('?') && name.contains('='), "options in the names of destinations"),
        (name.contains("::"), "fully qualified queues; use a shared durable subscription"),
        (is_below("ActiveMQ.Advisory") || is_below("activemq.notifications"), "advisory messages"),
        (
            ["activemq.management", "ActiveMQ.Scheduler", "ActiveMQ.Statistics"].into_iter().any(is_below),
            "management addresses; use milena jms",
        ),
        (is_below("DLQ") || is_below("ActiveMQ.DLQ"), "dead-letter queue with this name; use dlq.NAME"),
        (is_below("ExpiryQueue"), "queue for expired messages"),
        (
            name.starts_with("Consumer.") && name.contains(".VirtualTopic."),
            "queues of virtual topics; use a shared durable subscription",
        ),
    ];
    if let Some((_, what)) = unserved.iter().find(|(is_so, _)| *is_so) {
        return Err(Condition::NotImplemented.because(format!("this server has no {what}: {name}")));
    }
    let topic = escaped(name, b"._-");
    let length = topic.strip_prefix(DEAD_LETTERS).unwrap_or(&topic).len();
    match name {
        "" | "." | ".." => Err(Condition::InvalidField.because("a destination needs a name")),
        _ if name.starts_with('_') => {
            Err(Condition::NotAllowed
                .because(format!("names that start with _ belong to the cluster: {name}")))
        }
        _ if length > TOPIC_BYTES_MAX => Err(Condition::InvalidField.because(format!(
            "the name needs a topic with {length} characters, and 245 are possible: {name}"
        ))),
        _ => Ok(topic),
    }
}

/// The topic for a name whose usual one Kafka refuses, because it differs from another topic only in `.` and `_`.
pub fn colliding_topic(name: &str) -> String {
    escaped(name, b"-")
}

pub(crate) fn escaped(name: &str, allowed: &[u8]) -> String {
    let mut topic = String::new();
    for (at, byte) in name.bytes().enumerate() {
        let is_digit = |it: &u8| it.is_ascii_digit() || (b'A'..=b'F').contains(it);
        let looks_escaped =
            matches!(&name.as_bytes()[at..], [b'-', b'-', a, b, ..] if is_digit(a) && is_digit(b));
        match byte.is_ascii_alphanumeric() || allowed.contains(&byte) && !looks_escaped {
            true => topic.push(byte.into()),
            false => _ = write!(topic, "--{byte:02X}"),
        }
    }
    topic
}

/// FNV-1a. Records keep its results, so it must never change.
pub(crate) fn hash(text: &str) -> u64 {
    text.bytes()
        .fold(0xcbf2_9ce4_8422_2325, |hash, byte| (hash ^ u64::from(byte)).wrapping_mul(0x100_0000_01b3))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn no_two_names_share_a_topic() {
        assert_eq!(topic("shop.new_orders-1").unwrap(), "shop.new_orders-1");
        assert_eq!(topic("jms/größe 1").unwrap(), "jms--2Fgr--C3--B6--C3--9Fe--201");
        let longer = |names: Vec<String>, _| {
            names.iter().flat_map(|it| "-2DF/".chars().map(move |next| format!("{it}{next}"))).collect()
        };
        let names: Vec<String> =
            (1..=6).flat_map(|length| (0..length).fold(vec![String::new()], longer)).collect();
        let topics = std::collections::BTreeSet::from_iter(names.iter().map(|name| topic(name).unwrap()));
        assert_eq!(topics.len(), names.len());
    }

    #[test]
    fn names_with_a_meaning_elsewhere_are_refused() {
        for name in [
            "prices.>",
            "a,b",
            "q?consumer.exclusive=true",
            "a::b",
            "Consumer.a.VirtualTopic.b",
            "activemq.management",
            "activemq.notifications",
            "ActiveMQ.Statistics.Broker",
            "ActiveMQ.DLQ",
            "DLQ",
            "DLQ.orders",
            "ExpiryQueue",
            "_schemas",
            "",
        ] {
            assert!(topic(name).is_err(), "{name}");
        }
    }
}
