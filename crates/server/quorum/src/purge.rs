//! The way back to Apache Kafka. When one of Milena's own features is lowered, each replica *purges* its history: it begins a new segment,
//! writes a snapshot that reaches this segment, and deletes all before it.
//!
//! *Invariant:* the record that lowers the feature is deleted last. So a start after a crash finds it, and purges again. A replica that was
//! away fetches either that record, or a snapshot that replaces its whole log.

use std::time::Duration;

use crate::metadata_log::MetadataLogError;
use crate::raft_driver::RaftDriver;
use crate::snapshot_taker::{SnapshotTaker, snapshot_id};

/// Between two attempts while the disk fails.
const RETRY_PAUSE: Duration = Duration::from_secs(10);

impl SnapshotTaker {
    /// Takes the next step of a purge, if one is due. To be called after each commit and each finished snapshot.
    pub fn purge(&mut self, raft: &mut RaftDriver, now: Duration) {
        if let Err(error) = self.try_purge(raft, now) {
            self.purge.retry_at = now + RETRY_PAUSE;
            tracing::error!(code = "metadata-log-failed", %error, "the records of a lowered feature cannot be removed");
        }
    }

    /// Completes a purge before the node stops, as far as its records are committed.
    #[io::boxed]
    pub async fn finish_purge(&mut self, raft: &mut RaftDriver, now: Duration) {
        self.purge(raft, now);
        while self.purge.image.is_some() && self.is_running() {
            raft.snapshot_finished(self.finished().await);
            self.purge(raft, now);
        }
    }

    fn try_purge(&mut self, raft: &mut RaftDriver, now: Duration) -> Result<(), MetadataLogError> {
        while let Some(image) = self.purge.image.clone() {
            let Some(lowered) = raft.log.lowering_end() else {
                self.purge = Default::default();
                raft.publish();
                tracing::info!("the metadata log no longer has records of the lowered feature");
                break;
            };
            let committed = snapshot_id(&image).offset;
            if committed < lowered || self.is_running() {
                break;
            }
            let is_paused = now < self.purge.retry_at;
            match self.purge.segment.filter(|start| (lowered..=raft.log.end().offset).contains(start)) {
                Some(start) if raft.log.newest_snapshot().is_some_and(|id| id.offset >= start) => {
                    self.purge.segment = None;
                    raft.log.keep_only_newest(raft.clock.now_ms())?;
                    raft.log_start_advanced(raft.log.start_offset());
                    // A truncation may have removed the new segment. Then the next attempt begins another one.
                    self.purge.retry_at = now + RETRY_PAUSE;
                }
                Some(start) if committed >= start && !is_paused => {
                    self.purge.retry_at = now + RETRY_PAUSE;
                    self.take(raft, image, now);
                }
                // A second lowering, during the purge for the first one, does not wait.
                None if !is_paused || self.purge.segment.take().is_some() => {
                    self.purge.retry_at = now;
                    self.purge.segment = Some(raft.log.roll(raft.clock.now_ms())?);
                }
                _ => break,
            }
        }
        Ok(())
    }
}
