//! The segment that is copied again after remote storage has lost records.

use types::Offset;

use super::ClosedSegment;
use crate::{Log, LogError};

impl Log {
    /// The segment with `offset`, which is closed first if it is the active one. `None` if the disk lacks the offset, or if the segment
    /// has undecided records. Waits for the disk.
    ///
    /// # Errors
    /// If the disk fails.
    pub fn close_segment_at(&self, offset: Offset, now_ms: i64) -> Result<Option<ClosedSegment>, LogError> {
        if self.view().active().base_offset <= offset {
            self.roll(now_ms)?;
        }
        let view = self.view();
        let number = view.floor(offset).filter(|_| view.local_start() <= offset);
        let Some([segment, newer @ ..]) = number.map(|it| &view.segments[it..]) else { return Ok(None) };
        let Some(next) = newer.first().filter(|it| it.base_offset <= view.last_stable()) else {
            return Ok(None);
        };
        Ok(Some(ClosedSegment {
            start: segment.base_offset,
            end: next.base_offset,
            bytes: segment.data_bytes(),
            newer_bytes: newer.iter().map(|it| it.data_bytes()).sum(),
            max_timestamp_ms: segment.largest_timestamp_ms()?,
        }))
    }
}
