//! A coordinator that crashes, and clients that are killed and paused; one seed is one run.

use std::collections::{BTreeMap, BTreeSet};

use coordinator::Token;
use group_coordinator::{GroupReply, GroupRequest, GroupShard};
use io::Entropy;
use testkit::coordinator::FaultyCoordinator;
use types::LeaderEpoch;

use crate::groups::client::Client;
use crate::groups::invariants::{History, every_request_is_answered_at_most_once};
use crate::groups::scenario::SETTINGS;

/// The coordinator and its clients.
pub struct Fixture {
    pub coordinator: FaultyCoordinator<GroupShard>,
    pub dice: Entropy,
    pub clients: Vec<Client>,
    pub history: History,
    /// Requests whose client has gone away.
    pub gone: BTreeSet<Token>,
    /// Whether there are faults.
    pub has_faults: bool,
    /// The client of each request; `None` if it does not wait for the response.
    waiting: BTreeMap<Token, Option<usize>>,
    paused_until_ms: BTreeMap<usize, i64>,
}

impl Fixture {
    pub fn new(seed: u64, clients: Vec<Client>) -> Self {
        let mut fixture = Self {
            coordinator: FaultyCoordinator::new(Vec::new()),
            dice: Entropy::from_seed(seed),
            clients,
            history: History::default(),
            gone: BTreeSet::new(),
            has_faults: true,
            waiting: BTreeMap::new(),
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

    /// The duration of the run so far.
    pub fn now_ms(&self) -> i64 {
        self.coordinator.now_ms()
    }

    /// Advances the clock, with every timeout in between.
    pub fn pass(&mut self, ms: i64) {
        let end_ms = self.now_ms() + ms;
        while self.coordinator.advance(end_ms) {
            self.effects();
        }
        if !self.has_faults || self.dice.below(2) == 0 {
            self.commit();
        }
    }

    /// The high watermark reaches the end of the log.
    pub fn commit(&mut self) {
        self.coordinator.commit();
        self.effects();
    }

    /// A client sends its next request, unless it waits.
    pub fn act(&mut self, who: usize) {
        let is_paused = self.paused_until_ms.get(&who).is_some_and(|until_ms| *until_ms > self.now_ms());
        if is_paused || self.waiting.values().any(|waiting| *waiting == Some(who)) {
            return;
        }
        let commits = self.dice.below(2) == 0;
        let request = self.clients[who].request(commits);
        self.ask(Some(who), request);
    }

    fn ask(&mut self, who: Option<usize>, request: GroupRequest) {
        let token = self.coordinator.request(request);
        self.history.ask(token);
        self.waiting.insert(token, who);
        self.effects();
    }

    /// A client's connection breaks: it does not receive the response.
    fn hang_up(&mut self, who: usize) {
        let tokens: Vec<_> = self
            .waiting
            .iter()
            .filter(|(_, waiting)| **waiting == Some(who))
            .map(|(token, _)| *token)
            .collect();
        for token in tokens {
            self.waiting.remove(&token);
            self.gone.insert(token);
            self.coordinator.runtime.forget(token);
        }
    }

    /// A random event of clients and coordinators.
    pub fn fault(&mut self) {
        let who = self.dice.below(self.clients.len() as u64) as usize;
        match self.dice.below(6) {
            0 => {
                self.hang_up(who);
                self.clients[who].restart();
            }
            1 => {
                self.hang_up(who);
                if let Some(leave) = self.clients[who].leave() {
                    self.ask(None, leave);
                }
                self.clients[who].restart();
            }
            2 => {
                let until_ms = self.now_ms() + self.dice.below(40_000) as i64;
                self.paused_until_ms.insert(who, until_ms);
            }
            3 => {
                self.hang_up(who);
                self.clients[who].join_again();
            }
            4 => self.crash(),
            _ => self.clients[who]
                .join_again_if_free(self.waiting.values().any(|waiting| *waiting == Some(who))),
        }
    }

    /// The coordinator dies; uncommitted records may be lost, batch by batch.
    fn crash(&mut self) {
        self.coordinator.lose_uncommitted(&self.dice);
        self.coordinator.restart();
        for (token, who) in std::mem::take(&mut self.waiting) {
            // The connection breaks with the broker.
            self.gone.insert(token);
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
        self.coordinator.next_reply(faults, || GroupShard::new(SETTINGS))
    }

    fn deliver(&mut self, token: Token, reply: Option<GroupReply>) {
        every_request_is_answered_at_most_once(&mut self.history, token);
        let who = self.waiting.remove(&token).expect("who went away is not answered");
        match (who, reply) {
            (Some(who), Some(reply)) => self.clients[who].answered(reply, &mut self.history),
            (Some(who), None) => self.clients[who].unavailable(),
            (None, _) => {}
        }
    }
}
