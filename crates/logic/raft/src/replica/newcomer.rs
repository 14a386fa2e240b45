//! A voter of a static quorum that starts with an empty log: the quorum may be new, or the voter has lost its disk.
//!
//! In the second case it has forgotten records that are committed because it had them, and another voter that never had them must
//! not become leader by its vote. A dynamic quorum recognizes the new directory; in a static one, the voter itself is careful until
//! it has everything that a leader has committed, or has helped an empty log to lead. So is every voter whose damaged log was taken
//! away. A restart does not end this: it is part of [`crate::ElectionState`].

use std::collections::BTreeMap;

use types::NodeId;

use super::Replica;
use crate::{Forgotten, OffsetAndEpoch};

/// What such a voter knows about the others.
#[derive(Debug)]
pub(super) struct Newcomer {
    pub(super) forgotten: Forgotten,
    /// The ends of their logs, as they told them when they asked for its vote.
    ends: BTreeMap<NodeId, OffsetAndEpoch>,
}

impl Replica {
    /// The state of a voter at its start; `None` if nothing can be lost.
    pub(super) fn newcomer(&self, log_end: OffsetAndEpoch) -> Option<Newcomer> {
        let is_static = !self.control_records.kraft_version().is_dynamic();
        let has_others = self.other_voters().next().is_some();
        let may_be_new = is_static && has_others && self.is_voter() && log_end == OffsetAndEpoch::default();
        let forgotten = self.election.forgotten.or(may_be_new.then_some(Forgotten::Perhaps))?;
        Some(Newcomer { forgotten, ends: BTreeMap::new() })
    }

    /// Another voter asks for this replica's vote, and its log ends at `end`.
    pub(super) fn note_end_of_other(&mut self, voter: NodeId, end: OffsetAndEpoch) {
        let is_voter = self.other_voters().any(|key| key.id == voter);
        if let Some(newcomer) = self.newcomer.as_mut().filter(|_| is_voter) {
            newcomer.ends.insert(voter, end);
        }
    }

    /// Whether the vote of this replica may help a log that ends at `end` to lead: no other voter has more. If the log is empty, the
    /// quorum may be new, and others need not have told where their logs end.
    pub(super) fn may_help(&self, end: OffsetAndEpoch) -> bool {
        let Some(newcomer) = &self.newcomer else { return true };
        let is_empty = end == OffsetAndEpoch::default();
        let knows_others = self.other_voters().next().is_some();
        if newcomer.forgotten == Forgotten::Surely && (is_empty || !knows_others) {
            // Not even where all have lost theirs: a new quorum would know no topic.
            return false;
        }
        let has_no_more = |other: NodeId| newcomer.ends.get(&other).map_or(is_empty, |known| *known <= end);
        self.other_voters().all(|key| has_no_more(key.id))
    }

    /// The records of the leader's last response are in the log. With everything that was committed then, this replica is a voter like
    /// the others.
    pub(super) fn end_care(&mut self) {
        if self.newcomer.is_some() && self.is_caught_up() {
            self.newcomer = None;
            self.keep_election();
        }
    }
}
