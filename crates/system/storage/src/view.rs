//! The readers' view of the log: immutable, and replaced as a whole by the writer.

use std::sync::Arc;

use types::Offset;

use crate::segment::Segment;

/// A consistent view: `log_start <= last stable <= high_watermark <= end.offset`. The log start is below the first segment only in a
/// tiered log.
#[derive(Clone, Debug)]
pub(crate) struct View {
    /// Ascending, never empty; the last one is the active one.
    pub(crate) segments: Arc<[Arc<Segment>]>,
    pub(crate) log_start: Offset,
    /// The records from the local start up to here are in remote storage, too; `None` if none are known to be there.
    pub(crate) tiered_end: Option<Offset>,
    /// The copied records below are read from remote storage, even if the segments are still here: the objects of their pointers may be
    /// deleted, or the copy is compacted.
    pub(crate) superseded_end: Offset,
    pub(crate) end: LogEnd,
    pub(crate) high_watermark: Offset,
    /// First offset of a transaction that is open or whose end is not below the high watermark.
    pub(crate) first_unstable: Option<Offset>,
    /// Everything below is durable.
    pub(crate) recovery_point: Offset,
}

/// A consistent set of the log's offsets.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct LogOffsets {
    /// First offset that can be read.
    pub log_start: Offset,
    /// First offset that can be read from the local disk: above the log start if older records are only in remote storage (KIP-405).
    pub local_start: Offset,
    /// First offset of an open transaction below the high watermark, else the high watermark.
    pub last_stable: Offset,
    /// First offset not yet replicated to every in-sync replica.
    pub high_watermark: Offset,
    /// Offset of the next record.
    pub log_end: Offset,
}

/// The position of the next batch.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct LogEnd {
    pub(crate) offset: Offset,
    /// The base offset of the active segment.
    pub(crate) base_offset: Offset,
    pub(crate) position: u64,
}

impl View {
    pub(crate) fn active(&self) -> &Arc<Segment> {
        self.segments.last().expect("a log has at least one segment")
    }

    /// The index of the segment with `offset`, if any begins at or below it.
    pub(crate) fn floor(&self, offset: Offset) -> Option<usize> {
        self.segments.partition_point(|segment| segment.base_offset <= offset).checked_sub(1)
    }

    /// The first offset that can be read from the segments.
    pub(crate) fn local_start(&self) -> Offset {
        self.log_start.max(self.segments[0].base_offset).max(self.superseded_end.min(self.copied_end()))
    }

    /// The first offset that still has to be copied to remote storage.
    pub(crate) fn copied_end(&self) -> Offset {
        self.tiered_end.unwrap_or_default().max(self.log_start)
    }

    pub(crate) fn offsets(&self) -> LogOffsets {
        LogOffsets {
            log_start: self.log_start,
            local_start: self.local_start(),
            last_stable: self.last_stable(),
            high_watermark: self.high_watermark,
            log_end: self.end.offset,
        }
    }

    pub(crate) fn last_stable(&self) -> Offset {
        self.first_unstable.map_or(self.high_watermark, |unstable| unstable.min(self.high_watermark))
    }

    /// Replication depends on this order: a breach would lose committed records or show uncommitted ones.
    pub(crate) fn assert_consistent(&self) {
        let (last_stable, high_watermark) = (self.last_stable(), self.high_watermark);
        assert!(
            self.log_start <= last_stable
                && last_stable <= high_watermark
                && high_watermark <= self.end.offset,
            "log start {} <= last stable {last_stable} <= high watermark {high_watermark} <= log end {}",
            self.log_start,
            self.end.offset,
        );
    }

    /// The segments with offsets in `from..to`.
    pub(crate) fn range(&self, from: Offset, to: Offset) -> &[Arc<Segment>] {
        let first = self.floor(from).unwrap_or(0);
        let end = self.segments.partition_point(|segment| segment.base_offset < to);
        &self.segments[first..end.max(first)]
    }

    /// First offset after the segment number `index`.
    pub(crate) fn end_of_segment(&self, index: usize) -> Offset {
        self.segments.get(index + 1).map_or(self.end.offset, |next| next.base_offset)
    }

    pub(crate) fn size(&self) -> u64 {
        self.segments.iter().map(|segment| segment.size()).sum()
    }
}
