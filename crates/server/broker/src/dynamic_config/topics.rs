//! The effective settings of topics. A topic's own settings override those of the cluster, which override the node's file.

use std::sync::Arc;

use config::{INTERNAL_TOPICS, TopicConfig, TopicLayers};
use metadata::{ConfigResource, MetadataImage};
use types::{Mutex, Offset, REMOTE_LOG_METADATA_TOPIC, SortedMap};

use super::DynamicConfig;
use crate::coordinators::durability;

/// Cached settings that many topics share.
#[derive(Debug, Default)]
pub(super) struct TopicDefaults {
    cached: Mutex<Option<Cached>>,
    /// Whether coordinators flush before they reply, and the offset of the metadata that says so.
    flushes_coordinators: Mutex<Option<(Offset, bool)>>,
}

/// The settings of topics without settings of their own, and the dynamic settings from which they were resolved.
#[derive(Debug)]
struct Cached {
    dynamic_default: SortedMap<String, String>,
    dynamic_broker: SortedMap<String, String>,
    config: Arc<TopicConfig>,
}

impl DynamicConfig {
    /// The settings of one topic. Topics without settings of their own share one value.
    pub(crate) fn topic(&self, image: &MetadataImage, topic: &str) -> Arc<TopicConfig> {
        let overrides = image.configs.of(&ConfigResource::topic(topic));
        let config = match overrides.is_empty() && !INTERNAL_TOPICS.contains(&topic) {
            true => self.topic_default(image),
            false => Arc::new(self.topic_layers(image).resolve_topic(topic, overrides)),
        };
        // Local segments are deleted because of what the ledger says: it must not forget that after a power failure.
        let is_flushed = topic == REMOTE_LOG_METADATA_TOPIC
            || durability::COORDINATOR_TOPICS.contains(&topic) && self.flushes_coordinators(image);
        let flushed = if is_flushed { durability::flushed(image, topic, &config) } else { None };
        flushed.map_or(config, Arc::new)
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
                let config = Arc::new(layers.resolve(&SortedMap::new()));
                *cached = Some(Cached {
                    dynamic_default: layers.dynamic_default.clone(),
                    dynamic_broker: layers.dynamic_broker.clone(),
                    config: config.clone(),
                });
                config
            }
        }
    }

    /// [`durability::is_asked_for`], evaluated once for all partitions of a start.
    fn flushes_coordinators(&self, image: &MetadataImage) -> bool {
        let cached = &self.topic_defaults.flushes_coordinators;
        let mut cached = cached.lock();
        let offset = image.provenance.offset;
        match *cached {
            Some((of, is_asked_for)) if of == offset => is_asked_for,
            _ => cached.insert((offset, durability::is_asked_for(image))).1,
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
