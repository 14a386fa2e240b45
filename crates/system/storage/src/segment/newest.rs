//! Where the newest batches of a segment are. Followers and most consumers ask for those, and need no index and no read for them.

use std::collections::VecDeque;

use types::Offset;

use super::BatchPosition;
use super::header::BatchHeader;

/// A producer has five batches of a partition under way at most.
const BATCHES_MAX: usize = 8;

/// The last batches that were appended, without a gap in the file.
#[derive(Debug, Default)]
pub(super) struct NewestBatches(VecDeque<BatchPosition>);

impl NewestBatches {
    /// Adds the batches of an append, which begin at `position`.
    pub(super) fn add(&mut self, headers: &[BatchHeader], mut position: u64) {
        for header in headers {
            if self.0.len() == BATCHES_MAX {
                self.0.pop_front();
            }
            self.0.push_back(BatchPosition { header: *header, position });
            position += header.size;
        }
    }

    /// The first batch of the segment that ends at or after `offset`, if it is among these.
    pub(super) fn find(&self, offset: Offset) -> Option<BatchPosition> {
        self.0.front().filter(|oldest| oldest.header.base_offset <= offset)?;
        self.0.iter().find(|batch| batch.header.last_offset >= offset).copied()
    }
}
