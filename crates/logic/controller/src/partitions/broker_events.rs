//! The changes of partitions when a broker starts, stops, or loses a log directory.

use metadata::{MetadataRecord, PartitionImage, TopicImage};
use types::{NodeId, PartitionIndex, Uuid};

use super::changed::TopicRules;
use crate::Controller;

/// An event of a broker. It is not in the image yet: its record is part of the same decision.
#[derive(Clone, Copy, Debug)]
pub(crate) enum BrokerEvent {
    /// It leaves ISRs and loses its leaderships.
    Leaves(NodeId),
    /// As `Leaves`, for good: no partition waits for it as a stand-in.
    IsRemoved(NodeId),
    /// It may become leader.
    Comes(NodeId),
    /// It lost records that were not synced: it leaves the ISRs and the eligible leader replicas.
    LostItsTail(NodeId),
}

impl BrokerEvent {
    fn leaver(self) -> Option<NodeId> {
        match self {
            Self::Leaves(broker) | Self::IsRemoved(broker) | Self::LostItsTail(broker) => Some(broker),
            Self::Comes(_) => None,
        }
    }
}

impl Controller {
    /// The changes that an event makes to those partitions that `concerns` picks, by topic id and partition.
    pub(crate) fn partition_changes(
        &self,
        event: BrokerEvent,
        concerns: impl Fn(&PartitionImage) -> bool,
    ) -> Vec<MetadataRecord> {
        let topics = self.image().topics.iter_by_id();
        let changes = topics.flat_map(|topic| {
            let concerned = topic.partitions.values().any(|partition| concerns(partition));
            concerned.then(|| self.changes_of_topic(topic, event, &concerns)).into_iter().flatten()
        });
        changes.collect()
    }

    fn changes_of_topic(
        &self,
        topic: &TopicImage,
        event: BrokerEvent,
        concerns: &impl Fn(&PartitionImage) -> bool,
    ) -> Vec<MetadataRecord> {
        let rules = self.topic_rules(topic);
        let concerned = topic.partitions.iter().filter(|(_, partition)| concerns(partition));
        let changes = concerned
            .filter_map(|(index, partition)| self.after_event(event, topic, *index, partition, rules));
        changes.collect()
    }

    /// The change that an event makes to one partition.
    pub(crate) fn change_after(
        &self,
        event: BrokerEvent,
        topic_id: Uuid,
        index: PartitionIndex,
    ) -> Option<MetadataRecord> {
        let topic = self.image().topics.by_id(topic_id)?;
        self.after_event(event, topic, index, topic.partition(index)?, self.topic_rules(topic))
    }

    fn after_event(
        &self,
        event: BrokerEvent,
        topic: &TopicImage,
        index: PartitionIndex,
        partition: &PartitionImage,
        rules: TopicRules,
    ) -> Option<MetadataRecord> {
        let may_lead = |broker| self.may_lead(partition, broker, event);
        self.changed(topic, index, partition, rules, &may_lead, |change| {
            change.isr.retain(|member| Some(*member) != event.leaver());
            match event {
                BrokerEvent::Leaves(broker) if partition.isr.contains(&broker) => {
                    change.departed = Some(broker)
                }
                BrokerEvent::LostItsTail(broker) => change.lost_its_tail = Some(broker),
                _ => {}
            }
        })
    }

    fn may_lead(&self, partition: &PartitionImage, broker: NodeId, event: BrokerEvent) -> bool {
        let is_active = match event {
            // A stopping broker does not become leader until it registers again.
            BrokerEvent::Comes(comer) if comer == broker => {
                let registration = self.image().cluster.broker(broker);
                registration.is_some_and(|registration| !registration.in_controlled_shutdown)
            }
            _ if event.leaver() == Some(broker) => false,
            _ => self.is_active(broker),
        };
        is_active && self.has_replica_online(partition, broker)
    }
}
