//! Requests between nodes whose content is in other fields in older versions. They are built for the newest version, and converted
//! for a node that does not serve it.

use crate::messages::alter_partition_request::AlterPartitionRequest;
use crate::messages::broker_registration_request::BrokerRegistrationRequest;
use crate::messages::fetch_request::FetchRequest;

impl FetchRequest {
    /// Before version 15 (Kafka 3.5) a replica only tells its id, in a field of its own (KIP-903).
    #[must_use]
    pub fn in_version(mut self, version: i16) -> Self {
        if version < 15 {
            self.replica_id = std::mem::take(&mut self.replica_state).replica_id;
        }
        self
    }
}

impl AlterPartitionRequest {
    /// Before version 3 (Kafka 3.5) the in-sync replicas have no broker epochs (KIP-903).
    #[must_use]
    pub fn in_version(mut self, version: i16) -> Self {
        if version < 3 {
            for partition in self.topics.iter_mut().flat_map(|topic| &mut topic.partitions) {
                let members = std::mem::take(&mut partition.new_isr_with_epochs);
                partition.new_isr = members.iter().map(|member| member.broker_id).collect();
            }
        }
        self
    }
}

impl BrokerRegistrationRequest {
    /// Before version 4 (Kafka 3.9) no range of feature levels may begin at 0 (KAFKA-17492).
    #[must_use]
    pub fn in_version(mut self, version: i16) -> Self {
        if version < 4 {
            self.features.retain(|feature| feature.min_supported_version > 0);
        }
        self
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::messages::alter_partition_request::{BrokerState, PartitionData, TopicData};
    use crate::messages::broker_registration_request::Feature;
    use crate::messages::fetch_request::ReplicaState;
    use crate::{Message, Reader, Writer};

    fn received<M: Message>(sent: &M, version: i16) -> M {
        let mut writer = Writer::new();
        sent.encode(&mut writer, version).expect("the version has all fields that are set");
        M::decode(&mut Reader::new(writer.into_bytes()), version).expect("a message")
    }

    #[test]
    fn every_leader_learns_which_replica_fetches() {
        let replica_state = ReplicaState { replica_id: 2, replica_epoch: 40, ..Default::default() };
        let fetch = FetchRequest { replica_state, ..Default::default() };
        assert_eq!(received(&fetch.clone().in_version(13), 13).replica_id, 2);
        assert_eq!(received(&fetch.clone().in_version(15), 15), fetch);
    }

    #[test]
    fn every_controller_learns_the_in_sync_replicas() {
        let member = |broker_id| BrokerState { broker_id, broker_epoch: 40, ..Default::default() };
        let partition =
            PartitionData { new_isr_with_epochs: vec![member(2), member(1)], ..Default::default() };
        let topics = vec![TopicData { partitions: vec![partition], ..Default::default() }];
        let request = AlterPartitionRequest { topics, ..Default::default() };
        assert_eq!(received(&request.clone().in_version(2), 2).topics[0].partitions[0].new_isr, [2, 1]);
        assert_eq!(received(&request.clone().in_version(3), 3), request);
    }

    #[test]
    fn an_older_controller_is_not_told_of_features_that_begin_at_0() {
        let feature = |min_supported_version| Feature { min_supported_version, ..Default::default() };
        let request =
            BrokerRegistrationRequest { features: vec![feature(0), feature(7)], ..Default::default() };
        assert_eq!(request.clone().in_version(3).features, [feature(7)]);
        assert_eq!(request.clone().in_version(4), request);
    }
}
