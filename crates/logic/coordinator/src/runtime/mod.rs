//! The state machine around one [`Shard`]: when it may handle requests, what must be appended, and when a reply may be
//! sent.
//!
//! One file for each kind of event. The driver (in `broker`) calls an event, then carries out every [`Effect`] in order
//! before the next event, under one lock:
//!
//! | event | file | from |
//! |---|---|---|
//! | [`Runtime::lead`], [`Runtime::loaded`], [`Runtime::load_failed`] | `loading` | the metadata; the reader of the log |
//! | [`Runtime::request`], [`Runtime::forget`] | `request` | handlers |
//! | [`Runtime::end_transaction`] | `transaction` | the transaction coordinator |
//! | [`Runtime::timeout`] | `timeout` | the timer |
//! | [`Runtime::appended`], [`Runtime::committed`] | `committed` | the log |
//! | [`Runtime::append_failed`], [`Runtime::flush_failed`] | `append_failed` | the log |
//! | [`Runtime::unload`] | `unloaded` | the metadata, the stop of the node |
//!
//! *Invariant:* a token that was given to [`Runtime::request`] and not forgotten is replied to exactly once.
//! *Invariant:* a reply only contains committed state: it waits for everything that the shard appended before it, or is
//! read from the committed state. The exception are reports ([`Shard::reads_loaded`]).

mod append_failed;
mod committed;
#[cfg(test)]
mod fixture;
mod loading;
#[cfg(test)]
mod random_test;
mod request;
mod timeout;
mod transaction;
mod unloaded;

use std::collections::{BTreeSet, VecDeque};

use types::{LeaderEpoch, Offset, ProducerEpoch, ProducerId};

use crate::{CoordinatorRecord, Now, Shard, Step, Token};

pub use append_failed::{AppendFailure, FailedAppend};
pub use loading::{LoadFailure, LoadNumber};
pub use transaction::EndOfTransaction;

/// Why a shard cannot answer. Clients retry after all but [`Unavailable::TooLarge`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Unavailable {
    /// The log is being read, or will be read again after a failure.
    #[error("the coordinator is loading")]
    Loading,
    /// This broker is not the leader of the partition.
    #[error("this is not the coordinator")]
    NotCoordinator,
    /// The changes of the request could not be made durable now.
    #[error("the coordinator cannot write now")]
    NotAvailable,
    /// The records of the request do not fit into a batch of the topic.
    #[error("the coordinator's records are larger than max.message.bytes of its topic")]
    TooLarge,
}

/// What the driver must do.
#[derive(Debug, PartialEq)]
pub enum Effect<R> {
    /// Append this; then call [`Runtime::appended`] or [`Runtime::append_failed`] before anything else.
    Append(Append),
    /// Send this reply to the caller with the token, if it still waits.
    Reply(Token, Result<R, Unavailable>),
    /// Read the log from its start to its end into a new shard, then call [`Runtime::loaded`] or
    /// [`Runtime::load_failed`] with this number.
    Load(LoadNumber),
}

/// What must be appended.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Append {
    /// Records.
    Records {
        /// In order, as one batch.
        records: Vec<CoordinatorRecord>,
        /// The producer, if the batch belongs to a transaction.
        transaction: Option<(ProducerId, ProducerEpoch)>,
    },
    /// The marker that ends a transaction.
    Marker(EndOfTransaction),
}

/// A shard and the state around it.
#[derive(Debug)]
pub struct Runtime<S: Shard> {
    state: State<S>,
    /// The latest epoch in which this broker was leader.
    leader_epoch: LeaderEpoch,
    /// Loads begun so far; a load with another number is obsolete.
    loads: LoadNumber,
    /// Loads that have failed since the last success.
    load_failures: u32,
    /// Requests that the shard has not answered.
    parked: BTreeSet<Token>,
    /// The step whose records are being appended.
    appending: Option<Appending<S::Reply>>,
    /// Replies that wait for the high watermark, in the order of their offsets.
    held: VecDeque<HeldReply<S::Reply>>,
    /// The end of all records in the shard's state.
    appended: Offset,
    /// The end of the loaded records.
    loaded: Offset,
    /// The high watermark.
    committed: Offset,
    /// How long a reply waits for the high watermark.
    write_timeout_ms: i64,
    /// Maximum size of a batch.
    batch_bytes_max: usize,
    effects: VecDeque<Effect<S::Reply>>,
}

#[derive(Debug)]
enum State<S> {
    /// This broker is not the leader.
    Unloaded,
    /// Its log is being read.
    Loading,
    /// Its log could not be read, and the load will be retried.
    Unread(LoadFailure),
    /// The shard is loaded.
    Active(S),
}

/// The callers that wait for an append.
#[derive(Debug)]
struct Appending<R> {
    replies: Vec<(Token, R)>,
    /// The request that caused it, if any: it may be parked.
    asked: Option<Token>,
}

/// A reply that may be sent when the high watermark reaches `end`.
#[derive(Debug)]
struct HeldReply<R> {
    end: Offset,
    deadline_ms: i64,
    token: Token,
    reply: R,
}

impl<S: Shard> Runtime<S> {
    /// A runtime without a shard. A reply waits at most `write_timeout_ms` for the high watermark.
    pub fn new(write_timeout_ms: i64) -> Self {
        Self {
            state: State::Unloaded,
            leader_epoch: LeaderEpoch::NONE,
            loads: LoadNumber::default(),
            load_failures: 0,
            parked: BTreeSet::new(),
            appending: None,
            held: VecDeque::new(),
            appended: Offset(0),
            loaded: Offset(0),
            committed: Offset(0),
            write_timeout_ms,
            batch_bytes_max: usize::MAX,
            effects: VecDeque::new(),
        }
    }

    /// The next effect.
    pub fn poll_effect(&mut self) -> Option<Effect<S::Reply>> {
        self.effects.pop_front()
    }

    /// Sets the maximum size of a batch; see [`Shard::set_batch_bytes_max`].
    pub fn set_batch_bytes_max(&mut self, bytes_max: usize) {
        self.batch_bytes_max = bytes_max;
        if let State::Active(shard) = &mut self.state {
            shard.set_batch_bytes_max(bytes_max);
        }
    }

    /// The shard, if it is loaded.
    pub fn shard(&self) -> Option<&S> {
        match &self.state {
            State::Active(shard) => Some(shard),
            State::Unloaded | State::Loading | State::Unread(_) => None,
        }
    }

    /// Whether this broker is leader of the partition, according to the last event.
    pub fn is_led(&self) -> bool {
        !matches!(self.state, State::Unloaded)
    }

    /// The epoch in which this broker leads the partition, according to the last event.
    pub fn leader_epoch(&self) -> LeaderEpoch {
        self.leader_epoch
    }

    /// Whether the log is being read.
    pub fn is_loading(&self) -> bool {
        matches!(self.state, State::Loading)
    }

    /// Replies that wait for the high watermark.
    pub fn held(&self) -> usize {
        self.held.len()
    }

    /// Processes a step of the shard: appends its records, and holds its replies until everything appended before is
    /// committed. The reply to `asked` needs no parked entry.
    fn take(&mut self, mut step: Step<S::Reply>, asked: Option<Token>, now: Now) {
        debug_assert!(self.appending.is_none(), "an append is reported before the next event");
        // A shard may reply to a caller that has gone away.
        step.replies.retain(|(token, _)| asked == Some(*token) || self.parked.remove(token));
        if step.records.is_empty() {
            self.note_appended();
            self.hold(step.replies, now);
        } else {
            self.appending = Some(Appending { replies: std::mem::take(&mut step.replies), asked });
            let Step { records, transaction, .. } = step;
            self.effects.push_back(Effect::Append(Append::Records { records, transaction }));
        }
    }

    /// Reports the progress of the log to the shard.
    fn note_appended(&mut self) {
        if let State::Active(shard) = &mut self.state {
            shard.appended(self.appended);
            shard.committed(self.committed);
        }
    }

    /// Replies at once if everything before the replies is committed, else later.
    fn hold(&mut self, replies: Vec<(Token, S::Reply)>, now: Now) {
        let is_committed = self.committed >= self.appended;
        for (token, reply) in replies {
            if is_committed || !S::is_answer(&reply) {
                self.effects.push_back(Effect::Reply(token, Ok(reply)));
            } else {
                let deadline_ms = now.uptime_ms.saturating_add(self.write_timeout_ms);
                self.held.push_back(HeldReply { end: self.appended, deadline_ms, token, reply });
            }
        }
    }

    /// Answers all waiting callers with an error.
    fn refuse_all(&mut self, why: Unavailable) {
        let appending = self.appending.take().into_iter().flat_map(|it| it.replies).map(|(token, _)| token);
        let held = self.held.drain(..).map(|held| held.token);
        let parked = std::mem::take(&mut self.parked);
        for token in held.chain(appending).chain(parked) {
            self.effects.push_back(Effect::Reply(token, Err(why)));
        }
    }
}
