//! What the members of a share group have got and said since its last reset.
//!
//! The invariants: `a_record_has_one_holder`, `accepted_records_stay_away`, `deliveries_keep_their_limit`, `resets_take_effect`,
//! `dead_letters_have_a_reason`, `every_record_comes_to_an_end`.
//!
//! Locks are a leader's own. One that is replaced and does not know it yet may deliver what its successor has delivered, as in Kafka.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use super::DELIVERIES_MAX;
use crate::cluster::ledger::PartitionId;
use crate::invariants::Violation;

/// A partition and an offset.
pub(super) type RecordId = (PartitionId, i64);

/// An offset that a member has acquired.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Delivery {
    pub(super) record: RecordId,
    /// `None` for a hole or the marker of a transaction.
    pub(super) value: Option<String>,
    pub(super) member: String,
    pub(super) count: i16,
    /// The epoch in which the broker has led the partition from the request to the answer, if it was one.
    pub(super) epoch: Option<i32>,
    pub(super) asked_at: Duration,
    pub(super) got_at: Duration,
}

/// The types of acknowledgements, with their numbers on the wire.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Verdict {
    Gap = 0,
    Accept = 1,
    Release = 2,
    Reject = 3,
    Renew = 4,
}

#[derive(Default)]
struct History {
    deliveries: Vec<Delivery>,
    is_rejected: bool,
    /// When its end was first confirmed, and the epoch of that leader.
    confirmed: Option<(Duration, i32)>,
}

/// The histories of all records.
#[derive(Default)]
pub(super) struct Deliveries {
    /// The offsets of the reset; none before the first one.
    starts: BTreeMap<PartitionId, i64>,
    records: BTreeMap<RecordId, History>,
    /// The values that a member has accepted, confirmed or not, or that are dead letters.
    ended: BTreeSet<String>,
}

impl Deliveries {
    pub(super) fn after_reset(starts: BTreeMap<PartitionId, i64>) -> Self {
        Self { starts, ..Self::default() }
    }

    pub(super) fn is_reset(&self) -> bool {
        !self.starts.is_empty()
    }

    /// Where the group has begun.
    pub(super) fn start(&self, partition: PartitionId) -> i64 {
        self.starts.get(&partition).copied().unwrap_or(0)
    }

    /// The values that were delivered of a partition.
    pub(super) fn values(&self, partition: PartitionId) -> impl Iterator<Item = &String> {
        let records = self.records.range((partition, 0)..(partition, i64::MAX));
        records.filter_map(|(_, history)| history.deliveries.first()?.value.as_ref())
    }

    pub(super) fn got(&mut self, delivery: &Delivery) -> Result<(), Violation> {
        let start = self.start(delivery.record.0);
        let history = self.records.entry(delivery.record).or_default();
        history.deliveries.push(delivery.clone());
        let broken = |invariant, detail| Err(Violation::new(invariant, format!("{delivery:?} {detail}")));
        match history.confirmed {
            Some((at, epoch)) if at <= delivery.asked_at && Some(epoch) <= delivery.epoch => {
                broken("accepted_records_stay_away", format!("after its end at {at:?} in epoch {epoch}"))
            }
            _ if delivery.record.1 < start => broken("resets_take_effect", format!("is before {start}")),
            _ if !(1..=DELIVERIES_MAX).contains(&delivery.count) => {
                broken("deliveries_keep_their_limit", format!("of {DELIVERIES_MAX}"))
            }
            _ => Ok(()),
        }
    }

    /// The member has had its session, has said nothing, and its lock has not expired `until` then.
    pub(super) fn held(&self, held: &Delivery, until: Duration) -> Result<(), Violation> {
        let all = self.records.get(&held.record).into_iter().flat_map(|history| &history.deliveries);
        // The answer with an earlier delivery may arrive late.
        let is_later = |other: &Delivery| other.count >= held.count || other.asked_at >= held.got_at;
        all.filter(|other| *other != held && held.epoch.is_some() && other.epoch == held.epoch)
            .find(|other| is_later(other) && (held.asked_at..until).contains(&other.got_at))
            .map_or(Ok(()), |other| {
                Err(Violation::new(
                    "a_record_has_one_holder",
                    format!("{held:?} until {until:?}, and {other:?}"),
                ))
            })
    }

    /// An acknowledgement is about to be sent.
    pub(super) fn says(&mut self, delivery: &Delivery, verdict: Verdict) {
        self.ended.extend(delivery.value.clone().filter(|_| verdict == Verdict::Accept));
        self.records.entry(delivery.record).or_default().is_rejected |= verdict == Verdict::Reject;
    }

    /// The leader of `epoch` has confirmed that the record is accepted or rejected.
    pub(super) fn confirmed(&mut self, record: RecordId, now: Duration, epoch: i32) {
        self.records.entry(record).or_default().confirmed.get_or_insert((now, epoch));
    }

    /// A dead letter with its delivery count, and the value if the log still had it.
    pub(super) fn letter(
        &mut self,
        record: RecordId,
        count: i16,
        value: Option<String>,
    ) -> Result<(), Violation> {
        self.ended.extend(value);
        if count < DELIVERIES_MAX && !self.records.get(&record).is_some_and(|history| history.is_rejected) {
            return Err(Violation::new(
                "dead_letters_have_a_reason",
                format!("{record:?} after {count} deliveries"),
            ));
        }
        Ok(())
    }

    /// The queue is empty, and the log has had this record all the time.
    pub(super) fn has_ended(&self, value: &str) -> Result<(), Violation> {
        if !self.ended.contains(value) {
            let detail = format!("{value} is neither accepted nor a dead letter");
            return Err(Violation::new("every_record_comes_to_an_end", detail));
        }
        Ok(())
    }
}
