//! The controller's rules as a pure state machine with decisions and replay.
//!
//! [`Controller`] holds the metadata image and additional state of controllers. Each operation is a method `decide_*`
//! in a file of its own: it only reads the state and returns a [`Decision`], the records to append and the reply to
//! send once they are committed. Only [`Controller::replay`] changes state that is in the log, so that start, failover
//! and decisions use the same code. The brokers' sessions, which are not in the log, are changed by
//! [`Controller::note_heartbeat`] and [`Controller::activate`].
//!
//! *Invariant:* a decision's records replay without error on the state they were decided on; no partition lacks
//! replicas; a leader is in its ISR, the ISR is a subset of the replicas; leader and partition epochs only increase.
//! *Boundary:* no IO, no clock, no randomness: time (monotonic, from any fixed start) and random numbers are arguments.

pub mod acls;
mod batch_records;
pub mod bootstrap;
pub mod brokers;
pub mod client_quotas;
pub mod configs;
mod controller;
pub mod controllers;
mod decision;
pub mod delegation_tokens;
mod error;
pub mod invariants;
mod links;
mod moves;
pub mod partitions;
mod placement;
pub mod producer_ids;
mod protection;
pub mod restore;
pub mod scram;
pub mod scram_users;
mod teams;
mod token_index;
pub mod topics;
pub mod update_features;

#[cfg(test)]
mod delegation_tokens_test;
#[cfg(test)]
mod fixture;
#[cfg(test)]
mod golden_test;
#[cfg(test)]
mod moves_test;
#[cfg(test)]
mod outages_test;
#[cfg(test)]
mod random_test;
#[cfg(test)]
mod scenarios_test;

pub use balance::placement::Random;
pub use batch_records::RECORDS_PER_BATCH_MAX;
pub use controller::{Controller, ControllerSettings};
pub use decision::Decision;
pub use error::{AssignmentError, ControllerError};

pub use topics::partition_budget::PartitionLimit;

/// Charges the quota of a client for partitions that it wants to create or delete (KIP-599). An error refuses them.
pub type Charge<'a> = &'a mut dyn FnMut(usize) -> Result<(), ControllerError>;
