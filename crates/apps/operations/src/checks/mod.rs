//! Checks of a cluster for `milena doctor`, as any client can make them. They are for outages: a question that gets no answer is a finding, and does not
//! keep the others from being asked.

mod audit_kinds;
mod backup;
mod brokers;
mod buses;
mod certificates;
mod cluster_time;
mod connectors;
mod controllers;
mod finding;
mod group_acls;
mod group_settings;
mod groups;
mod internal_topics;
mod jms;
mod links;
mod log_dirs;
mod logs;
mod moves;
mod new_topics;
mod partitions;
mod registry;
mod replication;
mod schemas_topic;
mod services;
mod silent_broker;
mod storage;
mod teams;
mod token_keys;
mod way_back;

use client::ClientError;
use client::admin::acls::AclFilter;
use client::admin::{Admin, FencedBrokers, NodeDescription};
use types::NodeId;

use crate::connect::with_short_timeouts;
use crate::reached::{self, Reached};
use crate::tiering::reports::Facts;
use crate::{holders, replicas};

pub use self::backup::WITHHELD_REMEDIES;
pub use self::cluster_time::CLOCK_SLACK;
pub use self::finding::{Finding, State};
pub use self::group_acls::ignored_by_kafka;
pub use self::services::{Services, check_services};
pub use self::silent_broker::check_silent_broker;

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
    let apart = [admin; 5].map(with_short_timeouts);
    let every_acl = AclFilter::EVERY;
    let ((mut of_nodes, facts), of_topics, of_controllers, of_groups, acls, of_tokens) = tokio::join!(
        nodes(admin, &asked, &cluster.nodes),
        topics(&apart[0], &cluster.nodes),
        controllers::check(&apart[1], &cluster, &asked),
        groups::check(&apart[2], &asked),
        apart[3].describe_acls(&every_acl),
        token_keys::check(&apart[4], &asked, &cluster.nodes),
    );
    group_acls::check(admin, acls, &asked, &facts, &mut of_nodes).await;
    let (of_topics, empty) =
        of_topics.unwrap_or_else(|error| (vec![Finding::unanswered("partitions", &error)], Vec::new()));
    let findings = brokers::check(&cluster, &reached, &empty).into_iter().chain(of_nodes);
    let findings = findings.chain(of_topics).chain(of_controllers).chain(of_tokens);
    Ok(findings.chain(or_unanswered("groups", of_groups)).collect())
}

/// What was found, or that the question got no answer.
fn or_unanswered(check: &'static str, found: Result<Vec<Finding>, ClientError>) -> Vec<Finding> {
    found.unwrap_or_else(|error| vec![Finding::unanswered(check, &error)])
}

/// Asks each of these brokers for what it alone knows.
async fn nodes(
    admin: &Admin,
    nodes: &[NodeDescription],
    registered: &[NodeDescription],
) -> (Vec<Finding>, Facts) {
    let (mut findings, mut facts) = (Vec::new(), Facts::default());
    for node in nodes {
        findings.extend(or_unanswered("log-dirs", log_dirs::check(admin, node).await));
        findings.extend(logs::check(admin, node, &mut facts).await);
    }
    findings.extend(audit_kinds::check(admin, nodes).await);
    let away: Vec<_> =
        registered.iter().map(|it| it.id).filter(|id| nodes.iter().all(|it| it.id != *id)).collect();
    let present = admin.excluding_brokers(away);
    let reports = storage::check(&present, &facts, &mut findings).await;
    findings.extend(or_unanswered("backup", backup::check(&present, &facts, &reports).await));
    findings.extend(or_unanswered("links", links::check(&present, &facts).await));
    findings.extend(or_unanswered("teams", teams::check(&present, &facts).await));
    findings.extend(way_back::check(&facts, &reports, registered));
    (merged(findings), facts)
}

/// Makes one finding of those that differ only in their evidence: each leader reports a problem for its own partitions.
fn merged(findings: Vec<Finding>) -> Vec<Finding> {
    let mut merged: Vec<Finding> = Vec::new();
    for next in findings {
        match merged
            .iter_mut()
            .find(|it| (it.check, it.state, &it.text) == (next.check, next.state, &next.text))
        {
            Some(known) => {
                // The last line says what ends the problem, and is needed once.
                known.evidence.pop_if(|last| Some(&*last) == next.evidence.last());
                known.evidence.extend(next.evidence);
            }
            None => merged.push(next),
        }
    }
    merged
}

/// Checks all topics. Also returns the brokers that have no replicas.
async fn topics(
    admin: &Admin,
    brokers: &[NodeDescription],
) -> Result<(Vec<Finding>, Vec<NodeId>), ClientError> {
    let topics = replicas::of_cluster(admin).await?;
    let shares = replicas::shares(&topics);
    let empty: Vec<NodeId> = brokers.iter().map(|it| it.id).filter(|id| !shares.contains_key(id)).collect();
    // A broker that is empty and stopped is probably leaving, so no advice counts on it.
    let staying = brokers.iter().filter(|it| !(it.is_fenced && empty.contains(&it.id))).count();
    let mut findings = replication::check(&topics, staying);
    let holdings = holders::around(admin, &partitions::offline(&topics)).await.unwrap_or_default();
    findings.extend(partitions::check(&topics, &holdings, brokers));
    findings.extend(or_unanswered("internal", internal_topics::check(admin).await));
    if topics.iter().any(|it| it.topic.name == schemas_topic::NAME) {
        findings.extend(schemas_topic::check(admin).await);
    }
    Ok((findings, empty))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_problem_that_several_leaders_report_is_one_finding() {
        let found = |text, seen: &[&str]| {
            Finding::new("logs", State::Problem, text).seen(seen.iter().map(ToString::to_string))
        };
        let all =
            vec![found("a", &["t-0", "freed by"]), found("b", &["t-1"]), found("a", &["u-0", "freed by"])];
        assert_eq!(merged(all), [found("a", &["t-0", "u-0", "freed by"]), found("b", &["t-1"])]);
    }
}
