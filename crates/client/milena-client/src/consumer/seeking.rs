//! Positions: reads and changes them, and pauses partitions.

use std::collections::BTreeMap;

use tokio::time::timeout;
use types::{LeaderEpoch, Offset, TopicPartition};

use crate::consumer::machine::Position;
use crate::consumer::offset_lookup::{self, OffsetAndTimestamp};
use crate::consumer::{Consumer, OffsetReset};
use crate::error::ClientError;
use crate::list_offsets::OffsetSpec;

impl Consumer {
    /// Sets the position: the next poll of this partition continues at this offset.
    ///
    /// # Errors
    /// `NotAssigned` if the partition is not assigned to this consumer.
    pub fn seek(&self, partition: &TopicPartition, offset: Offset) -> Result<(), ClientError> {
        self.seek_in_epoch(partition, offset, LeaderEpoch::NONE)
    }

    /// Same as [`Self::seek`], with the leader epoch of the record before the offset. The consumer can then
    /// detect that the log was truncated (KIP-320).
    ///
    /// # Errors
    /// `NotAssigned` if the partition is not assigned to this consumer.
    pub fn seek_in_epoch(
        &self,
        partition: &TopicPartition,
        offset: Offset,
        epoch: LeaderEpoch,
    ) -> Result<(), ClientError> {
        let position = Position { offset, epoch };
        self.changed(|consumer| consumer.shared.machine().seek(partition, position))
    }

    /// Sets the positions to the first record of each partition.
    ///
    /// # Errors
    /// `NotAssigned` if a partition is not assigned to this consumer.
    pub fn seek_to_beginning(&self, partitions: &[TopicPartition]) -> Result<(), ClientError> {
        self.seek_to(partitions, OffsetReset::Earliest)
    }

    /// Sets the positions to the end of each partition, as it is when the leader answers.
    ///
    /// # Errors
    /// `NotAssigned` if a partition is not assigned to this consumer.
    pub fn seek_to_end(&self, partitions: &[TopicPartition]) -> Result<(), ClientError> {
        self.seek_to(partitions, OffsetReset::Latest)
    }

    fn seek_to(&self, partitions: &[TopicPartition], to: OffsetReset) -> Result<(), ClientError> {
        self.changed(|consumer| {
            let mut machine = consumer.shared.machine();
            partitions.iter().try_for_each(|partition| machine.seek_to(partition, to))
        })
    }

    /// Pauses these partitions: `poll` returns no records of them until they are resumed. This does not cause
    /// a rebalance.
    ///
    /// # Errors
    /// `NotAssigned` if a partition is not assigned to this consumer.
    pub fn pause(&self, partitions: &[TopicPartition]) -> Result<(), ClientError> {
        self.changed(|consumer| {
            let mut machine = consumer.shared.machine();
            partitions.iter().try_for_each(|partition| machine.pause(partition))
        })
    }

    /// Resumes partitions that were paused.
    ///
    /// # Errors
    /// `NotAssigned` if a partition is not assigned to this consumer.
    pub fn resume(&self, partitions: &[TopicPartition]) -> Result<(), ClientError> {
        self.changed(|consumer| {
            let mut machine = consumer.shared.machine();
            partitions.iter().try_for_each(|partition| machine.resume(partition))
        })
    }

    /// The partitions that are paused.
    pub fn paused(&self) -> Vec<TopicPartition> {
        self.shared.machine().paused()
    }

    /// The position: the offset after the last record that `poll` has returned. Waits until it is known.
    ///
    /// # Errors
    /// `NotAssigned` if the partition is not assigned to this consumer; `CallTimeout` after
    /// `default.api.timeout.ms`.
    #[io::boxed(Sync)]
    pub async fn position(&self, partition: &TopicPartition) -> Result<Offset, ClientError> {
        let after = self.config.default_api_timeout;
        let mut changes = self.shared.for_application.subscribe();
        let found = timeout(after, async {
            loop {
                if let Some(position) = self.shared.machine().position(partition)? {
                    return Ok(position.offset);
                }
                drop(changes.changed().await);
            }
        });
        found.await.unwrap_or(Err(ClientError::CallTimeout { what: "finding a position", after }))
    }

    /// The number of offsets between the position and the high watermark in the last Fetch response; `None`
    /// if either is unknown.
    pub fn current_lag(&self, partition: &TopicPartition) -> Option<i64> {
        let machine = self.shared.machine();
        let position = machine.position(partition).ok()??;
        Some((machine.high_watermark(partition)?.0 - position.offset.0).max(0))
    }

    /// Returns the first offset of each partition.
    ///
    /// # Errors
    /// If a partition does not exist, or if a leader does not answer within `default.api.timeout.ms`.
    #[io::boxed]
    pub async fn beginning_offsets(
        &self,
        partitions: &[TopicPartition],
    ) -> Result<BTreeMap<TopicPartition, Offset>, ClientError> {
        self.offsets(partitions, OffsetSpec::Earliest).await
    }

    /// Returns the end offset of each partition: the high watermark, or with `read_committed` the last stable
    /// offset.
    ///
    /// # Errors
    /// The errors of [`Self::beginning_offsets`].
    #[io::boxed]
    pub async fn end_offsets(
        &self,
        partitions: &[TopicPartition],
    ) -> Result<BTreeMap<TopicPartition, Offset>, ClientError> {
        self.offsets(partitions, OffsetSpec::Latest).await
    }

    async fn offsets(
        &self,
        partitions: &[TopicPartition],
        wanted: OffsetSpec,
    ) -> Result<BTreeMap<TopicPartition, Offset>, ClientError> {
        let wanted = partitions.iter().map(|partition| (partition.clone(), wanted)).collect();
        let found = offset_lookup::find(&self.client, &self.config, &wanted).await?;
        Ok(found.into_iter().map(|(partition, found)| (partition, found.offset)).collect())
    }

    /// Returns for each partition the first record whose timestamp is equal to the given one or later, in
    /// milliseconds since 1970. Partitions without such a record are omitted.
    ///
    /// ```
    /// use std::collections::BTreeMap;
    /// use milena_client::TopicPartition;
    /// use milena_client::consumer::Consumer;
    ///
    /// #[tokio::main]
    /// async fn main() -> Result<(), Box<dyn std::error::Error>> {
    ///     let servers = "localhost:9092";
    ///     # let node = embedded::Milena::builder().start()?;
    ///     # let servers = node.bootstrap();
    ///     # node.client("setup").topic("orders", milena_client::AutoCreate::Allowed).await?;
    ///     let consumer = Consumer::builder(servers).build()?;
    ///     let times = BTreeMap::from([(TopicPartition::new("orders", 0), 1_700_000_000_000)]);
    ///     let found = consumer.offsets_for_times(&times).await?;
    ///     consumer.assign_at(found.into_iter().map(|(partition, found)| (partition, found.offset)))?;
    ///     Ok(())
    /// }
    /// ```
    ///
    /// # Errors
    /// The errors of [`Self::beginning_offsets`].
    #[io::boxed]
    pub async fn offsets_for_times(
        &self,
        times: &BTreeMap<TopicPartition, i64>,
    ) -> Result<BTreeMap<TopicPartition, OffsetAndTimestamp>, ClientError> {
        let wanted =
            times.iter().map(|(partition, time)| (partition.clone(), OffsetSpec::Timestamp(*time))).collect();
        let mut found = offset_lookup::find(&self.client, &self.config, &wanted).await?;
        found.retain(|_, found| found.offset.0 >= 0);
        Ok(found)
    }
}
