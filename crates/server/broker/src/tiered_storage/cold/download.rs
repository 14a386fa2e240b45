//! Downloads parts of segments (*windows*) and indexes. Data with a wrong checksum is downloaded again, and data without a checksum is
//! confirmed by a second download.

use std::ops::Range;
use std::sync::Arc;

use futures_util::StreamExt;
use remote_storage::{Cause, Index, OpenSegment};
use storage::{LogError, SparseIndex, WindowFile};
use tiering::RemoteSegment;
use tokio::time::Instant;
use types::Offset;

use super::ColdReads;
use super::cache::{LoadedWindow, SegmentInfo};
use crate::partition::{Partition, TierError};

/// The size of a reader's first window, 1 MiB. While the reader reads sequentially, the size doubles with each window, up to 32 MiB.
const WINDOW_BYTES_MIN: u64 = 1 << 20;
const WINDOW_BYTES_MAX: u64 = 32 << 20;
/// The maximum number of attempts to download a window (a part of a segment). Four attempts are enough for this sequence:
///
/// 1. The download tries to continue where the previous window ended, and fails.
/// 2. The download returns damaged data.
/// 3. The download has unexpected offsets or leader epochs. No checksum covers these fields, so the data needs confirmation.
/// 4. The download has the same offsets and epochs as the third, and is accepted.
const ATTEMPTS: usize = 4;
/// The most pieces of a download that one system call writes.
const PIECES_PER_WRITE_MAX: usize = 128;

fn damaged(segment: &RemoteSegment, reason: impl std::fmt::Display) -> TierError {
    Cause::Damaged
        .because(format!("the segment {} from offset {}: {reason}", segment.id.id, segment.start))
        .into()
}

fn is_damage(error: &TierError) -> bool {
    matches!(error, TierError::Store(error) if error.cause == Cause::Damaged)
}

impl ColdReads {
    /// The size of the window that follows one of `previous_bytes`, which is 0 for a reader's first window.
    pub(super) fn window_bytes_after(&self, previous_bytes: u64) -> u64 {
        let config = self.tier.config();
        let bytes_max = self.cache().fair_window_bytes(config.cache_bytes).min(config.fetch_rate);
        (2 * previous_bytes).min(bytes_max).clamp(WINDOW_BYTES_MIN, WINDOW_BYTES_MAX)
    }

    /// Downloads a window that contains `offset`, and adds the window to the cache. `after` is the reader's previous window, if any. The
    /// previous window may end in the middle of a batch; the new window then begins with a copy of that incomplete batch.
    pub(super) async fn download(
        &self,
        partition: &Arc<Partition>,
        segment: &Arc<RemoteSegment>,
        offset: Offset,
        after: Option<Arc<LoadedWindow>>,
        window_bytes: u64,
    ) -> Result<Arc<LoadedWindow>, TierError> {
        let config = self.tier.config();
        let is_sequential = after.is_some();
        let keep = |loaded| {
            let loaded = Arc::new(LoadedWindow { is_sequential, ..loaded });
            let evicted = self.cache().insert(loaded.clone(), config.cache_bytes);
            self.close(evicted);
            loaded
        };
        let mut after = after.filter(|after| after.is_continued_by(segment, offset));
        // The prefetch may still wait for a permit, so no permit is held here.
        if let Some(after) = &after
            && let Some(loaded) = self.prefetched(segment, after.clone(), window_bytes).await
        {
            return Ok(keep(loaded));
        }
        let _permit = self.reads.acquire_permit(config.reads_max, window_bytes.min(segment.bytes)).await;
        let mut surprises = None;
        let mut failure = damaged(segment, "each download has other offsets or epochs");
        for _ in 0..ATTEMPTS {
            match self.download_once(partition, segment, offset, after.take(), window_bytes).await {
                Ok(loaded) if [None, surprises].contains(&loaded.window.surprises()) => {
                    return Ok(keep(loaded));
                }
                Ok(loaded) => surprises = loaded.window.surprises(),
                Err(error) if is_damage(&error) => failure = error,
                Err(error) => return Err(self.invalidate_segment(segment, error)),
            }
            *self.cache().segment_info(segment) = SegmentInfo::default();
        }
        Err(failure)
    }

    async fn download_once(
        &self,
        partition: &Arc<Partition>,
        segment: &Arc<RemoteSegment>,
        offset: Offset,
        after: Option<Arc<LoadedWindow>>,
        mut window_bytes: u64,
    ) -> Result<LoadedWindow, TierError> {
        let open = self.open(partition, segment).await?;
        let (mut position, anchor) = match &after {
            Some(after) => (after.next_position, offset),
            // If `offset` is the segment's first offset, or the segment is small, the download begins at byte 0. That is cheaper than
            // downloading the offset index to find the position of `offset`.
            None if offset == segment.start || segment.bytes <= WINDOW_BYTES_MIN => (0, segment.start),
            None => self.sparse_index(partition, segment).await?.before(offset),
        };
        let log = partition.log().clone();
        let begin = move || {
            let mut file = log.window_file(0)?;
            let rest = after.map(|after| after.window.rest()).transpose()?;
            file.append(&[rest.unwrap_or_default().into()]).map(|()| file)
        };
        let mut file = self.tier.ports.blocking.run(begin).await?;
        loop {
            let range = position..(position + window_bytes).min(segment.bytes);
            (file, position) = self.transfer(partition, &open, range, file).await?;
            let mut loaded = self.verify(segment, file, anchor, position, window_bytes).await?;
            if position >= segment.bytes || loaded.offsets.end > offset {
                loaded.offsets.start = loaded.offsets.start.min(offset);
                return Ok(loaded);
            }
            file = loaded.window.into_file();
            window_bytes = (2 * window_bytes).min(WINDOW_BYTES_MAX);
        }
    }

    /// Appends a byte range of a segment to `file`. Returns the file, and the position in the segment at which the file now ends.
    pub(super) async fn transfer(
        &self,
        partition: &Partition,
        open: &OpenSegment,
        range: Range<u64>,
        mut file: WindowFile,
    ) -> Result<(WindowFile, u64), TierError> {
        self.reads.throttle(range.end - range.start, || self.tier.config().fetch_rate).await;
        let mut position = range.start;
        // `ready_chunks` polls until the store has to wait, so the next pieces are received while these are written.
        let mut arrived =
            self.tier.segments.read(open, range, &partition.tier().meter).ready_chunks(PIECES_PER_WRITE_MAX);
        while let Some(pieces) = arrived.next().await {
            let pieces = pieces.into_iter().collect::<Result<Vec<_>, _>>()?;
            position += pieces.iter().map(|piece| piece.len() as u64).sum::<u64>();
            file = self.tier.ports.blocking.run(move || file.append(&pieces).map(|()| file)).await?;
        }
        Ok((file, position))
    }

    /// Verifies a downloaded file, which begins with the batch at the offset `anchor`, and ends at `next_position` in the segment.
    pub(super) async fn verify(
        &self,
        segment: &Arc<RemoteSegment>,
        file: WindowFile,
        anchor: Offset,
        next_position: u64,
        window_bytes: u64,
    ) -> Result<LoadedWindow, TierError> {
        let expected = segment.clone();
        let verify = move || file.verify(anchor, |offset| expected.epoch_at(offset));
        let window = self.tier.ports.blocking.run(verify).await.map_err(|error| match error {
            LogError::Corrupt { reason, .. } => damaged(segment, reason),
            error => error.into(),
        })?;
        let mut offsets = window.offsets();
        if next_position >= segment.bytes {
            if window.whole_bytes() < window.bytes() {
                return Err(damaged(segment, "it ends within a batch"));
            }
            offsets.end = segment.end;
        }
        let segment = segment.id.id;
        let verified = Instant::now();
        Ok(LoadedWindow {
            window,
            segment,
            offsets,
            next_position,
            window_bytes,
            verified,
            is_sequential: false,
        })
    }

    /// Downloads an index of a segment, and parses the index with `decode`.
    pub(in crate::tiered_storage) async fn index<T>(
        &self,
        partition: &Partition,
        segment: &Arc<RemoteSegment>,
        index: Index,
        decode: impl Fn(&[u8]) -> Option<T>,
    ) -> Result<T, TierError> {
        let read = async {
            let open = self.open(partition, segment).await?;
            let meter = &partition.tier().meter;
            let content = self.tier.segments.index(&open, index, meter).await?;
            // An index without a checksum is verified by downloading it twice and comparing the results. The producer snapshot has a
            // checksum, so one download is enough. The offset index also needs only one download: if it gives a wrong position, the window
            // that is downloaded from that position fails its own verification.
            let is_verified_later = matches!(index, Index::Producers | Index::Offsets);
            let is_sound =
                is_verified_later || content == self.tier.segments.index(&open, index, meter).await?;
            // The producers of a restored segment are those of another cluster, whose ids this one may give to others.
            let is_foreign = index == Index::Producers && segment.broker == types::NodeId::NONE;
            let content = if is_foreign { storage::only_open_transactions(&content) } else { Some(content) };
            content
                .and_then(|content| decode(&content))
                .filter(|_| is_sound)
                .ok_or_else(|| damaged(segment, format!("its index of {index:?}")))
        };
        read.await.map_err(|error| self.invalidate_segment(segment, error))
    }

    /// Removes a segment's manifest and indexes from the cache after an error, so that the next attempt downloads fresh copies. Returns
    /// `error`.
    fn invalidate_segment(&self, segment: &RemoteSegment, error: TierError) -> TierError {
        *self.cache().segment_info(segment) = SegmentInfo::default();
        error
    }

    async fn open(
        &self,
        partition: &Partition,
        segment: &Arc<RemoteSegment>,
    ) -> Result<OpenSegment, TierError> {
        if let Some(open) = self.cache().segment_info(segment).open.clone() {
            return Ok(open);
        }
        let open = self.tier.segments.open(segment, &partition.tier().meter).await?;
        Ok(self.cache().segment_info(segment).open.insert(open).clone())
    }

    async fn sparse_index(
        &self,
        partition: &Partition,
        segment: &Arc<RemoteSegment>,
    ) -> Result<Arc<SparseIndex>, TierError> {
        if let Some(index) = self.cache().segment_info(segment).index.clone() {
            return Ok(index);
        }
        let decode = |content: &[u8]| SparseIndex::new(content, segment.start, segment.bytes);
        let index = Arc::new(self.index(partition, segment, Index::Offsets, decode).await?);
        Ok(self.cache().segment_info(segment).index.insert(index).clone())
    }
}
