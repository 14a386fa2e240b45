//! Reads records by their offsets.

use std::collections::VecDeque;
use std::iter::once;
use std::ops::{ControlFlow, Range};
use std::time::Duration;

use client::admin::{Admin, OffsetSpec, TopicDescription};
use client::consumer::{Consumer, ConsumerConfig, IsolationLevel, OffsetReset, PartitionRecords};
use client::producer::Codec;
use client::{AutoCreate, ClientError};
use record_formats::for_each_record;
use terminal::failure::{Failure, FailureClass};
use types::{ErrorCode, Offset, TopicPartition};

/// The memory for records that are read ahead: a small batch may be huge after decompression.
pub const KEPT_BYTES_MAX: usize = 16 << 20;

/// A record with its own bytes.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Record {
    /// Its offset in the partition.
    pub offset: i64,
    /// Milliseconds since the epoch.
    pub timestamp_ms: i64,
    /// `None` for a null key.
    pub key: Option<Vec<u8>>,
    /// `None` for a tombstone.
    pub value: Option<Vec<u8>>,
    /// Names and values, in order.
    pub headers: Vec<(Vec<u8>, Option<Vec<u8>>)>,
    /// That of its batch. Without it, the record may be too large for its topic.
    pub codec: Option<Codec>,
    /// The producer id of its batch.
    pub producer_id: Option<i64>,
}

impl Record {
    /// Approximately how much memory it occupies.
    pub fn memory_bytes(&self) -> usize {
        let length = |bytes: &Option<Vec<u8>>| bytes.as_ref().map_or(0, Vec::len);
        let headers: usize = self.headers.iter().map(|it| size_of_val(it) + it.0.len() + length(&it.1)).sum();
        size_of::<Self>() + length(&self.key) + length(&self.value) + headers
    }
}

/// A topic as it is now, if it exists. The client learns it, too: that of the console may know an earlier one with this name.
pub async fn find_topic(admin: &Admin, name: &str) -> Result<Option<TopicDescription>, ClientError> {
    let is_absent =
        |code| matches!(code, ErrorCode::UnknownTopicOrPartition | ErrorCode::InvalidTopicException);
    let found = match admin.describe_topics(&[name.to_owned()]).await?.into_values().next().transpose() {
        Err(error) if error.code().is_some_and(is_absent) => return Ok(None),
        found => found?,
    };
    admin.client().refresh(&[name.into()], AutoCreate::Forbidden).await?;
    Ok(found)
}

/// The offset after the last record of a partition.
pub async fn end_of(
    admin: &Admin,
    partition: &TopicPartition,
    level: IsolationLevel,
) -> Result<i64, ClientError> {
    offset(admin, partition, OffsetSpec::Latest, level).await
}

/// The offsets that a [`Reader`] of committed records can read now.
pub async fn extent(admin: &Admin, partition: &TopicPartition) -> Result<Range<i64>, ClientError> {
    let level = IsolationLevel::ReadCommitted;
    Ok(offset(admin, partition, OffsetSpec::Earliest, level).await?..end_of(admin, partition, level).await?)
}

async fn offset(
    admin: &Admin,
    partition: &TopicPartition,
    spec: OffsetSpec,
    level: IsolationLevel,
) -> Result<i64, ClientError> {
    let listed = admin
        .list_offsets(&once((partition.clone(), spec)).collect(), level)
        .await?
        .into_values()
        .next()
        .transpose()?;
    Ok(listed.and_then(|it| it.offset).map_or(0, |offset| offset.0))
}

/// Keeps the records of its last fetch, so that rising offsets of one partition are cheap.
pub struct Reader {
    consumer: Consumer,
    timeout: Duration,
    /// `records` are all that this partition has in these offsets.
    covered: Option<(TopicPartition, Range<i64>)>,
    records: VecDeque<Record>,
}

impl Reader {
    /// A reader of committed records.
    pub fn new(admin: &Admin, timeout: Duration) -> Self {
        Self::with_level(admin, timeout, IsolationLevel::ReadCommitted)
    }

    /// A reader with this isolation level.
    pub fn with_level(admin: &Admin, timeout: Duration, isolation_level: IsolationLevel) -> Self {
        let config = ConsumerConfig {
            isolation_level,
            // Retention may delete records while they are read.
            offset_reset: OffsetReset::Earliest,
            allow_auto_create_topics: false,
            fetch_max_wait: Duration::from_millis(2),
            max_poll_records: 1 << 30,
            ..ConsumerConfig::default()
        };
        Self {
            consumer: Consumer::new(admin.client(), config),
            timeout,
            covered: None,
            records: VecDeque::new(),
        }
    }

    /// The first record in `offsets`, which end at or before the end of the partition.
    pub async fn first(
        &mut self,
        partition: &TopicPartition,
        mut offsets: Range<i64>,
    ) -> Result<Option<Record>, Failure> {
        while !offsets.is_empty() {
            match &mut self.covered {
                Some((of, covered)) if of == partition && covered.contains(&offsets.start) => {
                    self.records.drain(..self.records.partition_point(|it| it.offset < offsets.start));
                    covered.start = offsets.start;
                    if let Some(record) = self.records.front() {
                        return Ok((record.offset < offsets.end).then(|| record.clone()));
                    }
                    offsets.start = covered.end;
                }
                _ => {
                    (self.covered, self.records) = (None, VecDeque::new());
                    let silent = |_| {
                        Failure::new(
                            FailureClass::Unanswered,
                            "unanswered",
                            format!("no records came from {partition}"),
                        )
                    };
                    let end = tokio::time::timeout(self.timeout, self.fetch(partition, &offsets))
                        .await
                        .map_err(silent)??;
                    self.covered = Some((partition.clone(), offsets.start..end));
                }
            }
        }
        Ok(None)
    }

    /// Returns the offset up to which it has read, which is after the start of `offsets`.
    async fn fetch(&mut self, partition: &TopicPartition, offsets: &Range<i64>) -> Result<i64, ClientError> {
        self.consumer.assign_at([(partition.clone(), Offset(offsets.start))])?;
        let only = std::slice::from_ref(partition);
        self.consumer.resume(only)?;
        let mut end = offsets.start;
        while end <= offsets.start {
            end = tokio::select! {
                biased;
                fetched = self.consumer.poll() => keep(&fetched?, &mut self.records)?,
                // No poll returns markers and aborted records.
                _ = self.consumer.reached_ends(|_, end| end.0 >= offsets.end) => offsets.end,
            };
        }
        self.consumer.pause(only).map(|()| end)
    }

    /// Brokers would keep its fetch sessions.
    pub async fn close(self) {
        // It has nothing to commit.
        let _ = self.consumer.close().await;
    }
}

/// Replaces the `records`, and returns the offset up to which it has kept all.
fn keep(fetched: &PartitionRecords, records: &mut VecDeque<Record>) -> Result<i64, ClientError> {
    let (owned, mut bytes) = (|bytes: Option<&[u8]>| bytes.map(<[u8]>::to_vec), 0);
    records.clear();
    let ended = for_each_record(fetched, |batch, record| {
        if bytes > KEPT_BYTES_MAX {
            return ControlFlow::Break(record.offset);
        }
        let record = Record {
            offset: record.offset.0,
            timestamp_ms: record.timestamp,
            key: owned(record.key),
            value: owned(record.value),
            headers: record.headers.iter().map(|it| (it.key.to_vec(), owned(it.value))).collect(),
            codec: batch.and_then(|batch| batch.attributes.codec().ok()),
            producer_id: batch.map(|batch| batch.producer_id.0),
        };
        bytes += record.memory_bytes();
        records.push_back(record);
        ControlFlow::Continue(())
    })?;
    Ok(ended.break_value().unwrap_or(fetched.next_position).0)
}
