//! Which topics are tiered, and which brokers cannot serve such topics.
//!
//! A setting that cannot be read restricts nothing. Milena's controller still refuses the move then.

use std::collections::BTreeSet;

use client::ClientError;
use client::admin::Admin;
use types::{ColdCollect, ErrorCode, NodeId, TopicPartition};

use crate::connect::with_short_timeouts;
use crate::refusals::broker_setting;

/// The setting that gives a broker its remote storage.
pub(crate) const HAS_STORE: &str = "remote.log.storage.system.enable";

/// What restricts the moves of some topics.
pub(crate) struct Tiering {
    /// The tiered topics.
    pub(crate) topics: BTreeSet<String>,
    /// The running brokers without remote storage. Empty if no topic is tiered.
    pub(crate) without_store: Vec<NodeId>,
}

impl Tiering {
    /// Reads the settings of these topics, and those of these running brokers if one of the topics is tiered.
    #[io::boxed]
    pub(crate) async fn read(admin: &Admin, names: &[String], brokers: Vec<NodeId>) -> Self {
        let (topics, mut without_store) = (tiered_among(admin, names).await, Vec::new());
        if topics.is_empty() {
            return Self { topics, without_store };
        }
        for id in brokers {
            if broker_setting(&with_short_timeouts(admin), id, HAS_STORE).await.as_deref() == Some("false") {
                without_store.push(id);
            }
        }
        Self { topics, without_store }
    }

    /// The brokers that cannot serve this topic.
    pub(crate) fn unfit_for(&self, topic: &str) -> &[NodeId] {
        if self.topics.contains(topic) { &self.without_store } else { &[] }
    }

    /// Fails if a move between these lists of replicas adds a broker that cannot serve the partition.
    pub(crate) fn check(
        &self,
        partition: &TopicPartition,
        from: &[NodeId],
        to: &[NodeId],
    ) -> Result<(), ClientError> {
        let added = self.unfit_for(&partition.topic).iter().find(|id| to.contains(id) && !from.contains(id));
        added.map_or(Ok(()), |id| {
            let message = Some(format!("the topic is tiered, and broker {id} has {HAS_STORE}=false"));
            Err(ClientError::Topic {
                subject: partition.to_string(),
                code: ErrorCode::InvalidConfig,
                message,
            })
        })
    }
}

/// The topics among `names` that are known to be tiered.
pub(crate) async fn tiered_among(admin: &Admin, names: &[String]) -> BTreeSet<String> {
    if names.is_empty() {
        return BTreeSet::new();
    }
    let mut values = admin.topic_config_values(names, "remote.storage.enable").await.unwrap_or_default();
    values.retain(|name, value| balance::is_tiered(name, value));
    values.into_keys().cold_collect()
}
