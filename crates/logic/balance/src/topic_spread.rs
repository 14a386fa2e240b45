//! How evenly each topic is spread over the brokers, as a part of the cost that plans minimize.
//!
//! Equal totals per broker do not mean that each topic is spread evenly. For example, one broker may have all partitions of the only busy
//! topic, while the other brokers have as many empty partitions. So each topic's replicas and preferred leaders are counted per broker, and
//! a count that is off the mean has a cost. The cost grows with the topic's share of the cluster's load, so that busy topics are spread
//! first, and idle topics make room.

use std::collections::BTreeMap;

use crate::{ClusterLoad, Partition};

/// The part of the first surplus or missing replica that has no cost. Partitions of one topic differ in size, so a broker with small ones
/// may need one more to reach the mean load. Without the slack, the spread of topics would prevent that move.
const SLACK: f64 = 0.7;

/// The weight of unevenly spread topics in the cost. Each measure of a broker's total load, such as its bytes, has weight 1. This weight
/// is lower, because balancing the total load matters more.
const WEIGHT: f64 = 0.5;

/// A number of replicas, and a number of preferred leaders.
pub(crate) type Counts = [i32; 2];

/// The leadership of a partition, without a replica.
pub(crate) const LEADERSHIP: Counts = [0, 1];

/// The replica at index `position` of a partition's replica list.
pub(crate) fn replica_at(position: usize) -> Counts {
    [1, i32::from(position == 0)]
}

/// The counts of all topics. Brokers and partitions are identified by their indexes in the [`ClusterLoad`].
pub(crate) struct TopicSpread {
    topics: Vec<Topic>,
    /// For each partition, the index of its topic in `topics`.
    topic_of: Vec<usize>,
}

#[derive(Default)]
struct Topic {
    /// The counts by broker, sorted by broker. A broker that never had a replica has no entry, so the memory grows only with the replicas.
    counts: Vec<(usize, Counts)>,
    /// The number of partitions, their bytes, and their traffic in bytes per second.
    amounts: [f64; 3],
    /// The number of brokers that may get replicas of the topic.
    takers: usize,
    /// The targets for replicas and for preferred leaders.
    targets: [Target; 2],
}

/// The counts that a broker should have of one topic: the mean, rounded down or up.
#[derive(Default)]
struct Target {
    least: i32,
    most: i32,
    /// The factor between the square of a count's distance from the target and its cost.
    weight: f64,
}

impl TopicSpread {
    /// Counts each topic's replicas and preferred leaders per broker. `replicas` lists the brokers of each partition.
    ///
    /// `is_shared` selects the brokers whose load may be redistributed. To get a topic's targets, its counts on those brokers are added
    /// up and divided by `takers_of`, the number of brokers that may get replicas of its partitions.
    pub(crate) fn new(
        cluster: &ClusterLoad,
        replicas: &[Vec<Option<usize>>],
        is_shared: &dyn Fn(usize) -> bool,
        takers_of: &dyn Fn(&Partition) -> usize,
    ) -> Self {
        let mut spread = Self { topics: Vec::new(), topic_of: Vec::new() };
        let mut indexes: BTreeMap<&str, usize> = BTreeMap::new();
        let mut totals = [0.0; 3];
        for (at, partition) in cluster.partitions.iter().enumerate() {
            let topic = *indexes.entry(&partition.name.topic).or_insert(spread.topics.len());
            spread.topics.resize_with(indexes.len(), Topic::default);
            spread.topic_of.push(topic);
            spread.topics[topic].takers = takers_of(partition);
            let traffic = partition.rates.bytes_in as f64 + partition.rates.bytes_out as f64;
            for (kind, amount) in [1.0, partition.bytes as f64, traffic].into_iter().enumerate() {
                spread.topics[topic].amounts[kind] += amount;
                totals[kind] += amount;
            }
            for (position, broker) in replicas[at].iter().enumerate() {
                spread.shift(at, replica_at(position), None, *broker);
            }
        }
        for topic in &mut spread.topics {
            let share =
                (0..totals.len()).map(|kind| topic.amounts[kind] / totals[kind].max(1.0)).fold(0.0, f64::max);
            topic.targets = [0, 1].map(|kind| {
                let shared = topic.counts.iter().filter(|(broker, _)| is_shared(*broker));
                let count: i32 = shared.map(|(_, counts)| counts[kind]).sum();
                let mean = f64::from(count.max(1)) / topic.takers.max(1) as f64;
                // As in `Baseline::cost`, distances count relative to the mean.
                Target {
                    least: mean as i32,
                    most: mean.ceil() as i32,
                    weight: WEIGHT * share / (mean * mean.max(1.0)),
                }
            });
        }
        spread
    }

    /// How much the cost falls if `broker` gives up a partition's replica, leadership or both (`moved`). Negative if the cost rises.
    pub(crate) fn relief(&self, partition: usize, moved: Counts, broker: usize) -> f64 {
        -self.burden(partition, moved.map(|count| -count), broker)
    }

    /// How much the cost rises if `broker` gets a partition's replica, leadership or both (`moved`). Negative if the cost falls.
    pub(crate) fn burden(&self, partition: usize, moved: Counts, broker: usize) -> f64 {
        let topic = &self.topics[self.topic_of[partition]];
        topic.rise(topic.find(broker).map_or([0, 0], |at| topic.counts[at].1), moved)
    }

    /// The lowest [`Self::burden`] that any broker can have: that of a broker without replicas of the topic.
    pub(crate) fn least_burden(&self, partition: usize, moved: Counts) -> f64 {
        self.topics[self.topic_of[partition]].rise([0, 0], moved)
    }

    /// Updates the counts when a partition's replica, leadership or both (`moved`) go to another broker. `None` stands for a broker that is
    /// not registered.
    pub(crate) fn shift(&mut self, partition: usize, moved: Counts, from: Option<usize>, to: Option<usize>) {
        let topic = &mut self.topics[self.topic_of[partition]];
        for (broker, sign) in [(from, -1), (to, 1)] {
            let Some(broker) = broker else { continue };
            let at = topic.find(broker).unwrap_or_else(|at| {
                topic.counts.insert(at, (broker, [0, 0]));
                at
            });
            let (_, counts) = &mut topic.counts[at];
            *counts = [counts[0] + sign * moved[0], counts[1] + sign * moved[1]];
        }
    }
}

impl Topic {
    /// How much the cost rises if `moved` is added to a broker's `counts`.
    fn rise(&self, counts: Counts, moved: Counts) -> f64 {
        let rise = |kind: usize| {
            self.targets[kind].cost(counts[kind] + moved[kind]) - self.targets[kind].cost(counts[kind])
        };
        rise(0) + rise(1)
    }

    fn find(&self, broker: usize) -> Result<usize, usize> {
        self.counts.binary_search_by_key(&broker, |(broker, _)| *broker)
    }
}

impl Target {
    fn cost(&self, count: i32) -> f64 {
        let distance = (f64::from((self.least - count).max(count - self.most)) - SLACK).max(0.0);
        self.weight * distance * distance
    }
}
