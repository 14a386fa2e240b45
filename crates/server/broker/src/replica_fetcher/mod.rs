//! Copies the partitions that other brokers lead: Kafka's ReplicaFetcherManager and its threads.
//!
//! When metadata is applied, `replica_fetchers` learns which partition follows which leader. Each leader has
//! `num.replica.fetchers` fetchers, which share its partitions. Each fetcher has a task (`fetcher_driver`) and a connection.
//! [`replication::follower::Followers`] decides what to request next, `leader` sends it, and `copies` writes the response.
//!
//! *Invariant:* a fetcher with nothing to do waits in one long poll, or for a partition; no partition has a task of its own.

mod copies;
mod fetcher_driver;
mod leader;
mod lost_leaders;
mod replica_fetchers;
mod requests;

use std::sync::Arc;

use io::TaskSet;
use tokio::sync::watch;

use crate::partitions::Partitions;
use crate::replication_quotas::ReplicationQuotas;
use crate::tiered_storage::TieredStorage;
use crate::{AppliedMetadata, BrokerIdentity, DynamicConfig, Peers};

use replica_fetchers::ReplicaFetchers;

pub use lost_leaders::LostLeaders;

/// The fetchers of a broker, and what they share.
#[derive(Debug)]
pub struct ReplicaFetcherManager {
    identity: BrokerIdentity,
    config: Arc<DynamicConfig>,
    metadata: Arc<AppliedMetadata>,
    partitions: Arc<Partitions>,
    peers: Arc<Peers>,
    quotas: Arc<ReplicationQuotas>,
    tiered_storage: Option<Arc<TieredStorage>>,
    fetchers: ReplicaFetchers,
    lost_leaders: LostLeaders,
}

impl ReplicaFetcherManager {
    pub(crate) fn new(
        identity: BrokerIdentity,
        config: Arc<DynamicConfig>,
        partitions: Arc<Partitions>,
        peers: Arc<Peers>,
        quotas: Arc<ReplicationQuotas>,
        tiered_storage: Option<Arc<TieredStorage>>,
    ) -> Self {
        let (metadata, fetchers) = (partitions.metadata().clone(), ReplicaFetchers::default());
        let lost_leaders = LostLeaders::default();
        Self { identity, config, metadata, partitions, peers, quotas, tiered_storage, fetchers, lost_leaders }
    }

    /// The leaders that do not answer any more.
    pub fn lost_leaders(&self) -> &LostLeaders {
        &self.lost_leaders
    }

    /// Which fetcher copies which partition.
    pub(crate) fn fetchers(&self) -> &ReplicaFetchers {
        &self.fetchers
    }

    /// The partitions of this broker.
    pub(crate) fn partitions(&self) -> &Arc<Partitions> {
        &self.partitions
    }

    /// How much may be replicated.
    pub(crate) fn quotas(&self) -> &ReplicationQuotas {
        &self.quotas
    }
}

/// Runs the fetchers until `stop` is true. Running writes are completed.
///
/// # Panics
/// Where a fetcher does: its partitions would stay behind without a word.
#[io::boxed]
pub async fn run(manager: Arc<ReplicaFetcherManager>, mut stop: watch::Receiver<bool>) {
    let mut fetchers = TaskSet::new();
    loop {
        for (id, inbox) in manager.fetchers.unstarted() {
            fetchers.spawn(fetcher_driver::run(manager.clone(), id, inbox, stop.clone()));
        }
        tokio::select! {
            biased;
            _ = stop.wait_for(|stop| *stop) => break,
            Some(ended) = fetchers.join_next() => ended.expect("a fetcher does not panic"),
            () = manager.fetchers.changed() => {}
        }
    }
    while let Some(ended) = fetchers.join_next().await {
        ended.expect("a fetcher does not panic");
    }
}
