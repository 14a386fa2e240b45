//! A cluster that grows and shrinks again. The controllers give the new brokers their share by themselves; an operator drains them.

use std::rc::Rc;
use std::time::Duration;

use balance::{ClusterLoad, Move};
use config::CORDONED_LOG_DIRS;
use metadata::{MetadataImage, PartitionImage};
use protocol::messages::alter_partition_reassignments_request::{
    AlterPartitionReassignmentsRequest, ReassignablePartition, ReassignableTopic,
};
use protocol::messages::incremental_alter_configs_request::{
    AlterConfigsResource, AlterableConfig, IncrementalAlterConfigsRequest,
};
use protocol::messages::unregister_broker_request::UnregisterBrokerRequest;
use tokio::task::spawn_local;
use tokio::time::{sleep, timeout};
use types::NodeId;

use super::client::Client;
use super::machine::End;
use super::network::Place;
use super::plan::{NODES, PlannedFault};
use super::waiting::until;
use super::whole::image;
use super::{Cluster, faults};

/// The mean pause of the operator.
const PAUSE: Duration = Duration::from_millis(100);
/// How long a fault waits for a move that it can hit.
const AMBUSH: Duration = Duration::from_secs(2);

/// Half of the faults happen on the way up, and half on the way down.
pub(super) async fn happen(cluster: &Rc<Cluster>) {
    let (up, down) = cluster.plan.troubles.split_at(cluster.plan.troubles.len() / 2);
    let newcomers: Vec<NodeId> = (NODES as Place + 1..=cluster.plan.brokers).map(NodeId).collect();
    tokio::join!(hit_moves(cluster, up), join(cluster, &newcomers));
    until(cluster, "new_brokers_get_their_share", || without_share(cluster, &newcomers)).await;
    let operator = spawn_local(leave(cluster.clone(), newcomers));
    hit_moves(cluster, down).await;
    until(cluster, "drains_end", || {
        let members = cluster.machines.iter().filter(|machine| machine.is_member()).count();
        (!operator.is_finished()).then(|| format!("{members} nodes are left"))
    })
    .await;
}

/// Two faults at a time, as soon as a partition moves.
async fn hit_moves(cluster: &Rc<Cluster>, troubles: &[PlannedFault]) {
    let is_moving = || image(cluster).is_some_and(|it| partitions(&it).any(PartitionImage::is_reassigning));
    for pair in troubles.chunks(2) {
        let _ = timeout(AMBUSH, async {
            while !is_moving() {
                sleep(cluster.plan.delay).await;
            }
        })
        .await;
        let hits: Vec<_> = pair.iter().map(|it| spawn_local(faults::befall(cluster.clone(), *it))).collect();
        for hit in hits {
            // Panics are counted elsewhere.
            let _ = hit.await;
        }
    }
}

async fn join(cluster: &Rc<Cluster>, newcomers: &[NodeId]) {
    for id in newcomers {
        sleep(PAUSE * cluster.entropy.below(4) as u32).await;
        cluster.machine(id.0).join(cluster);
    }
}

fn without_share(cluster: &Cluster, newcomers: &[NodeId]) -> Option<String> {
    let Some(image) = image(cluster) else { return Some("no controller leads".to_owned()) };
    let replicas = |id: &NodeId| partitions(&image).filter(|it| it.isr.contains(id)).count();
    let mean = partitions(&image).map(|it| it.replicas.len()).sum::<usize>() / cluster.plan.brokers as usize;
    let poor = newcomers.iter().find(|id| replicas(id) < mean / 2)?;
    Some(format!("node {poor} has {} replicas, and the mean is {mean}", replicas(poor)))
}

/// Drains the brokers, some at a time, stops them, and unregisters them. What a fault prevents is tried again.
async fn leave(cluster: Rc<Cluster>, newcomers: Vec<NodeId>) {
    let mut operator = Client::new(&cluster, "operator".to_owned());
    for leaving in newcomers.chunks(3 + cluster.entropy.below(7) as usize) {
        while !drain(&mut operator, leaving).await {
            operator.pause(PAUSE).await;
        }
        for id in leaving {
            let machine = cluster.machine(id.0);
            machine.retire();
            machine.end(&cluster, End::CleanStop).await;
            while image(&cluster).is_none_or(|image| image.cluster.broker(*id).is_some()) {
                let request = UnregisterBrokerRequest { broker_id: id.0, ..Default::default() };
                let _ = operator.call(operator.draw_node(), &request).await;
                operator.pause(PAUSE).await;
            }
        }
    }
}

/// One step: the cordons first, and then the moves. Returns whether the brokers are empty.
async fn drain(operator: &mut Client, leaving: &[NodeId]) -> bool {
    let Some(image) = image(&operator.cluster) else { return false };
    let is_open = |id: &&NodeId| image.cluster.broker(**id).is_some_and(|it| it.has_uncordoned_directories());
    let open: Vec<&NodeId> = leaving.iter().filter(is_open).collect();
    for id in &open {
        let _ = operator.call(id.0, &cordon(**id)).await;
    }
    if !open.is_empty() {
        return false;
    }
    if !partitions(&image).any(|it| it.replicas.iter().any(|id| leaving.contains(id))) {
        return true;
    }
    if let Ok(plan) = balance::drain(&ClusterLoad::of_image(&image), leaving) {
        operator.tell(&format!("drains {leaving:?}: {} moves", plan.moves.len()));
        let topics = plan.moves.iter().map(reassignment).collect();
        let request = AlterPartitionReassignmentsRequest { timeout_ms: 1_000, topics, ..Default::default() };
        let _ = operator.call(operator.draw_node(), &request).await;
    }
    false
}

fn cordon(broker: NodeId) -> IncrementalAlterConfigsRequest {
    let (name, value) = (CORDONED_LOG_DIRS.to_owned(), Some("*".to_owned()));
    let resource = AlterConfigsResource {
        resource_type: metadata::ConfigResourceType::Broker.id(),
        resource_name: broker.to_string(),
        configs: vec![AlterableConfig { name, value, ..Default::default() }],
        ..Default::default()
    };
    IncrementalAlterConfigsRequest { resources: vec![resource], ..Default::default() }
}

/// A move as AlterPartitionReassignments has it.
pub(super) fn reassignment(it: &Move) -> ReassignableTopic {
    let (partition_index, replicas) = (it.partition.partition.0, Some(it.to.iter().map(|id| id.0).collect()));
    let partitions = vec![ReassignablePartition { partition_index, replicas, ..Default::default() }];
    ReassignableTopic { name: it.partition.topic.to_string(), partitions, ..Default::default() }
}

fn partitions(image: &MetadataImage) -> impl Iterator<Item = &PartitionImage> {
    image.topics.iter().flat_map(|topic| topic.partitions.values()).map(|partition| &**partition)
}
