//! AlterReplicaLogDirs (key 34), versions 1–2: moves replicas to other data directories of this broker (KIP-113).
//!
//! v2 flexible. Broker listeners. Needs ALTER on the cluster. The answer comes when the moves have begun; DescribeLogDirs shows their copies.
//! A replica that this broker does not have yet is created in the directory later, although the answer is an error. Errors of a partition:
//! CLUSTER_AUTHORIZATION_FAILED, LOG_DIR_NOT_FOUND, KAFKA_STORAGE_ERROR, INVALID_REPLICA_ASSIGNMENT (the directory is cordoned),
//! REPLICA_NOT_AVAILABLE, UNKNOWN_TOPIC_OR_PARTITION, INVALID_TOPIC_EXCEPTION (the name is too long).

use std::collections::BTreeMap;
use std::path::Path;
use std::sync::Arc;

use broker::directory_moves::{AlterDirectoryError, DirectoryMoves, MoveError};
use net::Request;
use protocol::messages::alter_replica_log_dirs_request::{AlterReplicaLogDir, AlterReplicaLogDirsRequest};
use protocol::messages::alter_replica_log_dirs_response::{
    AlterReplicaLogDirPartitionResult, AlterReplicaLogDirTopicResult, AlterReplicaLogDirsResponse,
};
use types::{ErrorCode, TopicName, TopicPartition};

use crate::authorizer::{Authorizer, Operation, Resource};
use crate::exchange::{self, Handled};

/// Begins the moves, then answers.
pub(crate) async fn handle(
    moves: &Arc<DirectoryMoves>,
    authorizer: &Authorizer,
    request: &Request,
) -> Handled {
    let body: AlterReplicaLogDirsRequest = exchange::decode(request)?;
    let may_alter = authorizer.allows(request, Operation::Alter, Resource::Cluster);
    let own = moves.clone();
    let alter_all = move || {
        let result = |(topic, partitions): (TopicName, BTreeMap<i32, &str>)| {
            let partitions = partitions.into_iter().map(|(partition_index, path)| {
                let name = TopicPartition::new(topic.clone(), partition_index);
                let error = match may_alter {
                    true => own
                        .alter(&name, Path::new(path))
                        .map_or_else(|error| code(&name, &error), |()| ErrorCode::None),
                    false => ErrorCode::ClusterAuthorizationFailed,
                };
                AlterReplicaLogDirPartitionResult {
                    partition_index,
                    error_code: error.code(),
                    ..Default::default()
                }
            });
            AlterReplicaLogDirTopicResult {
                topic_name: topic.to_string(),
                partitions: partitions.collect(),
                ..Default::default()
            }
        };
        asked(&body.dirs).into_iter().map(result).collect()
    };
    let results = moves.blocking().run(alter_all).await;
    exchange::answer(&request.header, &AlterReplicaLogDirsResponse { results, ..Default::default() })
}

/// The directory of each partition, by topic. Of several, the last one counts.
fn asked(directories: &[AlterReplicaLogDir]) -> BTreeMap<TopicName, BTreeMap<i32, &str>> {
    let mut asked: BTreeMap<TopicName, BTreeMap<i32, &str>> = BTreeMap::new();
    for directory in directories {
        for topic in directory.topics.iter().filter(|topic| !topic.partitions.is_empty()) {
            let partitions = topic.partitions.iter().map(|index| (*index, directory.path.as_str()));
            asked.entry(topic.name.as_str().into()).or_default().extend(partitions);
        }
    }
    asked
}

fn code(partition: &TopicPartition, error: &AlterDirectoryError) -> ErrorCode {
    let AlterDirectoryError::Refused(refusal) = error else {
        let is_unknown = matches!(error, AlterDirectoryError::UnknownPartition);
        return if is_unknown { ErrorCode::UnknownTopicOrPartition } else { ErrorCode::KafkaStorageError };
    };
    match refusal {
        MoveError::UnknownDirectory => ErrorCode::LogDirNotFound,
        MoveError::Cordoned => ErrorCode::InvalidReplicaAssignment,
        MoveError::NameTooLong => ErrorCode::InvalidTopicException,
        MoveError::NoLog => ErrorCode::ReplicaNotAvailable,
        MoveError::Offline => ErrorCode::KafkaStorageError,
        MoveError::NoRoom { .. } | MoveError::Disk(_) => {
            tracing::error!(code = "move-failed", %partition, %error, "a log stays where it is");
            ErrorCode::KafkaStorageError
        }
    }
}
