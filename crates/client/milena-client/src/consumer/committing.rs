//! Committed offsets: commits them and reads them.

use std::collections::BTreeMap;

use tokio::sync::oneshot;
use tokio::time::{Instant, timeout_at};
use types::TopicPartition;

use crate::consumer::Consumer;
use crate::consumer::machine::{ConsumerMachine, OffsetAndMetadata, Outcome};
use crate::error::ClientError;

/// Offsets to commit, by partition.
///
/// Example: [`Consumer::commit_sync`].
pub type Offsets = BTreeMap<TopicPartition, OffsetAndMetadata>;

impl Consumer {
    /// The current positions: for each partition, the offset after the last record that `poll` has returned.
    /// Pass them to [`Self::commit_sync`] when all these records are processed.
    pub fn positions(&self) -> Offsets {
        self.shared.machine().positions()
    }

    /// Commits these offsets and waits until they are committed. Retriable errors are retried within
    /// `default.api.timeout.ms`.
    ///
    /// ```
    /// use milena_client::consumer::{Consumer, OffsetAndMetadata, Offsets};
    ///
    /// #[tokio::main]
    /// async fn main() -> Result<(), Box<dyn std::error::Error>> {
    ///     let servers = "localhost:9092";
    ///     # let node = embedded::Milena::builder().start()?;
    ///     # let servers = node.bootstrap();
    ///     # let producer = milena_client::producer::Producer::builder(servers).build()?;
    ///     # let record = milena_client::producer::ProducerRecord { topic: "orders", ..Default::default() };
    ///     # producer.send(record).await?.wait().await?;
    ///     let consumer =
    ///         Consumer::builder(servers).set("group.id", "readers").set("auto.offset.reset", "earliest").build()?;
    ///     consumer.subscribe(["orders"])?;
    ///     let records = consumer.poll().await?;
    ///     println!("processing records of {}", records.partition);
    ///     let next = OffsetAndMetadata::at(records.next_position);
    ///     consumer.commit_sync(Offsets::from([(records.partition, next)])).await?;
    ///     Ok(())
    /// }
    /// ```
    ///
    /// # Errors
    /// `CommitFailed` if the group has rebalanced or is rebalancing: another member may own the partitions,
    /// so call `poll` before the next commit. `NoGroup` if `group.id` is not set. `CallTimeout`. Errors of
    /// the group coordinator.
    #[io::boxed(Sync)]
    pub async fn commit_sync(&self, offsets: Offsets) -> Result<(), ClientError> {
        self.commit_sync_until(offsets, Instant::now() + self.config.default_api_timeout).await
    }

    pub(super) async fn commit_sync_until(
        &self,
        offsets: Offsets,
        until: Instant,
    ) -> Result<(), ClientError> {
        if offsets.is_empty() {
            return Ok(());
        }
        let outcome = self.begin(|machine, outcome| {
            machine.commit(offsets, Some(until), Some(outcome));
        })?;
        told_until(outcome, until, "a commit").await
    }

    /// Commits these offsets without waiting. The consumer's task calls `told` once with the result. The
    /// commit is not retried, because a retry could overwrite a later commit.
    ///
    /// If `told` panics, the consumer's task ends. Later calls then return `Closed`, and the callbacks of
    /// other pending commits are not called.
    ///
    /// # Errors
    /// `NoGroup` if `group.id` is not set; `Closed` if the consumer's task has ended.
    pub fn commit_async(
        &self,
        offsets: Offsets,
        told: impl FnOnce(Result<(), ClientError>) + Send + 'static,
    ) -> Result<(), ClientError> {
        self.ask(|machine| {
            machine.commit(offsets, None, Some(Box::new(told)));
        })
    }

    /// Returns the committed offsets of the group for these partitions. Partitions without one are omitted.
    ///
    /// # Errors
    /// `NoGroup` if `group.id` is not set; `CallTimeout` after `default.api.timeout.ms`; errors of the group
    /// coordinator.
    #[io::boxed(Sync)]
    pub async fn committed(&self, partitions: &[TopicPartition]) -> Result<Offsets, ClientError> {
        let until = Instant::now() + self.config.default_api_timeout;
        let partitions = partitions.to_vec();
        let outcome = self.begin(|machine, outcome| machine.committed(partitions, until, outcome))?;
        told_until(outcome, until, "asking for committed offsets").await
    }

    /// Starts a request and returns the receiver of its result.
    fn begin<T: Send + 'static>(
        &self,
        begin: impl FnOnce(&mut ConsumerMachine, Outcome<T>),
    ) -> Result<oneshot::Receiver<Result<T, ClientError>>, ClientError> {
        let (told, outcome) = oneshot::channel();
        // If the caller no longer waits, the result is dropped.
        self.ask(|machine| begin(machine, Box::new(move |result| drop(told.send(result)))))?;
        Ok(outcome)
    }

    /// Passes a request that needs a group to the consumer's task.
    fn ask(&self, ask: impl FnOnce(&mut ConsumerMachine)) -> Result<(), ClientError> {
        if self.config.group_id.is_none() {
            return Err(ClientError::NoGroup);
        }
        self.changed(|consumer| {
            let mut machine = consumer.shared.machine();
            if machine.has_ended() {
                return Err(ClientError::Closed);
            }
            ask(&mut machine);
            Ok(())
        })
    }
}

/// Waits for the result until `until`, and returns `CallTimeout` after that. The request itself may continue.
async fn told_until<T>(
    outcome: oneshot::Receiver<Result<T, ClientError>>,
    until: Instant,
    what: &'static str,
) -> Result<T, ClientError> {
    let after = until.saturating_duration_since(Instant::now());
    let told = timeout_at(until, outcome).await.map_err(|_| ClientError::CallTimeout { what, after })?;
    told.unwrap_or(Err(ClientError::Closed))
}

#[cfg(test)]
#[path = "committing_test.rs"]
mod tests;
