//! A topic that has lost its settings would be local, and the brokers would delete its records in remote storage. So a recovery sets the mode
//! that the topic's logs show.

use std::collections::BTreeMap;

use config::StorageMode;
use metadata::{ConfigResource, MetadataImage, MetadataRecord, OWN_FEATURES};
use protocol::records::config_record::ConfigRecord;
use protocol::records::feature_level_record::FeatureLevelRecord;
use types::{NodeId, REMOTE_LOG_METADATA_TOPIC};

use super::adoption::AdoptedTopic;
use super::found::FoundPartition;

/// Adds the settings and their features to `image`. Returns the changed topics.
pub(super) fn restore(
    image: &mut MetadataImage,
    found: &[FoundPartition],
    adopted: &[AdoptedTopic],
    node: NodeId,
) -> Vec<(String, StorageMode)> {
    let mut restored = BTreeMap::new();
    for log in found {
        let Some(topic) = image.topics.by_id(log.topic_id) else { continue };
        let resource = ConfigResource::topic(&*topic.name);
        let known = StorageMode::of(image.configs.of(&resource));
        let is_replica =
            topic.partition(log.name.partition.partition).is_some_and(|it| it.replicas.contains(&node));
        // After a crash, a local log can look tiered. So this sign counts only where all settings are lost.
        let may_be_tiered = || {
            image.topics.id_of(REMOTE_LOG_METADATA_TOPIC).is_some()
                && !config::INTERNAL_TOPICS.contains(&&*topic.name)
                && adopted.iter().any(|it| it.is_new && it.id == topic.id)
        };
        let setting = |name: &str, value: Option<&str>| {
            MetadataRecord::from(ConfigRecord {
                resource_type: resource.resource_type.id(),
                resource_name: resource.name.clone(),
                name: name.to_owned(),
                value: value.map(str::to_owned),
                ..Default::default()
            })
        };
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
        replay(image, &records);
        restored.insert(resource.name, log.mode);
    }
    if image.configs.iter().any(|(_, overrides)| StorageMode::of(overrides).may_have_pointers()) {
        let on = |name: &str| {
            FeatureLevelRecord { name: name.to_owned(), feature_level: 1, ..Default::default() }.into()
        };
        replay(image, &OWN_FEATURES.map(on));
    }
    restored.into_iter().collect()
}

fn replay(image: &mut MetadataImage, records: &[MetadataRecord]) {
    for record in records {
        image.replay(record).expect("settings and features contradict no other record");
    }
}
