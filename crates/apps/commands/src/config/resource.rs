//! Resources with keys, on the command line.

use std::iter::once;

use clap::ValueEnum;
use client::admin::{Admin, ConfigChange, ConfigEntry, ConfigOperation, ConfigResource, ResourceType};
use config::{KeyFamily, KnownKey, NodeKey};
use terminal::failure::Failure;
use terminal::output::suggest::{nearest, or_nearest};
use terminal::output::{Report, Value, View};
use types::NodeId;

use super::all_brokers;
use crate::arguments::ChangeArguments;
use crate::caller::Caller;
use crate::connect::with_short_timeouts;
use crate::{loss, missing};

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
    pub(super) fn named(self, name: &str) -> Result<ConfigResource, Failure> {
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
pub(crate) fn key_family(resource_type: ResourceType) -> Option<KeyFamily> {
    match resource_type {
        ResourceType::Topic => Some(KeyFamily::Topic),
        ResourceType::Broker => Some(KeyFamily::Broker),
        ResourceType::ClientMetrics => Some(KeyFamily::ClientMetrics),
        ResourceType::Group => Some(KeyFamily::Group),
        ResourceType::BrokerLogger => None,
    }
}

/// A broker answers for itself, so a request to one that does not exist would have to time out.
async fn expect_broker(admin: &Admin, resource: &ConfigResource) -> Result<(), Failure> {
    match (resource.resource_type, resource.name.parse()) {
        (ResourceType::Broker | ResourceType::BrokerLogger, Ok(id)) => {
            missing::expect_broker(admin, NodeId(id)).await
        }
        _ => Ok(()),
    }
}

/// The keys of one resource.
pub(super) async fn entries(admin: &Admin, resource: &ConfigResource) -> Result<Vec<ConfigEntry>, Failure> {
    expect_broker(admin, resource).await?;
    let described = admin.describe_configs(std::slice::from_ref(resource)).await?;
    let (found, failures) = missing::settle(admin, described).await;
    Failure::of_all(failures)?;
    Ok(found.into_iter().flat_map(|(_, entries)| entries).collect())
}

/// The error for a key that is not among the `known` keys of a resource.
pub(super) fn unknown_key<'a>(
    resource: &ConfigResource,
    key: &str,
    known: impl IntoIterator<Item = &'a str>,
) -> Failure {
    let message = format!("{resource} has no key {key}{}", or_nearest(nearest(key, known)));
    Failure::not_found("unknown-key", message)
}

/// Refuses to unset unknown keys: brokers accept them, and a mistyped key would seem to be unset.
pub(crate) async fn refuse_slips(
    admin: &Admin,
    resource: &ConfigResource,
    changes: &[ConfigChange],
) -> Result<(), Failure> {
    let Some(family) = key_family(resource.resource_type) else {
        return refuse_unknown_loggers(admin, resource, changes).await;
    };
    let known: Vec<&str> = KnownKey::all().filter(|key| key.family == family).map(|key| key.name()).collect();
    let is_unknown = |change: &&ConfigChange| {
        change.operation == ConfigOperation::Delete
            && !known.contains(&change.name.as_str())
            && NodeKey::of_listener(&change.name).is_none()
    };
    let unknown: Vec<&ConfigChange> = changes.iter().filter(is_unknown).collect();
    if unknown.is_empty() {
        return Ok(());
    }
    // Other versions of Kafka have other keys.
    let entries = entries(admin, resource).await?;
    match unknown.iter().find(|change| !entries.iter().any(|entry| entry.name == change.name)) {
        Some(slip) => Err(unknown_key(resource, &slip.name, known)),
        None => Ok(()),
    }
}

/// Refuses loggers that a broker does not have. The broker would do this, too, but without a suggestion.
async fn refuse_unknown_loggers(
    admin: &Admin,
    resource: &ConfigResource,
    changes: &[ConfigChange],
) -> Result<(), Failure> {
    let entries = entries(admin, resource).await?;
    let known = || entries.iter().map(|entry| entry.name.as_str());
    match changes.iter().find(|change| !known().any(|name| name == change.name)) {
        Some(slip) => Err(unknown_key(resource, &slip.name, known())),
        None => Ok(()),
    }
}

/// Changes keys of one resource, and reports it.
pub(super) fn alter(
    caller: &Caller<'_>,
    resource: ConfigResource,
    changes: Vec<ConfigChange>,
    arguments: &ChangeArguments,
    participle: &str,
) -> Result<(), Failure> {
    let outcome = arguments.done(participle);
    let subject = resource.to_string();
    let items = changes.iter().map(|change| {
        Value::object([
            ("name", change.name.as_str().into()),
            ("resource", subject.as_str().into()),
            ("outcome", outcome.as_str().into()),
        ])
    });
    let items = items.collect();
    caller.ask(&arguments.ask, async |admin| {
        expect_broker(admin, &resource).await?;
        refuse_slips(admin, &resource, &changes).await?;
        loss::warn_of_settings(admin, caller, std::slice::from_ref(&resource), &changes).await?;
        if all_brokers::is_all(&resource) {
            all_brokers::warn_of_own_values(&with_short_timeouts(admin), caller, &changes).await;
        }
        let is_about_letters = resource.resource_type == ResourceType::Group
            && changes.iter().any(|change| change.name.starts_with("errors.deadletterqueue."));
        let changes = once((resource.clone(), changes)).collect();
        let altered = admin.incremental_alter_configs(&changes, arguments.effect()).await?;
        Failure::of_all(missing::settle(admin, altered).await.1)?;
        if is_about_letters && !arguments.dry_run {
            crate::any_group::warn_of_rejected_letters(admin, &resource.name, caller).await;
        }
        Ok(())
    })?;
    caller.show(&arguments.ask, Report::many(items, View::Sentences("{resource}: {name} {outcome}")))
}
