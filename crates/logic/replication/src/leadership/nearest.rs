//! Which replica a consumer in a rack reads from (KIP-392): the choice of Kafka's RackAwareReplicaSelector.

use types::{NodeId, Offset};

use super::{Follower, Leadership};

impl Leadership {
    /// The follower that a consumer is sent to, who reads from `offset` on: of the in-sync ones in its rack that have this offset, the
    /// one that has most. `None` if there is none, if this replica is in that rack itself, or if it does not lead.
    pub fn nearest_follower(&self, offset: Offset, is_in_rack: impl Fn(NodeId) -> bool) -> Option<NodeId> {
        if self.followers().is_empty() || is_in_rack(self.local) {
            return None;
        }
        let can_answer = |follower: &&Follower| {
            self.isr.contains(&follower.id())
                && (follower.log_start()..=follower.log_end()).contains(&offset)
                && is_in_rack(follower.id())
        };
        let candidates = self.followers().iter().filter(can_answer);
        candidates.max_by_key(|it| (it.log_end(), it.last_caught_up(), it.id())).map(Follower::id)
    }

    /// Whether an in-sync follower has not been sent this high watermark yet.
    pub fn is_unknown_to(&self, id: NodeId, high_watermark: Offset) -> bool {
        self.isr.contains(&id)
            && self.followers().iter().any(|it| it.id() == id && it.high_watermark < high_watermark)
    }

    /// Notes the high watermark in an answer to a follower.
    pub fn note_told(&mut self, id: NodeId, high_watermark: Offset) {
        let followers = self.followers.iter_mut().flat_map(|followers| &mut followers.each);
        followers.filter(|it| it.id() == id).for_each(|follower| follower.high_watermark = high_watermark);
    }
}
