//! What requests and routers ask about topics.

use std::collections::BTreeMap;
use std::time::Duration;

use client::admin::{Admin, CommittedOffsets, ConfigResource, OffsetSpec, ResourceType};
use client::consumer::IsolationLevel;
use client::producer::{Producer, ProducerConfig};
use client::{ClientConfig, ErrorCode, NetworkClient, Offset, TopicName, TopicPartition};
use connector::clients::growing_factor;
use connector::writer::producer_on;
use connector::{Fault, Positions};
use tokio::time::sleep;

use crate::model::Mark;

/// The records that a topic has now.
#[derive(Clone)]
pub(crate) struct Extent {
    pub topic: TopicName,
    pub start: Mark,
    /// Includes open transactions.
    pub end: Mark,
}

impl Extent {
    pub fn partitions(&self) -> impl Iterator<Item = (usize, TopicPartition)> {
        (0..self.end.offsets.len()).map(|at| (at, TopicPartition::new(self.topic.clone(), at as i32)))
    }

    /// How far the router is. Its commits carry the id of the topic, unless a person has set them.
    pub fn position(&self, committed: &CommittedOffsets, since: &Mark) -> Mark {
        let topic_id = self.end.topic_id.clone();
        let offsets = self.partitions().map(|(at, partition)| {
            let own =
                committed.get(&partition).filter(|it| it.metadata.is_empty() || it.metadata == topic_id);
            own.map_or(since.offset(&topic_id, at), |it| it.offset.0).min(self.end.offsets[at])
        });
        Mark { offsets: offsets.collect(), topic_id, epochs: Vec::new() }
    }

    /// Moves a position over the offsets that were deleted, and returns their number.
    pub fn skip_deleted(&self, position: &mut [i64]) -> u64 {
        let pairs = position.iter_mut().zip(&self.start.offsets).filter(|(offset, start)| **offset < **start);
        pairs.map(|(offset, start)| start.abs_diff(std::mem::replace(offset, *start))).sum()
    }

    pub fn positions(&self, offsets: &[i64]) -> Positions {
        self.partitions().zip(offsets).map(|((_, partition), offset)| (partition, Offset(*offset))).collect()
    }
}

/// The id and the number of partitions of each topic that exists.
pub(crate) async fn identities(
    admin: &Admin,
    names: &[String],
) -> Result<BTreeMap<String, (String, usize)>, Fault> {
    let mut found = BTreeMap::new();
    if names.is_empty() {
        return Ok(found);
    }
    for (name, described) in admin.describe_topics(names).await? {
        match described {
            Ok(topic) => drop(found.insert(name, (topic.id.to_string(), topic.partitions.len()))),
            Err(error) if error.code() == Some(ErrorCode::UnknownTopicOrPartition) => {}
            Err(error) => return Err(error.into()),
        }
    }
    Ok(found)
}

/// Of the topics that exist. A router can delete a queue between the requests.
pub(crate) async fn extents(admin: &Admin, names: &[String]) -> Result<BTreeMap<String, Extent>, Fault> {
    let mut present = identities(admin, names).await?;
    loop {
        let count = present.len();
        let fault = match measure(admin, present).await {
            Err(fault) => fault,
            measured => return measured,
        };
        present = identities(admin, names).await?;
        if present.len() >= count {
            return Err(fault);
        }
    }
}

async fn measure(
    admin: &Admin,
    identities: BTreeMap<String, (String, usize)>,
) -> Result<BTreeMap<String, Extent>, Fault> {
    let mut extents = BTreeMap::new();
    for (name, (topic_id, partitions)) in identities {
        let mark = Mark { topic_id, offsets: vec![0; partitions], epochs: vec![None; partitions] };
        extents.insert(name.clone(), Extent { topic: name.into(), start: mark.clone(), end: mark });
    }
    for spec in [OffsetSpec::Earliest, OffsetSpec::Latest] {
        let asked = extents.values().flat_map(Extent::partitions).map(|(_, it)| (it, spec)).collect();
        for (partition, listed) in admin.list_offsets(&asked, IsolationLevel::ReadUncommitted).await? {
            let (listed, at) = (listed?, partition.partition.0 as usize);
            let offset = listed.offset.ok_or_else(|| Fault::temporary(format!("{partition} has no end")))?;
            let extent = extents.get_mut(&*partition.topic).expect("it was asked for");
            let mark = if spec == OffsetSpec::Earliest { &mut extent.start } else { &mut extent.end };
            (mark.offsets[at], mark.epochs[at]) = (offset.0, listed.leader_epoch.map(|epoch| epoch.0));
        }
    }
    Ok(extents)
}

/// Of topics that have to exist. A new topic needs a moment until all brokers know it.
pub(crate) async fn await_extents(admin: &Admin, names: &[String]) -> Result<Vec<Extent>, Fault> {
    let mut pause = Duration::from_millis(10);
    loop {
        let found = extents(admin, names).await.and_then(|mut found| {
            let missing = |name| Fault::temporary(format!("the topic {name} does not exist"));
            names.iter().map(|name| found.remove(name).ok_or_else(|| missing(name))).collect()
        });
        if pause > Duration::from_secs(2) || !found.as_ref().is_err_and(Fault::is_temporary) {
            return found;
        }
        sleep(pause).await;
        pause *= 2;
    }
}

pub(crate) async fn extent(admin: &Admin, name: &str) -> Result<Extent, Fault> {
    Ok(await_extents(admin, &[name.to_owned()]).await?.remove(0))
}

/// The replication factor for the `new` topic, which has to be as durable as `model`. The number of brokers would be too low during a
/// restart.
pub(crate) async fn replicas(admin: &Admin, model: &str, new: &str) -> Result<Option<i16>, Fault> {
    let described = admin.describe_topics(&[model.to_owned()]).await?.into_values().next().transpose()?;
    match described.and_then(|topic| topic.partitions.iter().map(|it| it.replicas.len() as i16).min()) {
        Some(wanted) => Ok(growing_factor(admin, new, wanted).await?),
        None => Ok(None),
    }
}

/// Returns when one of the topics does not exist. It asks every two seconds, and first after that time.
pub(crate) async fn await_deletion(admin: &Admin, names: &[String]) -> Fault {
    loop {
        sleep(Duration::from_secs(2)).await;
        if let Ok(present) = identities(admin, names).await
            && let Some(name) = names.iter().find(|name| !present.contains_key(*name))
        {
            return Fault::temporary(format!("the topic {name} was deleted"));
        }
    }
}

/// Those of the topics that are known to take no records, each with the cause.
pub(crate) async fn outages(admin: &Admin, names: &[String]) -> Result<BTreeMap<String, String>, Fault> {
    let mut causes = BTreeMap::new();
    if names.is_empty() {
        return Ok(causes);
    }
    let mut thin = weakest_partitions(admin, names).await?;
    causes.extend(thin.extract_if(.., |_, (synced, _)| *synced == 0).map(|(name, (_, cause))| (name, cause)));
    if !thin.is_empty() {
        for (name, least) in
            setting(admin, &Vec::from_iter(thin.keys().cloned()), "min.insync.replicas").await?
        {
            let too_thin = thin.remove(&name).filter(|(synced, _)| *synced < least.parse().unwrap_or(0));
            causes.extend(too_thin.map(|(_, cause)| (name, cause)));
        }
    }
    Ok(causes)
}

/// Names a partition of these topics that is likely to take no records.
pub(crate) async fn unavailable(admin: &Admin, names: &[String]) -> Option<String> {
    weakest_partitions(admin, names).await.ok()?.into_values().min().map(|(_, cause)| cause)
}

/// For each topic that lacks a replica: the fewest that a partition has in sync, which is 0 without a leader, and that in words.
async fn weakest_partitions(
    admin: &Admin,
    names: &[String],
) -> Result<BTreeMap<String, (usize, String)>, Fault> {
    let mut weakest = BTreeMap::new();
    for (name, described) in admin.describe_topics(names).await? {
        let lacking = described.into_iter().flat_map(|topic| topic.partitions).filter_map(|it| {
            let synced = if it.leader.is_some() { it.in_sync_replicas.len() } else { 0 };
            (synced < it.replicas.len()).then_some((synced, it.index.0, it.replicas.len()))
        });
        let Some((synced, index, all)) = lacking.min() else { continue };
        let cause = match synced {
            0 => format!("{name}-{index} has no leader"),
            _ => format!("{name}-{index} has {synced} of {all} replicas in sync"),
        };
        weakest.insert(name, (synced, cause));
    }
    Ok(weakest)
}

/// It never creates a topic, which would get the defaults of the cluster, and undo a deletion.
pub(crate) fn producer(client: &ClientConfig, config: ProducerConfig) -> Producer {
    producer_on(NetworkClient::without_auto_creation(client.clone()), config)
}

/// One setting of each topic whose settings the client may see.
pub(crate) async fn setting(
    admin: &Admin,
    names: &[String],
    key: &str,
) -> Result<BTreeMap<String, String>, Fault> {
    let resources = Vec::from_iter(names.iter().map(|name| ConfigResource::new(ResourceType::Topic, name)));
    let described = admin.describe_configs(&resources).await?.into_iter();
    Ok(described
        .filter_map(|(topic, all)| {
            Some((topic.name, all.ok()?.into_iter().find(|it| it.name == key)?.value?))
        })
        .collect())
}
