//! The switches of a topic between local, tiered and diskless, and the features that they need.
//!
//! An operator begins a switch with the topic's settings. A broker asks all replicas, and then has the controller finish the switch. Its
//! request names the partition epochs that it has seen. Each change of the mode raises the epoch of partition 0, so a request that was
//! overtaken by another switch, or by a change of replicas, is refused.

use config::{StorageMode, TopicConfigError, TopicOverrides};
use metadata::{
    ConfigResource, ConfigResourceType, DISKLESS_FEATURE, MetadataRecord, TIERING_FEATURE, refusals,
};
use protocol::records::config_record::ConfigRecord;
use protocol::records::partition_change_record::PartitionChangeRecord;
use types::Uuid;

use crate::{Controller, ControllerError, Decision};

const TIERED: &str = StorageMode::TIERED_KEY;
const DISKLESS: &str = StorageMode::DISKLESS_KEY;
const RECALL: &str = StorageMode::RECALL_KEY;
const SKIP_LOST: &str = StorageMode::SKIP_LOST_KEY;
const COPY_DISABLE: &str = "remote.log.copy.disable";
const DEFAULT_MODE: &str = "milena.topic.storage.default";
const IDLE_INTERVAL: &str = "metadata.max.idle.interval.ms";

impl Controller {
    /// Ends the mode `Draining` or `Recalling` of a topic, whose replicas were ready at these partition epochs.
    ///
    /// # Errors
    /// If the topic does not exist, is not switching, or has changed since.
    pub fn decide_finish_switch(
        &self,
        topic_id: Uuid,
        partition_epochs: &[i32],
    ) -> Result<Decision<()>, ControllerError> {
        let topic = self.image().topics.by_id(topic_id).ok_or(ControllerError::UnknownTopic)?;
        let resource = ConfigResource::topic(&*topic.name);
        let overrides = self.image().configs.of(&resource);
        let is_unchanged = topic.partitions.values().map(|it| &it.partition_epoch).eq(partition_epochs);
        let removed: &[&str] = match StorageMode::of(overrides) {
            StorageMode::Draining if is_unchanged => &[DISKLESS, SKIP_LOST],
            StorageMode::Recalling if is_unchanged => &[RECALL, TIERED, COPY_DISABLE],
            _ => return Err(invalid("the topic has changed since its replicas were asked".to_owned())),
        };
        let removal = |name: &&str| ConfigRecord {
            resource_type: resource.resource_type.id(),
            resource_name: resource.name.clone(),
            name: (*name).to_owned(),
            value: None,
            ..Default::default()
        };
        let removals: Vec<_> =
            removed.iter().filter(|name| overrides.contains_key(**name)).map(removal).collect();
        let new_epoch = self.epoch_of_switch(&removals);
        Ok(Decision::atomic(removals.into_iter().map(MetadataRecord::from).chain(new_epoch).collect(), ()))
    }

    /// The record that raises the epoch of partition 0, if these changes of one resource begin or end a switch.
    pub(crate) fn epoch_of_switch(&self, changes: &[ConfigRecord]) -> Option<MetadataRecord> {
        let of_topic = ConfigResourceType::Topic.id();
        let change = changes
            .iter()
            .find(|it| it.resource_type == of_topic && [DISKLESS, RECALL].contains(&&*it.name))?;
        let topic_id = self.image().topics.id_of(&change.resource_name)?;
        Some(PartitionChangeRecord { topic_id, partition_id: 0, ..Default::default() }.into())
    }

    /// Gives a new topic the settings for `milena.topic.storage.default`.
    pub(super) fn add_default_storage(&self, name: &str, overrides: &mut TopicOverrides) {
        if name.starts_with('_') || overrides.contains_key(TIERED) {
            return;
        }
        for key in self.default_storage_keys() {
            overrides.entry((*key).to_owned()).or_insert_with(|| "true".to_owned());
        }
    }

    /// The settings that stay if AlterConfigs omits them. An application that replaces its topic's settings does not know of them.
    pub(crate) fn kept_storage_keys(&self, overrides: &TopicOverrides) -> &'static [&'static str] {
        match StorageMode::of(overrides) {
            StorageMode::Local => &[],
            StorageMode::Tiered => self.default_storage_keys(),
            _ => &[TIERED, DISKLESS, RECALL],
        }
    }

    pub(crate) fn default_storage_keys(&self) -> &'static [&'static str] {
        let layers = self.topic_layers();
        let dynamic = layers.dynamic_default.get(DEFAULT_MODE).map(String::as_str);
        match dynamic.or(layers.properties.get(DEFAULT_MODE)).map(str::trim) {
            Some("diskless") => &[TIERED, DISKLESS],
            Some("tiered") => &[TIERED],
            _ => &[],
        }
    }

    /// Checks the settings of a new topic, or a change of a topic's settings.
    pub(crate) fn check_storage_mode(
        &self,
        name: &str,
        after: &TopicOverrides,
        before: &TopicOverrides,
    ) -> Result<(), ControllerError> {
        let mode = StorageMode::of(after);
        let is_on = |key| StorageMode::flag(after, key) == Some(true);
        let is_off = |feature| self.image().features.level(feature) == 0;
        if StorageMode::of(before).may_have_pointers() && !mode.may_have_pointers() {
            return Err(invalid(format!(
                "the logs may have pointers into remote storage, so {DISKLESS} and {TIERED}=true have to stay; set {DISKLESS}=false, \
                 and the cluster removes that setting when no pointer is left (`milena topic storage`)"
            )));
        }
        for (key, feature) in [(DISKLESS, DISKLESS_FEATURE), (RECALL, TIERING_FEATURE)] {
            if after.contains_key(key) && is_off(feature) {
                return Err(invalid(refusals::feature_off(key, feature)));
            }
            if after.contains_key(key) && !self.is_tiered(name, after) {
                return Err(invalid(format!("{key} needs {TIERED}=true, and a topic that is not internal")));
            }
        }
        if after.contains_key(SKIP_LOST) && !mode.may_have_pointers() {
            return Err(invalid(format!("{SKIP_LOST} is only for diskless topics")));
        }
        if mode.may_have_pointers() && is_on(COPY_DISABLE) {
            return Err(invalid(format!("{COPY_DISABLE}=true cannot be combined with {DISKLESS}")));
        }
        if mode == StorageMode::Diskless && is_on(RECALL) {
            return Err(invalid(format!("{RECALL}=true cannot be combined with {DISKLESS}=true")));
        }
        if is_off(TIERING_FEATURE) && self.is_compacted_in_tier(name, after) {
            return Err(TopicConfigError::TieredAndCompacted.into());
        }
        Ok(())
    }

    /// Checks the new level of a feature against the topics that use the feature.
    pub(crate) fn check_storage_feature(
        &self,
        feature: &str,
        level_after: &dyn Fn(&str) -> i16,
    ) -> Result<(), String> {
        let find = |uses: &dyn Fn(&str, &TopicOverrides) -> bool, mode: &str| {
            let mut topics =
                self.image().configs.iter().filter(|(it, _)| it.resource_type == ConfigResourceType::Topic);
            topics.find(|(topic, overrides)| uses(&topic.name, overrides)).map_or(Ok(()), |(topic, _)| {
                Err(format!("the topic {0} uses it; run `milena topic storage {0} {mode}` first", topic.name))
            })
        };
        match (feature, level_after(feature)) {
            (DISKLESS_FEATURE, 0) if self.default_storage_keys().contains(&DISKLESS) => {
                Err(format!("new topics need it; remove {DEFAULT_MODE}=diskless first"))
            }
            (DISKLESS_FEATURE, 0) => find(&|_, overrides| overrides.contains_key(DISKLESS), "tiered"),
            (DISKLESS_FEATURE, _)
                if self.topic_layers().properties.get(IDLE_INTERVAL).map(str::trim) == Some("0") =>
            {
                Err(format!("with {IDLE_INTERVAL}=0, no shared object would be deleted"))
            }
            (TIERING_FEATURE, 0) if level_after(DISKLESS_FEATURE) > 0 => {
                Err(format!("{DISKLESS_FEATURE} needs it"))
            }
            (TIERING_FEATURE, 0) => {
                find(&|name, it| it.contains_key(RECALL) || self.is_compacted_in_tier(name, it), "local")
            }
            _ => Ok(()),
        }
    }

    fn is_compacted_in_tier(&self, name: &str, overrides: &TopicOverrides) -> bool {
        self.is_tiered(name, overrides)
            && self.topic_layers().resolve_topic(name, overrides).cleanup_policy.compact
    }
}

fn invalid(reason: String) -> ControllerError {
    ControllerError::InvalidConfig { reason }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::configs::ResourceSettings;
    use crate::fixture::Cluster;
    use crate::update_features::{FeatureUpdate, UpgradeType};

    const ON: [(&str, &str); 2] = [(TIERED, "true"), (DISKLESS, "true")];
    const COMPACTED: [(&str, &str); 2] = [(TIERED, "true"), ("cleanup.policy", "compact")];

    fn cluster() -> (Cluster, Uuid) {
        let mut cluster = Cluster::of(1);
        cluster.controller.settings.properties.set("remote.log.storage.system.enable", "true");
        let id = cluster.create("t", 1, 1);
        (cluster, id)
    }

    fn sets_level(cluster: &mut Cluster, name: &str, level: i16) -> bool {
        let upgrade_type = Some(if level > 0 { UpgradeType::Upgrade } else { UpgradeType::SafeDowngrade });
        let decided = cluster.controller.decide_update_features(
            &[FeatureUpdate { name: name.to_owned(), level, upgrade_type }],
            0,
            false,
        );
        decided.map(|decided| cluster.append(&decided.records)).is_ok()
    }

    fn takes(cluster: &mut Cluster, settings: &[(&str, &str)]) -> bool {
        let settings =
            settings.iter().map(|(key, value)| ((*key).to_owned(), Some((*value).to_owned()))).collect();
        let asked = ResourceSettings { resource: ConfigResource::topic("t"), settings };
        let decided = cluster.controller.decide_alter_configs(&[asked], false).expect("decided");
        cluster.append(&decided.records);
        decided.response[0].1.is_ok()
    }

    fn mode(cluster: &Cluster, topic: &str) -> StorageMode {
        StorageMode::of(cluster.controller.image().configs.of(&ConfigResource::topic(topic)))
    }

    #[test]
    fn a_feature_is_on_as_long_as_a_topic_uses_it() {
        let cluster = &mut cluster().0;
        assert!(
            !takes(cluster, &ON) && !takes(cluster, &COMPACTED) && !sets_level(cluster, DISKLESS_FEATURE, 1)
        );
        assert!(sets_level(cluster, TIERING_FEATURE, 1) && takes(cluster, &COMPACTED));
        assert!(!sets_level(cluster, TIERING_FEATURE, 0));
        assert!(sets_level(cluster, DISKLESS_FEATURE, 1) && takes(cluster, &ON));
        assert!(!sets_level(cluster, DISKLESS_FEATURE, 0) && !sets_level(cluster, TIERING_FEATURE, 0));
        assert!(
            !takes(cluster, &ON[..1])
                && !takes(cluster, &[(TIERED, "false"), ("remote.log.delete.on.disable", "true")])
        );
        assert!(takes(cluster, &[("retention.ms", "5")]) && mode(cluster, "t") == StorageMode::Diskless);

        cluster.controller.settings.properties.set(DEFAULT_MODE, "diskless");
        for (topic, expected) in [("new", StorageMode::Diskless), ("_schemas", StorageMode::Local)] {
            cluster.create(topic, 1, 1);
            assert_eq!(mode(cluster, topic), expected);
        }
    }

    #[test]
    fn commands_recognise_each_refusal_that_a_feature_would_end() {
        let controller = cluster().0.controller;
        for settings in [ON, COMPACTED, [(TIERED, "true"), (RECALL, "true")]] {
            let after = settings.into_iter().map(|(key, value)| (key.to_owned(), value.to_owned())).collect();
            let checked = controller.check_storage_mode("t", &after, &TopicOverrides::default());
            let message = checked.expect_err("the features are off").to_string();
            assert!(refusals::means_feature_off(&message), "{message}");
        }
        assert!(!refusals::means_feature_off(&TopicConfigError::TieredStorageDisabled.to_string()));
    }

    #[test]
    fn the_feature_stays_on_while_new_topics_are_diskless() {
        let cluster = &mut cluster().0;
        assert!(sets_level(cluster, TIERING_FEATURE, 1) && sets_level(cluster, DISKLESS_FEATURE, 1));
        for (default, is_lowered) in [("diskless", false), ("tiered", true)] {
            cluster.controller.settings.properties.set(DEFAULT_MODE, default);
            assert_eq!(sets_level(cluster, DISKLESS_FEATURE, 0), is_lowered);
        }
    }

    #[test]
    fn a_switch_is_not_finished_by_answers_to_an_earlier_one() {
        let (mut cluster, id) = cluster();
        let (cluster, to_local) = (&mut cluster, [(TIERED, "true"), (DISKLESS, "false"), (RECALL, "true")]);
        assert!(
            sets_level(cluster, TIERING_FEATURE, 1)
                && sets_level(cluster, DISKLESS_FEATURE, 1)
                && takes(cluster, &to_local)
        );
        let mut earlier = cluster.partition("t", 0).partition_epoch;
        assert!(takes(cluster, &ON) && takes(cluster, &to_local));
        for next in [StorageMode::Recalling, StorageMode::Local] {
            assert!(cluster.controller.decide_finish_switch(id, &[earlier]).is_err());
            earlier = cluster.partition("t", 0).partition_epoch;
            let decided = cluster.controller.decide_finish_switch(id, &[earlier]).expect("finished");
            cluster.append(&decided.records);
            assert_eq!(mode(cluster, "t"), next);
        }
        assert!(sets_level(cluster, DISKLESS_FEATURE, 0) && sets_level(cluster, TIERING_FEATURE, 0));
    }
}
