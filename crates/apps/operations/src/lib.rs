//! What several commands and the console share: common options, the way to a cluster and its services, checks, and replica moves.
//!
//! A command that reads flattens [`arguments::AskArguments`] and returns a [`terminal::output::Report`]. One that changes something
//! flattens [`arguments::ChangeArguments`], which adds `--dry-run`. Both leave it to their [`caller::Caller`] which client they use,
//! and where the report goes.
//!
//! *Boundary:* a cluster is reached only over the wire, like any other client does. Nothing here knows a verb.

// `eprintln!` panics when standard error is closed or full; `log_output::print` does not.
#![warn(clippy::print_stderr)]

pub mod acls;
pub mod any_group;
pub mod arguments;
pub mod by_broker;
pub mod caller;
pub mod checks;
pub mod client_config;
pub mod completion;
pub mod connect;
pub mod contexts;
pub mod controllers;
pub mod extent;
pub mod first_few;
mod fixed_completion;
pub mod holders;
pub mod jms;
mod last_moves;
pub mod log_reader;
pub mod loss;
pub mod mirrors;
pub mod missing;
pub mod moves;
pub mod outages;
pub mod reached;
pub mod refusals;
pub mod registry;
pub mod replicas;
pub mod rights;
mod services;
pub mod shortfall;
pub mod snapshot;
pub mod teams;
pub mod tiering;
pub mod workers;
