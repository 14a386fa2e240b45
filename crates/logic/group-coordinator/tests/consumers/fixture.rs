//! A coordinator that crashes, jobs that are slow or lost, and clients that are killed and paused; one seed is one run.

use std::collections::{BTreeMap, BTreeSet};

use coordinator::Token;
use group_coordinator::consumer::{AssignmentJob, ConsumerHeartbeatReply, ConsumerSettings, ResolveTopics};
use group_coordinator::topic_pattern::matching_topics;
use group_coordinator::{GroupReply, GroupRequest, GroupSettings, GroupShard};
use io::Entropy;
use testkit::coordinator::FaultyCoordinator;
use types::LeaderEpoch;

use crate::consumers::client::{Asked, Client};
use crate::consumers::invariants::{History, a_request_is_answered_once, member_epochs_never_regress};
use crate::groups::cluster::Topics;

const SETTINGS: GroupSettings = GroupSettings {
    session_timeout_ms_min: 6_000,
    session_timeout_ms_max: 1_800_000,
    initial_rebalance_delay_ms: 100,
    members_max: i32::MAX as usize,
    offset_metadata_bytes_max: 4_096,
    offsets_retention_ms: 7 * 24 * 60 * 60 * 1_000,
    offsets_retention_check_interval_ms: 600_000,
    consumer: ConsumerSettings::DEFAULT,
};

/// The coordinator and its clients.
pub struct Fixture {
    pub coordinator: FaultyCoordinator<GroupShard>,
    pub dice: Entropy,
    pub clients: Vec<Client>,
    pub cluster: Topics,
    pub history: History,
    /// Whether there are faults.
    pub has_faults: bool,
    answered: BTreeSet<Token>,
    /// The sender and kind of each request; no sender if the client does not wait for the response.
    waiting: BTreeMap<Token, (Option<usize>, Asked)>,
    /// Jobs, their end, and the requests that wait for them.
    jobs: Vec<(i64, Box<AssignmentJob>, Option<usize>, Asked)>,
    /// Pattern jobs, and their end.
    patterns: Vec<(i64, ResolveTopics)>,
    paused_until_ms: BTreeMap<usize, i64>,
}

impl Fixture {
    pub fn new(seed: u64, clients: Vec<Client>) -> Self {
        let mut cluster = Topics::default();
        cluster.settings.session_timeout_ms = 20_000;
        let _ = cluster.change([("t", Some(4))].into_iter());
        let mut fixture = Self {
            coordinator: FaultyCoordinator::new(Vec::new()),
            dice: Entropy::from_seed(seed),
            clients,
            cluster,
            history: History::default(),
            has_faults: true,
            answered: BTreeSet::new(),
            waiting: BTreeMap::new(),
            jobs: Vec::new(),
            patterns: Vec::new(),
            paused_until_ms: BTreeMap::new(),
        };
        fixture.coordinator.runtime.lead(LeaderEpoch(0));
        fixture.effects();
        fixture
    }

    /// The clients of each group.
    pub fn groups(&self) -> BTreeMap<&str, Vec<&Client>> {
        let mut groups = BTreeMap::<_, Vec<_>>::new();
        for client in &self.clients {
            groups.entry(&*client.group).or_default().push(client);
        }
        groups
    }

    pub fn now_ms(&self) -> i64 {
        self.coordinator.now_ms()
    }

    /// Advances the clock, with every timeout in between.
    pub fn pass(&mut self, ms: i64) {
        let end_ms = self.now_ms() + ms;
        while self.coordinator.advance(end_ms) {
            self.effects();
        }
        self.work();
        if !self.has_faults || self.dice.below(2) == 0 {
            self.commit();
        }
    }

    /// Delivers the results of finished jobs.
    fn work(&mut self) {
        let now_ms = self.now_ms();
        let (done, rest) = std::mem::take(&mut self.patterns).into_iter().partition(|job| job.0 <= now_ms);
        self.patterns = rest;
        let done: Vec<(i64, ResolveTopics)> = done;
        for (_, job) in done {
            let found = matching_topics(&job.regexes, job.cluster.topic_names());
            self.ask(None, Asked::Leave, GroupRequest::TopicsResolved(job.resolved(found)));
        }
        let (done, rest) = std::mem::take(&mut self.jobs).into_iter().partition(|job| job.0 <= now_ms);
        self.jobs = rest;
        let done: Vec<(i64, Box<AssignmentJob>, Option<usize>, Asked)> = done;
        for (_, job, who, asked) in done {
            self.ask(who, asked, GroupRequest::Assigned(Box::new(job.run())));
        }
    }

    /// The high watermark reaches the end of the log.
    pub fn commit(&mut self) {
        self.coordinator.commit();
        self.effects();
    }

    fn is_waiting(&self, who: usize) -> bool {
        self.waiting.values().any(|(waiting, _)| *waiting == Some(who))
            || self.jobs.iter().any(|job| job.2 == Some(who))
    }

    /// A client sends its next request, unless it waits.
    pub fn act(&mut self, who: usize) {
        let is_paused = self.paused_until_ms.get(&who).is_some_and(|until_ms| *until_ms > self.now_ms());
        if is_paused || self.is_waiting(who) {
            return;
        }
        let dice = self.dice.below(6);
        let (asked, request) = self.clients[who].request(dice, &self.cluster);
        self.ask(Some(who), asked, request);
    }

    fn ask(&mut self, who: Option<usize>, asked: Asked, request: GroupRequest) {
        let token = self.coordinator.request(request);
        self.waiting.insert(token, (who, asked));
        self.effects();
    }

    /// A client's connection breaks: it does not receive the response.
    fn hang_up(&mut self, who: usize) {
        let is_its = |waiting: &(Option<usize>, Asked)| waiting.0 == Some(who);
        let tokens: Vec<_> =
            self.waiting.iter().filter(|(_, waiting)| is_its(waiting)).map(|(token, _)| *token).collect();
        for token in tokens {
            self.waiting.remove(&token);
            self.coordinator.runtime.forget(token);
        }
        for job in &mut self.jobs {
            if job.2 == Some(who) {
                job.2 = None;
            }
        }
    }

    /// A random event of clients, coordinators and topics.
    pub fn fault(&mut self) {
        let who = self.dice.below(self.clients.len() as u64) as usize;
        match self.dice.below(10) {
            0 => {
                self.hang_up(who);
                self.clients[who].restart();
            }
            1 | 2 => {
                self.hang_up(who);
                let is_for_good = self.dice.below(2) == 0;
                if let Some(leave) = self.clients[who].leave(is_for_good) {
                    self.ask(None, Asked::Leave, leave);
                }
                self.clients[who].restart();
            }
            3 => {
                let until_ms = self.now_ms() + self.dice.below(40_000) as i64;
                self.paused_until_ms.insert(who, until_ms);
            }
            4 => {
                self.hang_up(who);
                self.clients[who].unavailable();
            }
            5 => self.crash(),
            6 => {
                self.patterns.clear();
                let lost = self.dice.below(self.jobs.len() as u64 + 1) as usize;
                if lost < self.jobs.len() {
                    let (.., who, _) = self.jobs.remove(lost);
                    if let Some(who) = who {
                        self.clients[who].unavailable();
                    }
                }
            }
            7 => {
                let names: &[&str] = [&["t"][..], &["t", "u"], &["u"]][self.dice.below(3) as usize];
                self.clients[who].has_pattern = self.dice.below(3) == 0;
                self.clients[who].subscribe(names);
            }
            8 => {
                self.hang_up(who);
                self.clients[who].is_classic =
                    !self.clients[who].is_classic && self.clients[who].instance.is_none();
                self.clients[who].restart();
            }
            _ => {
                let change = match self.dice.below(4) {
                    0 => ("u", None),
                    1 => ("u", Some(1 + self.dice.below(4) as i32)),
                    2 => ("t", Some(4 + self.dice.below(3) as i32)),
                    _ => ("v", Some(1)),
                };
                let changed = self.cluster.change([change].into_iter());
                if !self.coordinator.runtime.is_loading() {
                    self.ask(None, Asked::Leave, changed);
                }
            }
        }
    }

    /// The coordinator dies; uncommitted records may be lost, batch by batch.
    fn crash(&mut self) {
        self.coordinator.lose_uncommitted(&self.dice);
        self.coordinator.restart();
        for (_, (who, _)) in std::mem::take(&mut self.waiting) {
            // The connection breaks with the broker.
            if let Some(who) = who {
                self.clients[who].unavailable();
            }
        }
        self.coordinator.runtime.lead(LeaderEpoch(0));
        self.effects();
    }

    fn effects(&mut self) {
        while let Some((token, reply)) = self.next_reply() {
            self.deliver(token, reply);
        }
    }

    fn next_reply(&mut self) -> Option<(Token, Option<GroupReply>)> {
        let faults = self.has_faults.then_some(&self.dice);
        let new_shard = || GroupShard::with_cluster(SETTINGS, self.cluster.view());
        self.coordinator.next_reply(faults, new_shard)
    }

    /// A shard that was loaded from the log.
    pub fn replayed(&self) -> GroupShard {
        self.coordinator.replayed(GroupShard::with_cluster(SETTINGS, self.cluster.view()))
    }

    fn deliver(&mut self, token: Token, reply: Option<GroupReply>) {
        a_request_is_answered_once(&mut self.answered, token);
        let (who, asked) = self.waiting.remove(&token).expect("who went away is not answered");
        match reply {
            Some(GroupReply::Assign(job)) => {
                let takes_ms = if self.has_faults { self.dice.below(3_000) as i64 } else { 0 };
                self.jobs.push((self.now_ms() + takes_ms, job, who, asked));
            }
            Some(mut reply) => {
                if let GroupReply::ConsumerHeartbeat(ConsumerHeartbeatReply { resolve, .. }) = &mut reply
                    && let Some(job) = resolve.take()
                {
                    let takes_ms = if self.has_faults { self.dice.below(3_000) as i64 } else { 0 };
                    self.patterns.push((self.now_ms() + takes_ms, job));
                }
                let Some(who) = who else { return };
                self.clients[who].answered(&asked, reply, &self.cluster);
                member_epochs_never_regress(&mut self.history, &self.clients[who], &asked);
            }
            None => {
                if let Some(who) = who {
                    self.clients[who].unavailable();
                }
            }
        }
    }
}
