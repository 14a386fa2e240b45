//! The cluster as the input of a plan.

use std::collections::BTreeMap;

use balance::{Availability, Broker, ClusterLoad, Health, Partition};
use client::ClientError;
use client::admin::{Admin, ClusterDescription, FencedBrokers, Reassignment};
use config::StorageMode;
use terminal::failure::Failure;
use types::load::{BrokerLoad, DirectoryLoad, ReplicaLoad};
use types::{NodeId, TopicPartition};

use crate::missing;
use crate::tiering::Tiering;

/// What the brokers have, and what is being moved.
pub struct Look {
    /// Includes fenced brokers.
    pub cluster: ClusterDescription,
    /// Of the brokers that have answered.
    pub reports: BTreeMap<NodeId, BrokerLoad>,
    /// Those in progress.
    pub reassignments: BTreeMap<TopicPartition, Reassignment>,
}

impl Look {
    /// Queries the cluster and each broker.
    pub async fn take(admin: &Admin) -> Result<Self, ClientError> {
        let cluster = admin.describe_cluster(FencedBrokers::Included).await?;
        // Before the directories: a replica that is added has its log by then, or counts as empty.
        let reassignments = admin.list_reassignments(None).await?;
        let mut reports = BTreeMap::new();
        for (node, report) in admin.describe_loads_by_broker().await? {
            match report {
                Ok(report) => _ = reports.insert(node, report),
                Err(error) if error.is_about_connection() => {}
                Err(error) => return Err(error),
            }
        }
        Ok(Self { cluster, reports, reassignments })
    }

    /// Fails for a broker that is not registered.
    pub fn expect_broker(&self, node: NodeId) -> Result<(), Failure> {
        let is_known = self.cluster.nodes.iter().any(|known| known.id == node);
        if is_known { Ok(()) } else { Err(missing::broker(node, &self.cluster)) }
    }

    /// Every log, with its broker and its directory.
    pub fn logs(&self) -> impl Iterator<Item = (NodeId, &DirectoryLoad, &ReplicaLoad)> {
        let directories =
            self.reports.iter().flat_map(|(node, it)| it.directories.iter().map(|it| (*node, it)));
        directories
            .flat_map(|(node, directory)| directory.replicas.iter().map(move |it| (node, directory, it)))
    }

    /// Adds the partitions of all topics.
    pub async fn load(&self, admin: &Admin) -> Result<ClusterLoad, ClientError> {
        let names: Vec<String> = admin.list_topics().await?.into_iter().map(|topic| topic.name).collect();
        let topics = if names.is_empty() { BTreeMap::new() } else { admin.describe_topics(&names).await? };
        let mut load = ClusterLoad::default();
        for topic in topics.into_values().filter_map(Result::ok) {
            for it in topic.partitions {
                let name = TopicPartition::new(topic.name.as_str(), it.index);
                let moving = self.reassignments.get(&name);
                let health = Health::of(
                    it.leader.is_some(),
                    moving.is_some(),
                    it.replicas.len(),
                    it.in_sync_replicas.len(),
                );
                let replicas = moving.map_or(it.replicas, |it| without(&it.replicas, &it.removing));
                load.partitions
                    .push(Partition { leader: it.leader, ..Partition::new(name, replicas, health) });
            }
        }
        load.brokers.extend(self.cluster.nodes.iter().map(|node| Broker {
            id: node.id,
            rack: node.rack.clone(),
            availability: match !node.is_fenced && self.reports.contains_key(&node.id) {
                true => Availability::Serving,
                false => Availability::Down,
            },
            room: u64::MAX,
            lacks_store: false,
        }));
        load.add_reports(&self.reports);
        Ok(load)
    }

    /// Like [`Self::load`], and also marks the tiered and diskless partitions, and the brokers without a store.
    pub async fn load_for_plan(&self, admin: &Admin) -> Result<ClusterLoad, ClientError> {
        let mut load = self.load(admin).await?;
        let mut names = Vec::from_iter(load.partitions.iter().map(|it| it.name.topic.to_string()));
        names.dedup();
        let tiering = Tiering::read(admin, &names, &|id| self.reports.contains_key(&id)).await?;
        load.partitions.iter_mut().for_each(|it| it.is_tiered = tiering.topics.contains(&*it.name.topic));
        load.brokers.iter_mut().for_each(|it| it.lacks_store = tiering.without_store.contains(&it.id));
        names.retain(|name| tiering.topics.contains(name));
        if names.is_empty() {
            return Ok(load);
        }
        let flags = admin.topic_config_values(&names, StorageMode::DISKLESS_KEY).await?;
        for it in &mut load.partitions {
            it.is_diskless = flags.get(&*it.name.topic).is_some_and(|flag| flag == "true");
        }
        Ok(load)
    }
}

/// The nodes of `all` that are not in `some`.
pub fn without(all: &[NodeId], some: &[NodeId]) -> Vec<NodeId> {
    all.iter().copied().filter(|id| !some.contains(id)).collect()
}
