//! The sources, processors and sinks of a streams group, which a member sends to the coordinator for people to read.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

use protocol::messages::streams_group_describe_response as wire;

/// Whether the coordinator has returned the description of a topology.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum StoredTopologyDescription {
    /// It was not asked for.
    NotRequested,
    /// No member has sent it, or the broker keeps no descriptions.
    NotStored,
    /// The broker could not read it. Its log says why.
    Failed,
    /// The description.
    Available(TopologyDescription),
}

/// The nodes of a topology. It is shown as by `Topology.describe()` of Kafka Streams.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct TopologyDescription {
    /// The id and the nodes of each subtopology.
    pub subtopologies: Vec<(String, Vec<TopologyNode>)>,
    /// The source and the processor of each global store.
    pub global_stores: Vec<[TopologyNode; 2]>,
}

/// A step in the processing of records.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct TopologyNode {
    /// Its name, which is unique in the topology.
    pub name: String,
    /// What it does.
    pub kind: TopologyNodeKind,
    /// The names of the nodes to which it passes records.
    pub successors: BTreeSet<String>,
}

/// What a node of a topology does.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum TopologyNodeKind {
    /// It reads these topics.
    Source(BTreeSet<String>),
    /// It processes records with these state stores.
    Processor(BTreeSet<String>),
    /// It writes this topic; `None` if it chooses one for each record.
    Sink(Option<String>),
}

impl fmt::Display for TopologyDescription {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        writeln!(out, "Topologies:")?;
        for (id, nodes) in &self.subtopologies {
            writeln!(out, "   Sub-topology: {id}")?;
            write_nodes(out, nodes)?;
        }
        for (id, nodes) in (self.subtopologies.len()..).zip(&self.global_stores) {
            writeln!(out, "   Sub-topology: {id} for global store (will not generate tasks)")?;
            write_nodes(out, nodes)?;
        }
        Ok(())
    }
}

fn write_nodes(out: &mut fmt::Formatter<'_>, nodes: &[TopologyNode]) -> fmt::Result {
    let mut predecessors = BTreeMap::<_, BTreeSet<_>>::new();
    for node in nodes {
        for successor in &node.successors {
            predecessors.entry(successor).or_default().insert(&node.name);
        }
    }
    let or_none = |names: String| if names.is_empty() { "none".to_owned() } else { names };
    for TopologyNode { name, kind, successors } in nodes {
        let to = or_none(joined(successors));
        let from = or_none(joined(predecessors.remove(name).unwrap_or_default()));
        match kind {
            TopologyNodeKind::Source(topics) => {
                writeln!(out, "    Source: {name} (topics: [{}])\n      --> {to}", joined(topics))
            }
            TopologyNodeKind::Processor(stores) => writeln!(
                out,
                "    Processor: {name} (stores: [{}])\n      --> {to}\n      <-- {from}",
                joined(stores)
            ),
            TopologyNodeKind::Sink(topic) => writeln!(
                out,
                "    Sink: {name} (topic: {})\n      <-- {from}",
                topic.as_deref().unwrap_or("null")
            ),
        }?;
    }
    writeln!(out)
}

fn joined<'a>(names: impl IntoIterator<Item = &'a String>) -> String {
    names.into_iter().map(String::as_str).collect::<Vec<_>>().join(", ")
}

/// The error says what is wrong with the response.
pub(super) fn stored_description(
    status: i8,
    description: Option<wire::TopologyDescription>,
) -> Result<StoredTopologyDescription, String> {
    let description = match status {
        0 => return Ok(StoredTopologyDescription::NotRequested),
        1 => return Ok(StoredTopologyDescription::NotStored),
        2 => return Ok(StoredTopologyDescription::Failed),
        3 => description.ok_or("the topology description is missing")?,
        _ => return Err(format!("the topology description has the unknown status {status}")),
    };
    let subtopologies = description
        .subtopologies
        .into_iter()
        .map(|it| Ok((it.subtopology_id, it.nodes.into_iter().map(node).collect::<Result<_, _>>()?)));
    let global_stores =
        description.global_stores.into_iter().map(|it| Ok([node(it.source)?, node(it.processor)?]));
    Ok(StoredTopologyDescription::Available(TopologyDescription {
        subtopologies: subtopologies.collect::<Result<_, String>>()?,
        global_stores: global_stores.collect::<Result<_, String>>()?,
    }))
}

fn node(node: wire::TopologyDescriptionNode) -> Result<TopologyNode, String> {
    let kind = match node.node_type {
        1 => TopologyNodeKind::Source(node.source_topics.into_iter().collect()),
        2 => TopologyNodeKind::Processor(node.stores.into_iter().collect()),
        3 => TopologyNodeKind::Sink(node.sink_topic),
        unknown => return Err(format!("the node {} has the unknown type {unknown}", node.name)),
    };
    Ok(TopologyNode { name: node.name, kind, successors: node.successors.into_iter().collect() })
}
