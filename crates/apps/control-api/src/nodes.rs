//! Stops, kills and starts nodes, and makes their disks fail.

use embedded::ClusterError;
use serde::Deserialize;
use serde_json::json;

use crate::call::{Answer, Call, block_on};
use crate::cluster::description;

pub(crate) fn stop(call: &Call) -> Answer {
    let cluster = &mut call.state().cluster;
    block_on(cluster.stop_node(call.id()?))?;
    Ok(description(cluster))
}

pub(crate) fn kill(call: &Call) -> Answer {
    let cluster = &mut call.state().cluster;
    cluster.kill_node(call.id()?)?;
    Ok(description(cluster))
}

pub(crate) fn start(call: &Call) -> Answer {
    let cluster = &mut call.state().cluster;
    cluster.start_node(call.id()?)?;
    Ok(description(cluster))
}

/// A missing field means no limit.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Limits {
    bytes_left: Option<u64>,
    syncs_left: Option<u64>,
}

pub(crate) fn limit_disk(call: &Call) -> Answer {
    let (Limits { bytes_left, syncs_left }, node, state) = (call.body()?, call.id()?, call.state());
    let disk = state.cluster.disk(node).ok_or(ClusterError::NoSuchNode { node })?;
    disk.set_bytes_left(bytes_left);
    disk.set_syncs_left(syncs_left);
    Ok(json!({}))
}
