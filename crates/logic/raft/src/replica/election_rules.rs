//! Every change of epoch, vote, leader and role.
//!
//! *Invariant:* the epoch never decreases, and within an epoch neither the leader nor the vote of this replica changes.

use protocol::records::k_raft_version_record::KRaftVersionRecord;
use protocol::records::leader_change_message::{LeaderChangeMessage, Voter};
use types::{ErrorCode, LeaderEpoch, NodeId};

use super::leader::Leader;
use super::local::Moment;
use super::role::{Follower, Nominee, Resigned, Role};
use super::{ChangeRefusal, Replica, ReplicaEffect};
use crate::epoch_election::{EpochElection, Vote};
use crate::following::Answer;
use crate::{ControlRecord, ElectionState, Endpoint, KRaftVersion, ReplicaKey, VoterNode};

/// Nobody leads it, because a leader that resigns needs a next one. Elections do not get there, but damaged data may name it.
pub(super) const LAST_EPOCH: LeaderEpoch = LeaderEpoch(i32::MAX);

impl Replica {
    /// Chooses the first role. A replica that was leader has resigned: records that it had appended but not synced may be
    /// lost, so it must never append in that epoch again. One that was a candidate does not ask for votes in that epoch
    /// again, for the same reason: its log may be shorter than when it asked before.
    pub(super) fn begin(&mut self, election: Option<ElectionState>, moment: &Moment<'_>) {
        let log_epoch = moment.log.end().epoch;
        let kept = election.as_ref().map(|election| (election.forgotten, election.is_given_up));
        let election = election.filter(|election| election.epoch >= log_epoch);
        // If the file is older than the log, only the epoch is reliable.
        self.election = election.unwrap_or_else(|| ElectionState::unknown_leader(log_epoch));
        if self.local.endpoints.is_empty() {
            // It has no vote to keep, and may have been leader when it had one.
            self.election = ElectionState::unknown_leader(self.election.epoch);
        }
        (self.election.forgotten, self.election.is_given_up) = kept.unwrap_or_default();
        let told = self.control_records.is_given_up(self.local.key.id);
        self.is_given_up = told.unwrap_or(self.election.is_given_up);
        self.newcomer = self.newcomer(moment.log.end());
        let ends_at = moment.now + self.local.timeouts.random_election(moment.random);
        self.role = Role::Unattached { ends_at };
        if self.is_voter() && self.control_records.voters().len() == 1 {
            return self.become_prospective(moment);
        }
        if kept.is_some() {
            // Without one, the first leader that it hears of is written down before anything is appended.
            self.keep_election();
        }
        if self.election.is_leader(self.local.key.id) {
            let unaware = self.other_voters().map(|key| key.id).collect();
            self.role = Role::Resigned(Resigned { ends_at, successors: Vec::new(), unaware });
        } else if let Some(endpoint) = self.election.leader_id.and_then(|id| self.endpoint_of_voter(id)) {
            self.role = Role::Follower(Follower::new(moment.now, self.fetch_timeout()));
            self.search.set_leader(Some(endpoint));
        }
    }

    /// Learns epoch and leader from a response. `asked` got a Fetch, which only a leader answers without an error.
    /// Returns whether they are new.
    pub(super) fn learn(&mut self, moment: &Moment<'_>, answer: &Answer, asked: Option<&Endpoint>) -> bool {
        let asked = asked.filter(|_| answer.error == ErrorCode::None);
        let known = || answer.leader_id.and_then(|id| self.endpoint_of_voter(id));
        let endpoint = answer.leader.clone().or_else(known).or_else(|| asked.cloned());
        self.hear_of(moment, answer.epoch, answer.leader_id, endpoint)
    }

    /// Another replica knows this epoch, and perhaps its leader. Returns whether that is new.
    pub(super) fn hear_of(
        &mut self,
        moment: &Moment<'_>,
        epoch: LeaderEpoch,
        leader_id: Option<NodeId>,
        endpoint: Option<Endpoint>,
    ) -> bool {
        // This replica is leader only of epochs in which it knows that.
        let leader = leader_id.filter(|id| *id != self.local.key.id);
        let is_same_epoch = epoch == self.election.epoch;
        if epoch < self.election.epoch || epoch == LAST_EPOCH || (is_same_epoch && leader.is_none()) {
            return false;
        }
        let is_known = is_same_epoch && self.election.leader_id == leader;
        if is_same_epoch && !is_known && self.election.leader_id.is_some() {
            // Two leaders in an epoch: the other replica is wrong.
            return false;
        }
        match (leader, endpoint) {
            (Some(_), endpoint) if is_known && !self.searches_leader() => {
                if let (Role::Follower(_), Some(endpoint)) = (&self.role, endpoint) {
                    self.search.set_leader(Some(endpoint));
                }
                false
            }
            (Some(leader), Some(endpoint)) => {
                self.become_follower(moment, epoch, leader, endpoint);
                true
            }
            _ if is_known => false,
            (leader, _) => {
                self.become_unattached(moment, epoch, leader);
                true
            }
        }
    }

    /// Follows nobody in `epoch`; `leader_id` if its leader is known, but not its endpoint.
    pub(super) fn become_unattached(
        &mut self,
        moment: &Moment<'_>,
        epoch: LeaderEpoch,
        leader_id: Option<NodeId>,
    ) {
        let ends_at = match &self.role {
            // Frequent elections of others must not postpone its own for ever.
            Role::Unattached { ends_at } => *ends_at,
            Role::Candidate(nominee) => nominee.ends_at,
            Role::Prospective(nominee) if !nominee.votes.is_rejected() => nominee.ends_at,
            Role::Resigned(resigned) => resigned.ends_at,
            _ => moment.now + self.local.timeouts.random_election(moment.random),
        };
        self.change_role(Role::Unattached { ends_at });
        self.set_election(epoch, leader_id, self.vote_in(epoch));
        self.search.set_leader(None);
        self.search.succeeded(moment.now);
    }

    /// Follows the leader of `epoch`.
    pub(super) fn become_follower(
        &mut self,
        moment: &Moment<'_>,
        epoch: LeaderEpoch,
        leader_id: NodeId,
        endpoint: Endpoint,
    ) {
        self.change_role(Role::Follower(Follower::new(moment.now, self.fetch_timeout())));
        self.set_election(epoch, Some(leader_id), self.vote_in(epoch));
        self.search.set_leader(Some(endpoint));
        self.search.succeeded(moment.now);
    }

    /// Whether this replica knows no way to a leader.
    fn searches_leader(&self) -> bool {
        match self.role {
            Role::Unattached { .. } => true,
            Role::Prospective(_) => self.search.leader().is_none(),
            _ => false,
        }
    }

    /// Checks whether it could win an election. Nothing is persisted: epoch and vote do not change.
    pub(super) fn become_prospective(&mut self, moment: &Moment<'_>) {
        let nominee = self.nominate(moment);
        let is_granted = nominee.votes.is_granted();
        // The controller that was asked may know a leader: that of voters of which this replica has never heard.
        let asked = if self.searches_leader() { self.open_fetch.take() } else { None };
        self.change_role(Role::Prospective(nominee));
        self.open_fetch = asked;
        if is_granted {
            self.become_candidate(moment);
        }
    }

    /// A majority would vote for this replica: it votes for itself in the next epoch.
    pub(super) fn become_candidate(&mut self, moment: &Moment<'_>) {
        let epoch = LeaderEpoch(self.election.epoch.0.saturating_add(1));
        if epoch == LAST_EPOCH {
            return;
        }
        let nominee = self.nominate(moment);
        let is_granted = nominee.votes.is_granted();
        self.change_role(Role::Candidate(nominee));
        self.set_election(epoch, None, Some(self.local.key));
        if is_granted {
            self.become_leader(moment);
        }
    }

    /// A majority has voted for this candidate.
    pub(super) fn become_leader(&mut self, moment: &Moment<'_>) {
        let Role::Candidate(Nominee { votes, .. }) = &self.role else { return };
        assert!(votes.is_granted(), "a leader has the votes of a majority");
        let granting_voters: Vec<NodeId> = votes.granting_voters().collect();
        let epoch = self.election.epoch;
        let mut leader = Leader::new(moment.log.end().offset, moment.now, self.fetch_timeout());
        if !self.control_records.kraft_version().is_dynamic() {
            let described = self.control_records.voters().described(&self.local_voter_node());
            leader.described_voters = described.unwrap_or_default();
        }
        self.newcomer = None;
        self.change_role(Role::Leader(Box::new(leader)));
        self.set_election(epoch, Some(self.local.key.id), None);
        self.search.set_leader(None);
        let opening = self.epoch_opening(&granting_voters);
        self.effects.push_back(ReplicaEffect::BecameLeader { epoch, opening });
    }

    /// A leader steps down, and does not act in its epoch again.
    pub fn handle_resign(&mut self, moment: &Moment<'_>) {
        let Role::Leader(leader) = &self.role else { return };
        let successors = leader.successors(self.control_records.voters(), &self.local.key);
        let ends_at = moment.now + self.local.timeouts.random_election(moment.random);
        let unaware = self.other_voters().map(|key| key.id).collect();
        self.change_role(Role::Resigned(Resigned { ends_at, successors, unaware }));
    }

    /// A prospective replica cannot win: it returns to the leader that it knows.
    pub(super) fn lose_pre_vote(&mut self, moment: &Moment<'_>) {
        let epoch = self.election.epoch;
        match (self.election.leader_id, self.search.leader().cloned()) {
            (Some(leader_id), Some(endpoint)) => self.become_follower(moment, epoch, leader_id, endpoint),
            (leader_id, _) => self.become_unattached(moment, epoch, leader_id),
        }
        if let (Some(asks_again_at), Role::Follower(follower)) =
            (self.asks_again_at(moment.now), &mut self.role)
        {
            follower.ends_at = asks_again_at;
        }
    }

    /// Votes for a candidate of the current epoch, and gives it time to win.
    pub(super) fn vote_for(&mut self, moment: &Moment<'_>, candidate: ReplicaKey) {
        if self.election.voted_key.is_none() {
            let ends_at = moment.now + self.local.timeouts.random_election(moment.random);
            self.change_role(Role::Unattached { ends_at });
            self.set_election(self.election.epoch, self.election.leader_id, Some(candidate));
        }
    }

    /// The other voters.
    pub(super) fn other_voters(&self) -> impl Iterator<Item = ReplicaKey> {
        let voters = self.control_records.voters().iter().map(|voter| voter.key);
        voters.filter(|key| key.id != self.local.key.id)
    }

    pub(super) fn endpoint_of_voter(&self, id: NodeId) -> Option<Endpoint> {
        let voter = self.control_records.voters().iter().find(|voter| voter.key.id == id)?;
        voter.endpoints.on(&self.local.listener).cloned()
    }

    /// This replica as a voter.
    pub(super) fn local_voter_node(&self) -> VoterNode {
        VoterNode {
            key: self.local.key,
            endpoints: self.local.endpoints.clone(),
            kraft_versions: KRaftVersion::SUPPORTED,
        }
    }

    fn nominate(&self, moment: &Moment<'_>) -> Nominee {
        let mut votes = EpochElection::new(self.control_records.voters());
        if self.is_voter() {
            let vote = if self.may_help(moment.log.end()) { Vote::Granted } else { Vote::Rejected };
            votes.record(self.local.key.id, vote);
        }
        Nominee { ends_at: moment.now + self.local.timeouts.random_election(moment.random), votes }
    }

    /// Ends the role. A leader's callers get errors.
    fn change_role(&mut self, role: Role) {
        self.peers.reset();
        self.open_fetch = None;
        if let Role::Leader(leader) = std::mem::replace(&mut self.role, role) {
            if let Some(caller) = leader.change.and_then(|change| change.caller) {
                let result = Err(ChangeRefusal::NotLeader);
                self.effects.push_back(ReplicaEffect::VoterChangeEnded { to: caller, result });
            }
            let epoch = self.election.epoch;
            self.effects.push_back(ReplicaEffect::LeadershipEnded { epoch });
        }
    }

    /// This replica's vote in `epoch`, if that is the current one.
    fn vote_in(&self, epoch: LeaderEpoch) -> Option<ReplicaKey> {
        self.election.voted_key.filter(|_| epoch == self.election.epoch)
    }

    /// Replaces the election, and requests that it is made durable. A pending request without an effect after it is
    /// replaced: a quorum of one needs only one write for its vote and its leadership.
    fn set_election(&mut self, epoch: LeaderEpoch, leader_id: Option<NodeId>, voted_key: Option<ReplicaKey>) {
        let forgotten = self.newcomer.as_ref().map(|newcomer| newcomer.forgotten);
        let state = ElectionState { epoch, leader_id, voted_key, forgotten, is_given_up: self.is_given_up };
        let known = &self.election;
        assert!(epoch >= known.epoch, "the epoch never decreases");
        if epoch == known.epoch {
            assert!(known.leader_id.is_none() || known.leader_id == leader_id, "an epoch has one leader");
            let is_own = state.is_leader(self.local.key.id);
            let keeps_vote = known.voted_key.is_none() || known.voted_key == voted_key || is_own;
            assert!(keeps_vote, "a replica has one vote in an epoch");
        }
        if *known == state {
            return;
        }
        self.election = state.clone();
        if let Some(ReplicaEffect::PersistElection { .. }) = self.effects.back() {
            self.effects.pop_back();
        }
        let kraft_version = self.control_records.kraft_version();
        self.effects.push_back(ReplicaEffect::PersistElection { state, kraft_version });
    }

    /// The leader knows this voter of a static quorum, or does not.
    pub(super) fn set_given_up(&mut self, is_given_up: bool) {
        if self.is_given_up != is_given_up {
            self.is_given_up = is_given_up;
            self.keep_election();
        }
    }

    /// Makes what belongs to no epoch durable, if that has changed: what this replica has forgotten, and whether it was given up.
    pub(super) fn keep_election(&mut self) {
        let ElectionState { epoch, leader_id, voted_key, .. } = self.election;
        self.set_election(epoch, leader_id, voted_key);
    }

    /// The control records that open an epoch: the leader, and the voters if the log has none yet or if this node's own
    /// entry (its endpoints, the versions it serves) is out of date.
    fn epoch_opening(&self, granting_voters: &[NodeId]) -> Vec<ControlRecord> {
        let voters = self.control_records.voters();
        let voter = |id: NodeId| Voter { voter_id: id.0, ..Default::default() };
        let mut opening = vec![ControlRecord::LeaderChange(LeaderChangeMessage {
            leader_id: self.local.key.id.0,
            voters: voters.ids().map(voter).collect(),
            granting_voters: granting_voters.iter().copied().map(voter).collect(),
            ..Default::default()
        })];
        let kraft_version = self.control_records.kraft_version();
        if kraft_version.is_dynamic() {
            let is_first = self.control_records.voters_offset() == Some(types::Offset(-1));
            let updated = voters.updated(&self.local_voter_node());
            if is_first || updated.is_some() {
                opening.push(ControlRecord::KRaftVersion(KRaftVersionRecord {
                    k_raft_version: kraft_version.level(),
                    ..Default::default()
                }));
                opening.push(ControlRecord::Voters(updated.as_ref().unwrap_or(voters).to_record()));
            }
        }
        opening
    }
}
