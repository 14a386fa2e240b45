//! Consumers that read from the replica in their rack (KIP-392).
//!
//! A follower serves them up to the high watermark that it has heard of. So that they need not wait until its next fetch has timed out,
//! the leader answers that fetch as soon as the high watermark has moved.

use metadata::MetadataImage;
use types::{NodeId, Offset};

use super::Partition;

impl Partition {
    /// The follower in `rack` that a consumer is sent to, who is connected to `listener` and reads from `offset` on; `None` if it stays here.
    pub fn nearest_follower(
        &self,
        image: &MetadataImage,
        (rack, listener): (&str, &str),
        offset: Offset,
    ) -> Option<NodeId> {
        let is_in_rack = |id| {
            let broker = image.cluster.broker(id).filter(|broker| !broker.fenced);
            broker.is_some_and(|it| it.rack.as_deref() == Some(rack) && it.listeners.contains_key(listener))
        };
        self.leadership().nearest_follower(offset, is_in_rack)
    }

    /// Whether an in-sync follower has not been sent this high watermark yet.
    pub(crate) fn is_unknown_to(&self, follower: NodeId, high_watermark: Offset) -> bool {
        self.leadership().is_unknown_to(follower, high_watermark)
    }

    /// Notes the high watermark in an answer to a follower.
    pub(crate) fn note_told(&self, follower: NodeId, high_watermark: Offset) {
        if self.is_unknown_to(follower, high_watermark) {
            self.leadership_mut().note_told(follower, high_watermark);
        }
    }
}
