//! Reads the committed records in a range of offsets of each of some partitions.

use std::collections::BTreeMap;
use std::ops::Range;
use std::time::Duration;

use client::ClientError;
use client::consumer::{Consumer, IsolationLevel, PartitionRecords};
use tokio::time::timeout;
use types::{ErrorCode, Offset, TopicPartition};

use crate::settings::Settings;

pub(super) type Ranges = BTreeMap<TopicPartition, Range<Offset>>;

pub(super) struct RangeReader {
    consumer: Consumer,
    unread: Ranges,
    time_limit: Duration,
}

impl RangeReader {
    pub fn new(settings: &Settings) -> Self {
        Self {
            consumer: settings.clients.consumer("takeover", None, IsolationLevel::ReadCommitted),
            unread: Ranges::new(),
            time_limit: settings.clients.consumer.1.default_api_timeout,
        }
    }

    /// The offsets from the start of each partition to its first open transaction, or to its end.
    #[io::boxed]
    pub async fn readable(&self, partitions: &[TopicPartition]) -> Result<Ranges, ClientError> {
        let starts = self.consumer.beginning_offsets(partitions).await?;
        let ends = self.consumer.end_offsets(partitions).await?;
        Ok(ends.into_iter().filter_map(|(at, end)| Some((at.clone(), *starts.get(&at)?..end))).collect())
    }

    pub fn begin(&mut self, ranges: Ranges) -> Result<(), ClientError> {
        self.unread = ranges;
        self.unread.retain(|_, range| !range.is_empty());
        self.consumer.assign(self.unread.keys().cloned())?;
        self.unread.iter().try_for_each(|(partition, range)| self.consumer.seek(partition, range.start))
    }

    /// Reads no more of a partition.
    pub fn end(&mut self, partition: &TopicPartition) -> Result<(), ClientError> {
        self.unread.remove(partition);
        self.consumer.assign(self.unread.keys().cloned())
    }

    /// Further records, which may be only markers; `None` after the last range.
    #[io::boxed]
    pub async fn next(&mut self) -> Result<Option<PartitionRecords>, ClientError> {
        while !self.unread.is_empty() {
            let late = ClientError::call_timeout("reading records", self.time_limit);
            match timeout(self.time_limit, self.consumer.poll()).await.map_err(|_| late)? {
                Err(error) if error.code() == Some(ErrorCode::OffsetOutOfRange) => {
                    self.skip_deleted().await?
                }
                records => return self.cut(records?).map(Some),
            }
        }
        Ok(None)
    }

    fn cut(&mut self, mut records: PartitionRecords) -> Result<PartitionRecords, ClientError> {
        let range = self.unread.get_mut(&records.partition).expect("only unread partitions are assigned");
        records.next_position = records.next_position.min(range.end);
        range.start = records.next_position;
        if range.is_empty() {
            self.end(&records.partition)?;
        }
        Ok(records)
    }

    /// A running application purges its repartition topics.
    async fn skip_deleted(&mut self) -> Result<(), ClientError> {
        let mut ranges = self.readable(&Vec::from_iter(self.unread.keys().cloned())).await?;
        for (partition, range) in &mut ranges {
            let unread = &self.unread[partition];
            *range = range.start.max(unread.start)..range.end.min(unread.end);
        }
        self.begin(ranges)
    }
}
