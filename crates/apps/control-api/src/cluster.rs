//! The cluster as a whole: its description, a reset, its clock and its groups.

use std::time::Duration;

use embedded::{Cluster, RebalanceError};
use serde::Deserialize;
use serde_json::{Value, json};

use crate::call::{Answer, Call, block_on};
use crate::problem::Problem;

/// A node runs its periodic tasks for each virtual second, so a longer span would keep it busy for minutes.
const ADVANCE_MAX_MS: u64 = 31 * 24 * 3_600_000;

pub(crate) fn describe(call: &Call) -> Answer {
    Ok(description(&call.state().cluster))
}

pub(crate) fn description(cluster: &Cluster) -> Value {
    let node = |(address, id)| json!({ "id": id, "address": address, "running": cluster.node(id).is_some() });
    json!({
        "cluster_id": cluster.cluster_id(),
        "nodes": Vec::from_iter(cluster.bootstrap().split(',').zip(1..).map(node)),
        "now_ms": cluster.nodes().next().map(|node| node.clock().now_ms()),
    })
}

pub(crate) fn reset(call: &Call) -> Answer {
    let state = &mut *call.state();
    state.services.stop();
    let reset = state.cluster.reset();
    // Only now, so that no delayed response gets through.
    state.rules.clear();
    reset?;
    state.services.start().map_err(Problem::conflict)?;
    Ok(description(&state.cluster))
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Span {
    ms: u64,
}

pub(crate) fn advance(call: &Call) -> Answer {
    let Span { ms } = call.body()?;
    if ms > ADVANCE_MAX_MS {
        return Err(Problem::malformed("the clock advances by at most 31 days at a time"));
    }
    let cluster = &call.state().cluster;
    block_on(cluster.advance(Duration::from_millis(ms)))?;
    Ok(description(cluster))
}

pub(crate) fn rebalance(call: &Call) -> Answer {
    let group = call.path.text("group");
    block_on(call.state().cluster.rebalance(group)).map(|()| json!({})).map_err(|error| match error {
        RebalanceError::NoMembers => Problem::not_found(format!("{group}: {error}")),
        RebalanceError::NoCoordinator => Problem::conflict(format!("{group}: {error}")),
    })
}
