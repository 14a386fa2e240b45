//! Checks that a cluster is complete: every partition has a leader, every replica is in sync, all replicas are equal.

use std::collections::BTreeMap;
use std::sync::Arc;

use handlers::ControllerHandlers;
use metadata::MetadataImage;
use record::{AnyBatch, Batches};
use storage::{Log, ReadRequest, ReadUpTo};
use types::{Offset, PartitionIndex, TopicIdPartition};

use super::Cluster;
use super::ledger::PartitionId;
use super::network::Place;
use super::plan::{COMPACTED, TABLE};
use crate::invariants::Violation;

/// What is missing so that every node is running, and every partition has a leader and all its replicas in sync; `None` if nothing is.
pub(super) fn missing(cluster: &Cluster) -> Option<String> {
    let served: Vec<_> = cluster.machines.iter().filter_map(|machine| machine.served()).collect();
    if served.len() < cluster.machines.iter().filter(|machine| machine.is_member()).count() {
        return Some(format!("{} nodes serve", served.len()));
    }
    let Some(active) = active_controller(cluster) else { return Some("no controller leads".to_owned()) };
    let image = active.controller.image();
    for topic in image.topics.iter() {
        for (index, partition) in &topic.partitions {
            let place = format!("{}-{index}", topic.name);
            if partition.leader.is_none() {
                return Some(format!("{place} has no leader"));
            }
            if partition.isr.len() < partition.replicas.len() {
                return Some(format!("{place} has {:?} in sync", partition.isr));
            }
        }
    }
    None
}

/// The controller that leads; the newest one if an older one does not know of it yet.
pub(super) fn active_controller(cluster: &Cluster) -> Option<ControllerHandlers> {
    let controllers = cluster.machines.iter().filter_map(|machine| machine.served()?.controllers);
    let active = controllers.filter(|it| it.controller.is_active());
    active.max_by_key(|it| it.controller.quorum().epoch)
}

/// The metadata of that controller.
pub(super) fn image(cluster: &Cluster) -> Option<Arc<MetadataImage>> {
    Some(active_controller(cluster)?.controller.image())
}

/// The logs of all running brokers.
pub(super) fn replicas(cluster: &Cluster) -> BTreeMap<TopicIdPartition, Vec<(Place, Arc<Log>)>> {
    let mut replicas = BTreeMap::<_, Vec<_>>::new();
    for machine in &cluster.machines {
        let Some(handlers) = machine.served().and_then(|served| served.handlers) else { continue };
        for partition in handlers.broker.partitions().all() {
            replicas.entry(partition.id()).or_default().push((machine.id, partition.log().clone()));
        }
    }
    replicas
}

/// The leader of a partition, according to the controller; `None` while there is none, or no controller.
pub(super) fn leader(cluster: &Cluster, topic: &str, index: i32) -> Option<Place> {
    partition(cluster, topic, index)?.0
}

/// The epoch in which a broker leads a partition, according to itself.
pub(super) fn led_epoch(cluster: &Cluster, node: Place, (topic_id, index): PartitionId) -> Option<i32> {
    let id = TopicIdPartition { topic_id, partition: PartitionIndex(index) };
    Some(cluster.machine(node).served()?.handlers?.broker.partitions().get(&id)?.led_epoch()?.0)
}

/// The same of the broker that has the locks for the share sessions at `node`, which may only stand in for that leader.
pub(super) fn locking_epoch(cluster: &Cluster, node: Place, id: PartitionId) -> Option<i32> {
    led_epoch(cluster, node, id).or_else(|| {
        let image = cluster.machine(node).served()?.handlers?.broker.metadata().image();
        let known =
            image.topics.partition(id.0, PartitionIndex(id.1)).filter(|_| cluster.plan.is_diskless)?;
        led_epoch(cluster, known.leader?.0, id).filter(|epoch| *epoch == known.leader_epoch.0)
    })
}

/// The same for the first partition of `__consumer_offsets`.
pub(super) fn coordinator_epoch(cluster: &Cluster, node: Place) -> Option<i32> {
    let image = cluster.machine(node).served()?.handlers?.broker.partitions().metadata().image();
    led_epoch(cluster, node, (image.topics.id_of("__consumer_offsets")?, 0))
}

/// The in-sync replicas of a partition, according to the controller.
pub(super) fn in_sync(cluster: &Cluster, topic: &str, index: i32) -> Vec<Place> {
    partition(cluster, topic, index).map(|(_, in_sync)| in_sync).unwrap_or_default()
}

/// Its leader and its in-sync replicas.
fn partition(cluster: &Cluster, topic: &str, index: i32) -> Option<(Option<Place>, Vec<Place>)> {
    let image = active_controller(cluster)?.controller.image();
    let partition = image.topics.by_name(topic)?.partition(PartitionIndex(index))?;
    let in_sync = partition.isr.iter().map(|replica| replica.0).collect();
    Some((partition.leader.map(|leader| leader.0), in_sync))
}

/// All replicas have the same batches, as far as all have them on their disks, below the highest high watermark. A follower may have a lower one until the next
/// append: the response that makes it truncate its log also contains the high watermark, and is not repeated, as in
/// Kafka.
pub(super) fn replicas_are_equal(cluster: &Cluster) -> Result<(), Violation> {
    for (id, logs) in &replicas(cluster) {
        // Each replica compacts and deletes at its own times.
        if [COMPACTED, TABLE].contains(&cluster.ledger.borrow().name(id.topic_id)) {
            continue;
        }
        let end = logs.iter().map(|(_, log)| log.high_watermark()).max().unwrap_or_default();
        let start = logs.iter().map(|(_, log)| log.offsets().local_start).max().unwrap_or_default();
        let mut first: Option<(Place, Vec<u8>)> = None;
        for (node, log) in logs {
            let place = || format!("{} of node {node}", log.path().display());
            let from = if log.is_tiered() || cluster.plan.has_groups || cluster.plan.is_diskless {
                start
            } else {
                log.log_start_offset()
            };
            let content = content(log, from, end)
                .map_err(|error| Violation::new("replicas_can_be_read", format!("{}: {error}", place())))?;
            let (other, before) = first.get_or_insert_with(|| (*node, content.clone()));
            if *before != content {
                let batches = |bytes: &[u8]| Batches::new(bytes.to_vec().into()).filter_map(Result::ok);
                let told = |batch: AnyBatch| {
                    (batch.last_offset(), batch.verify_crc().map_err(|error| error.to_string()))
                };
                let at = before.iter().zip(&content).position(|(one, other)| one != other);
                let damaged = batches(before)
                    .map(told)
                    .zip(batches(&content).map(told))
                    .find(|(one, other)| one != other);
                let first = format!("the first at {at:?}, batches {damaged:?}");
                let (lengths, place) = ((before.len(), content.len()), place());
                let detail = format!(
                    "{place} differs from that of node {other} below {end}: {lengths:?} bytes, {first}"
                );
                return Err(Violation::new("replicas_are_equal", detail));
            }
        }
    }
    Ok(())
}

/// The bytes of a log from one offset to another.
pub(super) fn content(log: &Log, mut from: Offset, end: Offset) -> Result<Vec<u8>, String> {
    let mut content = Vec::new();
    while from < end {
        let request = ReadRequest { from, bytes_max: 1, up_to: ReadUpTo::LogEnd, whole_first_batch: true };
        let Some(region) = log.read(request).map_err(|error| error.to_string())?.region else { break };
        let bytes = region.read().map_err(|error| error.to_string())?;
        let last = Batches::new(bytes.clone()).filter_map(Result::ok).last();
        let Some(AnyBatch::Batch(last)) = last else { break };
        content.extend_from_slice(&bytes);
        from = last.header().last_offset().plus(1);
    }
    Ok(content)
}
