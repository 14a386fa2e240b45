//! The coordinator of groups: Kafka's `kafka.server:type=group-coordinator-metrics` and
//! `kafka.coordinator.group:type=GroupMetadataManager`. Rates are those of the last minute.

use crate::Unit::{Count, PerSecond};

items! {
    GROUPS = gauge("kafka_server_group_coordinator_metrics_group_count", &["protocol", "state"], Count, "groups that this node coordinates, by protocol and state");
    PARTITIONS = gauge("kafka_server_group_coordinator_metrics_num_partitions", &["state"], Count, "partitions of __consumer_offsets led here, by whether their groups are loaded");
    OFFSETS = gauge("kafka_coordinator_group_GroupMetadataManager_NumOffsets", &[], Count, "committed offsets that this node remembers");
    CLASSIC_REBALANCES = counter("kafka_server_group_coordinator_metrics_group_completed_rebalance_count", &[], Count, "rebalances of groups with the classic protocol that are complete");
    CLASSIC_REBALANCE_RATE = gauge("kafka_server_group_coordinator_metrics_group_completed_rebalance_rate", &[], PerSecond, "the same, for each second");
    CONSUMER_REBALANCES = counter("kafka_server_group_coordinator_metrics_consumer_group_rebalance_count", &[], Count, "rebalances of groups with the consumer protocol, without those because a member left");
    CONSUMER_REBALANCE_RATE = gauge("kafka_server_group_coordinator_metrics_consumer_group_rebalance_rate", &[], PerSecond, "the same, for each second");
    STREAMS_REBALANCES = counter("kafka_server_group_coordinator_metrics_streams_group_rebalance_count", &[], Count, "rebalances of streams groups, without those because a member left");
    STREAMS_REBALANCE_RATE = gauge("kafka_server_group_coordinator_metrics_streams_group_rebalance_rate", &[], PerSecond, "the same, for each second");
    SHARE_REBALANCES = counter("kafka_server_group_coordinator_metrics_share_group_rebalance_count", &[], Count, "rebalances of share groups, without those because a member left");
    SHARE_REBALANCE_RATE = gauge("kafka_server_group_coordinator_metrics_share_group_rebalance_rate", &[], PerSecond, "the same, for each second");
    SHARE_SESSIONS = gauge("kafka_server_sharesessioncache_sharesessionscount", &[], Count, "sessions of members of share groups");
    SHARE_SESSION_PARTITIONS = gauge("kafka_server_sharesessioncache_sharepartitionscount", &[], Count, "partitions in these sessions");
    OFFSET_COMMITS = counter("kafka_server_group_coordinator_metrics_offset_commit_count", &[], Count, "offsets that groups have committed");
    OFFSET_COMMIT_RATE = gauge("kafka_server_group_coordinator_metrics_offset_commit_rate", &[], PerSecond, "the same, for each second");
    OFFSET_EXPIRATIONS = counter("kafka_server_group_coordinator_metrics_offset_expiration_count", &[], Count, "offsets that were deleted because they had not been used for offsets.retention.minutes");
    OFFSET_EXPIRATION_RATE = gauge("kafka_server_group_coordinator_metrics_offset_expiration_rate", &[], PerSecond, "the same, for each second");
    OFFSET_DELETIONS = counter("kafka_server_group_coordinator_metrics_offset_deletion_count", &[], Count, "offsets that clients have deleted, excluding deleted groups");
    OFFSET_DELETION_RATE = gauge("kafka_server_group_coordinator_metrics_offset_deletion_rate", &[], PerSecond, "the same, for each second");
}
