//! The ways in which a lock ends: the member acknowledges the record, the lock expires, or the member's session ends.

use std::ops::RangeInclusive;

use super::runs::{Delivery, State};
use super::{Cause, Limits, SharePartition};

/// What a member says about records.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum AcknowledgeType {
    /// The offsets have no records for consumers.
    Gap,
    /// The records are processed.
    Accept,
    /// The records are to be delivered again.
    Release,
    /// The records cannot be processed.
    Reject,
    /// The member needs more time: the lock duration begins again (KIP-1222).
    Renew,
}

impl AcknowledgeType {
    /// All types, in the order of their numbers on the wire.
    pub const ALL: [Self; 5] = [Self::Gap, Self::Accept, Self::Release, Self::Reject, Self::Renew];
}

/// A member's acknowledgement of adjacent records.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Acknowledgement {
    /// The offsets of the records.
    pub offsets: RangeInclusive<i64>,
    /// What the member says about the records.
    pub kind: AcknowledgeType,
}

/// Why the acknowledgements of a partition are refused. After an error, none of the acknowledgements has taken effect.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum AcknowledgeError {
    /// INVALID_RECORD_STATE.
    #[error("the member holds no lock on a record: it may have expired")]
    NotAcquired,
    /// INVALID_REQUEST.
    #[error("an offset is after the records that were delivered")]
    NotDelivered,
    /// INVALID_RECORD_STATE.
    #[error("share.renew.acknowledge.enable is off for the group")]
    RenewalIsOff,
}

impl SharePartition {
    /// Applies acknowledgements, which have to be in the order of their offsets. Records before the start offset are ignored.
    ///
    /// # Errors
    /// See [`AcknowledgeError`].
    pub fn acknowledge(
        &mut self,
        member: &str,
        all: &[Acknowledgement],
        limits: &Limits,
        now_ms: i64,
    ) -> Result<(), AcknowledgeError> {
        let mut checked_end = self.runs.start();
        for Acknowledgement { offsets, kind } in
            all.iter().filter(|it| *it.offsets.end() >= self.runs.start())
        {
            if *offsets.end() >= self.runs.end() && self.runs.start() < self.runs.end() {
                return Err(AcknowledgeError::NotDelivered);
            }
            let offsets = self.runs.start().max(*offsets.start())..offsets.end().saturating_add(1);
            if offsets.start < checked_end
                || !self.runs.within(offsets.clone()).all(|(_, it)| it.is_held_by(member))
            {
                return Err(AcknowledgeError::NotAcquired);
            }
            if *kind == AcknowledgeType::Renew && !limits.may_renew {
                return Err(AcknowledgeError::RenewalIsOff);
            }
            checked_end = offsets.end;
        }
        for Acknowledgement { offsets, kind } in all {
            let offsets = *offsets.start()..offsets.end().saturating_add(1);
            match kind {
                AcknowledgeType::Gap => self.transition(offsets, |_| Some(State::Archived)),
                AcknowledgeType::Accept => self.transition(offsets, |_| Some(State::Acknowledged)),
                AcknowledgeType::Release => {
                    self.transition(offsets, |delivery| Some(released(delivery, limits)))
                }
                AcknowledgeType::Reject => {
                    self.transition(offsets, |_| Some(given_up(Cause::Rejected, limits)))
                }
                AcknowledgeType::Renew => self.runs.change(offsets, |_, delivery| {
                    if let State::Acquired { until_ms, .. } = &mut delivery.state {
                        *until_ms = now_ms.saturating_add(limits.lock_ms);
                    }
                }),
            }
        }
        Ok(())
    }

    /// Releases all records of a member.
    pub fn release(&mut self, member: &str, limits: &Limits) {
        self.release_if(limits, |delivery| delivery.is_held_by(member));
    }

    /// The time at which the next lock expires.
    pub fn next_deadline_ms(&self) -> Option<i64> {
        self.runs.iter().filter_map(|(_, delivery)| deadline_ms(delivery)).min()
    }

    /// Releases the records whose locks have expired.
    pub fn expire(&mut self, limits: &Limits, now_ms: i64) {
        self.release_if(limits, |delivery| deadline_ms(delivery).is_some_and(|until_ms| until_ms <= now_ms));
    }

    fn release_if(&mut self, limits: &Limits, ends: impl Fn(&Delivery) -> bool) {
        self.transition(self.runs.start()..self.runs.end(), |delivery| {
            ends(delivery).then(|| released(delivery, limits))
        });
    }
}

fn deadline_ms(delivery: &Delivery) -> Option<i64> {
    if let State::Acquired { until_ms, .. } = delivery.state { Some(until_ms) } else { None }
}

fn released(delivery: &Delivery, limits: &Limits) -> State {
    if delivery.count < limits.deliveries_max {
        State::Available
    } else {
        given_up(Cause::DeliveryLimitReached, limits)
    }
}

fn given_up(cause: Cause, limits: &Limits) -> State {
    if limits.has_dead_letters { State::Archiving(cause) } else { State::Archived }
}
