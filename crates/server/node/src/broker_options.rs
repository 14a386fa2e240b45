//! The options of a node's broker, from the node's configuration.

use std::time::Duration;

use broker::coordinators::Compression;
use broker::log_maintenance::MaintenanceSettings;
use broker::{
    AutomaticTopicSettings, BrokerSettings, CoordinatorSettings, JoinRetries, OffsetsTopicSettings, Peers,
    ShareCoordinatorSettings, TransactionsTopicSettings,
};
use config::{
    ConsumerGroupsConfig, GroupCoordinatorConfig, NodeConfig, ReplicaDurability, ShareConfig,
    TransactionConfig,
};
use group_coordinator::GroupSettings;
use group_coordinator::assignors::ServerAssignor;
use group_coordinator::consumer::{ConsumerSettings, MigrationPolicy};
use io::Disk;
use io::disk::TailPool;
use metadata::Endpoint;
use net::client::{ApiConnectionSettings, ConnectionSettings};
use remote_storage::settings::Place;
use remote_storage::{RemoteSegments, SettingError, StoreSettings};
use share_coordinator::ShareSettings;
use storage::{Expiration, FlushedBytes, LogSettings, OpenFiles, Switch};
use transaction_coordinator::TransactionSettings;
use types::SampleWindows;

use crate::Environment;
use crate::security::PeerLink;

/// Unflushed bytes that a data directory may have: about what recovery reads in half a second.
const UNFLUSHED_BYTES_MAX: u64 = 256 << 20;
/// How often the unflushed bytes are checked, and their age if `log.flush.scheduler.interval.ms` is not set.
const FLUSH_INTERVAL: Duration = Duration::from_secs(1);
/// How often expired files are searched.
const FILE_REMOVAL_INTERVAL: Duration = Duration::from_secs(1);
/// A log's file that was not used for this time is closed.
const IDLE_FILES_INTERVAL: Duration = Duration::from_secs(10);
/// How long a change of a transaction waits for the in-sync replicas. Kafka waits as long as the transaction may take.
const TRANSACTION_WRITE_TIMEOUT_MS: i64 = 30_000;

/// When a replica has a record. A disk that forgets has nothing to sync.
pub(crate) fn replica_durability(config: &NodeConfig, environment: &Environment) -> ReplicaDurability {
    match environment.disk {
        Disk::Volatile => ReplicaDurability::PageCache,
        _ => config.replication.replica_durability,
    }
}

pub(crate) fn log_settings(config: &NodeConfig, environment: &Environment) -> LogSettings {
    let descriptors = &environment.descriptors;
    let open_files = OpenFiles::bounded(descriptors.log_files_max(), descriptors.log_files_limit());
    let tail_bytes = config.replication.write_buffer_bytes.unsigned_abs();
    let tail_bytes = tail_bytes.min(io::memory_max().map_or(u64::MAX, |bytes| bytes / 8));
    LogSettings {
        producer_id_expiration: Expiration::of_ms(config.producers.producer_id_expiration_ms.into()),
        transaction_verification: Switch::new(config.transactions.transaction_partition_verification_enable),
        has_remote_storage: config.tiering.is_some(),
        open_files: match replica_durability(config, environment) {
            ReplicaDurability::Synced => open_files.with_tails(TailPool::new(tail_bytes as usize)),
            // Each append counts at once.
            ReplicaDurability::PageCache => open_files,
        },
        flushed_bytes: FlushedBytes::default(),
    }
}

/// The store of tiered storage, if the node has that. Nothing is sent to it: a node starts while its store is away.
pub(crate) fn remote_segments(
    config: &NodeConfig,
    environment: &Environment,
) -> Result<Option<RemoteSegments>, SettingError> {
    if config.tiering.is_none() {
        return Ok(None);
    }
    let settings = StoreSettings::read(&config.properties, &|name| std::env::var(name).ok())?;
    for key in &settings.unknown {
        tracing::warn!(key, "this setting of the plugin for tiered storage has no effect");
    }
    let Environment { disk, blocking, clock, remote_store, .. } = environment;
    if let (Place::Directory(root), None) = (&settings.place, remote_store) {
        let (disk, root, prefix) = (disk.clone(), root.clone(), settings.prefix.clone());
        // The directory may be a network file system that hangs.
        drop(blocking.spawn(move || crate::local_bucket::close_to_others(&disk, &root, &prefix)));
    }
    let open = |settings: &StoreSettings| {
        let store = remote_store
            .clone()
            .map_or_else(|| cloud_storage::open_store(settings, disk, *blocking, clock), Ok)?;
        cloud_storage::open_segments(settings, store, disk, *blocking)
    };
    let mut segments = open(&settings)?;
    for source in StoreSettings::read_sources(&config.properties, &|name| std::env::var(name).ok())? {
        segments.add_source(open(&source)?);
    }
    Ok(Some(segments))
}

/// Where a listener is reached, as others are told.
pub(crate) fn endpoint(config: &NodeConfig, listener: &str, host: &str, port: u16) -> Endpoint {
    Endpoint { host: host.to_owned(), port, security_protocol: config.protocol(listener) }
}

/// How this node calls the active controller.
pub(crate) fn controller_calls(
    config: &NodeConfig,
    environment: &Environment,
    link: &PeerLink,
) -> ApiConnectionSettings {
    calls(config, environment, link, config.peers.controller_socket_timeout_ms)
}

fn calls(
    config: &NodeConfig,
    environment: &Environment,
    link: &PeerLink,
    request_timeout_ms: i32,
) -> ApiConnectionSettings {
    let connect_timeout_max = millis(config.peers.socket_connection_setup_timeout_max_ms);
    ApiConnectionSettings {
        client_id: format!("broker-{}", config.node_id),
        connection: ConnectionSettings {
            connect_timeout: millis(config.peers.socket_connection_setup_timeout_ms),
            request_timeout: millis(request_timeout_ms.into()),
            ..ConnectionSettings::default()
        },
        login: link.login.clone(),
        connector: link
            .connector
            .clone()
            .with_growing_timeout(connect_timeout_max, environment.entropy.clone()),
    }
}

pub(crate) fn peers(config: &NodeConfig, environment: &Environment, link: &PeerLink) -> Peers {
    Peers::new(
        calls(config, environment, link, config.peers.request_timeout_ms),
        config.inter_broker_listener_name.clone(),
    )
}

pub(crate) fn link_surroundings(
    properties: &config::Properties,
    environment: &Environment,
) -> links::Surroundings {
    let list =
        |key| properties.get(key).unwrap_or_default().split(',').map(str::trim).filter(|it| !it.is_empty());
    let Environment { connector, clock, entropy, disk, .. } = environment.clone();
    links::Surroundings {
        connector,
        clock,
        entropy,
        disk,
        allowed_directories: list("milena.links.allowed.directories").map(Into::into).collect(),
        allowed_urls: list("milena.links.allowed.urls").map(Into::into).collect(),
        has_authorizer: list("authorizer.class.name").next().is_some(),
    }
}

pub(crate) fn broker_settings(config: &NodeConfig) -> BrokerSettings {
    BrokerSettings {
        heartbeat_interval: millis(config.lifecycle.broker_heartbeat_interval_ms.into()),
        session_timeout: millis(config.lifecycle.broker_session_timeout_ms.into()),
        fetch_max_bytes: config.requests.fetch_max_bytes,
        fetch_session_slots: usize::try_from(config.requests.max_incremental_fetch_session_cache_slots)
            .unwrap_or(0),
        request_partitions_max: config.requests.max_request_partition_size_limit,
        automatic_topics: automatic_topics(config),
        properties: config.properties.clone(),
        client_quota_windows: client_quota_windows(config),
        telemetry_bytes_max: usize::try_from(config.telemetry_max_bytes).unwrap_or(0),
        replica_durability: config.replication.replica_durability,
        replication_quota_windows: sample_windows(
            config.replication.replication_quota_window_num,
            config.replication.replication_quota_window_size_seconds,
        ),
        directory_quota_windows: sample_windows(
            config.replication.alter_log_dirs_replication_quota_window_num,
            config.replication.alter_log_dirs_replication_quota_window_size_seconds,
        ),
        has_rack_aware_selector: config.replication.has_rack_aware_selector,
        groups: group_settings(&config.groups),
        serves_consumer_groups: config.groups.consumer.is_enabled,
        serves_streams_groups: config.groups.has_streams_protocol,
        group_coordinator: CoordinatorSettings {
            write_timeout_ms: config.groups.offsets_commit_timeout_ms.into(),
            compression: offsets_compression(config.groups.offsets_topic_compression_codec),
            load_bytes: usize::try_from(config.groups.offsets_load_buffer_size).unwrap_or(1),
        },
        offsets_topic: OffsetsTopicSettings {
            partitions: config.groups.offsets_topic_num_partitions,
            replication_factor: config.groups.offsets_topic_replication_factor,
            segment_bytes: config.groups.offsets_topic_segment_bytes,
        },
        share_coordinator: share_coordinator_settings(&config.share),
        schemas_topic: config.schemas_topic.clone(),
        client_zones: config.client_zones.clone(),
        share_sessions_max: usize::try_from(config.share.max_share_sessions).unwrap_or(0),
        transactions: transaction_settings(&config.transactions),
        transaction_coordinator: CoordinatorSettings {
            write_timeout_ms: TRANSACTION_WRITE_TIMEOUT_MS,
            compression: Compression::None,
            load_bytes: usize::try_from(config.transactions.transaction_state_log_load_buffer_size)
                .unwrap_or(1),
        },
        transactions_topic: TransactionsTopicSettings {
            partitions: config.transactions.transaction_state_log_num_partitions,
            replication_factor: config.transactions.transaction_state_log_replication_factor,
            segment_bytes: config.transactions.transaction_state_log_segment_bytes,
            min_insync_replicas: config.transactions.transaction_state_log_min_isr,
        },
        join_retries: JoinRetries {
            back_off: millis(config.transactions.add_partitions_to_txn_retry_backoff_ms.into()),
            longest: millis(config.transactions.add_partitions_to_txn_retry_backoff_max_ms.into()),
        },
        replica_lag_max: millis(config.replication.replica_lag_time_max_ms),
    }
}

fn automatic_topics(config: &NodeConfig) -> AutomaticTopicSettings {
    let is_written = |key| config.properties.get(key).is_some();
    let (partitions, factor) = (config.topics.num_partitions, config.topics.default_replication_factor);
    AutomaticTopicSettings {
        is_enabled: config.topics.auto_create_topics_enable,
        partitions: is_written("num.partitions").then_some(partitions),
        replication_factor: is_written("default.replication.factor")
            .then(|| i16::try_from(factor).unwrap_or(i16::MAX)),
    }
}

fn share_coordinator_settings(config: &ShareConfig) -> ShareCoordinatorSettings {
    ShareCoordinatorSettings {
        shard: ShareSettings {
            updates_per_snapshot: config.update_records_per_snapshot.unsigned_abs(),
            cold_ms: config.cold_partition_snapshot_interval_ms.into(),
        },
        runtime: CoordinatorSettings {
            write_timeout_ms: config.write_timeout_ms.into(),
            compression: offsets_compression(config.topic_compression_codec),
            load_bytes: usize::try_from(config.load_buffer_size).unwrap_or(1),
        },
        prune_interval: millis(config.topic_prune_interval_ms.into()),
        partitions: config.topic_num_partitions,
        replication_factor: config.topic_replication_factor,
        segment_bytes: config.topic_segment_bytes,
        min_insync_replicas: config.topic_min_isr,
    }
}

pub(crate) fn transaction_settings(config: &TransactionConfig) -> TransactionSettings {
    TransactionSettings {
        timeout_ms_max: config.transaction_max_timeout_ms,
        expiration_ms: config.transactional_id_expiration_ms.into(),
        abort_timed_out_interval_ms: config
            .transaction_abort_timed_out_transaction_cleanup_interval_ms
            .into(),
        remove_expired_interval_ms: config.transaction_remove_expired_transaction_cleanup_interval_ms.into(),
        has_two_phase_commit: config.transaction_two_phase_commit_enable,
    }
}

pub(crate) fn group_settings(config: &GroupCoordinatorConfig) -> GroupSettings {
    GroupSettings {
        session_timeout_ms_min: config.group_min_session_timeout_ms,
        session_timeout_ms_max: config.group_max_session_timeout_ms,
        initial_rebalance_delay_ms: config.group_initial_rebalance_delay_ms,
        members_max: usize::try_from(config.group_max_size).unwrap_or(usize::MAX),
        offset_metadata_bytes_max: usize::try_from(config.offset_metadata_max_bytes).unwrap_or(0),
        offsets_retention_ms: i64::from(config.offsets_retention_minutes) * 60_000,
        offsets_retention_check_interval_ms: config.offsets_retention_check_interval_ms,
        consumer: consumer_settings(&config.consumer),
    }
}

pub(crate) fn consumer_settings(config: &ConsumerGroupsConfig) -> ConsumerSettings {
    let mut assignors = config.assignors.iter().map(|name| ServerAssignor::by_name(name));
    ConsumerSettings {
        members_max: usize::try_from(config.max_size).unwrap_or(usize::MAX),
        assignors: [assignors.next().flatten(), assignors.next().flatten()],
        regex_refresh_interval_ms: config.regex_refresh_interval_ms.into(),
        migration: match config.migration_policy.as_str() {
            "disabled" => MigrationPolicy::Disabled,
            "upgrade" => MigrationPolicy::Upgrade,
            "downgrade" => MigrationPolicy::Downgrade,
            _ => MigrationPolicy::Bidirectional,
        },
    }
}

/// The codec with this id, at Kafka's default level. The settings only contain valid ids.
pub(crate) fn offsets_compression(codec: i32) -> Compression {
    match codec {
        1 => Compression::Gzip { level: -1 },
        2 => Compression::Snappy,
        3 => Compression::Lz4 { level: 9 },
        4 => Compression::Zstd { level: 3 },
        _ => Compression::None,
    }
}

pub(crate) fn maintenance_settings(config: &NodeConfig) -> MaintenanceSettings {
    let logs = &config.logs;
    MaintenanceSettings {
        initial_delay: millis(logs.initial_task_delay_ms),
        recovery_checkpoint: millis(logs.flush_offset_checkpoint_interval_ms.into()),
        log_start_checkpoint: millis(logs.flush_start_offset_checkpoint_interval_ms.into()),
        high_watermark_checkpoint: millis(logs.replica_high_watermark_checkpoint_interval_ms),
        retention: millis(logs.retention_check_interval_ms),
        flush_overdue: logs.flush_scheduler_interval_ms.map_or(FLUSH_INTERVAL, millis),
        flush: FLUSH_INTERVAL,
        unflushed_bytes_max: UNFLUSHED_BYTES_MAX,
        file_removal: FILE_REMOVAL_INTERVAL,
        idle_files: IDLE_FILES_INTERVAL,
        producer_expiration: millis(config.producers.producer_id_expiration_check_interval_ms.into()),
    }
}

pub(crate) fn millis(ms: i64) -> Duration {
    Duration::from_millis(u64::try_from(ms).unwrap_or(0))
}

/// How the use of client quotas is measured.
pub(crate) fn client_quota_windows(config: &NodeConfig) -> SampleWindows {
    let quotas = &config.client_quotas;
    sample_windows(quotas.quota_window_num, quotas.quota_window_size_seconds)
}

pub(crate) fn sample_windows(number: i32, size_seconds: i32) -> SampleWindows {
    SampleWindows {
        number: number.unsigned_abs(),
        size: Duration::from_secs(size_seconds.unsigned_abs().into()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_topic_of_a_first_use_has_the_numbers_of_the_brokers_file() {
        let check = |settings: &[(&str, &str)], expect| {
            let config = crate::node_test::config(settings);
            let topic = broker_settings(&config).automatic_topics.topic("t".to_owned());
            assert_eq!((topic.num_partitions, topic.replication_factor), expect, "{settings:?}");
        };
        check(&[], (-1, -1));
        check(&[("num.partitions", "1"), ("default.replication.factor", "2")], (1, 2));
        check(&[("default.replication.factor", "1")], (-1, 1));
    }
}
