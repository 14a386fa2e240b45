//! Computes sums and rates from the pages of a survey and from the previous figures. Nothing else of a survey is kept.

use std::cmp::Ordering;
use std::collections::BTreeMap;
use std::ops::AddAssign;
use std::sync::Arc;

use operations::snapshot::{GroupSnapshot, Partitions, Snapshot};
use tokio::time::Instant;
use types::measures::lag;
use types::{Offset, TopicName, TopicPartition};

/// The sums and rates of a cluster, of its brokers, topics and groups. A figure that is `None` is not known.
#[derive(Debug, Default)]
pub(crate) struct Figures {
    pub(crate) cluster_id: String,
    /// The rates and the size of all topics that are not internal. `flow.lag` is the sum over all groups.
    pub(crate) flow: Flow,
    /// The topics, sorted by name. A map would take twice the memory.
    pub(crate) topics: Vec<TopicFigures>,
    pub(crate) groups: BTreeMap<String, GroupFigures>,
    /// The number of all groups, including the groups whose offsets were not requested.
    pub(crate) group_count: usize,
    /// Whether some groups or log end offsets are missing, so that the total lags are too small.
    pub(crate) is_partial: bool,
    /// The state, the rates and the size of each broker. The rates count the partitions that the broker leads; the size counts all replicas
    /// on the broker.
    pub(crate) nodes: BTreeMap<i32, (&'static str, Flow)>,
    /// When the offsets of the groups were seen.
    pub(super) groups_seen_at: Option<Instant>,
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
    pub(crate) name: TopicName,
    pub(crate) replication_factor: i32,
    pub(crate) under_replicated: i32,
    pub(crate) offline: i32,
    pub(crate) groups: i32,
    /// The logs of the partitions, by index.
    pub(super) logs: Box<[Log]>,
    pub(super) seen_at: Option<Instant>,
    /// The sum of the log start offsets.
    pub(super) start: Option<i64>,
    pub(crate) cleanup_policy: Option<Arc<str>>,
    /// The rates and the size of the topic. `flow.lag` is the lag of the group that is furthest behind.
    pub(crate) flow: Flow,
}

/// The offsets and the size in bytes of a partition's log.
#[derive(Clone, Copy, Debug)]
pub(super) struct Log {
    /// See [`operations::snapshot::PartitionSnapshot::start`].
    start: i64,
    end: Option<i64>,
    bytes: Option<i64>,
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
    /// The committed offsets, sorted by partition.
    committed: Box<[(TopicPartition, i64)]>,
}

impl TopicFigures {
    pub(crate) fn partitions(&self) -> usize {
        self.logs.len()
    }

    /// The number of offsets in the topic: log end offset minus log start offset, summed over the partitions.
    pub(crate) fn records(&self) -> Option<i64> {
        Some(self.end()?.saturating_sub(self.start?).max(0))
    }

    /// The sum of the log end offsets.
    fn end(&self) -> Option<i64> {
        self.logs.iter().try_fold(0_i64, |sum, log| Some(sum.saturating_add(log.end?)))
    }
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
    /// Whether the topic is one of the three internal topics of the coordinators.
    pub(crate) fn is_internal(topic: &str) -> bool {
        matches!(topic, "__consumer_offsets" | "__transaction_state" | "__share_group_state")
    }

    /// Whether lists leave this topic out unless they are asked for it. Programs get the topics of the services.
    pub(crate) fn is_folded(topic: &str, is_json: bool) -> bool {
        if is_json { Self::is_internal(topic) } else { Self::is_own(topic) }
    }

    /// Whether the topic holds the state of Milena's own parts, under its usual name.
    pub(crate) fn is_own(topic: &str) -> bool {
        commands::topic::is_of_services(topic)
    }

    pub(crate) fn topic(&self, name: &str) -> Option<&TopicFigures> {
        self.position(name).map(|at| &self.topics[at])
    }

    pub(super) fn end_of(&self, partition: &TopicPartition) -> Option<i64> {
        self.log(partition)?.end
    }

    /// Adds the topics of one page of a survey, and returns their figures. Pages must be added in the order of the topic names. The log
    /// start offsets and the cleanup policies are copied from the previous figures, `before`.
    pub(super) fn add_page(&mut self, before: &Self, page: &Partitions, now: Instant) -> &mut [TopicFigures] {
        let first = self.topics.len();
        for partitions in Vec::from_iter(page).chunk_by(|one, next| one.0.topic == next.0.topic) {
            let name = &partitions[0].0.topic;
            let earlier = before.topic(name);
            let mut topic = TopicFigures {
                name: earlier.map_or(name, |it| &it.name).clone(),
                logs: partitions
                    .iter()
                    .map(|(_, it)| Log { start: it.start, end: it.end, bytes: it.bytes })
                    .collect(),
                seen_at: Some(now),
                ..TopicFigures::default()
            };
            let seconds = seconds(earlier.and_then(|it| it.seen_at), topic.seen_at);
            for (index, (_, partition)) in partitions.iter().enumerate() {
                let flow = flow(earlier.and_then(|it| it.logs.get(index)), &topic.logs[index], seconds);
                let counts = partition.counts();
                topic.replication_factor =
                    topic.replication_factor.max(counts.all.saturating_sub(counts.adding) as i32);
                topic.under_replicated += i32::from(counts.is_under_replicated());
                topic.offline += i32::from(counts.is_offline());
                topic.flow += flow;
                if let Some(leader) = partition.leader {
                    self.nodes.entry(leader).or_default().1 += flow;
                }
            }
            // A topic whose offsets have fallen was deleted and created again.
            if let Some(earlier) = earlier.filter(|it| topic.end().is_none() || it.end() <= topic.end()) {
                (topic.start, topic.cleanup_policy) = (earlier.start, earlier.cleanup_policy.clone());
            }
            if !Self::is_internal(name) {
                self.flow += topic.flow;
            }
            self.is_partial |= topic.end().is_none();
            self.topics.push(topic);
        }
        &mut self.topics[first..]
    }

    /// Adds the brokers and the groups of a survey, after its last page.
    pub(super) fn finish(&mut self, before: &Self, rest: Snapshot) {
        self.nodes.retain(|id, _| rest.nodes.contains_key(id));
        for (id, node) in rest.nodes {
            let (state, flow) = self.nodes.entry(id).or_default();
            (*state, flow.size) = (node.state, node.bytes);
        }
        for (name, group) in rest.groups {
            self.add_group(before, name, group);
        }
        (self.cluster_id, self.group_count) = (rest.cluster_id, rest.group_count);
        self.is_partial |= rest.lacks_groups;
        self.flow.lag = self.flow.lag.filter(|_| !self.is_partial);
    }

    fn add_group(&mut self, before: &Self, name: String, snapshot: GroupSnapshot) {
        let GroupSnapshot { state, group_type, committed } = snapshot;
        let committed =
            committed.into_iter().filter(|(partition, _)| self.log(partition).is_some()).collect();
        let mut group = GroupFigures { state, group_type, committed, ..GroupFigures::default() };
        let earlier = before.groups.get(&name);
        let seconds = seconds(before.groups_seen_at, self.groups_seen_at);
        for offsets in group.committed.chunk_by(|one, next| one.0.topic == next.0.topic) {
            let mut flow = Flow::default();
            for (partition, committed) in offsets {
                let log = self.log(partition);
                let lag = log.and_then(|it| lag(Offset(it.start.max(*committed)), Offset(it.end?)));
                let records =
                    earlier.zip(seconds).map(|(it, seconds)| progress(it, partition, *committed) / seconds);
                flow += Flow { records, lag, ..Flow::default() };
            }
            let Some(at) = self.position(&offsets[0].0.topic) else { continue };
            let topic = &mut self.topics[at];
            topic.groups += 1;
            topic.flow.lag = topic.flow.lag.max(flow.lag);
            group.flow += flow;
            group.topics.push((topic.name.clone(), flow.lag));
        }
        group.trend = earlier.and_then(|earlier| Some(self.lag_of(&group)?.cmp(&before.lag_of(earlier)?)));
        self.flow += Flow { lag: group.flow.lag, ..Flow::default() };
        self.groups.insert(name, group);
    }

    /// The lag of a group; `None` unless the log end offsets of all the group's partitions are known.
    fn lag_of(&self, group: &GroupFigures) -> Option<i128> {
        group
            .committed
            .iter()
            .map(|(it, committed)| {
                let log = self.log(it)?;
                Some(i128::from(log.end?) - i128::from(log.start.max(*committed)))
            })
            .sum()
    }

    fn position(&self, topic: &str) -> Option<usize> {
        self.topics.binary_search_by(|it| (*it.name).cmp(topic)).ok()
    }

    fn log(&self, partition: &TopicPartition) -> Option<&Log> {
        self.topic(&partition.topic)?.logs.get(usize::try_from(partition.partition.0).ok()?)
    }
}

fn seconds(from: Option<Instant>, to: Option<Instant>) -> Option<f64> {
    Some((to? - from?).as_secs_f64()).filter(|seconds| *seconds > 0.0)
}

/// How far a group's committed offset in `partition` has advanced since `earlier`. A first commit counts as 0, because a group may start at
/// any offset. A reset to a lower offset also counts as 0.
fn progress(earlier: &GroupFigures, partition: &TopicPartition, committed: i64) -> f64 {
    let at = earlier.committed.binary_search_by(|(it, _)| it.cmp(partition));
    at.map_or(0, |at| committed.saturating_sub(earlier.committed[at].1).max(0)) as f64
}

/// The rates and the size of a partition. The rates are unknown if the previous sample lacks the partition. Such a partition is not assumed
/// to have grown from zero: it may be new, but it may also only just have become visible.
fn flow(before: Option<&Log>, after: &Log, seconds: Option<f64>) -> Flow {
    let growth = |of: fn(&Log) -> Option<i64>| Some(of(after)?.saturating_sub(of(before?)?));
    // The growth is negative if the topic was deleted and created again, because the new topic's offsets begin at 0.
    let records = growth(|it| it.end).map(|records| records.max(0));
    // A log shrinks when a segment is deleted. The number of bytes written is then unknown.
    let bytes = growth(|it| it.bytes).filter(|bytes| *bytes >= 0);
    let rate = |count: Option<i64>| Some(count? as f64 / seconds?);
    Flow { records: rate(records), bytes: rate(bytes), size: after.bytes, lag: None }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use operations::snapshot::{NodeSnapshot, PartitionSnapshot};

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

    fn figures_of(before: &Figures, snapshot: Snapshot) -> Figures {
        let mut figures = Figures { groups_seen_at: Some(snapshot.taken_at), ..Figures::default() };
        figures.add_page(before, &snapshot.partitions, snapshot.taken_at);
        figures.finish(before, snapshot);
        figures
    }

    #[test]
    fn a_partition_that_returns_or_shrinks_is_no_throughput() {
        let start = Instant::now();
        let before = snapshot(start, &[Some((10, 100)), None, Some((50, 900))], 4);
        let later = start + Duration::from_secs(2);
        let after = snapshot(later, &[Some((30, 500)), Some((9000, 9000)), Some((52, 10))], 10);
        let first = figures_of(&Figures::default(), before);
        let figures = figures_of(&first, after);
        let expected = Flow { records: Some(11.0), bytes: Some(200.0), size: Some(9510), lag: Some(20) };
        assert_eq!((figures.flow, figures.topics[0].flow), (expected, expected));
        assert_eq!((figures.groups["g"].flow.records, figures.groups["g"].topics.len()), (Some(3.0), 1));
        assert_eq!((first.flow.records, first.topics[0].offline), (None, 1));
        assert_eq!(
            (first.is_partial, first.flow.lag, figures.groups["g"].trend),
            (true, None, Some(Ordering::Greater))
        );
    }
}
