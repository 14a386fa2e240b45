//! The length of a lap, and the pace at which the logs of the former lap are flushed.
//!
//! Flushing them all at the end of a lap would saturate the disk, and delay the journal's own syncs. So each group of logs has its own
//! position in the first half of the next lap. The second half is the reserve for a disk that lags.

use std::collections::BTreeMap;
use std::sync::{Arc, Weak};

use crate::Log;

/// A lap ends with a flush of each of its logs. It has these sizes at least, if the file permits, so that they are worth it.
const LAP_BYTES_MIN: u64 = 31 << 20;
const LAP_BYTES_OF_LOG: u64 = 1 << 20;
/// So many logs begin their flushes together, and share a commit of the file system.
pub(super) const GROUP_SIZE_MAX: usize = 32;

/// Logs by their names in the entries.
pub(super) type Logs = BTreeMap<Arc<str>, Weak<Log>>;

/// The size at which a lap with this many logs ends.
pub(super) fn lap_bytes(logs: usize) -> u64 {
    LAP_BYTES_MIN.max(logs as u64 * LAP_BYTES_OF_LOG)
}

/// The more logs share the load, the longer each stays unchanged between the two steps of a flush.
pub(super) fn group_size(logs: usize) -> usize {
    (logs / 32).clamp(1, GROUP_SIZE_MAX)
}

/// The lap in the file that is not being written.
#[derive(Debug)]
pub(super) struct FormerLap {
    /// The logs with entries there.
    pub(super) logs: Logs,
    /// Those that still need these entries.
    unflushed: Logs,
    /// The number of logs when the lap ended.
    count: usize,
    /// The position in the current lap at which all flushes are due.
    due_at: u64,
}

impl FormerLap {
    pub(super) fn new(logs: Logs, file_bytes: u64) -> Self {
        let (count, unflushed) = (logs.len(), logs.clone());
        Self { logs, unflushed, count, due_at: lap_bytes(count).min(file_bytes) / 2 }
    }

    /// The number of unflushed logs that are due at this position of the current lap.
    fn due(&self, position: u64) -> usize {
        let may_wait = self.count as u64 * self.due_at.saturating_sub(position) / self.due_at;
        self.unflushed.len().saturating_sub(may_wait as usize)
    }

    /// Whether the next group is due at this position of the current lap.
    pub(super) fn is_due(&self, position: u64) -> bool {
        self.due(position) >= self.group_size().min(self.unflushed.len())
    }

    pub(super) fn group_size(&self) -> usize {
        group_size(self.count)
    }

    /// The logs that are due. It is at least one group, so that an idle journal is freed, too.
    pub(super) fn next_logs(&self, position: u64) -> Logs {
        let next = self.unflushed.iter().take(self.due(position).max(self.group_size()));
        next.map(|(name, log)| (name.clone(), log.clone())).collect()
    }

    /// Returns whether all logs are flushed now.
    pub(super) fn note_flushed(&mut self, logs: &Logs) -> bool {
        logs.keys().for_each(|name| _ = self.unflushed.remove(name));
        self.unflushed.is_empty()
    }
}
