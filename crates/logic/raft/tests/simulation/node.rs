//! One replica: executes the effects as a driver must, and checks what each promises.

use std::collections::BTreeMap;
use std::time::Duration;

use protocol::messages::fetch_request::FetchRequest;
use protocol::records::k_raft_version_record::KRaftVersionRecord;
use raft::{
    Caller, ControlRecord, ControlRecordsState, Endpoint, FetchPosition, FetchRefusal, LocalReplica, Moment,
    QuorumRequest, QuorumResponse, Replica, ReplicaEffect, ReplicaKey, ReplicaLog, RequestId, RoleName,
    VoterSet,
};
use types::{LeaderEpoch, NodeId, Offset};

use crate::answers;
use crate::disk::{Content, Disk, Entry, Snapshot};
use crate::invariants::{Breach, Invariants, check};
use crate::membership;
use crate::random::Random;

/// A mistake of a driver, or of another implementation.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Mistake {
    None,
    VoteNotPersisted,
    EveryVoteGranted,
    AppendNotSynced,
    TailOfLeaderNotSynced,
    LogNotSyncedAtStart,
    LeaderCountsUnsynced,
    LogsNotCompared,
}

/// Where a request came from.
#[derive(Clone, Copy, Debug)]
pub struct Origin {
    pub node: NodeId,
    pub life: u32,
    pub id: RequestId,
}

/// What leaves a node.
#[derive(Clone, Debug)]
pub enum Output {
    Send {
        id: RequestId,
        to: Endpoint,
        request: QuorumRequest,
    },
    Respond {
        to: Origin,
        response: QuorumResponse,
    },
    /// As leader of these voters, it has committed everything below the offset.
    Committed {
        offset: Offset,
        voters: VoterSet,
    },
    VoterChanged,
    /// Tries to connect to the leader of an epoch.
    CheckLeader {
        to: Endpoint,
        epoch: LeaderEpoch,
    },
    /// The process died between two effects. Its connections end: these requests get no answer.
    Died {
        unanswered: Vec<Origin>,
    },
}

/// What a step may use.
pub struct Step<'a> {
    pub now: u64,
    pub random: &'a mut Random,
    pub invariants: &'a mut Invariants,
    pub mistake: Mistake,
    /// Whether the process may die between two effects.
    pub is_dangerous: bool,
    pub outputs: Vec<Output>,
}

/// A Fetch that waits for news.
struct Parked {
    from: Origin,
    request: FetchRequest,
    until: u64,
}

pub struct Node {
    pub local: LocalReplica,
    pub static_voters: VoterSet,
    pub disk: Disk,
    /// `None` while the process is dead.
    pub replica: Option<Replica>,
    /// The number of its processes so far.
    pub life: u32,
    pub paused_until: u64,
    parked: Vec<Parked>,
    /// Who waits for an answer, and for a vote its epoch and candidate.
    callers: BTreeMap<Caller, (Origin, Option<(LeaderEpoch, NodeId)>)>,
    last_caller: u64,
    /// Who waits for a change of the voters.
    changers: BTreeMap<Caller, (Origin, membership::Api)>,
    /// The ends of the logs of others, as they told them last.
    fetched: BTreeMap<ReplicaKey, Offset>,
    incoming: Vec<u8>,
}

impl Node {
    pub fn new(local: LocalReplica, static_voters: VoterSet, snapshot: Option<Snapshot>) -> Self {
        let mut disk = Disk::default();
        disk.snapshot = snapshot;
        Self {
            local,
            static_voters,
            disk,
            replica: None,
            life: 0,
            paused_until: 0,
            parked: Vec::new(),
            callers: BTreeMap::new(),
            last_caller: 0,
            changers: BTreeMap::new(),
            fetched: BTreeMap::new(),
            incoming: Vec::new(),
        }
    }

    pub fn id(&self) -> NodeId {
        self.local.key.id
    }

    pub fn role(&self) -> Option<RoleName> {
        self.replica.as_ref().map(Replica::role)
    }

    pub fn start(&mut self, step: &mut Step<'_>) -> Result<(), Breach> {
        // The last process may have ended before a sync.
        if step.mistake != Mistake::LogNotSyncedAtStart {
            self.disk.sync();
        }
        let mut control_records = ControlRecordsState::new(self.static_voters.clone());
        let mut replay =
            |offset, record: &ControlRecord| control_records.replay(offset, record).expect("known");
        for record in self.disk.snapshot.iter().flat_map(|snapshot| &snapshot.control_records) {
            replay(self.disk.start_offset().plus(-1), record);
        }
        for offset in (self.disk.start_offset().0..self.disk.end().offset.0).map(Offset) {
            if let Some(Entry { content: Content::Control(record), .. }) = self.disk.get(offset) {
                replay(offset, record);
            }
        }
        self.life += 1;
        let moment = moment(step.now, step.random, &self.disk);
        let local = self.local.clone();
        let election = self.disk.election.clone();
        self.replica = Some(Replica::new(local, control_records, election, &moment));
        self.perform(step)
    }

    /// The process ends. Returns the requests that it has not answered.
    pub fn stop(&mut self) -> Vec<Origin> {
        self.replica = None;
        self.incoming.clear();
        self.fetched.clear();
        let fetches = self.parked.drain(..).map(|parked| parked.from);
        let callers = std::mem::take(&mut self.callers).into_values().map(|(from, _)| from);
        let changers = std::mem::take(&mut self.changers).into_values().map(|(from, _)| from);
        fetches.chain(callers).chain(changers).collect()
    }

    /// Handles an event, then executes all effects.
    pub fn handle(
        &mut self,
        step: &mut Step<'_>,
        event: impl FnOnce(&mut Replica, &Moment<'_>),
    ) -> Result<(), Breach> {
        let moment = moment(step.now, step.random, &self.disk);
        if let Some(replica) = &mut self.replica {
            event(replica, &moment);
        }
        self.perform(step)
    }

    pub fn receive(
        &mut self,
        step: &mut Step<'_>,
        from: Origin,
        request: QuorumRequest,
    ) -> Result<(), Breach> {
        match request {
            QuorumRequest::Fetch(request) => {
                let (key, epoch, end) = answers::fetched(&request);
                self.fetched.insert(key, end.offset);
                self.handle(step, |replica, moment| {
                    let _ = replica.handle_fetch(moment, Some(key), epoch, end);
                })?;
                if self.replica.is_some() {
                    let until = step.now + request.max_wait_ms as u64;
                    self.parked.push(Parked { from, request, until });
                    self.answer_fetches(step);
                }
                Ok(())
            }
            QuorumRequest::FetchSnapshot(request) => {
                let partition = &request.topics[0].partitions[0];
                let key = raft::ReplicaKey::new(NodeId(request.replica_id), partition.replica_directory_id);
                let epoch = LeaderEpoch(partition.current_leader_epoch);
                let moment = moment(step.now, step.random, &self.disk);
                let Some(replica) = &mut self.replica else { return Ok(()) };
                let allowed = replica.handle_snapshot_fetch(&moment, &key, epoch);
                let response = answers::fetch_snapshot(replica, &self.disk, allowed, &request);
                let response = QuorumResponse::FetchSnapshot(response);
                step.outputs.push(Output::Respond { to: from, response });
                self.perform(step)
            }
            QuorumRequest::ApiVersions(_) => {
                step.outputs.push(Output::Respond { to: from, response: membership::api_versions() });
                Ok(())
            }
            request => {
                self.last_caller += 1;
                let caller = Caller(self.last_caller);
                let near_end = self.disk.end().offset.plus(-5);
                let is_caught_up = |key: &ReplicaKey| self.fetched.get(key) >= Some(&near_end);
                if let Some((api, change)) = membership::requested(&request, is_caught_up) {
                    self.changers.insert(caller, (from, api));
                    return self.handle(step, |replica, moment| {
                        replica.handle_voter_change(moment, caller, change);
                    });
                }
                let vote = match &request {
                    QuorumRequest::Vote(vote) => Some(&vote.topics[0].partitions[0]),
                    _ => None,
                };
                let vote = vote.filter(|vote| !vote.pre_vote);
                let vote = vote.map(|vote| (LeaderEpoch(vote.replica_epoch), NodeId(vote.replica_id)));
                self.callers.insert(caller, (from, vote));
                self.handle(step, |replica, moment| {
                    replica.handle_request(moment, caller, "CONTROLLER", request);
                })
            }
        }
    }

    /// A client writes `value` to a leader.
    pub fn write(&mut self, step: &mut Step<'_>, value: u64) -> Result<(), Breach> {
        if self.role() == Some(RoleName::Leader) {
            self.append(step, Content::Data(value))?;
        }
        Ok(())
    }

    /// What the leader appended has reached the disk.
    pub fn sync(&mut self, step: &mut Step<'_>) -> Result<(), Breach> {
        if step.mistake != Mistake::LeaderCountsUnsynced {
            self.disk.sync();
        }
        let end = self.disk.end().offset;
        self.handle(step, |replica, _| replica.handle_log_durable(end))
    }

    /// Replaces the log before `offset` by a snapshot.
    pub fn compact(&mut self, offset: Offset) {
        let Some(replica) = &mut self.replica else { return };
        let last = offset.plus(-1);
        let voters = replica.control_records().voters_at(last);
        let version = replica.control_records().kraft_version_at(last).level();
        let version = KRaftVersionRecord { k_raft_version: version, ..Default::default() };
        let voters = voters.map(|voters| ControlRecord::Voters(voters.to_record()));
        let control_records =
            voters.map(|voters| vec![ControlRecord::KRaftVersion(version), voters]).unwrap_or_default();
        let id = raft::OffsetAndEpoch::new(offset, self.disk.epoch_before(offset));
        self.disk.compact(Snapshot { id, control_records });
        replica.handle_log_start_advanced(offset);
    }

    /// Answers the waiting Fetches that have news, or have waited long enough.
    pub fn answer_fetches(&mut self, step: &mut Step<'_>) {
        let Some(replica) = &self.replica else { return };
        let is_leader = replica.role() == RoleName::Leader;
        let election = replica.election();
        let endpoint = match is_leader {
            true => self.local.endpoints.on("CONTROLLER").cloned(),
            false => replica.leader_endpoint().cloned(),
        };
        let leader = election.leader_id.zip(endpoint);
        self.parked.retain(|parked| {
            let (_, epoch, end) = answers::fetched(&parked.request);
            let position = match epoch.cmp(&election.epoch) {
                std::cmp::Ordering::Less => Err(FetchRefusal::FencedEpoch(election.epoch)),
                std::cmp::Ordering::Greater => Err(FetchRefusal::UnknownEpoch(election.epoch)),
                std::cmp::Ordering::Equal if !is_leader => Err(FetchRefusal::NotLeader),
                std::cmp::Ordering::Equal => Ok(FetchPosition::of(end, &self.disk)),
            };
            let (response, is_news) =
                answers::fetch(replica, &self.disk, position, &parked.request, leader.clone());
            let is_over = is_news || parked.until <= step.now;
            if is_over {
                let response = QuorumResponse::Fetch(response);
                step.outputs.push(Output::Respond { to: parked.from, response });
            }
            !is_over
        });
    }

    /// When the first waiting Fetch ends.
    pub fn parked_until(&self) -> Option<u64> {
        self.parked.iter().map(|parked| parked.until).min()
    }

    fn append(&mut self, step: &mut Step<'_>, content: Content) -> Result<Offset, Breach> {
        let epoch = self.replica.as_ref().map_or(LeaderEpoch(0), |replica| replica.election().epoch);
        let (before, entry) = (self.disk.end().epoch, Entry { epoch, content });
        let offset = self.disk.append(entry.clone());
        step.invariants.appended(offset, before, &entry)?;
        Ok(offset)
    }

    fn append_control(&mut self, step: &mut Step<'_>, records: &[ControlRecord]) -> Result<(), Breach> {
        for record in records {
            let offset = self.append(step, Content::Control(record.clone()))?;
            if let Some(replica) = &mut self.replica {
                if let ControlRecord::Voters(voters) = record {
                    let (before, after) = (replica.control_records().voters(), VoterSet::from_record(voters));
                    let changed = membership::difference(before, &after);
                    check(changed <= 1, "voters change one at a time", || format!("{before} to {after}"))?;
                }
                replica.handle_control_record(offset, record).expect("a known version");
            }
        }
        Ok(())
    }

    /// Executes effects until the replica waits.
    fn perform(&mut self, step: &mut Step<'_>) -> Result<(), Breach> {
        let mut is_ready = false;
        while let Some(replica) = &mut self.replica {
            match replica.poll_effect() {
                Some(_) if step.is_dangerous && step.random.below(3_000) == 0 => {
                    let unanswered = self.stop();
                    step.outputs.push(Output::Died { unanswered });
                }
                Some(effect) => {
                    is_ready = false;
                    self.execute(step, effect)?;
                }
                None if is_ready => break,
                None => {
                    replica.handle_ready(&moment(step.now, step.random, &self.disk));
                    is_ready = true;
                }
            }
        }
        self.answer_fetches(step);
        Ok(())
    }

    fn execute(&mut self, step: &mut Step<'_>, effect: ReplicaEffect) -> Result<(), Breach> {
        let (id, now) = (self.id(), Duration::from_millis(step.now));
        let Some(replica) = &mut self.replica else { return Ok(()) };
        match effect {
            ReplicaEffect::PersistElection { state, .. } => {
                let is_vote = state.voted_key.is_some_and(|voted| voted.id != id);
                if !(is_vote && step.mistake == Mistake::VoteNotPersisted) {
                    self.disk.election = Some(state);
                }
            }
            ReplicaEffect::Send { id: request_id, to, mut request } => {
                match &mut request {
                    QuorumRequest::Fetch(_) => check(
                        !replica.is_voter() || self.disk.durable_end() == self.disk.end().offset,
                        "followers tell only what is durable",
                        || format!("{id} has {} of {}", self.disk.durable_end(), self.disk.end()),
                    )?,
                    QuorumRequest::Vote(vote) if step.mistake == Mistake::LogsNotCompared => {
                        let partition = &mut vote.topics[0].partitions[0];
                        // A pre-vote has the current epoch, and a vote the next one.
                        partition.last_offset_epoch =
                            (partition.replica_epoch - i32::from(!partition.pre_vote)).max(0);
                        partition.last_offset = 1_000_000;
                    }
                    _ => {}
                }
                step.outputs.push(Output::Send { id: request_id, to, request });
            }
            ReplicaEffect::CheckLeader { to, epoch } => {
                step.outputs.push(Output::CheckLeader { to, epoch });
            }
            ReplicaEffect::Respond { to, mut response } => {
                let (origin, vote) = self.callers.remove(&to).expect("it has asked");
                if let (QuorumResponse::Vote(response), Some((epoch, candidate))) = (&mut response, vote) {
                    let partition = &mut response.topics[0].partitions[0];
                    partition.vote_granted |=
                        step.mistake == Mistake::EveryVoteGranted && partition.error_code == 0;
                    if partition.vote_granted {
                        step.invariants.voted(id, epoch, candidate, &self.disk)?;
                    }
                }
                step.outputs.push(Output::Respond { to: origin, response });
            }
            ReplicaEffect::VoterChangeEnded { to, result } => {
                if let Some((origin, api)) = self.changers.remove(&to) {
                    let response = membership::response(api, replica, &result);
                    step.outputs.push(Output::Respond { to: origin, response });
                }
                if result.is_ok() {
                    step.outputs.push(Output::VoterChanged);
                }
            }
            ReplicaEffect::BecameLeader { epoch, opening } => {
                step.invariants.leads(id, epoch, &self.disk)?;
                self.append_control(step, &opening)?;
            }
            ReplicaEffect::AppendControl { records } => self.append_control(step, &records)?,
            ReplicaEffect::LeadershipEnded { .. } => {
                if step.mistake != Mistake::TailOfLeaderNotSynced {
                    self.disk.sync();
                }
            }
            ReplicaEffect::Append { records, epoch } => {
                for (offset, entry) in Disk::decode(records) {
                    let end = self.disk.end();
                    if entry.epoch > epoch {
                        break;
                    } else if offset != end.offset {
                        replica.handle_damaged_records(now);
                        break;
                    }
                    step.invariants.appended(offset, end.epoch, &entry)?;
                    self.disk.append(entry.clone());
                    if let Content::Control(record) = &entry.content {
                        replica.handle_control_record(offset, record).expect("a known version");
                    }
                }
                if step.mistake != Mistake::AppendNotSynced {
                    self.disk.sync();
                }
                replica.handle_log_appended(now, self.disk.end().offset);
            }
            ReplicaEffect::Truncate { offset } => self.disk.truncate(offset),
            ReplicaEffect::BeginSnapshot { .. } => self.incoming.clear(),
            ReplicaEffect::AppendSnapshot { position, part } => {
                assert_eq!(position, self.incoming.len() as u64, "parts follow each other");
                self.incoming.extend_from_slice(&part);
            }
            ReplicaEffect::InstallSnapshot { id: snapshot_id } => {
                step.invariants.installed(id, snapshot_id)?;
                let snapshot = Snapshot::from_bytes(std::mem::take(&mut self.incoming).into());
                self.disk.install(snapshot.clone());
                let installed =
                    replica.handle_snapshot_installed(now, snapshot_id, &snapshot.control_records);
                installed.expect("a known version");
            }
            ReplicaEffect::HighWatermarkAdvanced { offset } => {
                step.invariants.knows_committed(id, replica.role(), offset, &self.disk)?;
                if replica.role() == RoleName::Leader {
                    let voters = replica.control_records().voters().clone();
                    step.outputs.push(Output::Committed { offset, voters });
                }
            }
            ReplicaEffect::Refused { .. } => {}
            ReplicaEffect::Fail(failure) => {
                check(false, "no replica gives up", || format!("{id}: {failure}"))?;
            }
        }
        Ok(())
    }
}

fn moment<'a>(now: u64, random: &mut Random, disk: &'a Disk) -> Moment<'a> {
    Moment { now: Duration::from_millis(now), random: random.next(), log: disk }
}
