//! The retention of a new topic for the change events of a table. With the brokers' default of a week, a sink that starts later would
//! lack the snapshot.

use connect_model::settings::Config;
use connect_model::{Data, Record, Text};

/// With any of these keys in `topic.creation.*` or on the topic, the user has chosen the retention.
pub(crate) const RETENTION_CHOICES: [&str; 3] = ["cleanup.policy", "retention.ms", "retention.bytes"];

/// Which change events a topic keeps.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Retention {
    /// The last one of each row, and all of the last week.
    LastOfEachKey,
    /// All, because the keys may not identify the rows.
    All,
}

/// What the settings of a source say about its change events.
#[derive(Clone, Copy)]
pub(crate) struct TableTopics {
    /// The rows of an outbox are messages, which may expire.
    is_outbox: bool,
    may_compact: bool,
}

impl Retention {
    pub(crate) fn configs(self) -> &'static [(&'static str, &'static str)] {
        match self {
            // Tombstones stay for a century: a sink that is away for longer than they stay keeps deleted rows, and cannot tell.
            Self::LastOfEachKey => &[
                ("cleanup.policy", "compact"),
                ("min.compaction.lag.ms", "604800000"),
                ("delete.retention.ms", "3153600000000"),
            ],
            Self::All => &[("cleanup.policy", "delete"), ("retention.ms", "-1"), ("retention.bytes", "-1")],
        }
    }
}

impl TableTopics {
    pub(super) fn read(config: &Config) -> Self {
        let is_outbox = config.iter().any(|(key, class)| {
            key.starts_with("transforms.") && key.ends_with(".type") && class.trim().ends_with("EventRouter")
        });
        // A truncation has no key, so a compacted topic rejects it. Keys that the user has chosen need not be unique.
        let has_truncations =
            config.get("skipped.operations").is_some_and(|list| list.split(',').all(|it| it.trim() != "t"));
        let has_own_keys = config.get("message.key.columns").is_some_and(|it| !it.trim().is_empty());
        Self { is_outbox, may_compact: !has_truncations && !has_own_keys }
    }

    /// Whether a record, before the transforms, is a change event of a table in Debezium's format.
    pub(crate) fn is_change(self, record: &Record) -> bool {
        let name = record.value.schema.as_ref().and_then(|schema| schema.name());
        !self.is_outbox && name.is_some_and(|name| name.ends_with(".Envelope"))
    }

    /// The retention for the topic of a transformed change event, which had this topic and key before. A transform that changes
    /// them can give different rows the same key.
    pub(crate) fn retention(self, record: &Record, before: Option<&(Text, Data)>) -> Retention {
        let is_unchanged = before.is_some_and(|(topic, key)| *topic == record.topic && *key == record.key);
        match self.may_compact && is_unchanged && !record.key.value.is_null() {
            true => Retention::LastOfEachKey,
            false => Retention::All,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_topic_is_compacted_only_if_its_keys_identify_the_rows() {
        let row = |topic: &str, key: Data| Record { topic: topic.into(), key, ..Record::default() };
        let (key, harmless) = (Data::schemaless(7), ("skipped.operations", "u,t"));
        for (setting, before, after, expected) in [
            (harmless, key.clone(), row("a", key.clone()), Retention::LastOfEachKey),
            (harmless, Data::default(), row("a", Data::default()), Retention::All),
            (harmless, key.clone(), row("b", key.clone()), Retention::All),
            (harmless, key.clone(), row("a", Data::schemaless(8)), Retention::All),
            (("skipped.operations", "none"), key.clone(), row("a", key.clone()), Retention::All),
            (("message.key.columns", "a:city"), key.clone(), row("a", key.clone()), Retention::All),
        ] {
            let tables = TableTopics::read(&Config::from([(setting.0.into(), setting.1.into())]));
            assert_eq!(tables.retention(&after, Some(&("a".into(), before))), expected, "{setting:?}");
        }
    }
}
