//! The local bytes of window stores and session stores.
//!
//! Rows are ordered by time, so that closed and expired ones are a range. Rows before the *floor* have expired. They are
//! deleted at commits, when no cache and no emit needs them any more.

use std::ops::{ControlFlow, RangeInclusive};

use crate::codec::Fields;
use crate::error::StateError;
use crate::record::{RawRecord, Timestamped};
use crate::state::{CHANGELOG_MARGIN_MS, Cursor, Direction, KeyValueLayout, Layout, Local, with_joined};

/// Followed by time, key and tail. The value is that of a key-value store.
const ROW: &[u8] = &[0];
/// Followed by the length of the key, key, time and tail. The value is empty.
const INDEX: &[u8] = &[1];
const FLOOR: &[u8] = &[2];
/// The local key at which the deletion of expired rows continues.
const SWEPT: &[u8] = &[3];
/// The last sequence number other than 0.
pub(super) const SEQUENCE: &[u8] = &[4];

#[derive(Clone, Copy, Debug)]
pub(crate) struct WindowLayout {
    /// Sessions have no size.
    pub size_ms: Option<i64>,
    pub retention_ms: i64,
    /// The retention that Java would declare. A streams group refuses members whose topics have other settings.
    pub logged_ms: i64,
    /// How much longer a restore keeps rows.
    pub restore_margin_ms: i64,
    /// Whether the rows of a key can be scanned.
    pub is_indexed: bool,
}

/// The parts of a changelog key.
#[derive(Clone, Copy)]
pub(crate) struct Slot<'a> {
    pub key: &'a [u8],
    /// The start of a window, or the end of a session.
    pub time: i64,
    /// The sequence number of a window, or the start of a session.
    pub tail: &'a [u8],
}

impl Slot<'_> {
    pub(super) fn to_vec(self) -> Vec<u8> {
        [self.key, &self.time.to_be_bytes(), self.tail].concat()
    }

    pub(super) fn row<T>(self, work: impl FnOnce(&[u8]) -> T) -> T {
        with_joined(&[ROW, &self.time.to_be_bytes(), self.key, self.tail], work)
    }

    pub(super) fn index<T>(self, work: impl FnOnce(&[u8]) -> T) -> T {
        let length = (self.key.len() as u32).to_be_bytes();
        with_joined(&[INDEX, &length, self.key, &self.time.to_be_bytes(), self.tail], work)
    }

    /// The inclusive start and the exclusive end of some times. The bytes of a wrapped time follow those of all others.
    pub(super) fn around<'a>(key: &'a [u8], times: &RangeInclusive<i64>) -> [Slot<'a>; 2] {
        [0.max(*times.start()), (-1).max(*times.end()).wrapping_add(1)].map(|time| Slot {
            key,
            time,
            tail: &[],
        })
    }
}

impl WindowLayout {
    /// The floor at which `newest` is the latest time.
    pub fn floor_at(&self, newest: i64) -> i64 {
        newest.saturating_sub(self.retention_ms - 1)
    }

    /// Splits a changelog key.
    pub fn slot<'a>(&self, bytes: &'a [u8]) -> Result<Slot<'a>, StateError> {
        let (rest, tail) = self.split_tail(bytes)?;
        let (key, time) = rest.split_last_chunk().ok_or_else(no_window)?;
        Ok(Slot { key, time: i64::from_be_bytes(*time), tail })
    }

    pub(super) fn slot_of_row<'a>(&self, bytes: &'a [u8]) -> Result<Slot<'a>, StateError> {
        let (rest, tail) = self.split_tail(&bytes[ROW.len()..])?;
        let (time, key) = rest.split_first_chunk().ok_or_else(no_window)?;
        Ok(Slot { key, time: i64::from_be_bytes(*time), tail })
    }

    pub(super) fn slot_of_index<'a>(&self, bytes: &'a [u8]) -> Result<Slot<'a>, StateError> {
        self.slot(&bytes[INDEX.len() + size_of::<u32>()..])
    }

    /// Visits the rows of a key that have not expired, the latest first. It needs the index.
    pub fn visit_backward(
        &self,
        local: &mut Local,
        key: &[u8],
        times: RangeInclusive<i64>,
        visit: &mut dyn FnMut(Slot<'_>) -> ControlFlow<()>,
    ) -> Result<(), StateError> {
        let [from, to] = Slot::around(key, &(floor(local)?.max(*times.start())..=*times.end()));
        let mut result = Ok(());
        let mut visit = |bytes: &[u8], _: &[u8]| {
            self.slot_of_index(bytes).map(&mut *visit).unwrap_or_else(|error| {
                result = Err(error);
                ControlFlow::Break(())
            })
        };
        from.index(|from| to.index(|to| local.scan(from, Some(to), Direction::Backward, &mut visit)))?;
        result
    }

    /// Writes a row before the floor, which a later sweep deletes.
    pub(super) fn write_expired(
        &self,
        local: &mut Local,
        key: &[u8],
        record: &RawRecord<'_>,
    ) -> Result<(), StateError> {
        let slot = self.slot(key)?;
        let row = slot.row(<[u8]>::to_vec);
        if local.get(SWEPT)?.is_some_and(|swept| *swept > *row) {
            local.put(SWEPT, &[&row]);
        }
        self.write(local, slot, record)
    }

    fn split_tail<'a>(&self, bytes: &'a [u8]) -> Result<(&'a [u8], &'a [u8]), StateError> {
        let length = if self.size_ms.is_some() { size_of::<i32>() } else { size_of::<i64>() };
        Ok(bytes.split_at(bytes.len().checked_sub(length).ok_or_else(no_window)?))
    }

    fn write(&self, local: &mut Local, slot: Slot<'_>, record: &RawRecord<'_>) -> Result<(), StateError> {
        if self.is_indexed {
            slot.index(|key| if record.value.is_some() { local.put(key, &[]) } else { local.delete(key) });
        }
        slot.row(|key| KeyValueLayout.apply(local, key, record))
    }
}

impl Layout for WindowLayout {
    fn kind(&self) -> &'static str {
        if self.size_ms.is_some() { "window" } else { "session" }
    }

    fn apply(&self, local: &mut Local, key: &[u8], record: &RawRecord<'_>) -> Result<(), StateError> {
        let slot = self.slot(key)?;
        let start = Fields(slot.tail).i64().unwrap_or(slot.time);
        if !(0..=slot.time).contains(&start) {
            return Err(no_window());
        }
        if self.size_ms.is_some() && slot.tail != [0; 4] {
            local.put(SEQUENCE, &[slot.tail]);
        }
        if slot.time < floor(local)? { Ok(()) } else { self.write(local, slot, record) }
    }

    fn restore(&self, local: &mut Local, key: &[u8], record: &RawRecord<'_>) -> Result<(), StateError> {
        self.apply(local, key, record)?;
        raise_floor(local, self.floor_at(self.slot(key)?.time - self.restore_margin_ms)).map(drop)
    }

    fn get<'a>(&self, local: &'a mut Local, key: &[u8]) -> Result<Option<Timestamped<&'a [u8]>>, StateError> {
        self.slot(key)?.row(|key| KeyValueLayout.get(local, key))
    }

    /// A commit deletes somewhat more rows than it can have added. That keeps pace, and bounds the write buffer.
    fn sweep(&self, local: &mut Local) -> Result<(), StateError> {
        let mut end = [ROW, &floor(local)?.to_be_bytes()].concat();
        let start = local.get(SWEPT)?.unwrap_or(ROW).to_vec();
        if start >= end {
            return Ok(());
        }
        let (mut rows, mut budget) =
            (Cursor::new(start, Some(end.clone())), 4096 + local.written_keys() * 3 / 2);
        while let Some((key, _)) = rows.next(local)? {
            if budget == 0 {
                end = key;
                break;
            }
            budget -= 1;
            self.write(local, self.slot_of_row(&key)?, &RawRecord::new(None, None, 0))?;
        }
        local.put(SWEPT, &[&end]);
        Ok(())
    }

    fn rows_end(&self) -> Option<Vec<u8>> {
        Some(INDEX.to_vec())
    }

    fn topic_configs(&self) -> Vec<(&'static str, String)> {
        let retention_ms = self.logged_ms.saturating_add(CHANGELOG_MARGIN_MS);
        vec![("cleanup.policy", "compact,delete".into()), ("retention.ms", retention_ms.to_string())]
    }
}

/// The first time that has not expired.
pub(crate) fn floor(local: &mut Local) -> Result<i64, StateError> {
    if let Some(floor) = local.floor.filter(|_| !local.is_foreign) {
        return Ok(floor);
    }
    let floor = local.get(FLOOR)?.and_then(|bytes| Fields(bytes).i64()).unwrap_or(0);
    Ok(*local.floor.insert(floor))
}

/// Lets the rows before `time` expire, and returns the floor.
pub(crate) fn raise_floor(local: &mut Local, time: i64) -> Result<i64, StateError> {
    if time > floor(local)? {
        local.put(FLOOR, &[&time.to_be_bytes()]);
        local.floor = Some(time);
    }
    floor(local)
}

fn no_window() -> StateError {
    StateError::Corrupt("a key does not end with a valid window".into())
}
