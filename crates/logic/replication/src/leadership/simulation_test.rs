//! Three replicas, a controller, and everything between them that may be late or lost: what was acknowledged stays.
//!
//! Logs are lists of records with the epochs that they were written in. Followers truncate and copy as Kafka's do (KIP-101,
//! KIP-595); the controller takes proposals, fences nodes that end and elects leaders from the ISR. A disk forgets what was not
//! synced, if the power fails.

use std::time::Duration;

use types::{BrokerEpoch, LeaderEpoch, NodeId, Offset, PartitionIndex, TopicIdPartition, Uuid};

use super::*;
use crate::follower::{Followers, LocalLog, Next};
use crate::{LeaderEpochs, ReplicaDurability};

const NODES: usize = 3;
const LAG_MAX: Duration = Duration::from_secs(30);
const PARTITION: TopicIdPartition = TopicIdPartition { topic_id: Uuid::ZERO, partition: PartitionIndex(0) };

/// SplitMix64: small, and the same everywhere.
struct Random(u64);

impl Random {
    fn below(&mut self, bound: usize) -> usize {
        self.0 = self.0.wrapping_add(0x9E37_79B9_7F4A_7C15);
        let mut mixed = self.0;
        mixed = (mixed ^ (mixed >> 30)).wrapping_mul(0xBF58_476D_1CE4_E5B9);
        mixed = (mixed ^ (mixed >> 27)).wrapping_mul(0x94D0_49BB_1331_11EB);
        ((mixed ^ (mixed >> 31)) % bound as u64) as usize
    }
}

/// How replicas end, and which rule they follow.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Rules {
    /// Written records count. One replica at a time loses some or all of them, while others in sync have them.
    PageCache,
    /// Synced records count. The power fails for one replica or for all at once.
    Synced,
    /// A mistake: written records count, and the power fails for all replicas at once.
    PageCacheDespitePowerCuts,
    /// A mistake: a leader that has started again appends in its old epoch.
    SyncedInOldEpochs,
}

impl Rules {
    fn durability(self) -> ReplicaDurability {
        match self {
            Self::PageCache | Self::PageCacheDespitePowerCuts => ReplicaDurability::PageCache,
            Self::Synced | Self::SyncedInOldEpochs => ReplicaDurability::Synced,
        }
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct Record {
    epoch: i32,
    /// No other record has it.
    number: usize,
}

/// A replica: what is on its disk, and what it knows.
struct Replica {
    log: Vec<Record>,
    /// So many records survive a power cut.
    synced: usize,
    high_watermark: usize,
    leadership: Leadership,
    broker_epoch: i64,
    /// The oldest metadata that it may receive: a broker uses no metadata from before its registration.
    registered_at: usize,
}

/// The controller's answer to a proposal, on its way.
struct Answer {
    to: usize,
    proposal: IsrProposal,
    answer: IsrAnswer,
}

struct Cluster {
    rules: Rules,
    random: Random,
    now: Duration,
    replicas: Vec<Replica>,
    /// Every state of the partition that the controller committed, in order.
    history: Vec<LeadershipChange>,
    /// For each node: the epoch of its registration, and whether it is fenced.
    brokers: Vec<(i64, bool)>,
    answers: Vec<Answer>,
    records: usize,
    /// What any leader ever had below its high watermark.
    acknowledged: Vec<Record>,
    /// The first acknowledged record that a leader lacks.
    lost: Option<usize>,
    min_insync_replicas: usize,
}

fn node(index: usize) -> NodeId {
    NodeId(index as i32 + 1)
}

fn index(node: NodeId) -> usize {
    node.0 as usize - 1
}

fn epochs(log: &[Record]) -> LeaderEpochs {
    let entries = log.iter().enumerate().map(|(at, record)| (LeaderEpoch(record.epoch), Offset(at as i64)));
    LeaderEpochs::from_entries(entries)
}

impl Replica {
    fn end(&self) -> Offset {
        Offset(self.log.len() as i64)
    }

    fn replicated_end(&self, rules: Rules) -> Offset {
        rules.durability().replicated_end(Offset(self.synced as i64), self.end())
    }

    fn truncate(&mut self, length: usize) {
        self.log.truncate(length);
        self.synced = self.synced.min(length);
        self.high_watermark = self.high_watermark.min(length);
    }
}

impl Cluster {
    fn new(seed: u64, rules: Rules) -> Self {
        let mut random = Random(seed);
        let replica = |index: usize| Replica {
            log: Vec::new(),
            synced: 0,
            high_watermark: 0,
            leadership: Leadership::new(node(index)),
            broker_epoch: 1,
            registered_at: 0,
        };
        let all: Vec<NodeId> = (0..NODES).map(node).collect();
        let first = LeadershipChange {
            leader: node(0),
            leader_epoch: LeaderEpoch(0),
            partition_epoch: 0,
            replicas: all.clone(),
            isr: all,
            adding: 0,
            has_departures: false,
        };
        Self {
            rules,
            min_insync_replicas: 1 + random.below(2),
            random,
            now: Duration::from_secs(1),
            replicas: (0..NODES).map(replica).collect(),
            history: vec![first],
            brokers: vec![(1, false); NODES],
            answers: Vec::new(),
            records: 0,
            acknowledged: Vec::new(),
            lost: None,
        }
    }

    fn committed(&self) -> LeadershipChange {
        self.history.last().expect("there is a first state").clone()
    }

    fn commit(&mut self, isr: Vec<NodeId>, leader: NodeId) {
        let last = self.committed();
        let is_new_leader = leader != last.leader;
        self.history.push(LeadershipChange {
            leader,
            leader_epoch: LeaderEpoch(last.leader_epoch.0 + i32::from(is_new_leader)),
            partition_epoch: last.partition_epoch + 1,
            isr,
            ..last
        });
    }

    /// Calls `event` with the replica, the offsets of its log, and its conditions; then moves its high watermark.
    fn on<T>(
        &mut self,
        at: usize,
        event: impl FnOnce(&mut Leadership, &LeaderLog, &Conditions<'_>) -> T,
    ) -> T {
        let newest = self.committed().leader_epoch;
        let replica = &mut self.replicas[at];
        let brokers = |id: NodeId| match self.brokers[index(id)] {
            (_, true) => BrokerState::Fenced,
            (epoch, false) => BrokerState::Active(BrokerEpoch(epoch)),
        };
        let (now, min_insync_replicas) = (self.now, self.min_insync_replicas);
        let conditions = Conditions { now, lag_max: LAG_MAX, min_insync_replicas, brokers: &brokers };
        let log = LeaderLog {
            log_start: Offset(0),
            high_watermark: Offset(replica.high_watermark as i64),
            replicated_end: replica.replicated_end(self.rules),
            log_end: replica.end(),
        };
        let known_epoch = replica.leadership.leader_epoch();
        let result = event(&mut replica.leadership, &log, &conditions);
        let leadership = &replica.leadership;
        let reached = leadership.high_watermark(&log, || conditions).map(|reached| reached.0 as usize);
        // A leader that has not heard of its successors may lack what they acknowledged.
        let is_elected = leadership.leads()
            && leadership.leader_epoch() == newest
            && leadership.leader_epoch() != known_epoch;
        let has_all_below = if is_elected { Some(self.acknowledged.len()) } else { reached };
        if let Some(end) = has_all_below {
            let known = end.min(self.acknowledged.len());
            let is_lost = |at: &usize| replica.log.get(*at) != Some(&self.acknowledged[*at]);
            self.lost = self.lost.or((0..known).find(is_lost));
        }
        if let Some(reached) = reached {
            replica.high_watermark = reached;
            self.acknowledged
                .extend(replica.log[..reached].get(self.acknowledged.len()..).unwrap_or_default());
        }
        result
    }

    fn step(&mut self) {
        let at = self.random.below(NODES);
        match self.random.below(20) {
            0..=2 => self.produce(at),
            3..=8 => self.fetch(at),
            9 | 10 => self.learn(at),
            11 => self.decide(at),
            12 => self.answer(),
            13 => {
                self.now += Duration::from_secs(self.random.below(20) as u64);
                self.on(at, |leadership, log, conditions| leadership.propose_shrink(log, conditions));
            }
            14 if self.rules != Rules::PageCache && self.random.below(4) == 0 => self.cut_power(),
            14 => self.crash(at),
            15 | 16 => self.register(at),
            _ => self.sync(at),
        }
    }

    fn produce(&mut self, at: usize) {
        if self.replicas[at].leadership.leads() {
            let epoch = self.replicas[at].leadership.leader_epoch().0;
            self.records += 1;
            self.replicas[at].log.push(Record { epoch, number: self.records });
            self.on(at, |_, _, _| ());
        }
    }

    fn sync(&mut self, at: usize) {
        self.replicas[at].synced = self.replicas[at].log.len();
        self.on(at, |_, _, _| ());
    }

    /// From where a follower fetches; `None` if it does not.
    fn fetch_offset(&self, at: usize) -> Option<usize> {
        let replica = &self.replicas[at];
        let log = LocalLog {
            log_start: Offset(0),
            replicated_end: replica.replicated_end(self.rules),
            log_end: replica.end(),
            high_watermark: Offset(replica.high_watermark as i64),
            last_epoch: replica.log.last().map(|record| LeaderEpoch(record.epoch)),
        };
        let mut following = Followers::default();
        following.follow(PARTITION, replica.leadership.leader_epoch(), log);
        match following.next(self.now) {
            Next::Fetch(plan) => Some(plan.partitions[0].1.fetch_offset.0 as usize),
            _ => None,
        }
    }

    /// A follower fetches from the node that it considers the leader: it truncates if its log diverges, else it copies some
    /// records.
    fn fetch(&mut self, at: usize) {
        let known = &self.replicas[at].leadership;
        let (leader, leader_epoch) = (known.leader(), known.leader_epoch());
        if leader == NodeId::NONE || known.leads() {
            return;
        }
        let leading = &self.replicas[index(leader)];
        if !leading.leadership.leads() || leading.leadership.leader_epoch() != leader_epoch {
            return;
        }
        let Some(fetch_offset) = self.fetch_offset(at) else { return };
        if let Some(last) = self.replicas[at].log.last() {
            let mut known = epochs(&leading.log);
            known.assign(leader_epoch, leading.leadership.epoch_start_offset());
            let end = known.end_of(LeaderEpoch(last.epoch), Offset(leading.log.len() as i64));
            let end = end.expect("a follower knows no epoch that its leader has not heard of");
            let end_offset = end.end_offset.0 as usize;
            if end.epoch.0 < last.epoch || end_offset < fetch_offset {
                let own = epochs(&self.replicas[at].log).end_of(end.epoch, Offset(fetch_offset as i64));
                let own_end = own.map_or(end_offset, |own| own.end_offset.0 as usize);
                return self.replicas[at].truncate(end_offset.min(own_end));
            }
        }
        let copied = leading.log.get(fetch_offset..).unwrap_or_default();
        let copied = copied[..self.random.below(copied.len() + 1)].to_vec();
        let high_watermark = leading.high_watermark;
        let fetch = FollowerFetch {
            follower: node(at),
            broker_epoch: Some(BrokerEpoch(self.replicas[at].broker_epoch)),
            leader_epoch,
            fetch_offset: Offset(fetch_offset as i64),
            log_start: Offset(0),
            leader_end: Offset(leading.log.len() as i64),
            gets_records: !copied.is_empty(),
        };
        let noted = self.on(index(leader), |it, log, conditions| {
            it.follower_fetched(&fetch, (conditions.brokers)(fetch.follower), conditions.now, || *log)
        });
        // The response may be lost.
        if noted.is_ok() && self.random.below(8) > 0 {
            let follower = &mut self.replicas[at];
            follower.log.extend(copied);
            follower.high_watermark = follower.high_watermark.max(high_watermark.min(follower.log.len()));
        }
    }

    /// A node receives the newest metadata, or an older image.
    fn learn(&mut self, at: usize) {
        if self.brokers[at].1 || !self.is_up(at) {
            return;
        }
        let newest = self.history.len() - 1;
        let heard = newest.saturating_sub(self.random.below(3)).max(self.replicas[at].registered_at);
        let change = self.history[heard].clone();
        let (end, now) = (self.replicas[at].end(), self.now);
        self.on(at, |leadership, _, _| leadership.apply(change, end, now));
    }

    /// The controller decides on a proposal; the node may have sent it before, and the answer may be lost.
    fn decide(&mut self, at: usize) {
        let Some(proposal) = self.replicas[at].leadership.proposal().cloned() else { return };
        let last = self.committed();
        let is_outdated = proposal.leader_epoch != last.leader_epoch
            || proposal.partition_epoch != last.partition_epoch
            || self.replicas[at].broker_epoch != self.brokers[at].0;
        let is_eligible = |member: &InSyncReplica| {
            let (epoch, is_fenced) = self.brokers[index(member.id)];
            !is_fenced && member.broker_epoch.is_none_or(|told| told.0 == epoch)
        };
        let answer = match () {
            () if is_outdated => IsrAnswer::Outdated,
            () if !proposal.isr.iter().all(is_eligible) => IsrAnswer::Refused,
            () => {
                self.commit(proposal.isr.iter().map(|member| member.id).collect(), last.leader);
                let LeadershipChange { leader_epoch, partition_epoch, isr, .. } = self.committed();
                IsrAnswer::Altered { leader_epoch, partition_epoch, isr }
            }
        };
        if self.random.below(4) > 0 {
            self.answers.push(Answer { to: at, proposal, answer });
        }
    }

    fn answer(&mut self) {
        if !self.answers.is_empty() {
            let taken = self.random.below(self.answers.len());
            let Answer { to, proposal, answer } = self.answers.swap_remove(taken);
            self.on(to, |leadership, _, _| leadership.isr_answered(&proposal, answer));
        }
    }

    fn is_up(&self, at: usize) -> bool {
        self.replicas[at].broker_epoch >= 0
    }

    /// A node ends, and the controller notices.
    fn crash(&mut self, at: usize) {
        let is_alone = self.committed().isr == [node(at)];
        self.leave(at);
        self.brokers[at].1 = true;
        let written = self.replicas[at].log.len();
        let left = match self.rules {
            // Without a power cut of all, a replica may lose whatever others in sync have.
            Rules::PageCache | Rules::PageCacheDespitePowerCuts if is_alone => written,
            Rules::PageCache | Rules::PageCacheDespitePowerCuts => self.random.below(written + 1),
            Rules::Synced | Rules::SyncedInOldEpochs => self.left_by_power_cut(at),
        };
        self.end(at, left);
    }

    /// The power fails for all nodes at once. The controller may notice that some of them are gone before they are back.
    fn cut_power(&mut self) {
        for at in 0..NODES {
            let left = self.left_by_power_cut(at);
            self.end(at, left);
        }
        for at in (0..NODES).filter(|at| !self.brokers[*at].1).collect::<Vec<_>>() {
            if self.random.below(2) == 0 {
                self.leave(at);
                self.brokers[at].1 = true;
            }
        }
    }

    fn left_by_power_cut(&mut self, at: usize) -> usize {
        let Replica { log, synced, .. } = &self.replicas[at];
        let (synced, unsynced) = (*synced, log.len() - synced);
        synced + self.random.below(unsynced + 1)
    }

    /// The process ends, and its disk has so many records.
    fn end(&mut self, at: usize, left: usize) {
        self.answers.retain(|answer| answer.to != at);
        let replica = &mut self.replicas[at];
        replica.truncate(left);
        replica.leadership = Leadership::new(node(at));
        // It fetches nothing before it is registered again.
        replica.broker_epoch = -1;
    }

    /// The controller takes a node that has ended out of the ISR, and its leadership away. The last one stays in the ISR.
    fn leave(&mut self, at: usize) {
        let last = self.committed();
        let others: Vec<NodeId> = last.isr.iter().copied().filter(|id| *id != node(at)).collect();
        let leader = match () {
            () if last.leader != node(at) => last.leader,
            () if others.is_empty() => NodeId::NONE,
            () => others[self.random.below(others.len())],
        };
        let isr = if others.is_empty() { last.isr.clone() } else { others };
        if (&isr, leader) != (&last.isr, last.leader) {
            self.commit(isr, leader);
        }
    }

    fn register(&mut self, at: usize) {
        if self.is_up(at) {
            return;
        }
        if !self.brokers[at].1 && self.rules != Rules::SyncedInOldEpochs {
            self.leave(at);
        }
        let epoch = self.brokers[at].0 + 1;
        self.brokers[at] = (epoch, false);
        self.replicas[at].broker_epoch = epoch;
        let last = self.committed();
        if last.leader == NodeId::NONE && last.isr.contains(&node(at)) {
            self.commit(last.isr, node(at));
        }
        let (end, now) = (self.replicas[at].end(), self.now);
        self.replicas[at].registered_at = self.history.len() - 1;
        let newest = self.committed();
        self.on(at, |leadership, _, _| leadership.apply(newest, end, now));
    }
}

/// The number of acknowledged records.
///
/// # Errors
/// The first of them that a leader lacks.
fn run(seed: u64, rules: Rules) -> Result<u64, String> {
    let mut cluster = Cluster::new(seed, rules);
    for step in 0..800 {
        cluster.step();
        if let Some(at) = cluster.lost {
            return Err(format!("in step {step}, a leader lacks the acknowledged record {at}"));
        }
    }
    Ok(cluster.acknowledged.len() as u64)
}

fn check(rules: Rules) {
    let acknowledged =
        testkit::seeds::sum(2_000, |seed| run(seed, rules).unwrap_or_else(|lost| panic!("{lost}")));
    assert!(acknowledged > 0, "the runs acknowledge something");
}

#[test]
fn what_was_acknowledged_survives_any_crash_and_any_delay() {
    check(Rules::PageCache);
}

#[test]
fn what_was_acknowledged_survives_a_power_cut_of_all_replicas() {
    check(Rules::Synced);
}

#[test]
fn the_simulation_notices_what_a_mistake_loses() {
    for mistake in [Rules::PageCacheDespitePowerCuts, Rules::SyncedInOldEpochs] {
        let noticed = (0..500).filter(|seed| run(*seed, mistake).is_err()).count();
        assert!(noticed > 0, "{mistake:?}");
    }
}
