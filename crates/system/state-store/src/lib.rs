//! The state of Kafka Streams' tasks on disk: one fjall database for a process, with a keyspace for each task.
//!
//! The changelogs are the original, and this is a copy. Small commits are therefore not synced, and a damaged database is
//! deleted instead of repaired. All calls block.
//!
//! *Invariant:* after a crash, a keyspace has all batches up to some point, and nothing of the later ones.

mod chain;
mod database;
mod demand;
mod directory;
mod engine;
mod error;
mod keyspace;
mod tree;

pub use database::Database;
pub use directory::default_directory;
