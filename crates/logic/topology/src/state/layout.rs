//! How a kind of store keeps the records of its changelog.

use std::any::Any;
use std::fmt::Debug;

use super::keyspace::KEY_BYTES_MAX;
use super::local::Local;
use crate::error::StateError;
use crate::record::{RawRecord, Timestamped};

/// The default of Java's `windowstore.changelog.additional.retention.ms`.
pub(crate) const CHANGELOG_MARGIN_MS: i64 = 24 * 60 * 60 * 1000;

/// A kind of store.
///
/// A task expresses each write as a changelog record, and applies it with the function that a restore uses. Restored
/// state therefore equals the original.
pub(crate) trait Layout: Any + Debug + Send + Sync {
    /// The name in outlines, which never changes.
    fn kind(&self) -> &'static str;

    /// Turns a changelog record, whose key is `key`, into local writes. The record may be damaged.
    fn apply(&self, local: &mut Local, key: &[u8], record: &RawRecord<'_>) -> Result<(), StateError>;

    /// As `apply`, in a restore, where no operator tells the store what has expired.
    fn restore(&self, local: &mut Local, key: &[u8], record: &RawRecord<'_>) -> Result<(), StateError> {
        self.apply(local, key, record)
    }

    /// Writes what `apply` has held back, and deletes a bounded number of expired rows.
    /// Tasks and restores call it before each commit, when the cache is empty.
    fn sweep(&self, _local: &mut Local) -> Result<(), StateError> {
        Ok(())
    }

    /// The local key at which bookkeeping begins, if `sweep` writes some in a store without rows.
    fn rows_end(&self) -> Option<Vec<u8>> {
        None
    }

    /// The value and the time that were last applied for a changelog key.
    fn get<'a>(&self, local: &'a mut Local, key: &[u8]) -> Result<Option<Timestamped<&'a [u8]>>, StateError>;

    /// The parts of a valid changelog record that the codecs of the store have written; `None` if `check_port` is to pass over it.
    fn parts<'a>(&self, key: &'a [u8], value: Option<&'a [u8]>) -> Option<(&'a [u8], Option<&'a [u8]>)> {
        Some((key, value))
    }

    /// The settings of the changelog.
    fn topic_configs(&self) -> Vec<(&'static str, String)> {
        vec![("cleanup.policy", "compact".into())]
    }
}

/// The local key is the record's key. The local value is the record's timestamp, followed by its value.
#[derive(Debug)]
pub(crate) struct KeyValueLayout;

impl Layout for KeyValueLayout {
    fn kind(&self) -> &'static str {
        "key-value"
    }

    fn apply(&self, local: &mut Local, key: &[u8], record: &RawRecord<'_>) -> Result<(), StateError> {
        match record.value {
            Some(value) => local.put(key, &[&record.timestamp.to_be_bytes(), value]),
            None => local.delete(key),
        }
        Ok(())
    }

    fn get<'a>(&self, local: &'a mut Local, key: &[u8]) -> Result<Option<Timestamped<&'a [u8]>>, StateError> {
        local.get(key)?.map(split_timestamp).transpose()
    }
}

/// The parts of a local value of [`KeyValueLayout`].
pub(crate) fn split_timestamp(stored: &[u8]) -> Result<Timestamped<&[u8]>, StateError> {
    let (time, value) =
        stored.split_first_chunk().ok_or_else(|| StateError::Corrupt("a value has no timestamp".into()))?;
    Ok(Timestamped { value, timestamp: i64::from_be_bytes(*time) })
}

/// Fails unless each kind of store has room for the key of this changelog record, with all that its layout adds.
pub(crate) fn admit_key(record: &RawRecord<'_>) -> Result<(), StateError> {
    const ADDED_BYTES_MAX: usize = 64;
    match record.key.map_or(0, <[u8]>::len) + ADDED_BYTES_MAX {
        ..=KEY_BYTES_MAX => Ok(()),
        bytes => Err(StateError::KeyTooLong { bytes, bytes_max: KEY_BYTES_MAX }),
    }
}
