//! Values by key and time, each of which expires at a time of its own. Versioned stores and stream joins keep them.
//!
//! | local key | value |
//! |---|---|
//! | `HEAD` | the fields of [`History`] |
//! | `ENTRY`, key with length, time, any suffix | time, value |
//! | `EXPIRY`, time of expiry, local key of the entry | nothing |
//! | `LATEST`, key | time, value; it never expires |

use std::ops::{ControlFlow, RangeInclusive};

use super::cursor::Cursor;
use super::joined_key::with_joined;
use super::keyspace::Direction;
use super::layout::split_timestamp;
use super::local::Local;
use crate::codec::{Fields, put_sized};
use crate::error::StateError;
use crate::record::Timestamped;

const HEAD: u8 = 0;
const ENTRY: u8 = 1;
const EXPIRY: u8 = 2;
const LATEST: u8 = 3;
/// After a jump of time, the deletions are spread over many writes, so that the write buffer stays small.
const SWEEP_ENTRIES_MAX: usize = 256;
/// The most for which expired entries stay, so that one scan deletes many. Readers have to ignore them.
const SWEEP_DELAY_MS_MAX: i64 = 1000;

/// What a store knows about all its entries. A write loads it, changes entries, and saves it.
pub(crate) struct History {
    /// The largest time that was written, and at least 0.
    pub time: i64,
    /// How often it was saved.
    pub writes: i64,
    /// No entry expires earlier.
    first_expiry: i64,
}

impl History {
    /// What the longer of an entry's two local keys has beside the key and the suffix.
    pub const KEY_EXTRA_BYTES: usize = 2 * (1 + size_of::<i64>()) + size_of::<i32>();

    pub fn load(local: &mut Local) -> Result<Self, StateError> {
        let Some(bytes) = local.get(&[HEAD])? else {
            return Ok(Self { time: 0, writes: 0, first_expiry: i64::MAX });
        };
        let read = |mut fields: Fields<'_>| {
            Some(Self { time: fields.i64()?, writes: fields.i64()?, first_expiry: fields.i64()? })
        };
        read(Fields(bytes)).ok_or_else(|| StateError::Corrupt("the head of a history is too short".into()))
    }

    /// Sets an entry, whose value begins with its time.
    pub fn insert(&mut self, local: &mut Local, entry: &[u8], value: &[&[u8]], expiry: i64) {
        local.put(entry, value);
        expiry_key(expiry, entry, |key| local.put(key, &[]));
        self.first_expiry = self.first_expiry.min(expiry);
    }

    pub fn remove(local: &mut Local, entry: &[u8], expiry: i64) {
        local.delete(entry);
        expiry_key(expiry, entry, |key| local.delete(key));
    }

    /// Ends a write, and deletes entries whose expiry is more than `retention_ms` ago.
    pub fn save(mut self, local: &mut Local, retention_ms: i64) -> Result<(), StateError> {
        let horizon = self.time - retention_ms;
        if self.first_expiry.saturating_add(SWEEP_DELAY_MS_MAX.min(retention_ms / 8)) < horizon {
            self.sweep(local, horizon)?;
        }
        self.writes += 1;
        self.put_head(local);
        Ok(())
    }

    /// Ends a change that does not count as a write.
    pub fn put_head(self, local: &mut Local) {
        local.put(
            &[HEAD],
            &[[self.time, self.writes, self.first_expiry].map(i64::to_be_bytes).as_flattened()],
        );
    }

    fn sweep(&mut self, local: &mut Local, horizon: i64) -> Result<(), StateError> {
        let [from, to] = [self.first_expiry, horizon].map(|time| expiry_key(time, &[], <[u8]>::to_vec));
        let mut cursor = Cursor::new(from, Some(to));
        for _ in 0..SWEEP_ENTRIES_MAX {
            let Some((key, _)) = cursor.next(local)? else {
                self.first_expiry = horizon;
                break;
            };
            let Timestamped { value: entry, timestamp } = split_timestamp(&key[1..])?;
            local.delete(entry);
            local.delete(&key);
            self.first_expiry = timestamp;
        }
        Ok(())
    }

    /// The local key of an entry, with room for a suffix.
    pub fn entry_key(key: &[u8], time: i64) -> Vec<u8> {
        let mut entry = Vec::with_capacity(key.len() + 24);
        entry.push(ENTRY);
        put_sized(&mut entry, key);
        entry.extend(time.to_be_bytes());
        entry
    }

    pub fn latest_key<T>(key: &[u8], work: impl FnOnce(&[u8]) -> T) -> T {
        with_joined(&[&[LATEST], key], work)
    }

    /// The entries of a key at these times, oldest first.
    pub fn entries(key: &[u8], times: RangeInclusive<i64>) -> Cursor {
        let (from, to) = bounds(key, times);
        Cursor::new(from, Some(to))
    }

    /// The value of the first of those entries in a direction.
    pub fn first(
        local: &mut Local,
        key: &[u8],
        times: RangeInclusive<i64>,
        direction: Direction,
    ) -> Result<Option<Vec<u8>>, StateError> {
        let ((from, to), mut found) = (bounds(key, times), None);
        local.scan(&from, Some(&to), direction, &mut |_, value| {
            found = Some(value.to_vec());
            ControlFlow::Break(())
        })?;
        Ok(found)
    }
}

fn bounds(key: &[u8], times: RangeInclusive<i64>) -> (Vec<u8>, Vec<u8>) {
    let (from, to) = times.into_inner();
    // As bytes, the successor of the largest time is still larger.
    (History::entry_key(key, from.max(0)), History::entry_key(key, to.max(-1).wrapping_add(1)))
}

fn expiry_key<T>(expiry: i64, entry: &[u8], work: impl FnOnce(&[u8]) -> T) -> T {
    with_joined(&[&[EXPIRY], &expiry.to_be_bytes(), entry], work)
}
