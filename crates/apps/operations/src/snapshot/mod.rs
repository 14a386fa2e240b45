//! The state of a cluster at one moment.

mod groups;
mod survey;

use std::collections::BTreeMap;

use client::ClientError;
use client::admin::Admin;
use tokio::time::Instant;
use types::measures::ReplicaCounts;
use types::{NodeId, TopicPartition};

pub use self::survey::{Partitions, Survey};
use crate::reached::Reached;

/// What a snapshot includes.
#[derive(Clone, Copy, Debug)]
pub struct Scope {
    /// Whether internal topics do.
    pub internal: bool,
    /// The maximum number of groups whose offsets are requested.
    pub groups_max: usize,
}

/// The state of a cluster.
#[derive(Clone, Debug)]
pub struct Snapshot {
    /// When the last answer came.
    pub taken_at: Instant,
    /// The id of the cluster.
    pub cluster_id: String,
    /// The brokers by id.
    pub nodes: BTreeMap<i32, NodeSnapshot>,
    /// The partitions of all topics in the scope.
    pub partitions: BTreeMap<TopicPartition, PartitionSnapshot>,
    /// The requested groups.
    pub groups: BTreeMap<String, GroupSnapshot>,
    /// The number of groups in the cluster, which may be higher than the number of requested ones.
    pub group_count: usize,
    /// Whether a broker has not told its groups, or their offsets.
    pub lacks_groups: bool,
    /// Why the groups or the ends of the logs are not known.
    pub problem: Option<ClientError>,
    /// The brokers that did not answer: what they alone know is missing.
    pub silent: BTreeMap<NodeId, Reached>,
}

/// A broker.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct NodeSnapshot {
    /// `in service`, `fenced`, `not reached` or `other cluster`.
    pub state: &'static str,
    /// The size of its replicas of the selected partitions in bytes, if it is known.
    pub bytes: Option<i64>,
}

/// A partition.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct PartitionSnapshot {
    /// `None` while it is offline.
    pub leader: Option<i32>,
    /// The brokers with a replica.
    pub replicas: Vec<i32>,
    /// Those that are in sync.
    pub in_sync: Vec<i32>,
    /// The number of replicas that a reassignment adds.
    pub adding: usize,
    /// The log start offset, below which records are no lag. It is requested only where a group is behind, and is 0 elsewhere.
    pub start: i64,
    /// `None` without a leader that answers.
    pub end: Option<i64>,
    /// The size of its log in bytes, if it is known.
    pub bytes: Option<i64>,
}

impl PartitionSnapshot {
    /// Its replicas in numbers. What producers need is not known.
    pub fn counts(&self) -> ReplicaCounts {
        ReplicaCounts {
            is_led: self.leader.is_some(),
            all: self.replicas.len(),
            adding: self.adding,
            in_sync: self.in_sync.len(),
            min_in_sync: 0,
        }
    }
}

/// A group.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct GroupSnapshot {
    /// Such as `Stable`.
    pub state: String,
    /// `classic`, `consumer`, `share` or `streams`; empty if the broker does not say.
    pub group_type: String,
    /// Its offsets. Those of a share group are the ends of the logs, less its lags.
    pub committed: BTreeMap<TopicPartition, i64>,
}

impl Snapshot {
    /// Requests everything in the scope. The brokers that are known to be `silent` are not asked again.
    ///
    /// # Errors
    /// If no broker answers.
    pub async fn take(
        admin: &Admin,
        scope: Scope,
        silent: &BTreeMap<NodeId, Reached>,
    ) -> Result<Self, ClientError> {
        let mut survey = Survey::begin(admin, scope, silent).await?;
        let mut partitions = BTreeMap::new();
        while let Some(page) = survey.next_page().await? {
            partitions.extend(page);
        }
        let rest = survey.finish(&|name| partitions.get(name)?.end).await;
        Ok(Self { partitions, ..rest })
    }
}
