//! The leader's view of the voters: what is committed, and whether a majority is still in contact.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use types::{NodeId, Offset};

use super::{Caller, NewVoter, RequestId};
use crate::{ReplicaKey, VoterSet};

/// The state of a leader in its epoch.
#[derive(Debug)]
pub(super) struct Leader {
    /// Offset of the epoch's first record.
    epoch_start: Offset,
    /// First offset not committed; `None` until the epoch's first record is committed, because only then everything
    /// before it is known to be committed as well (Raft's rule against counting copies of older epochs).
    pub(super) high_watermark: Option<Offset>,
    /// The end of what is durable in the local log. Before the first report it is not known.
    durable_end: Offset,
    /// What the other voters have, according to their last Fetch.
    followers: BTreeMap<NodeId, Position>,
    /// Voters that were in contact since the last check.
    in_contact: BTreeSet<NodeId>,
    /// When this leader resigns, unless a majority is in contact before.
    pub(super) check_quorum_at: Duration,
    /// When voters that do not fetch are told about this leader.
    pub(super) announce_at: Duration,
    /// The change of the voters that is not committed yet.
    pub(super) change: Option<PendingChange>,
    /// The voters of a static quorum as they have described themselves in this epoch; empty in a dynamic one.
    pub(super) described_voters: VoterSet,
}

#[derive(Clone, Copy, Debug)]
struct Position {
    key: ReplicaKey,
    end: Offset,
    fetched_at: Duration,
}

/// A change of the voters that waits for its commit.
#[derive(Debug)]
pub(super) struct PendingChange {
    /// Whom to answer; `None` if the caller has its answer.
    pub(super) caller: Option<Caller>,
    pub(super) stage: ChangeStage,
    /// When the caller gets an error.
    pub(super) ends_at: Duration,
}

/// How far a change of the voters is.
#[derive(Debug)]
pub(super) enum ChangeStage {
    /// A new voter was asked for the versions that it supports.
    Asked {
        /// The question.
        request: RequestId,
        voter: NewVoter,
    },
    /// The driver has the record.
    Staged,
    /// The record is at this offset of the log.
    Appended(Offset),
}

impl Leader {
    pub(super) fn new(epoch_start: Offset, now: Duration, fetch_timeout: Duration) -> Self {
        Self {
            epoch_start,
            high_watermark: None,
            durable_end: Offset(0),
            followers: BTreeMap::new(),
            in_contact: BTreeSet::new(),
            check_quorum_at: now + check_quorum_interval(fetch_timeout),
            announce_at: now,
            change: None,
            described_voters: VoterSet::default(),
        }
    }

    /// Everything below `end` is durable in the local log.
    pub(super) fn log_durable(&mut self, end: Offset) {
        self.durable_end = self.durable_end.max(end);
    }

    /// A voter fetches from `end`: it has everything below, durably.
    pub(super) fn fetched(&mut self, key: ReplicaKey, end: Offset, now: Duration) {
        self.followers.insert(key.id, Position { key, end, fetched_at: now });
    }

    /// A voter was in contact. The next check is postponed as soon as there is a majority.
    pub(super) fn heard(&mut self, voter: NodeId, needed: usize, now: Duration, fetch_timeout: Duration) {
        self.in_contact.insert(voter);
        if self.in_contact.len() >= needed {
            self.in_contact.clear();
            self.check_quorum_at = now + check_quorum_interval(fetch_timeout);
        }
    }

    /// Voters have changed: removed ones no longer count.
    pub(super) fn voters_changed(&mut self, voters: &VoterSet) {
        self.followers.retain(|_, position| voters.is_voter(&position.key));
        self.in_contact.retain(|id| voters.ids().any(|voter| voter == *id));
    }

    /// Counts copies: the new high watermark, if it moved.
    pub(super) fn advance(&mut self, voters: &VoterSet, local: &ReplicaKey) -> Option<Offset> {
        let end_of = |voter: &ReplicaKey| match self.followers.get(&voter.id) {
            _ if voter.admits(local) => self.durable_end,
            Some(position) if voter.admits(&position.key) => position.end,
            _ => Offset(0),
        };
        let mut ends: Vec<Offset> = voters.iter().map(|voter| end_of(&voter.key)).collect();
        ends.sort_unstable_by(|one, other| other.cmp(one));
        // More than half of the voters have everything below it.
        let end = *ends.get(ends.len() / 2)?;
        if end <= self.epoch_start || self.high_watermark.is_some_and(|known| end <= known) {
            return None;
        }
        self.high_watermark = Some(end);
        self.high_watermark
    }

    /// The other voters, those with the longest log first.
    pub(super) fn successors(&self, voters: &VoterSet, local: &ReplicaKey) -> Vec<ReplicaKey> {
        let others = voters.iter().map(|voter| voter.key).filter(|key| key.id != local.id);
        let mut others: Vec<_> = others.collect();
        others.sort_by_key(|key| std::cmp::Reverse(self.followers.get(&key.id).map(|position| position.end)));
        others
    }

    /// Whether this voter has not fetched for `interval`.
    pub(super) fn is_silent(&self, voter: NodeId, now: Duration, interval: Duration) -> bool {
        let position = self.followers.get(&voter);
        position.is_none_or(|position| now.saturating_sub(position.fetched_at) >= interval)
    }
}

/// One and a half fetch timeouts, as in Kafka: followers give up a leader earlier than it gives up itself.
fn check_quorum_interval(fetch_timeout: Duration) -> Duration {
    fetch_timeout + fetch_timeout / 2
}

#[cfg(test)]
mod tests {
    use types::Uuid;

    use super::*;
    use crate::{Endpoints, VoterNode};

    fn key(id: i32) -> ReplicaKey {
        ReplicaKey::new(NodeId(id), Uuid::from_halves(1, id as u64))
    }

    fn voters(ids: &[i32]) -> VoterSet {
        let voter = |id: &i32| VoterNode {
            key: key(*id),
            endpoints: Endpoints::single("CONTROLLER", "localhost", 9093),
            kraft_versions: (0, 1),
        };
        ids.iter().map(voter).collect()
    }

    #[track_caller]
    fn check(ids: &[i32], durable_end: i64, ends: &[(i32, i64)], expected: Option<i64>) {
        let mut leader = Leader::new(Offset(10), Duration::ZERO, Duration::from_secs(2));
        leader.log_durable(Offset(durable_end));
        for (id, end) in ends {
            leader.fetched(key(*id), Offset(*end), Duration::ZERO);
        }
        assert_eq!(leader.advance(&voters(ids), &key(1)), expected.map(Offset));
    }

    #[test]
    fn more_than_half_of_the_voters_have_what_is_committed() {
        check(&[1], 12, &[], Some(12));
        check(&[1, 2], 12, &[], None);
        check(&[1, 2], 12, &[(2, 11)], Some(11));
        check(&[1, 2, 3], 12, &[(2, 11)], Some(11));
        check(&[1, 2, 3], 0, &[(2, 11), (3, 12)], Some(11));
        check(&[1, 2, 3, 4], 12, &[(2, 12)], None);
        check(&[1, 2, 3, 4], 12, &[(2, 12), (3, 11)], Some(11));
        check(&[2, 3], 12, &[(2, 12), (3, 11)], Some(11));
    }

    #[test]
    fn records_of_older_epochs_are_committed_with_the_first_of_the_epoch() {
        check(&[1, 2, 3], 10, &[(2, 10), (3, 10)], None);
        check(&[1, 2, 3], 12, &[(2, 10), (3, 10)], None);
        check(&[1, 2, 3], 12, &[(2, 11), (3, 3)], Some(11));
    }

    #[test]
    fn replicas_that_are_not_voters_do_not_count() {
        let mut leader = Leader::new(Offset(10), Duration::ZERO, Duration::from_secs(2));
        leader.log_durable(Offset(12));
        let other_directory = ReplicaKey::new(NodeId(2), Uuid::from_halves(9, 9));
        leader.fetched(other_directory, Offset(12), Duration::ZERO);
        assert_eq!(leader.advance(&voters(&[1, 2]), &key(1)), None, "node 2 votes with another directory");
        leader.fetched(key(2), Offset(12), Duration::ZERO);
        assert_eq!(leader.advance(&voters(&[1, 2]), &key(1)), Some(Offset(12)));
        leader.voters_changed(&voters(&[1, 3]));
        assert!(leader.is_silent(NodeId(2), Duration::ZERO, Duration::from_secs(1)));
    }
}
