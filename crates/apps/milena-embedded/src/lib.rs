//! A node of Milena inside a Rust program, for tests: `Milena::builder().ephemeral().start()`; or a cluster:
//! `Milena::builder().nodes(3).start()`.
//!
//! | file | what |
//! |---|---|
//! | `builder` | the options of a node: its data, its settings and its clock |
//! | `milena` | the handle of a node |
//! | `host` | the thread or task of a node |
//! | `cluster` | a cluster of several nodes, each of which can stop and start |
//! | `cluster_builder` | the options of these nodes, and their ports |
//! | `ephemeral_disk` | a disk in memory that outlives its node, and can simulate failures |
//! | `script` | scripted failures of requests |
//! | `virtual_time` | time that only advances on request |
//!
//! docs/embedding.md shows how to use it.
//!
//! *Invariant:* nothing here is global: a program can have any number of nodes, each with its own disk, clock and
//! thread.
//! *Boundary:* this crate has no rules of Kafka or of the node: tests only change the node's ports.

/// The examples on the page, as tests of this crate.
#[cfg(doctest)]
#[doc = include_str!("../../../../docs/embedding.md")]
struct Embedding;

mod builder;
mod cluster;
mod cluster_builder;
mod ephemeral_disk;
mod error;
mod host;
mod milena;
mod script;
mod virtual_time;

pub use config::ConfigError;
pub use io::{Clock, Entropy};
pub use milena_client as client;
pub use types::ErrorCode;

pub use builder::Builder;
pub use cluster::{Cluster, ClusterError};
pub use cluster_builder::ClusterBuilder;
pub use ephemeral_disk::EphemeralDisk;
pub use error::StartError;
pub use milena::{Milena, RebalanceError};
pub use node::NodeError;
pub use script::{Api, Held, Script, Scripted};
