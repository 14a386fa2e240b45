//! A coordinator that crashes, the driver that writes markers, and producers; one seed is one run.

use std::collections::BTreeMap;

use coordinator::{CoordinatorRecord, Shard, Token, Written};
use io::Entropy;
use protocol::records::transaction_log_value::TransactionLogValue;
use testkit::coordinator::{FaultyCoordinator, at};
use transaction_coordinator::{
    AbortTimedOut, Due, DueMarkers, MarkersWritten, TimedOut, Transaction, TransactionError,
    TransactionReply, TransactionRequest, TransactionShard,
};
use types::{LeaderEpoch, Offset, ProducerEpoch, ProducerId, TopicPartition, TransactionVersion};

use crate::transactions::client::Client;
use crate::transactions::history::History;
use crate::transactions::scenario::{SETTINGS, log_record};

/// The caller that waits for a response.
#[derive(Clone, Debug)]
enum Caller {
    Client(usize),
    /// The driver waits for work.
    Due,
    /// The driver ends a transaction.
    Abort(TimedOut),
    /// No caller any more.
    Nobody,
}

/// Markers that the driver is writing.
struct Task {
    markers: DueMarkers,
    /// The partitions with a written but unreported marker.
    written: Vec<TopicPartition>,
    unwritten: Vec<TopicPartition>,
}

/// The coordinator, its driver and the producers.
pub struct Fixture {
    coordinator: FaultyCoordinator<TransactionShard>,
    pub dice: Entropy,
    pub clients: Vec<Client>,
    pub history: History,
    /// Whether there are faults.
    pub has_faults: bool,
    version: TransactionVersion,
    next_producer_id: i64,
    leader_epoch: i32,
    waiting: BTreeMap<Token, Caller>,
    /// The driver's tasks, and whether it has lost its work.
    tasks: Vec<Task>,
    is_anew: bool,
    /// Delayed requests.
    past: Vec<TransactionRequest>,
}

impl Fixture {
    pub fn new(seed: u64, version: TransactionVersion, clients: Vec<Client>) -> Self {
        let dice = Entropy::from_seed(seed);
        let log = if dice.below(4) == 0 { vec![almost_exhausted(version)] } else { Vec::new() };
        let mut fixture = Self {
            coordinator: FaultyCoordinator::new(log),
            dice,
            clients,
            history: History::default(),
            has_faults: true,
            version,
            next_producer_id: 1_000,
            leader_epoch: 0,
            waiting: BTreeMap::new(),
            tasks: Vec::new(),
            is_anew: true,
            past: Vec::new(),
        };
        fixture.commit();
        fixture.coordinator.runtime.lead(LeaderEpoch(0));
        fixture.effects();
        fixture
    }

    pub fn now_ms(&self) -> i64 {
        self.coordinator.now_ms()
    }

    /// Whether there is no transaction and no work.
    pub fn is_at_rest(&self) -> bool {
        self.coordinator.committed() == self.coordinator.log().len()
            && self.history.is_idle()
            && self.clients.iter().all(Client::is_closed)
    }

    /// Advances the clock, with every timeout in between.
    pub fn pass(&mut self, ms: i64) {
        let end_ms = self.now_ms() + ms;
        while self.coordinator.advance(end_ms) {
            self.effects();
        }
        if !self.has_faults || self.dice.below(3) > 0 {
            self.commit();
        }
    }

    /// Advances the high watermark: the history sees committed records before the replies are sent.
    fn commit(&mut self) {
        for offset in self.coordinator.committed()..self.coordinator.log().len() {
            let mut one = TransactionShard::new(SETTINGS);
            let written = Written { offset: Offset(offset as i64), transaction: None };
            one.replay(written, &self.coordinator.log()[offset]).expect("what was written can be read");
            let (id, transaction) = one.transactions().next().expect("nothing expires here");
            self.history.record(id, transaction.clone());
        }
        self.coordinator.commit();
        self.effects();
    }

    fn ask(&mut self, caller: Caller, request: TransactionRequest) {
        let token = self.coordinator.request(request);
        self.waiting.insert(token, caller);
        self.effects();
    }

    /// A client sends its next request, unless it waits.
    pub fn act(&mut self, who: usize) {
        if self.waiting.values().any(|caller| matches!(caller, Caller::Client(it) if *it == who)) {
            return;
        }
        let Some(request) =
            self.clients[who].request(&self.dice, &mut self.next_producer_id, &mut self.history)
        else {
            return;
        };
        // Only at V2 the epoch distinguishes the requests of one transaction from those of the next.
        if self.version.bumps_epochs() && self.has_faults {
            self.past.push(request.clone());
        }
        self.ask(Caller::Client(who), request);
    }

    /// The driver does a part of its work.
    pub fn drive(&mut self) {
        if !self.waiting.values().any(|caller| matches!(caller, Caller::Due)) {
            let is_anew = std::mem::take(&mut self.is_anew);
            self.ask(Caller::Due, TransactionRequest::AwaitDue { is_anew });
        }
        if self.tasks.is_empty() {
            return;
        }
        let at = self.dice.below(self.tasks.len() as u64) as usize;
        let task = &mut self.tasks[at];
        if let Some(partition) = task.unwritten.pop() {
            self.history.marker(&task.markers, &partition);
            task.written.push(partition);
        }
        if self.has_faults && self.dice.below(3) == 0 {
            return;
        }
        let partitions = std::mem::take(&mut task.written);
        let markers = &task.markers;
        let request = TransactionRequest::MarkersWritten(MarkersWritten {
            transactional_id: markers.transactional_id.clone(),
            handed_out: markers.handed_out,
            partitions,
            server_version: self.version,
        });
        if task.unwritten.is_empty() {
            self.tasks.remove(at);
        }
        self.ask(Caller::Nobody, request.clone());
        if self.has_faults && self.dice.below(4) == 0 {
            self.ask(Caller::Nobody, request);
        }
    }

    fn due(&mut self, due: Due) {
        if due.is_anew {
            self.tasks.clear();
        }
        for markers in due.markers {
            assert!(
                self.tasks.iter().all(|task| task.markers.transactional_id != markers.transactional_id),
                "nothing is handed out twice"
            );
            let unwritten = markers.partitions.clone();
            self.tasks.push(Task { markers, written: Vec::new(), unwritten });
        }
        for timed_out in due.timed_out {
            self.abort(timed_out, None);
        }
    }

    fn abort(&mut self, timed_out: TimedOut, fresh_producer_id: Option<ProducerId>) {
        let request = TransactionRequest::AbortTimedOut(AbortTimedOut {
            transactional_id: timed_out.transactional_id.clone(),
            producer: timed_out.producer,
            fresh_producer_id,
            server_version: self.version,
        });
        self.ask(Caller::Abort(timed_out), request);
    }

    /// A random event of clients, drivers and coordinators.
    pub fn fault(&mut self) {
        let who = self.dice.below(self.clients.len() as u64) as usize;
        match self.dice.below(6) {
            0 => {
                self.hang_up(who);
                self.clients[who].restart();
            }
            1 => self.hang_up(who),
            2 if !self.past.is_empty() => {
                let at = self.dice.below(self.past.len() as u64) as usize;
                let late = self.past[at].clone();
                self.ask(Caller::Nobody, late);
            }
            3 => {
                // The driver dies.
                self.forget(|caller| matches!(caller, Caller::Due | Caller::Abort(_)));
                self.tasks.clear();
                self.is_anew = true;
            }
            4 => self.crash(),
            _ => {}
        }
    }

    /// A client does not receive the response.
    fn hang_up(&mut self, who: usize) {
        self.forget(|caller| matches!(caller, Caller::Client(it) if *it == who));
    }

    fn forget(&mut self, whose: impl Fn(&Caller) -> bool) {
        let tokens: Vec<Token> =
            self.waiting.iter().filter(|(_, caller)| whose(caller)).map(|(token, _)| *token).collect();
        for token in tokens {
            self.waiting.remove(&token);
            self.coordinator.runtime.forget(token);
        }
    }

    /// The coordinator dies, or another broker is leader for a moment; uncommitted records may be lost, batch by batch.
    fn crash(&mut self) {
        self.coordinator.lose_uncommitted(&self.dice);
        self.leader_epoch += 1;
        if self.dice.below(2) == 0 {
            self.coordinator.restart();
            for (_, caller) in std::mem::take(&mut self.waiting) {
                self.unavailable(caller);
            }
        } else {
            self.coordinator.runtime.unload();
        }
        self.coordinator.runtime.lead(LeaderEpoch(self.leader_epoch));
        self.effects();
    }

    fn effects(&mut self) {
        while let Some((token, reply)) = self.next_reply() {
            let caller = self.waiting.remove(&token).expect("who went away is not answered");
            match reply {
                Some(reply) => self.deliver(caller, reply),
                None => self.unavailable(caller),
            }
        }
    }

    fn next_reply(&mut self) -> Option<(Token, Option<TransactionReply>)> {
        let faults = self.has_faults.then_some(&self.dice);
        self.coordinator.next_reply(faults, || TransactionShard::new(SETTINGS))
    }

    fn deliver(&mut self, caller: Caller, reply: TransactionReply) {
        match (caller, reply) {
            (Caller::Client(who), reply) => self.clients[who].answered(&reply, &mut self.history),
            (Caller::Due, TransactionReply::AwaitDue(due)) => self.due(due),
            (
                Caller::Abort(timed_out),
                TransactionReply::AbortTimedOut(Err(TransactionError::NeedsProducerId)),
            ) => {
                self.next_producer_id += 1;
                self.abort(timed_out, Some(ProducerId(self.next_producer_id)));
            }
            (Caller::Abort(_), reply) => assert_eq!(reply, TransactionReply::AbortTimedOut(Ok(()))),
            (Caller::Nobody, _) => {}
            other => panic!("{other:?}"),
        }
    }

    fn unavailable(&mut self, caller: Caller) {
        // A client retries by itself.
        self.is_anew |= matches!(caller, Caller::Due);
    }

    /// Checks that replaying the log gives the same shard.
    pub fn check_log(&self) {
        let Some(shard) = self.coordinator.runtime.shard() else { return };
        let replayed = self.coordinator.replayed(TransactionShard::new(SETTINGS));
        let fixture = |(_, transaction): (&str, &Transaction)| {
            let mut fixture = Transaction { last_epoch: ProducerEpoch::NONE, ..transaction.clone() };
            if self.version == TransactionVersion::V0 {
                fixture.previous_producer_id = ProducerId::NONE;
            }
            fixture
        };
        assert!(shard.transactions().map(fixture).eq(replayed.transactions().map(fixture)));
    }
}

/// A producer with few remaining epochs.
fn almost_exhausted(version: TransactionVersion) -> CoordinatorRecord {
    let value = TransactionLogValue {
        producer_id: 500,
        producer_epoch: i16::MAX - 4,
        transaction_timeout_ms: 15_000,
        transaction_partitions: None,
        transaction_last_update_timestamp_ms: at(0).clock_ms,
        transaction_start_timestamp_ms: -1,
        ..TransactionLogValue::default()
    };
    log_record("a", &value, version)
}
