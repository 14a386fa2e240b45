//! A share partition on the leader of its partition: which records are locked, by whom, and how often they were delivered.
//!
//! ```text
//!   Available --acquire--> Acquired --accept--> Acknowledged
//!       ^                   |  |
//!       +--release, expiry--+  +--reject, or released too often--> (Archiving, with dead letters) --> Archived
//! ```
//!
//! A change takes effect at once, and is queued for the share coordinator. The caller answers an acknowledgement when its
//! [`Ticket`] is written. New records are delivered only up to `locks_max` after the *written* start, so that a coordinator that cannot
//! write stops the deliveries, and a new leader repeats no more than that.

mod acknowledge;
mod acquire;
mod checks;
mod in_flight;
#[cfg(test)]
mod partition_test;
mod runs;

use std::collections::VecDeque;
use std::ops::Range;

use types::{LeaderEpoch, Offset};

use crate::state::combine;
use crate::{ShareState, StateBatch};
use runs::{Delivery, Runs, State};

pub use acknowledge::{AcknowledgeError, AcknowledgeType, Acknowledgement};
pub use acquire::{AcquireRequest, AcquiredRecords, LogBatch};
pub use checks::{Check, Checks};

/// State batches in one write; they take 20 bytes each.
const WRITE_BATCHES_MAX: usize = 5_000;

/// The settings of the group, which may change at any time.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Limits {
    /// `share.delivery.count.limit`.
    pub deliveries_max: i16,
    /// `share.partition.max.record.locks`.
    pub locks_max: i64,
    /// `share.record.lock.duration.ms`.
    pub lock_ms: i64,
    /// `share.renew.acknowledge.enable`.
    pub may_renew: bool,
    /// Whether records that cannot be delivered become dead letters (KIP-1191).
    pub has_dead_letters: bool,
}

/// Why a record becomes a dead letter.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Cause {
    /// A member has rejected it.
    Rejected,
    /// It was delivered as often as the limit allows.
    DeliveryLimitReached,
}

/// Records that wait to be written as dead letters.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct DeadLetters {
    /// Their offsets.
    pub offsets: Range<i64>,
    /// How often they were delivered.
    pub delivery_count: i16,
    /// Why.
    pub cause: Cause,
}

/// Stands for the changes up to some moment. A later one is greater.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct Ticket(u64);

/// One partition as one group reads it.
#[derive(Debug)]
pub struct SharePartition {
    state_epoch: i32,
    leader_epoch: LeaderEpoch,
    runs: Runs,
    unwritten: VecDeque<StateBatch>,
    written: Ticket,
    written_start: i64,
}

impl SharePartition {
    /// From the state in the share coordinator, which has a start offset, for the leader of this epoch.
    pub fn new(state: ShareState, leader_epoch: LeaderEpoch, limits: &Limits) -> Self {
        let mut runs = Runs::starting_at(state.start_offset.0);
        for batch in combine(state.batches, state.start_offset) {
            let count = batch.delivery_count.max(0);
            let state = match batch.delivery_state {
                StateBatch::ACKNOWLEDGED => State::Acknowledged,
                StateBatch::ARCHIVING if count >= limits.deliveries_max => {
                    State::Archiving(Cause::DeliveryLimitReached)
                }
                StateBatch::ARCHIVING => State::Archiving(Cause::Rejected),
                StateBatch::ARCHIVED => State::Archived,
                _ => State::Available,
            };
            let offsets = batch.first_offset..batch.last_offset + 1;
            let loaded = Delivery { state, count, batch_records: length(&offsets) };
            runs.change(offsets, |_, delivery| *delivery = loaded.clone());
        }
        let state_epoch = state.state_epoch;
        let written_start = runs.start();
        Self {
            state_epoch,
            leader_epoch,
            runs,
            unwritten: VecDeque::new(),
            written: Ticket::default(),
            written_start,
        }
    }

    /// The changes so far.
    pub fn ticket(&self) -> Ticket {
        Ticket(self.written.0 + self.unwritten.len() as u64)
    }

    /// What has to be written next, and the changes that it contains. Only one write may be under way.
    pub fn next_write(&self) -> Option<(ShareState, Ticket)> {
        let count = self.unwritten.len().min(WRITE_BATCHES_MAX);
        (count > 0).then(|| {
            let start_offset = Offset(self.runs.start());
            let complete = self.runs.iter().filter(|(_, delivery)| delivery.is_complete());
            let complete: i64 = complete.map(|(offsets, _)| offsets.end - offsets.start).sum();
            let change = ShareState {
                state_epoch: self.state_epoch,
                leader_epoch: self.leader_epoch,
                start_offset,
                delivery_complete_count: i32::try_from(complete).unwrap_or(i32::MAX),
                batches: combine(self.unwritten.iter().take(count).copied(), start_offset),
            };
            (change, Ticket(self.written.0 + count as u64))
        })
    }

    /// The result of [`Self::next_write`] is durable; it had this start offset.
    pub fn written(&mut self, start_offset: Offset, ticket: Ticket) {
        self.unwritten.drain(..(ticket.0 - self.written.0) as usize);
        self.written = ticket;
        self.written_start = start_offset.0;
    }

    /// These offsets have no records to deliver: retention or compaction has removed them, or their transaction was aborted.
    pub fn skip(&mut self, offsets: Range<i64>) {
        self.transition(offsets, |delivery| (delivery.state == State::Available).then_some(State::Archived));
    }

    /// The first records that wait to be written as dead letters.
    pub fn dead_letters(&self) -> Option<DeadLetters> {
        self.runs.iter().find_map(|(offsets, delivery)| match delivery.state {
            State::Archiving(cause) => Some(DeadLetters { offsets, delivery_count: delivery.count, cause }),
            _ => None,
        })
    }

    /// These dead letters are written.
    pub fn archive(&mut self, offsets: Range<i64>) {
        self.transition(offsets, |delivery| {
            matches!(delivery.state, State::Archiving(_)).then_some(State::Archived)
        });
    }

    /// Whether nothing is left to write, to the share coordinator or as dead letters.
    pub fn is_fully_written(&self) -> bool {
        self.unwritten.is_empty() && self.dead_letters().is_none()
    }

    /// Gives records the state that `next` returns, and queues that for the share coordinator.
    fn transition(&mut self, offsets: Range<i64>, next: impl Fn(&Delivery) -> Option<State>) {
        self.runs.change(offsets, |offsets, delivery| {
            let Some(state) = next(delivery) else { return };
            let delivery_state = match state {
                State::Available | State::Acquired { .. } => StateBatch::AVAILABLE,
                State::Acknowledged => StateBatch::ACKNOWLEDGED,
                State::Archiving(_) => StateBatch::ARCHIVING,
                State::Archived => StateBatch::ARCHIVED,
            };
            delivery.state = state;
            let first_offset = offsets.start;
            let last_offset = offsets.end - 1;
            self.unwritten.push_back(StateBatch {
                first_offset,
                last_offset,
                delivery_state,
                delivery_count: delivery.count,
            });
        });
    }
}

fn length(offsets: &Range<i64>) -> u32 {
    u32::try_from(offsets.end - offsets.start).unwrap_or(u32::MAX)
}
