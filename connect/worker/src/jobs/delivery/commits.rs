//! Writes the offsets of a sink to its group.

use client::TopicPartition;
use client::consumer::{Consumer, OffsetAndMetadata, Offsets};
use connect_model::Text;
use connector::{Fault, Notes, Positions};
use tokio::time::Instant;

use super::Delivery;
use crate::handle::{Counter, DELAY_MAX};
use crate::jobs::running::Running;
use crate::topics::commit_prefix;

impl Delivery<'_> {
    /// The sink is not told, because no record before a start is its own.
    pub(super) async fn commit_starts(&mut self) -> Result<(), Fault> {
        if !self.continuity.unplaced.is_empty() {
            self.check_continuity();
        }
        let starts = &self.continuity.starts;
        if starts.is_empty() {
            return Ok(());
        }
        self.topic_ids.check(starts.keys())?;
        let offsets =
            starts.iter().map(|(partition, at)| (partition.clone(), OffsetAndMetadata::at(*at))).collect();
        if try_commit(self.task, self.consumer, offsets).await? {
            let facts = self.commit_facts(&Vec::from_iter(self.continuity.starts.keys()));
            self.continuity.starts.clear();
            self.task.worker.remember(&self.task.handle.job, facts).await?;
        }
        Ok(())
    }

    /// The ids of the facts that the group has had an offset in these partitions. They outlast the offsets, which expire.
    pub(super) fn commit_facts(&self, partitions: &[&TopicPartition]) -> Vec<Text> {
        let group = self.task.definition.clients.consumer.1.group_id.as_deref().unwrap_or_default();
        let fact = |partition: &&TopicPartition| {
            let topic_id =
                self.topic_ids.known.get(&partition.topic).map(ToString::to_string).unwrap_or_default();
            format!("{}{topic_id}:{group}", commit_prefix(Some(*partition))).into()
        };
        partitions.iter().map(fact).collect()
    }

    pub(super) async fn commit(&mut self, wanted: &Positions, notes: &Notes) -> Result<(), Fault> {
        self.topic_ids.check(wanted.keys())?;
        self.progress.compare_notes(notes);
        let positions = self.progress.to_commit(wanted);
        if positions.is_empty() {
            return Ok(());
        }
        // With the leader epoch, the next consumer notices a truncated log (KIP-320). That of the consumer's position is never
        // older than that of the committed records, so it gives no false alarm.
        let mut read = self.consumer.positions();
        let offsets = positions
            .iter()
            .map(|(partition, &offset)| {
                let read = read.remove(partition).unwrap_or_else(|| OffsetAndMetadata::at(offset));
                let metadata = notes.get(partition).cloned().unwrap_or_default();
                (partition.clone(), OffsetAndMetadata { offset, metadata, ..read })
            })
            .collect();
        // A commit that seems to fail can have arrived, and a start must not overwrite it.
        self.continuity.starts.retain(|partition, _| !positions.contains_key(partition));
        if try_commit(self.task, self.consumer, offsets).await? {
            self.task.handle.add(Counter::Commits, 1);
            match self.sink.committed(&positions).await {
                Err(fault) if fault.is_temporary() => {
                    self.flush.at = Instant::now() + fault.pause.unwrap_or_default().min(DELAY_MAX)
                }
                told => told?,
            }
            self.progress.confirm(positions, notes);
        }
        Ok(())
    }
}

/// Returns false after a temporary fault.
async fn try_commit(task: Running<'_>, consumer: &Consumer, offsets: Offsets) -> Result<bool, Fault> {
    match consumer.commit_sync(offsets).await.map_err(Fault::from) {
        Err(fault) if fault.is_temporary() => {
            tracing::warn!(job = %task.handle.job, cause = fault.cause, "a commit has failed");
            Ok(false)
        }
        committed => committed.map(|()| true),
    }
}
