//! Logs that could not be opened or created: the reason, and further attempts.

use std::collections::BTreeSet;
use std::sync::Arc;

use storage::log_dirs::{FoundLog, OpenLogError};
use types::TopicIdPartition;

use super::hosting::host;
use super::start::{is_claimed, open};
use crate::Broker;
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

/// Opens a log that could not be opened yet, or makes one that could not be made when its partition came.
pub(super) fn try_again(broker: &Arc<Broker>, id: TopicIdPartition) {
    match broker.partitions().unopened_logs().reason(&id) {
        Some(Unopened::NotYet { found, .. }) => {
            open(broker, &found);
        }
        Some(Unopened::NotMade(_)) => make_again(broker, id),
        // Its topic was deleted, and the log may belong to another topic with the same name.
        Some(Unopened::Unreadable { .. } | Unopened::Offline(_)) | None => {}
    }
}

fn make_again(broker: &Arc<Broker>, id: TopicIdPartition) {
    let _hosting = broker.partitions().hosting();
    let image = broker.metadata().image();
    let topic = image.topics.by_id(id.topic_id);
    match topic.and_then(|topic| Some((topic, topic.partition(id.partition)?))) {
        Some((topic, partition)) if partition.replicas.contains(&broker.identity().node_id) => {
            let hosted = host(broker, &image, topic, id.partition, partition, &BTreeSet::new());
            hosted.into_iter().for_each(|it| it.notify(broker));
        }
        _ => drop(broker.partitions().unopened_logs().forget(&id)),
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
