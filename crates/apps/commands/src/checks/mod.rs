//! Checks of a cluster for `milena doctor`, as any client can make them. They are for outages: a question that gets no answer is a finding, and does not
//! keep the others from being asked.

mod brokers;
mod cluster_time;
mod controllers;
mod finding;
mod groups;
mod internal_topics;
mod log_dirs;
mod logs;
mod moves;
mod new_topics;
mod partitions;
mod replication;

use client::ClientError;
use client::admin::{Admin, FencedBrokers, NodeDescription};

use crate::connect::with_short_timeouts;
use crate::reached::{self, Reached};
use crate::replicas;

pub use self::cluster_time::CLOCK_SLACK;
pub use self::finding::{Finding, State};

/// The number of names in the evidence; the others are only counted.
const NAMED_MAX: usize = 5;

/// Checks the cluster.
///
/// # Errors
/// If no broker describes the cluster, so that there is nothing to check.
pub async fn check(admin: &Admin) -> Result<Vec<Finding>, ClientError> {
    let cluster = admin.describe_cluster(FencedBrokers::Included).await?;
    let reached = reached::brokers(admin, &cluster).await;
    let is_asked =
        |node: &&NodeDescription| !node.is_fenced && reached.get(&node.id) == Some(&Reached::Answers);
    let asked: Vec<NodeDescription> = cluster.nodes.iter().filter(is_asked).cloned().collect();
    // Each with its own connections: a broker that waits for the controller answers no later request on the same one.
    let apart = [with_short_timeouts(admin), with_short_timeouts(admin), with_short_timeouts(admin)];
    let (of_nodes, of_topics, of_controllers, of_groups) = tokio::join!(
        nodes(admin, &asked),
        topics(&apart[0], cluster.nodes.len()),
        controllers::check(&apart[1], &cluster, &asked),
        groups::check(&apart[2], &asked),
    );
    let findings = brokers::check(&cluster, &reached).into_iter().chain(of_nodes);
    let findings = findings.chain(or_unanswered("partitions", of_topics)).chain(of_controllers);
    Ok(findings.chain(or_unanswered("groups", of_groups)).collect())
}

/// What was found, or that the question got no answer.
fn or_unanswered(check: &'static str, found: Result<Vec<Finding>, ClientError>) -> Vec<Finding> {
    found.unwrap_or_else(|error| vec![Finding::unanswered(check, &error)])
}

/// Asks each of these brokers for what it alone knows.
async fn nodes(admin: &Admin, nodes: &[NodeDescription]) -> Vec<Finding> {
    let mut findings = Vec::new();
    for node in nodes {
        findings.extend(or_unanswered("log-dirs", log_dirs::check(admin, node).await));
        findings.extend(logs::check(admin, node).await);
    }
    findings
}

async fn topics(admin: &Admin, brokers: usize) -> Result<Vec<Finding>, ClientError> {
    let topics = replicas::of_cluster(admin).await?;
    let mut findings = replication::check(&topics, brokers);
    findings.extend(partitions::check(&topics));
    findings.extend(or_unanswered("internal", internal_topics::check(admin).await));
    Ok(findings)
}

/// The first of them.
pub(crate) fn named(all: &[String]) -> impl Iterator<Item = String> {
    let rest = all.len().saturating_sub(NAMED_MAX);
    let first = all.iter().take(NAMED_MAX).cloned().collect::<Vec<_>>();
    first.into_iter().chain((rest > 0).then(|| format!("and {rest} more")))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn many_partitions_are_not_all_named() {
        let all: Vec<String> = (0..7).map(|number| number.to_string()).collect();
        assert_eq!(named(&all).last().as_deref(), Some("and 2 more"));
        assert_eq!(named(&all[..5]).count(), 5);
    }
}
