//! Executes the planned faults of a run.

use std::rc::Rc;
use std::time::Duration;

use protocol::messages::alter_partition_reassignments_request::{
    AlterPartitionReassignmentsRequest, ReassignablePartition, ReassignableTopic,
};
use protocol::messages::alter_replica_log_dirs_request::{
    AlterReplicaLogDir, AlterReplicaLogDirTopic, AlterReplicaLogDirsRequest,
};
use protocol::messages::elect_leaders_request::ElectLeadersRequest;
use tokio::task::spawn_local;
use tokio::time::{sleep, timeout};

use super::client::Client;
use super::machine::{End, fall_and_rise};
use super::network::{CLIENTS, Place};
use super::plan::{DIRECTORIES, Fault, PlannedFault};
use super::{Cluster, tier, voters, whole};

/// Executes all planned faults; when this returns, all of them are over.
pub(super) async fn happen(cluster: &Rc<Cluster>) {
    let mut under_way = Vec::new();
    for trouble in &cluster.plan.troubles {
        sleep(trouble.after).await;
        under_way.push(spawn_local(befall(cluster.clone(), *trouble)));
    }
    for trouble in under_way {
        // Panics are counted elsewhere.
        let _ = trouble.await;
    }
}

/// Executes one; when this returns, it is over.
pub(super) async fn befall(cluster: Rc<Cluster>, trouble: PlannedFault) {
    let PlannedFault { lasts, what, .. } = trouble;
    let ways: Vec<(Place, Place)> = match what {
        Fault::Node(id, end) => return fall_and_rise(&cluster, id, end, lasts).await,
        Fault::Confirmer(end) => {
            let Ok(Ok(())) = timeout(lasts, cluster.confirmer.subscribe().changed()).await else { return };
            let id = *cluster.confirmer.borrow();
            return fall_and_rise(&cluster, id, end, lasts).await;
        }
        Fault::Connections(one, other) => {
            cluster.trace.line("network", &format!("connections between {one} and {other} break"));
            return cluster.network.break_connections(one, other);
        }
        Fault::Everywhere => return fall_everywhere(&cluster, lasts).await,
        Fault::Clock(id, jump_ms) => {
            cluster.trace.line(&format!("node {id}"), &format!("its clock jumps by {jump_ms} ms"));
            cluster.counts.borrow_mut().clock_jumps += 1;
            let clock = cluster.machine(id).clock();
            return clock.set_ms(clock.now_ms() + jump_ms);
        }
        Fault::Leaderships => return move_leaderships(&cluster).await,
        Fault::Directories(id, end) => {
            move_directories(&cluster, id).await;
            let Some(end) = end else { return };
            sleep(Duration::from_millis(cluster.entropy.below(150))).await;
            return fall_and_rise(&cluster, id, end, lasts).await;
        }
        Fault::Store(operation, fault) => return tier::fail(&cluster, operation, fault, lasts).await,
        Fault::Voter(id) => return voters::leave_and_return(&cluster, id, lasts).await,
        Fault::Lossy(one, other) => {
            cluster.trace.line("network", &format!("{what:?} for {lasts:?}"));
            let set = |is_lossy| {
                cluster.network.set_lossy(one, other, is_lossy);
                cluster.network.set_lossy(other, one, is_lossy);
            };
            set(true);
            sleep(lasts).await;
            set(false);
            return;
        }
        Fault::OneWay(from, to) => vec![(from, to)],
        Fault::BothWays(one, other) => vec![(one, other), (other, one)],
        Fault::Alone(one) => {
            let others = (CLIENTS..=cluster.plan.machines()).filter(|other| *other != one);
            others.flat_map(|other| [(one, other), (other, one)]).collect()
        }
    };
    cluster.trace.line("network", &format!("{what:?} for {lasts:?}"));
    cluster.counts.borrow_mut().connections_cut += 1;
    ways.iter().for_each(|(from, to)| cluster.network.cut(*from, *to));
    sleep(lasts).await;
    cluster.trace.line("network", &format!("{what:?} is over"));
    ways.iter().for_each(|(from, to)| cluster.network.mend(*from, *to));
}

/// The power fails for all machines at once, and returns to one after the other.
pub(super) async fn fall_everywhere(cluster: &Rc<Cluster>, down: Duration) {
    let falling = (1..=cluster.plan.machines()).map(|id| {
        let (cluster, down) = (cluster.clone(), down + Duration::from_millis(cluster.entropy.below(400)));
        spawn_local(async move { fall_and_rise(&cluster, id, End::PowerCut, down).await })
    });
    for machine in falling.collect::<Vec<_>>() {
        // Panics are counted elsewhere.
        let _ = machine.await;
    }
}

/// Moves the first replica of every partition to the end, and elects the preferred leaders.
async fn move_leaderships(cluster: &Rc<Cluster>) {
    let Some(active) = whole::active_controller(cluster) else { return };
    let mut topics = Vec::new();
    for topic in active.controller.image().topics.iter() {
        let partitions = topic.partitions.iter().map(|(index, partition)| {
            let mut replicas: Vec<i32> = partition.replicas.iter().map(|replica| replica.0).collect();
            replicas.rotate_left(1);
            ReassignablePartition { partition_index: index.0, replicas: Some(replicas), ..Default::default() }
        });
        let partitions = partitions.collect();
        topics.push(ReassignableTopic { name: topic.name.to_string(), partitions, ..Default::default() });
    }
    let reassign = AlterPartitionReassignmentsRequest { timeout_ms: 1_000, topics, ..Default::default() };
    let elect = ElectLeadersRequest { timeout_ms: 1_000, topic_partitions: None, ..Default::default() };
    let mut admin = Client::new(cluster, "mover".to_owned());
    let node = admin.draw_node();
    let is_moved = admin.call(node, &reassign).await.is_ok() && admin.call(node, &elect).await.is_ok();
    admin.tell(if is_moved { "leaderships are moved" } else { "leaderships may be moved" });
}

/// Moves all replicas of a broker to one of its directories.
async fn move_directories(cluster: &Rc<Cluster>, id: Place) {
    let Some(active) = whole::active_controller(cluster) else { return };
    let image = active.controller.image();
    let topics = image.topics.iter().map(|topic| {
        let own = topic.partitions.iter().filter(|(_, it)| it.replicas.iter().any(|replica| replica.0 == id));
        let partitions = own.map(|(index, _)| index.0).collect();
        AlterReplicaLogDirTopic { name: topic.name.to_string(), partitions, ..Default::default() }
    });
    let path = DIRECTORIES[cluster.entropy.below(2) as usize].to_owned();
    let mut admin = Client::new(cluster, "mover".to_owned());
    admin.tell(&format!("the replicas of node {id} move to {path}"));
    let dirs = vec![AlterReplicaLogDir { path, topics: topics.collect(), ..Default::default() }];
    if let Ok(answer) = admin.call(id, &AlterReplicaLogDirsRequest { dirs, ..Default::default() }).await {
        let partitions = answer.results.iter().flat_map(|topic| &topic.partitions);
        cluster.counts.borrow_mut().moves_between_directories +=
            partitions.filter(|partition| partition.error_code == 0).count() as u64;
    }
}
