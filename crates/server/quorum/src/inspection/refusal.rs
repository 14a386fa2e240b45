//! Why a node does not start with the metadata on disk.

use std::collections::BTreeSet;
use std::path::PathBuf;

use raft::OffsetAndEpoch;
use raft::snapshot::InconsistentSnapshots;
use types::{LeaderEpoch, Offset, TopicPartition, Uuid};

use super::log_scan::Damage;
use crate::snapshot_file::SnapshotError;

/// Committed metadata is missing, or names partitions that this version must not serve. Nothing was changed: with an empty or shorter log,
/// the node would drop the partitions that it does not contain.
#[derive(Debug, thiserror::Error)]
pub enum MetadataRefusal {
    /// A damaged write that is not the last one, so that a crash is not the cause.
    #[error(
        "the metadata log is corrupt: {} holds no batch at byte {}, where offset {} should be, and intact ones follow",
        .0.path.display(), .0.position, .0.offset
    )]
    Damaged(Damage),
    /// A recovery has renamed some of its files, and was interrupted: the others are no log.
    #[error("the recovery of the metadata log in {} was interrupted: it has to be repeated", .0.display())]
    Interrupted(PathBuf),
    /// The log is shorter than it was.
    #[error("the metadata log in {} ends at offset {end}, and {proof}", directory.display())]
    EndsEarly {
        /// Its directory.
        directory: PathBuf,
        /// Its end.
        end: Offset,
        /// The evidence that it was longer.
        proof: LongerLog,
    },
    /// The log in this directory of a partition has a leader epoch or a producer id that the metadata has not assigned.
    #[error("the metadata log is older than the partition in {}, so new records could be dropped as duplicates", .0.display())]
    OlderThan(PathBuf),
    /// Its first records are missing, and no snapshot covers them.
    #[error(transparent)]
    StartMissing(#[from] InconsistentSnapshots),
    /// The snapshot that the log continues is damaged, and there is no other.
    #[error(transparent)]
    Snapshot(SnapshotError),
    /// The data directories have partitions that never occurred in the metadata.
    #[error(
        "{} holds the partition {partition} of topic id {topic_id}, and the metadata log contains neither it nor \
         {others} other partitions: it ends at offset {end}",
        path.display()
    )]
    UnknownPartitions {
        /// The first such partition's directory.
        path: PathBuf,
        /// The partition.
        partition: TopicPartition,
        /// The id in its `partition.metadata`.
        topic_id: Uuid,
        /// The number of further ones.
        others: usize,
        /// The end of the log.
        end: Offset,
    },
    /// Partitions in the data directories have old records in remote storage, which this node does not have.
    #[error("{} has records in remote storage (remote.storage.enable=true), and this node has none (remote.log.storage.system.enable)", named(.0))]
    RemoteRecords(BTreeSet<String>),
    /// The files of formatting are damaged, and no node has used the directory since.
    #[error("{0}; no node has used this directory since it was formatted")]
    Unused(SnapshotError),
    /// A file cannot be read.
    #[error("{}: {source}", path.display())]
    Io {
        /// The file.
        path: PathBuf,
        /// The error of the file system.
        source: std::io::Error,
    },
}

/// Evidence that a metadata log was longer.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum LongerLog {
    /// `leader-epoch-checkpoint`.
    #[error("its leader-epoch-checkpoint says that epoch {epoch} began at offset {start}")]
    Epoch {
        /// The epoch.
        epoch: LeaderEpoch,
        /// Its start, which was the log's end at that time.
        start: Offset,
    },
    /// A snapshot of this node's log.
    #[error("this node has made the snapshot {0} of it")]
    Snapshot(OffsetAndEpoch),
}

/// The first topics, and the number of the others.
fn named(topics: &BTreeSet<String>) -> String {
    const NAMED: usize = 10;
    let first = topics.iter().take(NAMED).map(String::as_str).collect::<Vec<_>>().join(", ");
    match topics.len() {
        1 => format!("the topic {first}"),
        count @ ..=NAMED => format!("each of the {count} topics {first}"),
        count => format!("each of {count} topics ({first}, ...)"),
    }
}
