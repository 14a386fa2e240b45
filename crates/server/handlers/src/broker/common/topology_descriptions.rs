//! Descriptions of topologies (KIP-1331). A group keeps the body of the request that brought one, which is its most compact form.

use bytes::Bytes;
use protocol::Reader;
use protocol::messages::streams_group_describe_response::{
    TopologyDescription, TopologyDescriptionGlobalStore, TopologyDescriptionNode,
    TopologyDescriptionSubtopology,
};
use protocol::messages::streams_group_topology_description_update_request as sent;

const SOURCE: i8 = 1;
const PROCESSOR: i8 = 2;
const SINK: i8 = 3;

/// Whether each node has a type that is possible in its place.
pub(crate) fn is_valid(description: &sent::TopologyDescription) -> bool {
    let mut nodes = description.subtopologies.iter().flat_map(|it| &it.nodes);
    nodes.all(|node| [SOURCE, PROCESSOR, SINK].contains(&node.node_type))
        && description
            .global_stores
            .iter()
            .all(|it| (it.source.node_type, it.processor.node_type) == (SOURCE, PROCESSOR))
}

/// What a group has kept, for StreamsGroupDescribe.
pub(crate) fn described(kept: Bytes) -> Option<TopologyDescription> {
    let request =
        sent::StreamsGroupTopologyDescriptionUpdateRequest::decode(&mut Reader::new(kept), 0).ok()?;
    let sent::TopologyDescription { subtopologies, global_stores, .. } = request.topology_description;
    let subtopologies = subtopologies.into_iter().map(|it| TopologyDescriptionSubtopology {
        subtopology_id: it.subtopology_id,
        nodes: it.nodes.into_iter().map(node).collect(),
        ..Default::default()
    });
    let stores = global_stores.into_iter().map(|it| TopologyDescriptionGlobalStore {
        source: node(it.source),
        processor: node(it.processor),
        ..Default::default()
    });
    Some(TopologyDescription {
        subtopologies: subtopologies.collect(),
        global_stores: stores.collect(),
        ..Default::default()
    })
}

fn node(sent: sent::TopologyDescriptionNode) -> TopologyDescriptionNode {
    let node = TopologyDescriptionNode {
        name: sent.name,
        node_type: sent.node_type,
        successors: sent.successors,
        ..Default::default()
    };
    match sent.node_type {
        SOURCE => TopologyDescriptionNode { source_topics: sent.source_topics, ..node },
        PROCESSOR => TopologyDescriptionNode { stores: sent.stores, ..node },
        _ => TopologyDescriptionNode { sink_topic: sent.sink_topic, ..node },
    }
}
