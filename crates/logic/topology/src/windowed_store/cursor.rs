//! Scans of windowed stores as bytes.

use std::ops::{Bound, RangeBounds, RangeInclusive};

use super::layout::{Slot, WindowLayout, floor};
use crate::error::StateError;
use crate::state::{Cursor, Local};

/// Reads rows in the order of their times, and then of their keys.
pub(super) struct WindowCursor {
    layout: WindowLayout,
    /// The only key that is wanted.
    key: Option<Vec<u8>>,
    last_time: i64,
    pub entries: Cursor,
}

#[derive(PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Row {
    pub time: i64,
    /// The changelog key.
    pub key: Vec<u8>,
    /// The timestamp and the value.
    pub stored: Vec<u8>,
}

impl WindowCursor {
    /// Without an index, the rows of one key can only be read forward.
    pub fn new(layout: WindowLayout, key: Option<&[u8]>, times: &RangeInclusive<i64>) -> Self {
        let [from, to] = match key.filter(|_| layout.is_indexed) {
            Some(key) => Slot::around(key, times).map(|slot| slot.index(<[u8]>::to_vec)),
            None => Slot::around(&[], times).map(|slot| slot.row(<[u8]>::to_vec)),
        };
        Self {
            layout,
            key: key.map(Vec::from),
            last_time: *times.end(),
            entries: Cursor::new(from, Some(to)),
        }
    }

    pub fn next(&mut self, local: &mut Local) -> Result<Option<Row>, StateError> {
        while let Some((bytes, stored)) = self.entries.next(local)? {
            let row = |slot: Slot<'_>, stored| Row { time: slot.time, key: slot.to_vec(), stored };
            let slot = match &self.key {
                None => return Ok(Some(row(self.layout.slot_of_row(&bytes)?, stored))),
                Some(_) if self.layout.is_indexed => self.layout.slot_of_index(&bytes)?,
                // All keys have the same few windows. The cursor looks up the key in each, and skips the other rows.
                Some(key) => {
                    let slot = Slot { key, ..self.layout.slot_of_row(&bytes)? };
                    let later = inclusive((Bound::Excluded(slot.time), Bound::Included(self.last_time)));
                    self.entries = Self::new(self.layout, None, &later).entries;
                    slot
                }
            };
            if let Some(stored) = slot.row(|key| local.get(key))? {
                return Ok(Some(row(slot, stored.to_vec())));
            }
        }
        Ok(None)
    }
}

/// The part of `times` that has not expired.
pub(super) fn retained(
    local: &mut Local,
    times: &RangeInclusive<i64>,
) -> Result<RangeInclusive<i64>, StateError> {
    Ok(floor(local)?.max(*times.start())..=*times.end())
}

pub(super) fn inclusive(times: impl RangeBounds<i64>) -> RangeInclusive<i64> {
    let last = match times.end_bound() {
        Bound::Included(time) => *time,
        Bound::Excluded(time) => time.saturating_sub(1),
        Bound::Unbounded => i64::MAX,
    };
    match times.start_bound() {
        Bound::Included(time) => *time..=last,
        Bound::Excluded(&i64::MAX) => RangeInclusive::new(1, 0),
        Bound::Excluded(time) => time + 1..=last,
        Bound::Unbounded => 0..=last,
    }
}
