//! The KRaft consensus rules as a pure state machine: no socket, file, clock or thread (KIP-595, KIP-853, KIP-996).
//!
//! [`Replica`] accepts events and returns [`ReplicaEffect`]s, which the driver must execute in order. It is a follower, a
//! candidate or the leader of a quorum of any size, or observes one without being a voter, as those of brokers do.
//!
//! `tests/simulation` runs whole quorums.

mod control_record;
mod control_records_state;
mod election_state;
mod endpoints;
mod epoch_election;
mod fetch_position;
mod followers;
mod following;
mod kraft_version;
mod offset_and_epoch;
mod only_voter;
mod replica;
mod replica_key;
mod replica_log;
mod role_name;
pub mod snapshot;
mod start_error;
mod voter_set;

pub use control_record::{ControlRecord, ControlRecordError};
pub use control_records_state::{ControlRecordsState, UnsupportedKRaftVersion};
pub use election_state::{ElectionState, Forgotten};
pub use endpoints::{Endpoint, Endpoints};
pub use fetch_position::FetchPosition;
pub use followers::{FollowerState, Followers};
pub use following::{FetchLimits, FollowerTimeouts, ObserverFailure, QuorumRequest, QuorumResponse};
pub use kraft_version::KRaftVersion;
pub use offset_and_epoch::OffsetAndEpoch;
pub use only_voter::OnlyVoter;
pub use replica::{
    Caller, ChangeRefusal, FetchRefusal, LocalReplica, Moment, NewVoter, QuorumTimeouts, Replica,
    ReplicaEffect, RequestId, UpgradeRefusal, VoterChange,
};
pub use replica_key::ReplicaKey;
pub use replica_log::ReplicaLog;
pub use role_name::RoleName;
pub use start_error::StartError;
pub use voter_set::{VoterNode, VoterSet};
