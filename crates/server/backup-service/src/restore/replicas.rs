//! The replicas of a closed topic. Those of a tiered topic begin where the tier ends, and those of a local topic get all batches.

use std::sync::Arc;

use backup::restore_of;
use broker::Partitions;
use broker::tiered_storage::savers;
use metadata::PartitionImage;
use protocol::private_messages::backup_request::BackupRequest;
use protocol::private_messages::restore_replicas_request::{ReplicaStart, RestoreReplicasRequest};
use replication::LeaderEpochs;
use storage::{TailSegment, TierStart};
use types::{LeaderEpoch, NodeId, Offset, PartitionIndex, TopicIdPartition};

use super::{Failed, Restore, all, patiently};

/// Whether a replica can be elected without first following a leader.
pub(super) fn may_lead(partition: &PartitionImage, node: NodeId) -> bool {
    [&partition.isr, &partition.eligible_leader_replicas, &partition.last_known_eligible]
        .iter()
        .any(|nodes| nodes.contains(&node))
}

impl Restore<'_> {
    /// An earlier release would skip the batches in a request, and report success.
    #[io::boxed]
    pub(super) async fn check_brokers_take_batches(&self) -> Result<(), Failed> {
        for node in savers(&self.image()) {
            let status = self.tier.ask(node, &BackupRequest::default()).await?;
            if status.error_code == 0 && status.retention_ms < 0 {
                return Err(
                    format!("node {node} is an older Milena, which cannot restore local topics").into()
                );
            }
        }
        Ok(())
    }

    /// Removes what an earlier attempt has written.
    #[io::boxed]
    pub(super) async fn empty_replicas(&self, id: TopicIdPartition, start: Offset) -> Result<(), Failed> {
        let step = ReplicaStart { start_offset: start.0, end_offset: start.0, ..Default::default() };
        patiently(&|| self.ask_replicas(id, step.clone())).await
    }

    #[io::boxed]
    pub(super) async fn fill_replicas(
        &self,
        id: TopicIdPartition,
        log_start: Offset,
        next: TailSegment,
    ) -> Result<(), Failed> {
        let (start_offset, end_offset, batches) =
            (log_start.0, next.offsets.start.max(log_start).0, next.batches);
        let step =
            ReplicaStart { start_offset, end_offset, is_continued: true, batches, ..Default::default() };
        patiently(&|| self.ask_replicas(id, step.clone())).await
    }

    #[io::boxed]
    async fn ask_replicas(&self, id: TopicIdPartition, step: ReplicaStart) -> Result<(), Failed> {
        let (image, partitions) = (self.image(), vec![ReplicaStart { partition: id.partition.0, ..step }]);
        let state = image.topics.partition(id.topic_id, id.partition).ok_or("a topic was deleted")?;
        let request = RestoreReplicasRequest { topic_id: id.topic_id, partitions, ..Default::default() };
        let calls = state
            .replicas
            .iter()
            .filter(|node| may_lead(state, **node))
            .map(|node| self.ask_broker(*node, request.clone()))
            .collect();
        all(calls, usize::MAX).await.map(drop)
    }
}

/// Lets this broker's replicas of a closed topic begin where remote storage ends, without producers. A replica that `is_continued`
/// has to have reached `end_offset`, and appends the batches.
///
/// # Errors
/// The reason for the operator.
#[io::boxed]
pub async fn restore_replicas(
    partitions: &Arc<Partitions>,
    request: RestoreReplicasRequest,
) -> Result<(), String> {
    partitions.metadata().applied(Offset(request.metadata_offset)).await;
    let (image, job) = (partitions.metadata().image(), request.job_id.to_string());
    for it in request.partitions {
        let id = TopicIdPartition { topic_id: request.topic_id, partition: PartitionIndex(it.partition) };
        let topic =
            image.topics.by_id(id.topic_id).filter(|topic| restore_of(&image, &topic.name) == Some(&job));
        let epoch = topic
            .and_then(|topic| topic.partition(id.partition))
            .ok_or("the topic is not closed by this restore")?
            .leader_epoch;
        let partition = partitions.get(&id).ok_or("a log is not open")?;
        if !(0..=it.end_offset).contains(&it.start_offset) || it.end_offset > i64::MAX / 2 {
            return Err("the offsets are out of range".to_owned());
        }
        let epochs =
            LeaderEpochs::from_entries(it.epochs.iter().map(|it| (LeaderEpoch(it.epoch), Offset(it.offset))));
        let start = TierStart {
            log_start: Offset(it.start_offset),
            local_start: Offset(it.end_offset),
            epochs,
            producers: Vec::new(),
        };
        let now_ms = partitions.clock().now_ms();
        if it.is_continued && partition.log().log_end_offset() < start.local_start {
            return Err(format!("the replica of {} lacks records that it was sent", partition.name()));
        }
        let log_dirs = partitions.log_dirs().clone();
        let step = move || -> Result<(), Failed> {
            if !it.is_continued {
                return Ok(partition.start_restored(epoch, &start, now_ms)?);
            }
            partition.append_restored(epoch, &it.batches, start.log_start, now_ms)?;
            Ok(log_dirs.checkpoint_deletions(&[partition.name().clone()])?)
        };
        partitions.blocking().run(step).await.map_err(|Failed(reason)| reason)?;
    }
    Ok(())
}
