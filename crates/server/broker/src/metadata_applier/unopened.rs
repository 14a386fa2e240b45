//! Logs that could not be opened or created: the reason, and their removal.

use metadata::MetadataImage;
use storage::log_dirs::{FoundLog, OpenLogError};
use types::{NodeId, TopicIdPartition};

use crate::partitions::Partitions;
use crate::partitions::unopened_logs::Unopened;

/// Notes why a log is not open; removes it if its partition does not exist any more.
pub(super) fn note(partitions: &Partitions, found: &FoundLog, error: &OpenLogError) {
    let name = &found.name.partition;
    let _hosting = partitions.hosting();
    let (image, node_id) = (partitions.metadata().image(), partitions.metadata().node_id());
    let topic_id = image.topics.id_of(&name.topic).filter(|_| is_claimed(node_id, &image, found));
    let (reason, found) = (error.to_string(), found.clone());
    let unopened = match error.is_temporary() {
        true => Unopened::NotYet { reason, found },
        false => Unopened::Unreadable { reason, found },
    };
    let Some(topic_id) = topic_id else { return take_away(partitions, &unopened) };
    let id = TopicIdPartition { topic_id, partition: name.partition };
    if partitions.unopened_logs().note(id, unopened) {
        tracing::error!(code = "log-not-served", partition = %name, %error, "log not opened, its partition is not served");
    }
}

/// Removes a log that could not be opened and whose partition does not exist any more: it would block a new topic with the same
/// name.
pub(super) fn take_away(partitions: &Partitions, unopened: &Unopened) {
    let dirs = partitions.log_dirs();
    let (found, taken) = match unopened {
        // As at a start: an operator may inspect it.
        Unopened::Unreadable { found, .. } => (found, dirs.set_aside(found)),
        // Nothing is wrong with it, and the disk may be full.
        Unopened::NotYet { found, .. } => (found, dirs.delete_unopened(found, partitions.clock().now_ms())),
        Unopened::NotMade(_) | Unopened::Offline(_) => return,
    };
    if let Err(error) = taken {
        tracing::error!(code = "disk-error", partition = %found.name.partition, %error, "log of a deleted partition not removed yet");
    }
}

/// Whether the partition of this log is still assigned to this broker. A topic that was created again has another id.
pub(super) fn is_claimed(node_id: NodeId, image: &MetadataImage, found: &FoundLog) -> bool {
    let Some(topic) = image.topics.by_name(&found.name.partition.topic) else { return false };
    let is_same_topic = found.topic_id.is_none_or(|id| id == topic.id);
    let partition = topic.partition(found.name.partition.partition);
    is_same_topic && partition.is_some_and(|partition| partition.replicas.contains(&node_id))
}
