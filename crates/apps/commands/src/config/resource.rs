//! Reads and changes the settings of a resource.

use std::iter::once;

use client::admin::{Admin, ConfigChange, ConfigEntry, ConfigOperation, ConfigResource, ResourceType};
use config::{KnownKey, NodeKey};
use operations::arguments::ChangeArguments;
use operations::arguments::resource::key_family;
use operations::caller::Caller;
use operations::connect::with_short_timeouts;
use operations::{loss, missing};
use terminal::failure::Failure;
use terminal::output::suggest::{nearest, or_nearest};
use terminal::output::{Report, Value, View};
use types::NodeId;

use super::all_brokers;

/// A broker answers for itself, so a request to one that does not exist would have to time out.
pub(crate) async fn expect_broker(admin: &Admin, resource: &ConfigResource) -> Result<(), Failure> {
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
            operations::any_group::warn_of_rejected_letters(admin, &resource.name, caller).await;
        }
        Ok(())
    })?;
    caller.show(&arguments.ask, Report::many(items, View::Sentences("{resource}: {name} {outcome}")))
}
