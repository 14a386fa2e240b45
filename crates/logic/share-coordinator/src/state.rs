//! The durable state of a share partition.

use std::collections::BTreeMap;

use types::{LeaderEpoch, Offset};

/// Adjacent records in the same state.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct StateBatch {
    /// The offset of the first record.
    pub first_offset: i64,
    /// The offset of the last record.
    pub last_offset: i64,
    /// The state of the records: a constant of this type, such as [`Self::AVAILABLE`].
    pub delivery_state: i8,
    /// How often the records were delivered.
    pub delivery_count: i16,
}

impl StateBatch {
    /// The records may be delivered.
    pub const AVAILABLE: i8 = 0;
    /// A member has accepted the records.
    pub const ACKNOWLEDGED: i8 = 2;
    /// The records wait to be written as dead letters (KIP-1191).
    pub const ARCHIVING: i8 = 3;
    /// The records are never delivered again.
    pub const ARCHIVED: i8 = 4;
}

/// Converts between a list of [`StateBatch`] and a list of a generated type with the same fields, as used in messages and records.
#[macro_export]
macro_rules! state_batches {
    ($batches:expr => $other:ident) => {
        $batches
            .iter()
            .map(|it| {
                let $crate::StateBatch { first_offset, last_offset, delivery_state, delivery_count } = *it;
                $other { first_offset, last_offset, delivery_state, delivery_count, ..Default::default() }
            })
            .collect()
    };
    ($others:expr) => {
        $others
            .iter()
            .map(|it| $crate::StateBatch {
                first_offset: it.first_offset,
                last_offset: it.last_offset,
                delivery_state: it.delivery_state,
                delivery_count: it.delivery_count,
            })
            .collect()
    };
}

/// What the share coordinator knows about a share partition.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ShareState {
    /// The state epoch, which rises when the group initializes the state again. Writers with an earlier state epoch are fenced.
    pub state_epoch: i32,
    /// The leader epoch of the last leader that has read the state.
    pub leader_epoch: LeaderEpoch,
    /// All records before this offset are acknowledged or archived; −1 if `share.auto.offset.reset` still has to decide.
    pub start_offset: Offset,
    /// How many records from `start_offset` on are acknowledged or archived; −1 if the number is not known (KIP-1226).
    pub delivery_complete_count: i32,
    /// The batches, in offset order. Records that are in no batch are available, and were never delivered.
    pub batches: Vec<StateBatch>,
}

impl ShareState {
    /// The value for a share partition that has no state.
    pub const NONE: Self = Self {
        state_epoch: 0,
        leader_epoch: LeaderEpoch(0),
        start_offset: Offset(-1),
        delivery_complete_count: -1,
        batches: Vec::new(),
    };

    /// How many records before `end` are neither acknowledged nor archived; `None` if the number is not known.
    pub fn lag(&self, end: Offset) -> Option<i64> {
        let complete = i64::from(self.delivery_complete_count);
        (self.start_offset.0 >= 0 && complete >= 0)
            .then(|| end.0.saturating_sub(self.start_offset.0).saturating_sub(complete))
    }
}

/// Merges batches into a sorted list without overlaps, and drops the offsets before `start`. Where batches overlap, the higher delivery
/// count wins, and then the higher state, so that the order of writes does not matter.
pub(crate) fn combine(batches: impl IntoIterator<Item = StateBatch>, start: Offset) -> Vec<StateBatch> {
    // Each batch adds two borders: +1 at its first offset, and −1 after its last offset.
    let mut borders = Vec::new();
    for batch in batches {
        let first = batch.first_offset.max(start.0);
        let end = batch.last_offset.saturating_add(1);
        if first < end {
            let rank = (batch.delivery_count, batch.delivery_state);
            borders.extend([(first, rank, 1), (end, rank, -1)]);
        }
    }
    borders.sort_unstable();
    let mut open = BTreeMap::<(i16, i8), i32>::new();
    let mut combined = Vec::<StateBatch>::new();
    for (&(offset, rank, step), &(next, ..)) in borders.iter().zip(borders.iter().skip(1)) {
        let count = open.entry(rank).or_default();
        *count += step;
        if *count == 0 {
            open.remove(&rank);
        }
        let Some(&(delivery_count, delivery_state)) = open.keys().next_back().filter(|_| next > offset)
        else {
            continue;
        };
        match combined.last_mut() {
            Some(last)
                if (last.last_offset + 1, last.delivery_count, last.delivery_state)
                    == (offset, delivery_count, delivery_state) =>
            {
                last.last_offset = next - 1;
            }
            _ => combined.push(StateBatch {
                first_offset: offset,
                last_offset: next - 1,
                delivery_state,
                delivery_count,
            }),
        }
    }
    combined
}
