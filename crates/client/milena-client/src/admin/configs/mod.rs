//! Configs of topics, brokers, broker loggers, client metrics subscriptions and groups.

mod alter;
mod describe;
mod list;

use std::fmt;

use types::NodeId;

use super::ask::Target;
use crate::error_subject::ErrorSubject;

pub use alter::{ConfigChange, ConfigOperation};
pub use describe::{ConfigEntry, ConfigSource, ConfigSynonym};

/// The type of a resource that has configs.
///
/// Example: [`Admin::describe_configs`](crate::admin::Admin::describe_configs).
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
#[repr(i8)]
pub enum ResourceType {
    /// A topic. The resource name is the topic name.
    Topic = 2,
    /// A broker. The resource name is its id; an empty name means the dynamic defaults of all brokers.
    Broker = 4,
    /// The log levels of a broker (KIP-412). The resource name is the broker id.
    BrokerLogger = 8,
    /// A subscription to client metrics (KIP-714).
    ClientMetrics = 16,
    /// A group. The resource name is the group id.
    Group = 32,
}

impl ResourceType {
    /// All types.
    pub const ALL: [Self; 5] =
        [Self::Topic, Self::Broker, Self::BrokerLogger, Self::ClientMetrics, Self::Group];

    /// The number in the wire protocol.
    pub const fn number(self) -> i8 {
        self as i8
    }

    /// The type with this number in the wire protocol; `None` if it is unknown.
    pub fn of(number: i8) -> Option<Self> {
        Self::ALL.into_iter().find(|known| known.number() == number)
    }

    /// The name that Kafka's tools use, such as `broker-logger`.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Topic => "topic",
            Self::Broker => "broker",
            Self::BrokerLogger => "broker-logger",
            Self::ClientMetrics => "client-metrics",
            Self::Group => "group",
        }
    }
}

/// A resource that has configs: a type and a name.
///
/// Example: [`Admin::describe_configs`](crate::admin::Admin::describe_configs).
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct ConfigResource {
    /// The type.
    pub resource_type: ResourceType,
    /// The name; its meaning depends on the type.
    pub name: String,
}

impl ConfigResource {
    /// Returns the resource with this type and name.
    pub fn new(resource_type: ResourceType, name: impl Into<String>) -> Self {
        Self { resource_type, name: name.into() }
    }

    /// The broker to send requests to: for the configs of one broker that broker, otherwise any.
    fn whom(&self) -> Target {
        match (self.resource_type, self.name.parse()) {
            (ResourceType::Broker | ResourceType::BrokerLogger, Ok(node)) => Target::Node(NodeId(node)),
            _ => Target::Any,
        }
    }
}

/// The form for error messages.
impl fmt::Display for ConfigResource {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match (self.resource_type, self.name.as_str()) {
            (_, "") => write!(f, "{}", self.resource_type.name()),
            (ResourceType::Topic, name) => ErrorSubject::Topic(name).fmt(f),
            (ResourceType::Group, id) => ErrorSubject::Group(id).fmt(f),
            (_, name) => write!(f, "{} {name}", self.resource_type.name()),
        }
    }
}
