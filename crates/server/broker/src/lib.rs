//! A broker: the services that handlers call, and the tasks that keep them up to date.
//!
//! | service | for |
//! |---|---|
//! | [`AppliedMetadata`] | the cluster as this broker knows it |
//! | [`Partitions`] | the partitions that this broker hosts, and their logs |
//! | [`produce::ProduceService`], [`fetch::FetchService`] | appending and reading, with the requests that wait |
//! | [`coordinators::groups::GroupCoordinator`] | groups and committed offsets |
//! | [`coordinators::transactions::TransactionCoordinator`] | transactional ids and producer ids |
//! | [`coordinators::share::ShareCoordinator`] | the durable state of share partitions |
//! | [`share_groups::ShareGroups`] | share sessions, and the locks on records |
//! | [`transaction_verification::TransactionVerifier`] | whether a partition is in a transaction |
//! | [`txn_markers::TransactionMarkers`] | the markers that end transactions |
//! | [`replica_fetcher::ReplicaFetcherManager`] | copies of partitions that other brokers lead |
//! | [`directory_moves::DirectoryMoves`] | moves of replicas between data directories |
//! | [`tiered_storage::TieredStorage`] | old segments in an object store |
//! | [`diskless::Diskless`] | batches that go to the object store at once |
//! | [`load_meter::LoadMeter`] | the recent load, for balancing |
//! | [`ClientQuotas`] | how much clients may produce, fetch and request |
//! | [`teams::TeamLimits`] | the rates and the storage of teams |
//! | [`usage::Usage`] | what clients write and read, and the sizes of topics |
//! | [`ClientTelemetry`] | the metrics that clients report |
//! | [`TopicCreation`] | topics that are created because a client needs them |
//! | [`DynamicConfig`] | settings that can change while the broker runs |
//!
//! [`Broker`] assembles and owns them. A service knows only the services that it was assembled from, so that there are no cycles.
//!
//! Tasks: [`metadata_applier`] applies committed metadata to every service, [`lifecycle`] registers the broker and sends
//! heartbeats, [`log_maintenance`] flushes logs and deletes old segments, [`log_sync_driver`] syncs what is to count as
//! replicated, [`log_cleaner`] compacts logs, [`directory_watch_driver`] monitors the data directories,
//! [`directory_assignments_driver`] and [`alter_partition_driver`] report to the controller, [`handover_driver`] gives up
//! leaderships when the disk is full, and [`controller_registration_driver`] registers the controller of the same process.
//!
//! *Invariant:* only `metadata_applier` adds and removes partitions.

pub mod absent_logs;
pub mod alter_partition_driver;
mod applied_metadata;
mod audit_topic;
mod broker;
mod client_quotas;
mod client_telemetry;
pub mod controller_registration_driver;
pub mod coordinators;
pub mod delayed;
pub mod directory_assignments_driver;
pub mod directory_moves;
pub mod directory_watch_driver;
pub mod diskless;
mod dynamic_config;
mod fenced_lately;
pub mod fetch;
pub mod fetch_sessions;
pub mod handover_driver;
mod internal_topics;
mod journal_queue;
pub mod leaders;
pub mod lifecycle;
pub mod load_meter;
pub mod log_cleaner;
pub mod log_maintenance;
mod log_retention;
pub mod log_sync_driver;
pub mod loggers;
pub mod metadata_applier;
mod metrics_page;
pub mod partition;
mod partitions;
mod peers;
mod ports;
pub mod produce;
mod producer_ids;
pub mod progress_marks;
pub mod purgatory;
#[cfg(test)]
mod purgatory_test;
pub mod record_times;
pub mod registration_renewal;
mod replayed;
pub mod replica_fetcher;
mod replication_quotas;
mod schema_validation;
mod schemas_driver;
mod settings;
pub mod share_groups;
pub mod teams;
pub mod tiered_storage;
mod topic_creation;
pub mod transaction_verification;
pub mod txn_markers;
pub mod usage;

pub use ::replication::ReplicaDurability;
pub use applied_metadata::{AppliedMetadata, NodeEndpoint, TopicKey};
pub use audit_topic::AuditTopic;
pub use broker::{Broker, BrokerParts};
pub use client_quotas::{ClientQuotas, FetchDecision};
pub use client_telemetry::{ClientTelemetry, ReportError};
pub use dynamic_config::DynamicConfig;
pub use internal_topics::{OFFSETS_TOPIC, SHARE_STATE_TOPIC, TRANSACTIONS_TOPIC};
pub use metrics_page::{GroupPositions, PageContent};
pub use partitions::{
    DescribedLogDir, DescribedReplica, LogWhy, LookupError, NodeWhy, PartitionWhy, PartitionWhyError,
    Partitions,
};
pub use peers::Peers;
pub use ports::{BrokerIdentity, Ports};
pub use producer_ids::{ProducerIds, ProducerIdsError};
pub use purgatory::{Purgatory, TimedOut, Wait};
pub use replayed::each_record;
pub use settings::{
    AutomaticTopicSettings, BrokerSettings, CoordinatorSettings, JoinRetries, OffsetsTopicSettings,
    ShareCoordinatorSettings, TransactionsTopicSettings,
};
pub use topic_creation::{CoordinatorTopic, CreationRefused, TopicCreation};
