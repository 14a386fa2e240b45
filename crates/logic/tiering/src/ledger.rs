//! The ledger: the segments in remote storage, built from the events of one partition of `__remote_log_metadata`.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Bound::{Excluded, Included, Unbounded};
use std::sync::Arc;

use bytes::Bytes;
use types::{Offset, TopicIdPartition, Uuid};

use crate::records::Remark;
use crate::records::{Change, Event};
use crate::segment::{RemoteSegment, SegmentState};

/// For this long after a copy was abandoned, objects of the copy may still arrive in the store.
const LATE_MS_MAX: i64 = 7 * 24 * 3_600_000;

/// The remote segments of all partitions whose events are in one partition of `__remote_log_metadata`.
#[derive(Clone, Debug, Default)]
pub struct Ledger {
    tiers: BTreeMap<TopicIdPartition, Tier>,
    /// The number of finished copies so far.
    finished: u64,
}

/// The remote segments of one partition. Segments may overlap, and may belong to logs that have diverged.
#[derive(Clone, Debug, Default)]
pub struct Tier {
    pub(crate) entries: BTreeMap<(Offset, Uuid), Entry>,
    pub(crate) starts: BTreeMap<Uuid, Offset>,
    /// The keys of `entries` by their [`reach`], so that a wide segment does not lengthen the search among the narrow ones.
    pub(crate) by_reach: BTreeMap<i64, BTreeSet<(Offset, Uuid)>>,
    /// Segments that were deleted before their copy had finished, each with the time of the deletion.
    pub(crate) abandoned: Vec<(Arc<RemoteSegment>, i64)>,
}

/// A segment that is not deleted yet.
#[derive(Clone, Debug)]
pub struct Entry {
    /// The segment.
    pub segment: Arc<RemoteSegment>,
    /// The state of the segment.
    pub state: SegmentState,
    /// The custom metadata of the segment's last change.
    pub custom_metadata: Option<Bytes>,
    /// The position of this copy in the order in which copies have finished; `None` if the copy has not finished.
    pub finished: Option<u64>,
}

static NO_TIER: Tier = Tier {
    entries: BTreeMap::new(),
    starts: BTreeMap::new(),
    by_reach: BTreeMap::new(),
    abandoned: Vec::new(),
};

impl Ledger {
    /// Applies the next event. An event that repeats the segment's state, or that the state does not allow, is ignored.
    pub fn apply(&mut self, event: Event) {
        match event {
            Event::Started(segment) => self.tiers.entry(segment.id.partition).or_default().add(segment),
            Event::Changed(change) => {
                if let Some(tier) = self.tiers.get_mut(&change.id.partition) {
                    self.finished += u64::from(change.state == SegmentState::CopyFinished);
                    tier.change(change, self.finished);
                }
            }
        }
    }

    /// The remote segments of a partition; an empty tier if the partition has no segments.
    pub fn tier(&self, partition: &TopicIdPartition) -> &Tier {
        self.tiers.get(partition).unwrap_or(&NO_TIER)
    }

    /// All partitions in the ledger, with their remote segments.
    pub fn tiers(&self) -> impl Iterator<Item = (TopicIdPartition, &Tier)> {
        self.tiers.iter().map(|(partition, tier)| (*partition, tier))
    }

    /// Forgets abandoned segments after 7 days, and partitions that have no segments left.
    pub fn tidy(&mut self, now_ms: i64) {
        self.tiers.retain(|_, tier| {
            tier.abandoned.retain(|(_, at_ms)| now_ms.saturating_sub(*at_ms) < LATE_MS_MAX);
            !tier.entries.is_empty() || !tier.abandoned.is_empty()
        });
    }
}

impl Tier {
    /// The segments, sorted by their first offsets.
    pub fn entries(&self) -> impl Iterator<Item = &Entry> {
        self.entries.values()
    }

    /// The entry of a segment; `None` if the segment is deleted, or if its copy has never begun.
    pub fn entry(&self, id: Uuid) -> Option<&Entry> {
        self.entries.get(&(*self.starts.get(&id)?, id))
    }

    /// Segments that were deleted before their copy had finished. The copying broker may have written objects after the deletion.
    pub fn abandoned(&self) -> impl Iterator<Item = &Arc<RemoteSegment>> {
        self.abandoned.iter().map(|(segment, _)| segment)
    }

    /// The best segment after which a new follower can start, or the next best after `refused`. `last` is the last offset that the leader
    /// does not send.
    ///
    /// Later segments follow those with `last`: compaction can leave the leader without the last epoch of a segment, and the leader then
    /// cannot confirm that segment.
    pub fn follower_start(
        &self,
        last: Offset,
        refused: Option<&RemoteSegment>,
    ) -> Option<Arc<RemoteSegment>> {
        let found = match refused {
            None => self.finished_after(last).take_while(|entry| entry.segment.start <= last).last(),
            Some(refused) if refused.start <= last => {
                let earlier =
                    self.finished_after(last).take_while(|entry| key_of(&entry.segment) < key_of(refused));
                earlier.last().or_else(|| self.finished_after(last).find(|entry| entry.segment.start > last))
            }
            Some(refused) => {
                let later = self.entries.range((Excluded(key_of(refused)), Unbounded));
                later.map(|(_, entry)| entry).find(|entry| entry.state == SegmentState::CopyFinished)
            }
        };
        found.map(|entry| entry.segment.clone())
    }

    /// The finished copies that end after `offset`, sorted by their first offsets.
    pub fn finished_after(&self, offset: Offset) -> impl Iterator<Item = &Entry> {
        let bound = (offset, Uuid::ZERO);
        let earlier = std::iter::successors(self.next_reaching(offset, None), move |key| {
            self.next_reaching(offset, Some(*key))
        })
        .take_while(move |key| *key < bound);
        let later = self.entries.range(bound..).map(|(_, entry)| entry);
        let is_wanted =
            move |entry: &&Entry| entry.state == SegmentState::CopyFinished && entry.segment.end > offset;
        earlier.filter_map(move |key| self.entries.get(&key)).chain(later).filter(is_wanted)
    }

    /// The lowest key above `after` of a segment whose [`reach`] does not end before `offset`.
    fn next_reaching(&self, offset: Offset, after: Option<(Offset, Uuid)>) -> Option<(Offset, Uuid)> {
        let firsts = self.by_reach.iter().filter_map(|(reach, keys)| {
            let lowest = (Offset(offset.0.saturating_sub(*reach)), Uuid::ZERO);
            let from = after.filter(|after| *after >= lowest).map_or(Included(lowest), Excluded);
            keys.range((from, Unbounded)).next().copied()
        });
        firsts.min()
    }

    fn add(&mut self, mut segment: RemoteSegment) {
        if self.starts.contains_key(&segment.id.id) {
            return;
        }
        // All segments of the partition share one allocation of the topic name.
        if let Some(other) =
            self.entries.values().next().filter(|other| other.segment.id.topic == segment.id.topic)
        {
            segment.id.topic = other.segment.id.topic.clone();
        }
        self.starts.insert(segment.id.id, segment.start);
        let key = key_of(&segment);
        self.by_reach.entry(reach(&segment)).or_default().insert(key);
        let state = SegmentState::CopyStarted;
        self.entries
            .insert(key, Entry { segment: Arc::new(segment), state, custom_metadata: None, finished: None });
        debug_assert_eq!(self.breach(None, Some(state)), None);
    }

    fn change(&mut self, change: Change, finished: u64) {
        let Some(key) = self.starts.get(&change.id.id).map(|start| (*start, change.id.id)) else { return };
        let Some(entry) = self.entries.get_mut(&key).filter(|entry| entry.state.may_become(change.state))
        else {
            return;
        };
        if change.remark == Some(Remark::OnlyIfUnfinished) && entry.state != SegmentState::CopyStarted {
            return;
        }
        let before = std::mem::replace(&mut entry.state, change.state);
        entry.custom_metadata = change.custom_metadata;
        match change.state {
            SegmentState::CopyFinished => entry.finished = Some(finished),
            SegmentState::DeleteFinished => {
                if let Some(keys) = self.by_reach.get_mut(&reach(&entry.segment)) {
                    keys.remove(&key);
                }
                self.starts.remove(&change.id.id);
                let unfinished = self.entries.remove(&key).filter(|entry| entry.finished.is_none());
                if unfinished.is_some() {
                    // A restatement repeats the deletion.
                    self.abandoned.retain(|(segment, _)| segment.id.id != change.id.id);
                }
                self.abandoned.extend(unfinished.map(|entry| (entry.segment, change.at_ms)));
            }
            SegmentState::CopyStarted | SegmentState::DeleteStarted => {}
        }
        debug_assert_eq!(self.breach(Some(before), self.entry(change.id.id).map(|it| it.state)), None);
    }
}

fn key_of(segment: &RemoteSegment) -> (Offset, Uuid) {
    (segment.start, segment.id.id)
}

/// The number of offsets of a segment, rounded up to one less than a power of two.
fn reach(segment: &RemoteSegment) -> i64 {
    (u64::MAX >> (segment.end.0 - segment.start.0).max(1).leading_zeros()).cast_signed()
}
