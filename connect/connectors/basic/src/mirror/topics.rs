//! Gives each copy the partitions and the settings of its topic.

use std::collections::{BTreeMap, BTreeSet};

use client::NetworkClient;
use client::admin::{
    Admin, ConfigChange, ConfigOperation, ConfigResource, ConfigSource, Effect, NewTopic, ResourceType,
};
use connect_model::settings::Config;
use connector::clients::{cluster_id, create_missing};
use connector::{Context, Fault};

use super::Mirror;

/// Returns the partitions to copy, as `TOPIC-PARTITION`.
pub(super) async fn prepare(mirror: &Mirror, context: &Context) -> Result<Vec<String>, Fault> {
    let [source, target, destination] =
        [&mirror.source, mirror.target.as_ref().unwrap_or(&context.cluster), &context.destination]
            .map(|config| Admin::new(NetworkClient::new(config.clone())));
    let target_id = cluster_id(&target).await?;
    if cluster_id(&destination).await? != target_id {
        return Err(Fault::lasting(
            "the records would not go to the target cluster",
            "name the same cluster in target.cluster.* and producer.override.*",
        ));
    }
    let is_same_cluster = cluster_id(&source).await? == target_id;
    if is_same_cluster && mirror.naming.keeps_names {
        return Err(Fault::lasting(
            "each topic would be copied into itself",
            "name another cluster in source.cluster.bootstrap.servers",
        ));
    }
    let existing = BTreeMap::from_iter(
        target.list_topics().await?.into_iter().map(|topic| (topic.name, topic.partitions)),
    );
    let topics = source.list_topics().await?;
    // Within one cluster, copies would be copied again without end.
    let copies = BTreeSet::from_iter(
        topics.iter().filter(|_| is_same_cluster).map(|topic| mirror.naming.copy_of(&topic.name)),
    );
    let mut partitions = Vec::new();
    for topic in topics {
        let (name, count) = (mirror.naming.copy_of(&topic.name), topic.partitions as i32);
        if copies.contains(&topic.name)
            || context.worker_topics.contains(&name)
            || !mirror.naming.is_copied(&topic.name)?
        {
            continue;
        }
        partitions.extend((0..count).map(|index| format!("{}-{index}", topic.name)));
        let Some(present) = existing.get(&name) else {
            let configs = own_configs(mirror, &source, &topic.name).await?.into_iter().collect();
            let copy = NewTopic {
                name,
                partitions: Some(count),
                replication_factor: mirror.replicas,
                configs,
                ..NewTopic::default()
            };
            create_missing(&target, &copy).await?;
            continue;
        };
        if *present < topic.partitions {
            target
                .create_partitions(&[(name.clone(), count)].into(), Effect::Apply)
                .await?
                .into_values()
                .collect::<Result<(), _>>()?;
        }
        if mirror.syncs_configs {
            let wanted = own_configs(mirror, &source, &topic.name).await?;
            set_configs(&target, &name, own_configs(mirror, &target, &name).await?, wanted).await?;
        }
    }
    Ok(partitions)
}

/// The settings that a topic does not inherit, without the excluded ones.
async fn own_configs(mirror: &Mirror, admin: &Admin, topic: &str) -> Result<Config, Fault> {
    let described = admin.describe_configs(&[ConfigResource::new(ResourceType::Topic, topic)]).await?;
    let mut configs = Config::new();
    for entry in described.into_values().next().transpose()?.unwrap_or_default() {
        if entry.source == ConfigSource::DynamicTopic && !mirror.excluded_configs.contain(&entry.name)? {
            configs.extend(entry.value.map(|value| (entry.name, value)));
        }
    }
    Ok(configs)
}

async fn set_configs(admin: &Admin, topic: &str, present: Config, wanted: Config) -> Result<(), Fault> {
    if present == wanted {
        return Ok(());
    }
    let mut operations = BTreeMap::from_iter(present.into_keys().map(|name| (name, ConfigOperation::Delete)));
    operations.extend(wanted.into_iter().map(|(name, value)| (name, ConfigOperation::Set(value))));
    let changes = operations.into_iter().map(|(name, operation)| ConfigChange { name, operation }).collect();
    let changes = [(ConfigResource::new(ResourceType::Topic, topic), changes)].into();
    Ok(admin
        .incremental_alter_configs(&changes, Effect::Apply)
        .await?
        .into_values()
        .collect::<Result<(), _>>()?)
}
