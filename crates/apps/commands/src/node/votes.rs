//! Whether the controller quorum can do without drained nodes.

use std::collections::BTreeSet;

use client::admin::{QuorumDescription, QuorumReplica};
use operations::controllers::has_fetched_lately;
use types::NodeId;

/// Whether `node` can be stopped, even if all the `drained` ones are stopped with it.
pub(super) fn can_stop(quorum: &QuorumDescription, drained: &BTreeSet<NodeId>, node: NodeId) -> bool {
    let stays = |voter: &&QuorumReplica| !drained.contains(&voter.node) && has_fetched_lately(voter, quorum);
    let is_voter = quorum.voters.iter().any(|voter| voter.node == node);
    !is_voter || quorum.voters.iter().filter(stays).count() > quorum.voters.len() / 2
}

/// The votes that must be removed before the drained nodes stop, in a safe order. There are none unless the cluster shrinks to its
/// remaining voters: where other `brokers` stay, the drained nodes may be meant to continue as dedicated controllers.
pub(super) fn to_remove(
    quorum: &QuorumDescription,
    drained: &BTreeSet<NodeId>,
    brokers: &[NodeId],
) -> Vec<QuorumReplica> {
    let (mut leaving, staying): (Vec<QuorumReplica>, Vec<_>) =
        quorum.voters.iter().partition(|voter| drained.contains(&voter.node));
    let is_shrinking =
        brokers.iter().all(|id| drained.contains(id) || staying.iter().any(|it| it.node == *id));
    let can_continue = !staying.is_empty() && staying.iter().all(|voter| has_fetched_lately(voter, quorum));
    if !is_shrinking || !can_continue || is_static(quorum) {
        return Vec::new();
    }
    leaving.retain(|voter| !can_stop(quorum, drained, voter.node));
    // Each smaller quorum needs a majority that runs, and only the last change causes an election.
    leaving.sort_by_key(|voter| (has_fetched_lately(voter, quorum), voter.node == quorum.leader));
    leaving
}

/// What a person does next with a node that has no replicas.
pub(super) fn next_step(
    quorum: Option<&QuorumDescription>,
    drained: &BTreeSet<NodeId>,
    node: NodeId,
) -> String {
    let Some(quorum) = quorum else {
        return format!(
            "node {node} is empty. To see whether it can be stopped: milena cluster can-restart {node}"
        );
    };
    if can_stop(quorum, drained, node) {
        return format!(
            "node {node} is empty and can be stopped. Then remove it: milena node unregister {node}"
        );
    }
    let down = quorum.voters.iter().find(|it| !drained.contains(&it.node) && !has_fetched_lately(it, quorum));
    let step = match down {
        _ if quorum.voters.len() == 1 => {
            return format!("node {node} is empty, but it is the only controller: the cluster needs it");
        }
        Some(down) => format!("start node {}", down.node),
        None if is_static(quorum) => {
            format!("run milena feature set kraft.version=1 and milena node unregister {node} --controller")
        }
        None => format!("run milena node unregister {node} --controller"),
    };
    format!("node {node} is empty, but the controller quorum needs its vote. Before you stop it, {step}")
}

/// Whether `controller.quorum.voters` lists the voters.
pub(super) fn is_static(quorum: &QuorumDescription) -> bool {
    quorum.voters.iter().all(|voter| voter.directory_id.is_zero())
}

#[cfg(test)]
mod tests {
    use types::{LeaderEpoch, Offset, Uuid};

    use super::*;

    /// Node 1 is the leader.
    fn quorum(voters: i32, down: &[i32]) -> QuorumDescription {
        let voter = |id| QuorumReplica {
            node: NodeId(id),
            directory_id: Uuid::from_halves(7, 7),
            log_end: None,
            last_fetch_ms: Some(if down.contains(&id) { 0 } else { 60_000 }),
            last_caught_up_ms: None,
        };
        QuorumDescription {
            leader: NodeId(1),
            leader_epoch: LeaderEpoch(1),
            high_watermark: Offset(1),
            voters: (1..=voters).map(voter).collect(),
            observers: Vec::new(),
        }
    }

    fn removed(quorum: &QuorumDescription, drained: &[i32], brokers: i32) -> Vec<i32> {
        let (drained, brokers) = (drained.iter().copied().map(NodeId), (1..=brokers).map(NodeId));
        to_remove(quorum, &drained.collect(), &brokers.collect::<Vec<_>>())
            .iter()
            .map(|it| it.node.0)
            .collect()
    }

    #[test]
    fn votes_are_removed_only_if_a_shrinking_cluster_would_lose_its_quorum() {
        assert_eq!(removed(&quorum(3, &[]), &[3], 3), [0; 0], "two of three are a majority");
        assert_eq!(removed(&quorum(2, &[]), &[2], 2), [2]);
        assert_eq!(removed(&quorum(3, &[]), &[1, 2], 3), [2, 1], "the leader is the last");
        assert_eq!(removed(&quorum(3, &[3]), &[2, 3], 3), [3, 2], "the stopped one is the first");
        assert_eq!(removed(&quorum(3, &[3]), &[2], 3), [0; 0], "nodes 1 and 3 would have no majority");
        assert_eq!(removed(&quorum(3, &[]), &[2, 3], 5), [0; 0], "other brokers stay");
        assert_eq!(removed(&quorum(1, &[]), &[1], 1), [0; 0]);
    }

    #[test]
    fn a_drained_node_can_be_stopped_or_has_one_step_left() {
        let check = |quorum: QuorumDescription, node, expected: &str| {
            let step = next_step(Some(&quorum), &[NodeId(node)].into(), NodeId(node));
            assert!(step.contains(expected), "{step}");
        };
        check(quorum(3, &[]), 3, "can be stopped");
        check(quorum(3, &[3]), 4, "can be stopped");
        check(quorum(3, &[3]), 2, "Before you stop it, start node 3");
        check(quorum(2, &[]), 2, "milena node unregister 2 --controller");
        check(quorum(1, &[]), 1, "the only controller");
    }
}
