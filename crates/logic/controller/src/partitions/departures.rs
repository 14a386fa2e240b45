//! Replicas that left an ISR in the outage that later took the rest of it.
//!
//! When all brokers fail together, the controller still removes them one at a time. Those that leave first are not eligible leader
//! replicas, because the rest of the ISR could have gone on without them. But as long as no leader has reported that it knows of the
//! removal, it can only have done so for one heartbeat interval. If the rest then return with corrupt logs, such a replica is the best
//! leader.
//!
//! Only the active controller hears the leaders, so this state is not in the log. When an ISR becomes empty, its departures are written to
//! the partition's last known eligible leader replicas.

use metadata::{MetadataImage, MetadataRecord};
use protocol::records::partition_change_record::PartitionChangeRecord;
use types::{NodeId, Offset, PartitionIndex, SortedMap, SortedSet, TopicIdPartition};

/// A replica that was removed from an ISR by the record at `offset`.
#[derive(Clone, Copy, Debug)]
struct Departure {
    replica: NodeId,
    offset: Offset,
}

/// The removals from ISRs that no leader is known to have seen.
#[derive(Clone, Debug, Default)]
pub(crate) struct Departures {
    /// In the order of the log.
    unconfirmed: SortedMap<TopicIdPartition, Vec<Departure>>,
    /// Brokers whose latest registration request does not vouch for their logs.
    damaged: SortedSet<NodeId>,
}

impl Departures {
    /// The replicas of a partition, the last to leave first.
    pub(crate) fn of(&self, id: TopicIdPartition) -> Vec<NodeId> {
        self.unconfirmed.get(&id).into_iter().flatten().rev().map(|it| it.replica).collect()
    }

    /// A broker requests a registration. This takes effect only if the registration is written.
    pub(crate) fn note_registration(&mut self, broker: NodeId, is_intact: bool) {
        match is_intact {
            true => self.damaged.remove(&broker),
            false => self.damaged.insert(broker),
        };
    }

    /// A broker has applied the log up to `applied`, so the partitions that it leads go on without the replicas removed until then.
    pub(crate) fn confirm(&mut self, image: &MetadataImage, broker: NodeId, applied: Offset) {
        self.retain(|id, departure| {
            let partition = image.topics.partition(id.topic_id, id.partition);
            partition.is_some_and(|it| it.leader != Some(broker) || departure.offset > applied)
        });
    }

    /// Follows the log: `before` is the image without the record.
    pub(crate) fn replay(&mut self, before: &MetadataImage, record: &MetadataRecord, offset: Offset) {
        let lost = match record {
            MetadataRecord::PartitionChange(change) => return self.replay_change(before, change, offset),
            MetadataRecord::RegisterBroker(it) if self.damaged.contains(&NodeId(it.broker_id)) => {
                it.broker_id
            }
            MetadataRecord::UnregisterBroker(it) => it.broker_id,
            _ => return,
        };
        self.retain(|_, departure| departure.replica != NodeId(lost));
    }

    fn replay_change(&mut self, before: &MetadataImage, change: &PartitionChangeRecord, offset: Offset) {
        let (topic_id, partition) = (change.topic_id, PartitionIndex(change.partition_id));
        let Some(was) = before.topics.partition(topic_id, partition) else { return };
        let id = TopicIdPartition { topic_id, partition };
        let mut departures = self.unconfirmed.remove(&id).unwrap_or_default();
        if let Some(isr) = &change.isr {
            let left = was.isr.iter().map(|replica| Departure { replica: *replica, offset });
            departures.extend(left);
            departures.retain(|it| !isr.is_empty() && !isr.contains(&it.replica.0));
        }
        if let Some(replicas) = &change.replicas {
            departures.retain(|it| replicas.contains(&it.replica.0));
        }
        if !departures.is_empty() {
            self.unconfirmed.insert(id, departures);
        }
    }

    fn retain(&mut self, stays: impl Fn(&TopicIdPartition, &Departure) -> bool) {
        self.unconfirmed.retain(|id, departures| {
            departures.retain(|departure| stays(id, departure));
            !departures.is_empty()
        });
    }
}
