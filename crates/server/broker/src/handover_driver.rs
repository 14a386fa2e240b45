//! Transfers the leadership of partitions when the disk of this broker is full, has failed or hangs: an in-sync replica leads instead, and
//! producers continue. Apache Kafka has no such feature.
//!
//! No request elects a specific leader. The controller is asked to change the order of the replicas
//! (AlterPartitionReassignments), and then to elect the first of them (ElectLeaders). Kafka's controllers support both.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use controller_channel::{ChannelError, ControllerChannel};
use protocol::messages::alter_partition_reassignments_request::{
    AlterPartitionReassignmentsRequest, ReassignablePartition, ReassignableTopic,
};
use protocol::messages::elect_leaders_request::{ElectLeadersRequest, TopicPartitions};
use tokio::time::{MissedTickBehavior, interval};
use types::{ErrorCode, NodeId, Offset, TopicIdPartition, TopicPartition};

use crate::partition::Partition;
use crate::partition::handovers::Outcome;
use crate::partitions::Partitions;

/// How long one request may look for a controller.
const CALL_TIMEOUT: Duration = Duration::from_secs(10);

/// How often syncs are checked in `replica.lag.time.max.ms`.
const CHECKS: u32 = 4;

/// The transfer of a leadership to another replica.
struct Handover {
    id: TopicIdPartition,
    name: TopicPartition,
    /// The successor first.
    replicas: Vec<NodeId>,
}

/// The leaders that wait for a sync: up to where their logs are durable, and how many checks have found them there.
type Syncing = BTreeMap<TopicIdPartition, (Offset, u32)>;

/// Gives leaderships away as they come, until dropped. A sync hangs after `replica_lag_max`, which a follower may take for it, too.
#[io::boxed]
pub async fn run(partitions: Arc<Partitions>, controller: ControllerChannel, replica_lag_max: Duration) {
    let mut checks = interval((replica_lag_max / CHECKS).max(Duration::from_millis(1)));
    checks.set_missed_tick_behavior(MissedTickBehavior::Delay);
    let mut syncing = Syncing::new();
    loop {
        let due = tokio::select! {
            biased;
            due = partitions.handovers().take() => due,
            _ = checks.tick() => {
                syncing = check_syncs(&partitions, &syncing);
                continue;
            }
        };
        for handover in due.into_iter().filter_map(|id| handover(&partitions, id)) {
            let Handover { id, name: partition, replicas } = &handover;
            let successor = replicas[0];
            partitions.handovers().begin(*id, successor);
            tracing::warn!(%partition, %successor, replicas = ?replicas.iter().map(|id| id.0).collect::<Vec<_>>(),
                "the disk does not accept its records: another replica will lead, and the replicas get this order");
            let outcome = match hand_over(&controller, &handover).await {
                Ok(()) => {
                    tracing::info!(%partition, %successor, "another replica leads instead");
                    Outcome::Elected
                }
                Err(reason) => {
                    tracing::warn!(%partition, %successor, %reason, "no other replica leads instead");
                    Outcome::Refused(reason)
                }
            };
            partitions.handovers().end(id, outcome);
        }
    }
}

/// Gives up the partitions whose syncs hang. Checks are counted instead of time, because a paused process has not waited for its disk.
fn check_syncs(partitions: &Partitions, before: &Syncing) -> Syncing {
    // A single broker has no followers, and perhaps thousands of partitions.
    if partitions.metadata().image().cluster.brokers().nth(1).is_none() {
        return Syncing::new();
    }
    let check = |partition: Arc<Partition>| {
        let (id, durable_end) = (partition.id(), partition.awaited_sync()?);
        let checks =
            before.get(&id).filter(|(end, _)| *end == durable_end).map_or(0, |(_, checks)| checks + 1);
        if checks >= CHECKS {
            partitions.handovers().add(id);
        }
        Some((id, (durable_end, checks)))
    };
    partitions.all().into_iter().filter_map(check).collect()
}

/// How to transfer the leadership of a partition; `None` if no other replica could lead, or if its replicas are changing.
fn handover(partitions: &Partitions, id: TopicIdPartition) -> Option<Handover> {
    let partition = partitions.get(&id)?;
    let replicas = partition.order_of_succession()?;
    let image = partitions.metadata().image();
    let known = image.topics.by_id(id.topic_id)?.partition(id.partition)?;
    // The request would undo a reassignment that is under way.
    let is_settled = !known.is_reassigning()
        && known.replicas.len() == replicas.len()
        && known.replicas.iter().all(|replica| replicas.contains(replica));
    is_settled.then(|| Handover { id, name: partition.name().clone(), replicas })
}

async fn hand_over(controller: &ControllerChannel, handover: &Handover) -> Result<(), String> {
    let unanswered = |error: ChannelError| error.to_string();
    let request = reordering(handover);
    let response = controller.call(&request, CALL_TIMEOUT).await.map_err(unanswered)?;
    let partitions = response.responses.iter().flat_map(|topic| &topic.partitions);
    refusal(response.error_code, partitions.map(|partition| partition.error_code))?;
    let request = election(handover);
    let response = controller.call(&request, CALL_TIMEOUT).await.map_err(unanswered)?;
    let partitions = response.replica_election_results.iter().flat_map(|topic| &topic.partition_result);
    refusal(response.error_code, partitions.map(|partition| partition.error_code))
}

fn reordering(handover: &Handover) -> AlterPartitionReassignmentsRequest {
    let partition = ReassignablePartition {
        partition_index: handover.name.partition.0,
        replicas: Some(handover.replicas.iter().map(|replica| replica.0).collect()),
        ..Default::default()
    };
    AlterPartitionReassignmentsRequest {
        timeout_ms: timeout_ms(),
        topics: vec![ReassignableTopic {
            name: handover.name.topic.to_string(),
            partitions: vec![partition],
            ..Default::default()
        }],
        ..Default::default()
    }
}

/// Asks for the first of the replicas.
fn election(handover: &Handover) -> ElectLeadersRequest {
    ElectLeadersRequest {
        election_type: 0,
        topic_partitions: Some(vec![TopicPartitions {
            topic: handover.name.topic.to_string(),
            partitions: vec![handover.name.partition.0],
            ..Default::default()
        }]),
        timeout_ms: timeout_ms(),
        ..Default::default()
    }
}

fn timeout_ms() -> i32 {
    i32::try_from(CALL_TIMEOUT.as_millis()).unwrap_or(i32::MAX)
}

/// The first error of an answer: of the request, or of its partition.
fn refusal(of_request: i16, of_partitions: impl Iterator<Item = i16>) -> Result<(), String> {
    let mut errors = [of_request].into_iter().chain(of_partitions);
    match errors.find(|code| *code != ErrorCode::None.code()) {
        None => Ok(()),
        Some(code) => {
            let error = ErrorCode::from_code(code).unwrap_or(ErrorCode::UnknownServerError);
            Err(format!("the controller responds with {error}"))
        }
    }
}
