//! The machine, and what its driver may ask.

use std::collections::VecDeque;
use std::time::Duration;

use types::{LeaderEpoch, Offset};

use super::local::Moment;
use super::newcomer::Newcomer;
use super::peers::Peers;
use super::role::Role;
use super::{LocalReplica, ReplicaEffect, RequestId};
use crate::following::{Answer, LeaderSearch};
use crate::{
    ControlRecord, ControlRecordsState, ElectionState, Endpoint, QuorumResponse, RoleName,
    UnsupportedKRaftVersion,
};

/// A replica of the metadata log. After each event, its driver executes all effects, then calls [`Self::handle_ready`],
/// and executes effects again until there are none.
#[derive(Debug)]
pub struct Replica {
    pub(super) local: LocalReplica,
    pub(super) control_records: ControlRecordsState,
    /// Durable as soon as the effects are executed.
    pub(super) election: ElectionState,
    pub(super) role: Role,
    pub(super) search: LeaderSearch,
    /// The Fetch or FetchSnapshot whose response is pending, and the controller that was asked.
    pub(super) open_fetch: Option<(RequestId, Endpoint)>,
    /// Controllers whose last response to a Fetch said that they belong to another cluster.
    pub(super) strangers: Vec<Endpoint>,
    pub(super) peers: Peers,
    /// While this replica may have forgotten what it once had.
    pub(super) newcomer: Option<Newcomer>,
    /// Whether the last leader did not know this voter of a static quorum.
    pub(super) is_given_up: bool,
    /// The last epoch whose leader is known to be dead.
    pub(super) leaderless_epoch: Option<LeaderEpoch>,
    pub(super) last_request: u64,
    /// From the last response of the leader.
    pub(super) leader_high_watermark: Option<Offset>,
    /// Never decreases while the process lives.
    pub(super) high_watermark: Option<Offset>,
    pub(super) effects: VecDeque<ReplicaEffect>,
}

impl Replica {
    /// A replica that starts: `control_records` after replaying the newest snapshot and the whole log, `election` from the
    /// file `quorum-state` (`None` if there is no such file).
    ///
    /// *Everything in the log must be durable*: an earlier process may have ended before it had synced.
    ///
    /// A replica that is the only voter becomes leader at once.
    pub fn new(
        local: LocalReplica,
        control_records: ControlRecordsState,
        election: Option<ElectionState>,
        moment: &Moment<'_>,
    ) -> Self {
        let search = LeaderSearch::new(local.timeouts.follower);
        let mut replica = Self {
            local,
            control_records,
            election: ElectionState::unknown_leader(LeaderEpoch(0)),
            role: Role::Unattached { ends_at: moment.now },
            search,
            open_fetch: None,
            strangers: Vec::new(),
            peers: Peers::default(),
            newcomer: None,
            is_given_up: false,
            leaderless_epoch: None,
            last_request: 0,
            leader_high_watermark: None,
            high_watermark: None,
            effects: VecDeque::new(),
        };
        replica.begin(election, moment);
        replica
    }

    /// A control record is at `offset` of the log: just appended, as leader or follower. It takes effect at once,
    /// committed or not.
    ///
    /// # Errors
    /// An unknown `kraft.version`.
    pub fn handle_control_record(
        &mut self,
        offset: Offset,
        record: &ControlRecord,
    ) -> Result<(), UnsupportedKRaftVersion> {
        self.control_records.replay(offset, record)?;
        match record {
            ControlRecord::Voters(_) => self.voters_appended(offset),
            ControlRecord::LeaderChange(_) | ControlRecord::KRaftVersion(_) => {
                if let Some(is_given_up) = self.control_records.is_given_up(self.local.key.id) {
                    self.set_given_up(is_given_up);
                }
            }
            _ => {}
        }
        Ok(())
    }

    /// A request got this response. Responses to requests that were given up are ignored.
    pub fn handle_response(&mut self, moment: &Moment<'_>, id: RequestId, response: QuorumResponse) {
        if self.open_fetch.as_ref().is_some_and(|(open, _)| *open == id) {
            return self.handle_fetch_response(moment, Answer::read(response));
        }
        if self.continue_addition(id, Some(&response)) {
            return;
        }
        let retry_at = moment.now + self.local.timeouts.follower.retry_backoff;
        let Some(voter) = self.peers.ended(id, retry_at) else { return };
        let answer = Answer::read(response);
        self.learn(moment, &answer, None);
        match self.role {
            Role::Prospective(_) | Role::Candidate(_) => self.handle_vote_response(moment, voter, &answer),
            Role::Resigned(_) => self.handle_end_epoch_response(voter, &answer),
            Role::Follower(_) => self.handle_own_entry_response(&answer),
            Role::Leader(_) | Role::Unattached { .. } => {}
        }
    }

    /// A request got no response.
    pub fn handle_no_response(&mut self, moment: &Moment<'_>, id: RequestId) {
        if let Some((_, asked)) = self.open_fetch.take_if(|(open, _)| *open == id) {
            self.check_leader(&asked);
            return self.search.failed(&asked, moment.now);
        }
        if self.continue_addition(id, None) {
            return;
        }
        self.peers.ended(id, moment.now + self.local.timeouts.follower.retry_backoff);
    }

    /// Records that a former leader had not appended yet are dropped: the log ends at `end`. Their control records had taken
    /// effect already.
    pub fn handle_staged_dropped(&mut self, end: Offset) {
        self.control_records.forget_from(end);
    }

    /// A snapshot that ends at `offset` has replaced the log before it.
    pub fn handle_log_start_advanced(&mut self, offset: Offset) {
        self.control_records.forget_before(offset.plus(-1));
    }

    /// The next effect.
    pub fn poll_effect(&mut self) -> Option<ReplicaEffect> {
        self.effects.pop_front()
    }

    /// The role in the current epoch.
    pub fn role(&self) -> RoleName {
        match self.role {
            Role::Unattached { .. } => RoleName::Unattached,
            Role::Follower(_) => RoleName::Follower,
            Role::Prospective(_) => RoleName::Prospective,
            Role::Candidate(_) => RoleName::Candidate,
            Role::Leader(_) => RoleName::Leader,
            Role::Resigned(_) => RoleName::Resigned,
        }
    }

    /// The state of the current epoch's election.
    pub fn election(&self) -> &ElectionState {
        &self.election
    }

    /// Whether this replica votes, according to its log.
    pub fn is_voter(&self) -> bool {
        !self.local.endpoints.is_empty() && self.control_records.voters().is_voter(&self.local.key)
    }

    /// Whether this replica takes part in elections. One that the last record of its log removes does so until that record is
    /// known to be committed: if only this replica has it, nobody else can be elected. Its own vote no longer counts.
    ///
    /// A static voter that the last leader did not know does not: the others of its old quorum may be a majority, and would replace
    /// the leader as soon as it restarts.
    pub(super) fn may_stand(&self) -> bool {
        let was_voter = |removed_at: Offset| {
            let voters = self.control_records.voters_at(removed_at.plus(-1));
            voters.is_some_and(|voters| voters.is_voter(&self.local.key))
        };
        let is_uncommitted = |offset: &Offset| Some(*offset) >= self.high_watermark;
        (self.is_voter() && !self.is_given_up)
            || (!self.local.endpoints.is_empty()
                && self.control_records.voters_offset().filter(is_uncommitted).is_some_and(was_voter))
    }

    /// Voters and `kraft.version`, current and by offset of the log.
    pub fn control_records(&self) -> &ControlRecordsState {
        &self.control_records
    }

    /// First offset that is not known to be committed. A leader knows none until it has committed the first record of
    /// its epoch.
    pub fn high_watermark(&self) -> Option<Offset> {
        match &self.role {
            Role::Leader(leader) => leader.high_watermark,
            Role::Resigned(_) => None,
            _ => self.high_watermark,
        }
    }

    /// Whether a follower has all records that its leader had committed when it answered last. A leader has them.
    pub fn is_caught_up(&self) -> bool {
        let has_all =
            self.leader_high_watermark.is_some() && self.high_watermark >= self.leader_high_watermark;
        has_all || matches!(self.role, Role::Leader(_))
    }

    /// The endpoint of another replica that is leader.
    pub fn leader_endpoint(&self) -> Option<&Endpoint> {
        self.search.leader()
    }

    /// Whether the last Fetch was answered with useful information.
    pub fn is_answered(&self) -> bool {
        self.search.has_succeeded()
    }

    pub(super) fn next_request(&mut self) -> RequestId {
        self.last_request += 1;
        RequestId(self.last_request)
    }

    pub(super) fn fetch_timeout(&self) -> Duration {
        self.local.timeouts.follower.fetch_timeout
    }
}
