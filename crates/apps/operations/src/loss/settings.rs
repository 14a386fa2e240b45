//! Finds the partitions that lose records by a change of settings, and warns of the loss.

use std::collections::BTreeMap;
use std::iter::once;
use std::time::Duration;

use client::ClientError;
use client::admin::{Admin, ConfigChange, ConfigEntry, ConfigResource, ConfigSource, Effect, ResourceType};
use io::Clock;
use tokio::time::timeout;
use types::{NodeId, TopicPartition};

use super::measure::{self, Expiry, PartitionCut};
use super::readers;
use super::retention::{self, Harm, Layers};
use crate::caller::Caller;
use crate::connect::with_short_timeouts;
use crate::refusals;

/// The number of topics whose settings are in memory at the same time.
const TOPICS_AT_ONCE: usize = 100;

/// The time for all topics of a command together: a broker that does not answer delays the count of each one.
const COUNTING_TIME_MAX: Duration = Duration::from_secs(30);

const NOT_COUNTED: &str = "this change can delete records, and not all were counted in time";

type Changes = BTreeMap<ConfigResource, Vec<ConfigChange>>;
type Harmed = Vec<(Harm, Vec<PartitionCut>)>;

/// Warns if `changes` of topics, of a broker or of all brokers delete existing records. A change that the cluster refuses gets no warning.
///
/// # Errors
/// If the cluster does not answer the validation of the changes.
pub async fn warn_of_settings(
    admin: &Admin,
    caller: &Caller<'_>,
    resources: &[ConfigResource],
    changes: &[ConfigChange],
) -> Result<(), ClientError> {
    let each = async {
        for resource in resources {
            warn_of_resource(admin, caller, resource, changes).await?;
        }
        Ok(())
    };
    timeout(COUNTING_TIME_MAX, each).await.unwrap_or_else(|_| {
        caller.warn(NOT_COUNTED.to_owned());
        Ok(())
    })
}

/// Whether a change of this key of a topic or a broker can delete records.
pub fn decides_about_records(key: &str) -> bool {
    retention::topic_key(key).is_some()
}

/// Warns if valid changes of several resources delete records once all of them are made. Returns whether they can, even if the affected
/// partitions have no such records yet.
pub async fn warn_of_changes(admin: &Admin, caller: &Caller<'_>, changes: &Changes) -> bool {
    let mut can_delete = false;
    for (_, changes) in changes.iter().filter(|(resource, _)| resource.resource_type == ResourceType::Broker)
    {
        can_delete |= super::backup_period::warn(admin, caller, changes).await;
    }
    let (harmed, is_complete) = harmed(admin, caller, changes).await;
    can_delete |= !harmed.is_empty() || !is_complete;
    if timeout(COUNTING_TIME_MAX, count(admin, caller, harmed)).await.is_err() {
        caller.warn(NOT_COUNTED.to_owned());
    }
    can_delete
}

async fn warn_of_resource(
    admin: &Admin,
    caller: &Caller<'_>,
    resource: &ConfigResource,
    changes: &[ConfigChange],
) -> Result<(), ClientError> {
    if resource.resource_type == ResourceType::Broker {
        super::backup_period::warn(admin, caller, changes).await;
    }
    let request = once((resource.clone(), changes.to_vec())).collect();
    if risky(&request).next().is_some()
        && admin.incremental_alter_configs(&request, Effect::ValidateOnly).await?.values().all(Result::is_ok)
    {
        count(admin, caller, harmed(admin, caller, &request).await.0).await;
    }
    Ok(())
}

/// The topics and brokers whose changes can delete records, each with the first such key.
fn risky(changes: &Changes) -> impl Iterator<Item = (&ConfigResource, &str)> {
    let relevant =
        changes.iter().filter(|it| matches!(it.0.resource_type, ResourceType::Topic | ResourceType::Broker));
    relevant.filter_map(|(resource, changes)| {
        Some((resource, changes.iter().find(|it| decides_about_records(&it.name))?.name.as_str()))
    })
}

/// The affected partitions, and whether those are all.
async fn harmed(admin: &Admin, caller: &Caller<'_>, changes: &Changes) -> (Harmed, bool) {
    let mut harmed = Harmed::new();
    let Some((_, key)) = risky(changes).next() else { return (harmed, true) };
    let found = find_harmed(&with_short_timeouts(admin), changes, &mut harmed).await;
    if let Err(error) = &found {
        caller.warn(format!("a change of {key} can delete records, and not all were counted: {error}"));
    }
    (harmed, found.is_ok())
}

async fn count(admin: &Admin, caller: &Caller<'_>, harmed: Harmed) {
    for (harm, cuts) in harmed {
        if matches!(harm, Harm::Shorter { .. } | Harm::Smaller { .. }) {
            warn_of_retention(admin, caller, harm, &cuts).await;
        } else if let Some(amount) = measure::amount(admin, &cuts).await.in_words() {
            caller.warn(harm.warning(&amount));
        }
    }
}

async fn warn_of_retention(admin: &Admin, caller: &Caller<'_>, harm: Harm, cuts: &[PartitionCut]) {
    let Expiry { now, is_upper_bound, later } = measure::expiry(admin, cuts).await;
    match (now.in_words(), later.in_words()) {
        (None, None) => return,
        (None, Some(_)) => caller.warn(harm.warning("no records yet")),
        (Some(now), _) if is_upper_bound => {
            caller.warn(harm.warning(&format!("whole segments, with up to {now}")))
        }
        (Some(now), _) => caller.warn(harm.warning(&now)),
    }
    readers::warn(admin, caller, &now.deleted).await;
    if let Some(amount) = later.in_words() {
        caller.warn(format!(
            "beyond the new limit, but deleted only later, together with the newer records of the same segment: {amount}"
        ));
        readers::warn(admin, caller, &later.deleted).await;
    }
}

/// Adds the affected partitions to `harmed`, by their harm. A topic that cannot be described causes an error after all others are added.
#[io::boxed]
async fn find_harmed(admin: &Admin, changes: &Changes, harmed: &mut Harmed) -> Result<(), ClientError> {
    let has_brokers = risky(changes).any(|(resource, _)| resource.resource_type == ResourceType::Broker);
    let names: Vec<String> = match has_brokers {
        true => admin.list_topics().await?.into_iter().map(|it| it.name).collect(),
        false => risky(changes).map(|(topic, _)| topic.name.clone()).collect(),
    };
    let of =
        |kind, name: String| changes.get(&ConfigResource::new(kind, name)).map_or(&[][..], Vec::as_slice);
    let of_broker =
        |node: Option<NodeId>| node.map_or(&[][..], |it| of(ResourceType::Broker, it.to_string()));
    let (mut brokers, mut complete) = (BTreeMap::new(), Ok(()));
    for names in names.chunks(TOPICS_AT_ONCE) {
        let resources: Vec<_> =
            names.iter().map(|name| ConfigResource::new(ResourceType::Topic, name)).collect();
        let mut topics = admin.describe_topics(names).await?;
        for (ConfigResource { name, .. }, settings) in admin.describe_configs(&resources).await? {
            let (topic, settings) = match (topics.remove(&name), settings) {
                (Some(Ok(topic)), Ok(settings)) => (topic, settings),
                (Some(Err(error)), _) | (_, Err(error)) => {
                    complete = Err(error);
                    continue;
                }
                (None, _) => continue,
            };
            for it in &topic.partitions {
                let mut nodes = Vec::from_iter(it.replicas.iter().copied().map(Some));
                nodes.retain(|node| *node != it.leader && !of_broker(*node).is_empty());
                let mut harms = Vec::new();
                for node in once(it.leader).chain(nodes) {
                    let found = Layers::of(&settings, broker_settings(admin, node, &mut brokers).await)
                        .harms(&[
                            (ConfigSource::DynamicTopic, of(ResourceType::Topic, name.clone())),
                            (ConfigSource::DynamicBroker, of_broker(node)),
                            (ConfigSource::DynamicDefaultBroker, of(ResourceType::Broker, String::new())),
                        ]);
                    harms.retain(|harm| !found.contains(harm));
                    harms.extend(found);
                }
                for harm in harms {
                    let cut = (
                        TopicPartition::new(name.as_str(), it.index),
                        it.leader,
                        harm.cut(Clock::System.now_ms()),
                    );
                    match harmed.iter_mut().find(|(known, _)| *known == harm) {
                        _ if harm == Harm::UncleanElection && it.leader.is_some() => {}
                        Some((_, cuts)) => cuts.push(cut),
                        None => harmed.push((harm, vec![cut])),
                    }
                }
            }
        }
    }
    complete
}

/// The settings of a broker that decide about records; empty if they cannot be read. Each broker is asked once.
async fn broker_settings<'a>(
    admin: &Admin,
    node: Option<NodeId>,
    known: &'a mut BTreeMap<NodeId, Vec<ConfigEntry>>,
) -> &'a [ConfigEntry] {
    let Some(node) = node else { return &[] };
    if known.contains_key(&node) {
        return &known[&node];
    }
    let resource = ConfigResource::new(ResourceType::Broker, node.to_string());
    let mut settings = refusals::settings(admin, resource).await.unwrap_or_default();
    settings.retain(|entry| retention::topic_key(&entry.name).is_some());
    known.entry(node).or_insert(settings)
}
