//! The layout of versioned stores (KIP-889).
//!
//! The latest value of a key takes one lookup. Replaced values and tombstones are entries of a [`History`], which expire when
//! their validity has ended. Each is stored as its time, a byte that is 0 for a tombstone, and the value.

use std::ops::RangeInclusive;

use super::history::History;
use super::keyspace::Direction;
use super::layout::{CHANGELOG_MARGIN_MS, Layout, split_timestamp};
use super::local::Local;
use crate::error::StateError;
use crate::record::{RawRecord, Timestamped};

/// A value of a versioned store. Its times are in milliseconds since 1970.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Version<V> {
    /// The value.
    pub value: V,
    /// The first time at which it is valid.
    pub valid_from: i64,
    /// The time of the next value or tombstone, if there is one.
    pub valid_to: Option<i64>,
}

impl Version<Vec<u8>> {
    pub(crate) fn decode<V, E>(self, decode: impl FnOnce(&[u8]) -> Result<V, E>) -> Result<Version<V>, E> {
        Ok(Version { value: decode(&self.value)?, valid_from: self.valid_from, valid_to: self.valid_to })
    }
}

/// What has become of a write to a versioned store.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Validity {
    /// It is the latest version of its key.
    Latest,
    /// It is out of order, and valid before this time, in milliseconds since 1970.
    Until(i64),
    /// It is older than the history of the store, and was dropped.
    Expired,
}

#[derive(Clone, Copy, Debug)]
pub(crate) struct VersionedLayout {
    pub history_ms: i64,
}

impl VersionedLayout {
    /// What would become of a write with this time.
    pub fn validity(&self, local: &mut Local, key: &[u8], time: i64) -> Result<Validity, StateError> {
        let store_time = History::load(local)?.time;
        if time >= store_time {
            return Ok(Validity::Latest);
        }
        if time < store_time - self.history_ms {
            return Ok(Validity::Expired);
        }
        let latest = self.get(local, key)?.map(|latest| latest.timestamp);
        if latest.is_some_and(|latest| latest <= time) {
            return Ok(Validity::Latest);
        }
        Ok(next_entry_time(local, key, time)?.or(latest).map_or(Validity::Latest, Validity::Until))
    }

    /// Appends the value that is valid at `time` to `out`, and returns its time.
    pub fn as_of(
        &self,
        local: &mut Local,
        key: &[u8],
        time: i64,
        out: &mut Vec<u8>,
    ) -> Result<Option<i64>, StateError> {
        let mut found = |version: Timestamped<&[u8]>| {
            out.extend_from_slice(version.value);
            version.timestamp
        };
        if let Some(latest) = self.get(local, key)?.filter(|latest| latest.timestamp <= time) {
            return Ok(Some(found(latest)));
        }
        if time < self.horizon(local)? {
            return Ok(None);
        }
        let Some(stored) = History::first(local, key, 0..=time, Direction::Backward)? else {
            return Ok(None);
        };
        Ok(value_of(&stored)?.map(found))
    }

    /// The oldest `count_max` values that are valid at any of these times. Before the history, only the latest value is known.
    pub fn versions(
        &self,
        local: &mut Local,
        key: &[u8],
        times: RangeInclusive<i64>,
        count_max: usize,
    ) -> Result<Vec<Version<Vec<u8>>>, StateError> {
        let version = |found: Timestamped<&[u8]>, valid_to| Version {
            value: found.value.to_vec(),
            valid_from: found.timestamp,
            valid_to,
        };
        let latest = self.get(local, key)?.map(|latest| version(latest, None));
        let latest_time = latest.as_ref().map(|latest| latest.valid_from);
        let from = self.horizon(local)?.max(*times.start());
        // The end also hides the entries that a commit adds during a query.
        let to = latest_time.map_or(i64::MAX, |time| time - 1).min(*times.end());
        let mut versions = Vec::new();
        let mut next = Some(from);
        while let Some(time) = next.filter(|time| *time <= to && versions.len() < count_max) {
            next = next_entry_time(local, key, time)?.or(latest_time);
            if let Some(stored) = History::first(local, key, 0..=time, Direction::Backward)? {
                versions.extend(value_of(&stored)?.map(|found| version(found, next)));
            }
        }
        versions.extend(latest.filter(|latest| !times.is_empty() && latest.valid_from <= *times.end()));
        versions.truncate(count_max);
        Ok(versions)
    }

    /// The first time of the history.
    fn horizon(&self, local: &mut Local) -> Result<i64, StateError> {
        Ok(History::load(local)?.time - self.history_ms)
    }
}

impl Layout for VersionedLayout {
    fn kind(&self) -> &'static str {
        "versioned"
    }

    fn apply(&self, local: &mut Local, key: &[u8], record: &RawRecord<'_>) -> Result<(), StateError> {
        let time = record.timestamp;
        if time < 0 {
            return Err(StateError::Corrupt("a version has no timestamp".into()));
        }
        let stored: [&[u8]; 3] =
            [&time.to_be_bytes(), &[u8::from(record.value.is_some())], record.value.unwrap_or_default()];
        let (mut history, entry) = (History::load(local)?, History::entry_key(key, time));
        let validity = self.validity(local, key, time)?;
        // A tombstone can expire at its own time, and must not take along what replaces it.
        if validity != Validity::Expired && time <= history.time && local.get(&entry)?.is_some() {
            History::remove(local, &entry, time);
        }
        match validity {
            Validity::Expired => return Ok(()),
            Validity::Until(end) => history.insert(local, &entry, &stored, end),
            Validity::Latest => {
                if let Some(replaced) = History::latest_key(key, |key| local.get(key))?.map(<[u8]>::to_vec) {
                    let since = split_timestamp(&replaced)?.timestamp;
                    if since < time {
                        history.insert(local, &History::entry_key(key, since), &[&replaced], time);
                    }
                }
                if record.value.is_some() {
                    History::latest_key(key, |key| local.put(key, &stored));
                } else {
                    History::latest_key(key, |key| local.delete(key));
                    history.insert(local, &entry, &stored, time);
                }
            }
        }
        history.time = history.time.max(time);
        history.save(local, self.history_ms)
    }

    fn get<'a>(&self, local: &'a mut Local, key: &[u8]) -> Result<Option<Timestamped<&'a [u8]>>, StateError> {
        History::latest_key(key, |key| local.get(key))?.map_or(Ok(None), value_of)
    }

    fn topic_configs(&self) -> Vec<(&'static str, String)> {
        vec![
            ("cleanup.policy", "compact".into()),
            ("min.compaction.lag.ms", self.history_ms.saturating_add(CHANGELOG_MARGIN_MS).to_string()),
        ]
    }
}

fn next_entry_time(local: &mut Local, key: &[u8], after: i64) -> Result<Option<i64>, StateError> {
    let Some(from) = after.checked_add(1) else { return Ok(None) };
    let next = History::first(local, key, from..=i64::MAX, Direction::Forward)?;
    next.map(|stored| Ok(split_timestamp(&stored)?.timestamp)).transpose()
}

/// `None` for a tombstone.
fn value_of(stored: &[u8]) -> Result<Option<Timestamped<&[u8]>>, StateError> {
    let Timestamped { value, timestamp } = split_timestamp(stored)?;
    Ok(value.strip_prefix(&[1]).map(|value| Timestamped { value, timestamp }))
}
