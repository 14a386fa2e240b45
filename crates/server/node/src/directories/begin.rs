//! Opens the directories of a node after the metadata is known, and distinguishes a new disk from one that is not
//! mounted.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use broker::absent_logs::AbsentLogs;
use config::NodeConfig;
use metadata::MetadataImage;
use quorum::METADATA_LOG_DIRECTORY;
use quorum::format::{Bootstrap, FormatError, FormatOptions, NewQuorum, format_fresh};
use storage::LogSettings;
use storage::log_dirs::{DataDirectory, DataDirectoryError, LogDirs, OfflineDirectory};
use types::{TopicPartition, Uuid};

use super::Directories;
use crate::{Environment, NodeError};

impl Directories {
    /// Starts to use the directories. An empty one is new, and is formatted, if no log is missing; else it may be the
    /// mount point of the disk with these logs, and is not changed.
    pub(crate) fn begin(
        mut self,
        config: &NodeConfig,
        environment: &Environment,
        settings: LogSettings,
        image: &MetadataImage,
    ) -> Result<LogDirs, NodeError> {
        let mut offline = self.take_in_fresh(config, environment, image);
        if let Some(empty) = offline.first().filter(|_| !self.has_place_for_logs(config)) {
            return Err(NodeError::Format(FormatError::PartlyFormatted {
                fresh: empty.path.clone(),
                formatted: config.metadata_log_dir.clone(),
                node_id: config.node_id,
                cluster_id: self.cluster_id,
            }));
        }
        let metadata_only = self.separate_metadata(config);
        metadata_only.iter().for_each(DataDirectory::close_to_others);
        let (disk, entropy) = (environment.disk.clone(), environment.entropy.clone());
        let mut log_dirs = LogDirs::begin(disk, entropy, settings, self.locked)?;
        log_dirs.keep_metadata_log(config.metadata_log_dir.join(METADATA_LOG_DIRECTORY), metadata_only);
        offline.extend(self.unusable.into_iter().map(unusable));
        tell(&offline);
        log_dirs.note_unusable(offline);
        Ok(log_dirs)
    }

    /// The directories of a node without partitions, the one with the metadata log first: they stay locked until the
    /// result is dropped. Empty ones are used as in [`Directories::begin`].
    pub(crate) fn hold(
        mut self,
        config: &NodeConfig,
        environment: &Environment,
        image: &MetadataImage,
    ) -> Vec<DataDirectory> {
        let mut offline = self.take_in_fresh(config, environment, image);
        offline.extend(self.unusable.into_iter().map(unusable));
        tell(&offline);
        self.locked.iter().for_each(DataDirectory::close_to_others);
        self.locked
    }

    /// Formats empty directories; returns those that are not changed.
    fn take_in_fresh(
        &mut self,
        config: &NodeConfig,
        environment: &Environment,
        image: &MetadataImage,
    ) -> Vec<OfflineDirectory> {
        let mut offline = Vec::new();
        let missing = self.absent_logs(config, image, !self.fresh.is_empty()).offline.len();
        for path in std::mem::take(&mut self.fresh) {
            if missing > 0 {
                let reason = format!("it is empty, and {missing} logs are missing: is its disk not mounted?");
                offline.push(OfflineDirectory { path, reason });
                continue;
            }
            match self.take_in(config, environment, &path) {
                Ok(directory) => self.locked.push(directory),
                Err(error) => offline.push(OfflineDirectory { path, reason: error.to_string() }),
            }
        }
        offline
    }

    /// The directories in use.
    pub(crate) fn paths(&self) -> Vec<PathBuf> {
        self.locked.iter().map(|directory| directory.path().to_owned()).collect()
    }

    /// The replicas of this node without a log in the readable directories.
    pub(super) fn absent_logs(
        &self,
        config: &NodeConfig,
        image: &MetadataImage,
        is_any_offline: bool,
    ) -> AbsentLogs {
        let online: Vec<Uuid> = self.locked.iter().filter_map(DataDirectory::id).collect();
        let is_locked = |path: &PathBuf| self.locked.iter().any(|directory| directory.path() == path);
        let in_use = self.found.iter().filter(|directory| is_locked(&directory.path));
        let found: BTreeSet<&TopicPartition> = in_use.flat_map(|directory| &directory.partitions).collect();
        AbsentLogs::sort(image, config.node_id, &online, is_any_offline, |partition| {
            found.contains(partition)
        })
    }

    fn has_place_for_logs(&self, config: &NodeConfig) -> bool {
        self.locked.iter().any(|directory| config.log_dirs.iter().any(|path| path == directory.path()))
    }

    fn take_in(
        &self,
        config: &NodeConfig,
        environment: &Environment,
        path: &Path,
    ) -> Result<DataDirectory, NodeError> {
        let Environment { disk, entropy, clock, .. } = environment;
        let mut directory = [DataDirectory::lock(disk.clone(), path)?];
        let options = FormatOptions {
            cluster_id: self.cluster_id.clone(),
            node_id: config.node_id,
            // The voters and the first records are stored with the metadata log.
            quorum: NewQuorum::Static,
            bootstrap: Bootstrap::None,
        };
        format_fresh(disk, &mut directory, &options, entropy, clock.now_ms())?;
        tracing::info!(path = %path.display(), "a new data directory is in use");
        let [directory] = directory;
        Ok(directory)
    }

    /// Removes the directory of the metadata log if it is not in `log.dirs`. If it has logs anyway, it stays: they are
    /// used, and no new ones are created there.
    fn separate_metadata(&mut self, config: &NodeConfig) -> Option<DataDirectory> {
        if config.log_dirs.contains(&config.metadata_log_dir) {
            return None;
        }
        let (partitions, leftovers) = (self.found[0].partitions.len(), self.found[0].leftovers);
        if partitions == 0 && leftovers == 0 {
            return Some(self.locked.remove(0));
        }
        let path = config.metadata_log_dir.display();
        tracing::warn!(%path, partitions, "metadata.log.dir is not in log.dirs, and contains logs: they are served from \
            there, and new ones are created only in log.dirs");
        self.locked[0].refuse_new_logs();
        None
    }
}

fn unusable((path, error): (PathBuf, DataDirectoryError)) -> OfflineDirectory {
    let reason = match error {
        DataDirectoryError::Io { source, .. } => source.to_string(),
        other => other.to_string(),
    };
    OfflineDirectory { path, reason }
}

fn tell(offline: &[OfflineDirectory]) {
    for OfflineDirectory { path, reason } in offline {
        tracing::error!(code = "directory-failed", path = %path.display(), reason, "a data directory is not in use");
    }
}
