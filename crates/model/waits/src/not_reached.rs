//! Waits that only an unreachable node could explain: the client program reports them.

use types::NodeId;

use super::{Explanation, Report};

/// Why a node is needed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Needed {
    /// It is the leader of the partition.
    Leader,
    /// It coordinates the group.
    GroupCoordinator,
    /// It coordinates the transactional id.
    TransactionCoordinator,
}

impl Report {
    /// The report if `node` is needed but unreachable because of `reason`.
    pub fn of_silent_node(needed: Needed, node: NodeId, reason: String) -> Self {
        let (code, cause, role) = match needed {
            Needed::Leader => (
                "partition.leader-not-reached",
                "the leader of the partition does not respond: no client can write or read there",
                "leader",
            ),
            Needed::GroupCoordinator => (
                "group.coordinator-not-reached",
                "the coordinator of the group does not respond: members cannot join or commit",
                "coordinator",
            ),
            Needed::TransactionCoordinator => (
                "transaction.coordinator-not-reached",
                "the coordinator of the transactional id does not respond: no transaction can begin or end",
                "coordinator",
            ),
        };
        let freed_by = format!(
            "the start of node {node}, or another {role}, which the controller chooses when the node has not responded for \
             broker.session.timeout.ms"
        );
        let mut report = Self::default();
        report.number(role, i64::from(node.0));
        report.waits = vec![Explanation::of(code, cause, format!("node {node}: {reason}"), &freed_by)];
        report
    }
}

#[test]
fn a_node_that_is_needed_is_named_with_what_would_take_its_place() {
    let report = Report::of_silent_node(Needed::Leader, NodeId(3), "connection refused".to_owned());
    let wait = &report.waits[0];
    assert_eq!(
        (&*wait.code, &*wait.evidence[0]),
        ("partition.leader-not-reached", "node 3: connection refused")
    );
    assert!(wait.freed_by.starts_with("the start of node 3, or another leader"), "{}", wait.freed_by);
}
