//! Brokers: registration, heartbeats, signs of death, fencing, removal.

pub mod fence;
pub mod heartbeat;
pub mod liveness;
pub mod register;
mod sessions;
pub mod unregister;

pub(crate) use sessions::BrokerSessions;

use protocol::records::broker_registration_change_record::BrokerRegistrationChangeRecord;
use types::{BrokerEpoch, NodeId};

use crate::partitions::{BrokerEvent, stand_ins};
use crate::{Controller, ControllerError};
use metadata::{BrokerRegistration, MetadataRecord};

impl Controller {
    /// Refuses requests from an earlier start of a broker.
    pub(crate) fn check_broker_epoch(&self, id: NodeId, epoch: BrokerEpoch) -> Result<(), ControllerError> {
        let registered = self.image().cluster.broker(id).map(|broker| broker.epoch);
        if registered != Some(epoch) {
            return Err(ControllerError::StaleBrokerEpoch { registered, found: epoch });
        }
        Ok(())
    }

    /// Fencing a broker: first its partitions get other leaders, then it is marked as fenced.
    pub(crate) fn fence_records(&self, broker: &BrokerRegistration) -> Vec<MetadataRecord> {
        let mut records = self.leave_isrs(broker.id);
        records.push(BrokerRegistrationChangeRecord { fenced: 1, ..change_of(broker) }.into());
        records
    }

    /// The changes of partitions when a broker leaves their ISRs.
    pub(crate) fn leave_isrs(&self, id: NodeId) -> Vec<MetadataRecord> {
        self.partition_changes(BrokerEvent::Leaves(id), |partition| partition.isr.contains(&id))
    }

    /// The changes of partitions that could elect a broker from outside their ISRs, when it may have lost records.
    fn end_candidacies(&self, id: NodeId) -> Vec<MetadataRecord> {
        self.partition_changes(BrokerEvent::LostItsTail(id), |partition| {
            partition.eligible_leader_replicas.contains(&id) || stand_ins(partition).contains(&id)
        })
    }
}

/// A record that changes nothing of this registration yet.
pub(crate) fn change_of(broker: &BrokerRegistration) -> BrokerRegistrationChangeRecord {
    BrokerRegistrationChangeRecord {
        broker_id: broker.id.0,
        broker_epoch: broker.epoch.0,
        ..Default::default()
    }
}
