//! `milena partition reassign`.

use std::collections::{BTreeMap, BTreeSet};

use clap::Args;
use client::ClientError;
use client::admin::{Admin, FencedBrokers, Outcomes};
use operations::arguments::{ChangeArguments, topic_partition};
use operations::caller::Caller;
use operations::moves::unclean;
use operations::{completion, missing, rights, tiering};
use terminal::failure::Failure;
use terminal::output::{Report, Value, View};
use types::{ErrorCode, NodeId, TopicPartition};

use super::known;

/// The new replicas of each partition; `None` cancels the current move.
type Moves = BTreeMap<TopicPartition, Option<Vec<NodeId>>>;

#[derive(Args, Clone, Debug)]
pub struct ReassignArguments {
    /// Partitions and their new brokers, with the preferred leader first, such as orders-0=1,2,3. Without
    /// brokers, as in orders-0=, the current move is cancelled.
    #[arg(
        required = true,
        value_name = "TOPIC-PARTITION=IDS",
        value_parser = one_move,
        add = completion::partitions("=")
    )]
    pub moves: Vec<(TopicPartition, Option<Vec<i32>>)>,

    #[command(flatten)]
    pub change: ChangeArguments,
}

pub(crate) fn reassign(arguments: &ReassignArguments, caller: &Caller<'_>) -> Result<(), Failure> {
    let moves: Moves = arguments
        .moves
        .iter()
        .map(|(partition, nodes)| {
            let nodes = nodes.as_ref().map(|nodes| nodes.iter().copied().map(NodeId).collect());
            (partition.clone(), nodes)
        })
        .collect();
    let (items, failures) = caller.ask(&arguments.change.ask, async |admin| {
        let (known, mut failures) = known::split(admin, moves.keys()).await?;
        if known.is_empty() {
            return Ok((Vec::new(), failures));
        }
        let known_moves = moves.iter().filter(|(partition, _)| known.contains(partition));
        let mut known_moves: Moves =
            known_moves.map(|(partition, nodes)| (partition.clone(), nodes.clone())).collect();
        for (partition, refusal) in tiering::refused_moves(admin, &known_moves).await? {
            known_moves.remove(&partition);
            failures.extend(refusal.err().map(Failure::from));
        }
        let refusals = check_cancellations(admin, caller, &known_moves).await?;
        let altered = match arguments.change.dry_run {
            false => admin.alter_reassignments(&known_moves).await,
            true => {
                rights::on_cluster(admin, rights::ALTER).await?;
                movable(admin, &known_moves).await.map(|it| it.into_iter().chain(refusals).collect())
            }
        };
        let done = missing::done(admin, altered?, &mut failures).await;
        Ok((done.iter().map(|(partition, ())| item(arguments, &moves, partition)).collect(), failures))
    })?;
    let view = View::Sentences("partition {name} {outcome}");
    caller.show(&arguments.change.ask, Report::many(items, view))?;
    Failure::of_all(failures)
}

/// Applies [`unclean::check_cancellations`] to the cancellations among `moves`.
async fn check_cancellations(
    admin: &Admin,
    caller: &Caller<'_>,
    moves: &Moves,
) -> Result<Outcomes<TopicPartition, ()>, ClientError> {
    let cancelled = moves.iter().filter(|(_, nodes)| nodes.is_none());
    let cancelled: Vec<TopicPartition> = cancelled.map(|(partition, _)| partition.clone()).collect();
    if cancelled.is_empty() {
        return Ok(Outcomes::new());
    }
    let under_way = admin.list_reassignments(Some(&cancelled)).await?;
    unclean::check_cancellations(admin, caller, &under_way, cancelled).await
}

/// AlterPartitionReassignments has no validation mode. For `--dry-run`, the brokers have to exist, or the move that is cancelled.
async fn movable(admin: &Admin, moves: &Moves) -> Result<Outcomes<TopicPartition, ()>, ClientError> {
    let cluster = admin.describe_cluster(FencedBrokers::Included).await?;
    let brokers: BTreeSet<NodeId> = cluster.nodes.iter().map(|node| node.id).collect();
    let partitions: Vec<TopicPartition> = moves.keys().cloned().collect();
    let under_way = admin.list_reassignments(Some(&partitions)).await?;
    let verdict = |partition: &TopicPartition, nodes: Option<&Vec<NodeId>>| {
        let (code, message) = match nodes {
            None if under_way.contains_key(partition) => return Ok(()),
            None => (ErrorCode::NoReassignmentInProgress, "it is not being moved".to_owned()),
            Some(nodes) => match nodes.iter().find(|node| !brokers.contains(*node)) {
                None if (1..nodes.len()).any(|at| nodes[..at].contains(&nodes[at])) => {
                    (ErrorCode::InvalidReplicaAssignment, "a broker is named twice".to_owned())
                }
                None => return Ok(()),
                Some(node) => (ErrorCode::InvalidReplicaAssignment, format!("there is no broker {node}")),
            },
        };
        Err(ClientError::topic(partition.to_string(), code, Some(message)))
    };
    let verdicts =
        moves.iter().map(|(partition, nodes)| (partition.clone(), verdict(partition, nodes.as_ref())));
    Ok(verdicts.collect())
}

fn item(arguments: &ReassignArguments, moves: &Moves, partition: &TopicPartition) -> Value {
    let nodes = moves.get(partition).cloned().flatten();
    let outcome = match &nodes {
        Some(nodes) => {
            let nodes: Vec<String> = nodes.iter().map(ToString::to_string).collect();
            arguments.change.done(&format!("moved to {}", nodes.join(",")))
        }
        None => arguments.change.done("kept on its brokers"),
    };
    Value::object([
        ("name", partition.to_string().into()),
        ("outcome", outcome.into()),
        ("replicas", nodes.map_or(Value::Null, Value::list)),
    ])
}

fn one_move(text: &str) -> Result<(TopicPartition, Option<Vec<i32>>), String> {
    let expected = || "expected a partition and brokers, such as orders-0=1,2,3".to_owned();
    let (partition, nodes) = text.rsplit_once('=').ok_or_else(expected)?;
    let partition = topic_partition::parse(partition)?;
    if nodes.trim().is_empty() {
        return Ok((partition, None));
    }
    let nodes: Result<Vec<i32>, _> = nodes.split(',').map(|node| node.trim().parse()).collect();
    Ok((partition, Some(nodes.map_err(|_| expected())?)))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn moves_are_read_as_typed() {
        let partition = TopicPartition::new("my-topic", 0);
        assert_eq!(one_move("my-topic-0=1,2"), Ok((partition.clone(), Some(vec![1, 2]))));
        assert_eq!(one_move("my-topic-0="), Ok((partition, None)));
        for wrong in ["my-topic-0", "my-topic=1", "my-topic-0=a", "=1"] {
            assert!(one_move(wrong).is_err(), "{wrong}");
        }
    }
}
