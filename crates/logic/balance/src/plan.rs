//! Computes plans: lists of moves that even out the load or drain brokers.

use std::collections::BTreeMap;

use types::{NodeId, TopicPartition};

use crate::layout::Layout;
use crate::measures::{Load, Measure, TOLERANCE};
use crate::{Availability, ClusterLoad, Health};

/// The minimum gain that a move needs in each round of planning. The gain is how much a move lowers the cost, divided by the size of the
/// move (see `Candidate::gain`). The minimum falls from round to round, so the moves with the highest gain are planned first.
///
/// The last minimum, 0.02, is roughly the gain of taking load off a broker that exceeds the tolerance by 1 % of the mean load. A move with
/// a lower gain is planned only to spread a partition over the racks, or to drain a broker.
const GAINS: [f64; 6] = [2.0, 1.0, 0.5, 0.2, 0.07, 0.02];

/// The smallest improvement that makes a plan worthwhile: a broker's distance from the mean load has to shrink by 5 % of the mean.
const IMPROVEMENT_MIN: f64 = 0.05;

/// The moves of a plan, and their effect on the load.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Plan {
    /// The moves, sorted by the names of their partitions.
    pub moves: Vec<Move>,
    /// The partitions that do not move, but whose preferred leader has to be elected, because another broker leads them.
    pub elections: Vec<TopicPartition>,
    /// The load of each broker before and after the moves and elections.
    pub loads: BTreeMap<NodeId, (Load, Load)>,
    /// Whether the plan spreads a partition over more racks.
    mends_racks: bool,
    /// The largest distance of a broker's load from the mean before the moves: 0.3 is 30 % above or below the mean. Only distances that the
    /// plan reduces by at least [`IMPROVEMENT_MIN`] count.
    mended_distance: f64,
}

/// The reassignment of one partition: the partition gets different replicas, or the same replicas in a different order.
#[derive(Clone, Debug, PartialEq, Eq)]
#[allow(missing_docs, reason = "the names say it")]
pub struct Move {
    pub partition: TopicPartition,
    pub from: Vec<NodeId>,
    pub to: Vec<NodeId>,
    /// The size of one replica, in bytes.
    pub bytes: u64,
}

/// Why a partition cannot leave a broker.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Obstacle {
    /// Too few brokers can take replicas. The value is the partition's replication factor.
    TooFewBrokers(usize),
    /// The partition would lose a replica while this broker, which stays, is down.
    Down(NodeId),
    /// The partition has no leader from which a broker could copy the records.
    Offline,
    /// The partition is being reassigned, and its target replicas include the broker that is to be drained.
    Moving,
    /// Besides the replica that has to move, the partition has a replica on a broker that is cordoned or not registered. The value is that
    /// broker's id. The new assignment would still include that broker, which is not allowed.
    Unassignable(NodeId),
    /// No eligible broker has enough free disk space for the replica.
    NoRoom,
    /// The partition is tiered, and too few of the other brokers have remote storage.
    NoStore,
}

impl Move {
    /// The brokers that get a new replica, and therefore have to copy the partition.
    pub fn adding(&self) -> impl Iterator<Item = NodeId> {
        self.to.iter().copied().filter(|id| !self.from.contains(id))
    }
}

impl Plan {
    /// Whether the plan is worth carrying out. It is if it does at least one of two things:
    ///
    /// - It spreads a partition over more racks.
    /// - It brings an outlier closer to the mean load, by at least 5 % of the mean. An outlier is a broker whose load differs from the mean
    ///   by more than `threshold` in some measure. For example, a `threshold` of 0.1 means 10 % of the mean.
    pub fn is_worthwhile(&self, threshold: f64) -> bool {
        self.mends_racks || self.mended_distance > threshold
    }

    fn of(layout: &Layout<'_>, before: &[Load], mends_racks: bool) -> Self {
        let ClusterLoad { brokers, partitions } = layout.cluster;
        let changed = partitions.iter().zip(&layout.replicas).filter_map(|(partition, replicas)| {
            let to: Vec<NodeId> =
                replicas.iter().map(|at| Some(brokers[(*at)?].id)).collect::<Option<_>>()?;
            let from = &partition.replicas;
            let bytes = partition.bytes;
            (to != *from).then(|| Move { partition: partition.name.clone(), from: from.clone(), to, bytes })
        });
        let mut moves: Vec<Move> = changed.collect();
        moves.sort_by(|a, b| a.partition.cmp(&b.partition));
        let mut plan = Self { moves, mends_racks, ..Self::default() };
        for ((broker, place), before) in brokers.iter().zip(&layout.brokers).zip(before) {
            plan.loads.insert(broker.id, (*before, place.load));
            let [before, after] = [*before, place.load].map(|load| layout.baseline.distance(load));
            let mended =
                Measure::ALL.into_iter().filter(|it| before[*it].abs() - after[*it].abs() >= IMPROVEMENT_MIN);
            plan.mended_distance = mended.map(|it| before[it].abs()).fold(plan.mended_distance, f64::max);
        }
        plan.add_elections(layout);
        plan
    }

    /// Planning assumes that the preferred leaders lead. Where another broker leads, this function books the load of the leadership on that
    /// broker, and plans an election if all replicas are in sync.
    fn add_elections(&mut self, layout: &Layout<'_>) {
        for (index, partition) in layout.cluster.partitions.iter().enumerate() {
            let (Some(leader), Some(&preferred)) = (partition.leader, partition.replicas.first()) else {
                continue;
            };
            if leader == preferred {
                continue;
            }
            let stays = self.moves.binary_search_by(|it| it.partition.cmp(&partition.name)).is_err();
            let can_lead = partition.health == Health::InSync
                && layout.replicas[index][0]
                    .is_some_and(|at| layout.brokers[at].takes && layout.can_serve(at, index));
            if stays && can_lead {
                self.elections.push(partition.name.clone());
            }
            let load = Load::of_leadership(partition);
            for (broker, change) in [(preferred, Load::default() - load), (leader, load)] {
                let Some((before, after)) = self.loads.get_mut(&broker) else { continue };
                *before = *before + change;
                if stays && !can_lead {
                    *after = *after + change;
                }
            }
        }
    }
}

/// Spreads the replicas of each partition over the racks, and evens out the load of the serving brokers (active and not cordoned). As far
/// as possible, each of these brokers ends within 5 % of the mean load in every [`Measure`], and with its share of the replicas and leaders of
/// each topic. A partition moves only if all its replicas are in sync and on serving brokers.
pub fn even_out(cluster: &ClusterLoad) -> Plan {
    let mut layout = Layout::new(cluster, &[], TOLERANCE);
    let before: Vec<Load> = layout.brokers.iter().map(|place| place.load).collect();
    let may_move = |at: &usize| {
        let is_serving = |broker: &Option<usize>| broker.is_some_and(|at| layout.brokers[at].takes);
        cluster.partitions[*at].health == Health::InSync && layout.replicas[*at].iter().all(is_serving)
    };
    let mut movable: Vec<usize> = (0..cluster.partitions.len()).filter(may_move).collect();
    // The partitions are sorted by partition index and then by topic. This order gives a new broker some partitions of every topic, instead
    // of all partitions of a few topics.
    movable.sort_by_key(|at| (cluster.partitions[*at].name.partition, &cluster.partitions[*at].name.topic));
    let mut mends_racks = false;
    for (round, gain_min) in GAINS.into_iter().enumerate() {
        loop {
            let mut steps = movable.iter().filter(|at| choose_leader(&mut layout, **at, gain_min)).count();
            for partition in movable.iter().copied() {
                for position in (0..layout.replicas[partition].len()).rev() {
                    let best = layout.best_broker(partition, position);
                    if let Some(to) =
                        best.filter(|to| to.crowding < 0 || (to.crowding == 0 && to.gain >= gain_min))
                    {
                        layout.relocate(partition, position, to.broker);
                        mends_racks |= to.crowding < 0;
                        steps += 1;
                    }
                }
            }
            if steps == 0 || round + 1 < GAINS.len() {
                break;
            }
        }
    }
    Plan::of(&layout, &before, mends_racks)
}

/// Moves all replicas from the `leaving` brokers to the least loaded brokers. A replica goes to a rack without other replicas of its
/// partition, if there is such a rack. No other replica moves. A partition that [may shrink](crate::Partition::may_shrink) loses the
/// replicas for which no broker is left.
///
/// # Errors
/// Each partition that cannot be moved off the `leaving` brokers, with the reason.
pub fn drain(cluster: &ClusterLoad, leaving: &[NodeId]) -> Result<Plan, Vec<(TopicPartition, Obstacle)>> {
    let mut layout = Layout::new(cluster, leaving, 0.0);
    let before: Vec<Load> = layout.brokers.iter().map(|place| place.load).collect();
    let is_concerned = |at: &usize| cluster.partitions[*at].replicas.iter().any(|id| leaving.contains(id));
    let mut concerned: Vec<usize> = (0..cluster.partitions.len()).filter(is_concerned).collect();
    concerned.sort_by_key(|at| std::cmp::Reverse(cluster.partitions[*at].bytes));
    let obstacle =
        |at: &usize| Some((cluster.partitions[*at].name.clone(), leave(&mut layout, *at, leaving).err()?));
    let mut obstacles: Vec<_> = concerned.iter().filter_map(obstacle).collect();
    if !obstacles.is_empty() {
        obstacles.sort();
        return Err(obstacles);
    }
    let had_leader_there = |at: &&usize| leaving.contains(&cluster.partitions[**at].replicas[0]);
    concerned
        .iter()
        .filter(had_leader_there)
        .for_each(|at| _ = choose_leader(&mut layout, *at, GAINS[GAINS.len() - 1]));
    Ok(Plan::of(&layout, &before, false))
}

fn leave(layout: &mut Layout<'_>, at: usize, leaving: &[NodeId]) -> Result<(), Obstacle> {
    let brokers = &layout.cluster.brokers;
    let partition = &layout.cluster.partitions[at];
    match partition.health {
        Health::Offline => return Err(Obstacle::Offline),
        Health::Moving => return Err(Obstacle::Moving),
        Health::InSync | Health::Behind => {}
    }
    let replicas = || partition.replicas.iter().zip(&layout.replicas[at]);
    let is_unassignable =
        |place: &Option<usize>| place.is_none_or(|at| brokers[at].availability == Availability::Cordoned);
    if let Some((id, _)) = replicas().find(|(id, place)| !leaving.contains(id) && is_unassignable(place)) {
        return Err(Obstacle::Unassignable(*id));
    }
    let positions: Vec<usize> =
        (0..partition.replicas.len()).filter(|it| leaving.contains(&partition.replicas[*it])).collect();
    let free = || (0..brokers.len()).filter(|broker| layout.is_free(*broker, at));
    let (moved, removed) = positions.split_at(free().count().min(positions.len()));
    if !removed.is_empty() {
        // A broker that is down would take a replica, or has to be in sync before another replica is removed.
        let staying = || brokers.iter().filter(|it| !leaving.contains(&it.id));
        if let Some(down) = staying().find(|it| partition.may_shrink && it.availability == Availability::Down)
        {
            return Err(Obstacle::Down(down.id));
        }
        if !partition.may_shrink || removed.len() == partition.replicas.len() {
            return Err(Obstacle::TooFewBrokers(partition.replicas.len()));
        }
    }
    if free().filter(|broker| layout.can_serve(*broker, at)).count() < moved.len() {
        return Err(Obstacle::NoStore);
    }
    for position in moved {
        let to = layout.best_broker(at, *position).ok_or(Obstacle::NoRoom)?;
        layout.relocate(at, *position, to.broker);
    }
    removed.iter().rev().for_each(|position| layout.remove(at, *position));
    Ok(())
}

/// Gives a partition another preferred leader, if the gain is at least `gain_min`. Returns whether the leader has changed.
fn choose_leader(layout: &mut Layout<'_>, partition: usize, gain_min: f64) -> bool {
    let best = layout.best_leader(partition).filter(|(_, gain)| *gain >= gain_min);
    best.inspect(|(position, _)| layout.promote(partition, *position)).is_some()
}
