//! Deleting the oldest records of a partition, on this broker and on those that follow it.

use std::sync::Arc;

use storage::checkpoint::CheckpointError;
use tokio::time::Instant;
use types::{Offset, TopicPartition};

use super::Partitions;
use crate::TimedOut;
use crate::partition::{DeleteRecordsError, LeadershipError, Partition};

impl Partitions {
    /// Deletes the records below `offset` (`None`: below the high watermark) on this broker, and returns that offset. Fetches
    /// that wait below it are notified. Followers delete the records with their next fetch.
    ///
    /// # Errors
    /// See [`DeleteRecordsError`].
    #[io::boxed]
    pub async fn delete_records(
        &self,
        partition: &Arc<Partition>,
        offset: Option<Offset>,
    ) -> Result<Offset, DeleteRecordsError> {
        // The new start is looked up in the log, which may wait for a disk.
        let deleting = partition.clone();
        let deleted_below = self.blocking.run(move || deleting.delete_records(offset)).await?;
        self.listeners.delayed_fetches().touch(&partition.id());
        Ok(deleted_below)
    }

    /// Waits until every live replica has deleted the records below `offset`, and returns the partition's low watermark.
    /// `Err(TimedOut)` if that takes until `deadline`.
    pub fn deleted_everywhere(
        &self,
        partition: Arc<Partition>,
        offset: Offset,
        deadline: Instant,
    ) -> impl Future<Output = Result<Result<Offset, LeadershipError>, TimedOut>> + Send + use<> {
        let key = partition.id();
        self.listeners.delayed_produces().wait([key], deadline, move || match partition.low_watermark() {
            Ok(low_watermark) if low_watermark < offset => None,
            told => Some(told),
        })
    }

    /// Writes the start offsets of these logs to the checkpoint, so that deleted records do not return after a crash. Kafka writes
    /// them within a minute.
    ///
    /// # Errors
    /// When the checkpoint cannot be written.
    #[io::boxed]
    pub async fn record_log_starts(&self, partitions: Vec<TopicPartition>) -> Result<(), CheckpointError> {
        let dirs = self.log_dirs.clone();
        self.blocking.run(move || dirs.checkpoint_deletions(&partitions)).await
    }
}
