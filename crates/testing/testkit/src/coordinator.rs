//! The fixture for the tests of every coordinator: its appends can fail, its broker can crash, and its log can be pruned.

use coordinator::runtime::{Append, AppendFailure, Effect, FailedAppend, Runtime};
use coordinator::{Ask, CoordinatorRecord, Now, Shard, Token, Written};
use io::Entropy;
use types::{LeaderEpoch, Offset};

/// The wall-clock time at which tests begin, in milliseconds.
pub const START_MS: i64 = 1_700_000_000_000;

/// One append of so many fails.
const APPENDS_PER_FAILURE: u64 = 40;

/// How long a reply waits for the high watermark.
const WRITE_TIMEOUT_MS: i64 = 5_000;

/// The time `uptime_ms` after the start of a test.
pub fn at(uptime_ms: i64) -> Now {
    Now { clock_ms: START_MS + uptime_ms, uptime_ms }
}

/// The shard after every record of a log.
///
/// # Panics
/// If a record cannot be read.
pub fn replayed<S: Shard>(shard: S, log: &[CoordinatorRecord]) -> S {
    replayed_from(shard, log, 0)
}

fn replayed_from<S: Shard>(mut shard: S, log: &[CoordinatorRecord], start: usize) -> S {
    for (offset, record) in (0..).map(Offset).zip(log).skip(start) {
        shard.replay(Written { offset, transaction: None }, record).expect("what was written can be read");
    }
    shard
}

/// The runtime of a shard, its log, and the time of both.
pub struct FaultyCoordinator<S: Shard> {
    /// The runtime. Carry out its effects with [`FaultyCoordinator::next_reply`] after each event.
    pub runtime: Runtime<S>,
    log: Vec<CoordinatorRecord>,
    /// The records before it are pruned.
    start: usize,
    /// Ends of the batches that are not committed.
    uncommitted: Vec<usize>,
    committed: usize,
    now_ms: i64,
    tokens: u64,
}

impl<S: Shard> FaultyCoordinator<S> {
    /// A coordinator with a log, which [`FaultyCoordinator::commit`] commits. Its broker is not leader yet.
    pub fn new(log: Vec<CoordinatorRecord>) -> Self {
        Self {
            runtime: Runtime::new(WRITE_TIMEOUT_MS),
            log,
            start: 0,
            uncommitted: Vec::new(),
            committed: 0,
            now_ms: 0,
            tokens: 0,
        }
    }

    /// Milliseconds since the start of the test.
    pub fn now_ms(&self) -> i64 {
        self.now_ms
    }

    /// The records of the log, including those that are pruned.
    pub fn log(&self) -> &[CoordinatorRecord] {
        &self.log
    }

    /// The number of committed records.
    pub fn committed(&self) -> usize {
        self.committed
    }

    /// Sends a request to the shard.
    pub fn request(&mut self, request: S::Request) -> Token {
        self.tokens += 1;
        let token = Token(self.tokens);
        self.runtime.request(token, request, at(self.now_ms));
        token
    }

    /// Sends a request while no other one waits, commits what it writes, and returns its answer.
    ///
    /// # Panics
    /// If the shard is not loaded, or the next reply is not that answer.
    pub fn ask<R: Ask<S>>(&mut self, request: R) -> R::Answer {
        let (token, no_load) = (self.request(request.request()), || panic!("the shard is loaded"));
        let at_once = self.next_reply(None, no_load);
        self.commit();
        let (replied, reply) =
            at_once.or_else(|| self.next_reply(None, no_load)).expect("the request is answered");
        assert_eq!(replied, token, "no other request waits");
        R::answer(reply.expect("the coordinator is available"))
    }

    /// Advances the clock to the next timeout, or to `end_ms` if there is none before. Returns whether there was one.
    pub fn advance(&mut self, end_ms: i64) -> bool {
        let due_ms = self.runtime.next_deadline_ms().filter(|due_ms| *due_ms <= end_ms);
        self.now_ms = due_ms.map_or(end_ms, |due_ms| due_ms.max(self.now_ms));
        if due_ms.is_some() {
            self.runtime.timeout(at(self.now_ms));
        }
        due_ms.is_some()
    }

    /// The high watermark reaches the end of the log.
    pub fn commit(&mut self) {
        self.committed = self.log.len();
        self.uncommitted.clear();
        self.runtime.committed(Offset(self.committed as i64));
    }

    /// Another broker becomes leader: it has the committed records, and some of the other batches.
    pub fn lose_uncommitted(&mut self, dice: &Entropy) {
        let kept = dice.below(self.uncommitted.len() as u64 + 1) as usize;
        let end = kept.checked_sub(1).map_or(self.committed, |last| self.uncommitted[last]);
        self.log.truncate(end);
        self.uncommitted.truncate(kept);
    }

    /// The broker crashes, and starts again with the same log.
    pub fn restart(&mut self) {
        self.runtime = Runtime::new(WRITE_TIMEOUT_MS);
        self.runtime.committed(Offset(self.committed as i64));
    }

    /// [`Self::restart`]; then the broker leads, loads the shard, and commits its whole log.
    pub fn reload(&mut self, new_shard: impl Fn() -> S) {
        self.restart();
        self.runtime.lead(LeaderEpoch(0));
        while self.next_reply(None, &new_shard).is_some() {}
        self.commit();
    }

    /// Later loads lack the records before an offset.
    ///
    /// # Panics
    /// If they are not committed.
    pub fn prune(&mut self, start: Offset) {
        assert!(start.0 <= self.committed as i64, "only committed records are pruned");
        self.start = self.start.max(start.0 as usize);
    }

    /// Carries out the effects of the last event up to the next reply; `None` if there is no other one. Some appends fail if there are
    /// `faults`. A reply is `None` if the coordinator was not available.
    pub fn next_reply(
        &mut self,
        faults: Option<&Entropy>,
        new_shard: impl Fn() -> S,
    ) -> Option<(Token, Option<S::Reply>)> {
        while let Some(effect) = self.runtime.poll_effect() {
            match effect {
                Effect::Append(append) => self.append(&append, faults),
                Effect::Load(number) => {
                    let shard = self.replayed(new_shard());
                    self.runtime.loaded(number, shard, self.end(), at(self.now_ms));
                }
                Effect::Reply(token, reply) => return Some((token, reply.ok())),
            }
        }
        None
    }

    fn append(&mut self, append: &Append, faults: Option<&Entropy>) {
        let Append::Records { records, .. } = append else {
            unreachable!("no request of these tests ends a transaction in this log")
        };
        if faults.is_some_and(|dice| dice.below(APPENDS_PER_FAILURE) == 0) {
            let failure = AppendFailure::NotNow;
            let failed = FailedAppend { append, written: 0, end: self.end(), failure };
            self.runtime.append_failed(failed, at(self.now_ms));
        } else {
            self.log.extend(records.iter().cloned());
            self.uncommitted.push(self.log.len());
            self.runtime.appended(self.end(), at(self.now_ms));
        }
    }

    /// The shard after every record of the log.
    ///
    /// # Panics
    /// If a record cannot be read.
    pub fn replayed(&self, shard: S) -> S {
        replayed_from(shard, &self.log, self.start)
    }

    fn end(&self) -> Offset {
        Offset(self.log.len() as i64)
    }
}
