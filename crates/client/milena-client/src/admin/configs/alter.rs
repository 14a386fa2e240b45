//! IncrementalAlterConfigs (KIP-339): changes single configs and leaves the others as they are.

use std::collections::BTreeMap;

use protocol::messages::incremental_alter_configs_request::{
    AlterConfigsResource, AlterableConfig, IncrementalAlterConfigsRequest,
};

use super::{ConfigResource, ResourceType};
use crate::admin::ask::Target;
use crate::admin::concurrently::{concurrently, each};
use crate::admin::{Admin, Effect, Outcomes, outcome};
use crate::error::ClientError;

/// The change of a config.
///
/// Example: [`Admin::incremental_alter_configs`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ConfigOperation {
    /// Sets this value.
    Set(String),
    /// Removes the value, so that the default applies again.
    Delete,
    /// Adds these comma-separated values to a config that is a list.
    Append(String),
    /// Removes these comma-separated values from a config that is a list.
    Subtract(String),
}

/// A change of one config.
///
/// Example: [`Admin::incremental_alter_configs`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ConfigChange {
    /// The name of the config, such as `retention.ms`.
    pub name: String,
    /// The change.
    pub operation: ConfigOperation,
}

impl Admin {
    /// Changes single configs and leaves the others as they are. For each resource, either all changes are made
    /// or none.
    ///
    /// ```
    /// use std::collections::BTreeMap;
    /// use milena_client::admin::{Admin, ConfigChange, ConfigOperation, ConfigResource, Effect, ResourceType};
    ///
    /// #[tokio::main]
    /// async fn main() -> Result<(), Box<dyn std::error::Error>> {
    ///     let servers = "localhost:9092";
    ///     # let node = embedded::Milena::builder().start()?;
    ///     # let servers = node.bootstrap();
    ///     # node.client("setup").topic("orders", milena_client::AutoCreate::Allowed).await?;
    ///     let admin = Admin::builder(servers).build()?;
    ///     let operation = ConfigOperation::Set("86400000".to_owned());
    ///     let change = ConfigChange { name: "retention.ms".to_owned(), operation };
    ///     let changes = BTreeMap::from([(ConfigResource::new(ResourceType::Topic, "orders"), vec![change])]);
    ///     for (resource, altered) in admin.incremental_alter_configs(&changes, Effect::Apply).await? {
    ///         println!("{resource}: {altered:?}");
    ///     }
    ///     Ok(())
    /// }
    /// ```
    ///
    /// # Errors
    /// If no broker answers. For a resource: INVALID_CONFIG, INVALID_REQUEST, UNKNOWN_TOPIC_OR_PARTITION, and
    /// others.
    #[io::boxed]
    pub async fn incremental_alter_configs(
        &self,
        changes: &BTreeMap<ConfigResource, Vec<ConfigChange>>,
        effect: Effect,
    ) -> Result<Outcomes<ConfigResource, ()>, ClientError> {
        let asking = self.one_of(changes.len());
        let altered = changes.iter().map(async |(resource, changes)| {
            (resource.clone(), asking.alter_config(resource, changes, effect).await)
        });
        each(concurrently(altered).await)
    }

    #[io::boxed]
    async fn alter_config(
        &self,
        resource: &ConfigResource,
        changes: &[ConfigChange],
        effect: Effect,
    ) -> Result<Result<(), ClientError>, ClientError> {
        let request = IncrementalAlterConfigsRequest {
            resources: vec![AlterConfigsResource {
                resource_type: resource.resource_type.number(),
                resource_name: resource.name.clone(),
                configs: changes.iter().map(alterable).collect(),
                ..AlterConfigsResource::default()
            }],
            validate_only: effect.is_validate_only(),
            ..IncrementalAlterConfigsRequest::default()
        };
        let whom = match resource.resource_type {
            // Controllers do not forward, and only the active one writes (KIP-919).
            ResourceType::Broker if self.client.config().asks_controllers => Target::Any,
            _ => resource.whom(),
        };
        let answer =
            self.ask(whom, &request, |answer| answer.responses.first().map_or(0, |it| it.error_code)).await?;
        let result = answer.responses.into_iter().next().ok_or_else(|| {
            ClientError::malformed("IncrementalAlterConfigs", format!("no response for {resource}"))
        })?;
        Ok(outcome(&resource.to_string(), result.error_code, result.error_message, "ALTER_CONFIGS"))
    }
}

fn alterable(change: &ConfigChange) -> AlterableConfig {
    let (config_operation, value) = match &change.operation {
        ConfigOperation::Set(value) => (0, Some(value.clone())),
        ConfigOperation::Delete => (1, None),
        ConfigOperation::Append(values) => (2, Some(values.clone())),
        ConfigOperation::Subtract(values) => (3, Some(values.clone())),
    };
    AlterableConfig { name: change.name.clone(), config_operation, value, ..AlterableConfig::default() }
}
