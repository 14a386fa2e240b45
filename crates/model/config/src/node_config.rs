//! The typed settings of one node: what a `server.properties` says, checked as a whole.

use std::collections::BTreeMap;
use std::path::PathBuf;

use types::{NodeId, SecurityProtocol};

use crate::TopicConfig;
use crate::cluster_id::cluster_id;
use crate::console_config::{ConsoleConfig, console};
use crate::http_service_config::{HttpServiceConfig, http_service};
use crate::listener_settings::{of_listener, own_of_listener};
use crate::monitoring_config::{MonitoringConfig, monitoring};
use crate::node_error::{ConfigError, ConfigWarning};
use crate::node_groups::{ConsumerGroupsConfig, consumer_groups};
use crate::node_key::CORDONED_LOG_DIRS;
use crate::node_listeners::{
    Endpoint, HostPort, Listener, ListenerSettings, Voter, bootstrap_servers, voters,
};
use crate::node_rules;
use crate::node_topic_defaults::topic_defaults;
use crate::node_values::NodeValues;
use crate::properties::Properties;
use crate::replication_config::{
    ElectionConfig, PeerConfig, QuorumClientConfig, ReplicationConfig, elections, peers, quorum_client,
    replication,
};
use crate::roles::{self, QuorumAddresses, Roles};
use crate::share_config::{ShareConfig, share};
use crate::tiering_config::{TieringConfig, client_zones, tiering};
use crate::transaction_config::{TransactionConfig, transactions};

/// The settings of one node. Field names are the keys', dots for underscores; times in milliseconds, sizes in bytes.
#[derive(Clone, Debug, PartialEq)]
pub struct NodeConfig {
    /// `node.id`, or its older name `broker.id`.
    pub node_id: NodeId,
    /// The cluster that the data directories belong to, and fresh ones are formatted for; `None`: whichever they name.
    /// `milena.cluster.id`, or `CLUSTER_ID` of the environment.
    pub cluster_id: Option<String>,
    /// The first producer id of a new cluster. No key sets this: an embedded cluster continues with other ids after a reset.
    pub first_producer_id: i64,
    /// `process.roles`.
    pub roles: Roles,
    /// `broker.rack`.
    pub rack: Option<String>,
    /// Where connections are accepted: from clients, brokers and controllers.
    pub listeners: Vec<Listener>,
    /// What others are told about them. Every name stands in `listeners`.
    pub advertised_listeners: Vec<Endpoint>,
    /// Which names are for controllers, in upper case.
    pub controller_listener_names: Vec<String>,
    /// The listener by which brokers reach each other.
    pub inter_broker_listener_name: String,
    /// `listener.security.protocol.map`, by the names in upper case: those of this node's listeners and of others'.
    pub listener_protocols: BTreeMap<String, SecurityProtocol>,
    /// `controller.quorum.voters`: if given, the quorum is static (`kraft.version` 0). If this node is a controller, it is one of
    /// them.
    pub quorum_voters: Vec<Voter>,
    /// `controller.quorum.bootstrap.servers`: where a controller can be asked for the others. `quorum_voters` override them.
    pub quorum_bootstrap_servers: Vec<HostPort>,
    /// How a broker follows controllers elsewhere.
    pub quorum_client: QuorumClientConfig,
    /// Directories for partitions; at least one.
    pub log_dirs: Vec<PathBuf>,
    /// The directory of the metadata log: `metadata.log.dir`, else the first of `log_dirs`.
    pub metadata_log_dir: PathBuf,
    /// Sockets and connections.
    pub connections: ConnectionConfig,
    /// Bounds of single requests.
    pub requests: RequestConfig,
    /// Creation and deletion of topics.
    pub topics: TopicCreationConfig,
    /// The settings of a topic that sets none itself.
    pub topic_defaults: TopicConfig,
    /// Background work on the logs.
    pub logs: LogConfig,
    /// Log compaction.
    pub log_cleaner: LogCleanerConfig,
    /// The metadata log and its snapshots.
    pub metadata_log: MetadataLogConfig,
    /// How this broker keeps its registration alive.
    pub lifecycle: LifecycleConfig,
    /// Followers and their leaders.
    pub replication: ReplicationConfig,
    /// Elections that nobody asked for.
    pub elections: ElectionConfig,
    /// Client quotas.
    pub client_quotas: ClientQuotaConfig,
    /// `telemetry.max.bytes`: the largest report of a client's metrics (KIP-714).
    pub telemetry_max_bytes: i32,
    /// Connections to other nodes.
    pub peers: PeerConfig,
    /// Idempotent producers.
    pub producers: ProducerConfig,
    /// Groups and committed offsets.
    pub groups: GroupCoordinatorConfig,
    /// Transactions.
    pub transactions: TransactionConfig,
    /// Share groups.
    pub share: ShareConfig,
    /// `None` without `remote.log.storage.system.enable`.
    pub tiering: Option<TieringConfig>,
    /// `milena.diskless.zones`: each zone with a range of addresses in CIDR notation.
    pub client_zones: Vec<(String, String)>,
    /// Metrics and health.
    pub monitoring: MonitoringConfig,
    /// The console of this node.
    pub console: ConsoleConfig,
    /// `milena.schema.validation.topic`.
    pub schemas_topic: String,
    /// `milena.backup.topics`.
    pub backup_topics: Vec<String>,
    /// The schema registry of this node.
    pub registry: HttpServiceConfig,
    /// The HTTP API of this node.
    pub rest: HttpServiceConfig,
    /// The worker of Connect that this node runs as a child process.
    pub connect: HttpServiceConfig,
    /// The server for JMS of the node.
    pub amqp: HttpServiceConfig,
    /// Everything that was set, as it was written: the difference between a static value and a default.
    pub properties: Properties,
}

/// Sockets and connections.
#[derive(Clone, Debug, PartialEq, Eq)]
#[allow(missing_docs, reason = "each field is the key of the same name")]
pub struct ConnectionConfig {
    /// Negative: never closed for being idle.
    pub connections_max_idle_ms: i64,
    pub max_connection_creation_rate: i32,
    pub max_connections: i32,
    pub max_connections_per_ip: i32,
    /// Hosts or addresses with a bound of their own.
    pub max_connections_per_ip_overrides: Vec<(String, i32)>,
    /// Bytes of requests in flight over all connections; `None`: no bound.
    pub queued_max_request_bytes: Option<u64>,
    pub socket_listen_backlog_size: i32,
    /// −1: the system's default.
    pub socket_receive_buffer_bytes: i32,
    /// −1: the system's default.
    pub socket_send_buffer_bytes: i32,
    pub socket_request_max_bytes: i32,
}

/// Bounds of single requests.
#[derive(Clone, Debug, PartialEq, Eq)]
#[allow(missing_docs, reason = "each field is the key of the same name")]
pub struct RequestConfig {
    pub fetch_max_bytes: i32,
    pub max_incremental_fetch_session_cache_slots: i32,
    pub max_request_partition_size_limit: i32,
}

/// Creation and deletion of topics.
#[derive(Clone, Debug, PartialEq, Eq)]
#[allow(missing_docs, reason = "each field is the key of the same name")]
pub struct TopicCreationConfig {
    pub auto_create_topics_enable: bool,
    pub default_replication_factor: i32,
    pub delete_topic_enable: bool,
    pub num_partitions: i32,
}

/// Background work on the logs; the keys are `log.…`.
#[derive(Clone, Debug, PartialEq, Eq)]
#[allow(missing_docs, reason = "each field is the key of the same name")]
pub struct LogConfig {
    /// How often recovery points are written.
    pub flush_offset_checkpoint_interval_ms: i32,
    /// `None`: not set.
    pub flush_scheduler_interval_ms: Option<i64>,
    pub flush_start_offset_checkpoint_interval_ms: i32,
    /// How long after the start background work begins.
    pub initial_task_delay_ms: i64,
    pub retention_check_interval_ms: i64,
    pub num_recovery_threads_per_data_dir: i32,
    pub replica_high_watermark_checkpoint_interval_ms: i64,
}

/// Log compaction; the keys are `log.cleaner.…`. Those that topics inherit stand with the topics' settings.
#[derive(Clone, Debug, PartialEq)]
#[allow(missing_docs, reason = "each field is the key of the same name")]
pub struct LogCleanerConfig {
    /// How long to wait where no log needs cleaning.
    pub backoff_ms: i64,
    /// Bytes for the keys of dirty logs, shared by the threads.
    pub dedupe_buffer_size: i64,
    pub enable: bool,
    /// The part of it that may be filled.
    pub io_buffer_load_factor: f64,
    /// Bytes for reading and writing, shared by the threads.
    pub io_buffer_size: i32,
    /// Read and written, by all threads.
    pub io_max_bytes_per_second: f64,
    /// Logs cleaned at one time.
    pub threads: i32,
}

/// The metadata log; the keys are `metadata.…`.
#[derive(Clone, Debug, PartialEq, Eq)]
#[allow(missing_docs, reason = "each field is the key of the same name")]
pub struct MetadataLogConfig {
    pub log_max_record_bytes_between_snapshots: i64,
    /// 0: no snapshots by time.
    pub log_max_snapshot_interval_ms: i64,
    pub log_segment_bytes: i32,
    pub log_segment_ms: i64,
    /// 0: no records while nothing changes.
    pub max_idle_interval_ms: i32,
    pub max_retention_bytes: i64,
    pub max_retention_ms: i64,
    /// `internal.metadata.max.batch.size.in.bytes`.
    pub max_batch_bytes: i32,
    /// `internal.metadata.delete.delay.millis`.
    pub delete_delay_ms: i64,
}

/// How a broker keeps its registration alive (KIP-631).
#[derive(Clone, Debug, PartialEq, Eq)]
#[allow(missing_docs, reason = "each field is the key of the same name")]
pub struct LifecycleConfig {
    pub broker_heartbeat_interval_ms: i32,
    pub broker_session_timeout_ms: i32,
    pub controlled_shutdown_enable: bool,
    /// How long the first registration may take.
    pub initial_broker_registration_timeout_ms: i32,
    /// No key sets this: only a broker that joins may take another id.
    pub taken_id: TakenId,
}

/// What a broker does if the controller still has a session with its id.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum TakenId {
    /// It waits for the end of that session, which may be that of its own earlier process.
    Await,
    /// It gives up at once.
    GiveUp,
}

/// How the use of client quotas is measured.
#[derive(Clone, Debug, PartialEq, Eq)]
#[allow(missing_docs, reason = "each field is the key of the same name")]
pub struct ClientQuotaConfig {
    pub quota_window_num: i32,
    pub quota_window_size_seconds: i32,
    pub controller_quota_window_num: i32,
    pub controller_quota_window_size_seconds: i32,
}

/// Idempotent producers.
#[derive(Clone, Debug, PartialEq, Eq)]
#[allow(missing_docs, reason = "each field is the key of the same name")]
pub struct ProducerConfig {
    /// How long a silent producer's state is kept.
    pub producer_id_expiration_ms: i32,
    pub producer_id_expiration_check_interval_ms: i32,
}

/// Groups and committed offsets.
#[derive(Clone, Debug, PartialEq, Eq)]
#[allow(missing_docs, reason = "each field is the key of the same name, but for the dots")]
pub struct GroupCoordinatorConfig {
    pub group_initial_rebalance_delay_ms: i32,
    pub group_max_session_timeout_ms: i32,
    pub group_max_size: i32,
    pub group_min_session_timeout_ms: i32,
    pub offset_metadata_max_bytes: i32,
    pub offsets_commit_timeout_ms: i32,
    pub offsets_load_buffer_size: i32,
    pub offsets_retention_check_interval_ms: i64,
    pub offsets_retention_minutes: i32,
    /// The id of a codec, as batches have it: 0 none, 1 gzip, 2 snappy, 3 lz4, 4 zstd.
    pub offsets_topic_compression_codec: i32,
    pub offsets_topic_num_partitions: i32,
    pub offsets_topic_replication_factor: i16,
    pub offsets_topic_segment_bytes: i32,
    /// Groups of the consumer protocol.
    pub consumer: ConsumerGroupsConfig,
    /// `group.coordinator.rebalance.protocols` contains `streams`.
    pub has_streams_protocol: bool,
}

impl NodeConfig {
    /// What a node without a file runs on: one broker and controller for clients on this machine. It binds no
    /// controller listener, since in a quorum of one nobody else calls.
    pub fn embedded_defaults() -> Properties {
        let mut properties = Properties::default();
        for (key, value) in [
            ("process.roles", "broker,controller"),
            ("node.id", "1"),
            ("listeners", "PLAINTEXT://localhost:9092"),
            // Clients are told an address: one that resolves `localhost` to ::1 first would take a detour.
            ("advertised.listeners", "PLAINTEXT://127.0.0.1:9092"),
            ("controller.listener.names", "CONTROLLER"),
            ("log.dirs", "milena-data"),
            ("offsets.topic.replication.factor", "1"),
            ("transaction.state.log.replication.factor", "1"),
            ("transaction.state.log.min.isr", "1"),
            ("share.coordinator.state.topic.replication.factor", "1"),
            ("share.coordinator.state.topic.min.isr", "1"),
            ("milena.replicate.on.growth", "true"),
        ] {
            properties.set(key, value);
        }
        properties
    }

    /// The embedded defaults as far as `written` leaves room for them. Nobody wrote them, so they give way to a key that says the
    /// same under another name, and to listeners that clients are told of as they are.
    pub fn embedded_defaults_beneath(written: &Properties) -> Properties {
        let mut defaults = Self::embedded_defaults();
        for (key, overriding) in
            [("log.dirs", "log.dir"), ("node.id", "broker.id"), ("advertised.listeners", "listeners")]
        {
            if written.get(overriding).is_some() {
                defaults.remove(key);
            }
        }
        defaults
    }

    /// The settings that `properties` ask for. `host_name`: this machine's, told to others where a listener is bound
    /// on every interface and nothing is advertised.
    ///
    /// # Errors
    /// The first thing that keeps a node from starting with them.
    pub fn from_properties(
        properties: Properties,
        host_name: &str,
    ) -> Result<(Self, Vec<ConfigWarning>), ConfigError> {
        let (values, warnings) = NodeValues::check(&properties)?;
        check_required(&values)?;
        let roles = Roles::from_values(&values);
        node_rules::check(&values)?;
        let node_id = NodeId(values.int("node.id"));
        let listeners = ListenerSettings::from_values(&values, roles, host_name)?;
        check_early_start(&values, &listeners)?;
        let quorum =
            QuorumAddresses { voters: voters(&values)?, bootstrap_servers: bootstrap_servers(&values)? };
        roles::check(&values, roles, node_id, &listeners, &quorum)?;
        let log_dirs = values.list(if values.is_set("log.dirs") { "log.dirs" } else { "log.dir" });
        check_cordoned(&values, &log_dirs)?;
        let log_dirs: Vec<PathBuf> = log_dirs.iter().map(PathBuf::from).collect();
        let metadata_log_dir =
            values.text("metadata.log.dir").map_or_else(|| log_dirs[0].clone(), PathBuf::from);
        let config = Self {
            node_id,
            cluster_id: cluster_id(&values)?,
            first_producer_id: 0,
            roles,
            rack: values.text("broker.rack"),
            listeners: listeners.listeners,
            advertised_listeners: listeners.advertised,
            controller_listener_names: listeners.controller_names,
            inter_broker_listener_name: listeners.inter_broker_name,
            listener_protocols: listeners.protocols,
            quorum_voters: quorum.voters,
            quorum_bootstrap_servers: quorum.bootstrap_servers,
            quorum_client: quorum_client(&values),
            log_dirs,
            metadata_log_dir,
            connections: connections(&values)?,
            requests: RequestConfig {
                fetch_max_bytes: values.int("fetch.max.bytes"),
                max_incremental_fetch_session_cache_slots: values
                    .int("max.incremental.fetch.session.cache.slots"),
                max_request_partition_size_limit: values.int("max.request.partition.size.limit"),
            },
            topics: TopicCreationConfig {
                auto_create_topics_enable: values.boolean("auto.create.topics.enable"),
                default_replication_factor: values.int("default.replication.factor"),
                delete_topic_enable: values.boolean("delete.topic.enable"),
                num_partitions: values.int("num.partitions"),
            },
            topic_defaults: topic_defaults(&properties)?,
            logs: logs(&values),
            log_cleaner: log_cleaner(&values),
            metadata_log: metadata_log(&values),
            lifecycle: lifecycle(&values),
            replication: replication(&values),
            elections: elections(&values),
            client_quotas: ClientQuotaConfig {
                quota_window_num: values.int("quota.window.num"),
                quota_window_size_seconds: values.int("quota.window.size.seconds"),
                controller_quota_window_num: values.int("controller.quota.window.num"),
                controller_quota_window_size_seconds: values.int("controller.quota.window.size.seconds"),
            },
            telemetry_max_bytes: values.int("telemetry.max.bytes"),
            peers: peers(&values),
            producers: producers(&values),
            groups: groups(&values)?,
            transactions: transactions(&values),
            share: share(&values),
            tiering: tiering(&values, &properties)?,
            client_zones: client_zones(&values)?,
            monitoring: monitoring(&values)?,
            console: console(&values)?,
            backup_topics: crate::tiering_config::backup_topics(&values, &properties)?,
            schemas_topic: values.text("milena.schema.validation.topic").unwrap_or_default(),
            registry: http_service(&values, "milena.registry")?,
            rest: http_service(&values, "milena.rest")?,
            amqp: http_service(&values, "milena.amqp")?,
            connect: http_service(&values, "milena.connect")?,
            properties,
        };
        Ok((config, warnings))
    }

    /// The listener for clients that is named first. The clients of a controller alone are brokers and tools for
    /// administrators: it is the first of its listeners.
    pub fn client_listener(&self) -> &Listener {
        let first = self.client_listeners().next().or(self.listeners.first());
        first.expect("a node was checked to have a listener")
    }

    /// The listeners for clients and brokers.
    pub fn client_listeners(&self) -> impl Iterator<Item = &Listener> {
        self.listeners.iter().filter(|listener| !self.controller_listener_names.contains(&listener.name))
    }

    /// How the connections of a listener are protected.
    pub fn protocol(&self, listener: &str) -> SecurityProtocol {
        let protocol = self.listener_protocols.get(&listener.to_ascii_uppercase()).copied();
        protocol.expect("every listener was checked to have a protocol")
    }

    /// The value that applies to a listener, as it was written: `listener.name.<listener>.<key>` overrides `<key>` (KIP-103).
    pub fn setting_of_listener(&self, listener: &str, key: &str) -> Option<&str> {
        of_listener(&self.properties, listener, key)
    }

    /// The value that is written for this listener alone.
    pub fn own_setting_of_listener(&self, listener: &str, key: &str) -> Option<&str> {
        own_of_listener(&self.properties, listener, key)
    }

    /// Binds the first listener for clients at `port`; 0: one that is free. The port that clients are told follows where it
    /// was the listener's; any other leads to this node by a way of its own, such as a container's port mapping.
    pub fn set_client_port(&mut self, port: u16) {
        let Listener { name, port: former, .. } = self.client_listener().clone();
        for listener in self.listeners.iter_mut().filter(|listener| listener.name == name) {
            listener.port = port;
        }
        let follows = |endpoint: &&mut Endpoint| endpoint.listener == name && endpoint.port == former;
        for endpoint in self.advertised_listeners.iter_mut().filter(follows) {
            endpoint.port = port;
        }
        // What describes the node says the same.
        for key in ["listeners", "advertised.listeners"] {
            if let Some(written) = self.properties.get(key) {
                let written = written.split(',').map(|entry| with_port(entry.trim(), &name, former, port));
                let written = written.collect::<Vec<_>>().join(",");
                self.properties.set(key, &written);
            }
        }
    }
}

/// `NAME://host:port`, with another port where it is the listener of this name and has its former port.
fn with_port(entry: &str, name: &str, former: u16, port: u16) -> String {
    let is_named = entry.split_once("://").is_some_and(|(of, _)| of.eq_ignore_ascii_case(name));
    match entry.rsplit_once(':') {
        Some((address, written)) if is_named && written.parse::<u16>() == Ok(former) => {
            format!("{address}:{port}")
        }
        _ => entry.to_owned(),
    }
}

fn check_required(values: &NodeValues) -> Result<(), ConfigError> {
    for (key, fix) in [
        ("process.roles", "set it to broker,controller"),
        ("node.id", "set it to a number that no other node has, such as 1"),
        ("controller.listener.names", "set it to the name of the controllers' listener, such as CONTROLLER"),
    ] {
        if !values.is_set(key) {
            return Err(ConfigError::Missing { key, fix });
        }
    }
    let node_id = values.long("node.id");
    if node_id < 0 {
        return Err(ConfigError::Conflict {
            key: "node.id",
            value: node_id.to_string(),
            rule: "must be at least 0".to_owned(),
        });
    }
    Ok(())
}

/// Listeners that are to serve before the others must be there.
fn check_early_start(values: &NodeValues, listeners: &ListenerSettings) -> Result<(), ConfigError> {
    const KEY: &str = "early.start.listeners";
    let is_there = |name: &String| {
        listeners.controller_names.contains(name) || listeners.listeners.iter().any(|it| it.name == *name)
    };
    match values.list(KEY).into_iter().find(|name| !is_there(name)) {
        Some(value) => {
            Err(ConfigError::Conflict { key: KEY, value, rule: "must be in listeners as well".to_owned() })
        }
        None => Ok(()),
    }
}

/// Directories that take no new replicas are some of those there are, or `*` for all.
fn check_cordoned(values: &NodeValues, log_dirs: &[String]) -> Result<(), ConfigError> {
    let cordoned = values.list(CORDONED_LOG_DIRS);
    if cordoned == ["*"] {
        return Ok(());
    }
    match cordoned.into_iter().find(|directory| !log_dirs.contains(directory)) {
        Some(value) => Err(ConfigError::Conflict {
            key: CORDONED_LOG_DIRS,
            value,
            rule: "must be in log.dirs as well, or be only *".to_owned(),
        }),
        None => Ok(()),
    }
}

fn connections(values: &NodeValues) -> Result<ConnectionConfig, ConfigError> {
    let overrides = per_ip_overrides(values)?;
    let per_ip = values.int("max.connections.per.ip");
    if per_ip == 0 && overrides.is_empty() {
        return Err(ConfigError::Conflict {
            key: "max.connections.per.ip",
            value: "0".to_owned(),
            rule: "can be 0 only if max.connections.per.ip.overrides allows some connections".to_owned(),
        });
    }
    let request_max = values.int("socket.request.max.bytes");
    let queued = match values.is_set("queued.max.request.bytes") {
        true => values.long("queued.max.request.bytes"),
        // Nobody asked for this bound: it makes room for the largest request that is taken.
        false => values.long("queued.max.request.bytes").max(request_max.into()),
    };
    if queued > 0 && queued < request_max.into() {
        return Err(ConfigError::Conflict {
            key: "queued.max.request.bytes",
            value: queued.to_string(),
            rule: format!("must be at least socket.request.max.bytes, which is {request_max}"),
        });
    }
    Ok(ConnectionConfig {
        connections_max_idle_ms: values.long("connections.max.idle.ms"),
        max_connection_creation_rate: values.int("max.connection.creation.rate"),
        max_connections: values.int("max.connections"),
        max_connections_per_ip: per_ip,
        max_connections_per_ip_overrides: overrides,
        queued_max_request_bytes: u64::try_from(queued).ok().filter(|bytes| *bytes > 0),
        socket_listen_backlog_size: values.int("socket.listen.backlog.size"),
        socket_receive_buffer_bytes: values.int("socket.receive.buffer.bytes"),
        socket_send_buffer_bytes: values.int("socket.send.buffer.bytes"),
        socket_request_max_bytes: request_max,
    })
}

/// `max.connections.per.ip.overrides`: `host:count,…`.
fn per_ip_overrides(values: &NodeValues) -> Result<Vec<(String, i32)>, ConfigError> {
    const KEY: &str = "max.connections.per.ip.overrides";
    let text = values.text(KEY).unwrap_or_default();
    text.split(',')
        .map(str::trim)
        .filter(|entry| !entry.is_empty())
        .map(|entry| {
            let parsed = entry
                .rsplit_once(':')
                .and_then(|(host, count)| Some((host.trim(), count.trim().parse::<i32>().ok()?)))
                .filter(|(host, _)| !host.is_empty() && host.chars().all(is_of_host));
            let (host, count) = parsed.ok_or_else(|| ConfigError::Invalid {
                key: KEY.to_owned(),
                value: entry.to_owned(),
                expected: "host:count,…".to_owned(),
            })?;
            Ok((host.to_owned(), count))
        })
        .collect()
}

/// What names and addresses of hosts are written with, Kafka says.
fn is_of_host(letter: char) -> bool {
    letter.is_ascii_alphanumeric() || "-%._:".contains(letter)
}

fn logs(values: &NodeValues) -> LogConfig {
    LogConfig {
        flush_offset_checkpoint_interval_ms: values.int("log.flush.offset.checkpoint.interval.ms"),
        flush_scheduler_interval_ms: Some(values.long("log.flush.scheduler.interval.ms"))
            .filter(|interval_ms| *interval_ms != i64::MAX),
        flush_start_offset_checkpoint_interval_ms: values
            .int("log.flush.start.offset.checkpoint.interval.ms"),
        initial_task_delay_ms: values.long("log.initial.task.delay.ms"),
        retention_check_interval_ms: values.long("log.retention.check.interval.ms"),
        num_recovery_threads_per_data_dir: values.int("num.recovery.threads.per.data.dir"),
        replica_high_watermark_checkpoint_interval_ms: values
            .long("replica.high.watermark.checkpoint.interval.ms"),
    }
}

fn log_cleaner(values: &NodeValues) -> LogCleanerConfig {
    LogCleanerConfig {
        backoff_ms: values.long("log.cleaner.backoff.ms"),
        dedupe_buffer_size: values.long("log.cleaner.dedupe.buffer.size"),
        enable: values.boolean("log.cleaner.enable"),
        io_buffer_load_factor: values.double("log.cleaner.io.buffer.load.factor"),
        io_buffer_size: values.int("log.cleaner.io.buffer.size"),
        io_max_bytes_per_second: values.double("log.cleaner.io.max.bytes.per.second"),
        threads: values.int("log.cleaner.threads"),
    }
}

fn metadata_log(values: &NodeValues) -> MetadataLogConfig {
    MetadataLogConfig {
        log_max_record_bytes_between_snapshots: values
            .long("metadata.log.max.record.bytes.between.snapshots"),
        log_max_snapshot_interval_ms: values.long("metadata.log.max.snapshot.interval.ms"),
        log_segment_bytes: values
            .optional_long("internal.metadata.log.segment.bytes")
            .and_then(|bytes| i32::try_from(bytes).ok())
            .unwrap_or_else(|| values.int("metadata.log.segment.bytes")),
        log_segment_ms: values.long("metadata.log.segment.ms"),
        max_idle_interval_ms: values.int("metadata.max.idle.interval.ms"),
        max_retention_bytes: values.long("metadata.max.retention.bytes"),
        max_retention_ms: values.long("metadata.max.retention.ms"),
        max_batch_bytes: values.int("internal.metadata.max.batch.size.in.bytes"),
        delete_delay_ms: values.long("internal.metadata.delete.delay.millis"),
    }
}

fn lifecycle(values: &NodeValues) -> LifecycleConfig {
    LifecycleConfig {
        broker_heartbeat_interval_ms: values.int("broker.heartbeat.interval.ms"),
        broker_session_timeout_ms: values.int("broker.session.timeout.ms"),
        controlled_shutdown_enable: values.boolean("controlled.shutdown.enable"),
        initial_broker_registration_timeout_ms: values.int("initial.broker.registration.timeout.ms"),
        taken_id: TakenId::Await,
    }
}

fn producers(values: &NodeValues) -> ProducerConfig {
    ProducerConfig {
        producer_id_expiration_ms: values.int("producer.id.expiration.ms"),
        producer_id_expiration_check_interval_ms: values.int("producer.id.expiration.check.interval.ms"),
    }
}

fn groups(values: &NodeValues) -> Result<GroupCoordinatorConfig, ConfigError> {
    let replication_factor = values.int("offsets.topic.replication.factor");
    Ok(GroupCoordinatorConfig {
        group_initial_rebalance_delay_ms: values.int("group.initial.rebalance.delay.ms"),
        group_max_session_timeout_ms: values.int("group.max.session.timeout.ms"),
        group_max_size: values.int("group.max.size"),
        group_min_session_timeout_ms: values.int("group.min.session.timeout.ms"),
        offset_metadata_max_bytes: values.int("offset.metadata.max.bytes"),
        offsets_commit_timeout_ms: values.int("offsets.commit.timeout.ms"),
        offsets_load_buffer_size: values.int("offsets.load.buffer.size"),
        offsets_retention_check_interval_ms: values.long("offsets.retention.check.interval.ms"),
        offsets_retention_minutes: values.int("offsets.retention.minutes"),
        offsets_topic_compression_codec: values.int("offsets.topic.compression.codec"),
        offsets_topic_num_partitions: values.int("offsets.topic.num.partitions"),
        offsets_topic_replication_factor: i16::try_from(replication_factor)
            .expect("a SHORT key was checked for 16 bits"),
        offsets_topic_segment_bytes: values.int("offsets.topic.segment.bytes"),
        consumer: consumer_groups(values)?,
        has_streams_protocol: values
            .list("group.coordinator.rebalance.protocols")
            .iter()
            .any(|it| it == "streams"),
    })
}
