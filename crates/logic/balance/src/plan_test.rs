//! Tests of plans, for random loads and for small fixed clusters.

use std::collections::BTreeSet;

use types::load::Rates;
use types::{NodeId, TopicPartition};

use crate::*;

/// A seeded random number generator. Each call returns a number below the given bound.
fn numbers(seed: u64) -> impl FnMut(usize) -> usize {
    let mut state = seed.wrapping_mul(0x9E37_79B9_7F4A_7C15);
    move |bound| {
        state = state.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1_442_695_040_888_963_407);
        (state >> 33) as usize % bound
    }
}

/// A cluster whose brokers are numbered from 0 and spread over the racks. `brokers` and `racks` are counts. `partitions` lists the replicas
/// of each partition. The partitions have no load.
fn cluster(brokers: i32, racks: i32, partitions: &[&[i32]]) -> ClusterLoad {
    let broker = |id| Broker {
        id: NodeId(id),
        rack: (racks > 0).then(|| format!("rack-{}", id % racks)),
        availability: Availability::Serving,
        room: u64::MAX,
        lacks_store: false,
    };
    let partition = |(index, replicas): (i32, &&[i32])| {
        Partition::new(
            TopicPartition::new("t", index),
            replicas.iter().copied().map(NodeId).collect(),
            Health::InSync,
        )
    };
    ClusterLoad {
        brokers: (0..brokers).map(broker).collect(),
        partitions: (0..).zip(partitions).map(partition).collect(),
    }
}

/// A cluster with all replicas on the first half of the brokers (at least 3 brokers). About a tenth of the partitions are 100 times as
/// large as a typical partition, and about a tenth are 100 times as busy.
fn random_cluster(seed: u64, brokers: i32, racks: i32, partitions: usize) -> ClusterLoad {
    let mut below = numbers(seed);
    let mut cluster = cluster(brokers, racks, &[]);
    for number in 0..partitions {
        let mut old: Vec<_> = (0..(brokers / 2).max(3)).map(NodeId).collect();
        let replicas = (0..[1, 2, 3, 3][below(4)]).map(|_| old.swap_remove(below(old.len()))).collect();
        let mut skewed =
            |unit: u64| unit * [1, 1, 1, 1, 1, 1, 10, 10, 10, 100][below(10)] * below(1000) as u64;
        let bytes = skewed(100_000);
        let rates = Rates { bytes_in: skewed(100), bytes_out: skewed(200) };
        let name = TopicPartition::new(format!("topic-{}", number / 12), (number % 12) as i32);
        let cpu = (rates.bytes_in + rates.bytes_out) as f64 / 1e8;
        cluster.partitions.push(Partition {
            bytes,
            rates,
            cpu,
            ..Partition::new(name, replicas, Health::InSync)
        });
    }
    cluster
}

fn apply(cluster: &mut ClusterLoad, plan: &Plan) {
    for partition in &mut cluster.partitions {
        if let Ok(at) = plan.moves.binary_search_by(|it| it.partition.cmp(&partition.name)) {
            let Move { from, to, .. } = &plan.moves[at];
            assert_eq!((from, to.iter().collect::<BTreeSet<_>>().len()), (&partition.replicas, from.len()));
            partition.replicas.clone_from(to);
        }
    }
}

fn ids(plan: &Plan) -> Vec<Vec<i32>> {
    plan.moves.iter().map(|it| it.to.iter().map(|id| id.0).collect()).collect()
}

fn check_balanced(mut cluster: ClusterLoad, racks: i32, seed: u64) {
    let plan = even_out(&cluster);
    apply(&mut cluster, &plan);
    for measure in Measure::ALL {
        let loads: Vec<f64> = plan.loads.values().map(|(_, after)| after[measure]).collect();
        let mean = loads.iter().sum::<f64>() / loads.len() as f64;
        let whole =
            cluster.partitions.iter().map(|it| (Load::of_replica(it) + Load::of_leadership(it))[measure]);
        let noise = if measure == Measure::Cpu { 0.2 } else { 0.0 };
        let bound = (1.2 * mean).max(mean + whole.fold(noise, f64::max));
        assert!(
            loads.iter().all(|load| *load <= bound),
            "seed {seed}: {measure:?} of {loads:?} exceeds {bound}"
        );
    }
    for partition in cluster.partitions.iter().filter(|_| racks > 0) {
        let used: BTreeSet<_> = partition.replicas.iter().map(|id| id.0 % racks).collect();
        assert_eq!(used.len(), partition.replicas.len(), "seed {seed}: {partition:?}");
    }
    assert_eq!(even_out(&cluster).moves, [], "seed {seed}: the second run");
}

#[test]
fn no_broker_is_far_above_the_mean_of_a_random_load_and_the_second_run_moves_nothing() {
    for seed in 0..60 {
        let mut below = numbers(seed);
        let brokers = 3 * (1 + below(5) as i32);
        let racks = [0, 3][below(2)];
        check_balanced(random_cluster(seed, brokers, racks, 20 + below(500)), racks, seed);
    }
}

#[test]
fn a_new_broker_gets_its_share_with_no_more_copies_than_it_takes() {
    let orders: [&[i32]; 3] = [&[0, 1, 2], &[1, 2, 0], &[2, 0, 1]];
    let plan = even_out(&cluster(4, 0, &orders.repeat(4)));
    let counts = |measure| plan.loads.values().map(|(_, after)| after[measure]).collect::<Vec<_>>();
    assert_eq!((counts(Measure::Replicas), counts(Measure::Leaders)), (vec![9.0; 4], vec![3.0; 4]));
    assert_eq!(plan.moves.iter().flat_map(Move::adding).count(), 9);
    assert!(plan.is_worthwhile(0.2));
}

#[test]
fn uneven_leaders_are_mended_without_a_copy() {
    let plan = even_out(&cluster(3, 0, &[&[0, 1, 2][..]; 3]));
    assert_eq!(ids(&plan).iter().map(|to| to[0]).collect::<BTreeSet<_>>(), [1, 2].into());
    assert_eq!(plan.moves.iter().flat_map(Move::adding).count(), 0);
}

#[test]
fn nothing_moves_to_brokers_that_are_down_cordoned_or_full_nor_does_what_is_behind() {
    let changes: [fn(&mut ClusterLoad); 4] = [
        |cluster| cluster.brokers[1].availability = Availability::Down,
        |cluster| cluster.brokers[1].availability = Availability::Cordoned,
        |cluster| cluster.brokers[1].room = 9,
        |cluster| cluster.partitions.iter_mut().for_each(|it| it.health = Health::Behind),
    ];
    let mut uneven = cluster(2, 0, &[&[0][..]; 4]);
    uneven.partitions.iter_mut().for_each(|partition| partition.bytes = 10);
    assert_eq!(ids(&even_out(&uneven)), [[1], [1]]);
    for change in changes {
        let mut cluster = uneven.clone();
        change(&mut cluster);
        assert_eq!(even_out(&cluster).moves, []);
    }
}

#[test]
fn a_drain_moves_only_the_replicas_of_its_brokers_and_keeps_the_racks() {
    for seed in 0..20 {
        let mut cluster = random_cluster(seed, 9, 3, 200);
        let even = even_out(&cluster);
        apply(&mut cluster, &even);
        let leaving = [NodeId(0), NodeId(4)];
        let plan = drain(&cluster, &leaving).expect("there are brokers enough");
        for Move { from, to, .. } in &plan.moves {
            assert!(from.iter().all(|id| to.contains(id) != leaving.contains(id)), "{from:?} to {to:?}");
            assert_eq!(to.iter().map(|id| id.0 % 3).collect::<BTreeSet<_>>().len(), to.len());
        }
        assert!(leaving.iter().all(|id| plan.loads[id].1[Measure::Replicas] == 0.0));
    }
}

#[test]
fn a_drain_names_every_partition_that_cannot_leave() {
    let mut cluster = cluster(4, 0, &[&[0, 1, 2], &[0], &[0], &[0, 3], &[0], &[0, 9], &[0], &[1, 3]]);
    cluster.brokers[3].availability = Availability::Cordoned;
    cluster.brokers.iter_mut().for_each(|broker| broker.room = 100);
    cluster.partitions[1].health = Health::Offline;
    cluster.partitions[2].health = Health::Moving;
    cluster.partitions[4].bytes = 101;
    let obstacles = drain(&cluster, &[NodeId(0)]).expect_err("most cannot leave");
    use Obstacle::*;
    let expected =
        [TooFewBrokers(3), Offline, Moving, Unassignable(NodeId(3)), NoRoom, Unassignable(NodeId(9))];
    assert_eq!(obstacles.into_iter().map(|(_, obstacle)| obstacle).collect::<Vec<_>>(), expected);
}

/// Adds the topic `busy`, with six partitions of this size on these brokers.
fn add_busy_topic(cluster: &mut ClusterLoad, replicas: &[i32], bytes: u64) {
    cluster.partitions.extend((0..6).map(|index| {
        let replicas = replicas.iter().copied().map(NodeId).collect();
        Partition { bytes, ..Partition::new(TopicPartition::new("busy", index), replicas, Health::InSync) }
    }));
}

/// How many partitions of the topic `busy` each of the first three brokers leads after the plan.
fn busy_leaders(cluster: &mut ClusterLoad, plan: &Plan) -> [usize; 3] {
    apply(cluster, plan);
    let busy = || cluster.partitions.iter().filter(|it| &*it.name.topic == "busy");
    [0, 1, 2].map(|id| busy().filter(|it| it.replicas[0] == NodeId(id)).count())
}

#[test]
fn a_busy_topic_is_spread_although_empty_partitions_even_out_the_counts() {
    let orders: [&[i32]; 3] = [&[0, 1, 2], &[1, 2, 0], &[2, 0, 1]];
    for (idle_factor, busy_factor) in [(1, 1), (3, 1), (3, 3)] {
        for bytes in [100, 50_000, 1 << 30] {
            let idle = [(0, 29), (1, 35), (2, 36)].map(|(at, count)| vec![&orders[at][..idle_factor]; count]);
            let mut cluster = cluster(3, 0, &idle.concat());
            add_busy_topic(&mut cluster, &orders[0][..busy_factor], bytes);
            let plan = even_out(&cluster);
            assert_eq!(busy_leaders(&mut cluster, &plan), [2; 3], "{idle_factor}, {busy_factor}, {bytes}");
            assert_eq!(even_out(&cluster).moves, []);
        }
    }
}

#[test]
fn a_drain_does_not_put_a_busy_topic_on_the_broker_with_the_fewest_empty_partitions() {
    let mut cluster = cluster(4, 0, &[vec![&[0][..]; 29], vec![&[1]; 35], vec![&[2]; 36]].concat());
    add_busy_topic(&mut cluster, &[3], 1_000);
    let plan = drain(&cluster, &[NodeId(3)]).expect("there are brokers enough");
    assert_eq!(busy_leaders(&mut cluster, &plan), [2; 3]);
}

#[test]
fn a_plan_shows_who_leads_and_elects_the_preferred_leaders_that_can_lead() {
    let mut cluster = cluster(3, 0, &[&[0, 1, 2], &[1, 2, 0], &[2, 0, 1]]);
    cluster.partitions.iter_mut().for_each(|partition| partition.leader = Some(NodeId(0)));
    cluster.partitions[2].health = Health::Behind;
    let plan = even_out(&cluster);
    let leaders = plan.loads.values().map(|(before, after)| [before, after].map(|it| it[Measure::Leaders]));
    assert_eq!(leaders.collect::<Vec<_>>(), [[3.0, 2.0], [0.0, 1.0], [0.0, 0.0]]);
    assert_eq!((plan.moves, plan.elections), (vec![], vec![TopicPartition::new("t", 1)]));
}

#[test]
fn a_broker_without_a_store_gets_only_partitions_that_are_not_tiered() {
    let mut cluster = cluster(3, 0, &[&[0][..]; 12]);
    cluster.brokers[1].lacks_store = true;
    cluster.partitions[..8].iter_mut().for_each(|partition| partition.is_tiered = true);
    cluster.partitions[8..].iter_mut().for_each(|partition| partition.name.topic = "untiered".into());
    let arriving = |plan: Plan| {
        let moves = plan.moves.into_iter().filter(|it| it.to == [NodeId(1)]);
        Vec::from_iter(moves.map(|it| it.partition.topic.to_string()))
    };
    // Moving the fourth untiered partition would even out the counts, but would put the whole topic on one broker.
    assert_eq!(arriving(even_out(&cluster)), ["untiered"; 3]);
    assert_eq!(arriving(drain(&cluster, &[NodeId(0)]).expect("broker 2 has a store")), ["untiered"; 4]);
    cluster.brokers[2].lacks_store = true;
    let obstacles = (0..8).map(|index| (TopicPartition::new("t", index), Obstacle::NoStore));
    assert_eq!(drain(&cluster, &[NodeId(0)]), Err(obstacles.collect()));
}

#[test]
fn an_empty_broker_without_a_store_does_not_unbalance_the_others() {
    let mut cluster = cluster(5, 0, &[&[0][..], &[1], &[2], &[3]].repeat(25));
    cluster.brokers[4].lacks_store = true;
    cluster.partitions.iter_mut().for_each(|partition| partition.is_tiered = true);
    assert_eq!(even_out(&cluster).moves, []);
}

#[test]
fn the_leader_of_a_diskless_partition_sends_records_only_to_consumers() {
    let sent = |is_diskless| {
        let idle =
            Partition::new(TopicPartition::new("t", 0), [1, 2, 3].map(NodeId).to_vec(), Health::InSync);
        let partition = Partition { is_diskless, rates: Rates { bytes_in: 100, bytes_out: 7 }, ..idle };
        Load::of_leadership(&partition)[Measure::BytesOut] as u64
    };
    assert_eq!([false, true].map(sent), [207, 7]);
}

#[test]
fn a_drain_removes_replicas_only_if_they_follow_the_brokers_and_too_few_of_these_stay() {
    let drained = |cluster: &ClusterLoad, leaving: &[i32]| {
        let plan =
            drain(cluster, &Vec::from_iter(leaving.iter().copied().map(NodeId))).map_err(|all| all[0].1)?;
        let brokers =
            |it: &Move| Vec::from_iter(std::collections::BTreeSet::from_iter(it.to.iter().map(|id| id.0)));
        Ok(Vec::from_iter(plan.moves.iter().map(brokers)))
    };
    let mut cluster = cluster(3, 0, &[&[0, 1, 2], &[2, 0, 1], &[2, 1]]);
    assert_eq!(drained(&cluster, &[2]), Err(Obstacle::TooFewBrokers(3)));
    cluster.partitions.iter_mut().for_each(|it| it.may_shrink = true);
    assert_eq!(drained(&cluster, &[2]), Ok(vec![vec![0, 1]; 3]));
    assert_eq!(drained(&cluster, &[1, 2]), Ok(vec![vec![0]; 3]));
    assert_eq!(drained(&cluster, &[0, 1, 2]), Err(Obstacle::TooFewBrokers(3)));
    cluster.brokers[0].availability = Availability::Down;
    assert_eq!(drained(&cluster, &[2]), Err(Obstacle::Down(NodeId(0))));
    assert_eq!(drained(&cluster, &[0]), Ok(vec![vec![1, 2]; 2]));
}
