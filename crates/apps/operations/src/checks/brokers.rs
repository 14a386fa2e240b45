//! Checks of brokers: whether they are in service, and what answers at their addresses.

use std::collections::BTreeMap;

use client::admin::{ClusterDescription, NodeDescription};
use terminal::output::words;
use types::NodeId;

use super::finding::{Finding, State};
use crate::reached::Reached;

/// Checks the brokers of the cluster. `reached`: what this machine finds at their addresses. `empty`: the brokers without replicas.
pub(super) fn check(
    cluster: &ClusterDescription,
    reached: &BTreeMap<NodeId, Reached>,
    empty: &[NodeId],
) -> Vec<Finding> {
    let addresses = cluster.nodes.iter().filter_map(|node| address(node, reached.get(&node.id)?));
    [in_service(cluster, reached, empty)].into_iter().chain(addresses).collect()
}

fn in_service(
    cluster: &ClusterDescription,
    reached: &BTreeMap<NodeId, Reached>,
    empty: &[NodeId],
) -> Finding {
    let fenced: Vec<&NodeDescription> = cluster.nodes.iter().filter(|node| node.is_fenced).collect();
    let count = words::counted(cluster.nodes.len(), "broker");
    let text = format!("cluster {} has {count}", cluster.cluster_id);
    if fenced.is_empty() {
        return Finding::new("brokers", State::Fine, text);
    }
    let seen = fenced.iter().map(|node| {
        let found = match reached.get(&node.id) {
            Some(Reached::Silent(reason)) => format!(": {reason}"),
            Some(Reached::Answers) => {
                " runs: it still opens its logs, or does not reach the controller".to_owned()
            }
            Some(Reached::OtherCluster(_)) | None => String::new(),
        };
        format!("node {} at {}{found}", node.id, node.address())
    });
    let has_left = |id: &NodeId| empty.contains(id) && reached.get(id) != Some(&Reached::Answers);
    let ids = || fenced.iter().map(|node| node.id);
    let start = ids().find(|id| !has_left(id)).map(|id| {
        format!("start node {id}; if its disks are permanently lost, replace it: milena start --join HOST:PORT --replace {id}")
    });
    let unregister = ids().filter(has_left).map(|id| {
        format!("node {id} is stopped and has no replicas; unless it is to start again, remove it: milena node unregister {id}")
    });
    let help: Vec<String> = start.into_iter().chain(unregister).collect();
    Finding::new("brokers", State::Problem, format!("{text}, {} not in service", fenced.len()))
        .seen(seen)
        .help(help.join("; "))
}

/// What clients find at the address that a broker advertises. A fenced broker may well be down.
fn address(node: &NodeDescription, reached: &Reached) -> Option<Finding> {
    let (id, address) = (node.id, node.address());
    Some(match reached {
        Reached::OtherCluster(other) => {
            let text = format!("another cluster responds at {address}, the address of node {id}");
            Finding::new("address", State::Problem, text)
                .seen([format!("its cluster id is {other}")])
                .help(format!(
                    "stop the node there, and start node {id} with its own directories (--data-dir DIR, or --config FILE): without them, a start \
                     creates a new cluster"
                ))
        }
        _ if node.is_fenced => return None,
        Reached::Answers => {
            let text = format!("node {id} advertises {address}, and this machine can connect to it");
            Finding::new("address", State::Fine, text)
        }
        Reached::Silent(reason) => {
            let text = format!("node {id} advertises {address}, but this machine cannot connect to it");
            Finding::new("address", State::Problem, text).seen([reason.clone()]).help(format!(
                "start node {id} if it is down; otherwise set its advertised.listeners to an address that clients can reach"
            ))
        }
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_broker_is_named_with_what_answers_at_its_address() {
        let node = |id, is_fenced| NodeDescription {
            id: NodeId(id),
            host: "h".to_owned(),
            port: id,
            rack: None,
            is_fenced,
        };
        let nodes = vec![node(1, false), node(2, true), node(3, false), node(4, true)];
        let cluster = ClusterDescription { cluster_id: "c".to_owned(), controller: None, nodes };
        let reached = BTreeMap::from([
            (NodeId(1), Reached::Answers),
            (NodeId(2), Reached::Silent("refused".to_owned())),
            (NodeId(3), Reached::Silent("refused".to_owned())),
            (NodeId(4), Reached::OtherCluster("d".to_owned())),
        ]);
        let findings = check(&cluster, &reached, &[NodeId(2)]);
        let told: Vec<_> = findings.iter().map(|it| (it.state, it.text.as_str())).collect();
        let expected = [
            (State::Problem, "cluster c has 4 brokers, 2 not in service"),
            (State::Fine, "node 1 advertises h:1, and this machine can connect to it"),
            (State::Problem, "node 3 advertises h:3, but this machine cannot connect to it"),
            (State::Problem, "another cluster responds at h:4, the address of node 4"),
        ];
        assert_eq!(told, expected);
        assert_eq!(findings[0].evidence, ["node 2 at h:2: refused", "node 4 at h:4"]);
        let help = findings[0].help.as_deref().unwrap_or_default();
        assert!(help.starts_with("start node 4;") && help.ends_with("milena node unregister 2"), "{help}");
        let help = check(&cluster, &reached, &[NodeId(2), NodeId(4)]).remove(0).help.unwrap_or_default();
        assert!(help.contains("unregister 2;") && help.ends_with("unregister 4"), "{help}");
    }
}
