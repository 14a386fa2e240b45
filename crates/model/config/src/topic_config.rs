//! The effective settings of one topic, typed.

use types::{LeaderEpoch, TimestampType};

use crate::replication_throttles::ThrottledReplicas;
use crate::schema_validation::SchemaValidation;
use crate::storage_mode::StorageMode;

/// What happens to old records (`cleanup.policy`). Both may be set; neither means: keep forever (KIP-1161).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct CleanupPolicy {
    /// Old segments are deleted.
    pub delete: bool,
    /// Only the last record of each key is kept.
    pub compact: bool,
}

/// How batches are compressed on disk (`compression.type` and the levels).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum CompressionSetting {
    /// As the producer sent them.
    Producer,
    /// Not at all.
    Uncompressed,
    /// gzip at a level of 1–9, or −1 for the library's default.
    Gzip {
        /// `compression.gzip.level`.
        level: i32,
    },
    /// snappy.
    Snappy,
    /// lz4 at a level of 1–17.
    Lz4 {
        /// `compression.lz4.level`.
        level: i32,
    },
    /// zstd at a level of −131072–22.
    Zstd {
        /// `compression.zstd.level`.
        level: i32,
    },
}

/// Who writes the records of a topic. No setting says that, but the metadata of links.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Origin {
    /// Producers of this cluster.
    Own,
    /// A link copies them from another cluster.
    Mirror,
    /// Nobody: the link has stopped, and the topic is not writable yet.
    Stopping,
    /// Producers of this cluster, from this leader epoch on. The producers of earlier epochs were those of another cluster, which has
    /// the same producer ids.
    OwnSince(LeaderEpoch),
}

impl Origin {
    /// The first leader epoch in which producers may write.
    pub const fn writable_from(self) -> LeaderEpoch {
        match self {
            Self::Own => LeaderEpoch(i32::MIN),
            Self::Mirror | Self::Stopping => LeaderEpoch(i32::MAX),
            Self::OwnSince(epoch) => epoch,
        }
    }

    /// The epoch of [`Self::OwnSince`].
    pub const fn own_epoch(self) -> Option<LeaderEpoch> {
        if let Self::OwnSince(epoch) = self { Some(epoch) } else { None }
    }
}

/// The settings of one topic after broker defaults and overrides are merged. Times in milliseconds, sizes in bytes.
#[derive(Clone, Debug, PartialEq)]
#[allow(missing_docs, reason = "each field is the topic key of the same name, dots for underscores")]
pub struct TopicConfig {
    pub cleanup_policy: CleanupPolicy,
    pub compression: CompressionSetting,
    pub delete_retention_ms: i64,
    pub file_delete_delay_ms: i64,
    pub flush_messages: i64,
    pub flush_ms: i64,
    pub follower_replication_throttled_replicas: ThrottledReplicas,
    pub index_interval_bytes: i32,
    pub leader_replication_throttled_replicas: ThrottledReplicas,
    /// −2: as `retention_bytes`; see [`TopicConfig::local_retention`].
    pub local_retention_bytes: i64,
    /// −2: as `retention_ms`.
    pub local_retention_ms: i64,
    pub max_compaction_lag_ms: i64,
    pub max_decompressed_message_bytes: i32,
    pub max_message_bytes: i32,
    pub message_timestamp_after_max_ms: i64,
    pub message_timestamp_before_max_ms: i64,
    pub message_timestamp_type: TimestampType,
    pub min_cleanable_dirty_ratio: f64,
    pub min_compaction_lag_ms: i64,
    pub min_insync_replicas: i32,
    pub origin: Origin,
    pub preallocate: bool,
    /// −1: as the local retention; see [`TopicConfig::remote_copy_lag`].
    pub remote_copy_lag_bytes: i64,
    /// −1: as the local retention.
    pub remote_copy_lag_ms: i64,
    pub remote_log_copy_disable: bool,
    pub remote_storage_enable: bool,
    /// −1: no bound.
    pub retention_bytes: i64,
    /// −1: no bound.
    pub retention_ms: i64,
    /// The four keys `confluent.…`.
    pub schema_validation: SchemaValidation,
    pub segment_bytes: i32,
    pub segment_index_bytes: i32,
    pub segment_jitter_ms: i64,
    pub segment_ms: i64,
    /// From `remote.storage.enable` and the keys of [`StorageMode`].
    pub storage_mode: StorageMode,
    pub unclean_leader_election_enable: bool,
}

/// An amount of records by size and by age. Negative: there is no such bound.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Extent {
    /// Bytes of batches.
    pub bytes: i64,
    /// Milliseconds since the largest timestamp of a segment.
    pub ms: i64,
}

impl TopicConfig {
    /// What is kept in all: everything, unless `cleanup.policy` has `delete`.
    pub fn retention(&self) -> Extent {
        match self.cleanup_policy.delete {
            true => Extent { bytes: self.retention_bytes, ms: self.retention_ms },
            false => Extent { bytes: -1, ms: -1 },
        }
    }

    /// What is kept on the local disk, if the rest is in remote storage (KIP-405).
    pub fn local_retention(&self) -> Extent {
        let or_whole = |local, whole| if local == -2 { whole } else { local };
        Extent {
            bytes: or_whole(self.local_retention_bytes, self.retention_bytes),
            ms: or_whole(self.local_retention_ms, self.retention_ms),
        }
    }

    /// How far copies to remote storage stay behind the end of the log (KIP-1241).
    pub fn remote_copy_lag(&self) -> Extent {
        if self.storage_mode.may_have_pointers() {
            return Extent { bytes: -1, ms: 0 };
        }
        let (or_local, local) = (|lag, local| if lag == -1 { local } else { lag }, self.local_retention());
        Extent {
            bytes: or_local(self.remote_copy_lag_bytes, local.bytes),
            ms: or_local(self.remote_copy_lag_ms, local.ms),
        }
    }
}

impl Default for TopicConfig {
    /// Apache Kafka 4.4.0's defaults.
    fn default() -> Self {
        Self {
            cleanup_policy: CleanupPolicy { delete: true, compact: false },
            compression: CompressionSetting::Producer,
            delete_retention_ms: 86_400_000,
            file_delete_delay_ms: 60_000,
            flush_messages: i64::MAX,
            flush_ms: i64::MAX,
            follower_replication_throttled_replicas: ThrottledReplicas::None,
            index_interval_bytes: 4096,
            leader_replication_throttled_replicas: ThrottledReplicas::None,
            local_retention_bytes: -2,
            local_retention_ms: -2,
            max_compaction_lag_ms: i64::MAX,
            max_decompressed_message_bytes: 2_147_483_639,
            max_message_bytes: 1_048_588,
            message_timestamp_after_max_ms: 3_600_000,
            message_timestamp_before_max_ms: i64::MAX,
            message_timestamp_type: TimestampType::CreateTime,
            min_cleanable_dirty_ratio: 0.5,
            min_compaction_lag_ms: 0,
            min_insync_replicas: 1,
            origin: Origin::Own,
            preallocate: false,
            remote_copy_lag_bytes: -1,
            remote_copy_lag_ms: 0,
            remote_log_copy_disable: false,
            remote_storage_enable: false,
            retention_bytes: -1,
            retention_ms: 604_800_000,
            schema_validation: SchemaValidation::default(),
            segment_bytes: 1_073_741_824,
            segment_index_bytes: 10_485_760,
            segment_jitter_ms: 0,
            segment_ms: 604_800_000,
            storage_mode: StorageMode::Local,
            unclean_leader_election_enable: false,
        }
    }
}
