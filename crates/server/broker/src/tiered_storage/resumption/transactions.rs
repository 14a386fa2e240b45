//! The marker of a transaction may be among the records that a log has lost. The transaction would then hold up readers, or be committed
//! with its producer's next one. So it is aborted, as in a restore, unless its coordinator is still going to end it.

use std::sync::Arc;

use protocol::messages::describe_transactions_request::DescribeTransactionsRequest;
use protocol::messages::describe_transactions_response::TransactionState;
use protocol::messages::list_transactions_request::ListTransactionsRequest;
use storage::{ProducerEntry, TailBuilder};
use types::{LeaderEpoch, NodeId, TopicPartition};

use super::Resumption;
use crate::leaders::checked;
use crate::partition::Partition;
use crate::tiered_storage::Failed;

/// A producer's timestamp may be this much earlier than the start of its transaction at the coordinator.
const START_MS_MAX: i64 = 1000;

impl Resumption {
    /// The last step for a held log that has lost records.
    #[io::boxed]
    pub(super) async fn abort_cut_transactions(
        &self,
        partition: &Arc<Partition>,
        epoch: LeaderEpoch,
    ) -> Result<(), Failed> {
        let (log, now_ms) = (partition.log(), self.tier.ports.clock.now_ms());
        let (end, mut open) = (log.log_end_offset(), log.producers());
        open.retain(|it| it.current_transaction_first_offset.is_some());
        let nodes: Vec<_> =
            self.tier.partitions.metadata().image().cluster.unfenced_brokers().map(|it| it.id).collect();
        for node in nodes {
            let known = self.transactions_of(node, &open).await?;
            open.retain(|producer| !known.iter().any(|it| will_end(it, producer, partition.name())));
        }
        let (aborted_transactions, mut markers) =
            (open.len(), TailBuilder::new(end, log.leader_epochs(), open));
        markers.abort_transactions(epoch, now_ms).ok_or("its open transactions cannot be aborted")?;
        if let Some(markers) = markers.take(now_ms) {
            self.append_to_held(partition, epoch, markers.batches, log.log_start_offset()).await?;
        }
        tracing::warn!(code = "remote-storage", partition = %partition.name(), %end, aborted_transactions, "the log had lost records, and continues after those in object storage; any later ones are lost");
        Ok(())
    }

    async fn transactions_of(
        &self,
        node: NodeId,
        producers: &[ProducerEntry],
    ) -> Result<Vec<TransactionState>, Failed> {
        if producers.is_empty() {
            return Ok(Vec::new());
        }
        let producer_id_filters = producers.iter().map(|it| it.producer_id.0).collect();
        let listed = self
            .tier
            .ask(node, &ListTransactionsRequest { producer_id_filters, ..Default::default() })
            .await?;
        checked(listed.error_code).map_err(|error| format!("the transactions of node {node}: {error}"))?;
        let transactional_ids = listed.transaction_states.into_iter().map(|it| it.transactional_id).collect();
        Ok(self
            .tier
            .ask(node, &DescribeTransactionsRequest { transactional_ids, ..Default::default() })
            .await?
            .transaction_states)
    }
}

/// Whether `known` is the transaction that the producer has open in the partition. Under KIP-890, a decision raises the epoch.
fn will_end(known: &TransactionState, open: &ProducerEntry, name: &TopicPartition) -> bool {
    let raised = i16::from(known.transaction_state.starts_with("Prepare"));
    known.producer_id == open.producer_id.0
        && (0..=raised).contains(&known.producer_epoch.wrapping_sub(open.producer_epoch.0))
        && known.transaction_start_time_ms <= open.last_timestamp_ms.saturating_add(START_MS_MAX)
        && known.topics.iter().any(|it| *it.topic == *name.topic && it.partitions.contains(&name.partition.0))
}
