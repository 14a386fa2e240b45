//! The observer's task: follows the quorum, and publishes committed metadata.

use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use tokio::sync::watch;
use tokio::time::Instant;

use super::{ObserverError, open};
use crate::quorum_info::QuorumInfo;
use crate::raft_driver::{QuorumOptions, RaftDriver};
use crate::snapshot_taker::SnapshotTaker;
use crate::standby::Standby;
use crate::{ImagePublisher, MetadataLogError, QuorumActivity};

/// How often old snapshots and the log before them are checked for removal (as in Kafka), and appended records are made
/// durable.
const MAINTENANCE_INTERVAL: Duration = Duration::from_secs(60);

pub(super) struct ObserverDriver {
    raft: RaftDriver,
    standby: Standby,
    publisher: ImagePublisher,
    snapshots: SnapshotTaker,
    started_at: Instant,
}

impl ObserverDriver {
    pub(super) async fn open(
        options: QuorumOptions,
        data_directory: &Path,
        publisher: ImagePublisher,
    ) -> Result<Self, ObserverError> {
        let (blocking, disk, log) = (options.blocking, options.disk.clone(), options.log.clone());
        let data_directory = data_directory.to_owned();
        let raft = blocking.run(move || open::open(&options, &data_directory)).await?;
        let directory = raft.directory().to_owned();
        let snapshots = SnapshotTaker::new(disk, directory, blocking, &log, Duration::ZERO);
        Ok(Self { raft, standby: Standby::new(blocking), publisher, snapshots, started_at: Instant::now() })
    }

    pub(super) fn quorum(&self) -> watch::Receiver<QuorumInfo> {
        self.raft.infos()
    }

    pub(super) fn activity(&self) -> Arc<QuorumActivity> {
        self.raft.activity().clone()
    }

    /// Follows the quorum until it is stopped, or fails.
    pub(super) async fn run(mut self, mut stop: watch::Receiver<bool>) -> Result<(), ObserverError> {
        let mut maintain_at = Instant::now() + MAINTENANCE_INTERVAL;
        loop {
            if let Some(bytes) = self.standby.publish(&mut self.raft, &self.publisher).await? {
                let (image, now) = (self.publisher.latest(), self.started_at.elapsed());
                self.snapshots.take_if_due(&self.raft, image, bytes, now);
            }
            self.snapshots.purge(&mut self.raft, self.started_at.elapsed());
            tokio::select! {
                biased;
                () = stopped(&mut stop) => break,
                finished = self.snapshots.finished() => self.raft.snapshot_finished(finished),
                event = self.raft.next_event() => self.raft.handle(event).await?,
                () = tokio::time::sleep_until(maintain_at) => {
                    maintain_at = Instant::now() + MAINTENANCE_INTERVAL;
                    self.flush().await?;
                    self.raft.clean();
                }
            }
        }
        self.snapshots.finish_purge(&mut self.raft, self.started_at.elapsed()).await;
        Ok(self.raft.close().await?)
    }

    async fn flush(&mut self) -> Result<(), MetadataLogError> {
        let (appender, blocking) = (self.raft.log().appender(), self.raft.blocking);
        blocking.run(move || appender.flush()).await
    }
}

/// Waits until the task must end, or the observer was dropped.
async fn stopped(stop: &mut watch::Receiver<bool>) {
    let _ = stop.wait_for(|stop| *stop).await;
}
