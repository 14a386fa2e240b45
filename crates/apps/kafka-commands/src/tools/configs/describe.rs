//! `kafka-configs --describe`.

use client::admin::{
    Admin, ConfigEntry, ConfigResource, ConfigSource, FencedBrokers, QuotaFilter, ResourceType,
    ScramMechanism,
};
use types::ErrorCode;

use super::entities::Entities;
use crate::exception::{Exception, Outcome};
use crate::print::{joined, or};
use crate::syntax::Options;
use crate::topic_filter::{self, Internal};
use crate::{connect, java, say};

pub(super) async fn describe(admin: &Admin, options: &Options, entities: &Entities<'_>) -> Outcome {
    let Some(resource_type) = entities.resource_type() else {
        quotas(admin, entities).await?;
        let has_passwords = entities.types == ["users"] && !entities.names.contains(&"");
        return if has_passwords { passwords(admin, &entities.names).await } else { Ok(()) };
    };
    let (is_whole, singular) = (options.has("all"), entities.singular());
    let names = match entities.names.first().copied() {
        None => existing(admin, resource_type).await?,
        Some(name) => {
            if resource_type == ResourceType::Topic {
                java::check_topic_name(name)?;
            }
            if !is_whole && !existing(admin, resource_type).await?.iter().any(|known| known == name) {
                say!("The {singular} '{name}' doesn't exist and doesn't have dynamic config.");
                return Ok(());
            }
            vec![name.to_owned()]
        }
    };
    let resources: Vec<_> = names.iter().map(|name| ConfigResource::new(resource_type, name)).collect();
    connect::reach(admin, "describeConfigs").await?;
    let mut described = admin.describe_configs(&resources).await?;
    for resource in &resources {
        match resource.name.as_str() {
            "" => say!("Default configs for {} in the cluster are:", entities.types[0]),
            name => say!("{} configs for {singular} {name} are:", if is_whole { "All" } else { "Dynamic" }),
        }
        let mut entries = described.remove(resource).transpose()?.unwrap_or_default();
        entries.retain(|entry| is_whole || entry.source == own_source(resource));
        entries.sort_by(|left, right| left.name.cmp(&right.name));
        entries.iter().for_each(print);
    }
    Ok(())
}

/// The names of all resources of a type.
async fn existing(admin: &Admin, resource_type: ResourceType) -> Outcome<Vec<String>> {
    let with_configs = async || {
        admin.list_config_resources(&[resource_type]).await.map(|all| all.into_iter().map(|it| it.name))
    };
    Ok(match resource_type {
        ResourceType::Topic => {
            topic_filter::listed(admin, Internal::Included).await?.into_iter().map(|it| it.name).collect()
        }
        ResourceType::Broker | ResourceType::BrokerLogger => {
            connect::reach(admin, "listNodes").await?;
            let nodes = admin.describe_cluster(FencedBrokers::Excluded).await?.nodes;
            nodes.iter().map(|node| node.id.to_string()).chain([String::new()]).collect()
        }
        ResourceType::ClientMetrics => {
            connect::reach(admin, "listConfigResources").await?;
            with_configs().await?.collect()
        }
        ResourceType::Group => {
            connect::reach(admin, connect::LIST_GROUPS).await?;
            let mut groups: Vec<String> = admin.list_groups().await?.into_iter().map(|it| it.group).collect();
            match with_configs().await {
                Ok(more) => groups.extend(more),
                Err(error) => match Exception::from(&error).code {
                    Some(ErrorCode::UnsupportedVersion | ErrorCode::ClusterAuthorizationFailed) => {}
                    _ => return Err(error.into()),
                },
            }
            groups.sort();
            groups.dedup();
            groups
        }
    })
}

/// The source of the settings that were changed for this resource.
fn own_source(resource: &ConfigResource) -> ConfigSource {
    match resource.resource_type {
        ResourceType::Topic => ConfigSource::DynamicTopic,
        ResourceType::Broker if resource.name.is_empty() => ConfigSource::DynamicDefaultBroker,
        ResourceType::Broker => ConfigSource::DynamicBroker,
        ResourceType::BrokerLogger => ConfigSource::DynamicBrokerLogger,
        ResourceType::ClientMetrics => ConfigSource::ClientMetrics,
        ResourceType::Group => ConfigSource::Group,
    }
}

fn print(entry: &ConfigEntry) {
    let assigned = |name: &str, value: &Option<String>| format!("{name}={}", or(value.as_ref(), "null"));
    let synonyms =
        entry.synonyms.iter().map(|it| format!("{}:{}", source(it.source), assigned(&it.name, &it.value)));
    say!(
        "  {} sensitive={} synonyms={{{}}}",
        assigned(&entry.name, &entry.value),
        entry.is_sensitive,
        joined(synonyms, ", ")
    );
}

fn source(source: ConfigSource) -> &'static str {
    match source {
        ConfigSource::DynamicTopic => "DYNAMIC_TOPIC_CONFIG",
        ConfigSource::DynamicBroker => "DYNAMIC_BROKER_CONFIG",
        ConfigSource::DynamicDefaultBroker => "DYNAMIC_DEFAULT_BROKER_CONFIG",
        ConfigSource::StaticBroker => "STATIC_BROKER_CONFIG",
        ConfigSource::Default => "DEFAULT_CONFIG",
        ConfigSource::DynamicBrokerLogger => "DYNAMIC_BROKER_LOGGER_CONFIG",
        ConfigSource::ClientMetrics => "DYNAMIC_CLIENT_METRICS_CONFIG",
        ConfigSource::Group => "DYNAMIC_GROUP_CONFIG",
        ConfigSource::Other(_) => "UNKNOWN",
    }
}

async fn quotas(admin: &Admin, entities: &Entities<'_>) -> Outcome {
    let matches = entities.quota_matches()?;
    connect::reach(admin, "describeClientQuotas").await?;
    for (entity, quotas) in admin.describe_quotas(&matches, QuotaFilter::Strict).await? {
        let parts = [("user", "user-principal"), ("client-id", "client-id"), ("ip", "ip")].into_iter();
        let parts = parts.filter_map(|(entity_type, noun)| match entity.get(entity_type)?.as_deref() {
            None | Some("") => Some(format!("the default {noun}")),
            Some(name) => Some(format!("{noun} '{name}'")),
        });
        let quotas = quotas.iter().map(|(key, value)| format!("{key}={}", java::decimal(*value)));
        say!("Quota configs for {} are {}", joined(parts, ", "), joined(quotas, ", "));
    }
    Ok(())
}

async fn passwords(admin: &Admin, users: &[&str]) -> Outcome {
    let users: Vec<String> = users.iter().map(|user| (*user).to_owned()).collect();
    for (user, credentials) in
        admin.describe_scram_credentials(Some(&users[..]).filter(|users| !users.is_empty())).await?
    {
        match credentials {
            Ok(credentials) => {
                let each = credentials
                    .iter()
                    .map(|it| format!("{}=iterations={}", mechanism(it.mechanism), it.iterations));
                say!("SCRAM credential configs for user-principal '{user}' are {}", joined(each, ", "));
            }
            Err(error) if error.code() == Some(ErrorCode::ResourceNotFound) => {}
            Err(error) => {
                let cause = Exception::from(&error);
                say!(
                    "Error retrieving SCRAM credential configs for user-principal '{user}': ExecutionException: {cause}"
                );
            }
        }
    }
    Ok(())
}

pub(super) fn mechanism(mechanism: ScramMechanism) -> &'static str {
    match mechanism {
        ScramMechanism::Sha256 => "SCRAM-SHA-256",
        ScramMechanism::Sha512 => "SCRAM-SHA-512",
        ScramMechanism::Other(_) => "UNKNOWN",
    }
}
