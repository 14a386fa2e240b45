//! A segment in remote storage, and its states.

use std::ops::Range;

use types::{LeaderEpoch, NodeId, Offset, TopicIdPartition, TopicName, Uuid};

/// The id of one attempt to copy a segment.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SegmentId {
    /// The topic name.
    pub topic: TopicName,
    /// The partition.
    pub partition: TopicIdPartition,
    /// A random id, which is new for each attempt.
    pub id: Uuid,
}

/// The metadata of a segment, which is written to the ledger before the segment is copied.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RemoteSegment {
    /// The id of this copy.
    pub id: SegmentId,
    /// The base offset.
    pub start: Offset,
    /// The offset after the segment's last offset.
    pub end: Offset,
    /// The size of the segment's batches on a local disk.
    pub bytes: u64,
    /// The largest timestamp of the segment's records.
    pub max_timestamp_ms: i64,
    /// The leader epochs of the segment's records in ascending order, each with its first offset in the segment.
    pub epochs: Vec<(LeaderEpoch, Offset)>,
    /// Whether the segment is known to contain no abort of a transaction (KIP-1058).
    pub has_no_aborts: bool,
    /// The broker that has copied the segment.
    pub broker: NodeId,
    /// When the copy began: milliseconds since 1970.
    pub started_ms: i64,
    /// `None` unless compaction in the tier has written the segment.
    pub cleaned: Option<Cleaned>,
}

/// The cleaning that has written a segment. The segments of a later cleaning outrank all others with the same offsets.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Cleaned {
    /// The epoch of the leader that has cleaned.
    pub leader_epoch: LeaderEpoch,
    /// Counts the cleanings of the partition.
    pub number: i32,
    /// No record of the segment is superseded by a record below this offset.
    pub first_dirty: Offset,
}

impl RemoteSegment {
    /// Estimates the timestamp of the record at `offset`, as if the segment had been written at an even rate since `previous_ms`, the largest
    /// timestamp of the previous segment. Without an earlier `previous_ms`, the estimate is this segment's largest timestamp.
    pub fn estimated_time_ms(&self, offset: Offset, previous_ms: Option<i64>) -> i64 {
        let last_ms = self.max_timestamp_ms;
        let lasted_ms = previous_ms.filter(|ms| (0..last_ms).contains(ms)).map_or(0, |ms| last_ms - ms);
        let later_share = (self.end.0 - 1 - offset.0) as f64 / (self.end.0 - self.start.0) as f64;
        last_ms - (lasted_ms as f64 * later_share) as i64
    }

    /// The leader epoch of the record at `offset`; `None` below the log start that the copying broker had.
    pub fn epoch_at(&self, offset: Offset) -> Option<LeaderEpoch> {
        self.epochs.iter().rev().find(|(_, start)| *start <= offset).map(|(epoch, _)| *epoch)
    }

    /// The leader epoch of the segment's last record.
    pub fn last_epoch(&self) -> LeaderEpoch {
        self.epochs.last().map_or(LeaderEpoch::NONE, |(epoch, _)| *epoch)
    }

    /// The leader epochs that have records in the segment, each with its range of offsets.
    pub(crate) fn epoch_ranges(&self) -> impl Iterator<Item = (LeaderEpoch, Range<Offset>)> {
        let ends = self.epochs.iter().skip(1).map(|(_, start)| *start).chain([self.end]);
        let ranges = self.epochs.iter().zip(ends).map(|((epoch, start), end)| (*epoch, *start..end));
        ranges.filter(|(_, offsets)| !offsets.is_empty())
    }
}

/// The states of a remote segment. The numbers are stored in the records of the ledger.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum SegmentState {
    /// The copy has begun, and some objects of the segment may exist.
    CopyStarted = 0,
    /// The copy is complete. A segment is read only in this state.
    CopyFinished = 1,
    /// The deletion has begun, and some objects of the segment may be left.
    DeleteStarted = 2,
    /// The objects are deleted, and the ledger forgets the segment.
    DeleteFinished = 3,
}

impl SegmentState {
    pub(crate) fn of(number: i8) -> Option<Self> {
        let all = [Self::CopyStarted, Self::CopyFinished, Self::DeleteStarted, Self::DeleteFinished];
        all.into_iter().find(|state| *state as i8 == number)
    }

    pub(crate) fn may_become(self, next: Self) -> bool {
        matches!(
            (self, next),
            (Self::CopyStarted, Self::CopyFinished | Self::DeleteStarted)
                | (Self::CopyFinished, Self::DeleteStarted)
                | (Self::DeleteStarted, Self::DeleteFinished)
        )
    }
}
