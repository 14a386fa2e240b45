//! Recovery after damage or loss of the metadata log: the remaining metadata, and the information in the partitions'
//! directories, become a new snapshot, which Apache Kafka can also read.
//!
//! | file | what |
//! |---|---|
//! | `kept` | the intact content of snapshots and log, including records after damage |
//! | `found` | the partitions in the data directories, including those that were moved aside |
//! | `adoption` | which of them are added to the metadata (pure) |
//! | `counters` | leader epochs and producer ids that the partitions have used, and the metadata has lost |
//! | `storage_modes` | the lost settings without which records in remote storage would be deleted (pure) |
//! | `rewrite` | the new metadata log, and the renamed old files |
//!
//! All this is for a node that is the only controller, or the last one. If others have the metadata, the node copies it from them
//! (`copied`, and `taken` for the old files).
//!
//! `only_voter` is for another loss: the majority of the controllers is gone.

mod adoption;
mod copied;
#[cfg(test)]
mod copied_test;
mod counters;
mod found;
mod kept;
mod only_voter;
#[cfg(test)]
mod only_voter_test;
mod rewrite;
mod storage_modes;
mod taken;

use std::path::{Path, PathBuf};

use config::{MetadataLogConfig, StorageMode};
use io::{Disk, Entropy};
use metadata::MetadataRecord;
use raft::{Endpoints, KRaftVersion, ReplicaKey, VoterNode, VoterSet};
use types::{NodeId, Uuid};

pub use adoption::{AdoptedTopic, LeftDirectory};
pub(crate) use copied::is_taken_in_part;
pub use copied::{is_taken_away, put_back};
pub use only_voter::FoundQuorum;

use crate::inspection::{self, Damage, Inspected, MetadataRefusal};
use crate::metadata_log::MetadataLogError;
use crate::quorum_state_file::QuorumStateError;
use adoption::{Adoption, adopt};
use kept::Kept;

/// A stopped node whose directories this process has locked.
#[derive(Clone, Debug)]
pub struct StoppedNode {
    /// The file system.
    pub disk: Disk,
    /// The node that owns the directories.
    pub id: NodeId,
    /// The data directory with the metadata log.
    pub metadata_directory: PathBuf,
    /// Every data directory with its id.
    pub directories: Vec<(PathBuf, Uuid)>,
    /// The endpoints of its controller, in case the remaining metadata has no voters; `None` if the settings contain
    /// them.
    pub endpoints: Option<Endpoints>,
    /// `min.insync.replicas` of the cluster, in case its metadata has to start again.
    pub min_insync_replicas: String,
    /// Settings of the metadata log.
    pub log: MetadataLogConfig,
    /// The records of a new cluster, in case the remaining metadata has no features.
    pub default_records: Vec<MetadataRecord>,
    /// Whether its settings name controllers on other nodes, in case the remaining metadata does not tell; `None` if the settings are
    /// not known.
    pub names_others: Option<bool>,
    /// Whether the other controllers are lost for good.
    pub is_last: bool,
}

impl StoppedNode {
    /// The voters of a cluster of one.
    fn as_only_voter(&self) -> Option<VoterSet> {
        Some([self.as_voter(self.endpoints.clone()?)].into_iter().collect())
    }

    /// Its replica of the metadata log.
    fn key(&self) -> ReplicaKey {
        let directory = self.directories.iter().find(|(path, _)| *path == self.metadata_directory);
        ReplicaKey::new(self.id, directory.map_or(Uuid::ZERO, |(_, id)| *id))
    }

    fn as_voter(&self, endpoints: Endpoints) -> VoterNode {
        VoterNode { key: self.key(), endpoints, kraft_versions: KRaftVersion::SUPPORTED }
    }
}

/// The plan of a recovery.
#[derive(Debug)]
pub struct Recovery {
    node: StoppedNode,
    kept: Kept,
    adoption: Adoption,
    storage_modes: Vec<(String, StorageMode)>,
    refusal: Option<MetadataRefusal>,
    has_others: Option<bool>,
}

/// Why the recovery failed, completely or partly.
#[derive(Debug, thiserror::Error)]
pub enum RecoveryError {
    /// A file cannot be read, renamed or written.
    #[error("{}: {source}", path.display())]
    Io {
        /// The file.
        path: PathBuf,
        /// The error of the file system.
        source: std::io::Error,
    },
    /// The new metadata cannot be written.
    #[error("the new metadata snapshot: {0}")]
    Snapshot(String),
    /// The log cannot be created or continued.
    #[error(transparent)]
    Log(#[from] MetadataLogError),
    /// The election state cannot be written.
    #[error(transparent)]
    Election(#[from] QuorumStateError),
}

impl RecoveryError {
    fn io(path: &Path) -> impl FnOnce(std::io::Error) -> Self + use<> {
        let path = path.to_owned();
        move |source| Self::Io { path, source }
    }
}

impl Recovery {
    /// Examines the remaining files without changing them.
    ///
    /// # Errors
    /// If something cannot be read.
    pub fn plan(node: StoppedNode) -> Result<Self, RecoveryError> {
        let log_directories: Vec<PathBuf> = node.directories.iter().map(|(path, _)| path.clone()).collect();
        let inspected = inspection::inspect(Inspected {
            disk: &node.disk,
            node_id: node.id,
            metadata_directory: &node.metadata_directory,
            log_directories: &log_directories,
            // Records in remote storage are not missing.
            has_remote_storage: true,
        });
        let mut refusal = match inspected {
            Err(MetadataRefusal::Io { path, source }) => return Err(RecoveryError::Io { path, source }),
            other => other.err(),
        };
        let mut kept = Kept::load(&node)?;
        let has_others = match kept.has_others.or(node.names_others) {
            _ if node.is_last => Some(false),
            Some(false) if kept.has_had_others => node.names_others.filter(|names_others| *names_others),
            has_others => has_others,
        };
        let mut storage_modes = Vec::new();
        let adoption = match has_others {
            // The others know which partitions there are.
            Some(true) => Adoption::default(),
            _ => {
                let found = found::partitions(&node)?;
                let adoption = adopt(&mut kept, found.clone(), node.id);
                let newer = counters::raise(&mut kept.image, &found, &node);
                refusal = refusal.or(newer.map(MetadataRefusal::OlderThan));
                if refusal.is_some() || !adoption.is_empty() {
                    storage_modes = storage_modes::restore(
                        &mut kept.image,
                        &found,
                        &adoption.topics,
                        node.id,
                        refusal.is_some(),
                    );
                }
                adoption
            }
        };
        Ok(Self { node, kept, adoption, storage_modes, refusal, has_others })
    }

    /// Whether other controllers have the metadata: the node copies it from them when it starts. `None` if nothing tells whether there
    /// are others: then nothing may be executed.
    pub fn is_copied(&self) -> Option<bool> {
        self.has_others
    }

    /// Why a node would not start, or must not start, with these directories.
    pub fn refusal(&self) -> Option<&MetadataRefusal> {
        self.refusal.as_ref()
    }

    /// Whether anything has to be recovered.
    pub fn is_needed(&self) -> bool {
        self.refusal.is_some() || !self.adoption.is_empty()
    }

    /// The gap in the metadata that no snapshot covers.
    pub fn lost(&self) -> &[Damage] {
        &self.kept.damages
    }

    /// Intact metadata records that refer to lost ones.
    pub fn records_without_context(&self) -> usize {
        self.kept.records_without_context
    }

    /// Topics in the intact metadata.
    pub fn topics_kept(&self) -> usize {
        self.kept.topics
    }

    /// Topics and partitions that only exist as directories.
    pub fn adopted(&self) -> &[AdoptedTopic] {
        &self.adoption.topics
    }

    /// The topics whose lost storage mode is set again, because their logs show it.
    pub fn storage_modes(&self) -> &[(String, StorageMode)] {
        &self.storage_modes
    }

    /// Directories that are not used again.
    pub fn left(&self) -> &[LeftDirectory] {
        &self.adoption.left
    }

    /// Executes the recovery. After an interruption it can be repeated.
    ///
    /// # Errors
    /// Errors of the file system.
    pub fn perform(&self, entropy: &Entropy, now_ms: i64) -> Result<(), RecoveryError> {
        if self.has_others == Some(true) {
            return copied::take_log_away(&self.node, &self.kept, now_ms);
        }
        // A start is refused if there are partitions that are not in the metadata; partitions in the metadata without a
        // directory would start empty. So the directories are renamed first.
        rewrite::take_back_directories(&self.node, &self.adoption.renames)?;
        rewrite::write_metadata(&self.node, &self.kept, self.refusal.is_some(), entropy, now_ms)
    }

    /// Executes the recovery, and examines the result.
    ///
    /// # Errors
    /// As [`Self::plan`] and [`Self::perform`].
    pub fn repaired(&self, entropy: &Entropy, now_ms: i64) -> Result<Self, RecoveryError> {
        self.perform(entropy, now_ms)?;
        Self::plan(self.node.clone())
    }
}
