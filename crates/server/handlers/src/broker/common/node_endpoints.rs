//! The endpoint of the leader, for clients that sent their request to another node (KIP-951).

use std::collections::BTreeMap;

use broker::{AppliedMetadata, NodeEndpoint};
use protocol::messages::{fetch_response, produce_response};
use types::{ErrorCode, NodeId, TopicIdPartition};

/// Adds a leader's endpoint to a Produce response, once.
pub(crate) fn add_to_produce(
    metadata: &AppliedMetadata,
    listener: &str,
    leader: NodeId,
    endpoints: &mut Vec<produce_response::NodeEndpoint>,
) {
    if endpoints.iter().any(|endpoint| endpoint.node_id == leader.0) {
        return;
    }
    if let Some(node) = metadata.endpoint(leader, listener) {
        endpoints.push(produce_response::NodeEndpoint {
            node_id: leader.0,
            host: node.host,
            port: node.port,
            rack: node.rack,
            ..Default::default()
        });
    }
}

/// Adds a leader's endpoint to a Fetch response, once.
pub(crate) fn add_to_fetch(
    metadata: &AppliedMetadata,
    listener: &str,
    leader: NodeId,
    endpoints: &mut Vec<fetch_response::NodeEndpoint>,
) {
    if endpoints.iter().any(|endpoint| endpoint.node_id == leader.0) {
        return;
    }
    if let Some(node) = metadata.endpoint(leader, listener) {
        endpoints.push(fetch_response::NodeEndpoint {
            node_id: leader.0,
            host: node.host,
            port: node.port,
            rack: node.rack,
            ..Default::default()
        });
    }
}

/// The leaders that a response to a member of a share group names.
#[derive(Default)]
pub(crate) struct ShareLeaders(pub(crate) BTreeMap<i32, NodeEndpoint>);

impl ShareLeaders {
    /// The id and the epoch of the partition's leader if the error means that the member should ask there, else zeros.
    pub(crate) fn after(
        &mut self,
        error: ErrorCode,
        id: TopicIdPartition,
        metadata: &AppliedMetadata,
        listener: &str,
        zone: Option<&broker::diskless::ClientZone>,
    ) -> (i32, i32) {
        if !matches!(error, ErrorCode::NotLeaderOrFollower | ErrorCode::FencedLeaderEpoch) {
            return (0, 0);
        }
        let image = metadata.image();
        let Some(partition) = image.topics.partition(id.topic_id, id.partition) else { return (-1, -1) };
        let stand_in = zone
            .zip(image.topics.by_id(id.topic_id))
            .and_then(|(zone, topic)| zone.stand_in(&image, &topic.name, partition));
        let leader = stand_in.or(partition.leader).unwrap_or(NodeId::NONE);
        self.0.extend(metadata.endpoint(leader, listener).map(|endpoint| (leader.0, endpoint)));
        (leader.0, partition.leader_epoch.0)
    }
}
