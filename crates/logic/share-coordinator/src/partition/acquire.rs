//! Locks records for a member.

use std::ops::Range;
use std::sync::Arc;

use types::Offset;

use super::runs::{Delivery, State};
use super::{Limits, SharePartition, length};

/// A batch of the log.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LogBatch {
    /// The offsets that the batch spans.
    pub offsets: Range<i64>,
    /// Whether the batch belongs to an aborted transaction, and the group reads only committed records.
    pub is_aborted: bool,
    /// Whether the batch has no records for applications: it is a transaction's marker, or compaction has left only its header.
    pub is_empty: bool,
}

/// How many records a member asks for, and in which mode.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct AcquireRequest {
    /// The member id.
    pub member: Arc<str>,
    /// The maximum number of records. Unless `is_exact` is set, the member also gets the rest of the last batch.
    pub records_max: i64,
    /// Records that are delivered for the first time are reported in ranges of about this many records.
    pub batch_records: i64,
    /// Whether `records_max` is a strict limit: the mode `record_limit` (KIP-1206).
    pub is_exact: bool,
}

/// Records that are locked for a member.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct AcquiredRecords {
    /// The offsets of the records.
    pub offsets: Range<i64>,
    /// How often the records have been delivered, including this delivery.
    pub delivery_count: i16,
}

impl SharePartition {
    /// The offset from which the log has to be read for the next delivery; `None` if too many records are in flight.
    pub fn next_offset(&self, limits: &Limits) -> Option<Offset> {
        let available = self.runs.iter().find(|(_, delivery)| delivery.state == State::Available);
        let new = Some(self.runs.end()).filter(|end| *end < self.window_end(limits));
        available.map(|(offsets, _)| offsets.start).or(new).map(Offset)
    }

    /// Locks the available records of `batches`. The caller has read `batches` from the log at `from`, an earlier result of
    /// [`Self::next_offset`].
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
            // A delivery never begins with an empty batch. After a delivery of only such batches, Kafka's Java client would not fetch again
            // until its `poll` times out. An empty batch that follows records is delivered, which keeps their range in one piece.
            let is_skipped = batch.is_aborted || batch.is_empty && selection.selected.is_empty();
            self.skip(position..if is_skipped { batch.offsets.end } else { batch.offsets.start });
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

/// The records that are selected for a member during one call of `acquire`.
struct Selection<'a> {
    /// The request; `records_max` counts down as records are selected.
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

    /// The most records in one delivery, for records that were already delivered `count` times; `None` while there is no such limit. After
    /// half of the allowed deliveries, the size halves with each delivery, and the last delivery has a single record. So a record that
    /// crashes its consumers does not use up the deliveries of its neighbours. For example, with a limit of 5, a batch of 10 records is
    /// delivered in sizes of 10, 10, 10, 5 and 1.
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
