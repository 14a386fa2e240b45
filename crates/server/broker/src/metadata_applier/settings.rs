//! Applies the dynamic settings in the metadata: to this broker, and to topics.

use config::{BrokerLayers, DecidedElsewhere, NodeConfig, Roles};
use metadata::{ConfigResource, ConfigResourceType, MetadataImage, TopicImage};
use types::TopicIdPartition;

use crate::Broker;

/// Applies changed settings. A change of the brokers' settings affects every topic.
pub(super) fn apply(broker: &Broker, before: &MetadataImage, image: &MetadataImage) {
    apply_to_clients(broker, before, image);
    let changed: Vec<&ConfigResource> = image.configs.changed_since(&before.configs).collect();
    let own = ConfigResource::broker(broker.config().node_id());
    if changed.iter().any(|resource| **resource == own || **resource == ConfigResource::broker_defaults()) {
        apply_to_node(broker, image);
        image.topics.iter().for_each(|topic| give_settings(broker, image, topic));
        return;
    }
    let topics = changed.iter().filter(|resource| resource.resource_type == ConfigResourceType::Topic);
    for topic in topics.filter_map(|resource| image.topics.by_name(&resource.name)) {
        give_settings(broker, image, topic);
    }
}

/// Tells partitions that they are mirrors now, or no longer. They must know that before the leader epoch that comes with the change.
pub(super) fn apply_origins(broker: &Broker, before: &MetadataImage, image: &MetadataImage) {
    for topic in image.links.changed_since(&before.links).filter_map(|id| image.topics.by_id(id)) {
        give_settings(broker, image, topic);
    }
}

/// Applies quotas, the limits of teams, and the subscriptions to clients' metrics.
pub(super) fn apply_to_clients(broker: &Broker, before: &MetadataImage, image: &MetadataImage) {
    broker.client_quotas().apply(&before.client_quotas, &image.client_quotas);
    broker.team_limits().apply(image);
    broker.client_telemetry().apply(&before.configs, &image.configs);
}

/// Applies the settings of this broker. Settings that contradict each other can only come from metadata that other programs have
/// written; they are logged, and the previous settings remain.
pub(super) fn apply_to_node(broker: &Broker, image: &MetadataImage) {
    let layers = broker.config().node_layers(image);
    broker.partitions().log_dirs().set_cordoned(&layers.cordoned_log_dirs());
    let config = match NodeConfig::from_properties(layers.checked_together(), "localhost") {
        Ok((config, _)) => config,
        Err(error) => {
            tracing::error!(code = "dynamic-settings", %error, "dynamic settings of this broker are not applied: they contradict each other");
            return;
        }
    };
    if broker.config().node().borrow().is_none() {
        report_decided_elsewhere(&layers, config.roles);
    }
    let dirs = broker.partitions().log_dirs();
    dirs.set_producer_id_expiration_ms(config.producers.producer_id_expiration_ms.into());
    dirs.set_transaction_verification(config.transactions.transaction_partition_verification_enable);
    broker.replica_fetchers().fetchers().spread(config.replication.num_replica_fetchers);
    broker.replica_fetchers().quotas().set_rates(layers.replication_rates());
    if broker.config().set_node(config) {
        for (key, reason) in layers.without_effect() {
            tracing::warn!(key, reason, "a dynamic setting is kept and described, and has no effect");
        }
    }
}

/// Names the settings in the file of this broker that do not count, and what to do about them.
fn report_decided_elsewhere(layers: &BrokerLayers<'_>, roles: Roles) {
    for DecidedElsewhere { key, written, of_cluster } in layers.decided_elsewhere(roles) {
        match of_cluster {
            Some(of_cluster) => {
                let help = format!("milena config set broker all {key}={written}");
                tracing::warn!(
                    key,
                    written,
                    of_cluster,
                    help,
                    "all brokers share this setting: the file has no effect"
                );
            }
            None => {
                tracing::info!(key, written, "this setting has an effect only in the files of controllers")
            }
        }
    }
}

fn give_settings(broker: &Broker, image: &MetadataImage, topic: &TopicImage) {
    let config = broker.config().topic(image, &topic.name);
    for index in topic.partitions.keys() {
        let id = TopicIdPartition { topic_id: topic.id, partition: *index };
        if let Some(partition) = broker.partitions().get(&id) {
            let progress = partition.apply_config(config.clone());
            broker.partitions().listeners().after_replication(&partition, progress);
        }
    }
}
