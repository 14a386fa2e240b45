//! StreamsGroupTopologyDescriptionUpdate: the nodes of the topology, which a coordinator asks for (KIP-1331).

use protocol::messages::streams_group_topology_description_update_request as wire;

use super::config::MemberConfig;
use crate::admin::{TopologyNode, TopologyNodeKind};

pub(super) fn request(config: &MemberConfig) -> Option<wire::StreamsGroupTopologyDescriptionUpdateRequest> {
    let description = config.description.as_ref()?;
    let subtopologies =
        description.subtopologies.iter().map(|(id, nodes)| wire::TopologyDescriptionSubtopology {
            subtopology_id: id.clone(),
            nodes: nodes.iter().map(node).collect(),
            ..Default::default()
        });
    let global_stores =
        description.global_stores.iter().map(|[source, processor]| wire::TopologyDescriptionGlobalStore {
            source: node(source),
            processor: node(processor),
            ..Default::default()
        });
    Some(wire::StreamsGroupTopologyDescriptionUpdateRequest {
        group_id: config.group_id.clone(),
        member_id: config.member_id.clone(),
        topology_description: wire::TopologyDescription {
            subtopologies: subtopologies.collect(),
            global_stores: global_stores.collect(),
            ..Default::default()
        },
        ..Default::default()
    })
}

fn node(node: &TopologyNode) -> wire::TopologyDescriptionNode {
    let TopologyNode { name, kind, successors } = node.clone();
    let mut node =
        wire::TopologyDescriptionNode { name, successors: Vec::from_iter(successors), ..Default::default() };
    match kind {
        TopologyNodeKind::Source(topics) => {
            (node.node_type, node.source_topics) = (1, Vec::from_iter(topics))
        }
        TopologyNodeKind::Processor(stores) => (node.node_type, node.stores) = (2, Vec::from_iter(stores)),
        TopologyNodeKind::Sink(topic) => (node.node_type, node.sink_topic) = (3, topic),
    }
    node
}
