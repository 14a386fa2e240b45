//! Resources with keys, on the command line.

use clap::ValueEnum;
use client::admin::{ConfigResource, ResourceType};
use config::KeyFamily;
use terminal::failure::Failure;

/// Means the defaults of all brokers, in place of a broker's id.
pub(crate) const ALL: &str = "all";

/// Types of resources.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
#[allow(missing_docs, reason = "the names are Kafka's own")]
pub enum ResourceArgument {
    Topic,
    Broker,
    BrokerLogger,
    ClientMetrics,
    Group,
}

impl ResourceArgument {
    pub(crate) fn resource_type(self) -> ResourceType {
        match self {
            Self::Topic => ResourceType::Topic,
            Self::Broker => ResourceType::Broker,
            Self::BrokerLogger => ResourceType::BrokerLogger,
            Self::ClientMetrics => ResourceType::ClientMetrics,
            Self::Group => ResourceType::Group,
        }
    }

    /// The resource with this type and name.
    pub fn named(self, name: &str) -> Result<ConfigResource, Failure> {
        let resource_type = self.resource_type();
        let is_broker = matches!(self, Self::Broker | Self::BrokerLogger);
        match name {
            ALL if self == Self::Broker => Ok(ConfigResource::new(resource_type, "")),
            id if is_broker && id.parse::<u32>().is_err() => Err(Failure::usage(
                "node-id",
                format!(
                    "{id:?} is not a broker: give its id, or {ALL} for the settings that all brokers share"
                ),
            )),
            name => Ok(ConfigResource::new(resource_type, name)),
        }
    }
}

/// The keys of a resource type; `None` for loggers, which may differ between brokers.
pub fn key_family(resource_type: ResourceType) -> Option<KeyFamily> {
    match resource_type {
        ResourceType::Topic => Some(KeyFamily::Topic),
        ResourceType::Broker => Some(KeyFamily::Broker),
        ResourceType::ClientMetrics => Some(KeyFamily::ClientMetrics),
        ResourceType::Group => Some(KeyFamily::Group),
        ResourceType::BrokerLogger => None,
    }
}
