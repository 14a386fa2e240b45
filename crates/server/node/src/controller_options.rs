//! The options of a node's controller, from the node's configuration.

use config::{HostPort, NodeConfig};
use controller_node::{ControllerOptions, ControllerSettings, NewController, PartitionLimit};
use metadata::{VersionRange, group_features, supported_features};
use quorum::{
    Endpoint, Endpoints, FetchLimits, FollowerTimeouts, LocalReplica, QuorumOptions, QuorumTimeouts,
    ReplicaKey, VoterSet,
};

use crate::broker_options::{client_quota_windows, endpoint as endpoint_of, millis, sample_windows};
use crate::directories::{self, Directories};
use crate::security::PeerLink;
use crate::{Environment, pending_voters};

/// The options of this node's replica of the metadata log. One without `endpoints` never votes.
pub(crate) fn quorum_options(
    config: &NodeConfig,
    environment: &Environment,
    controllers: &PeerLink,
    prepared: &Directories,
    endpoints: Endpoints,
) -> QuorumOptions {
    let Environment { disk, clock, entropy, blocking, .. } = environment.clone();
    let PeerLink { connector, login, .. } = controllers.clone();
    QuorumOptions {
        disk,
        log: config.metadata_log.clone(),
        local: LocalReplica {
            key: ReplicaKey::new(config.node_id, prepared.metadata_directory_id),
            cluster_id: prepared.cluster_id.clone(),
            endpoints,
            listener: directories::controller_listener(config).to_owned(),
            bootstrap_servers: bootstrap_servers(config),
            joins_automatically: config.quorum_client.auto_join_enable,
            limits: fetch_limits(config),
            timeouts: QuorumTimeouts {
                election: millis(config.quorum_client.election_timeout_ms.into()),
                election_backoff_max: millis(config.quorum_client.election_backoff_max_ms.into()),
                request: millis(config.quorum_client.request_timeout_ms.into()),
                follower: follower_timeouts(config),
            },
        },
        static_voters: static_voters(config),
        connector,
        login,
        clock,
        entropy,
        blocking,
    }
}

pub(crate) fn controller_options(
    config: &NodeConfig,
    environment: &Environment,
    controllers: &PeerLink,
    prepared: &Directories,
) -> ControllerOptions {
    let endpoints = directories::controller_endpoints(config);
    let mut features = supported_features();
    features.extend(group_features(&config.properties.group_settings()));
    if config.properties.get(pending_voters::FEATURE).is_some() {
        features.insert(pending_voters::FEATURE.to_owned(), VersionRange { min: 0, max: 0 });
    }
    ControllerOptions {
        quorum: quorum_options(config, environment, controllers, prepared, endpoints.clone()),
        data_directory: config.metadata_log_dir.clone(),
        log_directories: prepared.paths(),
        settings: ControllerSettings {
            cluster_id: prepared.cluster_id.clone(),
            node_id: config.node_id,
            num_partitions: config.topics.num_partitions,
            default_replication_factor: i16::try_from(config.topics.default_replication_factor).unwrap_or(1),
            partition_limit: match config.roles.broker {
                true => environment.descriptors.partition_limit(),
                // Their properties files are on other nodes.
                false => PartitionLimit::NONE,
            },
            // Each data directory has a `meta.properties`.
            file_names_ignore_case: (prepared.paths().iter())
                .any(|path| environment.disk.exists(&path.join("META.PROPERTIES"))),
            delete_topic_enable: config.topics.delete_topic_enable,
            broker_session_timeout: millis(config.lifecycle.broker_session_timeout_ms.into()),
            properties: config.properties.clone(),
        },
        elections: config.elections.clone(),
        mutation_quota_windows: sample_windows(
            config.client_quotas.controller_quota_window_num,
            config.client_quotas.controller_quota_window_size_seconds,
        ),
        request_quota_windows: client_quota_windows(config),
        registration: NewController {
            id: config.node_id,
            incarnation_id: environment.entropy.new_id(),
            listeners: (endpoints.iter())
                .map(|(name, endpoint)| {
                    (name.to_owned(), endpoint_of(config, name, &endpoint.host, endpoint.port))
                })
                .collect(),
            features,
        },
        broker_listener: config.inter_broker_listener_name.clone(),
    }
}

/// `controller.quorum.bootstrap.servers`.
fn bootstrap_servers(config: &NodeConfig) -> Vec<Endpoint> {
    let endpoint = |server: &HostPort| Endpoint { host: server.host.clone(), port: server.port };
    config.quorum_bootstrap_servers.iter().map(endpoint).collect()
}

/// The size limits of requests to other controllers.
fn fetch_limits(config: &NodeConfig) -> FetchLimits {
    FetchLimits {
        fetch_bytes_max: config.quorum_client.fetch_max_bytes,
        snapshot_bytes_max: config.quorum_client.fetch_snapshot_max_bytes,
        ..FetchLimits::default()
    }
}

/// The timeouts of a replica that follows another one.
fn follower_timeouts(config: &NodeConfig) -> FollowerTimeouts {
    FollowerTimeouts {
        retry_backoff: millis(config.quorum_client.retry_backoff_ms.into()),
        fetch_timeout: millis(config.quorum_client.fetch_timeout_ms.into()),
    }
}

/// The voters in `controller.quorum.voters`; empty for a dynamic quorum.
fn static_voters(config: &NodeConfig) -> VoterSet {
    let listener = config.controller_listener_names.first().map_or("CONTROLLER", String::as_str);
    let address = |voter: &config::Voter| {
        let (host, port) = (voter.address.host.clone(), voter.address.port);
        (voter.id, Endpoint { host, port })
    };
    VoterSet::of_addresses(listener, config.quorum_voters.iter().map(address))
}
