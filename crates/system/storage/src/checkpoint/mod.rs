//! The small text files for the logs, byte for byte like Apache Kafka's.
//!
//! A checkpoint starts with a version line and a count line, then one entry a line. Each is replaced atomically.

#[cfg(test)]
mod checkpoint_test;
mod clean_shutdown;
mod leader_epochs;
mod meta_properties;
mod offsets;
mod partition_metadata;
mod text;

pub use clean_shutdown::CleanShutdownFile;
pub use leader_epochs::{EpochEntry, LeaderEpochCheckpoint};
pub use meta_properties::{MetaProperties, MetaPropertiesError};
pub use offsets::{OffsetCheckpoint, OffsetCheckpointKind};
pub use partition_metadata::PartitionMetadataFile;
pub use text::CheckpointError;

/// The name of [`LeaderEpochCheckpoint`]'s file.
pub(crate) const LEADER_EPOCH_CHECKPOINT: &str = "leader-epoch-checkpoint";
/// The name of [`PartitionMetadataFile`].
pub(crate) const PARTITION_METADATA: &str = "partition.metadata";
