//! The checkpointed offsets of logs that are not open.
//!
//! *Invariant:* a checkpoint is written from the open logs and, for the others, from these offsets. So a checkpoint
//! that is written while logs are still being opened, or although one cannot be opened, loses nothing.

use std::collections::{BTreeMap, BTreeSet};

use types::{Offset, TopicPartition};

use crate::checkpoint::{OffsetCheckpoint, OffsetCheckpointKind};

/// Offsets by partition, read at the start.
#[derive(Clone, Debug, Default)]
pub struct CheckpointedOffsets {
    /// Recovery points; 0 for a partition that is missing.
    recovery_points: BTreeMap<TopicPartition, Offset>,
    /// Log start offsets; a partition that is missing starts at its first segment.
    log_starts: BTreeMap<TopicPartition, Offset>,
    /// High watermarks; 0 for a partition that is missing.
    high_watermarks: BTreeMap<TopicPartition, Offset>,
    /// First offsets that were not cleaned; a missing partition was never cleaned.
    first_dirty: BTreeMap<TopicPartition, Offset>,
}

impl CheckpointedOffsets {
    /// Reads the checkpoints. One that cannot be read is treated as empty, as in Kafka: then more is recovered than
    /// necessary.
    pub(super) fn read(checkpoint: impl Fn(OffsetCheckpointKind) -> OffsetCheckpoint) -> Self {
        let read = |kind| {
            checkpoint(kind).read().unwrap_or_else(|error| {
                tracing::warn!(%error, "checkpoint unreadable, treated as empty");
                BTreeMap::new()
            })
        };
        Self {
            recovery_points: read(OffsetCheckpointKind::RecoveryPoint),
            log_starts: read(OffsetCheckpointKind::LogStart),
            high_watermarks: read(OffsetCheckpointKind::Replication),
            first_dirty: read(OffsetCheckpointKind::Cleaner),
        }
    }

    /// The offsets of one kind.
    pub(super) fn of(&self, kind: OffsetCheckpointKind) -> &BTreeMap<TopicPartition, Offset> {
        match kind {
            OffsetCheckpointKind::RecoveryPoint => &self.recovery_points,
            OffsetCheckpointKind::LogStart => &self.log_starts,
            OffsetCheckpointKind::Replication => &self.high_watermarks,
            OffsetCheckpointKind::Cleaner => &self.first_dirty,
        }
    }

    /// Sets the offsets of a log that is about to arrive from another data directory.
    pub(super) fn set(&mut self, partition: &TopicPartition, offsets: Vec<(OffsetCheckpointKind, Offset)>) {
        self.remove(partition);
        for (kind, offset) in offsets {
            let of_kind = match kind {
                OffsetCheckpointKind::RecoveryPoint => &mut self.recovery_points,
                OffsetCheckpointKind::LogStart => &mut self.log_starts,
                OffsetCheckpointKind::Replication => &mut self.high_watermarks,
                OffsetCheckpointKind::Cleaner => &mut self.first_dirty,
            };
            of_kind.insert(partition.clone(), offset);
        }
    }

    /// Removes a partition, because its log is open and has the current offsets, or was deleted.
    pub(super) fn remove(&mut self, partition: &TopicPartition) {
        let Self { recovery_points, log_starts, high_watermarks, first_dirty } = self;
        for offsets in [recovery_points, log_starts, high_watermarks, first_dirty] {
            offsets.remove(partition);
        }
    }

    /// The partitions in any of the checkpoints.
    pub(super) fn partitions(&self) -> BTreeSet<TopicPartition> {
        let maps = [&self.recovery_points, &self.log_starts, &self.high_watermarks, &self.first_dirty];
        maps.into_iter().flat_map(BTreeMap::keys).cloned().collect()
    }
}
