//! What the archive gets for batches that are damaged on the leader's disk: those of another replica, or else an empty batch.

use std::ops::Range;

use broker::partition::Partition;
use broker::tiered_storage::Failed;
use bytes::Bytes;
use protocol::Records;
use record::control_batch::{MarkerOwner, end_transaction};
use record::{BatchBuilder, BatchHeader, BatchOptions, Batches, ControlRecordType, RecordBatch};
use storage::{IntactBatches, Log};
use types::{LeaderEpoch, NodeId, Offset, ProducerEpoch};

use super::Backups;

/// The batches of a piece.
pub(super) struct Replacement {
    pub(super) batches: IntactBatches,
    /// They are one empty batch in the place of lost ones.
    pub(super) is_loss: bool,
}

impl Backups {
    /// Batches below `committed` for the first of the `damaged` offsets, or for all. Fails if a replica that may have them does not answer.
    #[io::boxed]
    pub(super) async fn replace_damaged(
        &self,
        partition: &Partition,
        mut damaged: Range<Offset>,
        committed: Offset,
    ) -> Result<Replacement, Failed> {
        let metadata = self.tier.partitions.metadata();
        let image = metadata.image();
        let id = partition.id();
        let state = image.topics.partition(id.topic_id, id.partition).ok_or("its topic is deleted")?;
        let log = partition.log().clone();
        let offset = damaged.start.0;
        let mut answered = Ok(());
        for &node in state.isr.iter() {
            if node == metadata.node_id() {
                continue;
            }
            let content = match self.read_replica(partition, node, &damaged).await {
                Ok(content) => content,
                Err(reason) => {
                    answered =
                        Err(format!("offset {offset} is damaged, and node {node} has not sent it: {reason}"));
                    continue;
                }
            };
            let epochs = log.leader_epochs();
            let check = move || {
                let batches = IntactBatches::of(&content, Offset(0)..committed, &epochs).unwrap_or_default();
                (batches, intact_after(content, Offset(offset)))
            };
            let (batches, later) = self.tier.ports.blocking.run(check).await;
            let may_have_gaps = log.config().cleanup_policy.compact;
            if batches.offsets.end > damaged.start
                && (may_have_gaps || batches.offsets.start <= damaged.start)
            {
                tracing::warn!(code = "disk-error", partition = %partition.name(), offset, replica = node.0, "a batch is corrupt on this broker's disk; the backup takes it from another replica");
                return Ok(Replacement { batches, is_loss: false });
            }
            damaged.end = damaged.end.min(later.unwrap_or(damaged.end));
        }
        answered?;
        let replacement = self.tier.ports.blocking.run(move || stand_in(&log, damaged)).await?;
        if replacement.is_loss {
            let last_offset = replacement.batches.offsets.end.0 - 1;
            tracing::error!(code = "disk-error", partition = %partition.name(), first_offset = offset, last_offset, "batches are corrupt on all in-sync replicas; the backup continues without their records");
        } else {
            tracing::warn!(code = "disk-error", partition = %partition.name(), offset, "the marker of an aborted transaction is corrupt; the backup gets a new one");
        }
        Ok(replacement)
    }

    async fn read_replica(
        &self,
        partition: &Partition,
        node: NodeId,
        offsets: &Range<Offset>,
    ) -> Result<Bytes, String> {
        let data = self.tier.ledger.leaders.fetch(node, partition.id(), offsets.start).await?;
        match data.records {
            _ if data.high_watermark < offsets.end.0 => Err("it is behind".to_owned()),
            Some(Records::Bytes(content)) if !content.is_empty() => Ok(content),
            _ if partition.log().is_tiered() => Err("it may be waiting for remote storage".to_owned()),
            _ => Ok(Bytes::new()),
        }
    }
}

/// Where the first intact batch after `offset` begins.
fn intact_after(content: Bytes, offset: Offset) -> Option<Offset> {
    let intact = Batches::new(content).map_while(Result::ok).filter(|it| it.verify_crc().is_ok());
    intact.filter_map(|it| it.header().base_offset()).find(|it| *it > offset)
}

/// One batch for the first of the `lost` offsets, or for all. An abort marker is made anew from the log's index: without it, the producer's
/// next commit would include the aborted records. Waits for the disk.
fn stand_in(log: &Log, lost: Range<Offset>) -> Result<Replacement, Failed> {
    let base_offset = lost.start;
    let partition_leader_epoch = log.leader_epochs().epoch_at(base_offset).unwrap_or(LeaderEpoch::NONE);
    let aborted = log.aborted_transactions(lost.start, lost.end)?;
    if let Some(producer_id) =
        aborted.iter().find(|it| it.last_offset == base_offset).map(|it| it.producer_id)
    {
        let known = log.producers().into_iter().find(|it| it.producer_id == producer_id);
        let producer_epoch = known.map_or(ProducerEpoch(0), |it| it.producer_epoch);
        let owner = MarkerOwner { producer_id, producer_epoch, coordinator_epoch: 0 };
        let marker = RecordBatch::new(end_transaction(ControlRecordType::Abort, owner, -1)?)?;
        let header = BatchHeader { base_offset, partition_leader_epoch, ..*marker.header() };
        let content = [&header.to_bytes()[..], marker.body()].concat().into();
        let batches = IntactBatches { content, offsets: base_offset..base_offset.plus(1) };
        return Ok(Replacement { batches, is_loss: false });
    }
    // A batch has one leader epoch, and a limited span.
    let epochs = log.leader_epochs();
    let limits = aborted.iter().map(|it| it.last_offset).chain(epochs.entries().map(|(_, start)| start));
    let end = limits
        .filter(|it| *it > base_offset)
        .fold(lost.end.min(base_offset.plus(i32::MAX.into())), Offset::min);
    let options = BatchOptions { base_offset, partition_leader_epoch, ..Default::default() };
    let content = BatchBuilder::build_empty(options, end.plus(-1), -1)?;
    Ok(Replacement { batches: IntactBatches { content, offsets: base_offset..end }, is_loss: true })
}
