//! Checks of reassignments: whether the partitions can move to their new replicas.

use std::collections::BTreeMap;

use client::ClientError;
use client::admin::{Admin, NodeDescription, Reassignment};
use terminal::output::words;
use types::{NodeId, TopicPartition};

use super::finding::{Finding, State};
use crate::first_few::named;

/// Checks the partitions that are being moved. `nodes`: all brokers.
///
/// # Errors
/// If the controller does not answer.
pub(super) async fn check(admin: &Admin, nodes: &[NodeDescription]) -> Result<Vec<Finding>, ClientError> {
    let under_way = admin.list_reassignments(None).await?;
    Ok(stuck(&under_way, nodes).into_iter().collect())
}

/// Partitions that cannot move, because a new replica is not in service.
fn stuck(under_way: &BTreeMap<TopicPartition, Reassignment>, nodes: &[NodeDescription]) -> Option<Finding> {
    let is_missing = |replica: &&NodeId| !nodes.iter().any(|node| node.id == **replica && !node.is_fenced);
    let stuck: Vec<(&TopicPartition, NodeId)> = (under_way.iter())
        .filter_map(|(partition, to)| Some((partition, *to.adding.iter().find(is_missing)?)))
        .collect();
    let (first, _) = stuck.first()?;
    let text = format!("{} cannot move to their new replicas", words::counted(stuck.len(), "partition"));
    let seen: Vec<String> =
        stuck.iter().map(|(partition, node)| format!("{partition}: node {node} is not in service")).collect();
    Some(
        Finding::new("reassignment", State::Problem, text)
            .seen(named(&seen))
            .help(format!("start this node, or cancel the move: milena partition reassign {first}=")),
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_move_to_a_node_that_is_gone_is_stuck() {
        let node = |id, is_fenced| {
            let host = "h".to_owned();
            NodeDescription { id: NodeId(id), host, port: 1, rack: None, is_fenced }
        };
        let to = |node| {
            let adding = vec![NodeId(node)];
            let moving = Reassignment { replicas: vec![NodeId(1)], adding, removing: Vec::new() };
            BTreeMap::from([(TopicPartition::new("t", 0), moving)])
        };
        let nodes = [node(1, false), node(2, true)];
        assert_eq!(stuck(&to(1), &nodes), None, "it copies what there is");
        let finding = stuck(&to(2), &nodes).expect("node 2 is not there");
        assert_eq!(finding.evidence, ["t-0: node 2 is not in service"]);
        assert!(finding.help.is_some_and(|help| help.ends_with("milena partition reassign t-0=")));
    }
}
