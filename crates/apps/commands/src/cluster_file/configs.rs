//! The field `config` of topics, brokers, groups and subscriptions to client metrics.

use std::collections::BTreeMap;

use client::admin::{
    Admin, ConfigChange, ConfigEntry, ConfigOperation, ConfigResource, ConfigSource, Effect, Outcomes,
    ResourceType,
};
use config::{CORDONED_LOG_DIRS, NodeKey, SET_BY_CONTROLLER, StorageMode};
use connection::secrets::HIDDEN;
use operations::arguments::value;
use terminal::failure::Failure;
use terminal::output::Value;

use super::node::Node;
use super::plan::{Plan, detail};
use super::secret;
use super::session::Session;

/// A response has every key with its documentation, so only this many are in memory at a time.
const RESOURCES_AT_ONCE: usize = 200;

/// Keys that the controller, a move of replicas or the field `storage` manages. They are neither exported nor pruned.
const MANAGED: [&str; 8] = [
    SET_BY_CONTROLLER,
    CORDONED_LOG_DIRS,
    "leader.replication.throttled.replicas",
    "follower.replication.throttled.replicas",
    StorageMode::TIERED_KEY,
    StorageMode::DISKLESS_KEY,
    StorageMode::RECALL_KEY,
    StorageMode::SKIP_LOST_KEY,
];

/// The changes of one resource.
#[derive(Default)]
pub(super) struct Difference {
    pub(super) changes: Vec<ConfigChange>,
    pub(super) details: Vec<String>,
}

/// The keys that are set for each resource itself, and the `cleanup.policy` that it inherits.
#[io::boxed]
pub(super) async fn read(
    admin: &Admin,
    resources: &[ConfigResource],
) -> Result<Outcomes<ConfigResource, Vec<ConfigEntry>>, Failure> {
    let mut all = Outcomes::new();
    for some in resources.chunks(RESOURCES_AT_ONCE) {
        for (resource, entries) in admin.describe_configs(some).await? {
            let needed = |entries: Vec<ConfigEntry>| {
                let needed = entries.iter().filter(|it| is_own(&resource, it) || it.name == "cleanup.policy");
                needed
                    .map(|it| ConfigEntry { synonyms: Vec::new(), documentation: None, ..it.clone() })
                    .collect()
            };
            let entries = entries.map(needed);
            all.insert(resource, entries);
        }
    }
    Ok(all)
}

pub(super) fn is_own(resource: &ConfigResource, entry: &ConfigEntry) -> bool {
    entry.source
        == match resource.resource_type {
            ResourceType::Topic => ConfigSource::DynamicTopic,
            ResourceType::Broker if resource.name.is_empty() => ConfigSource::DynamicDefaultBroker,
            ResourceType::Broker => ConfigSource::DynamicBroker,
            ResourceType::BrokerLogger => ConfigSource::DynamicBrokerLogger,
            ResourceType::ClientMetrics => ConfigSource::ClientMetrics,
            ResourceType::Group => ConfigSource::Group,
        }
}

/// `topic orders`, or `all brokers`.
pub(super) fn subject(resource: &ConfigResource) -> String {
    match (resource.resource_type, resource.name.as_str()) {
        (ResourceType::Broker, "") => "all brokers".to_owned(),
        (kind, name) => format!("{} {name}", kind.name()),
    }
}

pub(super) fn export(session: &Session, resource: &ConfigResource, entries: &[ConfigEntry]) -> Value {
    let own = entries.iter().filter(|it| is_own(resource, it) && !MANAGED.contains(&it.name.as_str()));
    let sorted =
        BTreeMap::from_iter(own.map(|it| (&it.name, it.value.as_deref().filter(|_| !it.is_sensitive))));
    let member = |(key, value): (&String, Option<&str>)| match value {
        Some(value) => (key.clone(), value::with_unit(key, value).into()),
        None => (key.clone(), session.reference(&format!("{} {key}", subject(resource)))),
    };
    Value::Object(sorted.into_iter().map(member).collect())
}

/// What gives a resource the `wanted` keys. `protection` says why `--prune` keeps a key, if it does.
pub(super) fn compare(
    plan: &mut Plan<'_>,
    resource: &ConfigResource,
    (wanted, present): (&[(String, Node)], &[ConfigEntry]),
    protection: fn(&str) -> Option<&'static str>,
) -> Difference {
    let (subject, mut difference) = (subject(resource), Difference::default());
    let mut own =
        BTreeMap::from_iter(present.iter().filter(|it| is_own(resource, it)).map(|it| (&it.name, it)));
    let shown = |it: &ConfigEntry| {
        it.value.as_ref().map_or(HIDDEN.to_owned(), |text| value::with_unit(&it.name, text))
    };
    for (key, node) in wanted {
        let (before, is_secret) = (own.remove(key), secret::is_reference(node));
        if !is_secret && NodeKey::of_broker(key).is_some_and(NodeKey::is_sensitive) {
            plan.reject(secret::written(key, node));
            continue;
        }
        let Some(written) = plan.resolve(node, before.is_some()) else { continue };
        let after = match is_secret {
            true => Ok(written),
            false => value::plain(key, written).map_err(|reason| node.mistake(format!("{key}: {reason}"))),
        };
        let Ok(after) = after.map_err(|mistake| plan.reject(mistake)) else { continue };
        let differs = match before.map(|it| it.value.as_deref()) {
            None => true,
            Some(None) => plan.resets(&format!("{key} of {subject}")),
            Some(Some(before)) => !is_same(before, &after),
        };
        if differs {
            let hidden = |text: String| if is_secret { HIDDEN.to_owned() } else { text };
            let texts = (before.map(shown).map(hidden), hidden(value::with_unit(key, &after)));
            difference.details.push(detail(key, texts.0.as_deref(), Some(&texts.1)));
            difference
                .changes
                .push(ConfigChange { name: key.clone(), operation: ConfigOperation::Set(after) });
        }
    }
    for (key, entry) in own.into_iter().filter(|(key, _)| !MANAGED.contains(&key.as_str())) {
        if plan.prunes(&format!("{key} of {subject}"), protection(key)) {
            difference.details.push(detail(key, Some(&shown(entry)), None));
            difference.changes.push(ConfigChange { name: key.clone(), operation: ConfigOperation::Delete });
        }
    }
    difference
}

/// Brokers return values in their own spelling: `compact, delete` without the space, `TRUE` in lower case, `0.50` as `0.5`.
fn is_same(present: &str, wanted: &str) -> bool {
    let is_same_item = |(one, other): (&str, &str)| {
        let (one, other) = (one.trim(), other.trim());
        match (one.parse::<i64>(), other.parse::<i64>(), one.parse::<f64>()) {
            (Ok(one), Ok(other), _) => one == other,
            (.., Ok(one)) if other.parse() == Ok(one) => true,
            _ => one == other || ["true", "false"].contains(&one) && one.eq_ignore_ascii_case(other),
        }
    };
    present.split(',').count() == wanted.split(',').count()
        && present.split(',').zip(wanted.split(',')).all(is_same_item)
}

/// The resources whose changes the cluster rejects.
#[io::boxed]
pub(super) async fn alter(
    admin: &Admin,
    changes: Vec<(ConfigResource, Vec<ConfigChange>)>,
    effect: Effect,
) -> Result<Vec<(ConfigResource, Failure)>, Failure> {
    let mut rejected = Vec::new();
    // The requests of one call share a deadline.
    for some in changes.chunks(RESOURCES_AT_ONCE) {
        let some = some.iter().filter(|(_, changes)| !changes.is_empty()).cloned().collect();
        for (resource, outcome) in admin.incremental_alter_configs(&some, effect).await? {
            rejected.extend(outcome.err().map(|error| (resource, error.into())));
        }
    }
    Ok(rejected)
}
