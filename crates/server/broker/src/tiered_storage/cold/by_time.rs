//! ListOffsets by timestamp in remote storage (KIP-1075): finds the first record at or after a given time.

use std::sync::Arc;
use std::time::Duration;

use futures_util::{StreamExt, stream};
use remote_storage::Index;
use storage::{FoundOffset, copied};
use tiering::{Lineage, Span};
use tokio::time::{Instant, timeout_at};
use types::Offset;

use crate::partition::{Partition, TierError};
use crate::tiered_storage::TieredStorage;

impl TieredStorage {
    /// For each pair of a partition and a time in `searches`, finds the first remote record with a timestamp at or after that time. If
    /// `timeout` is `None`, `remote.list.offsets.request.timeout.ms` applies.
    ///
    /// Only offsets below the local log start offset are searched, and that offset may advance at any time. The caller therefore has to
    /// search the local log first. In the opposite order, both searches would miss a segment that leaves the local disk between them.
    #[io::boxed]
    pub async fn find_by_time(
        &self,
        searches: Vec<(Arc<Partition>, i64)>,
        timeout: Option<Duration>,
    ) -> Vec<Result<Option<FoundOffset>, TierError>> {
        let config = self.config();
        // The timeout is capped, so that computing the deadline cannot overflow.
        let timeout =
            timeout.unwrap_or(config.list_offsets_timeout).min(Duration::from_secs(u32::MAX.into()));
        let deadline = Instant::now() + timeout;
        let search = |(partition, timestamp_ms): (Arc<Partition>, i64)| async move {
            timeout_at(deadline, self.search(&partition, timestamp_ms))
                .await
                .unwrap_or(Err(TierError::TimedOut))
        };
        stream::iter(searches).map(search).buffered(config.reads_max as usize).collect().await
    }

    async fn search(
        &self,
        partition: &Arc<Partition>,
        timestamp_ms: i64,
    ) -> Result<Option<FoundOffset>, TierError> {
        let log = partition.log();
        let local_start = partition.log().offsets().local_start;
        let shard = self.ledger.current(partition.id()).await?;
        let mut offset = Offset(0);
        loop {
            let offsets = log.offsets();
            let epochs = log.leader_epochs();
            let next = {
                let state = shard.state();
                let lineage = Lineage {
                    tier: state.ledger.tier(&partition.id()),
                    epochs: &epochs,
                    log_end: offsets.log_end,
                };
                let mut spans = lineage
                    .spans_from(offset.max(offsets.log_start))
                    .take_while(|(from, _)| *from < local_start);
                spans.find(|(_, span)| span.segment.max_timestamp_ms >= timestamp_ms)
            };
            let Some((from, span)) = next else { return Ok(None) };
            if let Some(found) =
                self.read_with_backoff(self.search_in(partition, &span, from, timestamp_ms)).await?
            {
                return Ok(Some(found));
            }
            offset = span.end;
        }
    }

    async fn search_in(
        &self,
        partition: &Arc<Partition>,
        Span { segment, end }: &Span,
        from: Offset,
        timestamp_ms: i64,
    ) -> Result<Option<FoundOffset>, TierError> {
        let decode = |content: &[u8]| copied::offset_before(content, segment.start, timestamp_ms);
        let permit = self.reads.acquire_permit(self.config().reads_max, 0).await;
        let mut offset = from.max(self.index(partition, segment, Index::Times, decode).await?);
        let mut after = None;
        drop(permit);
        while offset < *end {
            // The search goes through the cache, because the consumer is likely to fetch from the found offset next.
            let entry = self.cold.cache().window(segment, offset);
            let loaded = match entry {
                Some(loaded) => loaded,
                None => self.download(partition, segment, offset, after.take()).await?,
            };
            let searched = loaded.clone();
            if let Some(found) =
                self.ports.blocking.run(move || searched.window.find_timestamp(offset, timestamp_ms)).await?
            {
                return Ok(Some(found).filter(|found| found.offset < *end));
            }
            offset = loaded.offsets.end;
            after = Some(loaded);
        }
        Ok(None)
    }
}
