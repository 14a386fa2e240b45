//! The aborted transactions that have records in a remote segment, for read_committed consumers.
//!
//! An index has the transactions that end in its segment. The producers at the end of a segment tell whether any end later: if none does,
//! no other segment is looked at.

use std::sync::Arc;

use remote_storage::Index;
use storage::{ProducerEntry, ReadError, copied, decode_producer_snapshot};
use tiering::Span;

use crate::partition::{Partition, TierError};
use crate::tiered_storage::TieredStorage;

impl TieredStorage {
    /// Puts them into the cache, unless the log does not have the ends of all of them yet.
    pub(super) async fn load_aborted(
        &self,
        partition: &Arc<Partition>,
        first: &Span,
    ) -> Result<(), TierError> {
        let end = first.end;
        if partition.log().last_stable_offset() < end {
            return Ok(());
        }
        let _permit = self.reads.acquire_permit(self.config().reads_max, 0).await;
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
            // The producers of a segment that has diverged are those of another log.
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
            match self.ports.blocking.run(move || log.aborted_since(from, end)).await {
                Err(ReadError::InTier) => span = self.span(partition, from).await?,
                Err(error) => return Err(TierError::Disk(error.to_string())),
                Ok(local) => break aborted.extend(local),
            }
        }
        self.cold.cache().segment_info(&first.segment).aborted = Some((end, aborted.into()));
        Ok(())
    }
}
