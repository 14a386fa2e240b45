//! This node's replica of the metadata log, and its role in the quorum.
//!
//! | to | use |
//! |---|---|
//! | format new data directories | [`format::format_if_fresh`] |
//! | check a metadata log before a start changes anything | [`inspection::inspect`] |
//! | append to the log as the quorum's leader | [`RaftDriver`] |
//! | follow the log of controllers on other nodes | [`Observer`] |
//! | serve the log to replicas that follow this node, and change the voters | [`FollowerService`] |
//! | publish committed metadata | [`ImagePublisher`] |
//! | see elections, commits and requests in numbers | [`QuorumActivity`] |
//! | see whether Apache Kafka can replay a metadata log | [`has_own_features`] |
//! | recover damaged or lost metadata | [`recovery::Recovery`] |
//!
//! *Invariant:* the election state is durable before anything is appended in its epoch.
//! *Boundary:* the rules of consensus are in `raft`; the meaning of the records is in `metadata`.

mod activity;
pub mod bootstrap_file;
#[cfg(any(test, feature = "fixture"))]
pub mod fixture;
mod follower_service;
pub mod format;
#[cfg(test)]
mod format_test;
mod image_loading;
mod image_publisher;
pub mod inspection;
mod metadata_appender;
mod metadata_batch;
mod metadata_log;
mod metadata_reader;
mod observer;
#[cfg(test)]
mod oracle_directory_test;
mod own_features;
mod peer_calls;
mod purge;
#[cfg(test)]
mod purge_test;
mod quorum_info;
mod quorum_message;
mod quorum_state_file;
mod raft_driver;
#[cfg(test)]
mod raft_driver_test;
mod raft_effects;
mod raft_events;
pub mod recovery;
mod snapshot_file;
mod snapshot_taker;
mod snapshots_kept;
mod staged_batches;
mod standby;
mod voter_requests;

pub use activity::{QuorumActivity, QuorumFigures};
pub use follower_service::{FollowerAnswer, FollowerFetch, FollowerRefusal, FollowerService, SnapshotPart};
pub use image_loading::{ImageError, load_batch, load_snapshot};
pub use image_publisher::ImagePublisher;
pub use inspection::{Damage, KnownNodes, LongerLog, MetadataRefusal};
pub use metadata_appender::MetadataAppender;
pub use metadata_batch::{BatchContent, MetadataBatch, MetadataBatchError};
pub use metadata_log::{MetadataLog, MetadataLogError};
pub use metadata_reader::MetadataReader;
pub use net::client::Connector;
pub use observer::{CommittedImages, Observer, ObserverError};
pub use own_features::has_own_features;
pub use quorum_info::QuorumInfo;
pub use quorum_state_file::{QuorumStateError, QuorumStateFile};
pub use raft::{
    ChangeRefusal, Endpoint, Endpoints, FetchLimits, FollowerTimeouts, KRaftVersion, LocalReplica, NewVoter,
    OffsetAndEpoch, QuorumRequest, QuorumResponse, QuorumTimeouts, ReplicaKey, StartError, UpgradeRefusal,
    VoterChange, VoterNode, VoterSet,
};
pub use raft_driver::{Loaded, QuorumError, QuorumOptions, RaftDriver};
pub use raft_events::QuorumEvent;
pub use snapshot_file::{Snapshot, SnapshotError, SnapshotHead, SnapshotWriter};
pub use snapshot_taker::{SnapshotFailure, SnapshotTaker, snapshot_id};
pub use standby::Standby;

/// Name of the metadata log's directory: partition 0 of the internal topic `__cluster_metadata`.
pub const METADATA_LOG_DIRECTORY: &str = "__cluster_metadata-0";
