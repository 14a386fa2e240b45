//! Replicas that left an ISR in the outage that later took the rest of it.
//!
//! When all brokers fail together, the controller still removes them one at a time. Those that leave first are not eligible leader
//! replicas, because the rest of the ISR could have gone on without them. But a leader acknowledges nothing without them until
//! it has confirmed the removal. If the rest return with corrupt logs before that, such a replica is the best leader.
//!
//! So the record that removes a replica also lists it as a [stand-in](super::stand_ins), where the next controller finds it. The list ends
//! when the leader shows that it has applied that record, by AlterPartition, which it sends at once, or by a heartbeat. A broker of Apache
//! Kafka does not wait, and confirms only with its next heartbeat.

use std::collections::BTreeMap;

use metadata::{MetadataImage, MetadataRecord, PartitionImage};
use protocol::records::partition_change_record::PartitionChangeRecord;
use types::{NodeId, Offset, PartitionIndex, TopicIdPartition};

/// The partitions that have both a leader and stand-ins.
#[derive(Clone, Debug, Default)]
pub(crate) struct Departures {
    /// The offset that the leader has to reach.
    unconfirmed: BTreeMap<TopicIdPartition, Offset>,
}

impl Departures {
    /// Those of an image that was loaded.
    pub(crate) fn of(image: &MetadataImage) -> Self {
        let mut unconfirmed = BTreeMap::new();
        for topic in image.topics.iter() {
            for (index, _) in topic.partitions.iter().filter(|(_, it)| confirmer(it).is_some()) {
                unconfirmed.insert(
                    TopicIdPartition { topic_id: topic.id, partition: *index },
                    image.provenance.offset,
                );
            }
        }
        Self { unconfirmed }
    }

    /// A broker has applied the log up to `applied`, so the partitions that it leads go on without the replicas removed until then.
    pub(crate) fn confirmations(
        &self,
        image: &MetadataImage,
        broker: NodeId,
        applied: Offset,
    ) -> Vec<MetadataRecord> {
        if !image.features.has_eligible_leader_replicas() {
            return Vec::new();
        }
        let seen = self
            .unconfirmed
            .iter()
            .filter(|(id, at)| **at <= applied && confirmer_of(image, id) == Some(broker));
        let record = |id: &TopicIdPartition| PartitionChangeRecord {
            topic_id: id.topic_id,
            partition_id: id.partition.0,
            last_known_elr: Some(Vec::new()),
            ..Default::default()
        };
        seen.map(|(id, _)| record(id).into()).collect()
    }

    /// Follows the log: `after` is the image with the record.
    pub(crate) fn replay(&mut self, after: &MetadataImage, record: &MetadataRecord, offset: Offset) {
        match record {
            MetadataRecord::PartitionChange(change) => {
                let id = TopicIdPartition {
                    topic_id: change.topic_id,
                    partition: PartitionIndex(change.partition_id),
                };
                match confirmer_of(after, &id) {
                    Some(_) => self.unconfirmed.insert(id, offset),
                    None => self.unconfirmed.remove(&id),
                };
            }
            MetadataRecord::RemoveTopic(_) | MetadataRecord::ClearElr(_) => {
                self.unconfirmed.retain(|id, _| confirmer_of(after, id).is_some());
            }
            _ => {}
        }
    }
}

/// The leader of a partition, if it has departures to confirm.
fn confirmer(partition: &PartitionImage) -> Option<NodeId> {
    partition.leader.filter(|_| partition.has_departures())
}

fn confirmer_of(image: &MetadataImage, id: &TopicIdPartition) -> Option<NodeId> {
    confirmer(image.topics.partition(id.topic_id, id.partition)?)
}
