//! The broker's settings that need a restart.

use std::time::Duration;

use config::Properties;
use group_coordinator::GroupSettings;
use record::Compression;
use replication::ReplicaDurability;
use share_coordinator::ShareSettings;
use transaction_coordinator::TransactionSettings;
use types::SampleWindows;

/// The broker's settings that its services need.
#[derive(Clone, Debug)]
pub struct BrokerSettings {
    /// `broker.heartbeat.interval.ms`.
    pub heartbeat_interval: Duration,
    /// `broker.session.timeout.ms`: without a heartbeat for so long, the controller fences a broker.
    pub session_timeout: Duration,
    /// `fetch.max.bytes`.
    pub fetch_max_bytes: i32,
    /// `max.incremental.fetch.session.cache.slots`.
    pub fetch_session_slots: usize,
    /// `max.request.partition.size.limit`: partitions in one response to DescribeTopicPartitions.
    pub request_partitions_max: i32,
    /// Topics that are created by their first use.
    pub automatic_topics: AutomaticTopicSettings,
    /// The node's file, which also contains the defaults of topics.
    pub properties: Properties,
    /// `milena.schema.validation.topic`.
    pub schemas_topic: String,
    /// `milena.diskless.zones`.
    pub client_zones: Vec<(String, String)>,
    /// Groups and committed offsets.
    pub groups: GroupSettings,
    /// `group.coordinator.rebalance.protocols` contains the consumer protocol.
    pub serves_consumer_groups: bool,
    /// `group.coordinator.rebalance.protocols` contains `streams`.
    pub serves_streams_groups: bool,
    /// The shards of `__consumer_offsets`.
    pub group_coordinator: CoordinatorSettings,
    /// How `__consumer_offsets` is created.
    pub offsets_topic: OffsetsTopicSettings,
    /// The shards of `__share_group_state`, and how it is created.
    pub share_coordinator: ShareCoordinatorSettings,
    /// `group.share.max.share.sessions`.
    pub share_sessions_max: usize,
    /// Transactions.
    pub transactions: TransactionSettings,
    /// The shards of `__transaction_state`.
    pub transaction_coordinator: CoordinatorSettings,
    /// How `__transaction_state` is created.
    pub transactions_topic: TransactionsTopicSettings,
    /// How long a partition that joins a transaction waits for the previous transaction.
    pub join_retries: JoinRetries,
    /// `replica.lag.time.max.ms`.
    pub replica_lag_max: Duration,
    /// `milena.replica.durability`.
    pub replica_durability: ReplicaDurability,
    /// How the use of client quotas is measured: `quota.window.…`.
    pub client_quota_windows: SampleWindows,
    /// `telemetry.max.bytes`: the largest report of a client's metrics.
    pub telemetry_bytes_max: usize,
    /// How the replication of throttled replicas is measured: `replication.quota.window.…`.
    pub replication_quota_windows: SampleWindows,
    /// The same for copies between data directories: `alter.log.dirs.replication.quota.window.…`.
    pub directory_quota_windows: SampleWindows,
    /// `replica.selector.class` is set.
    pub has_rack_aware_selector: bool,
}

/// How topics are created by their first use (KAFKA-19655). What is `None` is not in the broker's file: the controller decides.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct AutomaticTopicSettings {
    /// `auto.create.topics.enable`.
    pub is_enabled: bool,
    /// `num.partitions`.
    pub partitions: Option<i32>,
    /// `default.replication.factor`.
    pub replication_factor: Option<i16>,
}

/// The settings that all shards of a coordinator share.
#[derive(Clone, Copy, Debug)]
pub struct CoordinatorSettings {
    /// How long a reply waits for the high watermark (`offsets.commit.timeout.ms`).
    pub write_timeout_ms: i64,
    /// How the batches are compressed (`offsets.topic.compression.codec`).
    pub compression: Compression,
    /// Bytes read at once while a log is loaded (`offsets.load.buffer.size`).
    pub load_bytes: usize,
}

/// How `__consumer_offsets` is created, when the first client looks for its coordinator.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct OffsetsTopicSettings {
    /// `offsets.topic.num.partitions`.
    pub partitions: i32,
    /// `offsets.topic.replication.factor`.
    pub replication_factor: i16,
    /// `offsets.topic.segment.bytes`.
    pub segment_bytes: i32,
}

/// How `__transaction_state` is created, when the first client looks for its coordinator.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct TransactionsTopicSettings {
    /// `transaction.state.log.num.partitions`.
    pub partitions: i32,
    /// `transaction.state.log.replication.factor`.
    pub replication_factor: i16,
    /// `transaction.state.log.segment.bytes`.
    pub segment_bytes: i32,
    /// `transaction.state.log.min.isr`.
    pub min_insync_replicas: i32,
}

/// The settings of the share coordinator.
#[derive(Clone, Copy, Debug)]
pub struct ShareCoordinatorSettings {
    /// Those of a shard's rules.
    pub shard: ShareSettings,
    /// Those of its log.
    pub runtime: CoordinatorSettings,
    /// `share.coordinator.state.topic.prune.interval.ms`.
    pub prune_interval: Duration,
    /// `share.coordinator.state.topic.num.partitions`.
    pub partitions: i32,
    /// `share.coordinator.state.topic.replication.factor`.
    pub replication_factor: i16,
    /// `share.coordinator.state.topic.segment.bytes`.
    pub segment_bytes: i32,
    /// `share.coordinator.state.topic.min.isr`.
    pub min_insync_replicas: i32,
}

/// How long a partition that joins a transaction waits for the previous transaction, whose markers are being written.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct JoinRetries {
    /// Between two tries: `add.partitions.to.txn.retry.backoff.ms`.
    pub back_off: Duration,
    /// No try begins after it: `add.partitions.to.txn.retry.backoff.max.ms`.
    pub longest: Duration,
}
