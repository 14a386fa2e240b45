//! All brokers lose power, and some return with corrupt logs: an intact replica that was in sync leads.

use types::{NodeId, Uuid};

use crate::fixture::Cluster;
use crate::invariants::breaches;
use crate::partitions::elect_leaders::ElectionKind;

/// Three brokers with the partition `t-0`, whose replicas are all in sync.
fn cluster(minimum: &str) -> Cluster {
    let mut cluster = Cluster::of(3);
    cluster.assign("t", &[&[1, 2, 3]]);
    cluster.set_topic_config("t", "min.insync.replicas", minimum);
    cluster
}

/// Fences a broker that has sent no heartbeat.
fn expire(cluster: &mut Cluster, id: i32) {
    let broker = cluster.controller.image().cluster.broker(NodeId(id)).expect("it is registered");
    let records = cluster.controller.fence_records(broker);
    cluster.append(&records);
}

/// Starts a broker again, and unfences it.
fn start(cluster: &mut Cluster, id: i32, is_intact: bool) {
    cluster.now += cluster.controller.settings.broker_session_timeout * 2;
    let epoch = cluster.heartbeat_of(NodeId(id)).epoch;
    cluster.register_with(NodeId(id), |new| {
        new.incarnation_id = Uuid::from_halves(7, epoch.0.unsigned_abs());
        new.previous_epoch = is_intact.then_some(epoch);
    });
    cluster.unfence(NodeId(id));
}

fn leader(cluster: &Cluster) -> Option<i32> {
    cluster.partition("t", 0).leader.map(|id| id.0)
}

#[test]
fn an_intact_replica_leads_in_whatever_order_sessions_end_brokers_return_and_controllers_fail() {
    for seed in 0..1_000 {
        let mut cluster = cluster(["1", "2", "3"][seed as usize % 3]);
        cluster.reseed(seed);
        let draw = |cluster: &Cluster, bound: usize| cluster.random()() as usize % bound;
        let disks = 1 + draw(&cluster, 7);
        let is_intact = |id: i32| disks & (1 << (id - 1)) != 0;
        let (mut down, mut unfenced) = (vec![1, 2, 3], vec![1, 2, 3]);
        while !down.is_empty() {
            let id = down[draw(&cluster, down.len())];
            if unfenced.contains(&id) && draw(&cluster, 3) > 0 {
                expire(&mut cluster, id);
            } else {
                start(&mut cluster, id, is_intact(id));
                down.retain(|it| *it != id);
            }
            unfenced.retain(|it| *it != id);
            if draw(&cluster, 3) == 0 {
                cluster.fail_over();
            }
            assert_eq!(breaches(cluster.controller.image()), Vec::<String>::new(), "seed {seed}");
            let running = leader(&cluster).filter(|id| !down.contains(id));
            assert!(running.is_none_or(is_intact), "seed {seed}: {running:?} leads with a corrupt log");
        }
        assert!(leader(&cluster).is_some(), "seed {seed}: the partition needs no operator");
    }
}

#[test]
fn the_last_leader_leads_if_no_replica_is_intact() {
    let mut cluster = cluster("2");
    (1..=3).for_each(|id| expire(&mut cluster, id));
    [3, 2, 1].into_iter().for_each(|id| start(&mut cluster, id, false));
    assert_eq!(leader(&cluster), Some(3));
}

#[test]
fn a_replica_without_which_the_leader_went_on_is_not_preferred() {
    let mut cluster = cluster("2");
    expire(&mut cluster, 1);
    cluster.fail_over();
    cluster.heartbeat(NodeId(2));
    cluster.fail_over();
    expire(&mut cluster, 2);
    expire(&mut cluster, 3);
    start(&mut cluster, 1, true);
    start(&mut cluster, 2, false);
    start(&mut cluster, 3, false);
    assert_eq!(leader(&cluster), Some(3), "broker 1 may be days behind");
}

#[test]
fn an_operator_ends_the_wait_for_a_replica_that_does_not_return() {
    let waiting = || {
        let mut cluster = cluster("1");
        [2, 3, 1].into_iter().for_each(|id| expire(&mut cluster, id));
        start(&mut cluster, 1, false);
        start(&mut cluster, 2, true);
        assert_eq!(leader(&cluster), None, "broker 3 was in sync for longer");
        cluster
    };
    let mut cluster = waiting();
    cluster.unregister(NodeId(3));
    assert_eq!(leader(&cluster), Some(2));
    let mut cluster = waiting();
    let decided = cluster.controller.decide_elect_leaders(ElectionKind::Unclean, None);
    cluster.append(&decided.records);
    assert_eq!(leader(&cluster), Some(2));
}

#[test]
fn only_a_leader_that_knows_of_a_departure_ends_it() {
    let listed = |cluster: &Cluster| cluster.partition("t", 0).last_known_eligible;
    let mut cluster = cluster("1");
    let earlier = cluster.heartbeat_of(NodeId(1));
    expire(&mut cluster, 3);
    cluster.send(&earlier);
    cluster.heartbeat(NodeId(2));
    assert_eq!(listed(&cluster), [NodeId(3), NodeId(1)]);
    let shrink = cluster.alteration("t", 0, &[NodeId(1)]);
    cluster.alter_partition(NodeId(1), shrink).expect("it leads");
    assert_eq!(listed(&cluster), []);
}

#[test]
fn no_partition_waits_for_a_broker_that_was_unregistered_in_sync() {
    let mut cluster = cluster("1");
    expire(&mut cluster, 2);
    cluster.unregister(NodeId(3));
    expire(&mut cluster, 1);
    start(&mut cluster, 1, false);
    start(&mut cluster, 2, true);
    assert_eq!(leader(&cluster), Some(2));
}

#[test]
fn no_partition_waits_for_a_replica_that_it_has_given_up() {
    let mut cluster = cluster("2");
    cluster.reassign("t", 0, &[1]);
    expire(&mut cluster, 1);
    start(&mut cluster, 1, false);
    assert_eq!(leader(&cluster), Some(1));
}
