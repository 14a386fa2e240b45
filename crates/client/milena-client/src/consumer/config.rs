//! Settings of a consumer. Names and defaults are Kafka's.

use std::sync::Arc;
use std::time::Duration;

use crate::config::setters;
use crate::consumer::assignor::Assignor;
use crate::consumer::interceptor::ConsumerInterceptor;

/// Whether records of open and aborted transactions are returned (`isolation.level`).
///
/// Example: [`ConsumerConfig`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum IsolationLevel {
    /// `read_uncommitted`: all records up to the high watermark.
    ReadUncommitted,
    /// `read_committed`: only records of committed transactions and records without a transaction, up to the
    /// last stable offset (KIP-98).
    ReadCommitted,
}

impl IsolationLevel {
    /// The value in requests.
    pub(crate) const fn number(self) -> i8 {
        match self {
            Self::ReadUncommitted => 0,
            Self::ReadCommitted => 1,
        }
    }
}

/// Where to start reading a partition if it has no committed offset, or if the position is out of range
/// (`auto.offset.reset`).
///
/// Example: [`ConsumerConfig`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum OffsetReset {
    /// `earliest`: at the first record of the log.
    Earliest,
    /// `latest`: at the end of the log, so that only new records are read.
    Latest,
    /// `by_duration:…`: at the first record that is not older than this duration (KIP-1106); at the end of
    /// the log if there is none.
    ByDuration(Duration),
    /// `none`: `poll` returns an error.
    Fail,
}

/// The protocol that assigns partitions to the members of a group (`group.protocol`).
///
/// Example: [`ConsumerConfig`].
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum GroupProtocol {
    /// `classic`: one member computes the assignment after all have joined.
    #[default]
    Classic,
    /// `consumer`: the group coordinator computes the assignment (KIP-848). The configuration of the brokers
    /// and the group sets the session timeout and the heartbeat interval.
    Consumer,
}

/// Settings of a consumer.
///
/// ```
/// use std::time::Duration;
/// use milena_client::consumer::{Assignor, ConsumerConfig, GroupProtocol, IsolationLevel, OffsetReset};
///
/// let config = ConsumerConfig::of_group("payments")
///     .auto_offset_reset(OffsetReset::Earliest)
///     .isolation_level(IsolationLevel::ReadUncommitted)
///     .group_protocol(GroupProtocol::Classic)
///     .partition_assignment_strategy([Assignor::CooperativeSticky])
///     .session_timeout(Duration::from_secs(10));
/// assert_eq!(config.group_id.as_deref(), Some("payments"));
/// ```
#[derive(Clone, Debug)]
pub struct ConsumerConfig {
    /// `group.id`: the consumer group. It is required for subscriptions and commits. Default: `None`.
    pub group_id: Option<String>,
    /// `group.instance.id`: makes the consumer a static member, which keeps its partitions during a restart
    /// (KIP-345). Default: `None`.
    pub group_instance_id: Option<String>,
    /// `group.protocol`. Default: `classic`.
    pub group_protocol: GroupProtocol,
    /// `group.remote.assignor`: the assignor that the group coordinator uses, for `group.protocol=consumer`.
    /// Default: `None`, the coordinator chooses.
    pub group_remote_assignor: Option<String>,
    /// `partition.assignment.strategy`: the assignors in order of preference, for `group.protocol=classic`.
    /// Default: range and cooperative-sticky.
    pub partition_assignment_strategy: Vec<Assignor>,
    /// `session.timeout.ms`: a member without heartbeats for this time is removed from the group; for
    /// `group.protocol=classic`. Default: 45 seconds.
    pub session_timeout: Duration,
    /// `heartbeat.interval.ms`: the time between heartbeats, for `group.protocol=classic`. Default: 3
    /// seconds.
    pub heartbeat_interval: Duration,
    /// `max.poll.interval.ms`: a member that does not call `poll` for this time gives up its partitions.
    /// Default: 5 minutes.
    pub max_poll_interval: Duration,
    /// `enable.auto.commit`: commits the positions automatically while the application polls. Default: true.
    pub enable_auto_commit: bool,
    /// `auto.commit.interval.ms`: the time between automatic commits. Default: 5 seconds.
    pub auto_commit_interval: Duration,
    /// `allow.auto.create.topics`: a subscription may create missing topics, if the brokers allow it
    /// (`auto.create.topics.enable`). Default: true.
    pub allow_auto_create_topics: bool,
    /// `default.api.timeout.ms`: the time limit of calls that wait for a response, except `poll`. Default: 60
    /// seconds.
    pub default_api_timeout: Duration,
    /// `isolation.level`. Default: `read_committed`, unlike Kafka's Java client.
    pub isolation_level: IsolationLevel,
    /// `auto.offset.reset`. Default: `latest`.
    pub offset_reset: OffsetReset,
    /// `fetch.min.bytes`: a broker waits until it has this much data, or until `fetch.max.wait.ms` has
    /// passed. Default: 1.
    pub fetch_min_bytes: i32,
    /// `fetch.max.bytes`: the approximate limit for a Fetch response. The consumer keeps at most two
    /// responses of each broker in memory. Default: 50 MiB.
    pub fetch_max_bytes: i32,
    /// `max.partition.fetch.bytes`: the approximate limit for one partition in a Fetch response. Default: 1
    /// MiB.
    pub max_partition_fetch_bytes: i32,
    /// `fetch.max.wait.ms`: how long a broker waits for `fetch.min.bytes`. Default: 500 ms.
    pub fetch_max_wait: Duration,
    /// `check.crcs`: verifies the checksums of batches. Default: true.
    pub check_crcs: bool,
    /// `max.poll.records`: the largest number of records that one `poll` returns. Default: 500.
    pub max_poll_records: usize,
    /// `client.rack`: the rack of this consumer. Brokers can then let it read from a replica that is closer
    /// than the leader (KIP-392), and assignors prefer partitions with a replica in this rack (KIP-881).
    /// Default: empty, no rack.
    pub client_rack: String,
    /// `interceptor.classes`: the interceptors, in the order in which they are called.
    pub interceptors: Vec<Arc<dyn ConsumerInterceptor>>,
}

impl Default for ConsumerConfig {
    fn default() -> Self {
        Self {
            group_id: None,
            group_instance_id: None,
            group_protocol: GroupProtocol::Classic,
            group_remote_assignor: None,
            partition_assignment_strategy: vec![Assignor::Range, Assignor::CooperativeSticky],
            session_timeout: Duration::from_secs(45),
            heartbeat_interval: Duration::from_secs(3),
            max_poll_interval: Duration::from_secs(300),
            enable_auto_commit: true,
            auto_commit_interval: Duration::from_secs(5),
            allow_auto_create_topics: true,
            default_api_timeout: Duration::from_secs(60),
            isolation_level: IsolationLevel::ReadCommitted,
            offset_reset: OffsetReset::Latest,
            fetch_min_bytes: 1,
            fetch_max_bytes: 50 << 20,
            max_partition_fetch_bytes: 1 << 20,
            fetch_max_wait: Duration::from_millis(500),
            check_crcs: true,
            max_poll_records: 500,
            client_rack: String::new(),
            interceptors: Vec::new(),
        }
    }
}

impl ConsumerConfig {
    /// The defaults for a member of this consumer group.
    pub fn of_group(group_id: impl Into<String>) -> Self {
        Self { group_id: Some(group_id.into()), ..Self::default() }
    }

    /// Sets `group.instance.id`.
    #[must_use]
    pub fn group_instance_id(mut self, id: impl Into<String>) -> Self {
        self.group_instance_id = Some(id.into());
        self
    }

    /// Sets `group.remote.assignor`.
    #[must_use]
    pub fn group_remote_assignor(mut self, assignor: impl Into<String>) -> Self {
        self.group_remote_assignor = Some(assignor.into());
        self
    }

    /// Sets `partition.assignment.strategy`.
    #[must_use]
    pub fn partition_assignment_strategy(mut self, assignors: impl IntoIterator<Item = Assignor>) -> Self {
        self.partition_assignment_strategy = assignors.into_iter().collect();
        self
    }

    /// Sets `client.rack`.
    #[must_use]
    pub fn client_rack(mut self, rack: impl Into<String>) -> Self {
        self.client_rack = rack.into();
        self
    }

    /// Adds an interceptor, as `interceptor.classes` does in Kafka.
    #[must_use]
    pub fn interceptor(mut self, interceptor: impl ConsumerInterceptor + 'static) -> Self {
        self.interceptors.push(Arc::new(interceptor));
        self
    }

    /// Sets `auto.offset.reset`.
    #[must_use]
    pub fn auto_offset_reset(mut self, reset: OffsetReset) -> Self {
        self.offset_reset = reset;
        self
    }

    setters! {
        /// Sets `max.poll.records`.
        max_poll_records: usize,
        /// Sets `group.protocol`.
        group_protocol: GroupProtocol,
        /// Sets `session.timeout.ms`.
        session_timeout: Duration,
        /// Sets `heartbeat.interval.ms`.
        heartbeat_interval: Duration,
        /// Sets `max.poll.interval.ms`.
        max_poll_interval: Duration,
        /// Sets `enable.auto.commit`.
        enable_auto_commit: bool,
        /// Sets `auto.commit.interval.ms`.
        auto_commit_interval: Duration,
        /// Sets `allow.auto.create.topics`.
        allow_auto_create_topics: bool,
        /// Sets `default.api.timeout.ms`.
        default_api_timeout: Duration,
        /// Sets `isolation.level`.
        isolation_level: IsolationLevel,
        /// Sets `fetch.min.bytes`.
        fetch_min_bytes: i32,
        /// Sets `fetch.max.bytes`.
        fetch_max_bytes: i32,
        /// Sets `max.partition.fetch.bytes`.
        max_partition_fetch_bytes: i32,
        /// Sets `fetch.max.wait.ms`.
        fetch_max_wait: Duration,
        /// Sets `check.crcs`.
        check_crcs: bool,
    }

    /// The rack; `None` if `client.rack` is empty.
    pub(crate) fn rack(&self) -> Option<String> {
        Some(self.client_rack.clone()).filter(|rack| !rack.is_empty())
    }

    /// Whether positions are committed automatically. This needs a group.
    pub(crate) fn commits_automatically(&self) -> bool {
        self.enable_auto_commit && self.group_id.is_some()
    }

    /// Whether members keep their partitions during a rebalance. This needs assignors that all support it
    /// (KIP-429).
    pub(crate) fn is_cooperative(&self) -> bool {
        let strategies = &self.partition_assignment_strategy;
        !strategies.is_empty() && strategies.iter().all(|assignor| assignor.is_cooperative())
    }
}
