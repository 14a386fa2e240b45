//! Has the controller confirm the in-sync replicas of the partitions that this broker leads: AlterPartition (KIP-497).
//!
//! Proposals wait in their partitions; here is only noted which partitions have one. One request at a time carries all of
//! them. What is not answered is sent again, as the partition has it then: newer metadata may have overtaken it.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use controller_channel::ControllerChannel;
use protocol::messages::alter_partition_request::{
    AlterPartitionRequest, BrokerState, PartitionData, TopicData,
};
use protocol::messages::alter_partition_response::{self, AlterPartitionResponse};
use tokio::time::{MissedTickBehavior, interval, sleep};
use types::{BrokerEpoch, ErrorCode, LeaderEpoch, NodeId, PartitionIndex, TopicIdPartition};

use crate::BrokerIdentity;
use crate::partition::{IsrAnswer, IsrProposal, Partition};
use crate::partitions::Partitions;

/// How long one request may look for a controller before the proposals are looked at again.
const CALL_TIMEOUT: Duration = Duration::from_secs(10);

/// How long after a request that was refused as a whole comes the next (as in Kafka).
const RETRY_BACKOFF: Duration = Duration::from_millis(50);

/// A check that is late by less is not taken for one after a pause.
const PAUSE_MIN: Duration = Duration::from_millis(100);

/// A proposal on its way to the controller.
type Sent = BTreeMap<TopicIdPartition, (Arc<Partition>, IsrProposal)>;

/// Sends proposals, and removes replicas from the ISR that have not caught up for `replica_lag_max`, until dropped.
#[io::boxed]
pub async fn run(
    partitions: Arc<Partitions>,
    controller: ControllerChannel,
    identity: BrokerIdentity,
    replica_lag_max: Duration,
) {
    // A leader that was paused hears its followers before it judges them: their fetches wait in its sockets.
    let hearing = (replica_lag_max / 8).max(PAUSE_MIN);
    // As often as in Kafka.
    let mut ticks = interval((replica_lag_max / 2).max(Duration::from_millis(1)));
    ticks.set_missed_tick_behavior(MissedTickBehavior::Delay);
    loop {
        let due = tokio::select! {
            biased;
            due_at = ticks.tick() => {
                if due_at.elapsed() < hearing {
                    check_followers(&partitions);
                } else {
                    ticks.reset_after(hearing);
                }
                continue;
            }
            due = partitions.listeners().isr_proposals().take() => due,
        };
        let sent = proposals(&partitions, &due);
        if sent.is_empty() {
            continue;
        }
        let unanswered = match controller.call(&request(identity, &sent), CALL_TIMEOUT).await {
            Ok(response) => {
                let (changes, first) = (partitions.context().isr_changes(), first_name(&sent));
                let (shrinks, expands) = (changes.shrinks(), changes.expands());
                let unanswered = answered(&partitions, sent, response);
                let (shrunk, expanded) = (changes.shrinks() - shrinks, changes.expands() - expands);
                // One line for all of them: a restart of a broker changes thousands.
                if shrunk + expanded > 0 {
                    tracing::info!(
                        shrunk,
                        expanded,
                        first,
                        "the in-sync replicas of partitions were changed"
                    );
                }
                unanswered
            }
            Err(error) => {
                tracing::warn!(%error, partitions = sent.len(), "in-sync replicas are not confirmed yet");
                sent.into_keys().collect()
            }
        };
        if !unanswered.is_empty() {
            unanswered.into_iter().for_each(|id| partitions.listeners().isr_proposals().add(id));
            sleep(RETRY_BACKOFF).await;
        }
    }
}

/// Checks every partition for replicas that have not caught up in time.
fn check_followers(partitions: &Partitions) {
    // A single broker has no followers, and perhaps thousands of partitions.
    if partitions.metadata().image().cluster.brokers().nth(1).is_none() {
        return;
    }
    let mut behind = 0;
    for partition in partitions.all() {
        let progress = partition.time_passed();
        behind += usize::from(progress.has_proposal);
        partitions.listeners().after_replication(&partition, progress);
    }
    if behind > 0 {
        tracing::info!(partitions = behind, "replicas have fallen behind, and will be removed from the ISR");
    }
}

/// The name of a partition, for the log.
fn first_name(sent: &Sent) -> String {
    sent.values().next().map(|(partition, _)| partition.name().to_string()).unwrap_or_default()
}

fn proposals(partitions: &Partitions, due: &BTreeSet<TopicIdPartition>) -> Sent {
    let proposal = |id: &TopicIdPartition| {
        let partition = partitions.get(id)?;
        let proposal = partition.isr_proposal()?;
        Some((*id, (partition, proposal)))
    };
    due.iter().filter_map(proposal).collect()
}

fn request(identity: BrokerIdentity, sent: &Sent) -> AlterPartitionRequest {
    let BrokerIdentity { node_id, epoch: BrokerEpoch(broker_epoch) } = identity;
    let mut topics: Vec<TopicData> = Vec::new();
    for (id, (_, proposal)) in sent {
        let member = |member: &replication::leadership::InSyncReplica| BrokerState {
            broker_id: member.id.0,
            broker_epoch: match member.broker_epoch {
                Some(epoch) => epoch.0,
                None if member.id == node_id => broker_epoch,
                None => -1,
            },
            ..Default::default()
        };
        let partition = PartitionData {
            partition_index: id.partition.0,
            leader_epoch: proposal.leader_epoch.0,
            new_isr_with_epochs: proposal.isr.iter().map(member).collect(),
            partition_epoch: proposal.partition_epoch,
            ..Default::default()
        };
        match topics.last_mut() {
            Some(topic) if topic.topic_id == id.topic_id => topic.partitions.push(partition),
            _ => topics.push(TopicData {
                topic_id: id.topic_id,
                partitions: vec![partition],
                ..Default::default()
            }),
        }
    }
    AlterPartitionRequest { broker_id: node_id.0, broker_epoch, topics, ..Default::default() }
}

/// Gives the partitions their answers; returns those that have none.
fn answered(
    partitions: &Partitions,
    mut sent: Sent,
    response: AlterPartitionResponse,
) -> Vec<TopicIdPartition> {
    let error = ErrorCode::from_code(response.error_code).unwrap_or(ErrorCode::UnknownServerError);
    if error != ErrorCode::None {
        tracing::warn!(%error, "the controller refuses to change in-sync replicas");
        return sent.into_keys().collect();
    }
    let mut unanswered = Vec::new();
    for topic in response.topics {
        for told in topic.partitions {
            let partition = PartitionIndex(told.partition_index);
            let id = TopicIdPartition { topic_id: topic.topic_id, partition };
            let Some((partition, proposal)) = sent.remove(&id) else { continue };
            match answer(&told) {
                Some(answer) => {
                    let progress = partition.isr_answered(&proposal, answer);
                    partitions.listeners().after_replication(&partition, progress);
                }
                None => unanswered.push(id),
            }
        }
    }
    unanswered.extend(sent.into_keys());
    unanswered
}

/// The controller's answer for one partition; `None` if the request has to be repeated.
fn answer(told: &alter_partition_response::PartitionData) -> Option<IsrAnswer> {
    let error = ErrorCode::from_code(told.error_code).unwrap_or(ErrorCode::UnknownServerError);
    match error {
        ErrorCode::None => Some(IsrAnswer::Altered {
            leader_epoch: LeaderEpoch(told.leader_epoch),
            partition_epoch: told.partition_epoch,
            isr: told.isr.iter().copied().map(NodeId).collect(),
        }),
        ErrorCode::IneligibleReplica | ErrorCode::OperationNotAttempted => Some(IsrAnswer::Refused),
        ErrorCode::UnknownTopicOrPartition
        | ErrorCode::UnknownTopicId
        | ErrorCode::FencedLeaderEpoch
        | ErrorCode::InvalidUpdateVersion
        | ErrorCode::InvalidRequest
        | ErrorCode::NewLeaderElected => {
            tracing::debug!(%error, "a change of in-sync replicas waits for newer metadata");
            Some(IsrAnswer::Outdated)
        }
        _ => {
            tracing::warn!(%error, "in-sync replicas are not confirmed, the controller is asked again");
            None
        }
    }
}
