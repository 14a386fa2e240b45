//! The states of the records in flight, stored as runs of adjacent records with the same state. Memory and time grow with the number of
//! runs, not with the number of offsets.

use std::collections::BTreeMap;
use std::ops::Range;
use std::sync::Arc;

use super::Cause;

/// The state of a record.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum State {
    Available,
    /// Locked by `member` until `until_ms`.
    Acquired {
        member: Arc<str>,
        until_ms: i64,
    },
    Acknowledged,
    Archiving(Cause),
    Archived,
}

/// The state and the delivery count of a record.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Delivery {
    pub(super) state: State,
    pub(super) count: i16,
    /// The number of records in the range in which the record was first delivered.
    pub(super) batch_records: u32,
}

impl Delivery {
    /// A record that was never delivered.
    pub(super) const NEW: Self = Self { state: State::Available, count: 0, batch_records: 0 };

    pub(super) fn is_complete(&self) -> bool {
        matches!(self.state, State::Acknowledged | State::Archived)
    }

    pub(super) fn is_held_by(&self, holder: &str) -> bool {
        matches!(&self.state, State::Acquired { member, .. } if **member == *holder)
    }
}

/// The states of all records from the start offset to the last offset that has changed, without gaps. The start offset is the first record
/// that is neither acknowledged nor archived.
#[derive(Debug)]
pub(super) struct Runs {
    start: i64,
    /// The runs, keyed by their exclusive end offsets.
    by_end: BTreeMap<i64, Delivery>,
}

impl Runs {
    pub(super) fn starting_at(start: i64) -> Self {
        Self { start, by_end: BTreeMap::new() }
    }

    pub(super) fn start(&self) -> i64 {
        self.start
    }

    pub(super) fn end(&self) -> i64 {
        self.by_end.last_key_value().map_or(self.start, |(end, _)| *end)
    }

    pub(super) fn iter(&self) -> impl Iterator<Item = (Range<i64>, &Delivery)> {
        self.within(self.start..self.end())
    }

    /// The runs within `offsets`, cut to that range. Offsets before the start are left out, and offsets after the end count as never
    /// delivered.
    pub(super) fn within(&self, offsets: Range<i64>) -> impl Iterator<Item = (Range<i64>, &Delivery)> {
        let mut first = offsets.start.max(self.start);
        let runs = self.by_end.range(first.saturating_add(1)..).chain([(&i64::MAX, &Delivery::NEW)]);
        runs.map_while(move |(end, delivery)| {
            let part = first..offsets.end.min(*end);
            first = *end;
            (!part.is_empty()).then_some((part, delivery))
        })
    }

    /// Calls `change` for each run within `offsets`, merges equal neighbours, and moves the start past acknowledged and archived records.
    pub(super) fn change(&mut self, offsets: Range<i64>, mut change: impl FnMut(Range<i64>, &mut Delivery)) {
        let Range { start: mut first, end } = offsets.start.max(self.start)..offsets.end;
        if first >= end {
            return;
        }
        self.split(end);
        self.split(first);
        let mut borders = vec![first];
        for (end, delivery) in self.by_end.range_mut(first + 1..=end) {
            change(first..*end, delivery);
            first = *end;
            borders.push(first);
        }
        for border in borders {
            let mut runs = self.by_end.range(border..);
            if matches!((runs.next(), runs.next()), (Some((end, before)), Some((_, after))) if *end == border && before == after)
            {
                self.by_end.remove(&border);
            }
        }
        while let Some(first) = self.by_end.first_entry().filter(|first| first.get().is_complete()) {
            self.start = first.remove_entry().0;
        }
    }

    /// Makes a run end at `offset`.
    fn split(&mut self, offset: i64) {
        if offset > self.start {
            let delivery =
                self.by_end.range(offset..).next().map_or(Delivery::NEW, |(_, delivery)| delivery.clone());
            self.by_end.insert(offset, delivery);
        }
    }
}
