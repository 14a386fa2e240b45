//! The aborted transactions that have records in a remote segment, for read_committed consumers.
//!
//! A segment's transaction index lists the aborted transactions that end in the segment. The segment's producer snapshot shows whether any
//! transaction is still open at the end of the segment. Later segments are read only if a transaction is still open.

use std::sync::Arc;

use remote_storage::Index;
use storage::{ProducerEntry, ReadError, copied, decode_producer_snapshot};
use tiering::Span;

use super::ColdReads;
use crate::partition::{Partition, TierError};

impl ColdReads {
    /// Finds and caches the aborted transactions that have records in the span `first`. A span is the part of a remote segment that matches
    /// this replica's log. Does nothing while the last stable offset is below `first.end`.
    pub(super) async fn load_aborted(
        &self,
        partition: &Arc<Partition>,
        first: &Span,
    ) -> Result<(), TierError> {
        let end = first.end;
        if partition.log().last_stable_offset() < end {
            return Ok(());
        }
        let _permit = self.reads.acquire_permit(self.tier.config().reads_max, 0).await;
        let mut aborted = Vec::new();
        let mut span = first.clone();
        let mut from = first.segment.start;
        loop {
            if !span.segment.has_no_aborts {
                let found = self
                    .index(partition, &span.segment, Index::Transactions, copied::aborted_transactions)
                    .await?;
                aborted.extend(
                    found
                        .into_iter()
                        .filter(|it| it.first_offset < end && (from..span.end).contains(&it.last_offset)),
                );
            }
            from = span.end;
            let is_open = |producer: &ProducerEntry| {
                producer.current_transaction_first_offset.is_some_and(|it| it < end)
            };
            // The search ends if the segment's producer snapshot shows that no transaction from before `end` is still open. The snapshot
            // describes the end of the segment, so it is used only if the whole segment matches this replica's log. If the segment diverges
            // from the log, the snapshot reflects records that this replica does not have.
            if from == span.segment.end
                && !self
                    .index(partition, &span.segment, Index::Producers, decode_producer_snapshot)
                    .await?
                    .iter()
                    .any(is_open)
            {
                break;
            }
            let log = partition.log().clone();
            match self.tier.ports.blocking.run(move || log.aborted_since(from, end)).await {
                Err(ReadError::InTier) => span = self.span(partition, from).await?,
                Err(error) => return Err(TierError::Disk(error.to_string())),
                Ok(local) => break aborted.extend(local),
            }
        }
        self.cache().segment_info(&first.segment).aborted = Some((end, aborted.into()));
        Ok(())
    }
}
