//! A topic that has lost its settings would be local, and the brokers would delete its records in remote storage. So a recovery sets the mode
//! that the topic's logs show, and keeps the default retention from deleting them.

use std::collections::BTreeMap;

use config::StorageMode;
use metadata::{ConfigResource, MetadataImage, MetadataRecord, STORAGE_FEATURES, TIERING_FEATURE};
use protocol::records::config_record::ConfigRecord;
use protocol::records::feature_level_record::FeatureLevelRecord;
use types::{NodeId, REMOTE_LOG_METADATA_TOPIC};

use super::adoption::AdoptedTopic;
use super::found::FoundPartition;

/// Adds the settings and their features to `image`. Returns the changed topics. If the metadata `is_damaged`, topics that it
/// still has may have lost settings, too.
pub(super) fn restore(
    image: &mut MetadataImage,
    found: &[FoundPartition],
    adopted: &[AdoptedTopic],
    node: NodeId,
    is_damaged: bool,
) -> Vec<(String, StorageMode)> {
    restore_internal_topics(image);
    let mut restored = BTreeMap::new();
    for log in found {
        let Some(topic) = image.topics.by_id(log.topic_id) else { continue };
        let resource = ConfigResource::topic(&*topic.name);
        let own = image.configs.of(&resource);
        let known = StorageMode::of(own);
        let is_replica =
            topic.partition(log.name.partition.partition).is_some_and(|it| it.replicas.contains(&node));
        let is_surely_local = own.contains_key(StorageMode::TIERED_KEY)
            || (own.get("cleanup.policy").is_some_and(|policy| policy.contains("compact"))
                && image.features.level(TIERING_FEATURE) == 0);
        let may_have_lost_mode = (is_damaged && is_replica && !is_surely_local)
            || adopted.iter().any(|it| it.is_new && it.id == topic.id);
        // After a crash, a local log can look tiered. That mistake can be undone, and a deletion cannot.
        let may_be_tiered = || {
            image.topics.id_of(REMOTE_LOG_METADATA_TOPIC).is_some()
                && !config::INTERNAL_TOPICS.contains(&&*topic.name)
                && may_have_lost_mode
        };
        let setting = |name: &str, value: Option<&str>| config_record(&resource, name, value);
        let mut records = vec![setting(StorageMode::TIERED_KEY, Some("true"))];
        match log.mode {
            StorageMode::Diskless if is_replica && !known.may_have_pointers() => {
                records.extend([
                    setting(StorageMode::DISKLESS_KEY, Some("true")),
                    setting(StorageMode::RECALL_KEY, None),
                ]);
            }
            StorageMode::Tiered if known == StorageMode::Local && may_be_tiered() => {}
            _ => continue,
        }
        for key in ["retention.ms", "retention.bytes"] {
            if !own.contains_key(key) {
                records.push(setting(key, Some("-1")));
            }
        }
        replay(image, &records);
        restored.insert(resource.name, log.mode);
    }
    if image.configs.iter().any(|(_, overrides)| StorageMode::of(overrides).may_have_pointers()) {
        let on = |name: &str| {
            FeatureLevelRecord { name: name.to_owned(), feature_level: 1, ..Default::default() }.into()
        };
        replay(image, &STORAGE_FEATURES.map(on));
    }
    restored.into_iter().collect()
}

/// Internal topics without settings get those that keep their records.
fn restore_internal_topics(image: &mut MetadataImage) {
    for topic in config::INTERNAL_TOPICS {
        let resource = ConfigResource::topic(topic);
        if image.topics.id_of(topic).is_none() || !image.configs.of(&resource).is_empty() {
            continue;
        }
        let settings: &[_] = match topic {
            "__consumer_offsets" | "__transaction_state" => &[("cleanup.policy", "compact")],
            types::USAGE_TOPIC => &[("cleanup.policy", "compact,delete"), ("retention.ms", "34560000000")],
            _ => &[("cleanup.policy", "delete"), ("retention.ms", "-1"), ("retention.bytes", "-1")],
        };
        for &(name, value) in settings {
            replay(image, &[config_record(&resource, name, Some(value))]);
        }
        if ["__transaction_state", REMOTE_LOG_METADATA_TOPIC].contains(&topic) {
            replay(image, &[config_record(&resource, "unclean.leader.election.enable", Some("false"))]);
        }
    }
}

fn config_record(resource: &ConfigResource, name: &str, value: Option<&str>) -> MetadataRecord {
    MetadataRecord::from(ConfigRecord {
        resource_type: resource.resource_type.id(),
        resource_name: resource.name.clone(),
        name: name.to_owned(),
        value: value.map(str::to_owned),
        ..Default::default()
    })
}

fn replay(image: &mut MetadataImage, records: &[MetadataRecord]) {
    for record in records {
        image.replay(record).expect("settings and features contradict no other record");
    }
}

#[cfg(test)]
mod tests {
    use protocol::records::partition_record::PartitionRecord;
    use protocol::records::topic_record::TopicRecord;
    use storage::log_dirs::DirectoryName;
    use types::{LeaderEpoch, TopicPartition, Uuid};

    use super::*;

    #[test]
    fn a_topic_that_lost_only_its_settings_keeps_its_remote_records() {
        let (mut image, topic_id) = (MetadataImage::default(), Uuid::from_halves(1, 2));
        for (name, topic_id) in [("t", topic_id), (REMOTE_LOG_METADATA_TOPIC, Uuid::from_halves(1, 3))] {
            let topic = TopicRecord { name: name.to_owned(), topic_id, ..Default::default() };
            let partition = PartitionRecord {
                topic_id,
                partition_id: 0,
                replicas: vec![1],
                isr: vec![1],
                leader: 1,
                ..Default::default()
            };
            replay(&mut image, &[topic.into(), partition.into()]);
        }
        let found = [FoundPartition {
            path: "t-0".into(),
            name: DirectoryName::current(TopicPartition::new("t", 0)),
            topic_id,
            directory_id: Uuid::ZERO,
            leader_epoch: LeaderEpoch(0),
            mode: StorageMode::Tiered,
        }];
        assert!(restore(&mut image, &found, &[], NodeId(1), false).is_empty());
        assert_eq!(
            restore(&mut image, &found, &[], NodeId(1), true),
            [("t".to_owned(), StorageMode::Tiered)]
        );
        let ledger = ConfigResource::topic(REMOTE_LOG_METADATA_TOPIC);
        assert_eq!(image.configs.of(&ledger).get("retention.ms").map(|it| &**it), Some("-1"));
        let resource = ConfigResource::topic("t");
        assert_eq!(image.configs.of(&resource).get("retention.ms").map(|it| &**it), Some("-1"));
    }
}
