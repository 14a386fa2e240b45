//! Takes a snapshot one page of topics at a time. No request and no response grows with the number of topics.

use std::collections::{BTreeMap, BTreeSet};

use client::ClientError;
use client::admin::{
    Admin, FencedBrokers, GroupListing, NodeDescription, OffsetSpec, ReplicaFilter, TopicPages,
};
use client::consumer::IsolationLevel;
use tokio::time::Instant;
use types::{NodeId, TopicName, TopicPartition};

use super::{NodeSnapshot, PartitionSnapshot, Scope, Snapshot};
use crate::reached::{self, Reached};
use crate::replicas::{self, PAGE_PARTITIONS};

/// All partitions of some topics.
pub type Partitions = BTreeMap<TopicPartition, PartitionSnapshot>;

/// A snapshot that is being taken. The caller keeps what it needs of each page.
pub struct Survey {
    admin: Admin,
    scope: Scope,
    pages: TopicPages,
    /// The snapshot so far, without partitions.
    snapshot: Snapshot,
    share_groups: Vec<GroupListing>,
    /// The number of replicas that reassignments add; requested when the first under-replicated partition is seen.
    adding: Option<BTreeMap<TopicPartition, usize>>,
    /// The brokers that are not asked for offsets any more. Otherwise each page would wait for them.
    without_offsets: BTreeSet<NodeId>,
    /// The brokers that are not asked for sizes any more, because they did not answer, or refused.
    without_sizes: BTreeSet<NodeId>,
    /// Whether missing offsets are requested again. This ends after the first retry that fails, which lasts until the timeout.
    retries: bool,
}

impl Survey {
    /// Requests the brokers and the groups. The brokers that are known to be `silent` are not asked again.
    ///
    /// # Errors
    /// If no broker answers.
    pub async fn begin(
        admin: &Admin,
        scope: Scope,
        silent: &BTreeMap<NodeId, Reached>,
    ) -> Result<Self, ClientError> {
        let cluster = admin.describe_cluster(FencedBrokers::Included).await?;
        // Each of the later questions would wait for a broker that hangs.
        let mut asked = cluster.clone();
        asked.nodes.retain(|node| !silent.contains_key(&node.id));
        let mut reached = reached::brokers(admin, &asked).await;
        reached.extend(silent.clone());
        let of_node =
            |node: &NodeDescription| NodeSnapshot { state: reached::state(node, &reached), bytes: None };
        let nodes = cluster.nodes.iter().map(|node| (node.id.0, of_node(node))).collect();
        reached.retain(|_, reached| matches!(reached, Reached::Silent(_)));
        let silent: BTreeSet<NodeId> = reached.keys().copied().collect();
        let admin = admin.excluding_brokers(silent.iter().copied());
        let mut snapshot = Snapshot {
            taken_at: Instant::now(),
            cluster_id: cluster.cluster_id,
            nodes,
            partitions: BTreeMap::new(),
            groups: BTreeMap::new(),
            group_count: 0,
            lacks_groups: false,
            problem: None,
            silent: reached,
        };
        // Groups come before the ends of the logs: otherwise new commits could be after these ends.
        let share_groups = snapshot.list_groups(&admin, scope.groups_max).await;
        Ok(Self {
            admin,
            scope,
            // The leaders share the work for a page. By default, brokers return at most 2,000 partitions.
            pages: TopicPages::new(PAGE_PARTITIONS * cluster.nodes.len().clamp(1, 8) as i32),
            snapshot,
            share_groups,
            adding: None,
            without_offsets: silent.clone(),
            without_sizes: silent,
            retries: true,
        })
    }

    /// The partitions of the next topics, in the order of their names; `None` after the last page.
    ///
    /// # Errors
    /// If no broker answers.
    pub async fn next_page(&mut self) -> Result<Option<Partitions>, ClientError> {
        let Some(topics) = self.admin.next_topics(&mut self.pages).await? else { return Ok(None) };
        if self.adding.is_none() && replicas::is_any_behind(&topics) {
            self.adding = Some(replicas::adding(&self.admin, true).await);
        }
        let mut page = Partitions::new();
        for topic in topics.into_iter().filter(|topic| self.scope.internal || !topic.is_internal) {
            let topic_name = TopicName::from(topic.name);
            for partition in topic.partitions {
                let name = TopicPartition::new(topic_name.clone(), partition.index);
                let found = PartitionSnapshot {
                    leader: partition.leader.map(|node| node.0),
                    replicas: partition.replicas.into_iter().map(|node| node.0).collect(),
                    in_sync: partition.in_sync_replicas.into_iter().map(|node| node.0).collect(),
                    adding: self.adding.as_ref().and_then(|adding| adding.get(&name).copied()).unwrap_or(0),
                    ..PartitionSnapshot::default()
                };
                page.insert(name, found);
            }
        }
        for (name, end) in self.offsets(&page, OffsetSpec::Latest).await {
            page.entry(name).and_modify(|partition| partition.end = Some(end));
        }
        for (name, start) in self.offsets(&self.with_lag(&page), OffsetSpec::Earliest).await {
            page.entry(name).and_modify(|partition| partition.start = start);
        }
        self.add_sizes(&mut page).await;
        Ok(Some(page))
    }

    /// The partitions of a page in which a group may be behind. The offsets of share groups are not known yet.
    fn with_lag(&self, page: &Partitions) -> Partitions {
        let Some((first, last)) = page.keys().next().zip(page.keys().next_back()) else {
            return Partitions::new();
        };
        let committed = self
            .snapshot
            .groups
            .values()
            .flat_map(|group| group.committed.range::<TopicPartition, _>(first..=last));
        let behind =
            committed.filter(|(name, offset)| page.get(*name).and_then(|it| it.end) > Some(**offset));
        let behind: BTreeSet<_> = behind.map(|(name, _)| name).collect();
        let is_shared =
            |partition: &PartitionSnapshot| !self.share_groups.is_empty() && partition.end > Some(0);
        let wanted = page.iter().filter(|(name, partition)| behind.contains(name) || is_shared(partition));
        wanted.map(|(name, partition)| (name.clone(), partition.clone())).collect()
    }

    /// Requests offsets of these partitions from their leaders. The result omits the partitions for which there is no answer.
    pub async fn offsets(&mut self, page: &Partitions, spec: OffsetSpec) -> Vec<(TopicPartition, i64)> {
        let mut leaders: BTreeMap<NodeId, Vec<TopicPartition>> = BTreeMap::new();
        for (name, partition) in page {
            if let Some(leader) = partition.leader.map(NodeId).filter(|it| !self.without_offsets.contains(it))
            {
                leaders.entry(leader).or_default().push(name.clone());
            }
        }
        let answers = self.admin.list_offsets_by_leader(&leaders, spec).await;
        let known = answers.values().flatten().flatten();
        let mut offsets: Vec<_> = known.map(|(name, offset)| (name.clone(), offset.0)).collect();
        let asked: usize = leaders.values().map(Vec::len).sum();
        if offsets.len() < asked && self.retries {
            // A leader may just have changed, or may still be opening the log of a new partition.
            let mut missing: BTreeMap<_, _> =
                leaders.into_values().flatten().map(|name| (name, spec)).collect();
            for (name, _) in &offsets {
                missing.remove(name);
            }
            match self.admin.list_offsets(&missing, IsolationLevel::ReadUncommitted).await {
                Ok(listed) => offsets
                    .extend(listed.into_iter().filter_map(|(name, it)| Some((name, it.ok()?.offset?.0)))),
                Err(error) => self.snapshot.problem = self.snapshot.problem.take().or(Some(error)),
            }
        }
        if offsets.len() < asked {
            self.retries = false;
            self.without_offsets.extend(answers.iter().filter(|(_, it)| it.is_err()).map(|(node, _)| *node));
        }
        offsets
    }

    async fn add_sizes(&mut self, page: &mut Partitions) {
        let names: Vec<TopicPartition> = page.keys().cloned().collect();
        let admin = self.admin.excluding_brokers(self.without_sizes.iter().copied());
        // This user may not be allowed to see sizes, and nothing else needs them.
        let mut answers =
            admin.describe_log_dirs_by_broker(ReplicaFilter::Of(&names)).await.unwrap_or_default();
        for (id, node) in &mut self.snapshot.nodes {
            let Some(Ok(directories)) = answers.remove(&NodeId(*id)) else {
                self.without_sizes.insert(NodeId(*id));
                node.bytes = None;
                continue;
            };
            let bytes = node.bytes.get_or_insert(0);
            for (name, replica) in directories.into_iter().flat_map(|directory| directory.partitions) {
                let Some(partition) = page.get_mut(&name) else { continue };
                *bytes += replica.bytes;
                if partition.leader == Some(*id) {
                    partition.bytes = Some(replica.bytes);
                }
            }
        }
    }

    /// Whether all brokers have answered so far.
    pub fn is_answered(&self) -> bool {
        self.without_offsets.is_empty() && self.snapshot.problem.is_none()
    }

    /// The snapshot without its partitions. `end_of` returns the log end offset that a page had for a partition.
    pub async fn finish(mut self, end_of: &dyn Fn(&TopicPartition) -> Option<i64>) -> Snapshot {
        self.snapshot.add_share_groups(&self.admin, self.share_groups, end_of).await;
        Snapshot { taken_at: Instant::now(), ..self.snapshot }
    }
}
