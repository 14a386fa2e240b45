//! How far each partition is read, and the commits of this.

use std::collections::BTreeMap;
use std::sync::{Arc, MutexGuard};

use client::consumer::{Consumer, OffsetAndMetadata, Offsets};
use types::{Mutex, Offset, TopicPartition};

/// The partitions that are being read. The loop of the consumer and its rebalance listener share them.
#[derive(Clone)]
pub(super) struct Progress {
    partitions: Arc<Mutex<BTreeMap<TopicPartition, Reading>>>,
    commits: Commits,
}

/// Whether a group learns what was printed.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Commits {
    Made,
    Omitted,
}

#[derive(Default)]
struct Reading {
    /// The end that was reported, until there are more records.
    end: Option<Offset>,
    /// The offset after the last printed record, until it is committed.
    uncommitted: Option<Offset>,
    /// It is not read any further, because of `-e` or `-o e@`.
    is_stopped: bool,
}

impl Progress {
    pub(super) fn new(commits: Commits) -> Self {
        Self { partitions: Arc::default(), commits }
    }

    /// These partitions have their first positions.
    pub(super) fn begin(&self, partitions: &[TopicPartition]) {
        self.lock().extend(partitions.iter().map(|partition| (partition.clone(), Reading::default())));
    }

    pub(super) fn forget(&self, partitions: &[TopicPartition]) {
        let mut known = self.lock();
        for partition in partitions {
            known.remove(partition);
        }
    }

    pub(super) fn note_printed(&self, partition: &TopicPartition, next: Offset) {
        self.change(partition, &|reading| (reading.end, reading.uncommitted) = (None, Some(next)));
    }

    pub(super) fn is_new_end(&self, partition: &TopicPartition, end: Offset) -> bool {
        self.lock().get(partition).is_some_and(|reading| !reading.is_stopped && reading.end != Some(end))
    }

    /// Returns whether all partitions are at their ends.
    pub(super) fn note_end(&self, partition: &TopicPartition, end: Offset) -> bool {
        self.change(partition, &|reading| reading.end = Some(end));
        self.lock().values().all(|reading| reading.end.is_some())
    }

    /// Returns whether all partitions are stopped.
    pub(super) fn stop(&self, consumer: &Consumer, partition: &TopicPartition) -> bool {
        // It fails only for a partition that is not assigned, and so is not read either.
        drop(consumer.pause(std::slice::from_ref(partition)));
        self.change(partition, &|reading| reading.is_stopped = true);
        self.lock().values().all(|reading| reading.is_stopped)
    }

    /// Commits what was printed since the last commit. As in kcat, a failure does not end the program.
    pub(super) async fn commit(&self, consumer: &Consumer) {
        let mut offsets = Offsets::new();
        for (partition, reading) in self.lock().iter().filter(|_| self.commits == Commits::Made) {
            if let Some(offset) = reading.uncommitted {
                offsets.insert(partition.clone(), OffsetAndMetadata::at(offset));
            }
        }
        if let Err(error) = consumer.commit_sync(offsets.clone()).await {
            return tracing::warn!(%error, "the offsets are not committed");
        }
        for (partition, committed) in &offsets {
            self.change(partition, &|reading| {
                reading.uncommitted = reading.uncommitted.filter(|next| *next != committed.offset)
            });
        }
    }

    fn change(&self, partition: &TopicPartition, change: &dyn Fn(&mut Reading)) {
        self.lock().get_mut(partition).map(change);
    }

    fn lock(&self) -> MutexGuard<'_, BTreeMap<TopicPartition, Reading>> {
        self.partitions.lock()
    }
}
