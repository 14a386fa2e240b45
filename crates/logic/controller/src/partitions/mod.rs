//! Existing partitions: their leaders, ISRs and replicas, and changes of these.

pub mod alter_partitions;
pub mod assign_directories;
mod broker_events;
mod change;
mod changed;
mod departures;
pub mod elect_leaders;
pub mod periodic_elections;
pub mod reassign;

pub(crate) use broker_events::BrokerEvent;
pub(crate) use change::{Election, PartitionChange, stand_ins};
pub(crate) use departures::Departures;
