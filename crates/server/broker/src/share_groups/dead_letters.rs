//! Dead letters (KIP-1191). A *dead letter* is a record that describes a failed delivery. When a record is rejected or reaches the delivery
//! limit, the broker writes a dead letter to the group's dead-letter topic.
//!
//! The broker takes three steps: it durably marks the failed record as "archiving", writes the dead letter, and archives the failed record.
//! So a crash may duplicate a dead letter, but never loses one.

use std::collections::BTreeMap;
use std::convert::Infallible;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use config::GroupConfig;
use metadata::{ConfigResource, MetadataImage};
use protocol::messages::create_topics_request::{CreatableTopic, CreatableTopicConfig};
use record::{AnyHeader, BatchBuilder, BatchOptions, Batches, HEADER_SIZE, HeaderRef, Limits};
use share_coordinator::partition::{Cause, DeadLetters};
use storage::IoMode;
use types::{ErrorCode, Offset, PartitionIndex, TopicIdPartition};

use super::ShareGroups;
use super::led_share_partition::LedSharePartition;
use crate::partition::{Isolation, Partition, ReadRequest, Source};

/// The topic setting that allows share groups to write dead letters to the topic.
const ENABLE: &str = "errors.deadletterqueue.group.enable";

/// The maximum number of dead letters in one batch.
const LETTERS_MAX: i64 = 1_000;

/// How many bytes of the source partition are read at once, to copy the original records.
const READ_BYTES: usize = 1 << 20;

/// The pause before a failed write of dead letters is retried.
const RETRY_BACKOFF: Duration = Duration::from_secs(1);

/// Why dead letters are not written.
enum Failure {
    /// The settings allow no dead letters. As in Kafka, the records are archived without dead letters.
    Refused(String),
    /// The failure may be temporary, so the write is retried.
    Temporary(String),
}

impl<E: ToString> From<E> for Failure {
    fn from(error: E) -> Self {
        Self::Temporary(error.to_string())
    }
}

/// The keys and values of the original records, by offset.
type Originals = BTreeMap<i64, (Option<Vec<u8>>, Option<Vec<u8>>)>;

impl ShareGroups {
    pub(super) async fn write_dead_letters(&self, share_partition: &LedSharePartition) -> Infallible {
        let mut written = share_partition.written.subscribe();
        loop {
            written.mark_unchanged();
            let due = share_partition
                .state()
                .as_ref()
                .and_then(|partition| Some((partition.dead_letters()?, partition.ticket())));
            let Some((letters, ticket)) = due else {
                // Cannot fail: `share_partition` owns the sender.
                let _ = written.changed().await;
                continue;
            };
            // Cannot fail: `durable` returns an error only after the driver task has ended, and this loop runs in the driver task.
            let _ = share_partition.durable(ticket).await;
            let end = match self.send(share_partition, &letters).await {
                Ok(end) => end,
                Err(Failure::Refused(reason)) => {
                    tracing::warn!(share_partition = %share_partition.key, offsets = ?letters.offsets, reason, "records are archived without dead letters");
                    letters.offsets.end
                }
                Err(Failure::Temporary(reason)) => {
                    tracing::warn!(share_partition = %share_partition.key, reason, "dead letters are not written yet");
                    // Wakes the driver task (`partition_driver`), which checks whether this broker still leads the partition.
                    share_partition.changed.notify_one();
                    tokio::time::sleep(RETRY_BACKOFF).await;
                    continue;
                }
            };
            share_partition.change(|partition| partition.archive(letters.offsets.start..end));
        }
    }

    /// Writes one batch of dead letters, and returns the offset after the last source record that the batch covers.
    async fn send(&self, share_partition: &LedSharePartition, letters: &DeadLetters) -> Result<i64, Failure> {
        let config = self.parts.groups.config(&share_partition.key.group_id);
        let (destination, bytes_max) =
            self.destination(&config, share_partition.key.partition.partition).await?;
        let source = self
            .parts
            .leaders
            .partitions
            .get(&share_partition.key.partition)
            .ok_or("the partition is not here")?;
        let first = letters.offsets.start;
        let mut end = letters.offsets.end.min(letters.offsets.start.saturating_add(LETTERS_MAX));
        let mut originals = Originals::new();
        if config.errors_deadletterqueue_copy_record_enable {
            (originals, end) = self.originals(&source, first, end, bytes_max).await?;
        }
        let message = match letters.cause {
            Cause::Rejected => "Offset rejected by client.",
            Cause::DeliveryLimitReached => "Offset delivery count exceeded the threshold.",
        };
        let index = source.name().partition.to_string();
        let count = letters.delivery_count.to_string();
        let mut batch = BatchBuilder::new(BatchOptions::default())?;
        let now_ms = self.parts.ports.clock.now_ms();
        for offset in first..end {
            let number = offset.to_string();
            let headers = [
                ("__dlq.errors.topic", &*source.name().topic),
                ("__dlq.errors.partition", &index),
                ("__dlq.errors.offset", &number),
                ("__dlq.errors.group", &share_partition.key.group_id),
                ("__dlq.errors.delivery.count", &count),
                ("__dlq.errors.message", message),
            ]
            .map(|(key, value)| HeaderRef { key: key.as_bytes(), value: Some(value.as_bytes()) });
            let size = |key, value| BatchBuilder::record_size(0, batch.count(), key, value, &headers);
            // If a record is too large for the dead-letter topic, its dead letter has no key and no value.
            let copy = originals.get(&offset).map(|(key, value)| (key.as_deref(), value.as_deref()));
            let (key, value) =
                copy.filter(|(key, value)| HEADER_SIZE + size(*key, *value) <= bytes_max).unwrap_or_default();
            if !batch.is_empty() && batch.uncompressed_size() + size(key, value) > bytes_max {
                end = offset;
                break;
            }
            batch.append(now_ms, key, value, &headers)?;
        }
        self.parts.leaders.append(destination, batch.build()?.unwrap_or_default()).await?;
        Ok(end)
    }

    /// The partition that receives the dead letters of a source partition, and the `max.message.bytes` of the dead-letter topic. Creates a
    /// missing dead-letter topic if the settings allow automatic creation.
    async fn destination(
        &self,
        config: &GroupConfig,
        source: PartitionIndex,
    ) -> Result<(TopicIdPartition, usize), Failure> {
        let name = &config.errors_deadletterqueue_topic_name;
        let metadata = self.parts.leaders.partitions.metadata();
        if Self::why_topic_is_unusable(config, &metadata.image()).is_none()
            && metadata.image().topics.by_name(name).is_none()
        {
            self.create(name).await?;
        }
        let image = metadata.image();
        if let Some(reason) = Self::why_topic_is_unusable(config, &image) {
            return Err(Failure::Refused(format!("errors.deadletterqueue.topic.name={name}: {reason}")));
        }
        let topic = image.topics.by_name(name).ok_or("the new topic is not known here yet")?;
        let own = image.configs.of(&ConfigResource::topic(name));
        let bytes_max = own
            .get("max.message.bytes")
            .and_then(|bytes| bytes.trim().parse().ok())
            .unwrap_or(config.message_max_bytes);
        let partition = PartitionIndex(source.0 % i32::try_from(topic.partitions.len().max(1))?);
        Ok((TopicIdPartition { topic_id: topic.id, partition }, bytes_max.unsigned_abs() as usize))
    }

    /// Whether the settings of `topic` allow share groups to write dead letters to that topic.
    pub(crate) fn takes_letters(image: &MetadataImage, topic: &str) -> bool {
        image
            .configs
            .of(&ConfigResource::topic(topic))
            .get(ENABLE)
            .is_some_and(|value| value.trim().eq_ignore_ascii_case("true"))
    }

    /// Why a group gets no dead letters although its settings name a dead-letter topic.
    pub(super) fn why_no_letters(&self, config: &GroupConfig) -> Option<&'static str> {
        if config.errors_deadletterqueue_topic_name.is_empty() {
            None
        } else if self.version() < 2 {
            Some("share.version is below 2")
        } else {
            Self::why_topic_is_unusable(config, &self.parts.leaders.partitions.metadata().image())
        }
    }

    /// Why a group's dead-letter topic cannot be used. The text omits the topic name, because the client may not be allowed to see the
    /// topic.
    fn why_topic_is_unusable(config: &GroupConfig, image: &MetadataImage) -> Option<&'static str> {
        let name = &config.errors_deadletterqueue_topic_name;
        if name.is_empty() || !name.starts_with(&config.errors_deadletterqueue_topic_name_prefix) {
            Some("that name does not begin with errors.deadletterqueue.topic.name.prefix")
        } else if image.topics.by_name(name).is_none() {
            (!config.errors_deadletterqueue_auto_create_topics_enable).then_some("that topic does not exist")
        } else {
            (!Self::takes_letters(image, name))
                .then_some("that topic does not have errors.deadletterqueue.group.enable=true")
        }
    }

    async fn create(&self, name: &str) -> Result<(), Failure> {
        let configs = [(ENABLE, "true"), ("message.timestamp.type", "CreateTime")].map(|(name, value)| {
            CreatableTopicConfig {
                name: name.to_owned(),
                value: Some(value.to_owned()),
                ..Default::default()
            }
        });
        let topic = CreatableTopic {
            name: name.to_owned(),
            num_partitions: -1,
            replication_factor: -1,
            configs: configs.into(),
            ..Default::default()
        };
        let refused =
            self.parts.creation.create(vec![topic], None).await?.into_iter().find_map(|(_, refused)| refused);
        match (self.parts.leaders.partitions.metadata().image().topics.by_name(name), refused) {
            (Some(_), _) => Ok(()),
            (None, Some((error @ ErrorCode::InvalidTopicException, _))) => {
                Err(Failure::Refused(format!("{name}: {error}")))
            }
            (None, refused) => Err(format!("the topic {name} is not created yet: {refused:?}").into()),
        }
    }

    /// Reads the keys and values of the records in `first..end`, and stops after about `bytes_max` bytes. Records that are no longer in the
    /// log are left out. Also returns the offset up to which the log was searched.
    async fn originals(
        &self,
        source: &Arc<Partition>,
        first: i64,
        end: i64,
        bytes_max: usize,
    ) -> Result<(Originals, i64), String> {
        let offsets = source.log().offsets();
        if first < offsets.log_start.0 || first >= offsets.log_end.0 {
            return Ok((
                Originals::new(),
                if first < offsets.log_start.0 { end.min(offsets.log_start.0) } else { end },
            ));
        }
        let fetch = self.parts.fetch.clone();
        let source = source.clone();
        let read = move || {
            let request = ReadRequest::of_consumer(Offset(first), READ_BYTES, Isolation::ReadUncommitted);
            let read = fetch.read(&source, request, IoMode::Blocking).map_err(|error| error.to_string())?;
            match read.records {
                Some(region) => {
                    Ok(decoded(region.read().map_err(|error| error.to_string())?, first, end, bytes_max))
                }
                None if read.source == Source::Local && first < read.high_watermark.0 => {
                    Ok((Originals::new(), end))
                }
                None => Err("the originals cannot be read yet".to_owned()),
            }
        };
        self.parts.ports.blocking.run(read).await
    }
}

/// Decodes the keys and values for [`ShareGroups::originals`]. A record that cannot be decoded is left out, so its dead letter has no key
/// and no value. A damaged record causes no error here, because the damage may be the very reason why the record needs a dead letter.
fn decoded(batches: Bytes, first: i64, end: i64, bytes_max: usize) -> (Originals, i64) {
    let mut originals = Originals::new();
    let mut bytes = 0;
    let mut covered = first + 1;
    for batch in Batches::new(batches).map_while(Result::ok) {
        let is_control = matches!(batch.header(), AnyHeader::Batch(header) if header.attributes.is_control());
        let mut records = batch.records(Limits::default()).ok().filter(|_| !is_control);
        while let Some(record) = records.as_mut().and_then(|records| records.next().ok()?) {
            let size = record.key.map_or(0, <[u8]>::len) + record.value.map_or(0, <[u8]>::len);
            if record.offset.0 >= end || bytes > bytes_max {
                return (originals, end.min(record.offset.0));
            }
            if record.offset.0 >= first && size <= bytes_max {
                bytes += size;
                originals.insert(
                    record.offset.0,
                    (record.key.map(<[u8]>::to_vec), record.value.map(<[u8]>::to_vec)),
                );
            }
        }
        covered = covered.max(batch.last_offset().0 + 1);
    }
    (originals, end.min(covered))
}
