//! The settings and features that take a topic from any storage mode to another one.

use client::admin::{ConfigChange, ConfigEntry, ConfigOperation, ConfigSource};
use config::{StorageMode, TopicOverrides};
use metadata::{STORAGE_FEATURES, TIERING_FEATURE};

const TIERED: &str = StorageMode::TIERED_KEY;
const DISKLESS: &str = StorageMode::DISKLESS_KEY;
const RECALL: &str = StorageMode::RECALL_KEY;
const COPY_DISABLE: &str = "remote.log.copy.disable";
const POLICY: &str = "cleanup.policy";

/// The settings that decide where a topic keeps its records.
#[derive(Clone, Debug, Default)]
pub(crate) struct Storage {
    own: TopicOverrides,
    /// `cleanup.policy`, if the topic is compacted.
    compaction: Option<String>,
}

impl Storage {
    pub(crate) fn of(settings: &[ConfigEntry]) -> Self {
        let own = settings.iter().filter(|it| it.source == ConfigSource::DynamicTopic);
        let own: TopicOverrides = own.filter_map(|it| Some((it.name.clone(), it.value.clone()?))).collect();
        // The default of the brokers does not compact a tiered topic.
        let applies = own.contains_key(POLICY) || StorageMode::of(&own) == StorageMode::Local;
        let policy = settings.iter().find(|it| it.name == POLICY).and_then(|it| it.value.clone());
        Self { own, compaction: policy.filter(|policy| applies && policy.contains("compact")) }
    }

    pub(super) fn mode(&self) -> StorageMode {
        StorageMode::of(&self.own)
    }

    /// The mode that the topic reaches by itself.
    pub(crate) fn target(&self) -> StorageMode {
        match self.mode() {
            mode if !mode.is_switching() => mode,
            _ if self.is_on(RECALL) => StorageMode::Local,
            _ => StorageMode::Tiered,
        }
    }

    /// Empty if the topic has the mode `target`, or is on its way there.
    pub(crate) fn changes(&self, target: StorageMode) -> Vec<ConfigChange> {
        let mut wanted = match target {
            _ if self.target() == target => return Vec::new(),
            StorageMode::Local => vec![(RECALL, Some("true"))],
            _ => vec![(TIERED, Some("true")), (RECALL, None), (COPY_DISABLE, None)],
        };
        if target == StorageMode::Diskless {
            wanted.push((DISKLESS, Some("true")));
        } else if self.is_on(DISKLESS) {
            wanted.push((DISKLESS, Some("false")));
        }
        wanted.extend(self.compaction.as_deref().map(|policy| (POLICY, Some(policy))));
        // A recall may end at any moment, and remove TIERED.
        wanted.retain(|(key, value)| *key == TIERED || self.own.get(*key).map(String::as_str) != *value);
        let change = |(key, value): (&str, Option<&str>)| ConfigChange {
            name: key.to_owned(),
            operation: value.map_or(ConfigOperation::Delete, |value| ConfigOperation::Set(value.to_owned())),
        };
        wanted.into_iter().map(change).collect()
    }

    /// The features without which the controller refuses [`Self::changes`].
    pub(super) fn features(&self, target: StorageMode) -> &'static [&'static str] {
        match target {
            StorageMode::Diskless => &STORAGE_FEATURES,
            StorageMode::Tiered if self.compaction.is_none() => &[],
            _ => &[TIERING_FEATURE],
        }
    }

    fn is_on(&self, key: &str) -> bool {
        StorageMode::flag(&self.own, key) == Some(true)
    }
}

#[cfg(test)]
mod tests {
    use operations::tiering::reports::MODES;

    use super::*;

    fn changed(mut storage: Storage, target: StorageMode) -> Storage {
        for ConfigChange { name, operation } in storage.changes(target) {
            match operation {
                ConfigOperation::Set(value) => storage.own.insert(name, value),
                _ => storage.own.remove(&name),
            };
        }
        storage
    }

    #[test]
    fn every_mode_is_reached_from_every_unfinished_switch() {
        for path in 0..81 {
            let mut storage = Storage::default();
            for target in [1, 3, 9, 27].map(|place| MODES[path / place % 3]) {
                let before = storage.mode();
                storage = changed(storage, target);
                assert_eq!((storage.target(), storage.changes(target).len()), (target, 0));
                assert!(storage.mode().may_have_pointers() || !before.may_have_pointers());
                assert!(storage.is_on(TIERED) || before == StorageMode::Local, "that would delete records");
                assert!(!(storage.is_on(DISKLESS) && storage.is_on(RECALL)));
            }
        }
    }

    #[test]
    fn a_topic_that_inherits_compaction_keeps_it_in_the_tier() {
        let storage = Storage { compaction: Some("compact".to_owned()), ..Storage::default() };
        assert_eq!(storage.features(StorageMode::Tiered), [TIERING_FEATURE]);
        assert_eq!(changed(storage, StorageMode::Tiered).own[POLICY], "compact");
    }
}
