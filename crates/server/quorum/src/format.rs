//! Formats new data directories with the same files as `kafka-storage format` of Apache Kafka.
//!
//! The metadata directory gets the snapshot `__cluster_metadata-0/00000000000000000000-0000000000.checkpoint` with the voters
//! of a dynamic quorum. The records that the first controller writes are in it, too, or in `bootstrap.checkpoint` of every
//! directory. `meta.properties` comes last, because it marks a directory as ready.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use bytes::Bytes;
use io::{Disk, Entropy};
use metadata::{MetadataRecord, MetadataVersion, RecordError, encode_record};
use raft::{Endpoints, KRaftVersion, OffsetAndEpoch, ReplicaKey, VoterNode, VoterSet};
use storage::checkpoint::MetaProperties;
use storage::log_dirs::{DataDirectory, DataDirectoryError};
use types::NodeId;

use crate::METADATA_LOG_DIRECTORY;
use crate::bootstrap_file;
use crate::snapshot_file::{SnapshotHead, SnapshotWriter};

/// The options of formatting.
#[derive(Clone, Debug)]
pub struct FormatOptions {
    /// The cluster's id; by custom a [`Uuid`].
    pub cluster_id: String,
    /// `node.id`.
    pub node_id: NodeId,
    /// The first voters.
    pub quorum: NewQuorum,
    /// The records that the first controller writes into the empty log.
    pub bootstrap: Bootstrap,
}

/// The first records of a new cluster (the features to finalize, and users), and where they are stored.
#[derive(Clone, Debug)]
pub enum Bootstrap {
    /// This node never begins a cluster: it is only a broker, or joins.
    None,
    /// In the first snapshot, as since Kafka 4.4 (KIP-1170). Earlier releases may take them for committed metadata.
    InSnapshot(Vec<MetadataRecord>),
    /// In `bootstrap.checkpoint`, which all releases read, and only use for an empty log.
    InFile(Vec<MetadataRecord>),
}

impl Bootstrap {
    /// As the release of Kafka does it that has introduced `version`.
    pub fn of_release(version: MetadataVersion, is_controller: bool, records: Vec<MetadataRecord>) -> Self {
        match (version.has_bootstrap_snapshot(), is_controller) {
            (true, true) => Self::InSnapshot(records),
            (true, false) => Self::None,
            (false, _) => Self::InFile(records),
        }
    }
}

/// How the voters of a new cluster are defined.
#[derive(Clone, Debug)]
pub enum NewQuorum {
    /// By `controller.quorum.voters` (`kraft.version` 0), or this node is no controller: none are written.
    Static,
    /// By the cluster that this controller joins (`kafka-storage format --no-initial-controllers`, `kraft.version` 1).
    Joined,
    /// This node alone, with these endpoints (`kafka-storage format --standalone`, `kraft.version` 1).
    Standalone(Endpoints),
    /// These, with or without this node (`kafka-storage format --initial-controllers`, `kraft.version` 1).
    Voters(Voters),
}

/// Voters and their endpoints.
pub type Voters = BTreeMap<ReplicaKey, Endpoints>;

/// Why directories were not formatted.
#[derive(Debug, thiserror::Error)]
pub enum FormatError {
    /// Some directories are in use, others are not. An empty one may be a disk that is not mounted: nothing is written.
    #[error("{} is not formatted, but {} belongs to node {node_id} of cluster {cluster_id}; \
             is a disk not mounted?", .fresh.display(), .formatted.display())]
    PartlyFormatted {
        /// The first directory without `meta.properties`.
        fresh: PathBuf,
        /// The first directory with it.
        formatted: PathBuf,
        /// The node of that directory.
        node_id: NodeId,
        /// Its cluster.
        cluster_id: String,
    },
    /// A bootstrap record cannot be encoded.
    #[error(transparent)]
    Record(#[from] RecordError),
    /// A file cannot be written.
    #[error("{path}: {source}")]
    Io {
        /// The file.
        path: PathBuf,
        /// The error of the file system.
        source: std::io::Error,
    },
    /// `meta.properties` cannot be written.
    #[error(transparent)]
    Directory(#[from] DataDirectoryError),
}

/// Formats `directories`, of which the first contains the metadata log, if none of them is formatted; `false` where all
/// are already.
///
/// # Errors
/// If only some are formatted, or the file system fails. Then formatting may be tried again: a directory without
/// `meta.properties` is considered new.
pub fn format_if_fresh(
    disk: &Disk,
    directories: &mut [DataDirectory],
    options: &FormatOptions,
    entropy: &Entropy,
    now_ms: i64,
) -> Result<bool, FormatError> {
    let formatted = directories.iter().find_map(|directory| Some((directory.path(), directory.meta()?)));
    let fresh = directories.iter().find(|directory| directory.meta().is_none());
    match (fresh, formatted) {
        (None, _) => return Ok(false),
        (Some(_), None) => {}
        (Some(fresh), Some((formatted, meta))) => {
            return Err(FormatError::PartlyFormatted {
                fresh: fresh.path().to_owned(),
                formatted: formatted.to_owned(),
                node_id: meta.node_id,
                cluster_id: meta.cluster_id.clone(),
            });
        }
    }
    format_fresh(disk, directories, options, entropy, now_ms)?;
    Ok(true)
}

/// Formats those of `directories`, of which the first contains the metadata log, that are not formatted.
///
/// # Errors
/// If the file system fails.
pub fn format_fresh(
    disk: &Disk,
    directories: &mut [DataDirectory],
    options: &FormatOptions,
    entropy: &Entropy,
    now_ms: i64,
) -> Result<(), FormatError> {
    // They have the same format in every metadata version.
    let encode = |record| encode_record(record, MetadataVersion::LATEST_PRODUCTION);
    let (in_snapshot, in_file): (&[_], &[_]) = match &options.bootstrap {
        Bootstrap::None => (&[], &[]),
        Bootstrap::InSnapshot(records) => (records, &[]),
        Bootstrap::InFile(records) => (&[], records),
    };
    let in_snapshot = in_snapshot.iter().map(encode).collect::<Result<Vec<_>, _>>()?;
    let in_file = in_file.iter().map(encode).collect::<Result<Vec<_>, _>>()?;
    let fresh = directories.iter_mut().enumerate().filter(|(_, directory)| directory.meta().is_none());
    for (index, directory) in fresh {
        let (directory_id, voters) = match &options.quorum {
            NewQuorum::Standalone(endpoints) if index == 0 => {
                let id = entropy.new_id();
                (id, Some([(ReplicaKey::new(options.node_id, id), endpoints.clone())].into()))
            }
            NewQuorum::Voters(voters) if index == 0 => {
                let own = voters.keys().find(|voter| voter.id == options.node_id);
                (
                    own.and_then(|own| own.directory_id).unwrap_or_else(|| entropy.new_id()),
                    Some(voters.clone()),
                )
            }
            _ => (entropy.new_id(), None),
        };
        let failed = |path: PathBuf| move |source| FormatError::Io { path, source };
        let path = directory.path().to_owned();
        if !in_file.is_empty() {
            bootstrap_file::write(disk, &path, &in_file, now_ms).map_err(failed(path.clone()))?;
        }
        if index == 0 && !in_snapshot.is_empty() {
            // One that is left of an earlier cluster would override the snapshot.
            bootstrap_file::remove(disk, &path).map_err(failed(path.clone()))?;
        }
        if index == 0 && (voters.is_some() || !in_snapshot.is_empty()) {
            let log_directory = path.join(METADATA_LOG_DIRECTORY);
            write_first_snapshot(disk, &log_directory, &options.quorum, voters, &in_snapshot, now_ms)
                .map_err(failed(log_directory))?;
        }
        directory.set_meta(MetaProperties::new(
            options.cluster_id.clone(),
            options.node_id,
            Some(directory_id),
        ))?;
    }
    Ok(())
}

/// Writes the snapshot before the first offset of the log, with the first voters of a dynamic quorum.
fn write_first_snapshot(
    disk: &Disk,
    directory: &Path,
    quorum: &NewQuorum,
    voters: Option<Voters>,
    values: &[Bytes],
    now_ms: i64,
) -> std::io::Result<()> {
    disk.create_directory(directory)?;
    let voter = |(key, endpoints)| VoterNode { key, endpoints, kraft_versions: KRaftVersion::SUPPORTED };
    let head = SnapshotHead {
        last_contained_log_timestamp_ms: now_ms,
        kraft_version: if matches!(quorum, NewQuorum::Static) {
            KRaftVersion::Static
        } else {
            KRaftVersion::Dynamic
        },
        voters: voters.map(|voters| voters.into_iter().map(voter).collect::<VoterSet>()),
    };
    let mut writer = SnapshotWriter::create(disk, directory, OffsetAndEpoch::default(), &head, now_ms)?;
    writer.append(values, now_ms)?;
    writer.freeze(now_ms)?;
    // The directory's own name must be durable, too.
    disk.sync_directory(directory.parent().unwrap_or(directory))
}
