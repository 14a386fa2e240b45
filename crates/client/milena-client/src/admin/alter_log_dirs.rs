//! AlterReplicaLogDirs (KIP-113): moves replicas between the data directories of a broker.

use std::collections::BTreeMap;

use protocol::messages::alter_replica_log_dirs_request::{
    AlterReplicaLogDir, AlterReplicaLogDirTopic, AlterReplicaLogDirsRequest,
};
use types::{NodeId, TopicPartition};

use super::ask::Target;
use super::{Admin, Outcomes, outcome};
use crate::error::ClientError;

impl Admin {
    /// Starts to move each of these replicas of a broker to the data directory with this absolute path. Naming the directory that it
    /// is in cancels a move. [`Admin::describe_log_dirs`] shows the copies until they have taken the place of their replicas.
    ///
    /// # Errors
    /// If the broker does not answer. For a partition: LOG_DIR_NOT_FOUND; INVALID_REPLICA_ASSIGNMENT if the directory is cordoned;
    /// KAFKA_STORAGE_ERROR; REPLICA_NOT_AVAILABLE if the broker has no such replica: one that it gets later is created there.
    #[io::boxed]
    pub async fn alter_replica_log_dirs(
        &self,
        node: NodeId,
        paths: &BTreeMap<TopicPartition, String>,
    ) -> Result<Outcomes<TopicPartition, ()>, ClientError> {
        let mut directories: BTreeMap<&str, BTreeMap<&str, Vec<i32>>> = BTreeMap::new();
        for (partition, path) in paths {
            directories
                .entry(path)
                .or_default()
                .entry(&partition.topic)
                .or_default()
                .push(partition.partition.0);
        }
        let topic = |(name, partitions): (&str, _)| AlterReplicaLogDirTopic {
            name: name.to_owned(),
            partitions,
            ..Default::default()
        };
        let dirs = directories.into_iter().map(|(path, topics)| AlterReplicaLogDir {
            path: path.to_owned(),
            topics: topics.into_iter().map(topic).collect(),
            ..Default::default()
        });
        let request = AlterReplicaLogDirsRequest { dirs: dirs.collect(), ..Default::default() };
        let mut altered = Outcomes::new();
        for topic in self.ask(Target::Node(node), &request, |_| 0).await?.results {
            for result in topic.partitions {
                let partition = TopicPartition::new(topic.topic_name.as_str(), result.partition_index);
                let outcome = outcome(&partition.to_string(), result.error_code, None, "ALTER");
                altered.insert(partition, outcome);
            }
        }
        Ok(altered)
    }
}
