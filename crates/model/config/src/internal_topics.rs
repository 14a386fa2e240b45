//! The settings that the brokers' own topics cannot have, because groups, transactions and tiered topics depend on their records.
//!
//! The controller refuses a change to such a value. If a topic has one anyway (from its creation, from Apache Kafka, or as a default of
//! the brokers), brokers use the safe value in its place.

use types::REMOTE_LOG_METADATA_TOPIC;

use crate::schema_validation::SchemaValidation;
use crate::topic_key::{TopicKey, shown};

/// The topics in which brokers keep their own state.
pub const INTERNAL_TOPICS: [&str; 5] = [
    "__consumer_offsets",
    "__transaction_state",
    "__share_group_state",
    REMOTE_LOG_METADATA_TOPIC,
    types::USAGE_TOPIC,
];

/// The topics in which the last record of each key counts.
const COMPACTED: &[&str] = INTERNAL_TOPICS.split_at(2).0;
/// The topics in which each record counts.
const COMPLETE: &[&str] = INTERNAL_TOPICS.split_at(4).0.split_at(2).1;

/// What one key has to be in some internal topics.
#[derive(Debug, PartialEq, Eq)]
pub struct InternalRule {
    topics: &'static [&'static str],
    /// The topic key.
    pub key: &'static str,
    /// The value that brokers use in place of a harmful one.
    pub safe: &'static str,
    allowed: Allowed,
    /// What a harmful value would cause, as a clause.
    pub harm: &'static str,
}

/// Which values do no harm, compared with the safe one.
#[derive(Debug, PartialEq, Eq)]
enum Allowed {
    Same,
    AtLeast,
}

const fn rule(
    topics: &'static [&'static str],
    key: &'static str,
    allowed: Allowed,
    safe: &'static str,
    harm: &'static str,
) -> InternalRule {
    InternalRule { topics, key, safe, allowed, harm }
}

const LOST: &str = "records that the brokers still need would be deleted";
const REFUSED: &str = "the brokers' own records could be rejected";

#[rustfmt::skip]
const RULES: &[InternalRule] = &[
    rule(&INTERNAL_TOPICS, "remote.storage.enable", Allowed::Same, "false", "the brokers could not load its records after a restart"),
    rule(COMPACTED, "cleanup.policy", Allowed::Same, "compact", "it would lose records that the brokers still need, or grow without end"),
    rule(COMPLETE, "cleanup.policy", Allowed::Same, "delete", "compaction would delete records that the brokers still need"),
    rule(COMPLETE, "retention.ms", Allowed::Same, "-1", LOST),
    rule(COMPLETE, "retention.bytes", Allowed::Same, "-1", LOST),
    rule(&INTERNAL_TOPICS, "max.message.bytes", Allowed::AtLeast, "1000000", REFUSED),
    rule(&INTERNAL_TOPICS, "max.decompressed.message.bytes", Allowed::AtLeast, "1000000", REFUSED),
    rule(&INTERNAL_TOPICS, "internal.segment.bytes", Allowed::AtLeast, "1048576", REFUSED),
    rule(&INTERNAL_TOPICS, "message.timestamp.before.max.ms", Allowed::AtLeast, "3600000", REFUSED),
    rule(&INTERNAL_TOPICS, "message.timestamp.after.max.ms", Allowed::AtLeast, "3600000", REFUSED),
    rule(&INTERNAL_TOPICS, SchemaValidation::OF_KEYS, Allowed::Same, "false", REFUSED),
    rule(&INTERNAL_TOPICS, SchemaValidation::OF_VALUES, Allowed::Same, "false", REFUSED),
];

impl InternalRule {
    /// The rule that `key=value` breaks in this topic. `None` also for a value that its key does not take.
    pub fn broken_by(topic: &str, key: &str, value: &str) -> Option<&'static Self> {
        let rule = Self::of(topic).find(|rule| rule.key == key)?;
        let value = shown(&TopicKey::find(key)?.parse(value).ok()?);
        let is_allowed = match rule.allowed {
            Allowed::Same => value == rule.safe,
            Allowed::AtLeast => value.parse::<i64>().ok() >= rule.safe.parse().ok(),
        };
        (!is_allowed).then_some(rule)
    }

    /// The values that the rule allows, in words: `compact`, or `at least 1000000`.
    pub fn allowed(&self) -> String {
        match self.allowed {
            Allowed::Same => self.safe.to_owned(),
            Allowed::AtLeast => format!("at least {}", self.safe),
        }
    }

    pub(crate) fn of(topic: &str) -> impl Iterator<Item = &'static Self> {
        RULES.iter().filter(move |rule| rule.topics.contains(&topic))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{Extent, Properties, TopicConfigError, TopicLayers, TopicOverrides};

    fn settings(text: &str) -> TopicOverrides {
        let pairs = text.split(' ').filter_map(|pair| pair.split_once('='));
        pairs.map(|(key, value)| (key.to_owned(), value.to_owned())).collect()
    }

    #[test]
    fn harmful_values_of_the_topic_and_of_the_brokers_have_no_effect() {
        let defaults =
            settings("log.retention.bytes=1 message.max.bytes=10 log.cleanup.policy=compact,delete");
        let layers = TopicLayers {
            properties: &Properties::default(),
            dynamic_default: &defaults,
            dynamic_broker: &settings(""),
        };
        let own = settings("remote.storage.enable=TRUE retention.ms=1 segment.ms=5");
        for &topic in COMPACTED.iter().chain(COMPLETE) {
            let config = layers.resolve_topic(topic, &own);
            assert_eq!(config.retention(), Extent { bytes: -1, ms: -1 }, "{topic}");
            assert_eq!(config.cleanup_policy.compact, COMPACTED.contains(&topic), "{topic}");
            assert_eq!(
                (config.remote_storage_enable, config.max_message_bytes, config.segment_ms),
                (false, 1_000_000, 5)
            );
        }
        assert_eq!(layers.resolve_topic("__mine", &own), layers.resolve(&own));
    }

    #[test]
    fn a_new_harmful_value_is_refused_and_an_old_one_stops_no_change() {
        let none = settings("");
        let layers =
            TopicLayers { properties: &Properties::default(), dynamic_default: &none, dynamic_broker: &none };
        let change =
            |from, to| layers.validate_change(REMOTE_LOG_METADATA_TOPIC, &settings(to), &settings(from));
        for to in [
            "remote.storage.enable=true",
            "cleanup.policy=delete,compact",
            "retention.ms=1",
            "max.message.bytes=9",
        ] {
            assert!(matches!(change("", to), Err(TopicConfigError::HarmsOtherTopics { .. })), "{to}");
        }
        assert!(matches!(change("", "retention.ms=never"), Err(TopicConfigError::Value(_))));
        for to in ["", "remote.storage.enable=false", "remote.storage.enable=true max.message.bytes=2000000"]
        {
            assert_eq!(change("remote.storage.enable=true", to), Ok(()), "{to}");
        }
    }
}
