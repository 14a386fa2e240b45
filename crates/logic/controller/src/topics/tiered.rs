//! A topic is tiered only on brokers that have remote storage. Any other broker would not serve its partitions.
//! While a topic is tiered, the ledger of remote segments cannot be deleted.

use config::TopicOverrides;
use metadata::{PartitionImage, TopicImage};
use types::NodeId;

use crate::{Controller, ControllerError};

impl Controller {
    /// Whether a topic with these settings is tiered.
    pub(crate) fn is_tiered(&self, topic: &str, overrides: &TopicOverrides) -> bool {
        overrides.contains_key("remote.storage.enable")
            && self.topic_layers().resolve_topic(topic, overrides).remote_storage_enable
    }

    pub(crate) fn brokers_without_remote_storage(&self) -> Vec<NodeId> {
        let brokers = self.image().cluster.brokers();
        brokers.filter(|it| it.lacks_remote_storage()).map(|it| it.id).collect()
    }

    /// Checks the brokers of a tiered topic's partitions. The error names all brokers without remote storage.
    pub(crate) fn check_remote_storage(
        &self,
        partitions: &mut dyn Iterator<Item = &PartitionImage>,
    ) -> Result<(), ControllerError> {
        self.check_tiered_replicas(&mut partitions.flat_map(|partition| partition.replicas.iter()))
    }

    /// Checks the brokers that a move to `target` adds to a partition, if its topic is tiered.
    pub(crate) fn check_tiered_move(
        &self,
        topic: &TopicImage,
        partition: &PartitionImage,
        target: &[NodeId],
    ) -> Result<(), ControllerError> {
        if !self.topic_config(topic).remote_storage_enable {
            return Ok(());
        }
        self.check_tiered_replicas(&mut target.iter().filter(|id| !partition.replicas.contains(id)))
    }

    /// Fails if `name` is the ledger and a topic is tiered: the records that only the store has would be lost.
    pub(super) fn check_ledger_deletion(&self, name: &str) -> Result<(), ControllerError> {
        if name != types::REMOTE_LOG_METADATA_TOPIC {
            return Ok(());
        }
        let tiered = self.image().topics.iter().find(|topic| self.topic_config(topic).remote_storage_enable);
        tiered.map_or(Ok(()), |topic| Err(ControllerError::LedgerInUse { tiered: topic.name.clone() }))
    }

    fn check_tiered_replicas(
        &self,
        replicas: &mut dyn Iterator<Item = &NodeId>,
    ) -> Result<(), ControllerError> {
        let lacking = self.brokers_without_remote_storage();
        if replicas.filter(|id| lacking.contains(id)).count() == 0 {
            return Ok(());
        }
        let ids = lacking.iter().map(ToString::to_string).collect::<Vec<_>>().join(", ");
        let reason = format!(
            "remote.storage.enable=true: these brokers have no remote storage: {ids}; restart them with \
             remote.log.storage.system.enable=true and the object storage settings"
        );
        Err(ControllerError::InvalidConfig { reason })
    }
}

#[cfg(test)]
mod tests {
    use metadata::{ConfigResource, VersionRange};
    use types::{ErrorCode, PartitionIndex};

    use super::*;
    use crate::configs::ResourceSettings;
    use crate::fixture::{Cluster, code_of, new_topic, no_quota};
    use crate::partitions::reassign::Reassignment;
    use crate::topics::create::NewTopic;
    use crate::topics::create_partitions::PartitionsToAdd;

    #[test]
    fn no_tiered_partition_is_made_on_a_broker_without_remote_storage() {
        let mut cluster = Cluster::of(1);
        cluster.controller.settings.properties.set("remote.log.storage.system.enable", "true");
        cluster.register_with(NodeId(2), |broker| {
            broker.features.insert(metadata::NO_REMOTE_STORAGE.to_owned(), VersionRange { min: 0, max: 0 });
        });
        cluster.unfence(NodeId(2));
        let tiered = vec![("remote.storage.enable".to_owned(), Some("true".to_owned()))];
        let new = NewTopic { replication_factor: 2, configs: tiered.clone(), ..new_topic("new") };
        let refusal = cluster.create_topics(vec![new], false).remove(0).result.expect_err("refused");
        assert!(refusal.to_string().contains("no remote storage: 2;"), "{refusal}");
        let new =
            NewTopic { partitions: 8, replication_factor: 1, configs: tiered.clone(), ..new_topic("new") };
        cluster
            .create_topics(vec![new], false)
            .remove(0)
            .result
            .expect("all partitions are placed on broker 1");
        let load = balance::ClusterLoad::of_image(cluster.controller.image());
        assert_eq!(balance::even_out(&load).moves, []);
        let moved = Reassignment {
            topic: "new".into(),
            partition: PartitionIndex(0),
            replicas: Some(vec![NodeId(2)]),
        };
        let mut decided = cluster.controller.decide_reassign(&[moved], true);
        assert_eq!(code_of(decided.response.remove(0)), ErrorCode::InvalidConfig);

        for (topic, broker, expected) in [("a", 1, ErrorCode::None), ("b", 2, ErrorCode::InvalidConfig)] {
            cluster.assign(topic, &[&[broker]]);
            let asked = ResourceSettings { resource: ConfigResource::topic(topic), settings: tiered.clone() };
            let mut decided = cluster.controller.decide_alter_configs(&[asked], false).expect("decided");
            cluster.append(&decided.records);
            assert_eq!(code_of(decided.response.remove(0).1), expected);

            let more = PartitionsToAdd {
                topic: "a".to_owned(),
                count: 2,
                assignments: Some(vec![vec![NodeId(broker)]]),
            };
            let mut decided = cluster.controller.decide_create_partitions(
                &[more],
                true,
                &mut no_quota,
                &mut cluster.random(),
            );
            assert_eq!(code_of(decided.response.remove(0).1), expected);
        }
    }
}
