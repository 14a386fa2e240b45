//! Checks of partitions by their leaders: the metadata only shows which broker should serve a partition, not whether it can.

use client::ClientError;
use client::admin::{Admin, NodeDescription};
use types::ErrorCode;
use waits::{Explanation, FactValue, Report};

use super::finding::{Finding, State};
use crate::tiering::reports::Facts;

/// In these cases the partition is served, or will be soon.
const WARNINGS: &[&str] = &[
    "partition.log-opening",
    "partition.open-transaction",
    "partition.records-lost",
    "partition.tier-outlives-retention",
    "partition.tier-stray-objects",
    "partition.tier-sweep-fails",
];

/// Asks a broker for the partitions that it leads and cannot serve. Adds what it says about itself to `facts`.
pub(super) async fn check(admin: &Admin, node: &NodeDescription, facts: &mut Facts) -> Vec<Finding> {
    match admin.why_node(node.id).await {
        Ok(answer) => {
            facts.add(node.id, answer.facts.clone());
            [findings(node, &answer), journals(node, &answer), super::certificates::of_node(node, &answer)]
                .concat()
        }
        Err(ClientError::NotMilena { .. } | ClientError::Topic { code: ErrorCode::InvalidRequest, .. }) => {
            vec![Finding::new(
                "logs",
                State::Skipped,
                format!("node {} cannot report the state of its partitions", node.id),
            )]
        }
        Err(error) => vec![Finding::unanswered("logs", &error)],
    }
}

fn findings(node: &NodeDescription, answer: &Report) -> Vec<Finding> {
    if answer.waits.is_empty() {
        return vec![Finding::new(
            "logs",
            State::Fine,
            format!("node {} serves every partition that it leads", node.id),
        )];
    }
    answer.waits.iter().map(defect).collect()
}

fn journals(node: &NodeDescription, answer: &Report) -> Vec<Finding> {
    let finding = |fact: &waits::Fact| {
        let FactValue::List(directories) = &fact.value else { return None };
        let (state, cause, help) = match &*fact.name {
            _ if directories.is_empty() => return None,
            "stalled journals" => (
                State::Warning,
                "its journal has to keep records that a log could not take",
                "the lines about the journal in the node's log name the file and the remedy; then restart the node",
            ),
            "directories without a journal" => (
                State::Skipped,
                "a directory that Apache Kafka or an older release has used gets no journal by default",
                "small batches need fewer syncs with milena.journal.enable=true",
            ),
            _ => return None,
        };
        let text = format!("node {} syncs each log alone: {cause}", node.id);
        Some(Finding::new("journal", state, text).seen(directories.iter().cloned()).help(help))
    };
    answer.facts.iter().filter_map(finding).collect()
}

fn defect(wait: &Explanation) -> Finding {
    let state = if WARNINGS.contains(&&*wait.code) { State::Warning } else { State::Problem };
    let finding = Finding::new("logs", state, format!("{} [{}]", wait.cause, wait.code))
        .seen(wait.evidence.iter().cloned())
        .seen([format!("freed by: {}", wait.freed_by)]);
    // The evidence begins with the name of the partition.
    match wait.evidence.first().and_then(|evidence| evidence.split_once(": ")) {
        Some((partition, _)) => finding.help(format!("milena why partition {partition}")),
        None => finding,
    }
}

#[cfg(test)]
mod tests {
    use types::NodeId;

    use super::*;

    #[test]
    fn a_partition_that_its_leader_does_not_serve_is_a_problem() {
        let host = "h".to_owned();
        let node = NodeDescription { id: NodeId(1), host, port: 1, rack: None, is_fenced: false };
        assert_eq!(findings(&node, &Report::default())[0].state, State::Fine);
        let wait = |code: &'static str| Explanation {
            code: code.into(),
            cause: "the leader could not open the log".to_owned(),
            evidence: vec!["t-0: damaged".to_owned()],
            freed_by: "a restart".to_owned(),
            left_ms: None,
        };
        let waits = vec![wait("partition.log-not-opened"), wait("partition.log-opening")];
        let findings = findings(&node, &Report { facts: Vec::new(), waits });
        assert_eq!([findings[0].state, findings[1].state], [State::Problem, State::Warning]);
        assert_eq!(findings[0].help.as_deref(), Some("milena why partition t-0"));
    }
}
