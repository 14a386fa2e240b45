//! The records of a source topic as the changelog records of its table.

use std::fmt;
use std::sync::Arc;

use super::Graph;
use crate::codec::CodecError;
use crate::error::{OnError, Stage, caught};
use crate::record::RawRecord;
use crate::state::admit_key;

/// Gets a record, the largest time before it, and buffers for a key and a value. Returns what the table writes to its store.
type Convert = dyn for<'a> Fn(&mut RawRecord<'_>, i64, &'a mut [Vec<u8>; 2]) -> Result<RawRecord<'a>, (Stage, CodecError)>
    + Send
    + Sync;

/// Treats records as the task has treated them, so that the restored table equals the original. Each restore needs a clone.
#[derive(Clone)]
pub struct SourceRows {
    convert: Arc<Convert>,
    /// The stages whose failures the task has skipped.
    skips: Vec<Stage>,
    skipped: u64,
    time: i64,
    buffers: [Vec<u8>; 2],
}

impl SourceRows {
    pub(crate) fn new(convert: Arc<Convert>) -> Self {
        Self { convert, skips: Vec::new(), skipped: 0, time: -1, buffers: Default::default() }
    }

    /// The changelog record, or `None` if the table drops the record. It runs codecs of the application.
    ///
    /// # Errors
    /// If a codec answers "wait", or if it fails and its policy is to stop.
    pub fn row(&mut self, record: &mut RawRecord<'_>) -> Result<Option<RawRecord<'_>>, CodecError> {
        let converted = caught(|| (self.convert)(record, self.time, &mut self.buffers));
        match converted.map_err(|cause| (Stage::Panic, CodecError::Invalid(cause))).flatten() {
            Ok(row) if admit_key(&row).is_err() && self.skips.contains(&Stage::Producing) => {
                self.skipped += 1;
                Ok(None)
            }
            Ok(row) => {
                self.time = self.time.max(row.timestamp);
                Ok((row.key.is_some() && row.timestamp >= 0).then_some(row))
            }
            Err((stage, CodecError::Invalid(_))) if self.skips.contains(&stage) => {
                self.skipped += 1;
                Ok(None)
            }
            Err((_, error)) => Err(error),
        }
    }

    /// Counts a record that cannot be unpacked as skipped. Returns `false` if the policy is to stop.
    pub fn skip_unreadable(&mut self) -> bool {
        let skips = self.skips.contains(&Stage::Decoding);
        self.skipped += u64::from(skips);
        skips
    }

    /// The number of skipped records since the last call. They get no second dead letter.
    pub fn take_skipped(&mut self) -> u64 {
        std::mem::take(&mut self.skipped)
    }
}

impl fmt::Debug for SourceRows {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("SourceRows").finish_non_exhaustive()
    }
}

impl Graph {
    /// Whether a task continues after a failure in this stage.
    pub fn skips(&self, stage: Stage) -> bool {
        self.policies.get(&stage).is_some_and(|policy| *policy != OnError::Stop)
    }

    /// The policy can be set after the tables are declared.
    pub(super) fn apply_policy_to_restores(&mut self) {
        let skips = Vec::from_iter(self.policies.keys().copied().filter(|stage| self.skips(*stage)));
        for rows in self.stores.iter_mut().flat_map(|store| &mut store.description.source) {
            rows.skips.clone_from(&skips);
        }
    }
}
