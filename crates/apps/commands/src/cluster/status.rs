//! `milena cluster status`.

use clap::Args;
use client::admin::QuorumDescription;
use operations::arguments::AskArguments;
use operations::caller::Caller;
use operations::connect::with_short_timeouts;
use operations::controllers::{self, TriedController};
use operations::reached;
use operations::replicas::{self, Counts};
use terminal::failure::Failure;
use terminal::output::{Column, Report, Value, View, column};
use types::NodeId;

use super::can_restart::yes_or_no;
use super::cluster_state::ClusterState;
use super::stop_effects::is_voting;

const FACTS: &[Column] = &[
    column("cluster", "name"),
    column("state", "state"),
    column("controller", "controller"),
    column("controllers", "controllers"),
    column("brokers", "brokers"),
    column("partitions", "partitions"),
    column("under-replicated", "under_replicated"),
    column("under min.insync.replicas", "under_min_in_sync"),
    column("offline", "offline"),
];

const NODES: &[Column] = &[
    column("NODE", "node"),
    column("STATE", "state"),
    column("CONTROLLER", "controller"),
    column("LEADERS", "leaders"),
    column("REPLICAS", "replicas"),
    column("IN-SYNC", "in_sync_replicas"),
    column("CAN RESTART", "can_restart"),
];

#[derive(Args, Clone, Debug)]
pub struct StatusArguments {
    #[command(flatten)]
    pub ask: AskArguments,
}

pub(crate) fn status(arguments: &StatusArguments, caller: &Caller<'_>) -> Result<(), Failure> {
    let (state, tried) = caller.ask(&arguments.ask, async |admin| {
        let state = ClusterState::ask(admin).await?;
        let tried = match state.quorum {
            Ok(_) => Vec::new(),
            Err(_) => controllers::tried(&with_short_timeouts(admin), &state.answering()).await,
        };
        Ok((state, tried))
    })?;
    let view = View::Pages { facts: FACTS, tables: &[("nodes", NODES)] };
    caller.show(&arguments.ask, Report::one(item(&state, &tried), view))
}

/// `tried`: the controllers, if none of them leads.
fn item(state: &ClusterState, tried: &[TriedController]) -> Value {
    let counts = replicas::count(&state.topics);
    let quorum = state.quorum.as_ref().ok();
    let answering = tried.iter().filter(|controller| controller.answers()).count();
    let voting = quorum.map_or(answering, |it| it.voters.iter().filter(|voter| is_voting(voter, it)).count());
    let voters = quorum.map_or(tried.len(), |quorum| quorum.voters.len());
    let (in_service, brokers) = (state.in_service().len(), state.cluster.nodes.len());
    let are_all_there = quorum.is_some() && voting == voters && in_service == brokers;
    Value::object([
        ("name", state.cluster.cluster_id.as_str().into()),
        ("state", word(counts, quorum.is_some(), are_all_there).into()),
        ("controller", quorum.map(|quorum| quorum.leader).into()),
        ("controllers", share(voting, voters)),
        ("brokers", share(in_service, brokers)),
        ("partitions", counts.partitions.into()),
        ("under_replicated", counts.under_replicated.into()),
        ("under_min_in_sync", counts.under_min_in_sync.into()),
        ("offline", counts.offline.into()),
        ("nodes", Value::List(nodes(state, quorum, tried))),
    ])
}

/// The state of the whole cluster, from its clients' point of view.
fn word(counts: Counts, has_controller: bool, are_all_there: bool) -> &'static str {
    match counts {
        Counts { offline: 1.., .. } | Counts { under_min_in_sync: 1.., .. } => "partly unavailable",
        _ if !has_controller => "without controller",
        Counts { under_replicated: 1.., .. } => "degraded",
        _ if !are_all_there => "degraded",
        _ => "healthy",
    }
}

fn share(running: usize, all: usize) -> Value {
    let fields = [("running", running.into()), ("all", all.into())];
    Value::object(fields).in_words(format!("{running} of {all}"))
}

/// The brokers, then the controllers that are none.
fn nodes(state: &ClusterState, quorum: Option<&QuorumDescription>, tried: &[TriedController]) -> Vec<Value> {
    let shares = replicas::shares(&state.topics);
    let voter = |node: NodeId| quorum.and_then(|it| it.voters.iter().find(|voter| voter.node == node));
    let role = |node: NodeId| match voter(node) {
        Some(_) if quorum.is_some_and(|quorum| quorum.leader == node) => Some("active"),
        Some(_) => Some("standby"),
        None if tried.iter().any(|controller| controller.id == node) => Some("standby"),
        None => None,
    };
    let item = |node: NodeId, word: &str| {
        let share = shares.get(&node).copied().unwrap_or_default();
        Value::object([
            ("node", node.into()),
            ("state", word.into()),
            ("controller", role(node).into()),
            ("leaders", share.leaders.into()),
            ("replicas", share.replicas.into()),
            ("in_sync_replicas", share.in_sync.into()),
            ("can_restart", yes_or_no(state.effects_of_stop(node).is_empty())),
        ])
    };
    let brokers =
        state.cluster.nodes.iter().map(|broker| item(broker.id, reached::state(broker, &state.reached)));
    let is_broker = |node: NodeId| state.cluster.nodes.iter().any(|broker| broker.id == node);
    let voters = quorum
        .into_iter()
        .flat_map(|quorum| quorum.voters.iter().map(|voter| (voter.node, is_voting(voter, quorum))));
    let voters = voters.chain(tried.iter().map(|controller| (controller.id, controller.answers())));
    let controllers = voters
        .filter(|(node, _)| !is_broker(*node))
        .map(|(node, is_running)| item(node, if is_running { "in service" } else { "not reached" }));
    brokers.chain(controllers).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_worst_problem_names_the_state() {
        let counts = |under_replicated, under_min_in_sync, offline| Counts {
            partitions: 9,
            under_replicated,
            under_min_in_sync,
            offline,
        };
        assert_eq!(word(counts(0, 0, 0), true, true), "healthy");
        assert_eq!(word(counts(0, 0, 0), true, false), "degraded");
        assert_eq!(word(counts(1, 0, 0), true, true), "degraded");
        assert_eq!(word(counts(1, 0, 0), false, false), "without controller");
        assert_eq!(word(counts(2, 1, 0), true, true), "partly unavailable");
        assert_eq!(word(counts(2, 0, 1), false, false), "partly unavailable");
    }
}
