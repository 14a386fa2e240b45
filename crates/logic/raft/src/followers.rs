//! The progress of the replicas that fetch from this leader, for DescribeQuorum.

use std::collections::BTreeMap;

use types::Offset;

use crate::ReplicaKey;

/// One replica that fetches.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct FollowerState {
    /// Its log's end, as of its last fetch.
    pub log_end: Offset,
    /// When it fetched last; milliseconds since the Unix epoch.
    pub last_fetch_ms: i64,
    /// The last time at which it had all records of the leader; −1 if there was none.
    pub last_caught_up_ms: i64,
    /// The leader's log end at its last fetch.
    leader_end: Offset,
}

/// Every replica that has fetched recently.
#[derive(Clone, Debug, Default)]
pub struct Followers(BTreeMap<ReplicaKey, FollowerState>);

/// A replica that has not fetched for so long is no longer listed (as in Kafka).
const SESSION_MS: i64 = 300_000;
/// Maximum number of replicas in the list: their ids come from unchecked requests.
const FOLLOWERS_MAX: usize = 10_000;

impl Followers {
    /// A replica fetched from `log_end`, while the leader's log ended at `leader_end`.
    pub fn fetched(&mut self, replica: ReplicaKey, log_end: Offset, leader_end: Offset, now_ms: i64) {
        let known = self.0.get(&replica).copied();
        let last_caught_up_ms = known.map_or(-1, |known| known.last_caught_up_ms);
        let caught_up_ms = match known {
            _ if log_end >= leader_end => now_ms,
            // It has all records that existed at its previous fetch.
            Some(known) if log_end >= known.leader_end => known.last_fetch_ms,
            _ => -1,
        };
        let state = FollowerState {
            log_end,
            last_fetch_ms: now_ms,
            last_caught_up_ms: caught_up_ms.max(last_caught_up_ms),
            leader_end,
        };
        if known.is_none() && self.0.len() >= FOLLOWERS_MAX {
            self.forget_silent(now_ms);
            if self.0.len() >= FOLLOWERS_MAX {
                return;
            }
        }
        self.0.insert(replica, state);
    }

    /// Those that have fetched within the last five minutes, by node.
    pub fn active(&mut self, now_ms: i64) -> impl Iterator<Item = (&ReplicaKey, &FollowerState)> {
        self.forget_silent(now_ms);
        self.0.iter()
    }

    /// A voter; `None` if it has not fetched within the last five minutes. A voter of a static quorum that has lost its disk fetches with
    /// another directory: its last Fetch counts.
    pub fn voter(&mut self, voter: &ReplicaKey, now_ms: i64) -> Option<FollowerState> {
        let fetching = self.active(now_ms).filter(|(key, _)| voter.admits(key));
        fetching.map(|(_, state)| *state).max_by_key(|state| state.last_fetch_ms)
    }

    fn forget_silent(&mut self, now_ms: i64) {
        self.0.retain(|_, state| now_ms - state.last_fetch_ms < SESSION_MS);
    }
}

#[cfg(test)]
mod tests {
    use types::{NodeId, Uuid};

    use super::*;

    #[test]
    fn a_replica_has_caught_up_with_what_the_leader_had_when_it_asked_before() {
        let replica = ReplicaKey::new(NodeId(7), Uuid::from_halves(1, 1));
        let mut followers = Followers::default();
        let mut fetch = |log_end, leader_end, now_ms| {
            followers.fetched(replica, Offset(log_end), Offset(leader_end), now_ms);
            let (_, state) = followers.active(now_ms).next().expect("it has just fetched");
            (state.last_fetch_ms, state.last_caught_up_ms)
        };
        assert_eq!(fetch(0, 10, 1000), (1000, -1));
        assert_eq!(fetch(5, 12, 1100), (1100, -1));
        assert_eq!(fetch(12, 20, 1200), (1200, 1100));
        assert_eq!(fetch(20, 20, 1300), (1300, 1300));
        assert_eq!(fetch(20, 21, 1400), (1400, 1300));
        assert_eq!(followers.active(1400 + SESSION_MS).count(), 0);
    }

    #[test]
    fn a_voter_with_a_new_disk_is_where_it_fetches_now() {
        let voter = ReplicaKey::new(NodeId(7), Uuid::ZERO);
        for (lost, new) in [(1, 2), (2, 1)] {
            let mut followers = Followers::default();
            for (directory, log_end, now_ms) in [(lost, 9, 1000), (new, 3, 2000)] {
                let replica = ReplicaKey::new(voter.id, Uuid::from_halves(1, directory));
                followers.fetched(replica, Offset(log_end), Offset(9), now_ms);
            }
            assert_eq!(followers.voter(&voter, 2000).map(|state| state.log_end), Some(Offset(3)));
        }
    }
}
