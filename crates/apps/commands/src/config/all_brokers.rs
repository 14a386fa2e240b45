//! The settings that all brokers share. A broker's own dynamic value takes precedence over them.

use client::ClientError;
use client::admin::{
    Admin, ConfigChange, ConfigEntry, ConfigResource, ConfigSource, FencedBrokers, ResourceType,
};
use config::DynamicKey;
use operations::caller::Caller;
use terminal::failure::Failure;
use types::ErrorCode;

/// A broker's id, and its settings.
type OfBroker = (String, Result<Vec<ConfigEntry>, ClientError>);

pub(super) fn is_all(resource: &ConfigResource) -> bool {
    resource.resource_type == ResourceType::Broker && resource.name.is_empty()
}

/// The keys that can be set for all brokers, but are not among `set`. Each comes with whether the brokers agree on its value.
pub(super) async fn unset_entries(
    admin: &Admin,
    set: &[ConfigEntry],
) -> Result<Vec<(ConfigEntry, bool)>, Failure> {
    let brokers = of_each_broker(admin).await?.into_iter().map(|(_, entries)| entries);
    let brokers = brokers.collect::<Result<Vec<_>, _>>()?;
    let is_wanted = |entry: &&ConfigEntry| {
        !entry.is_read_only
            && DynamicKey::find(&entry.name).is_none_or(|key| !key.is_per_broker)
            && set.iter().all(|it| it.name != entry.name)
    };
    let is_uniform = |entry: &ConfigEntry| {
        brokers.iter().all(|all| all.iter().any(|it| it.name == entry.name && it.value == entry.value))
    };
    let first = brokers.iter().take(1).flatten();
    Ok(first.filter(is_wanted).map(|entry| (entry.clone(), is_uniform(entry))).collect())
}

/// Warns of the brokers that a change for all brokers does not affect. A user who may not read their settings gets no warning.
pub(super) async fn warn_of_own_values(admin: &Admin, caller: &Caller<'_>, changes: &[ConfigChange]) {
    for (id, entries) in of_each_broker(admin).await.unwrap_or_default() {
        let entries = entries.unwrap_or_else(|error| {
            if error.code() != Some(ErrorCode::ClusterAuthorizationFailed) {
                caller
                    .warn(format!("broker {id} may have values of its own, which take precedence: {error}"));
            }
            Vec::new()
        });
        let is_changed = |entry: &&ConfigEntry| changes.iter().any(|change| change.name == entry.name);
        for ConfigEntry { name, .. } in
            entries.iter().filter(is_changed).filter(|it| it.source == ConfigSource::DynamicBroker)
        {
            caller.warn(format!(
                "broker {id} keeps its own value of {name}; milena config unset broker {id} {name} removes it"
            ));
        }
    }
}

#[io::boxed]
async fn of_each_broker(admin: &Admin) -> Result<Vec<OfBroker>, Failure> {
    let nodes = admin.describe_cluster(FencedBrokers::Excluded).await?.nodes;
    let resources = Vec::from_iter(
        nodes.iter().map(|node| ConfigResource::new(ResourceType::Broker, node.id.to_string())),
    );
    let described = admin.describe_configs(&resources).await?;
    Ok(described.into_iter().map(|(resource, entries)| (resource.name, entries)).collect())
}
