//! Locks records for a member.

use std::ops::Range;
use std::sync::Arc;

use types::Offset;

use super::runs::{Delivery, State};
use super::{Limits, SharePartition, length};

/// A batch of the log.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LogBatch {
    /// The offsets that it spans.
    pub offsets: Range<i64>,
    /// It belongs to an aborted transaction, and the group reads only committed ones.
    pub is_aborted: bool,
}

/// What a member asks for.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct AcquireRequest {
    /// The member.
    pub member: Arc<str>,
    /// How many records; it gets the rest of the last batch, too, unless `is_exact`.
    pub records_max: i64,
    /// New records are listed in ranges of about so many.
    pub batch_records: i64,
    /// The mode `record_limit` (KIP-1206).
    pub is_exact: bool,
}

/// Records that are locked for a member.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct AcquiredRecords {
    /// Their offsets.
    pub offsets: Range<i64>,
    /// How often they are delivered, including this time.
    pub delivery_count: i16,
}

impl SharePartition {
    /// From where the log has to be read for the next delivery; `None` if too many records are in flight.
    pub fn next_offset(&self, limits: &Limits) -> Option<Offset> {
        let available = self.runs.iter().find(|(_, delivery)| delivery.state == State::Available);
        let new = Some(self.runs.end()).filter(|end| *end < self.window_end(limits));
        available.map(|(offsets, _)| offsets.start).or(new).map(Offset)
    }

    /// Locks available records of `batches`, which the log has from an earlier [`Self::next_offset`] on.
    pub fn acquire(
        &mut self,
        from: Offset,
        batches: &[LogBatch],
        request: &AcquireRequest,
        limits: &Limits,
        now_ms: i64,
    ) -> Vec<AcquiredRecords> {
        let mut selection = Selection { request: request.clone(), limits, selected: Vec::new() };
        let mut position = from.0;
        let window_end = self.window_end(limits).max(self.runs.end());
        for batch in batches {
            self.skip(position..if batch.is_aborted { batch.offsets.end } else { batch.offsets.start });
            let end = if request.is_exact { batch.offsets.end.min(window_end) } else { batch.offsets.end };
            let mut available =
                self.runs.within(position..end).filter(|(_, it)| it.state == State::Available);
            let goes_on = available
                .all(|(offsets, delivery)| offsets.start < window_end && selection.add(offsets, delivery));
            if !goes_on || selection.request.records_max <= 0 || end < batch.offsets.end {
                break;
            }
            position = position.max(end);
        }
        let state = State::Acquired {
            member: request.member.clone(),
            until_ms: now_ms.saturating_add(limits.lock_ms),
        };
        for AcquiredRecords { offsets, delivery_count } in &selection.selected {
            self.runs.change(offsets.clone(), |_, delivery| {
                let batch_records =
                    if delivery.count == 0 { length(offsets) } else { delivery.batch_records };
                *delivery = Delivery { state: state.clone(), count: *delivery_count, batch_records };
            });
        }
        selection.selected
    }

    /// Undoes [`Self::acquire`] for records that are not sent.
    pub fn give_back(&mut self, member: &str, acquired: &[AcquiredRecords]) {
        for records in acquired {
            self.runs.change(records.offsets.clone(), |_, delivery| {
                if delivery.is_held_by(member) {
                    delivery.state = State::Available;
                    delivery.count -= 1;
                }
            });
        }
    }

    fn window_end(&self, limits: &Limits) -> i64 {
        self.written_start.saturating_add(limits.locks_max)
    }
}

/// The records that a member gets.
struct Selection<'a> {
    /// What is still wanted.
    request: AcquireRequest,
    limits: &'a Limits,
    selected: Vec<AcquiredRecords>,
}

impl Selection<'_> {
    /// Adds available records of one batch. Returns whether the rest of the batch may follow.
    fn add(&mut self, mut offsets: Range<i64>, delivery: &Delivery) -> bool {
        let delivery_count = delivery.count.saturating_add(1);
        match (self.selected.first(), self.delivery_size_max(delivery.count, delivery.batch_records)) {
            (None, Some(size_max)) => {
                self.request.records_max = self.request.records_max.min(size_max);
                self.request.is_exact = true;
            }
            (Some(first), size_max)
                if first.delivery_count != delivery_count
                    && size_max.or(self.delivery_size_max(first.delivery_count - 1, 0)).is_some() =>
            {
                return false;
            }
            _ => {}
        }
        let AcquireRequest { records_max, batch_records, is_exact, .. } = &mut self.request;
        if *is_exact {
            offsets.end = offsets.end.min(offsets.start.saturating_add(*records_max));
        }
        *records_max -= offsets.end - offsets.start;
        let has_room = |last: &AcquiredRecords| {
            *is_exact || delivery_count > 1 || i64::from(length(&last.offsets)) < *batch_records
        };
        match self.selected.last_mut() {
            Some(last)
                if (last.offsets.end, last.delivery_count) == (offsets.start, delivery_count)
                    && has_room(last) =>
            {
                last.offsets.end = offsets.end;
            }
            _ => self
                .selected
                .extend((!offsets.is_empty()).then_some(AcquiredRecords { offsets, delivery_count })),
        }
        !*is_exact || *records_max > 0
    }

    /// Records that have used half of their deliveries come apart from others, each time half as many, and the last time alone. So a
    /// record that kills its consumers takes no others with it. `None` for other records.
    fn delivery_size_max(&self, count: i16, batch_records: u32) -> Option<i64> {
        let limit = self.limits.deliveries_max;
        let halvings = u32::try_from(count - ((limit + 1) / 2).max(2)).ok()? + 1;
        Some(if count >= limit - 1 {
            1
        } else {
            batch_records.checked_shr(halvings).unwrap_or(0).max(1).into()
        })
    }
}
