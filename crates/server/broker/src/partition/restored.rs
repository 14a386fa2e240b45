//! A replica of a topic that is being restored.

use storage::{LogError, TierStart};
use types::LeaderEpoch;

use super::Partition;

impl Partition {
    /// Empties the log, and lets it go on at `start`. The topic must be closed in `epoch`. Returns false if that epoch has ended.
    pub(crate) fn start_restored(
        &self,
        epoch: LeaderEpoch,
        start: &TierStart,
        now_ms: i64,
    ) -> Result<bool, LogError> {
        let _alone = self.until_nothing_is_written();
        if self.leader_epoch() != epoch || self.leadership().is_retired() {
            return Ok(false);
        }
        if start.local_start > start.log_start {
            self.truncate(|dirs| dirs.start_after_tier(&self.name, start, now_ms))?;
        } else if (self.log.log_start_offset(), self.log.log_end_offset())
            != (start.log_start, start.log_start)
        {
            self.truncate(|dirs| dirs.start_over_at(&self.name, start.log_start, now_ms))?;
        }
        Ok(true)
    }
}
