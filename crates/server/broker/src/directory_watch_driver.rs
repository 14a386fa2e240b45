//! Looks after the data directories while the node runs: what is removed, or fails, is out of service within seconds.

use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use storage::log_dirs::OfflineDirectory;
use tokio::time::{MissedTickBehavior, interval};

use crate::{Broker, metadata_applier};

/// How often the directories are checked.
const INTERVAL: Duration = Duration::from_secs(1);

/// Why a node cannot continue.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum DirectoriesLost {
    /// The directory of the metadata log has failed.
    #[error("the data directory with the metadata log, {}, has failed: {reason}", path.display())]
    MetadataLog {
        /// The directory.
        path: PathBuf,
        /// What is wrong with it.
        reason: String,
    },
    /// No data directory is left that takes logs.
    #[error("the last data directory, {}, has failed: {reason}", path.display())]
    All {
        /// The directory.
        path: PathBuf,
        /// What is wrong with it.
        reason: String,
    },
}

impl DirectoriesLost {
    /// The directory that failed last.
    pub fn path(&self) -> &PathBuf {
        let (Self::MetadataLog { path, .. } | Self::All { path, .. }) = self;
        path
    }
}

/// Looks until the node cannot continue, and returns why.
#[io::boxed]
pub async fn run(broker: Arc<Broker>) -> DirectoriesLost {
    let mut ticks = interval(INTERVAL);
    ticks.set_missed_tick_behavior(MissedTickBehavior::Delay);
    loop {
        ticks.tick().await;
        let looking = broker.clone();
        if let Some(lost) = broker.partitions().blocking().run(move || look(&looking)).await {
            return lost;
        }
    }
}

fn look(broker: &Broker) -> Option<DirectoriesLost> {
    let losses = broker.partitions().log_dirs().look_after();
    for lost in &losses.directories {
        let OfflineDirectory { path, reason } = &lost.directory;
        let path = path.display();
        tracing::error!(code = "directory-failed", %path, reason, partitions = lost.partitions.len(), "a data directory has failed");
        let reason = format!("the data directory {path} has failed: {reason}; the next start tries it again");
        metadata_applier::take_offline(broker, &lost.partitions, &reason);
    }
    if !losses.logs.is_empty() {
        let (partitions, first) = (losses.logs.len(), &losses.logs[0]);
        tracing::error!(code = "directory-failed", partitions, %first, "logs were removed from their data directory");
        let reason = "the log was removed while the node ran; the next start creates an empty one";
        metadata_applier::take_offline(broker, &losses.logs, reason);
    }
    if let Some(OfflineDirectory { path, reason }) = losses.metadata_log {
        return Some(DirectoriesLost::MetadataLog { path, reason });
    }
    let last = losses.directories.into_iter().last()?.directory;
    let is_any_left = broker.partitions().log_dirs().takes_new_logs();
    (!is_any_left).then_some(DirectoriesLost::All { path: last.path, reason: last.reason })
}
