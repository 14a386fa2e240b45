//! The state of the replicas in a cluster, for `node list`, `cluster describe`, `partition list` and `doctor`.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use client::ClientError;
use client::admin::{Admin, PartitionDescription, TopicDescription, TopicPages};
use tokio::time::timeout;
use types::measures::ReplicaCounts;
use types::{NodeId, PartitionIndex, TopicPartition};

use crate::connect::with_short_timeouts;

/// The key with the minimum number of in-sync replicas for producers with `acks=all`.
pub const MIN_IN_SYNC: &str = "min.insync.replicas";

/// A topic, and the number of its replicas that have to be in sync.
#[derive(Clone, Debug)]
pub struct TopicReplicas {
    /// Its partitions and their replicas.
    pub topic: TopicDescription,
    /// Its `min.insync.replicas`.
    pub min_in_sync: usize,
    /// Whether the principal may read the setting; 1 is assumed otherwise.
    pub has_known_minimum: bool,
    /// The number of replicas that a reassignment adds, by partition; others are omitted.
    adding: BTreeMap<PartitionIndex, usize>,
}

/// The partitions that one request asks a broker about. A thread of the broker serves no other client while it answers.
pub(crate) const PAGE_PARTITIONS: i32 = 250;

/// How long the controller may take to list the reassignments.
const REASSIGNMENTS_TIMEOUT: Duration = Duration::from_millis(500);

/// The problems of a partition, the most severe first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Trouble {
    /// It has no leader, so it cannot be written or read.
    Offline,
    /// Producers with `acks=all` get errors.
    UnderMinInSync,
    /// A replica is not in sync.
    UnderReplicated,
}

impl Trouble {
    /// As reports show it.
    pub fn name(self) -> &'static str {
        match self {
            Self::Offline => "offline",
            Self::UnderMinInSync => "under min.insync.replicas",
            Self::UnderReplicated => "under-replicated",
        }
    }
}

/// The number of partitions with each problem.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Counts {
    /// All partitions, including healthy ones.
    pub partitions: usize,
    /// Those with a replica that is not in sync.
    pub under_replicated: usize,
    /// Those below `min.insync.replicas`.
    pub under_min_in_sync: usize,
    /// Those without a leader.
    pub offline: usize,
}

/// The replicas of a broker.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Share {
    /// How many partitions it leads.
    pub leaders: usize,
    /// How many replicas it hosts.
    pub replicas: usize,
    /// How many of them are in sync.
    pub in_sync: usize,
}

/// All topics, without those that are deleted at the same time.
pub async fn of_cluster(admin: &Admin) -> Result<Vec<TopicReplicas>, ClientError> {
    let mut topics = Vec::new();
    let mut pages = TopicPages::new(PAGE_PARTITIONS);
    while let Some(page) = admin.next_topics(&mut pages).await? {
        if page.is_empty() {
            continue;
        }
        let names: Vec<String> = page.iter().map(|topic| topic.name.clone()).collect();
        let minimums = admin.topic_config_values(&names, MIN_IN_SYNC).await?;
        for topic in page {
            let minimum = minimums.get(&topic.name);
            let min_in_sync = minimum.and_then(|value| value.parse().ok()).unwrap_or(1);
            let replicas = TopicReplicas::new(topic, min_in_sync, &BTreeMap::new());
            topics.push(TopicReplicas { has_known_minimum: minimum.is_some(), ..replicas });
        }
    }
    if topics.iter().any(|topic| !topic.has_known_minimum) {
        let left: BTreeSet<String> = admin.list_topics().await?.into_iter().map(|topic| topic.name).collect();
        topics.retain(|it| left.contains(&it.topic.name));
    }
    let is_any_behind = is_any_behind(topics.iter().map(|it| &it.topic));
    for (partition, count) in adding(admin, is_any_behind).await {
        if let Ok(at) = topics.binary_search_by(|it| it.topic.name.as_str().cmp(&partition.topic)) {
            topics[at].adding.insert(partition.partition, count);
        }
    }
    Ok(topics)
}

/// Whether any partition has replicas that are not in sync.
pub fn is_any_behind<'a>(topics: impl IntoIterator<Item = &'a TopicDescription>) -> bool {
    let mut partitions = topics.into_iter().flat_map(|topic| &topic.partitions);
    partitions.any(|partition| partition.in_sync_replicas.len() < partition.replicas.len())
}

/// The number of replicas that reassignments add, by partition: they need not be in sync yet. `is_any_behind`: otherwise, it does
/// not matter. Empty if the controller does not answer, or this user may not see it.
pub async fn adding(admin: &Admin, is_any_behind: bool) -> BTreeMap<TopicPartition, usize> {
    if !is_any_behind {
        return BTreeMap::new();
    }
    // On its own connection: while a broker waits for the controller, it answers no later request.
    let apart = with_short_timeouts(admin);
    let moves =
        timeout(REASSIGNMENTS_TIMEOUT, apart.list_reassignments(None)).await.ok().and_then(Result::ok);
    let moves = moves.unwrap_or_default().into_iter();
    moves.map(|(partition, moving)| (partition, moving.adding.len())).collect()
}

impl TopicReplicas {
    /// `adding` has the number of replicas that reassignments add to each partition.
    pub fn new(
        topic: TopicDescription,
        min_in_sync: usize,
        adding: &BTreeMap<TopicPartition, usize>,
    ) -> Self {
        let of_topic = adding.iter().filter(|(partition, _)| *partition.topic == *topic.name);
        let adding = of_topic.map(|(partition, adding)| (partition.partition, *adding)).collect();
        Self { topic, min_in_sync, has_known_minimum: true, adding }
    }

    /// The replicas of a partition of the topic in numbers.
    pub fn counts(&self, partition: &PartitionDescription) -> ReplicaCounts {
        let all = partition.replicas.len();
        let adding = self.adding.get(&partition.index).copied().unwrap_or_default();
        ReplicaCounts {
            is_led: partition.leader.is_some(),
            all,
            adding,
            in_sync: partition.in_sync_replicas.len(),
            // Writes do not wait for replicas that are being added.
            min_in_sync: self.min_in_sync.min(all.saturating_sub(adding)),
        }
    }

    /// The problem of a partition of the topic; `None` if there is none.
    pub fn trouble(&self, partition: &PartitionDescription) -> Option<Trouble> {
        let counts = self.counts(partition);
        if counts.is_offline() {
            Some(Trouble::Offline)
        } else if counts.is_under_min_in_sync() {
            Some(Trouble::UnderMinInSync)
        } else if counts.is_under_replicated() {
            Some(Trouble::UnderReplicated)
        } else {
            None
        }
    }

    /// The lowest number of replicas among the partitions.
    pub(crate) fn replication_factor(&self) -> usize {
        self.topic.partitions.iter().map(|partition| partition.replicas.len()).min().unwrap_or(0)
    }
}

/// Counts the partitions, with the rules of the page of metrics: a partition may have several problems.
pub fn count(topics: &[TopicReplicas]) -> Counts {
    let mut counts = Counts::default();
    for topic in topics {
        for partition in &topic.topic.partitions {
            let replicas = topic.counts(partition);
            counts.partitions += 1;
            counts.offline += usize::from(replicas.is_offline());
            counts.under_min_in_sync += usize::from(replicas.is_under_min_in_sync());
            counts.under_replicated += usize::from(replicas.is_under_replicated());
        }
    }
    counts
}

/// The replicas of each broker.
pub fn shares(topics: &[TopicReplicas]) -> BTreeMap<NodeId, Share> {
    let mut shares: BTreeMap<NodeId, Share> = BTreeMap::new();
    for partition in topics.iter().flat_map(|topic| &topic.topic.partitions) {
        for node in &partition.replicas {
            shares.entry(*node).or_default().replicas += 1;
        }
        for node in &partition.in_sync_replicas {
            shares.entry(*node).or_default().in_sync += 1;
        }
        if let Some(leader) = partition.leader {
            shares.entry(leader).or_default().leaders += 1;
        }
    }
    shares
}

/// Topics for unit tests, including those of `commands`.
pub mod fixture {
    use types::LeaderEpoch;

    use super::*;

    /// A topic `t` whose partitions have these leaders, replicas and in-sync replicas.
    pub fn topic(min_in_sync: usize, partitions: &[(Option<i32>, &[i32], &[i32])]) -> TopicReplicas {
        let nodes = |ids: &[i32]| ids.iter().copied().map(NodeId).collect::<Vec<_>>();
        let partitions =
            partitions.iter().zip(0..).map(|((leader, replicas, in_sync), index)| PartitionDescription {
                index: PartitionIndex(index),
                leader: leader.map(NodeId),
                leader_epoch: LeaderEpoch(0),
                replicas: nodes(replicas),
                in_sync_replicas: nodes(in_sync),
                offline_replicas: Vec::new(),
                eligible_leader_replicas: None,
            });
        let (name, partitions) = ("t".to_owned(), partitions.collect());
        let topic = TopicDescription { name, partitions, ..Default::default() };
        TopicReplicas::new(topic, min_in_sync, &BTreeMap::new())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_partition_may_be_of_several_kinds() {
        let topics = [fixture::topic(
            2,
            &[
                (Some(1), &[1, 2, 3], &[1, 2, 3]),
                (Some(2), &[2, 3, 1], &[2, 3]),
                (Some(3), &[3, 1], &[3]),
                (None, &[1], &[]),
            ],
        )];
        let counts = Counts { partitions: 4, under_replicated: 2, under_min_in_sync: 1, offline: 1 };
        assert_eq!(count(&topics), counts);
        let troubles: Vec<_> = topics[0].topic.partitions.iter().map(|it| topics[0].trouble(it)).collect();
        let expected =
            [None, Some(Trouble::UnderReplicated), Some(Trouble::UnderMinInSync), Some(Trouble::Offline)];
        assert_eq!(troubles, expected);
        let single = [fixture::topic(2, &[(Some(1), &[1], &[1])])];
        assert_eq!(count(&single).under_min_in_sync, 0, "nobody is refused where there is no second replica");
        assert_eq!(shares(&topics)[&NodeId(3)], Share { leaders: 1, replicas: 3, in_sync: 3 });
        assert_eq!(topics[0].replication_factor(), 1);
    }
}
