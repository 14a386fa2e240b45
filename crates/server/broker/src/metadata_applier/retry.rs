//! Further attempts at the logs that could not be opened or created.

use std::collections::BTreeSet;
use std::sync::Arc;

use types::TopicIdPartition;

use super::hosting::host;
use super::start::open;
use crate::Broker;
use crate::partitions::unopened_logs::Unopened;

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
