//! A share partition on the partition's leader: which records are locked, by which member, and how often each record was delivered.
//!
//! ```text
//!   Available --acquire--> Acquired --accept--> Acknowledged
//!       ^                   |  |
//!       +--release, expiry--+  +--reject, or released too often--> (Archiving, with dead letters) --> Archived
//! ```
//!
//! A change takes effect at once, and is queued for the share coordinator. The caller answers an acknowledgement when the changes up to its
//! [`Ticket`] are written. New records are delivered only up to `locks_max` offsets after the *written* start offset. So deliveries stop
//! while the coordinator cannot write, and a new leader repeats no more than these records.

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

/// The most state batches in one write. Each batch takes 20 bytes.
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
    /// A member has rejected the record.
    Rejected,
    /// The record was delivered as often as `share.delivery.count.limit` allows.
    DeliveryLimitReached,
}

/// Records that wait to be written as dead letters.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct DeadLetters {
    /// The offsets of the records.
    pub offsets: Range<i64>,
    /// How often the records were delivered.
    pub delivery_count: i16,
    /// Why the records become dead letters.
    pub cause: Cause,
}

/// A position in the sequence of changes of a share partition. A ticket is written when all changes up to that position are durable.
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
    /// Builds the share partition from the share coordinator's `state`, for the leader in `leader_epoch`. `state` must have a start offset.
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

    /// The ticket that covers all changes so far.
    pub fn ticket(&self) -> Ticket {
        Ticket(self.written.0 + self.unwritten.len() as u64)
    }

    /// The next write for the share coordinator, and the ticket that the write completes. Only one write may be under way at a time.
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

    /// Notes that a write from [`Self::next_write`] is durable. `start_offset` and `ticket` belong to that write.
    pub fn written(&mut self, start_offset: Offset, ticket: Ticket) {
        self.unwritten.drain(..(ticket.0 - self.written.0) as usize);
        self.written = ticket;
        self.written_start = start_offset.0;
    }

    /// Archives offsets that have no records to deliver: retention or compaction has removed the records, or their transaction was aborted.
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

    /// Archives the records whose dead letters have been written.
    pub fn archive(&mut self, offsets: Range<i64>) {
        self.transition(offsets, |delivery| {
            matches!(delivery.state, State::Archiving(_)).then_some(State::Archived)
        });
    }

    /// Whether nothing is left to write, to the share coordinator or as dead letters.
    pub fn is_fully_written(&self) -> bool {
        self.unwritten.is_empty() && self.dead_letters().is_none()
    }

    /// Gives records the state that `next` returns, and queues the change for the share coordinator. `None` leaves a record unchanged.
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
