//! The last heartbeats of brokers and their positions in the log: state of the controller that is not in the log.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use metadata::{MetadataImage, MetadataRecord};
use types::{BrokerEpoch, NodeId, Offset, PartitionIndex};

/// The leader field of a partition change that leaves the leader as it is.
const NO_LEADER_CHANGE: i32 = -2;

/// In the last eighth of a session, a controller expects a heartbeat. A session ends only after a controller has done so for that long:
/// after a pause of its process or machine, heartbeats still wait in its sockets, and it hears them first (KAFKA-17793).
const EXPECTATIONS: u32 = 8;

/// One broker's last heartbeat.
#[derive(Clone, Copy, Debug)]
struct LastHeartbeat {
    epoch: BrokerEpoch,
    at: Duration,
    /// Since when this controller has seen that the session is about to end.
    expected_since: Option<Duration>,
}

impl LastHeartbeat {
    /// When a controller that is running begins to expect the next heartbeat.
    fn expected_from(&self, timeout: Duration) -> Duration {
        self.at + (timeout - timeout / EXPECTATIONS)
    }

    /// When the session ends; `None` while no heartbeat is expected yet.
    fn ends_at(&self, timeout: Duration) -> Option<Duration> {
        Some((self.at + timeout).max(self.expected_since? + timeout / EXPECTATIONS))
    }
}

/// Sessions by broker.
#[derive(Clone, Debug, Default)]
pub(crate) struct BrokerSessions {
    contacts: BTreeMap<NodeId, LastHeartbeat>,
    /// How far each broker has read the metadata log.
    metadata_offsets: BTreeMap<NodeId, Offset>,
    /// For brokers in controlled shutdown: the last record that took a leadership from them.
    handed_over_at: BTreeMap<NodeId, Offset>,
    /// Brokers whose last process is known to be dead, even if their sessions have not ended.
    dead: BTreeSet<NodeId>,
}

impl BrokerSessions {
    pub(crate) fn note(&mut self, id: NodeId, epoch: BrokerEpoch, at: Duration) {
        self.contacts.insert(id, LastHeartbeat { epoch, at, expected_since: None });
        self.dead.remove(&id);
    }

    pub(crate) fn note_death(&mut self, id: NodeId) {
        self.dead.insert(id);
    }

    pub(crate) fn is_dead(&self, id: NodeId) -> bool {
        self.dead.contains(&id)
    }

    pub(crate) fn note_metadata_offset(&mut self, id: NodeId, offset: Offset) {
        self.metadata_offsets.insert(id, offset);
    }

    /// Whether the broker has sent a heartbeat with this epoch within `timeout`.
    pub(crate) fn is_valid(&self, id: NodeId, epoch: BrokerEpoch, now: Duration, timeout: Duration) -> bool {
        let contact = self.contacts.get(&id).filter(|contact| contact.epoch == epoch);
        contact.is_some_and(|contact| now <= contact.at + timeout)
    }

    /// Notes which sessions are about to end.
    pub(crate) fn expect_heartbeats(&mut self, now: Duration, timeout: Duration) {
        for contact in self.contacts.values_mut().filter(|contact| contact.expected_from(timeout) <= now) {
            contact.expected_since.get_or_insert(now);
        }
    }

    /// When the session of a broker with this epoch has to be looked at next: when a heartbeat is expected, or the session ends.
    /// `None` if it never began.
    pub(crate) fn next_check(&self, id: NodeId, epoch: BrokerEpoch, timeout: Duration) -> Option<Duration> {
        let contact = self.contacts.get(&id).filter(|contact| contact.epoch == epoch)?;
        Some(contact.ends_at(timeout).unwrap_or_else(|| contact.expected_from(timeout)))
    }

    /// Whether the broker has no session with this epoch, or none any more.
    pub(crate) fn has_ended(&self, id: NodeId, epoch: BrokerEpoch, now: Duration, timeout: Duration) -> bool {
        match self.contacts.get(&id).filter(|contact| contact.epoch == epoch) {
            Some(contact) => contact.ends_at(timeout).is_some_and(|end| end < now),
            None => true,
        }
    }

    /// How far a broker has read the metadata log; −1 if unknown.
    pub(crate) fn metadata_offset(&self, id: NodeId) -> Offset {
        self.metadata_offsets.get(&id).copied().unwrap_or(Offset(-1))
    }

    /// The offset that all others must have read before a broker in controlled shutdown may stop.
    pub(crate) fn handed_over_at(&self, id: NodeId) -> Option<Offset> {
        self.handed_over_at.get(&id).copied()
    }

    /// Follows the log: `before` is the image without the record.
    pub(crate) fn replay(&mut self, before: &MetadataImage, record: &MetadataRecord, offset: Offset) {
        match record {
            MetadataRecord::RegisterBroker(record) => {
                let id = NodeId(record.broker_id);
                let known = before.cluster.broker(id);
                self.dead.remove(&id);
                if known.is_none_or(|known| known.incarnation_id != record.incarnation_id) {
                    self.metadata_offsets.remove(&id);
                    self.handed_over_at.remove(&id);
                }
            }
            MetadataRecord::UnregisterBroker(record) => {
                let id = NodeId(record.broker_id);
                self.contacts.remove(&id);
                self.metadata_offsets.remove(&id);
                self.handed_over_at.remove(&id);
            }
            MetadataRecord::BrokerRegistrationChange(record) => {
                let id = NodeId(record.broker_id);
                if record.in_controlled_shutdown == 1 {
                    self.handed_over_at.insert(id, offset);
                }
                if record.fenced == 1 {
                    self.handed_over_at.remove(&id);
                }
            }
            MetadataRecord::PartitionChange(record) if record.leader != NO_LEADER_CHANGE => {
                let index = PartitionIndex(record.partition_id);
                let led_by = before.topics.partition(record.topic_id, index).and_then(|it| it.leader);
                if let Some(handed_over_at) = led_by.and_then(|id| self.handed_over_at.get_mut(&id)) {
                    *handed_over_at = offset;
                }
            }
            _ => {}
        }
    }
}
