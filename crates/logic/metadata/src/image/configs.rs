//! Dynamic settings of brokers, topics and other resources.

use std::collections::BTreeMap;
use std::sync::Arc;

use protocol::records::config_record::ConfigRecord;

use crate::MetadataRecord;
use crate::chunked_map::ChunkedMap;

/// The type of a resource with settings.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
#[allow(missing_docs, reason = "the names are Kafka's own")]
pub enum ConfigResourceType {
    Topic,
    Broker,
    BrokerLogger,
    ClientMetrics,
    Group,
    /// A number without a known meaning; kept so that a snapshot equals the log.
    Other(i8),
}

impl ConfigResourceType {
    /// The type with this number on the wire and in the log.
    pub const fn from_id(id: i8) -> Self {
        match id {
            2 => Self::Topic,
            4 => Self::Broker,
            8 => Self::BrokerLogger,
            16 => Self::ClientMetrics,
            32 => Self::Group,
            other => Self::Other(other),
        }
    }

    /// Its number on the wire and in the log.
    pub const fn id(self) -> i8 {
        match self {
            Self::Topic => 2,
            Self::Broker => 4,
            Self::BrokerLogger => 8,
            Self::ClientMetrics => 16,
            Self::Group => 32,
            Self::Other(id) => id,
        }
    }
}

/// A resource with settings.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct ConfigResource {
    /// Its type.
    pub resource_type: ConfigResourceType,
    /// Its name; for brokers the id, empty for the defaults of all brokers.
    pub name: String,
}

impl ConfigResource {
    /// A topic.
    pub fn topic(name: impl Into<String>) -> Self {
        Self { resource_type: ConfigResourceType::Topic, name: name.into() }
    }

    /// One broker.
    pub fn broker(id: types::NodeId) -> Self {
        Self { resource_type: ConfigResourceType::Broker, name: id.to_string() }
    }

    /// The defaults of all brokers.
    pub fn broker_defaults() -> Self {
        Self { resource_type: ConfigResourceType::Broker, name: String::new() }
    }
}

type Settings = BTreeMap<String, String>;

static NO_SETTINGS: Settings = Settings::new();

/// The settings of every resource that has any. Values are stored as they were set, without checks.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ConfigsImage {
    resources: ChunkedMap<ConfigResource, Arc<Settings>>,
}

impl ConfigsImage {
    /// The settings of a resource by key; empty if it has none.
    pub fn of(&self, resource: &ConfigResource) -> &BTreeMap<String, String> {
        self.resources.get(resource).map_or(&NO_SETTINGS, Arc::as_ref)
    }

    /// Every resource that has settings.
    pub fn iter(&self) -> impl Iterator<Item = (&ConfigResource, &BTreeMap<String, String>)> {
        self.resources.iter().map(|(resource, settings)| (resource, settings.as_ref()))
    }

    /// Whether a resource of this type has settings.
    pub fn has_any(&self, resource_type: ConfigResourceType) -> bool {
        let first = ConfigResource { resource_type, name: String::new() };
        self.resources
            .iter_from(&first)
            .next()
            .is_some_and(|(resource, _)| resource.resource_type == resource_type)
    }

    /// The resources whose settings are not the same as in `before`.
    pub fn changed_since<'a>(&'a self, before: &'a Self) -> impl Iterator<Item = &'a ConfigResource> {
        self.resources.changes_since(&before.resources).map(|(resource, _)| resource)
    }

    pub(super) fn set(&mut self, record: &ConfigRecord) {
        let resource = ConfigResource {
            resource_type: ConfigResourceType::from_id(record.resource_type),
            name: record.resource_name.clone(),
        };
        match (&record.value, self.resources.get_mut(&resource)) {
            (Some(value), Some(settings)) => {
                Arc::make_mut(settings).insert(record.name.clone(), value.clone());
            }
            (Some(value), None) => {
                let settings = Settings::from([(record.name.clone(), value.clone())]);
                self.resources.insert(resource, Arc::new(settings));
            }
            (None, Some(settings)) => {
                Arc::make_mut(settings).remove(&record.name);
                if settings.is_empty() {
                    self.resources.remove(&resource);
                }
            }
            (None, None) => {}
        }
    }

    pub(super) fn remove_topic(&mut self, name: &str) {
        self.resources.remove(&ConfigResource::topic(name));
    }

    pub(super) fn records(&self) -> impl Iterator<Item = MetadataRecord> {
        self.iter().flat_map(|(resource, settings)| {
            settings.iter().map(|(name, value)| {
                ConfigRecord {
                    resource_type: resource.resource_type.id(),
                    resource_name: resource.name.clone(),
                    name: name.clone(),
                    value: Some(value.clone()),
                    ..Default::default()
                }
                .into()
            })
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_type_is_there_while_one_of_its_resources_has_settings() {
        let mut configs = ConfigsImage::default();
        let mut set = |resource_type: ConfigResourceType, value: Option<&str>| {
            configs.set(&ConfigRecord {
                resource_type: resource_type.id(),
                resource_name: "some".to_owned(),
                name: "metrics".to_owned(),
                value: value.map(str::to_owned),
                ..Default::default()
            });
            configs.has_any(ConfigResourceType::ClientMetrics)
        };
        assert!(!set(ConfigResourceType::Topic, Some("1")));
        assert!(!set(ConfigResourceType::Group, Some("1")));
        assert!(set(ConfigResourceType::ClientMetrics, Some("*")));
        assert!(!set(ConfigResourceType::ClientMetrics, None));
    }
}
