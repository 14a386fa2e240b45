//! The settings of share groups that need a restart. The others are in [`crate::GroupConfig`].

use crate::node_values::NodeValues;

/// Share sessions and the share coordinator.
#[derive(Clone, Debug, PartialEq, Eq)]
#[allow(missing_docs, reason = "each field is the key that ends with its name, but for the dots")]
pub struct ShareConfig {
    pub max_share_sessions: i32,
    pub cold_partition_snapshot_interval_ms: i32,
    pub load_buffer_size: i32,
    pub update_records_per_snapshot: i32,
    pub topic_compression_codec: i32,
    pub topic_min_isr: i32,
    pub topic_num_partitions: i32,
    pub topic_prune_interval_ms: i32,
    pub topic_replication_factor: i16,
    pub topic_segment_bytes: i32,
    pub write_timeout_ms: i32,
}

pub(crate) fn share(values: &NodeValues) -> ShareConfig {
    ShareConfig {
        max_share_sessions: values.int("group.share.max.share.sessions"),
        cold_partition_snapshot_interval_ms: values
            .int("share.coordinator.cold.partition.snapshot.interval.ms"),
        load_buffer_size: values.int("share.coordinator.load.buffer.size"),
        update_records_per_snapshot: values.int("share.coordinator.snapshot.update.records.per.snapshot"),
        topic_compression_codec: values.int("share.coordinator.state.topic.compression.codec"),
        topic_min_isr: values.int("share.coordinator.state.topic.min.isr"),
        topic_num_partitions: values.int("share.coordinator.state.topic.num.partitions"),
        topic_prune_interval_ms: values.int("share.coordinator.state.topic.prune.interval.ms"),
        topic_replication_factor: i16::try_from(
            values.int("share.coordinator.state.topic.replication.factor"),
        )
        .expect("a SHORT key was checked for 16 bits"),
        topic_segment_bytes: values.int("share.coordinator.state.topic.segment.bytes"),
        write_timeout_ms: values.int("share.coordinator.write.timeout.ms"),
    }
}
