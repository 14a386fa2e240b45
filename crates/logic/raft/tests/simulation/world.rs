//! Time and the network.

mod faults;

use std::collections::BTreeMap;

use protocol::records::k_raft_version_record::KRaftVersionRecord;
use raft::{
    ControlRecord, Endpoint, Endpoints, LocalReplica, OffsetAndEpoch, QuorumRequest, QuorumResponse,
    QuorumTimeouts, ReplicaKey, ReplicaLog, RoleName, VoterNode, VoterSet,
};
use types::{LeaderEpoch, NodeId, Uuid};

use crate::disk::Snapshot;
use crate::invariants::{Breach, Invariants, check};
use crate::node::{Mistake, Node, Origin, Output, Step};
use crate::random::Random;

/// When the faults end, in milliseconds.
const HEALED_AT: u64 = 20_000;
/// When the quorum must work again.
const CONVERGED_AT: u64 = 50_000;
/// How long a sender waits for a response.
const REQUEST_TIMEOUT: u64 = 2_000;

/// What happened in a run.
#[derive(Debug, Default, Clone)]
pub struct Outcome {
    pub elections: u64,
    pub committed: u64,
    pub voter_changes: u64,
    pub snapshots: u64,
    pub upgrades: u64,
    pub replaced_disks: u64,
    /// Those of them that were in a static quorum.
    pub replaced_static_disks: u64,
    pub crashes: u64,
    /// A digest of everything that happened, in order.
    pub trace: u64,
}

impl Outcome {
    pub fn add(&mut self, other: &Self) {
        self.elections += other.elections;
        self.committed += other.committed;
        self.voter_changes += other.voter_changes;
        self.snapshots += other.snapshots;
        self.upgrades += other.upgrades;
        self.replaced_disks += other.replaced_disks;
        self.replaced_static_disks += other.replaced_static_disks;
        self.crashes += other.crashes;
    }
}

#[derive(Clone, Debug)]
enum Event {
    Request {
        to: NodeId,
        from: Origin,
        request: QuorumRequest,
    },
    Response {
        to: Origin,
        response: QuorumResponse,
    },
    /// There will be no response.
    Silence {
        to: Origin,
    },
    /// A node tries to connect to a leader.
    Knock {
        to: NodeId,
        from: NodeId,
        epoch: LeaderEpoch,
    },
    /// The machine of this leader refuses connections.
    Refusal {
        to: NodeId,
        epoch: LeaderEpoch,
    },
    Wake {
        node: NodeId,
    },
    Sync {
        node: NodeId,
    },
    Start {
        node: NodeId,
    },
    Write,
    Fault,
}

pub struct World {
    now: u64,
    random: Random,
    mistake: Mistake,
    is_told: bool,
    nodes: BTreeMap<NodeId, Node>,
    events: BTreeMap<(u64, u64), Event>,
    last_event: u64,
    /// The wake-up of each node that counts.
    wakes: BTreeMap<NodeId, (u64, u64)>,
    /// Directions in which nothing arrives, and until when.
    cuts: BTreeMap<(NodeId, NodeId), u64>,
    loss_percent: u64,
    repeat_percent: u64,
    /// The node whose disk was replaced. Another change could now leave voters of which no majority exists.
    replaced_disk: Option<NodeId>,
    /// Whether nothing happens except what a test does.
    is_calm: bool,
    invariants: Invariants,
    written: u64,
    /// Steps since time has passed.
    steps_at_once: u64,
    outcome: Outcome,
}

impl World {
    /// Runs a seed to its end, or to the first broken invariant.
    pub fn run(seed: u64, mistake: Mistake) -> Result<Outcome, Breach> {
        Self::new(seed, mistake, false).finish()
    }

    /// As [`Self::run`], and prints every step.
    pub fn tell(seed: u64, mistake: Mistake) -> Result<Outcome, Breach> {
        Self::new(seed, mistake, true).finish()
    }

    /// Kills the leader of three voters that have no other faults. Returns the milliseconds until another leader has
    /// committed a record.
    pub fn replace_leader(seed: u64) -> Result<u64, Breach> {
        let mut world = Self::of(Random::new(seed), (3, 0), Mistake::None, false);
        world.events.retain(|_, event| !matches!(event, Event::Fault));
        (world.is_calm, world.loss_percent, world.repeat_percent) = (true, 0, 0);
        let mut killed = None;
        while let Some(((at, number), event)) = world.events.pop_first() {
            world.now = at;
            if matches!(event, Event::Start { .. }) && killed.is_some() {
                continue;
            }
            world.happen(number, event)?;
            let commits = |id: &NodeId| {
                world.nodes[id].replica.as_ref().is_some_and(|it| it.high_watermark().is_some())
            };
            let leader = world.leaders().into_iter().find(commits);
            match (killed, leader) {
                (None, Some(leader)) if at > 5_000 => {
                    world.crash(leader, false);
                    killed = Some(at);
                }
                (Some(killed), Some(_)) => return Ok(at - killed),
                _ => check(at < CONVERGED_AT, "a leader is replaced", || world.describe())?,
            }
        }
        unreachable!("clients never end to write")
    }

    fn new(seed: u64, mistake: Mistake, is_told: bool) -> Self {
        let mut random = Random::new(seed);
        let voters = 1 + random.below(5) as i32;
        let observers = random.below(3) as i32;
        Self::of(random, (voters, observers), mistake, is_told)
    }

    fn of(mut random: Random, (voters, observers): (i32, i32), mistake: Mistake, is_told: bool) -> Self {
        let is_dynamic = random.chance(60);
        let mut all: Vec<LocalReplica> = (1..=voters + observers).map(|id| replica(id, voters)).collect();
        for local in &mut all {
            local.joins_automatically = random.chance(30);
        }
        let voter = |local: &LocalReplica| VoterNode {
            key: local.key,
            endpoints: local.endpoints.clone(),
            kraft_versions: (0, 1),
        };
        let initial: VoterSet = all[..voters as usize].iter().map(voter).collect();
        let addresses = initial.iter().map(|it| (it.key.id, endpoint(it.key.id.0)));
        let static_voters =
            if is_dynamic { VoterSet::default() } else { VoterSet::of_addresses("CONTROLLER", addresses) };
        let version = KRaftVersionRecord { k_raft_version: 1, ..Default::default() };
        let records = [ControlRecord::KRaftVersion(version), ControlRecord::Voters(initial.to_record())];
        let snapshot = |id: NodeId| {
            // A node that joins later is formatted without voters.
            let is_first = is_dynamic && id.0 <= voters;
            is_first.then(|| Snapshot { id: OffsetAndEpoch::default(), control_records: records.to_vec() })
        };
        let nodes = all.into_iter().map(|local| {
            let id = local.key.id;
            (id, Node::new(local, static_voters.clone(), snapshot(id)))
        });
        let mut world = Self {
            now: 0,
            mistake,
            is_told,
            nodes: nodes.collect(),
            events: BTreeMap::new(),
            last_event: 0,
            wakes: BTreeMap::new(),
            cuts: BTreeMap::new(),
            loss_percent: random.below(4) * random.below(5),
            repeat_percent: random.below(3) * random.below(5),
            replaced_disk: None,
            is_calm: false,
            invariants: Invariants::default(),
            written: 0,
            steps_at_once: 0,
            outcome: Outcome::default(),
            random,
        };
        for node in world.nodes.keys().copied().collect::<Vec<_>>() {
            let delay = world.random.below(500);
            world.after(delay, Event::Start { node });
        }
        world.after(500, Event::Write);
        world.after(1_000, Event::Fault);
        world
    }

    fn finish(mut self) -> Result<Outcome, Breach> {
        while let Some(((at, number), event)) = self.events.pop_first() {
            self.steps_at_once = if at == self.now { self.steps_at_once + 1 } else { 0 };
            check(self.steps_at_once < 1_000, "no replica is busy without an event", || format!("at {at}"))?;
            let is_healed = self.now < HEALED_AT && at >= HEALED_AT;
            self.now = at;
            if is_healed {
                self.heal();
            }
            self.happen(number, event)?;
            if at > HEALED_AT + 1_000 && self.is_converged() {
                break;
            }
            let is_late = at >= CONVERGED_AT;
            let has_leader = is_late && self.is_following();
            check(!has_leader, "the entries of a healed quorum's voters are current", || self.describe())?;
            check(!is_late, "a healed quorum elects a leader and commits", || self.describe())?;
        }
        self.outcome.elections = self.invariants.elections() as u64;
        self.outcome.committed = self.invariants.committed().0 as u64;
        Ok(self.outcome)
    }

    fn happen(&mut self, number: u64, event: Event) -> Result<(), Breach> {
        let node = match &event {
            Event::Request { to, .. } => Some(*to),
            Event::Response { to, .. } | Event::Silence { to } => Some(to.node),
            Event::Knock { to, .. } | Event::Refusal { to, .. } => Some(*to),
            Event::Wake { node } | Event::Sync { node } | Event::Start { node } => Some(*node),
            Event::Write | Event::Fault => None,
        };
        let Some(node) = node else {
            return if matches!(event, Event::Write) { self.write() } else { self.fault() };
        };
        let paused_until = self.nodes[&node].paused_until;
        if paused_until > self.now {
            if let Event::Wake { .. } = event {
                self.wakes.remove(&node);
            }
            self.after(paused_until - self.now, event);
            return Ok(());
        }
        if self.is_told {
            println!("{:>6} {node} {}", self.now, spell(&event));
        }
        match event {
            Event::Request { to, from, request } => {
                if self.nodes[&to].replica.is_none() {
                    self.after(1, Event::Silence { to: from });
                    return Ok(());
                }
                self.step(to, |node, step| node.receive(step, from, request))
            }
            Event::Response { to, response } if self.nodes[&to.node].life == to.life => {
                self.step(to.node, |node, step| {
                    node.handle(step, |replica, moment| replica.handle_response(moment, to.id, response))
                })
            }
            Event::Silence { to } if self.nodes[&to.node].life == to.life => self
                .step(to.node, |node, step| {
                    node.handle(step, |replica, moment| replica.handle_no_response(moment, to.id))
                }),
            Event::Response { .. } | Event::Silence { .. } => Ok(()),
            Event::Knock { to, from, epoch } => {
                if self.nodes[&to].replica.is_none() {
                    self.deliver(to, from, Event::Refusal { to: from, epoch });
                }
                Ok(())
            }
            Event::Refusal { to, epoch } => self.step(to, |node, step| {
                node.handle(step, |replica, moment| replica.handle_leader_refused(moment, epoch))
            }),
            Event::Wake { node } => {
                let is_current = self.wakes.get(&node).is_none_or(|(_, current)| *current == number);
                if !is_current {
                    return Ok(());
                }
                self.wakes.remove(&node);
                self.step(node, |node, step| node.handle(step, |_, _| {}))
            }
            Event::Sync { node } => self.step(node, Node::sync),
            Event::Start { node } if self.nodes[&node].replica.is_none() => self.step(node, Node::start),
            Event::Start { .. } | Event::Write | Event::Fault => Ok(()),
        }
    }

    /// One step of a node, and what leaves it.
    fn step(
        &mut self,
        id: NodeId,
        act: impl FnOnce(&mut Node, &mut Step<'_>) -> Result<(), Breach>,
    ) -> Result<(), Breach> {
        let node = self.nodes.get_mut(&id).expect("a node");
        let mut step = Step {
            now: self.now,
            random: &mut self.random,
            invariants: &mut self.invariants,
            mistake: self.mistake,
            is_dangerous: self.now < HEALED_AT && !self.is_calm,
            outputs: Vec::new(),
        };
        act(node, &mut step)?;
        let outputs = std::mem::take(&mut step.outputs);
        if node.role() == Some(RoleName::Leader) && !node.disk.is_synced() {
            let delay = self.random.below(10);
            self.after(delay, Event::Sync { node: id });
        }
        let life = self.nodes[&id].life;
        for output in outputs {
            match output {
                Output::Send { id: request_id, to, request } => {
                    let from = Origin { node: id, life, id: request_id };
                    let to = NodeId(i32::from(to.port));
                    self.after(REQUEST_TIMEOUT, Event::Silence { to: from });
                    self.deliver(id, to, Event::Request { to, from, request });
                }
                Output::Respond { to, response } => {
                    self.deliver(id, to.node, Event::Response { to, response });
                }
                Output::Committed { offset, voters } => {
                    let has = |voter: &&VoterNode| {
                        let node = &self.nodes[&voter.key.id];
                        // The disk that was replaced may have had it when the leader counted.
                        let is_static = voter.key.directory_id.is_none();
                        !voter.key.admits(&node.local.key)
                            || (is_static && self.replaced_disk == Some(voter.key.id))
                            || self.invariants.has_durably(&node.disk, offset)
                    };
                    let copies = voters.iter().filter(has).count();
                    check(copies > voters.len() / 2, "a majority has what is committed durably", || {
                        format!("{copies} of {} have {offset}", voters.len())
                    })?;
                }
                Output::VoterChanged => self.outcome.voter_changes += 1,
                Output::CheckLeader { to, epoch } => {
                    let to = NodeId(i32::from(to.port));
                    self.deliver(id, to, Event::Knock { to, from: id, epoch });
                }
                Output::Died { unanswered } => {
                    self.end_connections(id, unanswered);
                    self.restart_later(id);
                }
            }
        }
        self.note(id);
        self.wake_later(id);
        Ok(())
    }

    fn wake_later(&mut self, id: NodeId) {
        let node = &self.nodes[&id];
        let Some(replica) = &node.replica else { return };
        let deadline = replica.next_deadline().as_micros().div_ceil(1_000);
        let deadline = u64::try_from(deadline).unwrap_or(u64::MAX);
        let at = node.parked_until().map_or(deadline, |until| until.min(deadline)).max(self.now);
        if self.wakes.get(&id).is_none_or(|(known, _)| *known != at) && at < CONVERGED_AT * 2 {
            self.after(at - self.now, Event::Wake { node: id });
            self.wakes.insert(id, (at, self.last_event));
        }
    }

    fn after(&mut self, delay: u64, event: Event) {
        self.last_event += 1;
        self.events.insert((self.now + delay, self.last_event), event);
    }

    /// Sends a message through a network that may lose, repeat and reorder it.
    fn deliver(&mut self, from: NodeId, to: NodeId, event: Event) {
        let is_cut = self.cuts.get(&(from, to)).is_some_and(|until| *until > self.now);
        if is_cut || self.random.chance(self.loss_percent) {
            return;
        }
        let copies = 1 + u64::from(self.random.chance(self.repeat_percent));
        for _ in 0..copies {
            let is_slow = self.now < HEALED_AT && !self.is_calm && self.random.chance(2);
            let delay = 1 + self.random.below(if is_slow { 1_500 } else { 8 });
            self.after(delay, event.clone());
        }
    }

    fn write(&mut self) -> Result<(), Breach> {
        self.written += 1;
        let value = self.written;
        for id in self.leaders() {
            if self.nodes[&id].paused_until <= self.now {
                self.step(id, |node, step| node.write(step, value))?;
            }
        }
        let pause = 10 + self.random.below(200);
        self.after(pause, Event::Write);
        Ok(())
    }

    fn leaders(&self) -> Vec<NodeId> {
        let leads = |(id, node): (&NodeId, &Node)| (node.role() == Some(RoleName::Leader)).then_some(*id);
        self.nodes.iter().filter_map(leads).collect()
    }

    /// Whether everybody follows a leader, and the voters are as they should be: each has its endpoint in the log, and nodes
    /// that join automatically vote.
    fn is_converged(&self) -> bool {
        let [leader] = self.leaders()[..] else { return false };
        let Some(replica) = &self.nodes[&leader].replica else { return false };
        let records = replica.control_records();
        let is_current = |node: &Node| match records.voters().get(node.id()) {
            _ if !records.kraft_version().is_dynamic() => true,
            Some(voter) => voter.key == node.local.key && voter.endpoints == node.local.endpoints,
            None => !node.local.joins_automatically,
        };
        self.is_following() && self.nodes.values().all(is_current)
    }

    /// Whether one leader has committed a record of its epoch, and every replica knows it.
    fn is_following(&self) -> bool {
        let [leader] = self.leaders()[..] else { return false };
        let known =
            |id: &NodeId| self.nodes[id].replica.as_ref().and_then(|replica| replica.high_watermark());
        let Some(committed) = known(&leader) else { return false };
        let needed = committed.plus(-20);
        let epoch = |id: &NodeId| self.nodes[id].replica.as_ref().map(|replica| replica.election().epoch);
        self.nodes.keys().all(|id| known(id) >= Some(needed) && epoch(id) == epoch(&leader))
    }

    fn describe(&self) -> String {
        let describe = |(id, node): (&NodeId, &Node)| {
            let replica = node.replica.as_ref();
            let voters: Vec<NodeId> =
                replica.map(|it| it.control_records().voters().ids().collect()).unwrap_or_default();
            let election = replica.map(|it| it.election().clone());
            let end = node.disk.end();
            format!("{id}: {:?} {election:?} {end}, voters {voters:?}", node.role())
        };
        self.nodes.iter().map(describe).collect::<Vec<_>>().join("; ")
    }

    /// Adds the state of a node to the trace.
    fn note(&mut self, id: NodeId) {
        let node = &self.nodes[&id];
        let end = node.disk.end();
        let replica = node.replica.as_ref();
        let committed = replica.and_then(|it| it.high_watermark()).map_or(-1, |offset| offset.0);
        let epoch = replica.map_or(-1, |it| it.election().epoch.0);
        if self.is_told {
            println!("       {id} {:?} {epoch}, log {end}, committed {committed}", node.role());
        }
        let role = node.role().map_or(0, |role| role as u64 + 1);
        for number in [self.now, id.0 as u64, role, epoch as u64, end.offset.0 as u64, committed as u64] {
            self.outcome.trace = (self.outcome.trace ^ number).wrapping_mul(0x0100_0000_01b3).rotate_left(7);
        }
    }
}

fn endpoint(id: i32) -> Endpoint {
    Endpoint { host: "node".to_owned(), port: id as u16 }
}

fn replica(id: i32, voters: i32) -> LocalReplica {
    LocalReplica {
        key: ReplicaKey::new(NodeId(id), Uuid::from_halves(7, id as u64)),
        cluster_id: "c".to_owned(),
        endpoints: Endpoints::single("CONTROLLER", "node", id as u16),
        listener: "CONTROLLER".to_owned(),
        bootstrap_servers: (1..=voters).map(endpoint).collect(),
        joins_automatically: false,
        limits: Default::default(),
        timeouts: QuorumTimeouts::default(),
    }
}

fn spell(event: &Event) -> String {
    let text = match event {
        Event::Request { from, request, .. } => format!("from {}: {request:?}", from.node),
        Event::Response { response, .. } => format!("{response:?}"),
        other => format!("{other:?}"),
    };
    text.chars().take(600).collect()
}
