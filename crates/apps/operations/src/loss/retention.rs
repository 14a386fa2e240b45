//! Decides which records a topic loses when settings of the topic or of the brokers change.

use client::admin::{ConfigChange, ConfigEntry, ConfigOperation, ConfigSource, OffsetSpec};
use config::{TopicKey, Unit};
use terminal::output::words;

use super::amount::Cut;

const POLICY: &str = "cleanup.policy";
const TIME: &str = "retention.ms";
const SIZE: &str = "retention.bytes";
const TIERED: &str = "remote.storage.enable";
const UNCLEAN: &str = "unclean.leader.election.enable";

/// The sources of a broker's setting, in the order of their precedence.
const BROKER_SOURCES: [ConfigSource; 4] = [
    ConfigSource::DynamicBroker,
    ConfigSource::DynamicDefaultBroker,
    ConfigSource::StaticBroker,
    ConfigSource::Default,
];

/// A way in which new settings delete existing records. A limit of `None` is no limit.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Harm {
    Shorter {
        before_ms: Option<i64>,
        after_ms: i64,
    },
    Smaller {
        before_bytes: Option<i64>,
        after_bytes: i64,
    },
    Compacted,
    Untiered,
    /// Affects only partitions without a leader.
    UncleanElection,
}

/// The values that decide about the records of a topic: each with its key, which is that of a topic or a broker, and its source.
#[derive(Clone, Debug, Default)]
pub(super) struct Layers(Vec<(String, ConfigSource, String)>);

/// The key of a topic that `name` is, or gives a default to; `None` if a change of `name` deletes no records.
pub(super) fn topic_key(name: &str) -> Option<&'static TopicKey> {
    let mut keys = [POLICY, TIME, SIZE, TIERED, UNCLEAN].into_iter().filter_map(TopicKey::find);
    keys.find(|key| key.name() == name || key.broker_synonyms.iter().any(|it| it.name == name))
}

impl Layers {
    /// The layers of a topic on a broker. Without the settings of a `broker`, the synonyms of the topic's settings stand in for them.
    pub(super) fn of(topic: &[ConfigEntry], broker: &[ConfigEntry]) -> Self {
        let own = topic.iter().filter(|it| broker.is_empty() || it.source == ConfigSource::DynamicTopic);
        let values = own.chain(broker).map(|it| (&it.name, it.source, &it.value));
        let synonyms = if broker.is_empty() { topic } else { broker }.iter().flat_map(|it| &it.synonyms);
        let all = values.chain(synonyms.map(|it| (&it.name, it.source, &it.value)));
        let relevant = all.filter(|(name, ..)| topic_key(name).is_some());
        Self(
            relevant
                .filter_map(|(name, source, value)| Some((name.clone(), source, value.clone()?)))
                .collect(),
        )
    }

    /// The harm that the changes in these layers do together.
    pub(super) fn harms(&self, layers: &[(ConfigSource, &[ConfigChange])]) -> Vec<Harm> {
        let after = layers.iter().fold(self.clone(), |all, (source, changes)| all.changed(*source, changes));
        let lowered = |key| after.limit(key).filter(|new| self.limit(key).is_none_or(|old| *new < old));
        let gains = |key, word| after.has(key, word) && !self.has(key, word);
        let harms = [
            lowered(TIME).map(|after_ms| Harm::Shorter { before_ms: self.limit(TIME), after_ms }),
            lowered(SIZE).map(|after_bytes| Harm::Smaller { before_bytes: self.limit(SIZE), after_bytes }),
            gains(POLICY, "compact").then_some(Harm::Compacted),
            gains(TIERED, "false").then_some(Harm::Untiered),
            gains(UNCLEAN, "true").then_some(Harm::UncleanElection),
        ];
        harms.into_iter().flatten().collect()
    }

    fn changed(&self, source: ConfigSource, changes: &[ConfigChange]) -> Self {
        let mut after = self.clone();
        for ConfigChange { name, operation } in changes {
            let Some(key) = topic_key(name) else { continue };
            // The controller changes a list from its value in the same layer, or else from the key's default: never from an inherited value.
            let list = self.at(name, source).or(key.key.default).unwrap_or_default();
            let value = match operation {
                ConfigOperation::Set(value) => Some(value.clone()),
                ConfigOperation::Delete => None,
                ConfigOperation::Append(more) => Some(format!("{list},{more}")),
                ConfigOperation::Subtract(less) => {
                    Some(Vec::from_iter(list.split(',').filter(|it| !lists(less, it.trim()))).join(","))
                }
            };
            after.0.retain(|layer| (&layer.0, layer.1) != (name, source));
            after.0.extend(value.map(|value| (name.clone(), source, value)));
        }
        after
    }

    fn at(&self, name: &str, source: ConfigSource) -> Option<&str> {
        self.0.iter().find(|layer| layer.0 == name && layer.1 == source).map(|layer| layer.2.trim())
    }

    /// The value that applies for a key of the topic, with its unit.
    fn value(&self, name: &str) -> Option<(&str, Unit)> {
        let key = TopicKey::find(name)?;
        let inherited = |name| BROKER_SOURCES.iter().find_map(|source| self.at(name, *source));
        let own = self.at(name, ConfigSource::DynamicTopic).map(|value| (value, Unit::Same));
        own.or_else(|| key.broker_synonyms.iter().find_map(|it| Some((inherited(it.name)?, it.unit))))
            .or_else(|| Some((inherited(name).or(key.key.default)?, Unit::Same)))
    }

    fn has(&self, key: &str, word: &str) -> bool {
        self.value(key).is_some_and(|(list, _)| lists(list, word))
    }

    /// A limit of the retention in milliseconds or bytes; `None` if it deletes nothing.
    fn limit(&self, key: &str) -> Option<i64> {
        let (value, unit) = self.value(key).filter(|_| self.has(POLICY, "delete"))?;
        let factor = match unit {
            Unit::Same | Unit::MillisOrForever => 1,
            Unit::Minutes => 60_000,
            Unit::Hours => 3_600_000,
        };
        value.parse::<i64>().ok()?.checked_mul(factor).filter(|limit| *limit >= 0)
    }
}

fn lists(list: &str, word: &str) -> bool {
    list.split(',').any(|item| item.trim().eq_ignore_ascii_case(word))
}

impl Harm {
    /// The part of each log that is at risk at `now_ms`, in milliseconds since 1970.
    pub(super) fn cut(self, now_ms: i64) -> Cut {
        match self {
            Self::Shorter { after_ms, .. } => {
                Cut::BeforeListed(OffsetSpec::Timestamp((now_ms - after_ms).max(0)))
            }
            Self::Smaller { after_bytes, .. } => Cut::ToSize(after_bytes),
            Self::Untiered => Cut::BeforeListed(OffsetSpec::EarliestLocal),
            Self::Compacted | Self::UncleanElection => Cut::All,
        }
    }

    /// The warning; `amount` describes the records in [`Self::cut`].
    pub(super) fn warning(self, amount: &str) -> String {
        let lowered = |key: &str, before: Option<i64>, after, in_words: fn(i64) -> String| {
            let before = before.map_or_else(|| "no limit".to_owned(), in_words);
            format!(
                "the retention goes from {before} to {} ({key}), which lets the brokers delete {amount}",
                in_words(after)
            )
        };
        match self {
            Self::Shorter { before_ms, after_ms } => lowered(TIME, before_ms, after_ms, words::duration_ms),
            Self::Smaller { before_bytes, after_bytes } => {
                lowered(SIZE, before_bytes, after_bytes, words::bytes)
            }
            Self::Compacted => format!(
                "compaction ({POLICY}) keeps only the last record of each key, and none without a key, among {amount}"
            ),
            Self::Untiered => {
                format!("without {TIERED}, the brokers delete what only the remote storage has: {amount}")
            }
            Self::UncleanElection => format!(
                "with {UNCLEAN}, replicas that are not in sync can become leaders, which loses {amount}"
            ),
        }
    }
}

#[cfg(test)]
mod tests {
    use ConfigOperation::{Append, Delete, Set, Subtract};
    use ConfigSource::{DynamicBroker, DynamicDefaultBroker, DynamicTopic, StaticBroker};

    use super::*;

    const WEEK_MS: i64 = 604_800_000;

    fn harms(
        layers: &[(&str, ConfigSource, &str)],
        source: ConfigSource,
        name: &str,
        operation: ConfigOperation,
    ) -> Vec<Harm> {
        let layers = Layers(layers.iter().map(|it| (it.0.to_owned(), it.1, it.2.to_owned())).collect());
        layers.harms(&[(source, &[ConfigChange { name: name.to_owned(), operation }])])
    }

    #[test]
    fn only_a_lower_limit_that_applies_does_harm() {
        let set = |layers, key, value: &str| harms(layers, DynamicTopic, key, Set(value.into()));
        assert_eq!(set(&[], TIME, "7"), [Harm::Shorter { before_ms: Some(WEEK_MS), after_ms: 7 }]);
        assert_eq!(set(&[], SIZE, "0"), [Harm::Smaller { before_bytes: None, after_bytes: 0 }]);
        assert_eq!(set(&[], TIME, "-1"), []);
        assert_eq!(set(&[], TIME, "604800000"), []);
        assert_eq!(set(&[(POLICY, DynamicTopic, "compact")], TIME, "7"), []);
    }

    #[test]
    fn policies_tiers_and_elections_do_harm_too() {
        let of_topic = |key, old, operation| harms(&[(key, DynamicTopic, old)], DynamicTopic, key, operation);
        assert_eq!(
            of_topic(POLICY, "compact", Append("delete".into())),
            [Harm::Shorter { before_ms: None, after_ms: WEEK_MS }]
        );
        assert_eq!(of_topic(POLICY, "delete", Set("compact".into())), [Harm::Compacted]);
        assert_eq!(of_topic(POLICY, "compact,delete", Subtract("delete".into())), []);
        assert_eq!(of_topic(TIERED, "TRUE", Delete), [Harm::Untiered]);
        assert_eq!(of_topic(UNCLEAN, "false", Set("true".into())), [Harm::UncleanElection]);
    }

    #[test]
    fn the_values_of_brokers_apply_where_nothing_overrides_them() {
        let (hour, own) = (("log.retention.hours", StaticBroker, "1"), (TIME, DynamicTopic, "-1"));
        assert_eq!(
            harms(&[hour, own], DynamicTopic, TIME, Delete),
            [Harm::Shorter { before_ms: None, after_ms: 3_600_000 }]
        );
        let for_all = |layer| harms(&[layer], DynamicDefaultBroker, "log.retention.ms", Set("7".into()));
        assert_eq!(for_all(hour), [Harm::Shorter { before_ms: Some(3_600_000), after_ms: 7 }]);
        assert_eq!(for_all(own), []);
        assert_eq!(for_all(("log.retention.ms", DynamicBroker, "9")), []);
    }
}
