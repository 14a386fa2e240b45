//! Dead letters (KIP-1191). A *dead letter* is a record that describes a failed delivery. When a record is rejected or reaches the delivery
//! limit, the broker writes a dead letter to the group's dead-letter topic.
//!
//! The broker takes three steps: it durably marks the failed record as "archiving", writes the dead letter, and archives the failed record.
//! So a crash may duplicate a dead letter, but never loses one.
//!
//! A write is retried as long as its failure may end by itself. If a letter is refused for good, its record is archived without a letter,
//! as in Kafka: an open record would stop the queue.

mod batch;
mod originals;
mod topic;

use std::convert::Infallible;
use std::ops::Range;
use std::time::Duration;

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

/// The records that a write has dealt with.
struct Progress {
    /// The offset after the last of these records.
    end: i64,
    /// How many of these records have no letter, and why the last letter was refused.
    dropped: Option<(i64, String)>,
}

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
            let Progress { end, dropped } = match self
                .send(share_partition, &letters, &mut failed_reads)
                .await
            {
                Ok(progress) => progress,
                Err(WriteFailure::Refused(reason)) => {
                    let Range { start, end } = letters.offsets;
                    Progress { end, dropped: Some((end - start, reason)) }
                }
                Err(WriteFailure::Temporary(reason)) => {
                    tracing::warn!(share_partition = %share_partition.key, reason, "dead letters are not written yet");
                    // Wakes the driver task (`partition_driver`), which checks whether this broker still leads the partition.
                    share_partition.changed.notify_one();
                    tokio::time::sleep(RETRY_BACKOFF).await;
                    continue;
                }
            };
            let offsets = letters.offsets.start..end;
            *share_partition.refusing_topic.lock() = dropped.map(|(count, reason)| {
                tracing::warn!(share_partition = %share_partition.key, ?offsets, count, reason, "records are archived without dead letters");
                self.parts.groups.config(&share_partition.key.group_id).errors_deadletterqueue_topic_name.clone()
            });
            share_partition.change(|partition| partition.archive(offsets));
            failed_reads = 0;
        }
    }

    /// Writes as many of the letters as fit into one batch. `failed_reads` counts the attempts that could not read the originals.
    async fn send(
        &self,
        share_partition: &LedSharePartition,
        letters: &DeadLetters,
        failed_reads: &mut u32,
    ) -> Result<Progress, WriteFailure> {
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
            appended => appended.map(|end| Progress { end, dropped: None }),
        }
    }

    /// Retries the dead letters of a refused batch one by one, so that one bad letter does not block the others. A letter that is refused
    /// again is retried without the original key and value. For example, a compacted topic takes only the letters with keys.
    async fn append_singly(
        &self,
        destination: TopicIdPartition,
        batch: &LetterBatch<'_>,
        offsets: Range<i64>,
        originals: &Originals,
    ) -> Result<Progress, WriteFailure> {
        let mut progress = Progress { end: offsets.start, dropped: None };
        for offset in offsets.clone() {
            let mut appended = self.append_letters(destination, batch, offset..offset + 1, originals).await;
            if matches!(appended, Err(WriteFailure::Refused(_))) && originals.contains_key(&offset) {
                appended =
                    self.append_letters(destination, batch, offset..offset + 1, &Originals::new()).await;
            }
            match appended {
                Ok(_) => {}
                Err(WriteFailure::Refused(reason)) => {
                    progress.dropped = Some((progress.dropped.map_or(1, |(count, _)| count + 1), reason));
                }
                Err(failure) if offset == offsets.start => return Err(failure),
                Err(_) => break,
            }
            progress.end = offset + 1;
        }
        Ok(progress)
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
