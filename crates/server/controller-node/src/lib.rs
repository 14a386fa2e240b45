//! Drives the controller: the task that does its input and output.
//!
//! | to | use |
//! |---|---|
//! | load the metadata, take part in the quorum, accept requests | [`ControllerNode::start`] |
//! | send requests to the controller | [`ControllerHandle`] |
//!
//! One task owns consensus, controller and metadata log: requests come through a bounded channel, decisions that wait
//! together share a flush, replies are sent when the decision is durable and the image is published.
//!
//! *Invariant:* an acknowledged change is in the log, even after a crash or power failure.
//! *Boundary:* this crate has no rules of Kafka: they are in `raft`, `controller` and `metadata`.

#[cfg(test)]
mod bad_disk_test;
mod broker_contacts;
mod controller_driver;
#[cfg(test)]
mod controller_driver_test;
mod controller_handle;
mod controller_node;
mod decision_batches;
mod delegation_tokens;
#[cfg(test)]
mod elections_test;
#[cfg(test)]
mod fixture;
mod idle_records;
#[cfg(test)]
mod inspection_test;
mod mutation_quotas;
#[cfg(test)]
mod recovery_test;
mod request_quota;
#[cfg(test)]
mod simulation_test;
mod teams;
mod timers;

// The words of the handle's verbs.
pub use balance::{Balancer, Move, Step};
pub use broker_contacts::HeartbeatConnection;
pub use controller::acls::{AclsCreated, AclsDeleted};
pub use controller::bootstrap::{FeatureChoiceError, default_records, records_at};
pub use controller::brokers::heartbeat::{Heartbeat, HeartbeatReply};
pub use controller::brokers::liveness::BrokerStart;
pub use controller::brokers::register::NewBroker;
pub use controller::client_quotas::{CLIENT_ID, IP, QuotaAlteration, QuotaChange, QuotaOutcome, USER};
pub use controller::configs::{
    AlterOutcome, ConfigChange, ConfigOperation, ResourceChanges, ResourceSettings,
};
pub use controller::controllers::NewController;
pub use controller::delegation_tokens::NewToken;
pub use controller::partitions::alter_partitions::{
    AlterPartitionsOutcome, AlteredPartition, InSyncReplica, PartitionAlteration,
};
pub use controller::partitions::assign_directories::DirectoryAssignment;
pub use controller::partitions::elect_leaders::{ElectionKind, ElectionOutcome, TopicPartitions};
pub use controller::partitions::reassign::Reassignment;
pub use controller::restore::RestoreStep;
pub use controller::scram;
pub use controller::scram_users::{SaltedPassword, ScramAlteration, ScramOutcome};
pub use controller::topics::create::{NewTopic, TopicDescription, TopicOutcome};
pub use controller::topics::create_partitions::{PartitionsOutcome, PartitionsToAdd};
pub use controller::topics::delete::{DeleteAccess, DeleteOutcome, TopicToDelete};
pub use controller::topics::name_rules::check_name;
pub use controller::update_features::{FeatureUpdate, UpgradeType};
pub use controller::{Controller, ControllerError, ControllerSettings, PartitionLimit};
pub use controller_driver::ControllerFailure;
pub use controller_handle::{CallError, ControllerHandle};
pub use controller_node::{ControllerNode, ControllerOptions};
pub use decision_batches::UnwritableDecision;
