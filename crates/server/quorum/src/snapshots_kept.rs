//! When a replica takes snapshots of the committed metadata, and removes the old ones with the log before them.

use std::sync::Arc;
use std::time::Duration;

use metadata::MetadataImage;
use raft::OffsetAndEpoch;

use crate::raft_driver::RaftDriver;
use crate::snapshot_file::SnapshotHead;
use crate::snapshot_taker::{SnapshotFailure, SnapshotTaker, snapshot_id};

impl SnapshotTaker {
    /// Counts `committed_bytes` of records, and begins a snapshot of `image`, the newest one, if that is due.
    pub fn take_if_due(
        &mut self,
        raft: &RaftDriver,
        image: Arc<MetadataImage>,
        committed_bytes: usize,
        now: Duration,
    ) {
        if raft.log.lowering_end().is_some() {
            self.purge.image = Some(image.clone());
        }
        if self.is_due(committed_bytes, now) {
            self.take(raft, image, now);
        }
    }

    /// Begins a snapshot of `image`, unless the log has one.
    pub(crate) fn take(&mut self, raft: &RaftDriver, image: Arc<MetadataImage>, now: Duration) {
        let last = image.provenance.offset;
        let control_records = raft.control_records();
        let head = SnapshotHead {
            last_contained_log_timestamp_ms: image.provenance.append_time_ms,
            kraft_version: control_records.kraft_version_at(last),
            voters: control_records.voters_at(last).cloned(),
        };
        if Some(snapshot_id(&image)) > raft.log.newest_snapshot() {
            self.begin(image, head, raft.clock.now_ms(), now);
        }
    }
}

impl RaftDriver {
    /// A snapshot was written, or could not be.
    pub fn snapshot_finished(&mut self, result: Result<OffsetAndEpoch, SnapshotFailure>) {
        match result {
            Ok(id) => self.log.add_snapshot(id),
            Err(error) => {
                tracing::error!(code = "metadata-log-failed", %error, "no metadata snapshot could be written");
            }
        }
        self.clean();
    }

    /// Removes expired snapshots and log. If a full disk prevents this, it is tried again later.
    pub fn clean(&mut self) {
        match self.log.clean(self.clock.now_ms()) {
            Ok(Some(start)) => self.replica.handle_log_start_advanced(start),
            Ok(None) => {}
            Err(error) => {
                tracing::error!(code = "metadata-log-failed", %error, "old metadata snapshots cannot be removed");
            }
        }
    }
}
