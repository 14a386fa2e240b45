//! A group's settings resolved: its own, over the brokers' keys that give their defaults.

use std::collections::BTreeMap;

use types::spelling::{nearest, or_nearest};

use crate::broker_layers::BrokerLayers;
use crate::described_config::DescribedConfig;
use crate::group_keys::{GroupKey, SESSIONS, STREAMS_ASSIGNOR};
use crate::node_error::ConfigError;
use crate::node_key::{NodeKey, Value};
use crate::offset_reset::OffsetReset;
use crate::topic_key::shown;
use crate::topic_layers::{ConfigSource, ConfigSynonym};

/// A group's own settings, as they were set.
pub type GroupOverrides = BTreeMap<String, String>;

/// What brokers give to groups that do not set a key themselves.
pub type GroupLayers<'a> = BrokerLayers<'a>;

/// The effective settings of one group. Times in milliseconds.
#[derive(Clone, Debug, PartialEq, Eq)]
#[allow(missing_docs, reason = "each field is the group key of the same name, dots for underscores")]
pub struct GroupConfig {
    pub consumer_assignment_interval_ms: i32,
    pub consumer_heartbeat_interval_ms: i32,
    pub consumer_session_timeout_ms: i32,
    pub errors_deadletterqueue_copy_record_enable: bool,
    /// `None` unless the group sets it; empty for no topic. See [`Self::dead_letter_topic`].
    pub errors_deadletterqueue_topic_name: Option<String>,
    pub share_assignment_interval_ms: i32,
    pub share_auto_offset_reset: OffsetReset,
    pub share_delivery_count_limit: i32,
    pub share_heartbeat_interval_ms: i32,
    /// `read_committed` or `read_uncommitted`.
    pub share_isolation_level: String,
    pub share_partition_max_record_locks: i32,
    pub share_record_lock_duration_ms: i32,
    pub share_renew_acknowledge_enable: bool,
    pub share_session_timeout_ms: i32,
    pub streams_acceptable_recovery_lag: i64,
    pub streams_assignment_interval_ms: i32,
    pub streams_heartbeat_interval_ms: i32,
    pub streams_initial_rebalance_delay_ms: i32,
    pub streams_num_standby_replicas: i32,
    /// `None` unless the group or a broker sets it.
    pub streams_num_warmup_replicas: Option<i32>,
    pub streams_rack_aware_assignment_tags: Vec<String>,
    pub streams_session_timeout_ms: i32,
    pub streams_task_offset_interval_ms: i32,
    // The keys below are the broker's.
    pub errors_deadletterqueue_auto_create_topics_enable: bool,
    pub errors_deadletterqueue_topic_name_prefix: String,
    pub group_share_initialize_retry_interval_ms: i32,
    pub group_share_max_size: i32,
    pub group_streams_max_size: i32,
}

/// Why a group cannot have these settings.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum GroupConfigError {
    /// No group key has this name.
    #[error("there is no group key {name}{}", or_nearest(*nearest))]
    UnknownKey {
        /// As given.
        name: String,
        /// What it may have meant.
        nearest: Option<&'static str>,
    },
    /// A value, or values together, that keys do not take.
    #[error("{0}")]
    Value(#[from] ConfigError),
}

impl GroupLayers<'_> {
    /// The effective settings of a group. A value that the brokers' bounds have left behind is moved to the bound.
    pub fn resolve_group(&self, overrides: &GroupOverrides) -> GroupConfig {
        let value = |name: &str| self.group_value(known(name), overrides);
        let int = |name: &str| match value(name) {
            Value::Number(number) => {
                let (low, high) = self.bounds(known(name));
                // A lower bound above the upper one is the operator's mistake; the upper one counts.
                let bounded = number.max(low.unwrap_or(i64::MIN)).min(high.unwrap_or(i64::MAX));
                i32::try_from(bounded).unwrap_or(i32::MAX)
            }
            other => panic!("{name} is a number, not {other:?}"),
        };
        let is_set = |name: &&str| self.group_entry(known(name), overrides).source != ConfigSource::Default;
        let text = |name: &str| shown(&value(name));
        let of_broker = |name: &str| {
            NodeKey::find(name).and_then(|key| self.broker_value(key)).expect("the key has a default")
        };
        let int_of_broker = |name: &str| shown(&of_broker(name)).parse().expect("the key is an int");
        GroupConfig {
            consumer_assignment_interval_ms: int("consumer.assignment.interval.ms"),
            consumer_heartbeat_interval_ms: int("consumer.heartbeat.interval.ms"),
            consumer_session_timeout_ms: int("consumer.session.timeout.ms"),
            errors_deadletterqueue_copy_record_enable: value("errors.deadletterqueue.copy.record.enable")
                == Value::Boolean(true),
            errors_deadletterqueue_topic_name: Some("errors.deadletterqueue.topic.name")
                .filter(is_set)
                .map(text),
            share_assignment_interval_ms: int("share.assignment.interval.ms"),
            share_auto_offset_reset: OffsetReset::parse(&text("share.auto.offset.reset"))
                .expect("the key takes no other values"),
            share_delivery_count_limit: int("share.delivery.count.limit"),
            share_heartbeat_interval_ms: int("share.heartbeat.interval.ms"),
            share_isolation_level: text("share.isolation.level"),
            share_partition_max_record_locks: int("share.partition.max.record.locks"),
            share_record_lock_duration_ms: int("share.record.lock.duration.ms"),
            share_renew_acknowledge_enable: value("share.renew.acknowledge.enable") == Value::Boolean(true),
            share_session_timeout_ms: int("share.session.timeout.ms"),
            streams_acceptable_recovery_lag: text("streams.acceptable.recovery.lag")
                .parse()
                .expect("the key is a long"),
            streams_assignment_interval_ms: int("streams.assignment.interval.ms"),
            streams_heartbeat_interval_ms: int("streams.heartbeat.interval.ms"),
            streams_initial_rebalance_delay_ms: int("streams.initial.rebalance.delay.ms"),
            streams_num_standby_replicas: int("streams.num.standby.replicas"),
            streams_num_warmup_replicas: Some("streams.num.warmup.replicas").filter(is_set).map(int),
            streams_rack_aware_assignment_tags: match value("streams.rack.aware.assignment.tags") {
                Value::List(tags) => tags,
                _ => Vec::new(),
            },
            streams_session_timeout_ms: int("streams.session.timeout.ms"),
            streams_task_offset_interval_ms: int("streams.task.offset.interval.ms"),
            errors_deadletterqueue_auto_create_topics_enable: of_broker(
                "errors.deadletterqueue.auto.create.topics.enable",
            ) == Value::Boolean(true),
            errors_deadletterqueue_topic_name_prefix: shown(&of_broker(
                "errors.deadletterqueue.topic.name.prefix",
            )),
            group_share_initialize_retry_interval_ms: int_of_broker(
                "group.share.initialize.retry.interval.ms",
            ),
            group_share_max_size: int_of_broker("group.share.max.size"),
            group_streams_max_size: int_of_broker("group.streams.max.size"),
        }
    }

    /// Every effective setting of a group, by name; internal ones only if somebody has set them.
    pub fn group_entries(&self, overrides: &GroupOverrides) -> Vec<DescribedConfig> {
        let entries = GroupKey::all().iter().map(|key| (key, self.group_entry(key, overrides)));
        let shown =
            entries.filter(|(key, entry)| !key.key.is_internal() || entry.source != ConfigSource::Default);
        shown.map(|(_, entry)| entry).collect()
    }

    fn group_entry(&self, key: &'static GroupKey, overrides: &GroupOverrides) -> DescribedConfig {
        let name = key.key.name;
        let value = shown(&self.group_value(key, overrides));
        let synonym = |value: &str, source| ConfigSynonym {
            name: name.to_owned(),
            value: Some(value.to_owned()),
            source,
        };
        let own = overrides.contains_key(name).then(|| synonym(&value, ConfigSource::Group));
        let of_brokers = match key.broker_synonym {
            Some(broker_key) => self.synonyms(broker_key, false),
            None => key.key.default.map(|text| synonym(text, ConfigSource::Default)).into_iter().collect(),
        };
        let synonyms: Vec<_> = own.into_iter().chain(of_brokers).collect();
        DescribedConfig {
            name: name.to_owned(),
            value: Some(value),
            source: synonyms.first().map_or(ConfigSource::Default, |first| first.source),
            synonyms,
            key_type: Some(key.key.key_type),
            is_sensitive: false,
            is_read_only: false,
            doc: Some(key.doc),
        }
    }

    /// Checks what a group would set, all of it together with what it inherits.
    ///
    /// # Errors
    /// The first unknown key, value that its key does not take, bound or rule between keys that is broken.
    pub fn validate_group(&self, overrides: &GroupOverrides) -> Result<(), GroupConfigError> {
        for (name, text) in overrides {
            let key = GroupKey::find(name).ok_or_else(|| GroupConfigError::UnknownKey {
                name: name.clone(),
                nearest: nearest(name, GroupKey::all().iter().map(|key| key.key.name)),
            })?;
            key.parse(text)?;
        }
        for key in GroupKey::all().iter().filter(|key| overrides.contains_key(key.key.name)) {
            self.check_bounds(key, overrides)?;
        }
        for (session, heartbeat) in SESSIONS {
            let (session_ms, heartbeat_ms) =
                (self.group_value(known(session), overrides), self.group_value(known(heartbeat), overrides));
            if let (Value::Number(session_ms), Value::Number(heartbeat_ms)) = (session_ms, heartbeat_ms)
                && session_ms <= heartbeat_ms
            {
                let rule = format!("must be above {heartbeat}, which is {heartbeat_ms}");
                return Err(conflict(session, session_ms, rule));
            }
        }
        Ok(())
    }

    fn check_bounds(
        &self,
        key: &'static GroupKey,
        overrides: &GroupOverrides,
    ) -> Result<(), GroupConfigError> {
        let value = match (self.group_value(key, overrides), self.inherited(key)) {
            (Value::Number(value), _) => value,
            (Value::Text(value), Some(Value::List(choices))) if !choices.contains(&value) => {
                let rule = format!("must be one of {}", choices.join(", "));
                return Err(ConfigError::Conflict { key: key.key.name, value, rule }.into());
            }
            _ => return Ok(()),
        };
        let (low, high) = self.bounds(key);
        match (low, high) {
            (Some(low), _) if value < low => {
                let rule = format!("must be at least {}, which is {low}", key.min.unwrap_or_default());
                Err(conflict(key.key.name, value, rule))
            }
            (_, Some(high)) if value > high => {
                let rule = format!("must be at most {}, which is {high}", key.max.unwrap_or_default());
                Err(conflict(key.key.name, value, rule))
            }
            _ => Ok(()),
        }
    }

    /// The values of the broker keys that bound a group key.
    fn bounds(&self, key: &GroupKey) -> (Option<i64>, Option<i64>) {
        let number = |name: &str| match self.broker_value(NodeKey::find(name)?) {
            Some(Value::Number(number)) => Some(number),
            _ => None,
        };
        (key.min.and_then(number), key.max.and_then(number))
    }

    /// The value that counts: the group's, else the brokers', else the default. Values that their keys do not take are
    /// passed over.
    fn group_value(&self, key: &'static GroupKey, overrides: &GroupOverrides) -> Value {
        let own = overrides.get(key.key.name).and_then(|text| key.parse(text).ok());
        let of_brokers = || match self.inherited(key)? {
            Value::List(choices) if key.key.name == STREAMS_ASSIGNOR => {
                choices.into_iter().next().map(Value::Text)
            }
            value => Some(value),
        };
        let default = || key.key.default.and_then(|text| key.parse(text).ok());
        own.or_else(of_brokers).or_else(default).expect("a group key has a default")
    }

    /// The value of the broker key that gives a group key its default.
    fn inherited(&self, key: &GroupKey) -> Option<Value> {
        self.broker_value(NodeKey::find(key.broker_synonym?)?)
    }

    fn broker_value(&self, key: &'static NodeKey) -> Option<Value> {
        self.layers().find_map(|(_, layer)| key.parse(&layer(key.name)?).ok())
    }
}

fn known(name: &str) -> &'static GroupKey {
    GroupKey::find(name).expect("the table has every key that is looked up")
}

fn conflict(key: &'static str, value: i64, rule: String) -> GroupConfigError {
    ConfigError::Conflict { key, value: value.to_string(), rule }.into()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::Properties;

    fn settings(pairs: &[(&str, &str)]) -> BTreeMap<String, String> {
        pairs.iter().map(|(key, value)| ((*key).to_owned(), (*value).to_owned())).collect()
    }

    fn with_layers<R>(file: &[(&str, &str)], look: impl FnOnce(GroupLayers<'_>) -> R) -> R {
        let mut properties = Properties::default();
        file.iter().for_each(|(key, value)| properties.set(*key, *value));
        let none = BTreeMap::new();
        look(GroupLayers { properties: &properties, dynamic_default: &none, dynamic_broker: &none })
    }

    #[test]
    fn a_group_without_settings_has_the_brokers() {
        let file =
            [("group.consumer.session.timeout.ms", "50000"), ("group.share.delivery.count.limit", "7")];
        let config = with_layers(&file, |layers| layers.resolve_group(&settings(&[])));
        assert_eq!((config.consumer_session_timeout_ms, config.share_delivery_count_limit), (50_000, 7));
        assert_eq!(config.streams_initial_rebalance_delay_ms, 3000);
    }

    #[test]
    fn a_value_that_bounds_have_left_behind_is_moved_to_the_bound() {
        let file = [("group.consumer.max.session.timeout.ms", "46000")];
        let own = settings(&[("consumer.session.timeout.ms", "60000")]);
        let config = with_layers(&file, |layers| layers.resolve_group(&own));
        assert_eq!(config.consumer_session_timeout_ms, 46_000);
    }

    #[test]
    fn values_must_be_known_valid_within_bounds_and_fit_together() {
        let check = |own: &[(&str, &str)], fine: bool| {
            let verdict = with_layers(&[], |layers| layers.validate_group(&settings(own)));
            assert_eq!(verdict.is_ok(), fine, "{own:?}: {verdict:?}");
        };
        check(&[], true);
        check(&[("consumer.session.timeout.ms", "45000")], true);
        check(&[("consumer.session.timeout.ms", "44999")], false);
        check(&[("consumer.session.timeout.ms", "60001")], false);
        check(&[("consumer.session.timeout.ms", "long")], false);
        check(&[("consumer.assignment.interval.ms", "15000")], true);
        check(&[("consumer.assignment.interval.ms", "15001")], false);
        check(&[("streams.num.standby.replicas", "3")], false);
        check(&[("share.isolation.level", "serializable")], false);
        check(&[("share.auto.offset.reset", "by_duration:PT5M")], true);
        check(&[("share.auto.offset.reset", "sometimes")], false);
        check(&[("no.such.key", "1")], false);
        let bounds = [("group.consumer.max.heartbeat.interval.ms", "90000")];
        let own = settings(&[("consumer.heartbeat.interval.ms", "50000")]);
        let verdict = with_layers(&bounds, |layers| layers.validate_group(&own));
        assert!(verdict.is_err(), "a heartbeat must be shorter than a session: {verdict:?}");
    }

    /// What Kafka makes of them (`conformance/golden/config/GroupValues.java`).
    #[test]
    fn a_group_takes_the_settings_that_kafka_takes() {
        let mut breaches = Vec::new();
        for line in include_str!("../testdata/group-values.tsv").lines() {
            let (verdict, pairs) = line.split_once('\t').expect("a verdict and settings");
            let pairs = pairs.split('\t').map(|pair| pair.split_once('=').expect("a key and its value"));
            let own = settings(&pairs.collect::<Vec<_>>());
            let found = with_layers(&[], |layers| layers.validate_group(&own));
            if found.is_ok() != (verdict == "1") {
                breaches.push(format!("{own:?}: {verdict} in Kafka, here {found:?}"));
            }
        }
        assert!(breaches.is_empty(), "{} differ:\n{}", breaches.len(), breaches.join("\n"));
    }

    #[test]
    fn an_entry_tells_where_its_value_comes_from() {
        let own = settings(&[("share.isolation.level", "read_committed")]);
        let file = [("group.consumer.session.timeout.ms", "50000")];
        let entries = with_layers(&file, |layers| layers.group_entries(&own));
        let entry = |name: &str| entries.iter().find(|entry| entry.name == name).expect("it is described");
        let sources = |name| entry(name).synonyms.iter().map(|it| it.source).collect::<Vec<_>>();
        assert_eq!(sources("share.isolation.level"), [ConfigSource::Group, ConfigSource::Default]);
        let session = entry("consumer.session.timeout.ms");
        assert_eq!((session.source, session.value.as_deref()), (ConfigSource::StaticBroker, Some("50000")));
        assert_eq!(session.synonyms[0].name, "group.consumer.session.timeout.ms");
    }
}
