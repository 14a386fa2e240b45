//! The commands that are clients of a cluster. Each has a table of its options, and `run`, which takes its arguments.

pub(crate) mod acls;
pub(crate) mod broker_api_versions;
pub(crate) mod client_metrics;
pub(crate) mod cluster;
pub(crate) mod configs;
pub(crate) mod console_consumer;
pub(crate) mod console_producer;
pub(crate) mod consumer_groups;
pub(crate) mod consumer_perf_test;
pub(crate) mod delegation_tokens;
pub(crate) mod delete_records;
pub(crate) mod e2e_latency;
pub(crate) mod features;
pub(crate) mod get_offsets;
pub(crate) mod groups;
pub(crate) mod leader_election;
pub(crate) mod log_dirs;
pub(crate) mod metadata_quorum;
pub(crate) mod producer_perf_test;
pub(crate) mod reassign_partitions;
pub(crate) mod replica_verification;
pub(crate) mod share_consumer_perf_test;
pub(crate) mod streams_application_reset;
pub(crate) mod topics;
pub(crate) mod transactions;
pub(crate) mod verifiable;
