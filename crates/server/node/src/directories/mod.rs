//! The data directories of a node: examined and checked against each other, then locked and, if they are new,
//! formatted.

mod begin;
mod forget;
mod new_quorum;
#[cfg(test)]
mod offline_test;
mod owner;
mod remembered;
mod survey;
#[cfg(test)]
mod survey_test;

use std::path::{Path, PathBuf};

use config::NodeConfig;
use io::Disk;
use io::disk::is_no_descriptor;
use protocol::records::producer_ids_record::ProducerIdsRecord;
use quorum::format::{Bootstrap, FormatError, FormatOptions, NewQuorum, format_if_fresh};
use quorum::{Endpoint, Endpoints};
use storage::log_dirs::{DataDirectory, DataDirectoryError, SurveyedDirectory};
use types::Uuid;

use crate::{Environment, NodeError};

pub use forget::{ForgetError, Forgotten, forget_directory};
pub(super) use new_quorum::begins_cluster;
pub use new_quorum::has_other_controllers;
pub use remembered::remembered;
pub(super) use remembered::{KnownPort, known_controller_port};
pub use survey::SurveyError;

/// The directories of a node, and their owner.
#[derive(Debug)]
pub(super) struct Directories {
    /// Locked and formatted; the one with the metadata log comes first.
    locked: Vec<DataDirectory>,
    /// The content of the readable directories, in the same order.
    found: Vec<SurveyedDirectory>,
    /// Empty ones, while others are in use: new ones, or those of disks that are not mounted.
    fresh: Vec<PathBuf>,
    /// Those that cannot be used, and why.
    unusable: Vec<(PathBuf, DataDirectoryError)>,
    pub(super) cluster_id: String,
    /// The id of the directory with the metadata log.
    pub(super) metadata_directory_id: Uuid,
}

/// Examines every directory first, and then locks them and, if all are new, formats them. A state that cannot be
/// explained is refused without any change. A directory that cannot be used is omitted, unless it has the metadata log.
pub(super) fn prepare(config: &NodeConfig, environment: &Environment) -> Result<Directories, NodeError> {
    let Environment { disk, entropy, clock, .. } = environment;
    let metadata_first = std::iter::once(&config.metadata_log_dir)
        .chain(config.log_dirs.iter().filter(|path| **path != config.metadata_log_dir));
    let paths: Vec<&PathBuf> = metadata_first.collect();
    let (found, mut unusable) = look(config, disk, &paths).map_err(|error| {
        // The state cannot be checked while another process may change it.
        let in_use = paths.iter().find(|path| DataDirectory::is_locked(disk, path));
        in_use.map_or(error, |path| DataDirectoryError::Locked((*path).clone()).into())
    })?;
    let is_new = found[0].meta.is_none();
    let has_others = is_new && config.roles.controller && has_other_controllers(config);
    if is_new && config.cluster_id.is_none() && (config.roles.is_broker_only() || has_others) {
        // Its cluster exists already, or other controllers are new, too, and need the same id.
        return Err(NodeError::ClusterUnknown { path: config.metadata_log_dir.clone() });
    }
    let (mut locked, mut fresh) = (Vec::new(), Vec::new());
    for directory in &found {
        if !is_new && directory.meta.is_none() {
            fresh.push(directory.path.clone());
            continue;
        }
        match DataDirectory::lock(disk.clone(), &directory.path) {
            Ok(directory) => locked.push(directory),
            Err(error) if !is_new && can_be_left_out(config, &directory.path, &error) => {
                unusable.push((directory.path.clone(), error));
            }
            Err(error) => return Err(error.into()),
        }
    }
    let is_left = |path: &PathBuf| !unusable.iter().any(|(unusable, _)| unusable == path);
    if !config.log_dirs.iter().any(is_left) {
        return Err(unusable.remove(0).1.into());
    }
    if is_new {
        let mut records = controller_node::default_records();
        if let next_producer_id @ 1.. = config.first_producer_id {
            records.push(
                ProducerIdsRecord { broker_id: -1, broker_epoch: -1, next_producer_id, ..Default::default() }
                    .into(),
            );
        }
        let (quorum, bootstrap) = if config.roles.is_broker_only() {
            (NewQuorum::Static, Bootstrap::None)
        } else if has_others || !config.quorum_voters.is_empty() {
            // Its cluster may exist, at older levels, and may go back to an older release.
            (NewQuorum::Static, Bootstrap::InFile(records))
        } else {
            (NewQuorum::Standalone(controller_endpoints(config)), Bootstrap::InSnapshot(records))
        };
        let cluster_id = config.cluster_id.clone().unwrap_or_else(|| entropy.new_id().to_string());
        let options = FormatOptions { cluster_id, node_id: config.node_id, quorum, bootstrap };
        format_if_fresh(disk, &mut locked, &options, entropy, clock.now_ms())?;
    }
    // Again: another node may have changed them between the check and the lock.
    let owned = locked.iter().map(|directory| (directory.path(), directory.meta()));
    let cluster_id = owner::check(config, owned)?;
    for directory in &mut locked {
        owner::give_id(directory, entropy)?;
    }
    let metadata_directory_id = locked[0].id().unwrap_or(Uuid::ZERO);
    Ok(Directories { locked, found, fresh, unusable, cluster_id, metadata_directory_id })
}

type Look = (Vec<SurveyedDirectory>, Vec<(PathBuf, DataDirectoryError)>);

/// Checks all that can be checked without changing anything. Returns the content, in the order of `paths`, and the
/// directories that cannot be used.
fn look(config: &NodeConfig, disk: &Disk, paths: &[&PathBuf]) -> Result<Look, NodeError> {
    let (mut found, mut unusable) = (Vec::new(), Vec::new());
    for path in paths {
        match SurveyedDirectory::look(disk, path) {
            Ok(directory) => found.push(directory),
            Err(error) if can_be_left_out(config, path, &error) => unusable.push(((*path).clone(), error)),
            Err(error) => return Err(error.into()),
        }
    }
    owner::check(config, found.iter().map(|directory| (directory.path.as_path(), directory.meta.as_ref())))?;
    survey::check(config, disk, &found)?;
    if found[0].meta.is_some() {
        return Ok((found, unusable));
    }
    if let Some((formatted, meta)) = found.iter().find_map(|it| Some((&it.path, it.meta.as_ref()?))) {
        return Err(NodeError::Format(FormatError::PartlyFormatted {
            fresh: found[0].path.clone(),
            formatted: formatted.clone(),
            node_id: meta.node_id,
            cluster_id: meta.cluster_id.clone(),
        }));
    }
    match unusable.pop() {
        // A new node has no data yet that could be used without it.
        Some((_, error)) => Err(error.into()),
        None => Ok((found, unusable)),
    }
}

/// Whether the other directories can be used without this one.
fn can_be_left_out(config: &NodeConfig, path: &Path, error: &DataDirectoryError) -> bool {
    let is_at_fault = match error {
        DataDirectoryError::Locked(_) => false,
        DataDirectoryError::Io { source, .. } => !is_no_descriptor(source),
        _ => true,
    };
    is_at_fault && path != config.metadata_log_dir
}

/// The endpoints of this node's controller for the voter set, one for each of its listeners: while a cluster changes the protocol
/// of its controllers, nodes reach them by either. Without a controller listener, or before its port is known, it is Kafka's
/// usual address.
pub fn controller_endpoints(config: &NodeConfig) -> Endpoints {
    let advertised = config.advertised_listeners.iter().filter(|endpoint| {
        config.controller_listener_names.contains(&endpoint.listener) && endpoint.port != 0
    });
    let endpoints: Endpoints = advertised
        .map(|told| (told.listener.clone(), Endpoint { host: told.host.clone(), port: told.port }))
        .collect();
    match endpoints.get(controller_listener(config)) {
        Some(_) => endpoints,
        None => Endpoints::single(controller_listener(config), "localhost", 9093),
    }
}

/// The listener on which controllers reach each other.
pub fn controller_listener(config: &NodeConfig) -> &str {
    config.controller_listener_names.first().map_or("CONTROLLER", String::as_str)
}
