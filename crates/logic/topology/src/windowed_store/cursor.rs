//! Scans of windowed stores as bytes.

use std::ops::{Bound, RangeBounds, RangeInclusive};

use super::layout::{Slot, WindowLayout, floor};
use crate::error::StateError;
use crate::state::{Cursor, Direction, Local, after_prefix};

/// After this many unwanted rows, a new scan is cheaper than reading on.
const MISSES_MAX: usize = 64;

/// The encoded keys that are wanted, without their windows.
#[derive(Clone)]
pub(crate) enum Keys {
    One(Vec<u8>),
    /// The inclusive start and the exclusive end.
    Range(Vec<u8>, Option<Vec<u8>>),
}

impl Keys {
    pub const ALL: Self = Self::Range(Vec::new(), None);
}

/// Reads rows in the order of their times, and then of their keys.
pub(super) struct WindowCursor {
    layout: WindowLayout,
    keys: Keys,
    /// The local keys of the whole scan: the inclusive start and the exclusive end.
    bounds: [Vec<u8>; 2],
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
    pub fn new(layout: WindowLayout, keys: Keys, times: &RangeInclusive<i64>) -> Self {
        let bounds = match &keys {
            Keys::One(key) if layout.is_indexed => {
                Slot::around(key, times).map(|slot| slot.index(<[u8]>::to_vec))
            }
            _ => rows_of(times),
        };
        Self { layout, keys, entries: Cursor::new(bounds[0].clone(), Some(bounds[1].clone())), bounds }
    }

    pub fn next(&mut self, local: &mut Local) -> Result<Option<Row>, StateError> {
        let mut misses = 0;
        while let Some((bytes, stored)) = self.entries.next(local)? {
            let row = |slot: Slot<'_>, stored| Row { time: slot.time, key: slot.to_vec(), stored };
            let slot = match &self.keys {
                Keys::One(_) if self.layout.is_indexed => self.layout.slot_of_index(&bytes)?,
                // All keys have the same few windows. The cursor looks up the key in each, and skips the other rows.
                Keys::One(key) => {
                    let slot = Slot { key, ..self.layout.slot_of_row(&bytes)? };
                    self.entries = self.beyond(rows_of(&(slot.time..=slot.time)));
                    slot
                }
                Keys::Range(from, to) => {
                    let slot = self.layout.slot_of_row(&bytes)?;
                    if slot.key >= &from[..] && to.as_deref().is_none_or(|to| slot.key < to) {
                        return Ok(Some(row(slot, stored)));
                    }
                    misses += 1;
                    if misses % MISSES_MAX == 0
                        && let Some(gap) = gaps(slot.time, from, to.as_deref())
                            .into_iter()
                            .find(|[start, end]| (start..end).contains(&&bytes))
                    {
                        self.entries = self.beyond(gap);
                    }
                    continue;
                }
            };
            if let Some(stored) = slot.row(|key| local.get(key))? {
                return Ok(Some(row(slot, stored.to_vec())));
            }
        }
        Ok(None)
    }

    /// The rest of the scan after a range of local keys.
    fn beyond(&self, [start, end]: [Vec<u8>; 2]) -> Cursor {
        let mut rest = match self.entries.direction {
            Direction::Forward => Cursor::new(end, Some(self.bounds[1].clone())),
            Direction::Backward => Cursor::new(self.bounds[0].clone(), Some(start)),
        };
        rest.direction = self.entries.direction;
        rest
    }
}

fn rows_of(times: &RangeInclusive<i64>) -> [Vec<u8>; 2] {
    Slot::around(&[], times).map(|slot| slot.row(<[u8]>::to_vec))
}

/// The ranges of local keys before and after the wanted rows of one time.
fn gaps(time: i64, from: &[u8], to: Option<&[u8]>) -> [[Vec<u8>; 2]; 2] {
    // The row of a wanted key that is a prefix of `to` can follow `to`, because a tail is appended to the key.
    let limit = to.and_then(|to| match (0..to.len()).find(|length| to[..*length] >= *from) {
        Some(length) => after_prefix(&to[..length]),
        None => Some(to.to_vec()),
    });
    let ([start, end], at) =
        (rows_of(&(time..=time)), |key| Slot { key, time, tail: &[] }.row(<[u8]>::to_vec));
    [[start, at(from)], [limit.as_deref().map_or(end.clone(), at), end]]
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
