//! Continuous balancing: decides when the active controller measures the load of the brokers, and which moves the controller begins.
//!
//! [`Balancer`] is a state machine without IO. Its driver calls [`Balancer::next`] periodically, and carries out the returned [`Step`].
//! After a failover, the new active controller starts with a new balancer. Running moves finish as ordinary reassignments, and the moves
//! that had not begun are planned again.
//!
//! | the balancer never | because |
//! |---|---|
//! | moves partitions for a small gain | a plan has to be [worthwhile](Plan::is_worthwhile) |
//! | endangers `min.insync.replicas` | only fully in-sync partitions move, and old replicas stay until the new replicas are in sync |
//! | adds load during an outage | the balancer waits while a broker with replicas is down, or while other reassignments run |
//! | oscillates | a plan aims at a load well within the threshold, and a moved partition stays in place for 10 intervals |

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use config::BalanceConfig;
use metadata::{MetadataImage, PartitionImage};
use types::load::BrokerLoad;
use types::{NodeId, TopicPartition};

use crate::{ClusterLoad, Health, Move, Plan, even_out, has_own_rates};

/// The maximum number of new replicas that one broker copies at a time.
const COPIES_MAX: usize = 5;
/// The maximum number of partitions that move at a time.
const MOVES_MAX: usize = 1_000;
/// After a move, a partition stays in place for this many balancing intervals. The pause ends early if the set of brokers that can get
/// replicas changes, for example because a broker is added or cordoned.
const REST_INTERVALS: u32 = 10;
/// The delay before a new broker gets its share of the load. If the balancing interval is shorter, the delay is one interval.
const NEW_BROKER_DELAY: Duration = Duration::from_secs(30);
/// How long a move may wait for a destination broker that is down. After this time, the move is cancelled.
const STALL_TIMEOUT: Duration = Duration::from_secs(300);

/// The state of continuous balancing on the active controller. All times are monotonic.
#[derive(Clone, Debug, Default)]
pub struct Balancer {
    /// The planned moves that have not begun yet.
    queue: Vec<Move>,
    /// The moves that have begun.
    begun: Vec<Move>,
    /// The time since which a running move has been waiting for a broker that is down.
    stalled_since: Option<Duration>,
    /// When the cluster became calm. A cluster is calm while no partition moves and no replica is on a broker that is down.
    calm_since: Option<Duration>,
    /// The brokers that were able to get replicas when the last plan was made.
    planned_for: BTreeSet<NodeId>,
    /// For each partition that has moved within the last [`REST_INTERVALS`] intervals, the time at which the move began.
    moved_at: BTreeMap<TopicPartition, Duration>,
}

/// The next action for the balancer's driver, the code that does the IO on the active controller.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Step {
    /// The driver does nothing.
    Wait,
    /// The driver asks the brokers for their load, and calls [`Balancer::plan`].
    Measure,
    /// The driver begins these moves (`Controller::decide_begin_moves`).
    Begin(Vec<Move>),
    /// The driver cancels the reassignments of these partitions.
    Cancel(Vec<TopicPartition>),
    /// The driver ends the moves of these partitions (`Controller::decide_end_moves`). With an empty list, the driver only removes the
    /// replication throttles that an earlier controller has left behind.
    End(Vec<TopicPartition>),
}

impl Balancer {
    /// Whether balancing is disabled and no move is running. In that case the balancer has no work until the settings change.
    pub fn is_off(&self, config: &BalanceConfig) -> bool {
        !config.is_enabled && self.begun.is_empty()
    }

    /// Returns the next step for the driver. `image` has to contain the metadata records of all earlier steps.
    pub fn next(&mut self, image: &MetadataImage, config: &BalanceConfig, now: Duration) -> Step {
        if !self.begun.is_empty() {
            return self.follow(image, config, now);
        }
        if !config.is_enabled || !is_calm(image) {
            self.queue = Vec::new();
            self.calm_since = None;
            return Step::Wait;
        }
        if !self.queue.is_empty() {
            self.begun = self.take_wave();
            self.moved_at.extend(self.begun.iter().map(|it| (it.partition.clone(), now)));
            self.calm_since = None;
            return Step::Begin(self.begun.clone());
        }
        let has_new_broker = !serving(image).is_subset(&self.planned_for);
        let delay = if has_new_broker { config.interval.min(NEW_BROKER_DELAY) } else { config.interval };
        if now < *self.calm_since.get_or_insert(now) + delay {
            Step::Wait
        } else if has_own_rates(image, config.throttled_rate) {
            Step::End(Vec::new())
        } else {
            Step::Measure
        }
    }

    /// Makes a plan and queues its moves. Returns `None`, and queues nothing, if the plan is not worthwhile. A partition that is missing
    /// from all `reports` is assumed to have no data and no traffic.
    pub fn plan(
        &mut self,
        image: &MetadataImage,
        reports: &BTreeMap<NodeId, BrokerLoad>,
        config: &BalanceConfig,
        now: Duration,
    ) -> Option<Plan> {
        let has_same_brokers = std::mem::replace(&mut self.planned_for, serving(image)) == self.planned_for;
        self.moved_at.retain(|_, at| has_same_brokers && now < *at + config.interval * REST_INTERVALS);
        self.calm_since = Some(now);
        let mut cluster = ClusterLoad::of_image(image);
        cluster.add_reports(reports);
        let resting =
            cluster.partitions.iter_mut().filter(|partition| self.moved_at.contains_key(&partition.name));
        resting.for_each(|partition| partition.health = Health::Moving);
        let plan = Some(even_out(&cluster)).filter(|plan| plan.is_worthwhile(config.threshold))?;
        self.queue.clone_from(&plan.moves);
        Some(plan)
    }

    /// Waits for the moves that have begun. These moves end normally, even if balancing is turned off in the meantime.
    fn follow(&mut self, image: &MetadataImage, config: &BalanceConfig, now: Duration) -> Step {
        let under_way = |it: &Move| partition(image, &it.partition).filter(|it| it.is_reassigning());
        let is_stalled = |it: &&Move| {
            under_way(it).is_some_and(|it| it.adding_replicas.iter().any(|id| !is_active(image, *id)))
        };
        let stalled: Vec<_> = self.begun.iter().filter(is_stalled).map(|it| it.partition.clone()).collect();
        self.stalled_since = (!stalled.is_empty()).then(|| self.stalled_since.unwrap_or(now));
        if self.stalled_since.take_if(|since| now >= *since + STALL_TIMEOUT).is_some() {
            return Step::Cancel(stalled);
        }
        if self.begun.iter().any(|it| under_way(it).is_some()) {
            return Step::Wait;
        }
        // All moves that had begun are over. If a partition has not ended up with the planned replicas, then its move was cancelled or the
        // cluster has changed. The rest of the plan may then be outdated, so the balancer drops the queued moves.
        let has_arrived = |it: &Move| partition(image, &it.partition).is_none_or(|now| now.replicas == it.to);
        if !config.is_enabled || !self.begun.iter().all(has_arrived) {
            self.queue.clear();
        }
        Step::End(self.begun.drain(..).map(|it| it.partition).collect())
    }

    fn take_wave(&mut self) -> Vec<Move> {
        let mut copies: BTreeMap<NodeId, usize> = BTreeMap::new();
        let fits = |next: &mut Move| {
            let has_room = next.adding().all(|id| copies.get(&id).is_none_or(|count| *count < COPIES_MAX));
            next.adding().filter(|_| has_room).for_each(|id| *copies.entry(id).or_default() += 1);
            has_room
        };
        self.queue.extract_if(.., fits).take(MOVES_MAX).collect()
    }
}

fn is_calm(image: &MetadataImage) -> bool {
    let mut partitions = image.topics.iter().flat_map(|topic| topic.partitions.values());
    let is_missed = |id: &NodeId| image.cluster.broker(*id).is_some_and(|broker| !broker.is_active());
    partitions.all(|partition| !partition.is_reassigning() && !partition.replicas.iter().any(is_missed))
}

fn serving(image: &MetadataImage) -> BTreeSet<NodeId> {
    let serving =
        image.cluster.brokers().filter(|broker| broker.is_active() && broker.has_uncordoned_directories());
    serving.map(|broker| broker.id).collect()
}

fn is_active(image: &MetadataImage, id: NodeId) -> bool {
    image.cluster.broker(id).is_some_and(|broker| broker.is_active())
}

fn partition<'a>(image: &'a MetadataImage, name: &TopicPartition) -> Option<&'a PartitionImage> {
    Some(image.topics.by_name(&name.topic)?.partition(name.partition)?)
}
