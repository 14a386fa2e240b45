//! What a replica does in the quorum, in numbers: Kafka's `kafka.server:type=raft-metrics` and `raft-channel-metrics`. Events are
//! counted at the same places as in Kafka, and latencies are those of its last 60 to 90 seconds.

use std::collections::VecDeque;
use std::sync::MutexGuard;
use std::time::Duration;

use net::client::Traffic;
use raft::{ElectionState, Replica, RoleName};
use tokio::time::Instant;
use types::{LeaderEpoch, Mutex, NodeId, Offset, Recent};

/// The numbers of one replica. Its driver adds to them, and the page of metrics reads them.
#[derive(Debug)]
pub struct QuorumActivity {
    started_at: Instant,
    counted: Mutex<Counted>,
}

/// The numbers at one moment. Latencies are in milliseconds, and not a number if there was nothing to measure.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct QuorumFigures {
    /// Kafka's name of the replica's role.
    pub state: &'static str,
    /// The controller that has its vote in this epoch.
    pub vote: Option<NodeId>,
    /// The epoch of the last record of its log.
    pub log_end_epoch: LeaderEpoch,
    /// Records that it has appended as leader, for each second.
    pub appended_per_second: f64,
    /// Records that it has copied from the leader, for each second.
    pub fetched_per_second: f64,
    /// The time from the append of a batch until its commit, divided by its records: average and maximum.
    pub commit_latency_ms: [f64; 2],
    /// The time from a candidacy of this replica until there was a leader: average and maximum.
    pub election_latency_ms: [f64; 2],
    /// Requests to other controllers.
    pub traffic: Traffic,
}

#[derive(Debug, Default)]
struct Counted {
    role: Option<RoleName>,
    state: &'static str,
    vote: Option<NodeId>,
    log_end_epoch: LeaderEpoch,
    appended: Recent,
    fetched: Recent,
    commits: Recent,
    elections: Recent,
    election_began: Option<Duration>,
    /// As leader: the end of the last append.
    append_end: Offset,
    /// As leader: what is not committed, oldest first.
    uncommitted: VecDeque<Appended>,
    traffic: Traffic,
}

#[derive(Debug)]
struct Appended {
    end: Offset,
    records: i64,
    at: Duration,
}

impl QuorumActivity {
    pub(crate) fn new(started_at: Instant) -> Self {
        Self { started_at, counted: Mutex::default() }
    }

    /// The numbers as of now.
    pub fn figures(&self) -> QuorumFigures {
        let (now, counted) = self.counted();
        let latency = |recent: &Recent| [recent.average(now), recent.max(now)];
        QuorumFigures {
            state: counted.state,
            vote: counted.vote,
            log_end_epoch: counted.log_end_epoch,
            appended_per_second: counted.appended.per_second(now),
            fetched_per_second: counted.fetched.per_second(now),
            commit_latency_ms: latency(&counted.commits),
            election_latency_ms: latency(&counted.elections),
            traffic: counted.traffic,
        }
    }

    /// The replica may have another role.
    pub(crate) fn note_standing(&self, replica: &Replica, log_end_epoch: LeaderEpoch) {
        let (now, mut counted) = self.counted();
        counted.log_end_epoch = log_end_epoch;
        counted.vote = vote(replica.role(), replica.election());
        counted.state = state(replica.role(), replica.election(), replica.is_voter());
        counted.enter(replica.role(), now);
    }

    /// The replica is leader of an epoch that begins at this offset.
    pub(crate) fn note_leadership(&self, start: Offset) {
        self.counted().1.append_end = start;
    }

    /// What is not committed will not be committed in this epoch.
    pub(crate) fn note_end_of_leadership(&self) {
        self.counted().1.uncommitted.clear();
    }

    /// The leader appends its records up to this offset.
    pub(crate) fn note_append(&self, end: Offset) {
        let (now, mut counted) = self.counted();
        let records = end.0 - std::mem::replace(&mut counted.append_end, end).0;
        if records > 0 {
            counted.appended.record(now, records as f64);
            counted.uncommitted.push_back(Appended { end, records, at: now });
        }
    }

    /// Every record below this offset is committed.
    pub(crate) fn note_commit(&self, high_watermark: Offset) {
        let (now, mut counted) = self.counted();
        while let Some(batch) = counted.uncommitted.pop_front_if(|batch| batch.end <= high_watermark) {
            let latency_ms = now.saturating_sub(batch.at).as_secs_f64() * 1e3;
            counted.commits.record(now, latency_ms / batch.records as f64);
        }
    }

    /// So many records were copied from the leader.
    pub(crate) fn note_fetched(&self, records: i64) {
        let (now, mut counted) = self.counted();
        counted.fetched.record(now, records as f64);
    }

    /// Requests to another controller.
    pub(crate) fn note_traffic(&self, new: Traffic) {
        let Traffic { requests, request_bytes, responses, response_bytes } = &mut self.counted().1.traffic;
        *requests += new.requests;
        *request_bytes += new.request_bytes;
        *responses += new.responses;
        *response_bytes += new.response_bytes;
    }

    fn counted(&self) -> (Duration, MutexGuard<'_, Counted>) {
        (self.started_at.elapsed(), self.counted.lock())
    }
}

impl Counted {
    fn enter(&mut self, role: RoleName, now: Duration) {
        if self.role.replace(role) == Some(role) {
            return;
        }
        match role {
            // A candidacy is a new beginning, also after the question whether it could succeed.
            RoleName::Prospective | RoleName::Candidate => self.election_began = Some(now),
            RoleName::Follower | RoleName::Leader => {
                if let Some(began) = self.election_began.take() {
                    self.elections.record(now, now.saturating_sub(began).as_secs_f64() * 1e3);
                }
            }
            RoleName::Unattached | RoleName::Resigned => {}
        }
    }
}

/// Who has the vote of a replica in this epoch.
fn vote(role: RoleName, election: &ElectionState) -> Option<NodeId> {
    match role {
        // It has voted for itself, which it need not remember as its leader.
        RoleName::Leader => election.leader_id,
        _ => election.voted_key.map(|key| key.id),
    }
}

/// Kafka's name of a role.
fn state(role: RoleName, election: &ElectionState, is_voter: bool) -> &'static str {
    match (role, election.voted_key) {
        (RoleName::Leader, _) => "leader",
        (RoleName::Candidate, _) => "candidate",
        (RoleName::Prospective, None) => "prospective",
        (RoleName::Prospective, Some(_)) => "prospective-voted",
        (RoleName::Follower, _) if is_voter => "follower",
        (RoleName::Follower, _) => "observer",
        (RoleName::Unattached, Some(_)) => "unattached-voted",
        (RoleName::Unattached, None) | (RoleName::Resigned, _) => "unattached",
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn seconds(seconds: u64) -> Duration {
        Duration::from_secs(seconds)
    }

    #[test]
    fn an_election_lasts_from_the_candidacy_until_there_is_a_leader() {
        let mut counted = Counted::default();
        let roles = [RoleName::Prospective, RoleName::Candidate, RoleName::Candidate, RoleName::Leader];
        for (role, at) in roles.into_iter().zip([1, 2, 3, 4]) {
            counted.enter(role, seconds(at));
        }
        assert_eq!(counted.elections.max(seconds(4)), 2_000.0);
        counted.enter(RoleName::Resigned, seconds(5));
        counted.enter(RoleName::Follower, seconds(9));
        assert_eq!(counted.elections.max(seconds(9)), 2_000.0, "it was no candidate");
    }

    #[tokio::test(start_paused = true)]
    async fn a_commit_is_measured_from_its_append() {
        let activity = QuorumActivity::new(Instant::now());
        assert!(activity.figures().commit_latency_ms[0].is_nan());
        activity.note_leadership(Offset(5));
        activity.note_append(Offset(7));
        activity.note_append(Offset(7));
        tokio::time::advance(seconds(2)).await;
        activity.note_append(Offset(8));
        activity.note_commit(Offset(7));
        assert_eq!(activity.figures().commit_latency_ms, [1_000.0; 2], "of two records in two seconds");
        activity.note_end_of_leadership();
        activity.note_commit(Offset(8));
        assert_eq!(activity.figures().commit_latency_ms, [1_000.0; 2]);
        assert_eq!(activity.figures().appended_per_second, 3.0 / 32.0);
    }

    #[test]
    fn a_replica_without_a_vote_is_an_observer() {
        let election = ElectionState::unknown_leader(LeaderEpoch(3));
        let states = [true, false].map(|is_voter| state(RoleName::Follower, &election, is_voter));
        assert_eq!(states, ["follower", "observer"]);
        assert_eq!(state(RoleName::Resigned, &election, true), "unattached");
    }

    #[test]
    fn a_leader_has_its_own_vote() {
        let election =
            ElectionState { leader_id: Some(NodeId(1)), ..ElectionState::unknown_leader(LeaderEpoch(3)) };
        assert_eq!(vote(RoleName::Leader, &election), Some(NodeId(1)));
        assert_eq!(vote(RoleName::Follower, &election), None);
    }
}
