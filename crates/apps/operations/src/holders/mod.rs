//! Which nodes hold all committed records of a partition. A command that gives up the last of these nodes loses records, and says so first.

mod size;

use std::collections::{BTreeMap, BTreeSet};

use client::ClientError;
use client::admin::{Admin, PartitionDescription};
use types::{NodeId, TopicPartition};

pub use self::size::size_in_words;

/// The maximum number of partitions in one response.
const PAGE_PARTITIONS: i32 = 2_000;

/// A partition, with the nodes that hold its records.
#[derive(Clone, Debug)]
pub struct Held {
    /// Its leader and replicas.
    pub partition: PartitionDescription,
    /// The in-sync replicas and the eligible leader replicas (KIP-966). If there are none, the last leader or the only replica. Empty if
    /// the cluster does not know which replica has all records.
    pub holders: Vec<NodeId>,
}

/// All partitions of some topics.
pub(crate) type Holdings = BTreeMap<TopicPartition, Held>;

impl Held {
    /// `last_known` is what DescribeTopicPartitions returns as the last known eligible leader replicas.
    pub fn new(partition: PartitionDescription, last_known: Vec<NodeId>) -> Self {
        let mut holders = partition.in_sync_replicas.clone();
        holders.extend(partition.eligible_leader_replicas.iter().flatten());
        // A replica that a reassignment has removed may still be listed as eligible.
        holders.retain(|node| partition.replicas.contains(node));
        if holders.is_empty() {
            holders = if partition.replicas.len() == 1 { partition.replicas.clone() } else { last_known };
        }
        Self { partition, holders }
    }

    /// Whether `node` has a replica, and no other node is known to hold all records.
    pub fn depends_on(&self, node: NodeId) -> bool {
        self.partition.replicas.contains(&node) && self.holders.iter().all(|holder| *holder == node)
    }
}

/// Describes all topics that this user may see.
pub async fn of_cluster(admin: &Admin) -> Result<Holdings, ClientError> {
    of_topics(admin, admin.list_topics().await?.into_iter().map(|topic| topic.name).collect()).await
}

/// Describes the whole topics to which these partitions belong.
pub async fn around(admin: &Admin, partitions: &[TopicPartition]) -> Result<Holdings, ClientError> {
    of_topics(admin, topic_names(partitions)).await
}

/// The topics of these partitions, each once.
pub fn topic_names(partitions: &[TopicPartition]) -> Vec<String> {
    let names: BTreeSet<String> = partitions.iter().map(|it| it.topic.to_string()).collect();
    names.into_iter().collect()
}

/// Topics that were deleted in the meantime are omitted.
async fn of_topics(admin: &Admin, names: Vec<String>) -> Result<Holdings, ClientError> {
    let mut holdings = Holdings::new();
    if names.is_empty() {
        return Ok(holdings);
    }
    let mut described = admin.describe_topic_partitions(&names, PAGE_PARTITIONS).await?;
    for topic in described.topics.into_values().flatten() {
        for partition in topic.partitions {
            let name = TopicPartition::new(topic.name.as_str(), partition.index);
            let last_known = described.last_known_eligible.get_mut(&name).map(std::mem::take);
            holdings.insert(name, Held::new(partition, last_known.unwrap_or_default()));
        }
    }
    Ok(holdings)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::replicas::fixture;

    #[test]
    fn a_partition_depends_on_a_node_unless_another_one_is_known_to_hold_all_records() {
        let needed = |replicas: &[i32], in_sync: &[i32], eligible: &[i32], last_known: &[i32]| {
            let nodes = |ids: &[i32]| ids.iter().copied().map(NodeId).collect();
            let mut partition = fixture::topic(1, &[(None, replicas, in_sync)]).topic.partitions.remove(0);
            partition.eligible_leader_replicas = Some(nodes(eligible));
            let held = Held::new(partition, nodes(last_known));
            (1..=3).filter(|id| held.depends_on(NodeId(*id))).collect::<Vec<_>>()
        };
        assert_eq!(needed(&[2], &[], &[], &[]), [2]);
        assert_eq!(needed(&[1, 2], &[1], &[], &[]), [1]);
        assert_eq!(needed(&[1, 2], &[1], &[2], &[]), [0; 0]);
        assert_eq!(needed(&[1, 2], &[], &[2, 3], &[1]), [2]);
        assert_eq!(needed(&[1, 2], &[], &[], &[1]), [1]);
        assert_eq!(needed(&[1, 2], &[], &[], &[]), [1, 2], "either may have records that the other lacks");
    }
}
