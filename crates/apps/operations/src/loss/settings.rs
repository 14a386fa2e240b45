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
        caller.warn("this change can delete records, and not all were counted in time".to_owned());
        Ok(())
    })
}

async fn warn_of_resource(
    admin: &Admin,
    caller: &Caller<'_>,
    resource: &ConfigResource,
    changes: &[ConfigChange],
) -> Result<(), ClientError> {
    let source = match resource.resource_type {
        ResourceType::Topic => ConfigSource::DynamicTopic,
        ResourceType::Broker if resource.name.is_empty() => ConfigSource::DynamicDefaultBroker,
        ResourceType::Broker => ConfigSource::DynamicBroker,
        _ => return Ok(()),
    };
    if source != ConfigSource::DynamicTopic {
        super::backup_period::warn(admin, caller, changes).await;
    }
    let Some(risky) = changes.iter().find(|it| retention::topic_key(&it.name).is_some()) else {
        return Ok(());
    };
    let request = once((resource.clone(), changes.to_vec())).collect();
    if admin.incremental_alter_configs(&request, Effect::ValidateOnly).await?.values().any(Result::is_err) {
        return Ok(());
    }
    let mut harmed = Vec::new();
    if let Err(error) = find_harmed(&with_short_timeouts(admin), resource, source, changes, &mut harmed).await
    {
        caller.warn(format!(
            "a change of {} can delete records, and not all were counted: {error}",
            risky.name
        ));
    }
    for (harm, cuts) in harmed {
        if matches!(harm, Harm::Shorter { .. } | Harm::Smaller { .. }) {
            warn_of_retention(admin, caller, harm, &cuts).await;
        } else if let Some(amount) = measure::amount(admin, &cuts).await.in_words() {
            caller.warn(harm.warning(&amount));
        }
    }
    Ok(())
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
async fn find_harmed(
    admin: &Admin,
    resource: &ConfigResource,
    source: ConfigSource,
    changes: &[ConfigChange],
    harmed: &mut Vec<(Harm, Vec<PartitionCut>)>,
) -> Result<(), ClientError> {
    let (names, only_broker) = match resource.resource_type {
        ResourceType::Topic => (vec![resource.name.clone()], None),
        _ => (
            admin.list_topics().await?.into_iter().map(|it| it.name).collect(),
            resource.name.parse().ok().map(NodeId),
        ),
    };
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
            for it in topic
                .partitions
                .iter()
                .filter(|it| only_broker.is_none_or(|node| it.replicas.contains(&node)))
            {
                let broker = broker_settings(admin, only_broker.or(it.leader), &mut brokers).await;
                for harm in Layers::of(&settings, broker).harms(source, changes) {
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
