//! A segment in remote storage, and its states.

use std::ops::Range;

use types::{LeaderEpoch, NodeId, Offset, TopicIdPartition, TopicName, Uuid};

/// The name of one attempt to copy a segment.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SegmentId {
    /// The name of its topic.
    pub topic: TopicName,
    /// Its partition.
    pub partition: TopicIdPartition,
    /// Random.
    pub id: Uuid,
}

/// What is known of a segment before it is copied.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RemoteSegment {
    /// Its name.
    pub id: SegmentId,
    /// Its base offset.
    pub start: Offset,
    /// The offset after its last one.
    pub end: Offset,
    /// Bytes of its batches, as they are on a local disk.
    pub bytes: u64,
    /// The largest timestamp of its records.
    pub max_timestamp_ms: i64,
    /// The epochs of its records in ascending order, each with its first offset in the segment.
    pub epochs: Vec<(LeaderEpoch, Offset)>,
    /// It is known that no transaction is aborted in it (KIP-1058).
    pub has_no_aborts: bool,
    /// Who has copied it.
    pub broker: NodeId,
    /// When the copy began: milliseconds since 1970.
    pub started_ms: i64,
}

impl RemoteSegment {
    /// The epoch of the record at an offset; `None` below the log start that its copier had.
    pub fn epoch_at(&self, offset: Offset) -> Option<LeaderEpoch> {
        self.epochs.iter().rev().find(|(_, start)| *start <= offset).map(|(epoch, _)| *epoch)
    }

    /// The epoch of its last record.
    pub fn last_epoch(&self) -> LeaderEpoch {
        self.epochs.last().map_or(LeaderEpoch::NONE, |(epoch, _)| *epoch)
    }

    /// The epochs that have records, with the offsets of these.
    pub(crate) fn epoch_ranges(&self) -> impl Iterator<Item = (LeaderEpoch, Range<Offset>)> {
        let ends = self.epochs.iter().skip(1).map(|(_, start)| *start).chain([self.end]);
        let ranges = self.epochs.iter().zip(ends).map(|((epoch, start), end)| (*epoch, *start..end));
        ranges.filter(|(_, offsets)| !offsets.is_empty())
    }
}

/// The states, with their numbers in records.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum SegmentState {
    /// Some of its objects may exist.
    CopyStarted = 0,
    /// The only state in which it is read.
    CopyFinished = 1,
    /// Some of its objects may be left.
    DeleteStarted = 2,
    /// It is forgotten.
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
