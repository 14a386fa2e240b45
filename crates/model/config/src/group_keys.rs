//! Every group key of Apache Kafka 4.4.0: the broker key that gives its default, and the broker keys that bound it.

use std::collections::BTreeMap;
use std::sync::LazyLock;

use crate::node_error::ConfigError;
use crate::node_key::KeyType::{self, *};
use crate::node_key::Valid::{self, *};
use crate::node_key::{Mark, NodeKey, Support, Value};
use crate::node_keys::{ALWAYS_OFFLOADED, IN_LINE};
use crate::offset_reset::OffsetReset;

/// A setting of a group (KIP-848, KIP-932, KIP-1071).
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct GroupKey {
    /// Name, type, default and valid values.
    pub key: NodeKey,
    /// What it means, in a sentence.
    pub doc: &'static str,
    /// The broker key that gives it its default.
    pub broker_synonym: Option<&'static str>,
    /// The broker key below whose value it must not fall.
    pub min: Option<&'static str>,
    /// The broker key above whose value it must not rise.
    pub max: Option<&'static str>,
}

const fn group_key(
    name: &'static str,
    key_type: KeyType,
    default: &'static str,
    valid: Valid,
    broker_synonym: Option<&'static str>,
    bounds: (Option<&'static str>, Option<&'static str>),
    doc: &'static str,
) -> GroupKey {
    let support = Support::Implemented;
    let key = NodeKey { name, key_type, default: Some(default), valid, support, marks: &[], meaning: None };
    GroupKey { key, doc, broker_synonym, min: bounds.0, max: bounds.1 }
}

/// A key that is only described if the group or a broker has set it.
const fn internal(key: GroupKey) -> GroupKey {
    GroupKey { key: key.key.with(&[Mark::Internal]), ..key }
}

/// Whether a kind of group computes its assignments in the background.
const fn offload(name: &'static str, broker_synonym: &'static str) -> GroupKey {
    let doc = "Whether assignments are computed in the background.";
    internal(group_key(name, Boolean, "true", Any, Some(broker_synonym), (None, None), doc))
}

/// A key that means nothing here, for this reason.
const fn no_effect(key: GroupKey, reason: &'static str) -> GroupKey {
    GroupKey { key: NodeKey { support: Support::NoEffect(reason), ..key.key }, ..key }
}

/// A key without a default of its own.
const fn without_default(key: GroupKey) -> GroupKey {
    GroupKey { key: NodeKey { default: None, ..key.key }, ..key }
}

/// An interval between assignments.
const fn assignment_interval(
    name: &'static str,
    broker_synonym: &'static str,
    min: &'static str,
    max: &'static str,
    doc: &'static str,
) -> GroupKey {
    group_key(name, Int, "1000", AtLeast(0), Some(broker_synonym), (Some(min), Some(max)), doc)
}

/// The key whose value is one of the list in its broker key; the first by default.
pub(crate) const STREAMS_ASSIGNOR: &str = "streams.assignor.name";

#[rustfmt::skip]
const KEYS: &[GroupKey] = &[
    assignment_interval("consumer.assignment.interval.ms",
        "group.consumer.assignment.interval.ms", "group.consumer.min.assignment.interval.ms", "group.consumer.max.assignment.interval.ms",
        "The minimum time between two assignments of a consumer group."),
    no_effect(offload("consumer.assignor.offload.enable", "group.consumer.assignor.offload.enable"), ALWAYS_OFFLOADED),
    group_key("consumer.heartbeat.interval.ms", Int, "5000", AtLeast(1), Some("group.consumer.heartbeat.interval.ms"),
        (Some("group.consumer.min.heartbeat.interval.ms"), Some("group.consumer.max.heartbeat.interval.ms")),
        "The time between two heartbeats of a member of a consumer group."),
    group_key("consumer.session.timeout.ms", Int, "45000", AtLeast(1), Some("group.consumer.session.timeout.ms"),
        (Some("group.consumer.min.session.timeout.ms"), Some("group.consumer.max.session.timeout.ms")),
        "The time without a heartbeat after which a member of a consumer group is removed."),
    group_key("errors.deadletterqueue.copy.record.enable", Boolean, "false", Any, None, (None, None),
        "Whether the dead letters of a share group contain the key and the value of the record."),
    group_key("errors.deadletterqueue.topic.name", Text, "", Any, None, (None, None),
        "The dead-letter topic of a share group. If it is not set, the topic is dlq.share.GROUP; an explicitly empty value discards failed records."),
    assignment_interval("share.assignment.interval.ms",
        "group.share.assignment.interval.ms", "group.share.min.assignment.interval.ms", "group.share.max.assignment.interval.ms",
        "The minimum time between two assignments of a share group."),
    no_effect(offload("share.assignor.offload.enable", "group.share.assignor.offload.enable"), IN_LINE),
    group_key("share.auto.offset.reset", Text, "latest", Any, None, (None, None),
        "Where a share group starts in a partition that it has not read: latest, earliest, or by_duration:<ISO 8601 duration> before the current time."),
    group_key("share.delivery.count.limit", Int, "5", AtLeast(2), Some("group.share.delivery.count.limit"),
        (Some("group.share.min.delivery.count.limit"), Some("group.share.max.delivery.count.limit")),
        "The maximum number of deliveries of a record."),
    group_key("share.heartbeat.interval.ms", Int, "5000", AtLeast(1), Some("group.share.heartbeat.interval.ms"),
        (Some("group.share.min.heartbeat.interval.ms"), Some("group.share.max.heartbeat.interval.ms")),
        "The time between two heartbeats of a member of a share group."),
    group_key("share.isolation.level", Text, "read_committed", OneOf(&["read_committed", "read_uncommitted"]), None, (None, None),
        "Whether a share group delivers only records of committed transactions."),
    group_key("share.partition.max.record.locks", Int, "2000", AtLeast(100), Some("group.share.partition.max.record.locks"),
        (Some("group.share.min.partition.max.record.locks"), Some("group.share.max.partition.max.record.locks")),
        "The maximum number of records in a partition that members of a share group can reserve at the same time."),
    group_key("share.record.lock.duration.ms", Int, "30000", AtLeast(1000), Some("group.share.record.lock.duration.ms"),
        (Some("group.share.min.record.lock.duration.ms"), Some("group.share.max.record.lock.duration.ms")),
        "How long a record is reserved for the member of a share group that has received it."),
    group_key("share.renew.acknowledge.enable", Boolean, "true", Any, None, (None, None),
        "Whether members of a share group can extend the time for which a record is reserved."),
    group_key("share.session.timeout.ms", Int, "45000", AtLeast(1), Some("group.share.session.timeout.ms"),
        (Some("group.share.min.session.timeout.ms"), Some("group.share.max.session.timeout.ms")),
        "The time without a heartbeat after which a member of a share group is removed."),
    internal(group_key("streams.acceptable.recovery.lag", Long, "10000", AtLeast(0), Some("group.streams.acceptable.recovery.lag"), (None, None),
        "How many records the state of a task may lag behind for a member of a streams group to take the task over.")),
    assignment_interval("streams.assignment.interval.ms",
        "group.streams.assignment.interval.ms", "group.streams.min.assignment.interval.ms", "group.streams.max.assignment.interval.ms",
        "The minimum time between two assignments of a streams group."),
    without_default(group_key(STREAMS_ASSIGNOR, Text, "", Any, Some("group.streams.assignors"), (None, None),
        "The assignor of a streams group, one of group.streams.assignors; by default the first.")),
    no_effect(offload("streams.assignor.offload.enable", "group.streams.assignor.offload.enable"), ALWAYS_OFFLOADED),
    group_key("streams.heartbeat.interval.ms", Int, "5000", AtLeast(1), Some("group.streams.heartbeat.interval.ms"),
        (Some("group.streams.min.heartbeat.interval.ms"), Some("group.streams.max.heartbeat.interval.ms")),
        "The time between two heartbeats of a member of a streams group."),
    group_key("streams.initial.rebalance.delay.ms", Int, "3000", AtLeast(0), Some("group.streams.initial.rebalance.delay.ms"), (None, None),
        "How long a new streams group waits for more members before its first assignment."),
    group_key("streams.num.standby.replicas", Int, "0", AtLeast(0), Some("group.streams.num.standby.replicas"),
        (None, Some("group.streams.max.standby.replicas")),
        "The number of additional members that have a copy of each task's state."),
    internal(group_key("streams.num.warmup.replicas", Int, "2", AtLeast(0), Some("group.streams.num.warmup.replicas"),
        (None, Some("group.streams.max.warmup.replicas")),
        "The number of tasks whose state other members of a streams group may copy at the same time, to take them over. It applies only if it is set: otherwise tasks move immediately.")),
    group_key("streams.rack.aware.assignment.tags", List, "", Unique, Some("group.streams.rack.aware.assignment.tags"), (None, None),
        "The tags of clients in which the members with copies of a task's state should differ."),
    group_key("streams.session.timeout.ms", Int, "45000", AtLeast(1), Some("group.streams.session.timeout.ms"),
        (Some("group.streams.min.session.timeout.ms"), Some("group.streams.max.session.timeout.ms")),
        "The time without a heartbeat after which a member of a streams group is removed."),
    internal(group_key("streams.task.offset.interval.ms", Int, "60000", AtLeast(1), Some("group.streams.task.offset.interval.ms"),
        (Some("group.streams.min.task.offset.interval.ms"), None),
        "The time between two reports of the offsets of its tasks by a member of a streams group.")),
];

/// Kinds of groups whose sessions must last longer than the time between two heartbeats: session, heartbeat.
pub(crate) const SESSIONS: &[(&str, &str)] = &[
    ("consumer.session.timeout.ms", "consumer.heartbeat.interval.ms"),
    ("share.session.timeout.ms", "share.heartbeat.interval.ms"),
    ("streams.session.timeout.ms", "streams.heartbeat.interval.ms"),
];

impl GroupKey {
    /// Every key, by name.
    pub fn all() -> &'static [GroupKey] {
        KEYS
    }

    /// The key of this name.
    pub fn find(name: &str) -> Option<&'static GroupKey> {
        static BY_NAME: LazyLock<BTreeMap<&str, &GroupKey>> =
            LazyLock::new(|| GroupKey::all().iter().map(|key| (key.key.name, key)).collect());
        BY_NAME.get(name).copied()
    }

    pub(crate) fn parse(&self, text: &str) -> Result<Value, ConfigError> {
        let value = self.key.parse(text)?;
        let expected = match (self.key.name, &value) {
            ("share.auto.offset.reset", Value::Text(strategy)) if OffsetReset::parse(strategy).is_none() => {
                "latest, earliest or by_duration:<ISO 8601 duration>, such as by_duration:PT1H"
            }
            ("errors.deadletterqueue.topic.name", Value::Text(topic)) if topic.starts_with("__") => {
                "a name that does not start with __"
            }
            _ => return Ok(value),
        };
        Err(ConfigError::Invalid {
            key: self.key.name.to_owned(),
            value: text.to_owned(),
            expected: expected.to_owned(),
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn keys_are_sorted_and_their_broker_keys_exist() {
        assert!(KEYS.is_sorted_by_key(|key| key.key.name));
        for key in KEYS.iter().filter(|key| key.key.name != STREAMS_ASSIGNOR) {
            for name in [key.broker_synonym, key.min, key.max].into_iter().flatten() {
                let broker_key = NodeKey::find(name).unwrap_or_else(|| panic!("{name}"));
                assert_eq!(broker_key.key_type, key.key.key_type, "{name}");
            }
            if let Some(synonym) = key.broker_synonym {
                assert_eq!(NodeKey::find(synonym).and_then(|key| key.default), key.key.default, "{synonym}");
            }
            key.parse(key.key.default.expect("each has one")).expect("a default is a valid value");
        }
    }
}
