//! Continuous balancing with a controller, whose brokers copy, fail and return.

use std::collections::BTreeMap;
use std::time::Duration;

use balance::{Balancer, Move, Step};
use config::BalanceConfig;
use metadata::PartitionImage;
use types::load::{BrokerLoad, DirectoryLoad, Rates, ReplicaLoad};
use types::{NodeId, TopicPartition};

use crate::fixture::Cluster;
use crate::partitions::reassign::Reassignment;

const CONFIG: BalanceConfig = BalanceConfig {
    is_enabled: true,
    interval: Duration::from_secs(60),
    threshold: 0.2,
    throttled_rate: 5_000,
};
const PARTITIONS: i32 = 24;

/// Numbers below a bound, from a seed.
fn numbers(seed: u64) -> impl FnMut(usize) -> usize {
    let mut state = seed.wrapping_mul(0x9E37_79B9_7F4A_7C15);
    move |bound| {
        state = state.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1_442_695_040_888_963_407);
        (state >> 33) as usize % bound
    }
}

/// A cluster with the topic `t`, which has three replicas.
struct Play {
    cluster: Cluster,
    balancer: Balancer,
    config: BalanceConfig,
    now: Duration,
    /// The bytes a second that are written to each partition.
    bytes_in: Vec<u64>,
    /// The moves that have begun.
    moves: Vec<Move>,
}

impl Play {
    fn new(brokers: i32) -> Self {
        let mut cluster = Cluster::of(brokers);
        cluster.create("t", PARTITIONS, 3);
        let balancer = Balancer::default();
        let bytes_in = vec![0; PARTITIONS as usize];
        Self { cluster, balancer, config: CONFIG, now: Duration::ZERO, bytes_in, moves: Vec::new() }
    }

    fn join(&mut self, id: i32) {
        self.cluster.register(NodeId(id));
        self.cluster.unfence(NodeId(id));
    }

    fn partitions(&self) -> Vec<PartitionImage> {
        (0..PARTITIONS).map(|index| self.cluster.partition("t", index)).collect()
    }

    /// Ten seconds pass, and the balancer takes a step.
    fn tick(&mut self) {
        self.now += Duration::from_secs(10);
        let controller = &self.cluster.controller;
        let rate = self.config.throttled_rate;
        let records = match self.balancer.next(controller.image(), &self.config, self.now) {
            Step::Wait => return,
            Step::Measure => {
                return drop(self.balancer.plan(controller.image(), &self.reports(), &self.config, self.now));
            }
            Step::Begin(moves) => {
                self.moves.extend(moves.clone());
                controller.decide_begin_moves(&moves, rate).records
            }
            Step::Cancel(partitions) => {
                let undo = |it: TopicPartition| Reassignment {
                    topic: it.topic.to_string(),
                    partition: it.partition,
                    replicas: None,
                };
                controller
                    .decide_reassign(&partitions.into_iter().map(undo).collect::<Vec<_>>(), true)
                    .records
            }
            Step::End(moved) => controller.decide_end_moves(&moved, rate).records,
        };
        let before = self.partitions();
        self.cluster.append(&records);
        let staying =
            |it: &PartitionImage| it.isr.iter().filter(|id| !it.adding_replicas.contains(id)).count();
        for (before, after) in before.iter().zip(self.partitions()) {
            assert!(after.isr.len() >= staying(before), "a step has shrunk an ISR: {before:?} to {after:?}");
        }
    }

    fn reports(&self) -> BTreeMap<NodeId, BrokerLoad> {
        let replicas = (0..).zip(&self.bytes_in).map(|(index, bytes_in): (i32, _)| ReplicaLoad {
            partition: TopicPartition::new("t", index),
            bytes: 0,
            is_future: false,
            rates: Rates { bytes_in: *bytes_in, bytes_out: 0 },
        });
        let directories = vec![DirectoryLoad { replicas: replicas.collect(), ..DirectoryLoad::default() }];
        [(NodeId(1), BrokerLoad { directories, cpu: None })].into()
    }

    /// The replicas on active brokers catch up.
    fn copy(&mut self) {
        for index in 0..PARTITIONS {
            for id in self.cluster.partition("t", index).replicas {
                let now = self.cluster.partition("t", index);
                let is_behind = now.replicas.contains(&id) && !now.isr.contains(&id);
                if is_behind && now.leader.is_some() && self.cluster.controller.is_active(id) {
                    self.cluster.join_isr("t", index, id);
                }
            }
        }
    }

    fn run(&mut self, ticks: usize) {
        for _ in 0..ticks {
            self.tick();
            self.copy();
        }
    }

    fn counts(&self, has: impl Fn(&PartitionImage, NodeId) -> bool) -> Vec<usize> {
        let partitions = self.partitions();
        let brokers = self.cluster.controller.image().cluster.brokers();
        brokers.map(|broker| partitions.iter().filter(|it| has(it, broker.id)).count()).collect()
    }

    fn throttles(&self) -> usize {
        let settings =
            self.cluster.controller.image().configs.iter().flat_map(|(_, settings)| settings.keys());
        settings.filter(|key| key.contains("throttled")).count()
    }
}

#[test]
fn a_broker_that_joins_gets_its_share_under_a_throttle_that_is_removed() {
    let mut play = Play::new(3);
    play.run(20);
    assert_eq!(play.moves, [], "the cluster is even");
    play.join(4);
    while play.moves.is_empty() {
        play.tick();
    }
    assert_eq!(
        (play.throttles(), play.counts(|it, id| it.adding_replicas.contains(&id))),
        (4, vec![0, 0, 0, 5])
    );
    play.run(20);
    assert!(play.counts(|it, id| it.replicas.contains(&id)).iter().all(|count| (16..=20).contains(count)));
    assert_eq!((play.counts(|it, id| it.leader == Some(id)), play.throttles()), (vec![6; 4], 0));
}

#[test]
fn a_topic_keeps_its_own_list_of_throttled_replicas() {
    let mut play = Play::new(3);
    let key = balance::THROTTLED_REPLICAS[0];
    play.cluster.set_topic_config("t", key, "0:1,5:2");
    play.join(4);
    play.run(40);
    assert_ne!(play.moves, []);
    let settings = play.cluster.controller.image().configs.of(&metadata::ConfigResource::topic("t"));
    assert_eq!((settings[key].as_str(), play.throttles()), ("0:1,5:2", 1));
}

#[test]
fn nothing_moves_while_it_is_off_or_a_broker_is_down() {
    let mut play = Play::new(3);
    play.join(4);
    play.config.is_enabled = false;
    play.run(20);
    play.config.is_enabled = true;
    play.cluster.fence(NodeId(2));
    play.run(20);
    assert_eq!(play.moves, []);
    play.cluster.unfence(NodeId(2));
    play.run(20);
    assert_ne!(play.moves, []);
}

#[test]
fn moves_to_a_broker_that_stays_away_are_cancelled() {
    let mut play = Play::new(3);
    play.join(4);
    while play.moves.is_empty() {
        play.tick();
    }
    play.cluster.fence(NodeId(4));
    play.run(40);
    assert_eq!((play.counts(|it, id| it.replicas.contains(&id)), play.throttles()), (vec![24, 24, 24, 0], 0));
}

#[test]
fn rates_that_waver_by_a_tenth_move_nothing_once_the_cluster_is_even() {
    for seed in 0..10 {
        let mut play = Play::new(6);
        let mut below = numbers(seed);
        let means: Vec<usize> = (0..PARTITIONS).map(|_| 1_000_000 + below(9_000_000)).collect();
        for tick in 0..400 {
            play.bytes_in = means.iter().map(|mean| (mean * (95 + below(11)) / 100) as u64).collect();
            play.run(1);
            if tick == 200 {
                play.moves.clear();
            }
        }
        assert_eq!(play.moves, [], "seed {seed}");
    }
}

#[test]
fn a_cluster_that_grows_to_twelve_brokers_ends_even_whatever_fails_on_the_way() {
    for seed in 0..20 {
        let mut play = Play::new(3);
        let mut below = numbers(seed);
        for id in 4..=12 {
            play.join(id);
            for _ in 0..below(12) {
                let broker = NodeId(1 + below(id as usize) as i32);
                match below(8) {
                    0 => {
                        play.cluster.fence(broker);
                        play.run(below(40));
                        play.cluster.unfence(broker);
                    }
                    1 => play.balancer = Balancer::default(),
                    2 => play.tick(),
                    _ => play.run(1),
                }
            }
        }
        play.run(150);
        let replicas = play.counts(|it, id| it.replicas.contains(&id));
        assert!(replicas.iter().all(|count| (5..=7).contains(count)), "seed {seed}: {replicas:?}");
        assert!(play.partitions().iter().all(|it| it.isr.len() == 3 && !it.is_reassigning()), "seed {seed}");
        assert_eq!(play.throttles(), 0, "seed {seed}");
    }
}
