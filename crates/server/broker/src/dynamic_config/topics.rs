//! The effective settings of topics. A topic's own settings override those of the cluster, which override the node's file.

use std::collections::BTreeMap;
use std::sync::Arc;

use config::{Extent, INTERNAL_TOPICS, Origin, TopicConfig, TopicLayers};
use metadata::{ConfigResource, MetadataImage};
use protocol::link_codes::LinkState;
use protocol::private_messages::mirror_record::MirrorRecord;
use types::{LeaderEpoch, Mutex, REMOTE_LOG_METADATA_TOPIC};

use super::DynamicConfig;

/// Cached settings that many topics share.
#[derive(Debug, Default)]
pub(super) struct TopicDefaults {
    cached: Mutex<Option<Cached>>,
}

/// The settings of topics without settings of their own, and the dynamic settings from which they were resolved.
#[derive(Debug)]
struct Cached {
    dynamic_default: BTreeMap<String, String>,
    dynamic_broker: BTreeMap<String, String>,
    config: Arc<TopicConfig>,
}

impl DynamicConfig {
    /// The settings of one topic. Topics without settings of their own share one value.
    pub fn topic(&self, image: &MetadataImage, topic: &str) -> Arc<TopicConfig> {
        let overrides = image.configs.of(&ConfigResource::topic(topic));
        let config = match overrides.is_empty() && !INTERNAL_TOPICS.contains(&topic) {
            true => self.topic_default(image),
            false => Arc::new(self.topic_layers(image).resolve_topic(topic, overrides)),
        };
        // Local segments are deleted because of what the ledger says: it must not forget that after a power failure.
        let config = match topic == REMOTE_LOG_METADATA_TOPIC && !overrides.contains_key("flush.messages") {
            true => Arc::new(TopicConfig { flush_messages: 1, ..TopicConfig::clone(&config) }),
            false => config,
        };
        match image.topics.id_of(topic).and_then(|id| image.links.mirror(id)) {
            Some(mirror) => Arc::new(of_mirror(mirror, &config)),
            None => config,
        }
    }

    /// The settings of topics without settings of their own.
    pub(crate) fn topic_default(&self, image: &MetadataImage) -> Arc<TopicConfig> {
        let layers = self.topic_layers(image);
        let mut cached = self.topic_defaults.cached.lock();
        match &*cached {
            Some(cached)
                if cached.dynamic_default == *layers.dynamic_default
                    && cached.dynamic_broker == *layers.dynamic_broker =>
            {
                cached.config.clone()
            }
            _ => {
                let config = Arc::new(layers.resolve(&BTreeMap::new()));
                *cached = Some(Cached {
                    dynamic_default: layers.dynamic_default.clone(),
                    dynamic_broker: layers.dynamic_broker.clone(),
                    config: config.clone(),
                });
                config
            }
        }
    }

    fn topic_layers<'a>(&'a self, image: &'a MetadataImage) -> TopicLayers<'a> {
        TopicLayers {
            properties: &self.properties,
            dynamic_default: image.configs.of(&ConfigResource::broker_defaults()),
            dynamic_broker: image.configs.of(&ConfigResource::broker(self.node_id)),
        }
    }
}

/// A mirror deletes only what its source has deleted, so it keeps its records when the source is lost.
fn of_mirror(mirror: &MirrorRecord, config: &TopicConfig) -> TopicConfig {
    let origin = match LinkState::of(mirror.state) {
        LinkState::Stopped => {
            return TopicConfig { origin: Origin::OwnSince(LeaderEpoch(mirror.own_epoch)), ..config.clone() };
        }
        LinkState::Stopping => Origin::Stopping,
        _ => Origin::Mirror,
    };
    let Extent { bytes: local_retention_bytes, ms: local_retention_ms } = config.local_retention();
    TopicConfig {
        origin,
        retention_ms: -1,
        retention_bytes: -1,
        local_retention_bytes,
        local_retention_ms,
        ..config.clone()
    }
}
