//! Dead letters (KIP-1191). A *dead letter* is a record that describes a failed delivery. When a record is rejected or reaches the delivery
//! limit, the broker writes a dead letter to the group's dead-letter topic.
//!
//! The broker takes three steps: it durably marks the failed record as "archiving", writes the dead letter, and archives the failed record.
//! So a crash may duplicate a dead letter, but never loses one.
//!
//! A write is retried until it succeeds. Meanwhile the record stays open, and eventually blocks the queue. A record is archived without a
//! letter only if the group's topic name is explicitly empty.

mod batch;
mod originals;
mod topic;

use std::convert::Infallible;
use std::ops::Range;
use std::time::Duration;

use config::GroupConfig;
use share_coordinator::partition::DeadLetters;
use types::TopicIdPartition;

use super::ShareGroups;
use super::led_share_partition::LedSharePartition;
use crate::leaders::WriteFailure;
use batch::LetterBatch;
use originals::{Originals, ReadFailure};

/// The maximum number of dead letters in one batch.
const LETTERS_MAX: i64 = 1_000;

/// The pause before a failed write of dead letters is retried.
const RETRY_BACKOFF: Duration = Duration::from_secs(1);

/// How often reading the original records may fail. After that, the dead letters are written without the original keys and values, because
/// a damaged or missing segment never becomes readable. A letter's headers still identify the original record.
const FAILED_READS_MAX: u32 = 60;

impl ShareGroups {
    pub(super) async fn write_dead_letters(&self, share_partition: &LedSharePartition) -> Infallible {
        let mut written = share_partition.written.subscribe();
        let mut failed_reads = 0;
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
            let config = self.parts.groups.config(&share_partition.key.group_id);
            let sent = match config.has_dead_letters() {
                true => self.send(share_partition, &config, &letters, &mut failed_reads).await,
                false => Ok(letters.offsets.end),
            };
            match sent {
                Ok(end) => {
                    share_partition.refusing_topic.lock().take();
                    share_partition.change(|partition| partition.archive(letters.offsets.start..end));
                    failed_reads = 0;
                    continue;
                }
                Err(WriteFailure::Refused(reason)) => {
                    let topic = config.dead_letter_topic(&share_partition.key.group_id);
                    if share_partition.refusing_topic.lock().replace(topic.clone()).as_ref() != Some(&topic) {
                        tracing::warn!(share_partition = %share_partition.key, topic, reason, "dead letters are rejected, so their records stay open");
                    }
                    // The operator may delete or reset the group instead of repairing the topic.
                    share_partition.request_state_check(self.parts.ports.uptime_ms());
                }
                Err(WriteFailure::Temporary(reason)) => {
                    tracing::warn!(share_partition = %share_partition.key, reason, "dead letters are not written yet");
                }
            }
            // Wakes the driver task (`partition_driver`), which checks whether this broker still leads the partition.
            share_partition.changed.notify_one();
            tokio::time::sleep(RETRY_BACKOFF).await;
        }
    }

    /// Writes as many of the letters as fit into one batch, and returns the offset after the last one. `failed_reads` counts the attempts
    /// that could not read the originals.
    async fn send(
        &self,
        share_partition: &LedSharePartition,
        config: &GroupConfig,
        letters: &DeadLetters,
        failed_reads: &mut u32,
    ) -> Result<i64, WriteFailure> {
        let (destination, bytes_max) = self
            .destination(&share_partition.key.group_id, config, share_partition.key.partition.partition)
            .await?;
        let source = self
            .parts
            .leaders
            .partitions
            .get(&share_partition.key.partition)
            .ok_or("the partition is not here")?;
        let first = letters.offsets.start;
        let mut end = letters.offsets.end.min(letters.offsets.start.saturating_add(LETTERS_MAX));
        let mut originals = Originals::new();
        if self.copies_records(&share_partition.key.group_id, config, &source.name().topic) {
            match self.originals(&source, first, end, bytes_max).await {
                Ok(read) => (originals, end) = read,
                Err(ReadFailure::Delayed(reason)) => return Err(reason.into()),
                Err(ReadFailure::Unreadable(reason)) if *failed_reads >= FAILED_READS_MAX => {
                    tracing::warn!(share_partition = %share_partition.key, reason, "dead letters get no copies of their records");
                }
                Err(ReadFailure::Unreadable(reason)) => {
                    *failed_reads += 1;
                    return Err(reason.into());
                }
            }
        }
        if config.errors_deadletterqueue_topic_name.is_some() {
            // A named topic gets the letters of Apache Kafka, which copies no headers.
            originals.values_mut().for_each(|original| original.headers.clear());
        }
        let batch = LetterBatch {
            group_id: &share_partition.key.group_id,
            source: source.name(),
            letters,
            bytes_max,
        };
        match self.append_letters(destination, &batch, first..end, &originals).await {
            Err(WriteFailure::Refused(_)) => {
                self.append_singly(destination, &batch, first..end, &originals).await
            }
            appended => appended,
        }
    }

    /// Retries the dead letters of a rejected batch one by one, up to the first that fails, and returns its offset. A letter that is
    /// rejected again is retried without the original key and value.
    async fn append_singly(
        &self,
        destination: TopicIdPartition,
        batch: &LetterBatch<'_>,
        offsets: Range<i64>,
        originals: &Originals,
    ) -> Result<i64, WriteFailure> {
        for offset in offsets.clone() {
            let mut appended = self.append_letters(destination, batch, offset..offset + 1, originals).await;
            if matches!(appended, Err(WriteFailure::Refused(_))) && originals.contains_key(&offset) {
                appended =
                    self.append_letters(destination, batch, offset..offset + 1, &Originals::new()).await;
            }
            match appended {
                Ok(_) => {}
                Err(failure) if offset == offsets.start => return Err(failure),
                Err(_) => return Ok(offset),
            }
        }
        Ok(offsets.end)
    }

    /// Appends one batch, and returns the first of `offsets` that the batch does not cover.
    async fn append_letters(
        &self,
        destination: TopicIdPartition,
        batch: &LetterBatch<'_>,
        offsets: Range<i64>,
        originals: &Originals,
    ) -> Result<i64, WriteFailure> {
        let (records, end) = batch.encode(offsets, originals, self.parts.ports.clock.now_ms())?;
        self.parts.leaders.try_append(destination, records).await.map(|()| end)
    }
}
