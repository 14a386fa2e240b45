//! Keeps the store busy for a reader that is faster than the store. While the reader's next window is downloaded and verified, a *prefetch*
//! already downloads the byte range after that window.
//!
//! A prefetched range usually begins in the middle of a batch. The first bytes of that batch are at the end of the previous window. Once
//! that window is verified, those bytes are prepended to the range to form a new window. If anything is wrong with a prefetch, the window
//! is downloaded in the usual way, which reports the errors.

use std::ops::Range;
use std::sync::Arc;
use std::time::Duration;

use remote_storage::OpenSegment;
use storage::WindowFile;
use tiering::RemoteSegment;
use tokio::sync::oneshot;
use tokio::time::Instant;

use super::cache::{BYTES_MIN, DownloadRequest, LoadedWindow, Prefetch};
use super::{ColdReads, span_of};
use crate::partition::Partition;

/// Nothing is prefetched until a reader's windows have grown to this size, so that short reads download little that they do not need.
const WINDOW_BYTES_MIN: u64 = 8 << 20;
/// A reader counts as faster than the store if it reaches a window within this time after the window's verification.
const READER_DELAY_MAX: Duration = Duration::from_secs(1);

/// A prefetch that is listed in the cache, and has yet to be run.
pub(super) struct PlannedPrefetch {
    open: OpenSegment,
    range: Range<u64>,
    result: oneshot::Sender<(WindowFile, u64)>,
}

impl ColdReads {
    /// Decides whether to prefetch the byte range that follows the requested window. `window_bytes` is the size of that window. All
    /// prefetches together take at most half of the cache.
    pub(super) fn plan_prefetch(
        &self,
        request: &DownloadRequest,
        window_bytes: u64,
    ) -> Option<PlannedPrefetch> {
        let DownloadRequest { partition, offset, after, .. } = request;
        let after = after
            .as_ref()
            .filter(|it| window_bytes >= WINDOW_BYTES_MIN && it.verified.elapsed() < READER_DELAY_MAX)?;
        let segment = span_of(partition, &*self.tier.ledger.shard(partition.id()).ok()?, *offset)?.segment;
        let bytes = self.window_bytes_after(window_bytes);
        let bytes_max = self.tier.config().cache_bytes.max(BYTES_MIN) / 2;
        let mut cache = self.cache();
        // A window with unexpected offsets is downloaded again from an indexed position, so its end is not known in advance.
        let is_end_known = after.is_continued_by(&segment, *offset) && after.window.surprises().is_none();
        if !is_end_known
            || cache.has_window(&segment, *offset)
            || cache.prefetched_bytes() + bytes > bytes_max
        {
            return None;
        }
        let open = cache.segment_info(&segment).open.clone()?;
        let prefetches = &mut cache.prefetches;
        let start = match prefetches.get(&(after.segment, after.next_position)) {
            Some(previous) => previous.end,
            None => open.read_end(after.next_position + window_bytes),
        };
        if start >= segment.bytes || prefetches.contains_key(&(after.segment, start)) {
            return None;
        }
        let end = open.read_end(start + bytes);
        let (sender, result) = oneshot::channel();
        prefetches.insert((after.segment, start), Prefetch { end, began: Instant::now(), result });
        Some(PlannedPrefetch { open, range: start..end, result: sender })
    }

    /// Downloads the planned range, within the same limits as any other read. The file gets `room_bytes` for the incomplete batch at the
    /// end of the previous window.
    pub(super) async fn prefetch(
        &self,
        partition: &Partition,
        planned: Option<PlannedPrefetch>,
        room_bytes: u64,
    ) {
        let Some(PlannedPrefetch { open, range, result }) = planned else { return };
        let _permit = self.reads.acquire_permit(self.tier.config().reads_max, range.end - range.start).await;
        let log = partition.log().clone();
        if !result.is_closed()
            && let Ok(file) = self.tier.ports.blocking.run(move || log.window_file(room_bytes)).await
            && let Ok(downloaded) = self.transfer(partition, &open, range, file).await
        {
            _ = result.send(downloaded);
        }
    }

    /// Waits for the prefetched data behind the given window, and builds the next window from that data. `None` without a usable prefetch.
    pub(super) async fn prefetched(
        &self,
        segment: &Arc<RemoteSegment>,
        after: Arc<LoadedWindow>,
        window_bytes: u64,
    ) -> Option<LoadedWindow> {
        let prefetch = self.cache().prefetches.remove(&(after.segment, after.next_position))?;
        let (mut file, end) = prefetch.result.await.ok()?;
        let offset = after.offsets.end;
        let complete = move || file.prepend(&after.window.rest().ok()?).ok()?.then_some(file);
        let file = self.tier.ports.blocking.run(complete).await?;
        let loaded = self.verify(segment, file, offset, end, window_bytes).await.ok()?;
        (loaded.offsets.contains(&offset) && loaded.window.surprises().is_none()).then_some(loaded)
    }
}
