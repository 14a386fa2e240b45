//! `milena cluster quorum`.

use clap::Args;
use client::admin::{FencedBrokers, QuorumDescription, QuorumReplica};
use operations::arguments::AskArguments;
use operations::caller::Caller;
use operations::connect::with_short_timeouts;
use operations::controllers::{self, TriedController, has_fetched_lately};
use terminal::failure::Failure;
use terminal::output::{Column, Report, Value, View, column, wide};

const FACTS: &[Column] =
    &[column("leader", "leader"), column("epoch", "leader_epoch"), column("committed", "high_watermark")];

const REPLICAS: &[Column] = &[
    column("NODE", "node"),
    column("ROLE", "role"),
    column("STATE", "state"),
    column("END", "log_end"),
    column("BEHIND", "behind"),
    wide("DIRECTORY", "directory_id"),
    wide("FETCHED AT", "last_fetch_ms"),
    wide("CAUGHT UP AT", "last_caught_up_ms"),
];

#[derive(Args, Clone, Debug)]
pub struct QuorumArguments {
    #[command(flatten)]
    pub ask: AskArguments,
}

pub(crate) fn quorum(arguments: &QuorumArguments, caller: &Caller<'_>) -> Result<(), Failure> {
    let (item, leaderless) = caller.ask(&arguments.ask, async |admin| {
        let error = match admin.describe_quorum().await {
            Ok(quorum) => return Ok((item(&quorum), None)),
            Err(error) => error,
        };
        // Brokers go on without a leader of the quorum, and know where the controllers are.
        let cluster = match admin.describe_cluster(FencedBrokers::Excluded).await {
            Ok(cluster) if error.is_retriable() => cluster,
            _ => return Err(error.into()),
        };
        match controllers::tried(&with_short_timeouts(admin), &cluster.nodes).await {
            tried if tried.is_empty() => Err(error.into()),
            tried => Ok((item_without_leader(&tried), Some(Failure::from(error)))),
        }
    })?;
    let view = View::Pages { facts: FACTS, tables: &[("replicas", REPLICAS)] };
    caller.show(&arguments.ask, Report::one(item, view))?;
    leaderless.map_or(Ok(()), |failure| Err(failure.about("no controller leads the quorum")))
}

/// The controllers, and which of them answer.
fn item_without_leader(tried: &[TriedController]) -> Value {
    let replicas = tried.iter().map(|controller| {
        Value::object([
            ("node", controller.id.into()),
            ("role", "voter".into()),
            ("state", state(controller.answers())),
            ("log_end", Value::Null),
            ("behind", Value::Null),
            ("directory_id", Value::Null),
            ("last_fetch_ms", Value::Null),
            ("last_caught_up_ms", Value::Null),
        ])
    });
    Value::object([
        ("name", Value::Null),
        ("leader", Value::Null),
        ("leader_epoch", Value::Null),
        ("high_watermark", Value::Null),
        ("replicas", Value::List(replicas.collect())),
    ])
}

fn state(answers: bool) -> Value {
    if answers { "in service" } else { "not reached" }.into()
}

fn item(quorum: &QuorumDescription) -> Value {
    let leader_end =
        quorum.voters.iter().find(|replica| replica.node == quorum.leader).and_then(|it| it.log_end);
    let of_role = |role: &'static str| move |replica: &QuorumReplica| (role, *replica);
    let voters = quorum.voters.iter().map(of_role("voter"));
    let replicas = voters.chain(quorum.observers.iter().map(of_role("observer"))).map(|(role, replica)| {
        let role = if replica.node == quorum.leader { "leader" } else { role };
        let behind = leader_end.zip(replica.log_end).map(|(leader, end)| leader.0 - end.0);
        Value::object([
            ("node", replica.node.into()),
            ("role", role.into()),
            ("state", state(has_fetched_lately(&replica, quorum))),
            ("log_end", replica.log_end.map(|end| end.0).into()),
            ("behind", behind.into()),
            ("directory_id", replica.directory_id.to_string().into()),
            ("last_fetch_ms", replica.last_fetch_ms.map(Value::time_ms).into()),
            ("last_caught_up_ms", replica.last_caught_up_ms.map(Value::time_ms).into()),
        ])
    });
    Value::object([
        ("name", quorum.leader.to_string().into()),
        ("leader", quorum.leader.into()),
        ("leader_epoch", quorum.leader_epoch.0.into()),
        ("high_watermark", quorum.high_watermark.0.into()),
        ("replicas", Value::List(replicas.collect())),
    ])
}

#[cfg(test)]
mod tests {
    use types::{LeaderEpoch, NodeId, Offset, Uuid};

    use super::*;

    #[test]
    fn the_leader_and_the_lag_of_replicas_are_shown() {
        let replica = |node, end| QuorumReplica {
            node: NodeId(node),
            directory_id: Uuid::ZERO,
            log_end: Some(Offset(end)),
            last_fetch_ms: None,
            last_caught_up_ms: None,
        };
        let quorum = QuorumDescription {
            leader: NodeId(2),
            leader_epoch: LeaderEpoch(3),
            high_watermark: Offset(90),
            voters: vec![replica(1, 90), replica(2, 100)],
            observers: vec![replica(4, 70)],
        };
        let rows: Vec<String> = (item(&quorum).at("replicas").expect("a field").items().iter())
            .map(|it| {
                format!(
                    "{} {}",
                    it.at("role").map(Value::plain).unwrap_or_default(),
                    it.at("behind").map(Value::plain).unwrap_or_default()
                )
            })
            .collect();
        assert_eq!(rows, ["voter 10", "leader 0", "observer 30"]);
    }
}
