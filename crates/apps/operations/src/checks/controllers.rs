//! Checks of the controllers: whether one of them leads the quorum, and how many more may fail.

use client::ClientError;
use client::admin::{Admin, ClusterDescription, NodeDescription, QuorumDescription};
use terminal::output::words;
use tokio::time::sleep;

use super::finding::{Finding, State};
use super::{cluster_time, moves, new_topics, or_unanswered};
use crate::controllers::{self, FIRST_FETCHES, TriedController, has_fetched_lately};
use crate::reached::Reached;

const ADD_CONTROLLERS: &str = "run three controllers: milena start --join HOST:PORT adds one to a cluster that started as a single node; \
     for other clusters, see \"Add or remove a controller\" in the manual";

/// Checks the controllers, their time, and the moves that they have under way. `asked`: the brokers that answer.
pub(super) async fn check(
    admin: &Admin,
    cluster: &ClusterDescription,
    asked: &[NodeDescription],
) -> Vec<Finding> {
    let (mut quorum, mut time) = cluster_time::check(admin).await;
    if quorum.as_ref().is_ok_and(|quorum| !missing(quorum).is_empty()) {
        sleep(FIRST_FETCHES).await;
        (quorum, time) = cluster_time::check(admin).await;
    }
    let mut findings = vec![time];
    match quorum {
        Ok(quorum) => {
            findings.push(voters(&quorum, cluster.nodes.len()));
            findings.extend(or_unanswered("reassignment", moves::check(admin, &cluster.nodes).await));
            // A controller that is not a broker has a file of its own, which clients cannot see.
            if let Some(leader) =
                asked.iter().find(|node| node.id == quorum.leader && cluster.nodes.len() > 2)
            {
                findings.extend(or_unanswered("new-topics", new_topics::check(admin, leader).await));
            }
        }
        Err(error) if error.is_retriable() => {
            findings.push(without_leader(&error, &controllers::tried(admin, asked).await));
        }
        Err(error) => findings.push(Finding::unanswered("controller", &error)),
    }
    findings
}

fn missing(quorum: &QuorumDescription) -> Vec<String> {
    let missing = quorum.voters.iter().filter(|voter| !has_fetched_lately(voter, quorum));
    missing.map(|voter| voter.node.to_string()).collect()
}

fn voters(quorum: &QuorumDescription, brokers: usize) -> Finding {
    let (all, missing) = (quorum.voters.len(), missing(quorum));
    if all == 1 && brokers > 1 {
        let text = format!(
            "node {} is the only controller of {brokers} brokers: while it is down, partitions get no new leaders, \
             and the loss of its disk stops the cluster",
            quorum.leader
        );
        return Finding::new("controller", State::Warning, text).help(ADD_CONTROLLERS);
    }
    if all == 2 && missing.is_empty() {
        let text = "the cluster has two controllers and needs both: while either is down, partitions get no new leaders";
        return Finding::new("controller", State::Warning, text).help(ADD_CONTROLLERS);
    }
    let Some(first) = missing.first() else {
        let text = format!(
            "{} of {all} respond, and node {} leads them",
            words::counted(all, "controller"),
            quorum.leader
        );
        return Finding::new("controller", State::Fine, text);
    };
    let (left, needed) = (all - missing.len(), all / 2 + 1);
    let text = match left > needed {
        true => format!("{} not respond", does(&missing)),
        false => format!(
            "{} not respond: without another one, partitions get no new leaders, and topics and settings cannot be changed",
            does(&missing)
        ),
    };
    Finding::new("controller", State::Problem, text)
        .seen([format!("{left} of {all} controllers are left, and {needed} are needed")])
        .help(format!("start node {first}; milena cluster quorum shows all controllers"))
}

/// `controller 3 does`, or `controllers 2, 3 do`.
fn does(controllers: &[String]) -> String {
    let (noun, verb) = if controllers.len() == 1 { ("controller", "does") } else { ("controllers", "do") };
    format!("{noun} {} {verb}", controllers.join(", "))
}

/// Without a leader of the quorum, brokers continue with the metadata that they have.
fn without_leader(error: &ClientError, tried: &[TriedController]) -> Finding {
    let text = "the controller does not respond: partitions get no new leaders, and topics and settings cannot be changed";
    let seen = tried.iter().map(|controller| {
        let found = match &controller.reached {
            Reached::Silent(reason) => reason.as_str(),
            Reached::Answers | Reached::OtherCluster(_) => "it responds",
        };
        format!("controller {} at {}: {found}", controller.id, controller.address)
    });
    let silent = tried.iter().filter(|controller| !controller.answers());
    let silent: Vec<String> = silent.map(|controller| controller.id.to_string()).collect();
    let help = match silent.is_empty() {
        true => "start its node; milena cluster describe shows which nodes do not respond".to_owned(),
        false => format!(
            "{} not respond: start them until {} of {} run",
            does(&silent),
            tried.len() / 2 + 1,
            words::counted(tried.len(), "controller")
        ),
    };
    Finding::new("controller", State::Problem, text).seen([error.to_string()]).seen(seen).help(help)
}

#[cfg(test)]
mod tests {
    use types::{LeaderEpoch, NodeId, Offset, Uuid};

    use client::admin::QuorumReplica;

    use super::*;

    #[test]
    fn a_controller_that_is_missing_is_named_before_the_next_failure_stops_the_metadata() {
        let quorum = |fetched_ms: &[i64]| QuorumDescription {
            leader: NodeId(1),
            leader_epoch: LeaderEpoch(3),
            high_watermark: Offset(9),
            voters: (1..)
                .zip(fetched_ms)
                .map(|(node, fetched_ms)| QuorumReplica {
                    node: NodeId(node),
                    directory_id: Uuid::ZERO,
                    log_end: None,
                    last_fetch_ms: Some(*fetched_ms),
                    last_caught_up_ms: None,
                })
                .collect(),
            observers: Vec::new(),
        };
        assert_eq!(voters(&quorum(&[50_000, 49_900, 49_500]), 3).state, State::Fine);
        assert_eq!(
            [1, 2].map(|brokers| voters(&quorum(&[50_000]), brokers).state),
            [State::Fine, State::Warning]
        );
        let found = voters(&quorum(&[50_000, 49_900]), 3);
        assert!(found.state == State::Warning && found.text.contains("two controllers"), "{found:?}");
        let found = voters(&quorum(&[50_000, 49_900, 9_000]), 3);
        assert!(found.text.starts_with("controller 3 does not respond: without another one"), "{found:?}");
        assert_eq!(
            (found.state, found.evidence),
            (State::Problem, vec!["2 of 3 controllers are left, and 2 are needed".to_owned()])
        );
        let found = voters(&quorum(&[50_000, 49_900, 49_900, 49_900, 9_000]), 3);
        assert_eq!(found.text, "controller 5 does not respond");
    }

    #[test]
    fn a_quorum_without_a_leader_is_shown_with_each_controller() {
        let tried = |id, reached| TriedController { id: NodeId(id), address: format!("h:{id}"), reached };
        let silent = || Reached::Silent("refused".to_owned());
        let error = ClientError::Closed;
        let found =
            without_leader(&error, &[tried(1, Reached::Answers), tried(2, silent()), tried(3, silent())]);
        assert_eq!(
            found.evidence[1..],
            [
                "controller 1 at h:1: it responds",
                "controller 2 at h:2: refused",
                "controller 3 at h:3: refused"
            ]
        );
        let help = "controllers 2, 3 do not respond: start them until 2 of 3 controllers run";
        assert_eq!(found.help.as_deref(), Some(help));
        assert!(without_leader(&error, &[]).help.is_some());
    }
}
