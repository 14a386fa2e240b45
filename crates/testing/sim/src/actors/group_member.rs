//! A member of a classic group: finds the coordinator, joins, assigns if it is the leader, syncs, and then reads its
//! partitions, commits and sends heartbeats; sometimes it leaves, restarts without leaving, or is silent for longer
//! than its session.

use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;
use std::time::Duration;

use bytes::Bytes;
use io::Entropy;
use protocol::messages::heartbeat_request::HeartbeatRequest;
use protocol::messages::join_group_request::{JoinGroupRequest, JoinGroupRequestProtocol};
use protocol::messages::join_group_response::JoinGroupResponse;
use protocol::messages::leave_group_request::{LeaveGroupRequest, MemberIdentity};
use protocol::messages::sync_group_request::{SyncGroupRequest, SyncGroupRequestAssignment};
use tokio::time::sleep;
use types::ErrorCode;

use super::Actor;
use super::assigning::{range, share, subscription};
use super::committing::{Committer, commit};
use super::coordinator::find;
use super::group_reading::{Owned, begin, read};
use crate::groups::Session;
use crate::invariants::Violation;
use crate::plan::Member;
use crate::simulation::Simulation;
use crate::wire::{Connection, Lost};

const PROTOCOL_TYPE: &str = "consumer";
const PROTOCOL: &str = "range";
/// The first version of LeaveGroup for several members.
const LEAVE_OF_MEMBERS: i16 = 3;

pub(super) struct GroupMember {
    simulation: Rc<Simulation>,
    who: String,
    entropy: Entropy,
    connection: Connection,
    plan: Member,
    is_found: bool,
    /// Empty if the coordinator has not assigned one.
    member_id: String,
    generation: i32,
    stage: Stage,
    /// The number of ended lives when it got its assignment.
    synced_in: Option<usize>,
    /// The promises of the coordinator.
    session: Option<Session>,
    owned: Owned,
}

/// Its next step.
enum Stage {
    Join,
    /// With its assignment, if it is the leader.
    Sync(BTreeMap<String, Bytes>),
    Work,
}

impl GroupMember {
    pub(super) fn new(simulation: &Rc<Simulation>, plan: &Member, entropy: Entropy) -> Self {
        Self {
            simulation: simulation.clone(),
            who: plan.name.clone(),
            connection: Connection::new(simulation, &plan.name, entropy.clone()),
            entropy,
            plan: plan.clone(),
            is_found: false,
            member_id: String::new(),
            generation: -1,
            stage: Stage::Join,
            synced_in: None,
            session: None,
            owned: Owned::default(),
        }
    }

    fn draw(&self, bound: u64) -> u64 {
        self.entropy.below(bound)
    }

    /// Its identity across restarts.
    fn owner(&self) -> String {
        self.plan.instance.clone().unwrap_or_else(|| self.member_id.clone())
    }

    fn enter(&mut self, stage: Stage) {
        let steady = &mut self.simulation.history.borrow_mut().groups.steady;
        match stage {
            Stage::Work => steady.insert(self.who.clone(), self.generation),
            Stage::Join | Stage::Sync(_) => steady.remove(&self.who),
        };
        self.stage = stage;
    }

    /// Restarts as a new process, without any state or promises.
    fn start_anew(&mut self) {
        self.member_id.clear();
        self.session = None;
        self.synced_in = None;
        self.enter(Stage::Join);
    }

    /// The coordinator does not know the member: a violation during its session.
    fn is_unknown(&mut self) {
        if let Some(session) = self.session {
            let (births, now) = (self.simulation.births(), self.simulation.now());
            if session.holds(&births, now, self.simulation.history.borrow().groups.losses) {
                let detail = format!("{} of {} at {now:?}: {session:?}", self.who, self.plan.group);
                self.simulation.fail(Violation::new("members_stay_for_their_session", detail));
            }
        }
        self.start_anew();
    }

    /// The reaction to an error that is the same for all requests.
    fn take_error(&mut self, what: &str, error_code: i16) {
        self.simulation.trace.line(&self.who, &format!("{what}: error {error_code}"));
        match ErrorCode::from_code(error_code) {
            Some(ErrorCode::UnknownMemberId) => self.is_unknown(),
            Some(ErrorCode::FencedInstanceId) => self.start_anew(),
            Some(ErrorCode::IllegalGeneration | ErrorCode::RebalanceInProgress) => self.enter(Stage::Join),
            _ => self.is_found = false,
        }
    }

    async fn join(&mut self) -> Result<(), Lost> {
        let present = self.simulation.history.borrow().present();
        let topics: BTreeSet<String> =
            present.into_iter().map(|(_, name, _)| name).filter(|_| self.draw(4) > 0).collect();
        let request = JoinGroupRequest {
            group_id: self.plan.group.clone(),
            session_timeout_ms: self.plan.session_ms as i32,
            rebalance_timeout_ms: self.plan.rebalance_ms as i32,
            member_id: self.member_id.clone(),
            group_instance_id: self.plan.instance.clone(),
            protocol_type: PROTOCOL_TYPE.to_owned(),
            protocols: vec![JoinGroupRequestProtocol {
                name: PROTOCOL.to_owned(),
                metadata: subscription(&topics),
                ..Default::default()
            }],
            ..Default::default()
        };
        let least = if self.plan.instance.is_some() { 5 } else { 0 };
        let version = self.connection.version_from(&request, least);
        let floor = self.simulation.history.borrow().groups.generations.floor(&self.plan.group);
        let response = self.connection.call(&request, version).await?;
        match ErrorCode::from_code(response.error_code) {
            Some(ErrorCode::None) => {
                self.member_id = response.member_id.clone();
                let (group, owner) = (&self.plan.group, self.owner());
                let generations = &mut self.simulation.history.borrow_mut().groups.generations;
                let (id, generation) = (&response.member_id, response.generation_id);
                self.simulation.check(generations.joined(group, floor, generation, id, &owner));
            }
            Some(ErrorCode::MemberIdRequired) => {
                self.member_id = response.member_id;
                return Ok(());
            }
            _ => {
                self.take_error("does not join", response.error_code);
                return Ok(());
            }
        }
        let line = format!("joins generation {} of {}", response.generation_id, self.plan.group);
        self.simulation.trace.line(&self.who, &line);
        self.generation = response.generation_id;
        self.enter(Stage::Sync(self.assign(&response)));
        Ok(())
    }

    /// Assigns if it is the leader and must not skip the assignment (KIP-814).
    fn assign(&self, joined: &JoinGroupResponse) -> BTreeMap<String, Bytes> {
        if joined.leader != joined.member_id || joined.skip_assignment {
            return BTreeMap::new();
        }
        let members = joined.members.iter().map(|it| (it.member_id.clone(), it.metadata.clone())).collect();
        let present = self.simulation.history.borrow().present();
        let partitions = present.into_iter().map(|(_, name, partitions)| (name, partitions)).collect();
        range(&members, &partitions)
    }

    async fn sync(&mut self, shares: BTreeMap<String, Bytes>) -> Result<(), Lost> {
        let group = self.plan.group.clone();
        self.simulation.history.borrow_mut().groups.generations.handed_in(
            &group,
            self.generation,
            shares.clone(),
        );
        let assignments = shares.into_iter().map(|(member_id, assignment)| SyncGroupRequestAssignment {
            member_id,
            assignment,
            ..Default::default()
        });
        let request = SyncGroupRequest {
            group_id: group.clone(),
            generation_id: self.generation,
            member_id: self.member_id.clone(),
            group_instance_id: self.plan.instance.clone(),
            protocol_type: Some(PROTOCOL_TYPE.to_owned()),
            protocol_name: Some(PROTOCOL.to_owned()),
            assignments: assignments.collect(),
            ..Default::default()
        };
        let least = if self.plan.instance.is_some() { 3 } else { 0 };
        let version = self.connection.version_from(&request, least);
        let response = self.connection.call(&request, version).await?;
        if response.error_code != 0 {
            self.take_error("does not sync", response.error_code);
            return Ok(());
        }
        let Some(share) = share(&response.assignment) else {
            let detail = format!("{} in {group} {}", self.who, self.generation);
            self.simulation.fail(Violation::new("members_get_what_the_leader_assigned", detail));
            return Ok(());
        };
        self.simulation.trace.line(&self.who, &format!("owns {share:?} of {group} in {}", self.generation));
        self.simulation.counts.borrow_mut().shares += 1;
        let owner = self.owner();
        let result = {
            let generations = &mut self.simulation.history.borrow_mut().groups.generations;
            generations.synced(&group, self.generation, &owner, &response.assignment, &share)
        };
        self.simulation.check(result);
        // Its session does not restart: only the next heartbeat does this.
        self.synced_in = Some(self.simulation.births().len());
        self.owned.become_share(&self.simulation.history.borrow(), &group, &share);
        self.enter(Stage::Work);
        Ok(())
    }

    async fn heartbeat(&mut self) -> Result<(), Lost> {
        let request = HeartbeatRequest {
            group_id: self.plan.group.clone(),
            generation_id: self.generation,
            member_id: self.member_id.clone(),
            group_instance_id: self.plan.instance.clone(),
            ..Default::default()
        };
        let least = if self.plan.instance.is_some() { 3 } else { 0 };
        let version = self.connection.version_from(&request, least);
        let sent = self.simulation.now();
        let response = self.connection.call(&request, version).await?;
        if response.error_code != 0 {
            self.take_error("hears", response.error_code);
            return Ok(());
        }
        self.enter(Stage::Work);
        let (births, losses) = (self.simulation.births(), self.simulation.history.borrow().groups.losses);
        // A coordinator accepts every heartbeat during loading: it only proves membership in the life in which the
        // member joined.
        self.session = self.session.filter(|session| session.holds(&births, sent, losses));
        let is_member = self.synced_in == Some(births.len()) && !self.simulation.is_disk_at_fault();
        if is_member || self.session.is_some() {
            let length = Duration::from_millis(self.plan.session_ms);
            self.session = Some(Session { heard: sent, length, losses });
        }
        Ok(())
    }

    async fn leave(&mut self) -> Result<(), Lost> {
        let mut request = LeaveGroupRequest { group_id: self.plan.group.clone(), ..Default::default() };
        let least = if self.plan.instance.is_some() { LEAVE_OF_MEMBERS } else { 0 };
        let version = self.connection.version_from(&request, least);
        if version < LEAVE_OF_MEMBERS {
            request.member_id = self.member_id.clone();
        } else {
            request.members = vec![MemberIdentity {
                member_id: self.member_id.clone(),
                group_instance_id: self.plan.instance.clone(),
                ..Default::default()
            }];
        }
        self.start_anew();
        let response = self.connection.call(&request, version).await?;
        self.simulation.trace.line(&self.who, &format!("leaves: error {}", response.error_code));
        Ok(())
    }

    async fn commit(&mut self) -> Result<(), Lost> {
        let committer = Committer::classic(
            &self.plan.group,
            self.generation,
            &self.member_id,
            self.plan.instance.clone(),
        );
        let offsets = self.owned.to_commit(&self.entropy);
        let error = commit(&self.simulation, &mut self.connection, &committer, &offsets).await?;
        if error != ErrorCode::None {
            self.take_error("does not commit", error.code());
        }
        Ok(())
    }

    async fn work(&mut self) -> Result<(), Lost> {
        let unknown = self.owned.without_position();
        if !unknown.is_empty() {
            let (simulation, connection) = (&self.simulation, &mut self.connection);
            return begin(simulation, connection, &self.plan.group, &mut self.owned, &unknown).await;
        }
        match self.draw(40) {
            0..=15 => self.heartbeat().await,
            16..=25 => read(&self.simulation, &mut self.connection, &self.entropy, &mut self.owned).await,
            26..=34 => self.commit().await,
            35 => self.leave().await,
            36 => {
                self.simulation.trace.line(&self.who, "starts anew");
                self.start_anew();
                Ok(())
            }
            37 => {
                self.enter(Stage::Join);
                Ok(())
            }
            38 => {
                let session_ms = self.plan.session_ms;
                sleep(Duration::from_millis(session_ms / 2 + self.draw(session_ms))).await;
                Ok(())
            }
            _ => {
                self.owned.forget_positions();
                Ok(())
            }
        }
    }

    async fn act(&mut self) -> Result<(), Lost> {
        if !self.is_found {
            self.is_found = find(&self.simulation, &mut self.connection, &self.plan.group).await?;
            return Ok(());
        }
        match &self.stage {
            Stage::Join => self.join().await,
            Stage::Sync(shares) => {
                let shares = shares.clone();
                self.sync(shares).await
            }
            Stage::Work if self.simulation.is_calm() => {
                sleep(Duration::from_millis(self.plan.session_ms / 4)).await;
                self.heartbeat().await
            }
            Stage::Work => self.work().await,
        }
    }
}

impl Actor for GroupMember {
    async fn step(&mut self) {
        if self.act().await.is_err() {
            self.is_found = false;
            // It is unknown whether it arrived: retries, or starts again.
            if matches!(self.stage, Stage::Sync(_)) && self.draw(2) == 0 {
                self.enter(Stage::Join);
            }
        }
    }
}
