//! The downloaded windows of segments, what else is known of these segments, and the downloads that are asked for.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;
use std::sync::Arc;
use std::time::Duration;

use remote_storage::OpenSegment;
use storage::{AbortedTransaction, SparseIndex, Window};
use tiering::{RemoteSegment, Span};
use tokio::time::Instant;
use types::{Offset, TopicIdPartition, Uuid};

use crate::partition::{Partition, TierError};

/// Each has a file descriptor.
const WINDOWS_MAX: usize = 256;
const SEGMENTS_MAX: usize = 1024;
/// With less, two readers would take the windows from each other.
const BYTES_MIN: u64 = 128 << 20;
/// How long something stays after its last use.
const KEPT: Duration = Duration::from_secs(60);
/// The same for a window that was read to its end, for others who read the same: it should be gone before it is written to the disk.
const KEPT_WHEN_READ: Duration = Duration::from_secs(5);
/// A download that has failed is not tried again earlier.
const RETRY_PAUSE: Duration = Duration::from_millis(250);

/// A window of a segment.
#[derive(Debug)]
pub(super) struct Loaded {
    pub(super) window: Window,
    pub(super) segment: Uuid,
    /// Those for which it has all records of the segment.
    pub(super) offsets: Range<Offset>,
    /// The position in the segment at which its file ends.
    pub(super) next_position: u64,
    /// The bytes that were asked for.
    pub(super) step: u64,
    /// It follows another that was read.
    pub(super) is_sequential: bool,
}

/// A download.
#[derive(Debug)]
pub(super) struct Wanted {
    pub(super) partition: Arc<Partition>,
    pub(super) offset: Offset,
    pub(super) needs_aborted: bool,
    /// The window that ends at the offset.
    pub(super) after: Option<Arc<Loaded>>,
}

/// What is known of a segment.
#[derive(Clone, Debug, Default)]
pub(super) struct Known {
    pub(super) open: Option<OpenSegment>,
    pub(super) index: Option<Arc<SparseIndex>>,
    /// The transactions that have records below this offset, and were aborted in the segment or after it.
    pub(super) aborted: Option<(Offset, Arc<[AbortedTransaction]>)>,
}

#[derive(Debug)]
struct Held {
    loaded: Arc<Loaded>,
    until: Instant,
    has_successor: bool,
}

type Place = (TopicIdPartition, Offset);

#[derive(Debug, Default)]
pub(super) struct Cache {
    /// By their segments and ends.
    windows: BTreeMap<(Uuid, Offset), Held>,
    segments: BTreeMap<Uuid, (Known, Instant)>,
    loading: BTreeSet<Place>,
    /// Those of them that have no task yet.
    wanted: Vec<Wanted>,
    failures: BTreeMap<Place, (TierError, Instant)>,
}

impl Cache {
    fn held(&mut self, segment: &RemoteSegment, offset: Offset) -> Option<&mut Held> {
        let ending_later =
            self.windows.range_mut((segment.id.id, offset.plus(1))..=(segment.id.id, Offset(i64::MAX)));
        ending_later.map(|(_, held)| held).find(|held| held.loaded.offsets.contains(&offset))
    }

    pub(super) fn has_window(&mut self, segment: &RemoteSegment, offset: Offset) -> bool {
        self.held(segment, offset).is_some()
    }

    /// The window with an offset, which is kept longer for that.
    pub(super) fn window(&mut self, segment: &RemoteSegment, offset: Offset) -> Option<Arc<Loaded>> {
        let held = self.held(segment, offset)?;
        held.until = Instant::now() + KEPT;
        Some(held.loaded.clone())
    }

    /// Notes that a window was read up to a position. Returns whether the next one is to be asked for now.
    pub(super) fn note_read(&mut self, loaded: &Loaded, end: u64) -> bool {
        let Some(held) = self.windows.get_mut(&(loaded.segment, loaded.offsets.end)) else { return false };
        if end >= loaded.window.whole_bytes() {
            held.until = Instant::now() + KEPT_WHEN_READ;
        }
        (loaded.is_sequential || end > loaded.window.bytes() / 2)
            && !std::mem::replace(&mut held.has_successor, true)
    }

    /// Adds a window, and returns those that have to go for it.
    pub(super) fn insert(&mut self, loaded: Arc<Loaded>, bytes_max: u64) -> Vec<Arc<Loaded>> {
        let (key, until) = ((loaded.segment, loaded.offsets.end), Instant::now() + KEPT);
        let mut evicted =
            Vec::from_iter(self.windows.insert(key, Held { loaded, until, has_successor: false }));
        while self.windows.len() > WINDOWS_MAX || self.bytes() > bytes_max.max(BYTES_MIN) {
            let others = self.windows.iter().filter(|(other, _)| **other != key);
            let Some((&first, _)) = others.min_by_key(|(_, held)| held.until) else { break };
            evicted.extend(self.windows.remove(&first));
        }
        evicted.into_iter().map(|held| held.loaded).collect()
    }

    /// The size of a window with which each segment that is being read has room for four.
    pub(super) fn fair_step(&self, bytes_max: u64) -> u64 {
        let fresh = Instant::now() + KEPT_WHEN_READ;
        let read =
            self.windows.iter().filter(|(_, held)| held.until > fresh).map(|((segment, _), _)| *segment);
        bytes_max.max(BYTES_MIN)
            / (4 * read.collect::<BTreeSet<_>>().len().max(self.loading.len()).max(1) as u64)
    }

    pub(super) fn bytes(&self) -> u64 {
        self.windows.values().map(|held| held.loaded.window.bytes()).sum()
    }

    /// Forgets what is not used, and returns the windows among it.
    pub(super) fn expire(&mut self) -> Vec<Arc<Loaded>> {
        let now = Instant::now();
        self.segments.retain(|_, (_, used)| now < *used + KEPT);
        self.failures.retain(|place, (_, at)| now < *at + KEPT_WHEN_READ || self.loading.contains(place));
        self.windows.extract_if(.., |_, held| held.until <= now).map(|(_, held)| held.loaded).collect()
    }

    /// What is known of a segment, which is kept longer for that.
    pub(super) fn known(&mut self, segment: &RemoteSegment) -> &mut Known {
        if self.segments.len() >= SEGMENTS_MAX && !self.segments.contains_key(&segment.id.id) {
            let oldest = self.segments.iter().min_by_key(|(_, (_, used))| *used).map(|(id, _)| *id);
            self.segments.remove(&oldest.unwrap_or(Uuid::ZERO));
        }
        let (known, used) =
            self.segments.entry(segment.id.id).or_insert_with(|| (Known::default(), Instant::now()));
        *used = Instant::now();
        known
    }

    pub(super) fn aborted(&mut self, span: &Span) -> Option<Arc<[AbortedTransaction]>> {
        self.known(&span.segment)
            .aborted
            .clone()
            .filter(|(end, _)| *end == span.end)
            .map(|(_, aborted)| aborted)
    }

    /// Asks for a download, unless it is under way, has just failed, or `loading_max` others are. Returns whether it is a new one.
    pub(super) fn want(&mut self, wanted: Wanted, loading_max: usize) -> bool {
        let place = (wanted.partition.id(), wanted.offset);
        let is_paused = self.failures.get(&place).is_some_and(|(_, at)| at.elapsed() < RETRY_PAUSE);
        let is_new = !is_paused && self.loading.len() < loading_max && self.loading.insert(place);
        self.wanted.extend(is_new.then_some(wanted));
        is_new
    }

    /// Why the last download at an offset has failed.
    pub(super) fn failure(&self, partition: &Partition, offset: Offset) -> Option<TierError> {
        self.failures.get(&(partition.id(), offset)).map(|(error, _)| error.clone())
    }

    pub(super) fn take_wanted(&mut self) -> Vec<Wanted> {
        std::mem::take(&mut self.wanted)
    }

    pub(super) fn loading(&self) -> usize {
        self.loading.len()
    }

    pub(super) fn loaded(&mut self, wanted: &Wanted, outcome: Result<(), TierError>) {
        let place = (wanted.partition.id(), wanted.offset);
        self.loading.remove(&place);
        match outcome {
            Ok(()) => self.failures.remove(&place),
            Err(error) => self.failures.insert(place, (error, Instant::now())),
        };
    }
}
