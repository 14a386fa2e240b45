//! Takes partitions into service and out of it.

use std::collections::BTreeSet;
use std::sync::Arc;

use metadata::{MetadataImage, PartitionImage, TopicImage};
use protocol::link_codes::LinkState;
use storage::Log;
use types::{LeaderEpoch, NodeId, PartitionIndex, TopicIdPartition, TopicPartition};

use super::unopened;
use crate::Broker;
use crate::partition::{LeadershipChange, Partition, ReplicationProgress};
use crate::partitions::unopened_logs::Unopened;

/// A partition with a new leadership. Requests that wait on it have not been notified yet.
#[must_use]
pub(super) struct Followed {
    partition: Arc<Partition>,
    progress: ReplicationProgress,
}

impl Followed {
    /// Notifies the requests that wait on the partition. This is called after the broker's image has changed, because clients may
    /// ask for the new leader next.
    pub(super) fn notify(self, broker: &Arc<Broker>) {
        let listeners = broker.partitions().listeners();
        listeners.after_replication(&self.partition, self.progress);
        listeners.check_delayed(&self.partition.id());
        broker.coordinators().follow(&self.partition);
    }
}

/// Serves a new partition, whose log is created unless it is in `made`. Of a known one only the leadership is applied, and the caller
/// notifies waiting requests.
pub(super) fn host(
    broker: &Arc<Broker>,
    image: &MetadataImage,
    topic: &TopicImage,
    index: PartitionIndex,
    partition: &PartitionImage,
    made: &BTreeSet<TopicIdPartition>,
) -> Option<Followed> {
    let id = TopicIdPartition { topic_id: topic.id, partition: index };
    if let Some(hosted) = broker.partitions().get(&id) {
        return match hosted.try_apply_leadership(change(image, topic, partition)) {
            Ok(progress) => Some(follow(broker, hosted, partition, progress)),
            Err(change) => {
                follow_later(broker.clone(), hosted, change);
                None
            }
        };
    }
    let name = TopicPartition { topic: topic.name.clone(), partition: index };
    // A directory that has failed since has taken its new logs with it.
    if let Some(log) = made.get(&id).and_then(|_| broker.partitions().log_dirs().get(&name)) {
        serve(broker, image, topic, index, partition, log);
        return None;
    }
    if broker.partitions().log_dirs().has_log_of(&name) || broker.partitions().unopened_logs().is_offline(&id)
    {
        return None;
    }
    let config = broker.config().topic(image, &topic.name);
    match broker.partitions().log_dirs().create(&name, topic.id, config, broker.partitions().clock().now_ms())
    {
        Ok(log) => serve(broker, image, topic, index, partition, log),
        Err(error) => {
            if broker.partitions().unopened_logs().note(id, Unopened::NotMade(error.to_string())) {
                tracing::error!(code = "log-not-served", partition = %name, %error, "log not created, its partition is not served yet");
            }
        }
    }
    None
}

/// Starts to serve a partition whose log is open.
pub(super) fn serve(
    broker: &Arc<Broker>,
    metadata: &MetadataImage,
    topic: &TopicImage,
    index: PartitionIndex,
    image: &PartitionImage,
    log: Arc<Log>,
) {
    let id = TopicIdPartition { topic_id: topic.id, partition: index };
    let name = TopicPartition { topic: topic.name.clone(), partition: index };
    let partition = Partition::new(broker.partitions().context().clone(), id, name, log);
    let is_held =
        broker.tiered_storage().is_some_and(|tier| tier.resumption.guard_opened(metadata, &partition, image));
    let progress = partition.apply_leadership(change(metadata, topic, image));
    follow(broker, partition.clone(), image, progress).notify(broker);
    broker.directory_assignments().note(broker.partitions(), &partition, image);
    broker.partitions().insert(partition);
    if progress.has_proposal {
        // Proposals are sent only for partitions that can be found.
        broker.partitions().listeners().isr_proposals().add(id);
    }
    if is_held {
        broker.partitions().context().bucket.held.notify_one();
    }
    broker.partitions().unopened_logs().forget(&id);
}

/// Has a partition copy its leader, if it is to, once it knows who leads.
fn follow(
    broker: &Arc<Broker>,
    partition: Arc<Partition>,
    image: &PartitionImage,
    progress: ReplicationProgress,
) -> Followed {
    match image.leader.filter(|_| partition.leadership().leader() != NodeId::NONE) {
        Some(leader) if leader != broker.metadata().node_id() => {
            broker.replica_fetchers().fetchers().follow(&partition, leader, image.leader_epoch);
        }
        _ => broker.replica_fetchers().fetchers().leave(&partition.id()),
    }
    Followed { partition, progress }
}

/// Changes the leadership of a partition once the disk has let go of a write to it: the others do not wait for that disk.
fn follow_later(broker: Arc<Broker>, partition: Arc<Partition>, change: LeadershipChange) {
    tracing::debug!(partition = %partition.name(), "a change of leader waits for a write to the disk");
    broker.partitions().blocking().spawn(move || {
        let progress = partition.apply_leadership(change);
        broker.partitions().listeners().after_replication(&partition, progress);
        let _hosting = broker.partitions().hosting();
        let (image, id) = (broker.metadata().image(), partition.id());
        let is_hosted = broker.partitions().get(&id).is_some_and(|hosted| Arc::ptr_eq(&hosted, &partition));
        let topic = image.topics.by_id(id.topic_id).filter(|_| is_hosted);
        let known = topic.and_then(|topic| topic.partition(id.partition));
        // Where the metadata is at a later leader by now, that change is on its way like this one.
        if let Some(known) = known.filter(|known| known.leader_epoch == partition.leader_epoch()) {
            follow(&broker, partition, known, ReplicationProgress::default()).notify(&broker);
        }
    });
}

/// A topic that is being restored, or cut back for a link, has no leader here, so that no client and no replica uses its logs.
fn change(metadata: &MetadataImage, topic: &TopicImage, image: &PartitionImage) -> LeadershipChange {
    LeadershipChange {
        leader: image
            .leader
            .filter(|_| backup::restore_of(metadata, &topic.name).is_none())
            .filter(|_| metadata.links.state_of(topic.id) != Some(LinkState::Cutting))
            .unwrap_or(NodeId::NONE),
        leader_epoch: image.leader_epoch,
        partition_epoch: image.partition_epoch,
        replicas: image.replicas.clone(),
        isr: image.isr.clone(),
        adding: match image.eligible_leader_replicas.iter().any(|id| image.replicas.contains(id)) {
            true => 0,
            false => u16::try_from(image.adding_replicas.len()).unwrap_or(0),
        },
        has_departures: image.has_departures(),
    }
}

pub(super) fn delete_topic(broker: &Broker, topic: &TopicImage) {
    for index in topic.partitions.keys() {
        delete_partition(broker, topic, *index, None);
    }
}

/// Takes a partition away whose topic was deleted, or whose replica is on other brokers now, where `led_by` leads.
pub(super) fn delete_partition(
    broker: &Broker,
    topic: &TopicImage,
    index: PartitionIndex,
    led_by: Option<(NodeId, LeaderEpoch)>,
) {
    let id = TopicIdPartition { topic_id: topic.id, partition: index };
    if let Some(unopened) = broker.partitions().unopened_logs().forget(&id) {
        unopened::take_away(broker.partitions(), &unopened);
    }
    let Some(partition) = stop_serving(broker, &id, led_by) else { return };
    partition.await_writes();
    if let Err(error) =
        broker.partitions().log_dirs().delete(partition.name(), broker.partitions().clock().now_ms())
    {
        tracing::error!(code = "disk-error", partition = %partition.name(), %error, "log of a deleted partition not marked yet");
    }
}

/// Stops serving partitions whose logs are lost, for this reason. No new logs are created while the node runs.
pub(crate) fn take_offline(broker: &Broker, partitions: &[TopicPartition], reason: &str) {
    let _hosting = broker.partitions().hosting();
    let image = broker.metadata().image();
    // If there is a log, it belongs to a newer topic with the same name.
    for name in partitions.iter().filter(|name| broker.partitions().log_dirs().get(name).is_none()) {
        let Some(topic_id) = image.topics.id_of(&name.topic) else { continue };
        let id = TopicIdPartition { topic_id, partition: name.partition };
        broker.partitions().unopened_logs().note(id, Unopened::Offline(reason.to_owned()));
        stop_serving(broker, &id, None);
    }
}

/// Ends a partition's life here, and wakes the requests that wait on it.
fn stop_serving(
    broker: &Broker,
    id: &TopicIdPartition,
    led_by: Option<(NodeId, LeaderEpoch)>,
) -> Option<Arc<Partition>> {
    let partition = broker.partitions().remove(id)?;
    partition.retire(led_by);
    broker.replica_fetchers().fetchers().leave(id);
    broker.partitions().listeners().check_delayed(id);
    broker.coordinators().forget(&partition);
    Some(partition)
}
