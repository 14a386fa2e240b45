//! ListOffsets by timestamp in remote storage (KIP-1075): finds the first record at or after a given time, or the record with the
//! largest timestamp (KIP-734).

use std::sync::Arc;
use std::time::Duration;

use futures_util::future::join_all;
use remote_storage::Index;
use storage::{FoundOffset, OffsetQuery, copied};
use tiering::{Lineage, Span};
use tokio::time::{Instant, timeout_at};
use types::Offset;

use super::ColdReads;
use super::cache::LoadedWindow;
use crate::partition::{Partition, TierError};

impl ColdReads {
    /// The special timestamp that makes [`Self::find_by_time`] find the first record with the largest timestamp of the whole log.
    /// ListOffsets uses the same value.
    pub const MAX_TIMESTAMP: i64 = -3;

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
        let config = self.tier.config();
        // The timeout is capped, so that computing the deadline cannot overflow.
        let timeout =
            timeout.unwrap_or(config.list_offsets_timeout).min(Duration::from_secs(u32::MAX.into()));
        let deadline = Instant::now() + timeout;
        let search = |(partition, timestamp_ms): (Arc<Partition>, i64)| async move {
            let found = async {
                match timestamp_ms {
                    Self::MAX_TIMESTAMP => self.search_largest(&partition).await,
                    _ => self.search(&partition, timestamp_ms).await,
                }
            };
            timeout_at(deadline, found).await.unwrap_or(Err(TierError::TimedOut))
        };
        // Each download needs a read permit, which limits the concurrent downloads. A search holds no permit during its backoff.
        join_all(searches.into_iter().map(search)).await
    }

    /// Finds the first record with the largest timestamp in the whole log. The local log is searched first. A remote segment is skipped if
    /// all its timestamps are below the largest local timestamp.
    async fn search_largest(&self, partition: &Arc<Partition>) -> Result<Option<FoundOffset>, TierError> {
        let log = partition.log().clone();
        let local = self.tier.ports.blocking.run(move || log.find_offset(OffsetQuery::MaxTimestamp)).await;
        let mut best = local.map_err(|error| TierError::Disk(error.to_string()))?;
        let offsets = partition.log().offsets();
        let epochs = partition.log().leader_epochs();
        let shard = self.tier.ledger.current(partition.id()).await?;
        let mut spans: Vec<Span> = {
            let state = shard.state();
            let lineage = Lineage {
                tier: state.ledger.tier(&partition.id()),
                epochs: &epochs,
                log_end: offsets.log_end,
            };
            let remote =
                lineage.spans_from(offsets.log_start).take_while(|(from, _)| *from < offsets.local_start);
            remote.map(|(_, span)| span).collect()
        };
        // The larger timestamp wins, and then the lower offset.
        let rank = |found: Option<FoundOffset>| found.map(|it| (it.timestamp_ms, -it.offset.0));
        let best_possible = |span: &Span| Some((span.segment.max_timestamp_ms, -span.segment.start.0));
        spans.sort_by_key(best_possible);
        while let Some(span) = spans.pop().filter(|span| best_possible(span) > rank(best)) {
            let found = self.read_with_backoff(partition, self.largest_in(partition, &span)).await?;
            if rank(found) > rank(best) {
                best = found;
            }
        }
        Ok(best)
    }

    /// The first record with the largest timestamp of a span. As on the disk, the whole segment counts, even if the log starts within it.
    async fn largest_in(
        &self,
        partition: &Arc<Partition>,
        span: &Span,
    ) -> Result<Option<FoundOffset>, TierError> {
        // The first attempt searches for the segment's largest timestamp. If this replica's log has diverged, only the first part of the
        // segment is valid, and that part may not contain the timestamp. The loop then does a binary search over the timestamps.
        let mut best = None;
        let mut reached_ms = -1;
        let mut possible_ms = span.segment.max_timestamp_ms;
        let mut tried_ms = possible_ms;
        while reached_ms < possible_ms {
            match self.search_in(partition, span, span.segment.start, tried_ms).await? {
                Some(found) => (best, reached_ms) = (Some(found), found.timestamp_ms),
                None => possible_ms = tried_ms - 1,
            }
            tried_ms = best.map_or(0, |_| reached_ms.midpoint(possible_ms).saturating_add(1));
        }
        Ok(best)
    }

    async fn search(
        &self,
        partition: &Arc<Partition>,
        timestamp_ms: i64,
    ) -> Result<Option<FoundOffset>, TierError> {
        let log = partition.log();
        let local_start = partition.log().offsets().local_start;
        let shard = self.tier.ledger.current(partition.id()).await?;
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
            if let Some(found) = self
                .read_with_backoff(partition, self.search_in(partition, &span, from, timestamp_ms))
                .await?
            {
                return Ok(Some(found));
            }
            offset = span.end;
        }
    }

    async fn search_in(
        &self,
        partition: &Arc<Partition>,
        span: &Span,
        from: Offset,
        timestamp_ms: i64,
    ) -> Result<Option<FoundOffset>, TierError> {
        let segment = &span.segment;
        let decode = |content: &[u8]| copied::offset_before(content, segment.start, timestamp_ms);
        let permit = self.reads.acquire_permit(self.tier.config().reads_max, 0).await;
        let indexed = self.index(partition, segment, Index::Times, decode).await?;
        drop(permit);
        let found = self.scan_for_time(partition, span, from.max(indexed), timestamp_ms).await?;
        // The index has no checksum. A correct entry names a record of this segment that is older than the wanted time.
        let is_index_wrong = indexed >= segment.end || found.is_some_and(|found| found.offset <= indexed);
        if is_index_wrong && indexed > from {
            return self.scan_for_time(partition, span, from, timestamp_ms).await;
        }
        Ok(found)
    }

    #[io::boxed]
    async fn scan_for_time(
        &self,
        partition: &Arc<Partition>,
        span: &Span,
        from: Offset,
        timestamp_ms: i64,
    ) -> Result<Option<FoundOffset>, TierError> {
        let (Span { segment, end }, mut offset) = (span, from);
        let mut after: Option<Arc<LoadedWindow>> = None;
        while offset < *end {
            // The search goes through the cache, because the consumer is likely to fetch from the found offset next.
            let entry = self.cache().window(segment, offset);
            let loaded = match entry {
                Some(loaded) => loaded,
                None => {
                    let window_bytes =
                        self.window_bytes_after(after.as_ref().map_or(0, |it| it.window_bytes));
                    self.download(partition, segment, offset, after.take(), window_bytes).await?
                }
            };
            let searched = loaded.clone();
            if let Some(found) = self
                .tier
                .ports
                .blocking
                .run(move || searched.window.find_timestamp(offset, timestamp_ms))
                .await?
            {
                return Ok(Some(found).filter(|found| found.offset < *end));
            }
            offset = loaded.offsets.end;
            after = Some(loaded);
        }
        Ok(None)
    }
}
