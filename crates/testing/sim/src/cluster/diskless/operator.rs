//! What an operator does to a cluster with diskless topics, and two ways to let days pass in a moment.

use config::StorageMode;
use metadata::{ConfigResource, ConfigResourceType, DISKLESS_FEATURE, MetadataImage, TIERING_FEATURE};
use protocol::messages::alter_client_quotas_request::{
    AlterClientQuotasRequest, EntityData, EntryData, OpData,
};
use protocol::messages::alter_partition_reassignments_request::{
    AlterPartitionReassignmentsRequest, ReassignablePartition, ReassignableTopic,
};
use protocol::messages::incremental_alter_configs_request::{
    AlterConfigsResource, AlterableConfig, IncrementalAlterConfigsRequest,
};
use protocol::messages::update_features_request::{FeatureUpdateKey, UpdateFeaturesRequest};
use record::{BatchBuilder, BatchOptions};
use tiering::{Change, Event};
use types::{NodeId, Offset, REMOTE_LOG_METADATA_TOPIC};

use super::plan::any;
use crate::cluster::calls::{base_offset, produce_request};
use crate::cluster::client::{Client, Lost};
use crate::cluster::waiting::insist;
use crate::cluster::whole;

const UPGRADE: i8 = 1;
const SAFE_DOWNGRADE: i8 = 2;

/// The topics of the clients, with their modes.
pub(super) fn modes(image: &MetadataImage) -> Vec<(&str, StorageMode)> {
    let names = image.topics.iter().map(|topic| &*topic.name).filter(|name| !name.starts_with('_'));
    names.map(|name| (name, StorageMode::of(image.configs.of(&ConfigResource::topic(name))))).collect()
}

/// Sets the level of both features.
pub(in crate::cluster) async fn set_features(client: &mut Client, level: i16) {
    let update = |feature: &str| FeatureUpdateKey {
        feature: feature.to_owned(),
        max_version_level: level,
        upgrade_type: if level > 0 { UPGRADE } else { SAFE_DOWNGRADE },
        ..Default::default()
    };
    let request = UpdateFeaturesRequest {
        feature_updates: [TIERING_FEATURE, DISKLESS_FEATURE].map(update).into(),
        ..Default::default()
    };
    insist(&client.cluster.clone(), "features_can_be_changed", async || {
        let response = client.call(client.draw_node(), &request).await?;
        (response.error_code == 0).then_some(()).ok_or_else(|| format!("{response:?}"))
    })
    .await;
}

/// Begins a switch, which is refused if the topic's mode is no longer `from`.
pub(super) async fn switch(
    client: &mut Client,
    topic: &str,
    from: StorageMode,
    to: StorageMode,
) -> Result<(), Lost> {
    let diskless =
        if to == StorageMode::Diskless { Some("true") } else { from.may_have_pointers().then_some("false") };
    let keys = [
        (StorageMode::TIERED_KEY, Some("true")),
        (StorageMode::DISKLESS_KEY, diskless),
        (StorageMode::RECALL_KEY, (to == StorageMode::Local).then_some("true")),
    ];
    let configs = keys.map(|(name, value)| AlterableConfig {
        name: name.to_owned(),
        config_operation: value.is_none().into(),
        value: value.map(str::to_owned),
        ..Default::default()
    });
    let (resource_type, resource_name) = (ConfigResourceType::Topic.id(), topic.to_owned());
    let resources = vec![AlterConfigsResource {
        resource_type,
        resource_name,
        configs: configs.into(),
        ..Default::default()
    }];
    let request = IncrementalAlterConfigsRequest { resources, ..Default::default() };
    let told = client.call(client.draw_node(), &request).await?.responses.pop().ok_or(Lost)?;
    client.tell(&format!("{topic} from {from:?} to {to:?}: {} {:?}", told.error_code, told.error_message));
    (told.error_code == 0).then_some(()).ok_or(Lost)
}

/// Gives every second partition another broker instead of one of its replicas.
pub(super) async fn move_replicas(client: &mut Client) -> Result<(), Lost> {
    let (image, entropy) = (whole::image(&client.cluster).ok_or(Lost)?, &client.entropy);
    let mut topics = Vec::new();
    for topic in image.topics.iter() {
        let moved = topic.partitions.iter().filter(|(_, it)| !it.is_reassigning() && entropy.below(2) == 0);
        let partitions = moved.filter_map(|(index, partition)| {
            let mut replicas: Vec<_> = partition.replicas.iter().map(|id| id.0).take(3).collect();
            let others: Vec<_> =
                (1..=client.cluster.plan.brokers).filter(|id| !replicas.contains(id)).collect();
            *replicas.get_mut(entropy.below(3) as usize)? = any(entropy, &others);
            client.tell(&format!("moves {}-{index} to {replicas:?}", topic.name));
            Some(ReassignablePartition {
                partition_index: index.0,
                replicas: Some(replicas),
                ..Default::default()
            })
        });
        topics.push(ReassignableTopic {
            name: topic.name.to_string(),
            partitions: partitions.collect(),
            ..Default::default()
        });
    }
    let request = AlterPartitionReassignmentsRequest { timeout_ms: 1_000, topics, ..Default::default() };
    client.call(client.draw_node(), &request).await.map(drop)
}

/// Lets half a generation pass, with 256 records about the quotas of users who do not exist. Idle records would each cost a round of the quorum.
pub(in crate::cluster) async fn age_metadata(client: &mut Client) -> Result<(), Lost> {
    let value = (1 + client.entropy.below(1 << 30)) as f64;
    let keys = ["producer_byte_rate", "consumer_byte_rate", "request_percentage", "controller_mutation_rate"];
    let entry = |user: u8| EntryData {
        entity: vec![EntityData {
            entity_type: "user".to_owned(),
            entity_name: Some(user.to_string()),
            ..Default::default()
        }],
        ops: keys.map(|key| OpData { key: key.to_owned(), value, ..Default::default() }).into(),
        ..Default::default()
    };
    let request = AlterClientQuotasRequest { entries: (0..64).map(entry).collect(), ..Default::default() };
    client.call(client.draw_node(), &request).await.map(drop)
}

/// Adds so many events about a segment that is gone that the head of the ledger is worth deleting.
pub(super) async fn age_ledger(client: &mut Client) -> Result<(), Lost> {
    let topic = whole::image(&client.cluster)
        .and_then(|it| it.topics.id_of(REMOTE_LOG_METADATA_TOPIC))
        .ok_or(Lost)?;
    let leader = whole::leader(&client.cluster, REMOTE_LOG_METADATA_TOPIC, 0).ok_or(Lost)?;
    let now_ms = client.cluster.clock().now_ms();
    let Event::Changed(change) = Event::complete_from(Offset(0), NodeId(leader), now_ms) else {
        return Err(Lost);
    };
    let event = Event::Changed(Change { remark: None, ..change }).encode();
    let mut builder = BatchBuilder::new(BatchOptions::default()).expect("no options are wrong");
    for _ in 0..500 {
        builder.append(now_ms, None, Some(&event), &[]).expect("a small record fits");
    }
    let batch = builder.build().expect("memory takes the batch").expect("there are records");
    let outcome = base_offset(&client.call(leader, &produce_request((topic, 0), batch)).await?);
    client.tell(&format!("ages the ledger: {outcome:?}"));
    Ok(())
}
