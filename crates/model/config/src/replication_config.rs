//! The settings by which replicas follow their leaders and leaders are elected, and those of a broker towards its controllers.

use types::ReplicaDurability;

use crate::node_values::NodeValues;

/// The only `replica.selector.class` of Apache Kafka (KIP-392).
pub(crate) const RACK_AWARE_SELECTOR: &str = "org.apache.kafka.common.replica.RackAwareReplicaSelector";

/// Replicas that follow a leader on another node, and the leader's view of them.
#[derive(Clone, Debug, PartialEq, Eq)]
#[allow(missing_docs, reason = "each field is the key of the same name")]
pub struct ReplicationConfig {
    /// Windows by which the copies between data directories are measured.
    pub alter_log_dirs_replication_quota_window_num: i32,
    pub alter_log_dirs_replication_quota_window_size_seconds: i32,
    /// `replica.selector.class` is set: consumers are sent to the replica in their rack.
    pub has_rack_aware_selector: bool,
    /// `milena.journal.bytes`.
    pub journal_bytes: i64,
    /// `milena.journal.enable`; `None`: in new data directories.
    pub journal_enable: Option<bool>,
    /// `milena.write.buffer.bytes`.
    pub write_buffer_bytes: i64,
    /// Connections to each leader. May change while the node runs.
    pub num_replica_fetchers: i32,
    /// How long a partition rests after its fetch failed.
    pub replica_fetch_backoff_ms: i32,
    /// For each partition of a fetch; one batch may be larger.
    pub replica_fetch_max_bytes: i32,
    pub replica_fetch_min_bytes: i32,
    /// For a whole fetch.
    pub replica_fetch_response_max_bytes: i32,
    pub replica_fetch_wait_max_ms: i32,
    /// A follower that has not caught up for so long leaves the ISR.
    pub replica_lag_time_max_ms: i64,
    /// `milena.replica.durability`.
    pub replica_durability: ReplicaDurability,
    /// −1: the system's default.
    pub replica_socket_receive_buffer_bytes: i32,
    /// How long a leader may take for an answer.
    pub replica_socket_timeout_ms: i32,
    /// Windows by which the replication of throttled replicas is measured.
    pub replication_quota_window_num: i32,
    pub replication_quota_window_size_seconds: i32,
}

/// How the controller elects leaders without being asked. Whether an out-of-sync replica may lead is a topic's setting.
#[derive(Clone, Debug, PartialEq, Eq)]
#[allow(missing_docs, reason = "each field is the key of the same name")]
pub struct ElectionConfig {
    pub auto_leader_rebalance_enable: bool,
    pub leader_imbalance_check_interval_seconds: i64,
    pub unclean_leader_election_interval_ms: i64,
}

/// How a broker follows the metadata log of controllers elsewhere; the keys are `controller.quorum.…`.
#[derive(Clone, Debug, PartialEq, Eq)]
#[allow(missing_docs, reason = "each field is the key of the same name")]
pub struct QuorumClientConfig {
    /// Whether a controller that does not vote becomes a voter by itself (KIP-853).
    pub auto_join_enable: bool,
    /// How long an election may take; a voter waits between one and two of them, at random.
    pub election_timeout_ms: i32,
    /// How long a voter waits for those that a resigning leader prefers.
    pub election_backoff_max_ms: i32,
    pub fetch_max_bytes: i32,
    pub fetch_snapshot_max_bytes: i32,
    /// Without an answer for so long another controller is asked.
    pub fetch_timeout_ms: i32,
    pub request_timeout_ms: i32,
    pub retry_backoff_ms: i32,
}

/// Connections to other nodes of the cluster.
#[derive(Clone, Debug, PartialEq, Eq)]
#[allow(missing_docs, reason = "each field is the key of the same name")]
pub struct PeerConfig {
    /// How long the active controller may take for an answer.
    pub controller_socket_timeout_ms: i32,
    /// How long another broker may take for an answer.
    pub request_timeout_ms: i32,
    pub socket_connection_setup_timeout_ms: i64,
    pub socket_connection_setup_timeout_max_ms: i64,
}

pub(crate) fn replication(values: &NodeValues) -> ReplicationConfig {
    ReplicationConfig {
        alter_log_dirs_replication_quota_window_num: values
            .int("alter.log.dirs.replication.quota.window.num"),
        alter_log_dirs_replication_quota_window_size_seconds: values
            .int("alter.log.dirs.replication.quota.window.size.seconds"),
        has_rack_aware_selector: values.text("replica.selector.class").as_deref()
            == Some(RACK_AWARE_SELECTOR),
        write_buffer_bytes: values.long("milena.write.buffer.bytes"),
        journal_bytes: values.long("milena.journal.bytes"),
        journal_enable: values
            .is_set("milena.journal.enable")
            .then(|| values.boolean("milena.journal.enable")),
        num_replica_fetchers: values.int("num.replica.fetchers"),
        replica_fetch_backoff_ms: values.int("replica.fetch.backoff.ms"),
        replica_fetch_max_bytes: values.int("replica.fetch.max.bytes"),
        replica_fetch_min_bytes: values.int("replica.fetch.min.bytes"),
        replica_fetch_response_max_bytes: values.int("replica.fetch.response.max.bytes"),
        replica_fetch_wait_max_ms: values.int("replica.fetch.wait.max.ms"),
        replica_lag_time_max_ms: values.long("replica.lag.time.max.ms"),
        replica_durability: match values.text("milena.replica.durability").as_deref() {
            Some("page-cache") => ReplicaDurability::PageCache,
            _ => ReplicaDurability::Synced,
        },
        replica_socket_receive_buffer_bytes: values.int("replica.socket.receive.buffer.bytes"),
        replica_socket_timeout_ms: values.int("replica.socket.timeout.ms"),
        replication_quota_window_num: values.int("replication.quota.window.num"),
        replication_quota_window_size_seconds: values.int("replication.quota.window.size.seconds"),
    }
}

pub(crate) fn elections(values: &NodeValues) -> ElectionConfig {
    ElectionConfig {
        auto_leader_rebalance_enable: values.boolean("auto.leader.rebalance.enable"),
        leader_imbalance_check_interval_seconds: values.long("leader.imbalance.check.interval.seconds"),
        unclean_leader_election_interval_ms: values.long("unclean.leader.election.interval.ms"),
    }
}

pub(crate) fn quorum_client(values: &NodeValues) -> QuorumClientConfig {
    QuorumClientConfig {
        auto_join_enable: values.boolean("controller.quorum.auto.join.enable"),
        election_timeout_ms: values.int("controller.quorum.election.timeout.ms"),
        election_backoff_max_ms: values.int("controller.quorum.election.backoff.max.ms"),
        fetch_max_bytes: values.int("controller.quorum.fetch.max.bytes"),
        fetch_snapshot_max_bytes: values.int("controller.quorum.fetch.snapshot.max.bytes"),
        fetch_timeout_ms: values.int("controller.quorum.fetch.timeout.ms"),
        request_timeout_ms: values.int("controller.quorum.request.timeout.ms"),
        retry_backoff_ms: values.int("controller.quorum.retry.backoff.ms"),
    }
}

pub(crate) fn peers(values: &NodeValues) -> PeerConfig {
    PeerConfig {
        controller_socket_timeout_ms: values.int("controller.socket.timeout.ms"),
        request_timeout_ms: values.int("request.timeout.ms"),
        socket_connection_setup_timeout_ms: values.long("socket.connection.setup.timeout.ms"),
        socket_connection_setup_timeout_max_ms: values.long("socket.connection.setup.timeout.max.ms"),
    }
}
