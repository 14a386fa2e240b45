//! Computes sums and rates from two snapshots.

use std::cmp::Ordering;
use std::collections::BTreeMap;
use std::ops::AddAssign;
use std::sync::Arc;

use commands::snapshot::{GroupSnapshot, PartitionSnapshot, Snapshot};
use types::measures::lag;
use types::{ColdCollect, Offset, TopicName, TopicPartition};

/// The sums and rates of a cluster, of its brokers, topics and groups. A figure that is `None` is not known.
#[derive(Debug, Default)]
pub(crate) struct Figures {
    pub(crate) cluster_id: String,
    /// The rates and the size of all topics that are not internal. `flow.lag` is the sum over all groups.
    pub(crate) flow: Flow,
    pub(crate) topics: BTreeMap<TopicName, TopicFigures>,
    pub(crate) groups: BTreeMap<String, GroupFigures>,
    /// The number of all groups, including the groups whose offsets were not requested.
    pub(crate) group_count: usize,
    /// Whether some groups or log end offsets are missing, so that the total lags are too small.
    pub(crate) is_partial: bool,
    /// The state, the rates and the size of each broker. The rates count the partitions that the broker leads; the size counts all replicas
    /// on the broker.
    pub(crate) nodes: BTreeMap<i32, (&'static str, Flow)>,
}

/// The rates, the size and the lag of a set of partitions.
#[derive(Clone, Copy, Debug, Default, PartialEq)]
pub(crate) struct Flow {
    /// The records per second, measured as the advance of offsets.
    pub(crate) records: Option<f64>,
    /// The growth of logs in bytes per second.
    pub(crate) bytes: Option<f64>,
    /// The size in bytes, counting one replica of each partition.
    pub(crate) size: Option<i64>,
    pub(crate) lag: Option<i64>,
}

#[derive(Debug, Default)]
pub(crate) struct TopicFigures {
    pub(crate) partitions: usize,
    pub(crate) replication_factor: usize,
    pub(crate) under_replicated: usize,
    pub(crate) offline: usize,
    pub(crate) groups: usize,
    /// The number of offsets in the topic: log end offset minus log start offset, summed over the partitions.
    pub(crate) records: Option<i64>,
    pub(crate) cleanup_policy: Option<Arc<str>>,
    /// The rates and the size of the topic. `flow.lag` is the lag of the group that is furthest behind.
    pub(crate) flow: Flow,
}

#[derive(Debug, Default)]
pub(crate) struct GroupFigures {
    pub(crate) state: String,
    pub(crate) group_type: String,
    pub(crate) members: Option<usize>,
    /// The rate and the lag of the group. `flow.records` is the number of offsets by which the group's commits advance per second.
    pub(crate) flow: Flow,
    /// Whether the group's lag has grown or shrunk since the previous sample.
    pub(crate) trend: Option<Ordering>,
    /// The lag in each topic.
    pub(crate) topics: Vec<(TopicName, Option<i64>)>,
}

impl AddAssign for Flow {
    /// Adds another flow, figure by figure. If only one of the two flows has a figure, the sum is that figure.
    fn add_assign(&mut self, other: Self) {
        let rates = |one: Option<f64>, other| one.into_iter().chain(other).reduce(|a, b| a + b);
        let counts = |one: Option<i64>, other| one.into_iter().chain(other).reduce(i64::saturating_add);
        *self = Self {
            records: rates(self.records, other.records),
            bytes: rates(self.bytes, other.bytes),
            size: counts(self.size, other.size),
            lag: counts(self.lag, other.lag),
        };
    }
}

impl Figures {
    /// Computes the figures of the snapshot `after`. The rates are `None` without the earlier snapshot `before`.
    pub(super) fn of(before: Option<&Snapshot>, after: &Snapshot) -> Self {
        let mut figures =
            Self { cluster_id: after.cluster_id.clone(), group_count: after.group_count, ..Self::default() };
        let seconds = before.map_or(0.0, |before| (after.taken_at - before.taken_at).as_secs_f64());
        let before = before.filter(|_| seconds > 0.0);
        figures.nodes =
            after.nodes.iter().map(|(id, node)| (*id, (node.state, Flow::default()))).cold_collect();
        for (name, partition) in &after.partitions {
            let flow = flow(before.map(|before| before.partitions.get(name)), partition, seconds);
            let topic = figures.topics.entry(name.topic.clone()).or_default();
            let counts = partition.counts();
            topic.partitions += 1;
            topic.replication_factor = topic.replication_factor.max(counts.all.saturating_sub(counts.adding));
            topic.under_replicated += usize::from(counts.is_under_replicated());
            topic.offline += usize::from(counts.is_offline());
            topic.flow += flow;
            if let Some((_, of_node)) = partition.leader.and_then(|id| figures.nodes.get_mut(&id)) {
                *of_node += flow;
            }
            if !Self::is_internal(&name.topic) {
                figures.flow += flow;
            }
        }
        for ((_, flow), node) in figures.nodes.values_mut().zip(after.nodes.values()) {
            flow.size = node.bytes;
        }
        for (name, group) in &after.groups {
            let earlier = before.and_then(|before| before.groups.get(name)).map(|group| &group.committed);
            let mut of_topics: BTreeMap<&TopicName, Flow> = BTreeMap::new();
            for (partition, committed) in &group.committed {
                let Some(known) = after.partitions.get(partition) else { continue };
                let lag = known.end.and_then(|end| lag(Offset(*committed), Offset(end)));
                let records = earlier.map(|earlier| progress(earlier, partition, *committed) / seconds);
                *of_topics.entry(&partition.topic).or_default() += Flow { records, lag, ..Flow::default() };
            }
            let trend = before.and_then(|before| Some(lag_of(after, name)?.cmp(&lag_of(before, name)?)));
            figures.add_group(name, group, trend, &of_topics);
        }
        figures.is_partial =
            after.lacks_groups || after.partitions.values().any(|partition| partition.end.is_none());
        figures.flow.lag = figures.flow.lag.filter(|_| !figures.is_partial);
        figures
    }

    /// Whether the topic is one of the three internal topics of the coordinators.
    pub(crate) fn is_internal(topic: &str) -> bool {
        matches!(topic, "__consumer_offsets" | "__transaction_state" | "__share_group_state")
    }

    fn add_group(
        &mut self,
        name: &str,
        snapshot: &GroupSnapshot,
        trend: Option<Ordering>,
        of_topics: &BTreeMap<&TopicName, Flow>,
    ) {
        let mut group = GroupFigures {
            state: snapshot.state.clone(),
            group_type: snapshot.group_type.clone(),
            trend,
            ..GroupFigures::default()
        };
        for (name, flow) in of_topics {
            group.flow += *flow;
            group.topics.push(((*name).clone(), flow.lag));
            if let Some(topic) = self.topics.get_mut(*name) {
                topic.groups += 1;
                topic.flow.lag = topic.flow.lag.max(flow.lag);
            }
        }
        self.flow += Flow { lag: group.flow.lag, ..Flow::default() };
        self.groups.insert(name.to_owned(), group);
    }
}

/// The lag of a group; `None` unless the log end offsets of all the group's partitions are known.
fn lag_of(snapshot: &Snapshot, group: &str) -> Option<i128> {
    let known = snapshot
        .groups
        .get(group)?
        .committed
        .iter()
        .filter_map(|(name, it)| Some((snapshot.partitions.get(name)?, it)));
    known.map(|(partition, committed)| Some(i128::from(partition.end?) - i128::from(*committed))).sum()
}

/// How far a group's committed offset in `partition` has advanced. `earlier` holds the group's offsets in the previous snapshot. A first
/// commit counts as 0, because a group may start at any offset. A reset to a lower offset also counts as 0.
fn progress(earlier: &BTreeMap<TopicPartition, i64>, partition: &TopicPartition, committed: i64) -> f64 {
    earlier.get(partition).map_or(0, |earlier| committed.saturating_sub(*earlier).max(0)) as f64
}

/// The rates and the size of a partition. `before` is the partition in the earlier snapshot: `None` if there is no earlier snapshot, and
/// `Some(None)` if that snapshot lacks the partition. In both cases the rates are unknown. A partition that the snapshot lacks is not
/// assumed to have grown from zero: it may be new, but it may also only just have become visible.
fn flow(before: Option<Option<&PartitionSnapshot>>, after: &PartitionSnapshot, seconds: f64) -> Flow {
    let growth = |of: fn(&PartitionSnapshot) -> Option<i64>| Some(of(after)?.saturating_sub(of(before??)?));
    // The growth is negative if the topic was deleted and created again, because the new topic's offsets begin at 0.
    let records = growth(|it| it.end).map(|records| records.max(0));
    // A log shrinks when a segment is deleted. The number of bytes written is then unknown.
    let bytes = growth(|it| it.bytes).filter(|bytes| *bytes >= 0);
    let rate = |count: Option<i64>| count.map(|count| count as f64 / seconds);
    Flow { records: rate(records), bytes: rate(bytes), size: after.bytes, lag: None }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use commands::snapshot::{GroupSnapshot, NodeSnapshot};
    use tokio::time::Instant;

    use super::*;

    /// Builds a snapshot of one topic and one group. `partitions` has the log end offset and the size of each partition. `committed` is the
    /// group's offset in partition 0.
    fn snapshot(taken_at: Instant, partitions: &[Option<(i64, i64)>], committed: i64) -> Snapshot {
        let partition = |(index, known): (i32, &Option<(i64, i64)>)| {
            let (end, bytes) = known.unzip();
            let leader = known.map(|_| 1);
            let replicas = vec![1];
            let partition =
                PartitionSnapshot { leader, replicas, end, bytes, ..PartitionSnapshot::default() };
            (TopicPartition::new("t", index), partition)
        };
        let committed =
            [(TopicPartition::new("t", 0), committed), (TopicPartition::new("gone", 0), 5)].into();
        Snapshot {
            taken_at,
            cluster_id: String::new(),
            nodes: [(1, NodeSnapshot::default())].into(),
            partitions: (0..).zip(partitions).map(partition).collect(),
            groups: [("g".to_owned(), GroupSnapshot { committed, ..GroupSnapshot::default() })].into(),
            group_count: 1,
            lacks_groups: false,
            problem: None,
            silent: BTreeMap::new(),
        }
    }

    #[test]
    fn a_partition_that_returns_or_shrinks_is_no_throughput() {
        let start = Instant::now();
        let before = snapshot(start, &[Some((10, 100)), None, Some((50, 900))], 4);
        let later = start + Duration::from_secs(2);
        let after = snapshot(later, &[Some((30, 500)), Some((9000, 9000)), Some((52, 10))], 10);
        let figures = Figures::of(Some(&before), &after);
        let expected = Flow { records: Some(11.0), bytes: Some(200.0), size: Some(9510), lag: Some(20) };
        assert_eq!((figures.flow, figures.topics["t"].flow), (expected, expected));
        assert_eq!((figures.groups["g"].flow.records, figures.groups["g"].topics.len()), (Some(3.0), 1));
        let first = Figures::of(None, &before);
        assert_eq!((first.flow.records, first.topics["t"].offline), (None, 1));
        assert_eq!(
            (first.is_partial, first.flow.lag, figures.groups["g"].trend),
            (true, None, Some(Ordering::Greater))
        );
    }
}
