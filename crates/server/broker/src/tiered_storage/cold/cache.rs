//! The cache of remote reads: the downloaded parts of segments (*windows*), the manifests and indexes of these segments, and the requested
//! downloads.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;
use std::sync::Arc;
use std::time::Duration;

use remote_storage::OpenSegment;
use storage::{AbortedTransaction, SparseIndex, Window, WindowFile};
use tiering::{RemoteSegment, Span};
use tokio::sync::oneshot;
use tokio::time::Instant;
use types::{Offset, TopicIdPartition, Uuid};

use crate::partition::{Partition, TierError};

/// The maximum number of windows in the cache. Each window needs a file descriptor.
const WINDOWS_MAX: usize = 256;
const SEGMENTS_MAX: usize = 1024;
/// The lower bound for the cache's size limit: a smaller setting is raised to this value. In a smaller cache, two readers would evict each
/// other's windows.
pub(super) const BYTES_MIN: u64 = 128 << 20;
/// How long a window or the information about a segment stays in the cache after its last use.
const IDLE_TIMEOUT: Duration = Duration::from_secs(60);
/// How long a window stays in the cache after a reader has reached the window's end. Other readers of the same offsets can use the window
/// meanwhile. The timeout is short, so that the window's file is usually deleted before the kernel writes the file to the disk.
const IDLE_TIMEOUT_WHEN_READ: Duration = Duration::from_secs(5);
/// The pause before a failed download is tried again.
const RETRY_PAUSE: Duration = Duration::from_millis(250);

/// A window: a downloaded part of a remote segment, in a local file.
#[derive(Debug)]
pub(super) struct LoadedWindow {
    pub(super) window: Window,
    pub(super) segment: Uuid,
    /// The offset range that the window covers. The window contains every record that the segment has in this range.
    pub(super) offsets: Range<Offset>,
    /// The byte position in the segment at which the window's file ends.
    pub(super) next_position: u64,
    /// The window size in bytes that was chosen for the download. The next sequential window is up to twice this size.
    pub(super) window_bytes: u64,
    /// Whether the window was downloaded as read-ahead for a reader of the previous window.
    pub(super) is_sequential: bool,
    /// When the window's verification ended.
    pub(super) verified: Instant,
}

impl LoadedWindow {
    /// Whether this window belongs to `segment`, and ends just before `offset`.
    pub(super) fn is_continued_by(&self, segment: &RemoteSegment, offset: Offset) -> bool {
        self.segment == segment.id.id && self.offsets.end == offset
    }
}

/// The running or finished download of a byte range that is not a window yet.
#[derive(Debug)]
pub(super) struct Prefetch {
    pub(super) end: u64,
    pub(super) began: Instant,
    /// The file, and the byte position in the segment at which the file ends. The channel closes if the download fails.
    pub(super) result: oneshot::Receiver<(WindowFile, u64)>,
}

/// A request to download the window that contains `offset`.
#[derive(Debug)]
pub(super) struct DownloadRequest {
    pub(super) partition: Arc<Partition>,
    pub(super) offset: Offset,
    pub(super) needs_aborted: bool,
    /// For a read-ahead, the previous window, which ends at `offset`; otherwise `None`.
    pub(super) after: Option<Arc<LoadedWindow>>,
}

/// The cached manifest, offset index and aborted transactions of a segment.
#[derive(Clone, Debug, Default)]
pub(super) struct SegmentInfo {
    pub(super) open: Option<OpenSegment>,
    pub(super) index: Option<Arc<SparseIndex>>,
    /// The aborted transactions that a read_committed fetch from this segment needs, as `(end, transactions)`. The list is valid for reads
    /// below the offset `end`: it holds the transactions that began before `end`, and were aborted in this segment or later.
    pub(super) aborted: Option<(Offset, Arc<[AbortedTransaction]>)>,
}

#[derive(Debug)]
struct CacheEntry {
    loaded: Arc<LoadedWindow>,
    until: Instant,
    has_successor: bool,
}

type DownloadKey = (TopicIdPartition, Offset);

#[derive(Debug, Default)]
pub(super) struct Cache {
    /// The windows, by segment id and end offset.
    windows: BTreeMap<(Uuid, Offset), CacheEntry>,
    /// The prefetches, by segment id and first byte position.
    pub(super) prefetches: BTreeMap<(Uuid, u64), Prefetch>,
    segments: BTreeMap<Uuid, (SegmentInfo, Instant)>,
    loading: BTreeSet<DownloadKey>,
    /// The requested downloads that no task has started yet. Each of them also has an entry in `loading`.
    queued: Vec<DownloadRequest>,
    failures: BTreeMap<DownloadKey, (TierError, Instant)>,
}

impl Cache {
    fn entry_at(&mut self, segment: &RemoteSegment, offset: Offset) -> Option<&mut CacheEntry> {
        let ending_later =
            self.windows.range_mut((segment.id.id, offset.plus(1))..=(segment.id.id, Offset(i64::MAX)));
        ending_later.map(|(_, entry)| entry).find(|entry| entry.loaded.offsets.contains(&offset))
    }

    pub(super) fn has_window(&mut self, segment: &RemoteSegment, offset: Offset) -> bool {
        self.entry_at(segment, offset).is_some()
    }

    /// The window that contains `offset`. Unlike [`Self::window`], this call does not restart the window's idle timeout.
    pub(super) fn peek(&mut self, segment: &RemoteSegment, offset: Offset) -> Option<Arc<LoadedWindow>> {
        self.entry_at(segment, offset).map(|entry| entry.loaded.clone())
    }

    /// The window that contains `offset`. The call restarts the window's idle timeout.
    pub(super) fn window(&mut self, segment: &RemoteSegment, offset: Offset) -> Option<Arc<LoadedWindow>> {
        let entry = self.entry_at(segment, offset)?;
        entry.until = Instant::now() + IDLE_TIMEOUT;
        Some(entry.loaded.clone())
    }

    /// Updates a window's cache entry after a reader has reached the byte position `end` in the window. Returns whether to download the
    /// next window now.
    pub(super) fn note_read(&mut self, loaded: &LoadedWindow, end: u64) -> bool {
        let Some(entry) = self.windows.get_mut(&(loaded.segment, loaded.offsets.end)) else { return false };
        if end >= loaded.window.whole_bytes() {
            entry.until = Instant::now() + IDLE_TIMEOUT_WHEN_READ;
        }
        (loaded.is_sequential || end > loaded.window.bytes() / 2)
            && !std::mem::replace(&mut entry.has_successor, true)
    }

    /// Adds a window, and returns the windows that are evicted to make room.
    pub(super) fn insert(&mut self, loaded: Arc<LoadedWindow>, bytes_max: u64) -> Vec<Arc<LoadedWindow>> {
        let key = (loaded.segment, loaded.offsets.end);
        let until = Instant::now() + IDLE_TIMEOUT;
        let mut evicted =
            Vec::from_iter(self.windows.insert(key, CacheEntry { loaded, until, has_successor: false }));
        while self.windows.len() > WINDOWS_MAX || self.bytes() > bytes_max.max(BYTES_MIN) {
            let others = self.windows.iter().filter(|(other, _)| **other != key);
            let Some((&first, _)) = others.min_by_key(|(_, entry)| entry.until) else { break };
            evicted.extend(self.windows.remove(&first));
        }
        evicted.into_iter().map(|entry| entry.loaded).collect()
    }

    /// The maximum size of one window in bytes. The cache's size limit `bytes_max` is divided equally among the segments that are being
    /// read, with room for four windows of each segment. For example, 1 GiB and 8 segments give windows of at most 32 MiB.
    pub(super) fn fair_window_bytes(&self, bytes_max: u64) -> u64 {
        let fresh = Instant::now() + IDLE_TIMEOUT_WHEN_READ;
        let read =
            self.windows.iter().filter(|(_, entry)| entry.until > fresh).map(|((segment, _), _)| *segment);
        bytes_max.max(BYTES_MIN)
            / (4 * read.collect::<BTreeSet<_>>().len().max(self.loading.len()).max(1) as u64)
    }

    pub(super) fn bytes(&self) -> u64 {
        self.windows.values().map(|entry| entry.loaded.window.bytes()).sum::<u64>() + self.prefetched_bytes()
    }

    pub(super) fn prefetched_bytes(&self) -> u64 {
        self.prefetches.iter().map(|((_, start), prefetch)| prefetch.end - start).sum()
    }

    /// Removes and returns the prefetches that no reader has used in time.
    pub(super) fn expire_prefetches(&mut self) -> Vec<Prefetch> {
        self.prefetches.extract_if(.., |_, it| it.began.elapsed() >= IDLE_TIMEOUT).map(|(_, it)| it).collect()
    }

    /// Removes the entries that have timed out, and returns the removed windows.
    pub(super) fn expire(&mut self) -> Vec<Arc<LoadedWindow>> {
        let now = Instant::now();
        self.segments.retain(|_, (_, used)| now < *used + IDLE_TIMEOUT);
        self.failures.retain(|key, (_, at)| now < *at + IDLE_TIMEOUT_WHEN_READ || self.loading.contains(key));
        self.windows.extract_if(.., |_, entry| entry.until <= now).map(|(_, entry)| entry.loaded).collect()
    }

    /// The cached information about a segment. Creates an empty entry if the segment has no entry, and restarts the entry's idle timeout.
    pub(super) fn segment_info(&mut self, segment: &RemoteSegment) -> &mut SegmentInfo {
        if self.segments.len() >= SEGMENTS_MAX && !self.segments.contains_key(&segment.id.id) {
            let oldest = self.segments.iter().min_by_key(|(_, (_, used))| *used).map(|(id, _)| *id);
            self.segments.remove(&oldest.unwrap_or(Uuid::ZERO));
        }
        let (info, used) =
            self.segments.entry(segment.id.id).or_insert_with(|| (SegmentInfo::default(), Instant::now()));
        *used = Instant::now();
        info
    }

    pub(super) fn aborted(&mut self, span: &Span) -> Option<Arc<[AbortedTransaction]>> {
        self.segment_info(&span.segment)
            .aborted
            .clone()
            .filter(|(end, _)| *end == span.end)
            .map(|(_, aborted)| aborted)
    }

    /// Queues a download, and returns whether the download was queued. Nothing is queued if the same download is under way or has failed
    /// within the last 250 ms, or if `loading_max` downloads are already under way. Repeated downloads are counted apart from
    /// first attempts, so that failing partitions cannot take all places.
    pub(super) fn request_download(&mut self, request: DownloadRequest, loading_max: usize) -> bool {
        let key = (request.partition.id(), request.offset);
        let is_paused = self.failures.get(&key).is_some_and(|(_, at)| at.elapsed() < RETRY_PAUSE);
        let is_alike =
            |other: &&DownloadKey| self.failures.contains_key(other) == self.failures.contains_key(&key);
        let has_room =
            self.loading.len() < loading_max || self.loading.iter().filter(is_alike).count() < loading_max;
        let is_new = !is_paused && has_room && self.loading.insert(key);
        self.queued.extend(is_new.then_some(request));
        is_new
    }

    /// The error of the last download at `offset`, if that download has recently failed.
    pub(super) fn failure(&self, partition: &Partition, offset: Offset) -> Option<TierError> {
        self.failures.get(&(partition.id(), offset)).map(|(error, _)| error.clone())
    }

    pub(super) fn take_queued(&mut self) -> Vec<DownloadRequest> {
        std::mem::take(&mut self.queued)
    }

    pub(super) fn loading(&self) -> usize {
        self.loading.len()
    }

    pub(super) fn finish_download(&mut self, request: &DownloadRequest, outcome: Result<(), TierError>) {
        let key = (request.partition.id(), request.offset);
        self.loading.remove(&key);
        match outcome {
            Ok(()) => self.failures.remove(&key),
            Err(error) => self.failures.insert(key, (error, Instant::now())),
        };
    }
}
