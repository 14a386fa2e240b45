//! What operators see of a share partition: the records in flight, and the reasons why deliveries wait.

use std::ops::Range;

use types::Offset;
use waits::{FlightState, QueueWait};

use super::runs::State;
use super::{Limits, SharePartition};

impl SharePartition {
    /// The records that were delivered but are not acknowledged or archived yet, in offset order, with their delivery counts.
    pub fn in_flight(&self, now_ms: i64) -> impl Iterator<Item = (Range<i64>, i16, FlightState)> {
        self.runs.iter().filter_map(move |(offsets, delivery)| {
            let state = match &delivery.state {
                State::Acquired { member, until_ms } => {
                    FlightState::Locked { member_id: member.to_string(), left_ms: (until_ms - now_ms).max(0) }
                }
                State::Available if delivery.count > 0 => FlightState::Released,
                State::Archiving(_) => FlightState::GivenUp,
                State::Available | State::Acknowledged | State::Archived => return None,
            };
            Some((offsets, delivery.count, state))
        })
    }

    /// The reasons why deliveries wait, if the log has records up to `end`.
    pub fn waits(
        &self,
        limits: &Limits,
        end: Offset,
        now_ms: i64,
    ) -> impl Iterator<Item = QueueWait> + use<> {
        let letters =
            self.dead_letters().map(|letters| QueueWait::LettersNotWritten { offset: letters.offsets.start });
        self.full_window(limits, end, now_ms).into_iter().chain(letters)
    }

    fn full_window(&self, limits: &Limits, end: Offset, now_ms: i64) -> Option<QueueWait> {
        let waiting = end.0 - self.runs.end();
        if waiting <= 0 || self.next_offset(limits).is_some() {
            return None;
        }
        if self.runs.end() - self.runs.start() < limits.locks_max {
            return Some(QueueWait::ShareCoordinator);
        }
        let (offsets, _, FlightState::Locked { member_id, left_ms }) = self.in_flight(now_ms).next()? else {
            return None;
        };
        Some(QueueWait::WindowIsFull { offset: offsets.start, member_id, left_ms, waiting })
    }
}

#[cfg(test)]
mod tests {
    use types::LeaderEpoch;

    use super::*;
    use crate::ShareState;
    use crate::partition::AcknowledgeType::{self, Accept, Reject, Release};
    use crate::partition::{Acknowledgement, AcquireRequest, LogBatch};

    const LIMITS: Limits =
        Limits { deliveries_max: 5, locks_max: 4, lock_ms: 30, may_renew: true, has_dead_letters: true };

    /// A partition in which a member has locked all four records that may be in flight, and has acknowledged the last records as `said`.
    fn after(said: &[AcknowledgeType]) -> SharePartition {
        let state = ShareState { start_offset: Offset(0), ..ShareState::NONE };
        let mut partition = SharePartition::new(state, LeaderEpoch(0), &LIMITS);
        let request = AcquireRequest { member: "m".into(), records_max: 4, batch_records: 4, is_exact: true };
        let batch = LogBatch { offsets: 0..4, is_aborted: false, is_empty: false };
        partition.acquire(Offset(0), &[batch], &request, &LIMITS, 0);
        for (offset, kind) in (4 - said.len() as i64..).zip(said) {
            let one = Acknowledgement { offsets: offset..=offset, kind: *kind };
            partition.acknowledge("m", &[one], &LIMITS, 0).expect("it has the lock");
        }
        partition
    }

    #[test]
    fn accepted_records_are_not_in_flight() {
        let locked = FlightState::Locked { member_id: "m".to_owned(), left_ms: 20 };
        assert_eq!(
            Vec::from_iter(after(&[Accept, Release, Reject]).in_flight(10)),
            [(0..1, 1, locked), (2..3, 1, FlightState::Released), (3..4, 1, FlightState::GivenUp)]
        );
    }

    #[test]
    fn a_full_window_is_blamed_on_what_keeps_its_first_record_open() {
        let waits = |said: &[_], end| Vec::from_iter(after(said).waits(&LIMITS, Offset(end), 10));
        let full = QueueWait::WindowIsFull { offset: 0, member_id: "m".to_owned(), left_ms: 20, waiting: 5 };
        assert_eq!(waits(&[Accept; 3], 9), [full]);
        assert_eq!(waits(&[Accept; 3], 4), [], "there is no new record");
        assert_eq!(waits(&[Release], 9), [], "there is a record to deliver");
        assert_eq!(waits(&[Accept; 4], 9), [QueueWait::ShareCoordinator]);
        assert_eq!(waits(&[Reject; 4], 9), [QueueWait::LettersNotWritten { offset: 0 }]);
    }
}
