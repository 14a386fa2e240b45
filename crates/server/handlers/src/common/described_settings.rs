//! The settings that DescribeConfigs returns: of topics, groups, subscriptions to clients' metrics and the node itself.

use config::{BrokerLayers, ClientMetricsKey, DescribedConfig, Properties, TopicLayers};
use metadata::{ConfigResource, ConfigResourceType, MetadataImage};
use types::NodeId;

/// The sources of the settings that a node can describe.
pub(crate) struct DescribedSettings<'a> {
    /// The node.
    pub(crate) node_id: NodeId,
    /// Its properties file.
    pub(crate) properties: &'a Properties,
    /// What is dynamic.
    pub(crate) image: &'a MetadataImage,
    /// Its loggers and their levels.
    pub(crate) loggers: &'a dyn Fn() -> Vec<DescribedConfig>,
}

impl DescribedSettings<'_> {
    /// The settings of a topic with these keys, or all if `keys` is empty; `None` for a topic that does not exist.
    pub(crate) fn of_topic(&self, topic: &str, keys: &[String]) -> Option<Vec<DescribedConfig>> {
        self.image.topics.by_name(topic)?;
        let BrokerLayers { properties, dynamic_default, dynamic_broker } = self.layers();
        let layers = TopicLayers { properties, dynamic_default, dynamic_broker };
        let entries = layers.entries_named(keys, self.image.configs.of(&ConfigResource::topic(topic)));
        Some(entries.into_iter().map(DescribedConfig::from).collect())
    }

    /// Every setting of a group, by name, whether the group has members or not.
    pub(crate) fn of_group(&self, group: &str) -> Vec<DescribedConfig> {
        let resource = ConfigResource { resource_type: ConfigResourceType::Group, name: group.to_owned() };
        self.layers().group_entries(self.image.configs.of(&resource))
    }

    /// Every setting of a subscription to clients' metrics, by name, whether anything was set or not.
    pub(crate) fn of_client_metrics(&self, name: &str) -> Vec<DescribedConfig> {
        let resource =
            ConfigResource { resource_type: ConfigResourceType::ClientMetrics, name: name.to_owned() };
        ClientMetricsKey::entries(self.image.configs.of(&resource))
    }

    /// Every setting of this node, by name.
    pub(crate) fn of_this_node(&self) -> Vec<DescribedConfig> {
        self.layers().entries()
    }

    /// The dynamic settings for all brokers, by name.
    pub(crate) fn of_all_brokers(&self) -> Vec<DescribedConfig> {
        self.layers().default_entries()
    }

    fn layers(&self) -> BrokerLayers<'_> {
        BrokerLayers {
            properties: self.properties,
            dynamic_default: self.image.configs.of(&ConfigResource::broker_defaults()),
            dynamic_broker: self.image.configs.of(&ConfigResource::broker(self.node_id)),
        }
    }
}
