//! The state of a cluster at one moment.

use std::collections::BTreeMap;

use client::ClientError;
use client::admin::{
    Admin, ClusterDescription, FencedBrokers, GroupListing, GroupsFilter, NodeDescription, OffsetSpec,
    ReplicaFilter,
};
use client::consumer::IsolationLevel;
use tokio::time::Instant;
use types::measures::ReplicaCounts;
use types::{ColdCollect, NodeId, TopicPartition};

use crate::any_group::GroupType;
use crate::reached::{self, Reached};
use crate::replicas;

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
        let cluster = admin.describe_cluster(FencedBrokers::Included).await?;
        // Each of the later questions would wait for a broker that hangs.
        let mut reached = reached::brokers(admin, &without(&cluster, silent)).await;
        reached.extend(silent.clone());
        let silent = reached.iter().filter(|(_, reached)| matches!(reached, Reached::Silent(_)));
        let silent: BTreeMap<_, _> = silent.map(|(node, reached)| (*node, reached.clone())).cold_collect();
        let admin = &admin.excluding_brokers(silent.keys().copied());
        let listed = admin.list_topics().await?;
        let names: Vec<String> = listed
            .into_iter()
            .filter(|topic| scope.internal || !topic.is_internal)
            .map(|topic| topic.name)
            .collect();
        let mut partitions = BTreeMap::new();
        for topic in admin.describe_topics(&names).await?.into_values().filter_map(Result::ok) {
            for partition in topic.partitions {
                let name = TopicPartition::new(topic.name.as_str(), partition.index);
                let found = PartitionSnapshot {
                    leader: partition.leader.map(|node| node.0),
                    replicas: partition.replicas.iter().map(|node| node.0).collect(),
                    in_sync: partition.in_sync_replicas.iter().map(|node| node.0).collect(),
                    ..PartitionSnapshot::default()
                };
                partitions.insert(name, found);
            }
        }
        let is_any_behind = partitions.values().any(|partition| partition.counts().is_under_replicated());
        for (name, adding) in replicas::adding(admin, is_any_behind).await {
            if let Some(partition) = partitions.get_mut(&name) {
                partition.adding = adding;
            }
        }
        let has_answer = |partition: &PartitionSnapshot| {
            partition.leader.is_some_and(|id| !silent.contains_key(&NodeId(id)))
        };
        let led = partitions.iter().filter(|(_, partition)| has_answer(partition));
        let specs = led.map(|(name, _)| (name.clone(), OffsetSpec::Latest)).cold_collect();
        let (positions, directories) = tokio::join!(
            Positions::take(admin, &specs, scope.groups_max),
            admin.describe_log_dirs_by_broker(ReplicaFilter::ALL),
        );
        let Positions { group_count, groups, lacks_groups, ends, problem } = positions;
        for (name, end) in ends {
            if let Some(partition) = partitions.get_mut(&name) {
                partition.end = end;
            }
        }
        let of_node =
            |node: &NodeDescription| NodeSnapshot { state: reached::state(node, &reached), bytes: None };
        let mut nodes: BTreeMap<i32, NodeSnapshot> =
            cluster.nodes.iter().map(|node| (node.id.0, of_node(node))).cold_collect();
        // This user may not be allowed to see sizes, and nothing else needs them.
        for (node, directories) in directories.unwrap_or_default() {
            let Ok(directories) = directories else { continue };
            let mut bytes = 0;
            for (name, replica) in directories.into_iter().flat_map(|directory| directory.partitions) {
                let Some(partition) = partitions.get_mut(&name) else { continue };
                bytes += replica.bytes;
                if partition.leader == Some(node.0) {
                    partition.bytes = Some(replica.bytes);
                }
            }
            nodes.entry(node.0).or_default().bytes = Some(bytes);
        }
        let cluster_id = cluster.cluster_id;
        let taken_at = Instant::now();
        Ok(Self {
            taken_at,
            cluster_id,
            nodes,
            partitions,
            groups,
            group_count,
            lacks_groups,
            problem,
            silent,
        })
    }
}

/// The cluster without the brokers that are known to be silent.
fn without(cluster: &ClusterDescription, silent: &BTreeMap<NodeId, Reached>) -> ClusterDescription {
    let mut cluster = cluster.clone();
    cluster.nodes.retain(|node| !silent.contains_key(&node.id));
    cluster
}

/// Where groups and logs are. Without them, the rest is shown.
#[derive(Debug, Default)]
struct Positions {
    group_count: usize,
    groups: BTreeMap<String, GroupSnapshot>,
    lacks_groups: bool,
    ends: BTreeMap<TopicPartition, Option<i64>>,
    /// The first question without an answer.
    problem: Option<ClientError>,
}

impl Positions {
    async fn take(admin: &Admin, specs: &BTreeMap<TopicPartition, OffsetSpec>, groups_max: usize) -> Self {
        let (mut this, mut share_groups) = (Self::default(), Vec::new());
        // Before the ends of the logs: otherwise new commits could be after these ends.
        match admin.list_groups_by_broker(&GroupsFilter::default()).await {
            Ok(listed) => {
                this.lacks_groups = listed.values().any(Result::is_err);
                let mut listed: Vec<GroupListing> = listed.into_values().flatten().flatten().collect();
                this.group_count = listed.len();
                listed.truncate(groups_max);
                share_groups
                    .extend(listed.extract_if(.., |group| group.group_type == GroupType::Share.name()));
                this.add_groups(admin, listed).await;
            }
            Err(error) => (this.problem, this.lacks_groups) = (Some(error), true),
        }
        match admin.list_offsets(specs, IsolationLevel::ReadUncommitted).await {
            Ok(listed) => {
                // A partition without an answer has just lost its leader.
                let known = listed.into_iter().filter_map(|(name, listed)| Some((name, listed.ok()?)));
                this.ends = known.map(|(name, listed)| (name, listed.offset.map(|it| it.0))).cold_collect();
            }
            Err(error) => this.problem = this.problem.or(Some(error)),
        }
        this.add_share_groups(admin, share_groups).await;
        this
    }

    async fn add_share_groups(&mut self, admin: &Admin, asked: Vec<GroupListing>) {
        let mut states: BTreeMap<_, _> =
            asked.into_iter().map(|listed| (listed.group, listed.state)).cold_collect();
        for (group, lags) in admin.list_offsets_of_share_groups(&Vec::from_iter(states.keys().cloned())).await
        {
            self.lacks_groups |= lags
                .as_ref()
                .map_or_else(ClientError::is_retriable, |lags| lags.values().any(Result::is_err));
            let committed = lags.into_iter().flatten().filter_map(|(partition, offset)| {
                let done = (*self.ends.get(&partition)?)? - offset.ok()?.lag?;
                Some((partition, done.max(0)))
            });
            let snapshot = GroupSnapshot {
                state: states.remove(&group).unwrap_or_default(),
                group_type: GroupType::Share.name().to_owned(),
                committed: committed.cold_collect(),
            };
            self.groups.insert(group, snapshot);
        }
    }

    async fn add_groups(&mut self, admin: &Admin, asked: Vec<GroupListing>) {
        let names: Vec<String> = asked.iter().map(|listed| listed.group.clone()).collect();
        let mut committed = admin.list_offsets_of_groups(&names).await.unwrap_or_default();
        for listed in asked {
            let committed = committed.remove(&listed.group);
            // A group that was deleted at the same time has no offsets.
            self.lacks_groups |=
                committed.as_ref().is_none_or(|it| it.as_ref().is_err_and(ClientError::is_retriable));
            let committed = committed.and_then(Result::ok).unwrap_or_default();
            let committed =
                committed.into_iter().map(|(partition, it)| (partition, it.offset.0)).cold_collect();
            self.groups.insert(
                listed.group,
                GroupSnapshot { state: listed.state, group_type: listed.group_type, committed },
            );
        }
    }
}
