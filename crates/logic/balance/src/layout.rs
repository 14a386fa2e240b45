//! The replica assignment of a cluster during planning, and the *gain* of a move: how much the move lowers the cost of the cluster,
//! relative to the size of the move. Brokers and partitions are identified by their indexes in the [`ClusterLoad`].

use std::collections::BTreeMap;

use types::NodeId;

use crate::measures::{Baseline, Load, Measure};
use crate::topic_spread::{LEADERSHIP, TopicSpread, replica_at};
use crate::{Availability, ClusterLoad};

/// The size of a move that only changes the preferred leader, relative to the size of a move that copies a replica. A move's gain is the
/// cost that it saves divided by its size, so this small size makes plans prefer leader changes to copies.
const ELECTION_PRICE: f64 = 0.2;

/// The assignment of replicas to brokers. Each planning step changes this assignment.
pub(crate) struct Layout<'a> {
    pub(crate) cluster: &'a ClusterLoad,
    pub(crate) baseline: Baseline,
    pub(crate) brokers: Vec<BrokerState>,
    /// The brokers of each partition, with the preferred leader first. `None` stands for a broker that is not registered.
    pub(crate) replicas: Vec<Vec<Option<usize>>>,
    topics: TopicSpread,
}

/// The state of a broker while a plan is made.
pub(crate) struct BrokerState {
    pub(crate) load: Load,
    /// Whether the broker may get replicas and leaderships.
    pub(crate) takes: bool,
    cost: f64,
    room: u64,
    /// The number that identifies the broker's rack. Each broker without a rack gets a number of its own.
    rack: usize,
}

/// A broker to which a replica could move.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Candidate {
    pub(crate) broker: usize,
    /// How the move changes the number of replicas with which the moved replica shares its rack. Only replicas of the same partition count.
    /// For example, the value is −1 if the replica leaves a rack that holds one other replica, and goes to a rack that holds none. A
    /// negative value thus means that the move spreads the partition more evenly over the racks.
    pub(crate) crowding: isize,
    /// How much the move lowers the cost of the cluster, divided by the size of the move. The size is the average of two fractions:
    /// `1 / mean replicas per broker` and `bytes of the replica / mean bytes per broker`.
    pub(crate) gain: f64,
}

impl<'a> Layout<'a> {
    /// The present layout of a cluster. The mean load is computed as if the other brokers had taken over the load of the
    /// `leaving` brokers.
    pub(crate) fn new(cluster: &'a ClusterLoad, leaving: &[NodeId], tolerance: f64) -> Self {
        let places: BTreeMap<NodeId, usize> =
            cluster.brokers.iter().map(|broker| broker.id).zip(0..).collect();
        let replicas: Vec<Vec<Option<usize>>> = (cluster.partitions.iter())
            .map(|partition| partition.replicas.iter().map(|id| places.get(id).copied()).collect())
            .collect();
        let place = |(at, broker): (usize, &crate::Broker)| BrokerState {
            load: Load::default(),
            takes: broker.availability == Availability::Serving && !leaving.contains(&broker.id),
            cost: 0.0,
            room: broker.room,
            rack: cluster
                .brokers
                .iter()
                .position(|it| it.rack.is_some() && it.rack == broker.rack)
                .unwrap_or(at),
        };
        let mut brokers: Vec<BrokerState> = cluster.brokers.iter().enumerate().map(place).collect();
        let is_shared = Vec::from_iter(
            brokers.iter().zip(&cluster.brokers).map(|(place, it)| place.takes || leaving.contains(&it.id)),
        );
        let mut tiered = Load::default();
        for (partition, of_partition) in replicas.iter().enumerate() {
            for (position, broker) in of_partition.iter().enumerate() {
                if let Some(broker) = *broker {
                    let weight = weight(cluster, partition, position);
                    brokers[broker].load = brokers[broker].load + weight;
                    if cluster.partitions[partition].is_tiered && is_shared[broker] {
                        tiered = tiered + weight;
                    }
                }
            }
        }
        let shared = (0..brokers.len()).filter(|at| is_shared[*at]);
        let total = shared.fold(Load::default(), |total, at| total + brokers[at].load);
        let takers = brokers.iter().filter(|place| place.takes).count();
        // Only brokers with a store share the tiered load, so they may be unable to come down to the mean of all brokers.
        let with_store =
            brokers.iter().zip(&cluster.brokers).filter(|(place, it)| place.takes && !it.lacks_store).count();
        let takers_of = |partition: &crate::Partition| if partition.is_tiered { with_store } else { takers };
        let topics = TopicSpread::new(cluster, &replicas, &|at| is_shared[at], &takers_of);
        let mean = total.shared_by(takers).with(tiered.shared_by(with_store), f64::max);
        let baseline = Baseline::new(mean, &cluster.partitions, tolerance);
        brokers.iter_mut().for_each(|place| place.cost = baseline.cost(place.load));
        Self { cluster, baseline, brokers, replicas, topics }
    }

    /// Whether the broker takes replicas, and has none of this partition.
    pub(crate) fn is_free(&self, broker: usize, partition: usize) -> bool {
        self.brokers[broker].takes && !self.replicas[partition].contains(&Some(broker))
    }

    /// False for a tiered partition and a broker without remote storage.
    pub(crate) fn can_serve(&self, broker: usize, partition: usize) -> bool {
        !(self.cluster.partitions[partition].is_tiered && self.cluster.brokers[broker].lacks_store)
    }

    /// Chooses a new broker for the replica at index `position` of the partition's replica list. The choice has two steps: first the racks
    /// that hold the fewest of the partition's other replicas, then the broker in those racks for which the move has the highest gain.
    /// Returns `None` if no eligible broker has enough free space.
    pub(crate) fn best_broker(&self, partition: usize, position: usize) -> Option<Candidate> {
        let replicas = &self.replicas[partition];
        let weight = weight(self.cluster, partition, position);
        let others_in = |rack: usize| {
            let others = replicas.iter().enumerate().filter(|(at, _)| *at != position);
            others.filter(|(_, broker)| broker.is_some_and(|at| self.brokers[at].rack == rack)).count()
                as isize
        };
        let from = replicas[position].map(|at| &self.brokers[at]);
        let crowding = from.map_or(0, |from| others_in(from.rack));
        let moved = replica_at(position);
        let relief = from.map_or(0.0, |from| from.cost - self.baseline.cost(from.load - weight))
            + replicas[position].map_or(0.0, |from| self.topics.relief(partition, moved, from));
        let share = self.baseline.share(weight);
        let price = (share[Measure::Replicas] + share[Measure::Size]) / 2.0;
        let bytes = self.cluster.partitions[partition].bytes;
        let least_burden = self.topics.least_burden(partition, moved);
        let mut best: Option<Candidate> = None;
        for (broker, to) in self.brokers.iter().enumerate() {
            if to.room >= bytes && self.is_free(broker, partition) && self.can_serve(broker, partition) {
                let crowding = others_in(to.rack) - crowding;
                if best.is_some_and(|best| best.crowding < crowding) {
                    continue;
                }
                let burden = self.baseline.cost(to.load + weight) - to.cost;
                // Skips a broker that cannot beat `best` even with `least_burden`. For most brokers, this saves a call to `topics.burden`.
                if best.is_some_and(|best| {
                    best.crowding == crowding && relief - burden - least_burden <= best.gain * price
                }) {
                    continue;
                }
                let gain = (relief - burden - self.topics.burden(partition, moved, broker)) / price;
                if best.is_none_or(|best| crowding < best.crowding || gain > best.gain) {
                    best = Some(Candidate { broker, crowding, gain });
                }
            }
        }
        best
    }

    /// Finds the follower whose promotion to preferred leader has the highest gain. Returns the follower's index in the partition's replica
    /// list, and the gain.
    pub(crate) fn best_leader(&self, partition: usize) -> Option<(usize, f64)> {
        let weight = Load::of_leadership(&self.cluster.partitions[partition]);
        let leader = self.replicas[partition][0]?;
        let from = &self.brokers[leader];
        let relief = from.cost - self.baseline.cost(from.load - weight)
            + self.topics.relief(partition, LEADERSHIP, leader);
        let price = ELECTION_PRICE * self.baseline.share(weight)[Measure::Leaders];
        let gains = self.replicas[partition].iter().enumerate().skip(1).filter_map(|(position, broker)| {
            let broker = broker.filter(|at| self.brokers[*at].takes && self.can_serve(*at, partition))?;
            let to = &self.brokers[broker];
            let burden = self.baseline.cost(to.load + weight) - to.cost;
            Some((position, (relief - burden - self.topics.burden(partition, LEADERSHIP, broker)) / price))
        });
        gains.max_by(|a, b| a.1.total_cmp(&b.1))
    }

    /// Moves a replica to the broker `to`. The old broker's free space (`room`) does not grow, because the disk space is freed only after
    /// the move has finished.
    pub(crate) fn relocate(&mut self, partition: usize, position: usize, to: usize) {
        let from = self.replicas[partition][position].replace(to);
        self.shift(weight(self.cluster, partition, position), from, Some(to));
        self.topics.shift(partition, replica_at(position), from, Some(to));
        self.brokers[to].room -= self.cluster.partitions[partition].bytes;
    }

    /// Removes one of several replicas of a partition.
    pub(crate) fn remove(&mut self, partition: usize, position: usize) {
        if position == 0 {
            self.promote(partition, 1);
        }
        let position = position.max(1);
        let from = self.replicas[partition].remove(position);
        self.shift(weight(self.cluster, partition, position), from, None);
        self.topics.shift(partition, replica_at(position), from, None);
    }

    /// Makes the replica at index `position` of the partition's replica list the preferred leader.
    pub(crate) fn promote(&mut self, partition: usize, position: usize) {
        let replicas = &mut self.replicas[partition];
        let from = replicas[0];
        let to = replicas[position];
        replicas[..=position].rotate_right(1);
        self.topics.shift(partition, LEADERSHIP, from, to);
        self.shift(Load::of_leadership(&self.cluster.partitions[partition]), from, to);
    }

    fn shift(&mut self, weight: Load, from: Option<usize>, to: Option<usize>) {
        for (broker, change) in [(from, Load::default() - weight), (to, weight)] {
            if let Some(place) = broker.map(|at| &mut self.brokers[at]) {
                place.load = place.load + change;
                place.cost = self.baseline.cost(place.load);
            }
        }
    }
}

/// The load that a replica adds to its broker.
fn weight(cluster: &ClusterLoad, partition: usize, position: usize) -> Load {
    let partition = &cluster.partitions[partition];
    match position {
        0 => Load::of_replica(partition) + Load::of_leadership(partition),
        _ => Load::of_replica(partition),
    }
}
