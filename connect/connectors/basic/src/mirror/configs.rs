//! Which settings a copy gets. No change lets a copy delete records that its topic keeps.

use std::collections::BTreeMap;

use client::admin::{ConfigChange, ConfigOperation, ConfigSource};

/// The settings of a topic, each with its value and where that comes from.
pub(super) type Configs = BTreeMap<String, (String, ConfigSource)>;

const POLICY: &str = "cleanup.policy";
/// The settings that decide which records are deleted.
pub(super) const OF_RETENTION: [&str; 5] =
    [POLICY, "retention.ms", "retention.bytes", "delete.retention.ms", "min.compaction.lag.ms"];

/// Whether a new copy gets a setting with this source, as in Java: one of the topic itself, or a dynamic default of its cluster.
pub(super) fn is_dynamic(source: ConfigSource) -> bool {
    matches!(
        source,
        ConfigSource::DynamicTopic | ConfigSource::DynamicBroker | ConfigSource::DynamicDefaultBroker
    )
}

/// The changes for a copy, and warnings about settings with which it will still keep less than its topic.
pub(super) fn compare(topic: &Configs, copy: &Configs) -> (Vec<ConfigChange>, Vec<String>) {
    let mut changes = Vec::new();
    let mut warnings = Vec::new();
    for (name, (value, source)) in topic {
        let present = copy.get(name);
        let own = present.filter(|it| it.1 == ConfigSource::DynamicTopic).map(|it| &it.0);
        let mut change = |operation| changes.push(ConfigChange { name: name.clone(), operation });
        let is_of_retention = OF_RETENTION.contains(&name.as_str());
        // A limit that the topic only inherits does not shorten the retention of an existing copy.
        if *source == ConfigSource::DynamicTopic
            || is_dynamic(*source) && (name == POLICY || !is_of_retention)
        {
            if own != Some(value) {
                change(ConfigOperation::Set(value.clone()));
            }
        } else if !is_of_retention {
            // What the topic inherits from the files of its brokers, a person may have given to the copy.
            if own.is_some() && *source == ConfigSource::Default {
                change(ConfigOperation::Delete);
            }
        } else if let Some((less, _)) = present.filter(|it| keeps_less(name, &it.0, value)) {
            // Another policy would delete other records, which the person who chose this one may need.
            if own.is_some() && name == POLICY {
                warnings.push(format!("the copy keeps less, with {name}={less} in place of {value}"));
            } else {
                change(ConfigOperation::Set(value.clone()));
            }
        }
    }
    (changes, warnings)
}

fn keeps_less(name: &str, value: &str, other: &str) -> bool {
    // A negative number means no limit.
    let limit = |text: &str| text.parse().unwrap_or(u64::MAX);
    match name {
        POLICY => value.split(',').any(|policy| !other.contains(policy.trim())),
        _ => limit(value) < limit(other),
    }
}

#[cfg(test)]
mod tests {
    use ConfigOperation::{Delete, Set};
    use ConfigSource::{Default, DynamicDefaultBroker, DynamicTopic, StaticBroker};

    use super::*;

    #[test]
    fn a_copy_follows_its_topic_but_never_falls_back_to_a_shorter_retention() {
        for (name, topic, copy, operation, warned) in [
            ("retention.ms", ("-1", StaticBroker), ("-1", DynamicTopic), None, 0),
            ("retention.ms", ("700", Default), ("-1", DynamicTopic), None, 0),
            ("retention.ms", ("700", Default), ("80", DynamicTopic), Some(Set("700".into())), 0),
            ("retention.ms", ("80", DynamicTopic), ("700", Default), Some(Set("80".into())), 0),
            ("retention.bytes", ("-1", Default), ("700", StaticBroker), Some(Set("-1".into())), 0),
            ("retention.ms", ("80", DynamicDefaultBroker), ("700", DynamicTopic), None, 0),
            (POLICY, ("compact", StaticBroker), ("delete", Default), Some(Set("compact".into())), 0),
            (
                POLICY,
                ("compact", DynamicDefaultBroker),
                ("delete", DynamicTopic),
                Some(Set("compact".into())),
                0,
            ),
            ("max.message.bytes", ("9", DynamicDefaultBroker), ("1", Default), Some(Set("9".into())), 0),
            (POLICY, ("delete", Default), ("compact", DynamicTopic), None, 1),
            (POLICY, ("delete,compact", StaticBroker), ("compact", DynamicTopic), None, 0),
            ("max.message.bytes", ("9", StaticBroker), ("9", DynamicTopic), None, 0),
            ("max.message.bytes", ("9", DynamicTopic), ("9", DynamicTopic), None, 0),
            ("max.message.bytes", ("1", Default), ("9", DynamicTopic), Some(Delete), 0),
        ] {
            let configs = |(value, source): (&str, _)| Configs::from([(name.into(), (value.into(), source))]);
            let (mut changes, warnings) = compare(&configs(topic), &configs(copy));
            let found = (changes.pop().map(|change| change.operation), warnings.len());
            assert_eq!(found, (operation, warned), "{name} {topic:?} {copy:?}");
        }
    }

    #[test]
    fn a_setting_that_only_the_target_knows_stays() {
        let copy = Configs::from([("diskless.enable".into(), ("true".into(), DynamicTopic))]);
        assert_eq!(compare(&Configs::new(), &copy).0, []);
    }
}
