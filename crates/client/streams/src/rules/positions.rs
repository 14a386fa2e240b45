//! Whether reading can continue at a saved offset.

use topology::runtime::Checkpoint;
use types::{Offset, Uuid};

/// What a partition contains.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Extent {
    pub topic_id: Uuid,
    pub start: Offset,
    /// The high watermark. The last stable offset would not do: an open transaction of a former owner can hide
    /// records that a later owner has committed.
    pub end: Offset,
}

impl Extent {
    pub fn contains(&self, position: Offset) -> bool {
        (self.start..=self.end).contains(&position)
    }

    /// Where the restore of a store continues; `None` if the store has to be wiped. Records before the start of
    /// the changelog may have been tombstones.
    pub fn continues(&self, checkpoint: Option<Checkpoint>) -> Option<Offset> {
        let Checkpoint { topic_id, next_offset } = checkpoint?;
        (topic_id == self.topic_id && self.contains(next_offset)).then_some(next_offset)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_store_is_kept_only_if_its_changelog_continues_it() {
        let extent = Extent { topic_id: Uuid::from_bytes([1; 16]), start: Offset(10), end: Offset(20) };
        let at =
            |topic_id, offset| extent.continues(Some(Checkpoint { topic_id, next_offset: Offset(offset) }));
        let kept = [9, 10, 20, 21].map(|offset| at(extent.topic_id, offset));
        assert_eq!(kept, [None, Some(Offset(10)), Some(Offset(20)), None]);
        assert_eq!(at(Uuid::from_bytes([2; 16]), 15), None);
        assert_eq!(extent.continues(None), None);
    }
}
