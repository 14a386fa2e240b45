//! Gives up the logs in a permanently lost data directory (`milena storage forget`).
//!
//! The metadata names the directory of each replica. It is told of another one, as a broker tells it after a log was moved
//! (AssignReplicasToDirs, KIP-858): the next start finds no log there, and makes an empty one. Nothing else is written, so
//! that Apache Kafka reads the same. Where the controllers are on other nodes, they have to run meanwhile.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::time::Duration;

use broker::absent_logs::AbsentLog;
use broker::directory_assignments_driver::{ASSIGNMENTS_MAX, tell_of_stopped};
use broker::lifecycle::LifecycleError;
use config::NodeConfig;
use controller_channel::ControllerChannel;
use controller_node::{CallError, DirectoryAssignment};
use metadata::DirectoryId;
use storage::checkpoint::{CleanShutdownFile, MetaProperties};
use storage::log_dirs::{DataDirectory, DataDirectoryError};
use tokio::time::timeout;
use types::{BrokerEpoch, TopicIdPartition, TopicPartition, Uuid};

use super::{Directories, prepare};
use crate::broker_options::controller_calls;
use crate::metadata_source::{self, MetadataSource};
use crate::security::{PeerLink, Security};
use crate::{Environment, NodeError};

/// How long controllers on other nodes may take to answer.
const CONTROLLER_TIMEOUT: Duration = Duration::from_secs(30);

/// Why nothing was given up.
#[derive(Debug, thiserror::Error)]
pub enum ForgetError {
    /// The node cannot be started to change its metadata.
    #[error(transparent)]
    Node(#[from] NodeError),
    /// The directory is in use.
    #[error("{0} can be used, and its logs are served: remove it from log.dirs first")]
    InUse(String),
    /// No log is missing.
    #[error("no log that may have been in {0} is missing")]
    NothingMissing(String),
    /// The directory cannot be read, nor is it in the settings: it is unknown whether it is one of the missing ones.
    #[error("several missing data directories are possible: give the id, {}", ids(.0))]
    Ambiguous(Vec<(Uuid, usize)>),
    /// No data directory is left for the new logs.
    #[error("no other data directory in log.dirs can be used")]
    NoOther,
    /// The controller refused the change.
    #[error("the metadata cannot be changed: {0}")]
    Controller(#[from] CallError),
    /// A controller on another node refuses.
    #[error("the metadata cannot be changed: {0}")]
    Refused(LifecycleError),
    /// The controllers are on other nodes, and none answers.
    #[error(
        "a controller of the cluster has to record that the logs are abandoned, and none of {0} responds: retry \
         while they run"
    )]
    NoController(String),
}

impl ForgetError {
    fn no_controller(config: &NodeConfig) -> Self {
        Self::NoController(metadata_source::addresses(config))
    }
}

fn ids(missing: &[(Uuid, usize)]) -> String {
    let told = missing.iter().map(|(id, logs)| format!("{id} (logs: {logs})"));
    told.collect::<Vec<_>>().join(" or ")
}

/// The result.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Forgotten {
    /// The partitions whose logs are given up.
    pub partitions: Vec<TopicPartition>,
}

/// Gives up the logs in `directory`, a path or the id of a data directory, of a stopped node. With `dry_run` it only
/// returns them.
///
/// # Errors
/// See [`ForgetError`]; nothing was changed, unless the controller failed halfway: then the same call does the rest.
#[io::boxed]
pub async fn forget_directory(
    config: &NodeConfig,
    environment: &Environment,
    directory: &str,
    dry_run: bool,
) -> Result<Forgotten, ForgetError> {
    if let Ok(None) = MetaProperties::read(&environment.disk, &config.metadata_log_dir) {
        // A node that was never started has lost nothing, and is not initialized here.
        return Err(ForgetError::NothingMissing(directory.to_owned()));
    }
    let mut prepared = prepare(config, environment)?;
    let controllers = Security::new(config, environment).map_err(NodeError::from)?.controllers;
    let mut metadata = MetadataSource::start(config, environment, &controllers, &prepared).await?;
    let known = timeout(CONTROLLER_TIMEOUT, metadata.caught_up(config)).await;
    known.map_err(|_| ForgetError::no_controller(config))??;
    let image = metadata.images().borrow().clone();
    let absent = prepared.absent_logs(config, &image, true).offline;
    let outcome = match chosen(config, &prepared, environment, directory, absent) {
        Ok(logs) if dry_run => Ok(logs),
        Ok(logs) => match image.cluster.broker(config.node_id) {
            None => Err(ForgetError::NothingMissing(directory.to_owned())),
            Some(broker) => {
                let homes = homes(config, &prepared, &broker.directories);
                let lost = logs.iter().map(|log| (log.id, DirectoryId::LOST)).collect();
                let assigned = logs.iter().zip(homes.iter().cycle()).map(|(log, home)| (log.id, *home));
                match homes.is_empty() {
                    true => Err(ForgetError::NoOther),
                    false => {
                        // First: a broker that has lost logs must not lead because of what it once had.
                        forget_epochs(environment, &mut prepared)?;
                        let tell =
                            |these| tell(config, environment, &controllers, &metadata, broker.epoch, these);
                        tell(lost).await?;
                        tell(assigned.collect()).await
                    }
                }
                .map(|()| logs)
            }
        },
        Err(error) => Err(error),
    };
    let stopped = metadata.stop().await;
    let logs = outcome?;
    stopped?;
    Ok(Forgotten { partitions: logs.into_iter().map(|log| log.name).collect() })
}

/// The logs that may be in the selected directory.
fn chosen(
    config: &NodeConfig,
    prepared: &Directories,
    environment: &Environment,
    directory: &str,
    absent: Vec<AbsentLog>,
) -> Result<Vec<AbsentLog>, ForgetError> {
    let path = Path::new(directory);
    if prepared.locked.iter().any(|locked| locked.path() == path || locked.id() == directory.parse().ok()) {
        return Err(ForgetError::InUse(directory.to_owned()));
    }
    // An interrupted call has told the controller so much.
    let is_given_up = |log: &AbsentLog| log.directory == Some(DirectoryId::LOST);
    let left = absent.iter().filter(|log| !is_given_up(log));
    let missing: BTreeSet<Uuid> = left.filter_map(|log| log.directory).collect();
    let is_unusable = |path: &&PathBuf| !prepared.locked.iter().any(|locked| locked.path() == path.as_path());
    let unusable = config.log_dirs.iter().filter(is_unusable).count();
    let written = MetaProperties::read(&environment.disk, path).ok().flatten();
    let named = directory.parse().ok().or(written.and_then(|meta| meta.directory_id));
    let id = match (named.filter(|id| missing.contains(id)), missing.len()) {
        (Some(id), _) => Some(id),
        (None, 0) => None,
        // Its own id cannot be read any more, and there is no other. A misspelled path must not have this effect.
        (None, 1) if named.is_none() && unusable == 1 && config.log_dirs.iter().any(|it| it == path) => {
            missing.first().copied()
        }
        (None, _) if absent.iter().any(is_given_up) => None,
        (None, _) if named.is_some() => return Err(ForgetError::NothingMissing(directory.to_owned())),
        (None, _) => {
            let logs = |id: Uuid| absent.iter().filter(|log| log.directory == Some(id)).count();
            return Err(ForgetError::Ambiguous(missing.into_iter().map(|id| (id, logs(id))).collect()));
        }
    };
    // Logs without a known directory must be here if this was the last one.
    let is_last = missing.iter().all(|directory| Some(*directory) == id);
    let is_meant = |log: &AbsentLog| {
        is_given_up(log) || log.directory.map_or(is_last, |directory| Some(directory) == id)
    };
    let chosen: Vec<AbsentLog> = absent.into_iter().filter(is_meant).collect();
    match chosen.is_empty() {
        true => Err(ForgetError::NothingMissing(directory.to_owned())),
        false => Ok(chosen),
    }
}

/// Has the next registration tell that the broker may lack records (KIP-966): it leaves the ISRs, and is no eligible leader.
fn forget_epochs(environment: &Environment, prepared: &mut Directories) -> Result<(), NodeError> {
    for directory in &mut prepared.locked {
        let path = directory.path().to_owned();
        let marker = CleanShutdownFile::new(environment.disk.clone(), &path);
        if marker.exists() {
            let written = marker.write(BrokerEpoch(-1));
            written.map_err(|source| DataDirectoryError::Io { path: path.clone(), source })?;
        }
        directory.withdraw_synced_epoch()?;
    }
    Ok(())
}

/// The directories for the new logs: those that the cluster already knows, if there are any.
fn homes(config: &NodeConfig, prepared: &Directories, registered: &[Uuid]) -> Vec<Uuid> {
    let of_logs = prepared.locked.iter().filter(|it| config.log_dirs.iter().any(|path| path == it.path()));
    let homes: Vec<Uuid> = of_logs.filter_map(DataDirectory::id).collect();
    let known: Vec<Uuid> = homes.iter().copied().filter(|id| registered.contains(id)).collect();
    if known.is_empty() { homes } else { known }
}

/// Tells the controller of this process, or the active one on another node.
async fn tell(
    config: &NodeConfig,
    environment: &Environment,
    controllers: &PeerLink,
    metadata: &MetadataSource,
    epoch: BrokerEpoch,
    assigned: Vec<(TopicIdPartition, Uuid)>,
) -> Result<(), ForgetError> {
    let Some(controller) = metadata.controller().filter(|controller| controller.is_active()) else {
        let calls = controller_calls(config, environment, controllers);
        let channel = ControllerChannel::new(config.node_id, calls, metadata.quorum());
        let told = tell_of_stopped(&channel, (config.node_id, epoch), &assigned, CONTROLLER_TIMEOUT).await;
        return told.map_err(|error| match error {
            LifecycleError::Channel(_) => ForgetError::no_controller(config),
            error => ForgetError::Refused(error),
        });
    };
    for some in assigned.chunks(ASSIGNMENTS_MAX) {
        let some = some.iter().map(|(id, directory)| DirectoryAssignment {
            topic_id: id.topic_id,
            partition: id.partition,
            directory: *directory,
        });
        let results = controller.assign_directories(config.node_id, epoch, some.collect()).await?;
        results.into_iter().collect::<Result<(), _>>().map_err(CallError::from)?;
    }
    Ok(())
}
