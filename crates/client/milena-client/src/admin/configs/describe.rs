//! DescribeConfigs.

use std::collections::BTreeMap;

use protocol::messages::describe_configs_request::{DescribeConfigsRequest, DescribeConfigsResource};
use protocol::messages::describe_configs_response::DescribeConfigsResourceResult;

use super::{ConfigResource, ResourceType};
use crate::admin::ask::Target;
use crate::admin::concurrently::{concurrently, each};
use crate::admin::{Admin, Outcomes, outcome};
use crate::error::ClientError;

/// The source of a config's value.
///
/// Example: [`Admin::describe_configs`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[allow(missing_docs, reason = "the names are Kafka's own")]
pub enum ConfigSource {
    DynamicTopic,
    DynamicBroker,
    DynamicDefaultBroker,
    StaticBroker,
    Default,
    DynamicBrokerLogger,
    ClientMetrics,
    Group,
    /// A source that this version of the client does not know.
    Other(i8),
}

impl ConfigSource {
    fn of(number: i8) -> Self {
        match number {
            1 => Self::DynamicTopic,
            2 => Self::DynamicBroker,
            3 => Self::DynamicDefaultBroker,
            4 => Self::StaticBroker,
            5 => Self::Default,
            6 => Self::DynamicBrokerLogger,
            7 => Self::ClientMetrics,
            8 => Self::Group,
            other => Self::Other(other),
        }
    }

    /// A short name for output, such as `topic` or `default`. `start` means that the node got the value when
    /// it started: from its file, the environment or the command line, which the protocol does not
    /// distinguish.
    pub const fn name(self) -> &'static str {
        match self {
            Self::DynamicTopic => "topic",
            Self::DynamicBroker => "broker",
            Self::DynamicDefaultBroker => "all brokers",
            Self::StaticBroker => "start",
            Self::Default => "default",
            Self::DynamicBrokerLogger => "logger",
            Self::ClientMetrics => "client metrics",
            Self::Group => "group",
            Self::Other(_) => "unknown",
        }
    }

    /// Whether the value was set at runtime, and not when the node started.
    pub const fn is_dynamic(self) -> bool {
        !matches!(self, Self::StaticBroker | Self::Default)
    }
}

/// A config and its value.
///
/// Example: [`Admin::describe_configs`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ConfigEntry {
    /// The name, such as `retention.ms`.
    pub name: String,
    /// The value; `None` if the config is sensitive or has no value.
    pub value: Option<String>,
    /// The source of the value.
    pub source: ConfigSource,
    /// Whether the config cannot be changed at runtime.
    pub is_read_only: bool,
    /// Whether the config is sensitive, such as a password. Brokers never return its value.
    pub is_sensitive: bool,
    /// All sources that have a value for this config. The first one has precedence.
    pub synonyms: Vec<ConfigSynonym>,
    /// A description of the config, if the broker returns one.
    pub documentation: Option<String>,
}

/// A value for a config from one source.
///
/// Example: [`Admin::describe_configs`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ConfigSynonym {
    /// The name of the config in this source: for `retention.ms` of a topic, for example, `log.retention.ms`
    /// of the broker.
    pub name: String,
    /// The value in this source.
    pub value: Option<String>,
    /// The source.
    pub source: ConfigSource,
}

impl Admin {
    /// Returns all configs of these resources. Configs of a broker come from that broker. All requests are
    /// sent at the same time.
    ///
    /// ```
    /// use milena_client::admin::{Admin, ConfigResource, ResourceType};
    ///
    /// #[tokio::main]
    /// async fn main() -> Result<(), Box<dyn std::error::Error>> {
    ///     let servers = "localhost:9092";
    ///     # let node = embedded::Milena::builder().start()?;
    ///     # let servers = node.bootstrap();
    ///     # node.client("setup").topic("orders", milena_client::AutoCreate::Allowed).await?;
    ///     let admin = Admin::builder(servers).build()?;
    ///     let orders = ConfigResource::new(ResourceType::Topic, "orders");
    ///     for (resource, described) in admin.describe_configs(&[orders]).await? {
    ///         for config in described? {
    ///             println!("{resource}: {}={:?}, from {}", config.name, config.value, config.source.name());
    ///         }
    ///     }
    ///     Ok(())
    /// }
    /// ```
    ///
    /// # Errors
    /// If no broker answers. For a resource: the error of the broker, such as UNKNOWN_TOPIC_OR_PARTITION.
    #[io::boxed]
    pub async fn describe_configs(
        &self,
        resources: &[ConfigResource],
    ) -> Result<Outcomes<ConfigResource, Vec<ConfigEntry>>, ClientError> {
        let asking = self.one_of(resources.len());
        let described = (resources.iter()).map(async |it| (it.clone(), asking.describe_config(it).await));
        each(concurrently(described).await)
    }

    #[io::boxed]
    async fn describe_config(
        &self,
        resource: &ConfigResource,
    ) -> Result<Result<Vec<ConfigEntry>, ClientError>, ClientError> {
        let request = DescribeConfigsRequest {
            resources: vec![DescribeConfigsResource {
                resource_type: resource.resource_type.number(),
                resource_name: resource.name.clone(),
                configuration_keys: None,
                ..DescribeConfigsResource::default()
            }],
            include_synonyms: true,
            include_documentation: true,
            ..DescribeConfigsRequest::default()
        };
        let answer = self.ask(resource.whom(), &request, |_| 0).await?;
        let result = answer.results.into_iter().next().ok_or_else(|| {
            ClientError::malformed("DescribeConfigs", format!("no response for {resource}"))
        })?;
        Ok(outcome(&resource.to_string(), result.error_code, result.error_message, "DESCRIBE_CONFIGS")
            .map(|()| result.configs.into_iter().map(ConfigEntry::from).collect()))
    }

    /// Returns the value of one config for each of these topics, with a single request. Topics that do not
    /// exist are omitted.
    ///
    /// # Errors
    /// If no broker answers.
    #[io::boxed]
    pub async fn topic_config_values(
        &self,
        topics: &[String],
        key: &str,
    ) -> Result<BTreeMap<String, String>, ClientError> {
        let resources = topics.iter().map(|topic| DescribeConfigsResource {
            resource_type: ResourceType::Topic.number(),
            resource_name: topic.clone(),
            configuration_keys: Some(vec![key.to_owned()]),
            ..DescribeConfigsResource::default()
        });
        let request =
            DescribeConfigsRequest { resources: resources.collect(), ..DescribeConfigsRequest::default() };
        let answer = self.ask(Target::Any, &request, |_| 0).await?;
        let values = answer.results.into_iter().filter_map(|result| {
            let entry = result.configs.into_iter().find(|entry| entry.name == key)?;
            Some((result.resource_name, entry.value?))
        });
        Ok(values.collect())
    }
}

impl From<DescribeConfigsResourceResult> for ConfigEntry {
    fn from(entry: DescribeConfigsResourceResult) -> Self {
        let synonyms = entry.synonyms.into_iter().map(|synonym| ConfigSynonym {
            name: synonym.name,
            value: synonym.value,
            source: ConfigSource::of(synonym.source),
        });
        Self {
            name: entry.name,
            value: entry.value,
            source: ConfigSource::of(entry.config_source),
            is_read_only: entry.read_only,
            is_sensitive: entry.is_sensitive,
            synonyms: synonyms.collect(),
            documentation: entry.documentation,
        }
    }
}
