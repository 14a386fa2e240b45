//! Which topics are tiered, and which brokers cannot serve such topics.
//!
//! A setting that cannot be read restricts nothing. Milena's controller still refuses the move then.

pub mod reports;

use std::collections::{BTreeMap, BTreeSet};

use client::ClientError;
use client::admin::{Admin, FencedBrokers, Outcomes};
use types::{ErrorCode, NodeId, TopicPartition};

use crate::connect::with_short_timeouts;
use crate::refusals::{broker_setting, tiered_among};

/// The setting that gives a broker its remote storage.
pub const HAS_STORE: &str = "remote.log.storage.system.enable";

/// What restricts the moves of some topics.
pub struct Tiering {
    /// The tiered topics.
    pub(crate) topics: BTreeSet<String>,
    /// The running brokers without remote storage. Empty if no topic is tiered.
    pub(crate) without_store: Vec<NodeId>,
}

impl Tiering {
    /// Reads the settings of these topics, and those of the running brokers that `is_target` selects if one of the topics is tiered.
    /// Warns of each broker that does not answer.
    #[io::boxed]
    pub async fn read(
        admin: &Admin,
        names: &[String],
        is_target: &(dyn Fn(NodeId) -> bool + Sync),
    ) -> Result<Self, ClientError> {
        let (topics, mut without_store) = (tiered_among(admin, names).await, Vec::new());
        if topics.is_empty() {
            return Ok(Self { topics, without_store });
        }
        let mut running = admin.describe_cluster(FencedBrokers::Excluded).await?.nodes;
        running.retain(|broker| is_target(broker.id));
        let impatient = with_short_timeouts(admin);
        for broker in running {
            match broker_setting(&impatient, broker.id, HAS_STORE).await.as_deref() {
                Some("false") => without_store.push(broker.id),
                Some(_) => {}
                None => tracing::warn!(
                    "{HAS_STORE} of node {} cannot be read, and is taken to be true",
                    broker.id
                ),
            }
        }
        Ok(Self { topics, without_store })
    }

    /// The brokers that cannot serve this topic.
    pub fn unfit_for(&self, topic: &str) -> &[NodeId] {
        if self.topics.contains(topic) { &self.without_store } else { &[] }
    }

    /// Fails if a move between these lists of replicas adds a broker that cannot serve the partition.
    pub fn check(
        &self,
        partition: &TopicPartition,
        from: &[NodeId],
        to: &[NodeId],
    ) -> Result<(), ClientError> {
        let added = self.unfit_for(&partition.topic).iter().find(|id| to.contains(id) && !from.contains(id));
        added.map_or(Ok(()), |id| {
            let message = Some(format!("the topic is tiered, and broker {id} has {HAS_STORE}=false"));
            Err(ClientError::topic(partition.to_string(), ErrorCode::InvalidConfig, message))
        })
    }
}

/// The errors of the moves that would add a running broker without remote storage to a tiered partition.
#[io::boxed]
pub async fn refused_moves(
    admin: &Admin,
    moves: &BTreeMap<TopicPartition, Option<Vec<NodeId>>>,
) -> Result<Outcomes<TopicPartition, ()>, ClientError> {
    let names: BTreeSet<String> = moves.keys().map(|it| it.topic.to_string()).collect();
    let names = Vec::from_iter(names);
    let is_target = |id| moves.values().flatten().any(|to| to.contains(&id));
    let (tiering, mut refusals) = (Tiering::read(admin, &names, &is_target).await?, Outcomes::new());
    if tiering.without_store.is_empty() {
        return Ok(refusals);
    }
    for topic in admin.describe_topics(&names).await?.into_values().flatten() {
        for now in &topic.partitions {
            let partition = TopicPartition::new(topic.name.as_str(), now.index);
            if let Some(Some(to)) = moves.get(&partition)
                && let Err(refusal) = tiering.check(&partition, &now.replicas, to)
            {
                refusals.insert(partition, Err(refusal));
            }
        }
    }
    Ok(refusals)
}
