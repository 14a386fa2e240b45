//! Apache Kafka's commands, such as `kafka-topics`: their options, their output and their exit codes.
//!
//! | module | |
//! |---|---|
//! | [`scripts`] | the scripts of Kafka's `bin`, by name and by class |
//! | `tools` | a file or a folder for each command |
//! | [`syntax`] | the two ways in which these commands read their options |
//! | [`exception`] | errors in the words of Java's clients |
//!
//! Messages are part of the interface, because scripts look for them: they are Kafka's. Help texts are not.
//!
//! *Boundary:* a cluster is reached only through the crate `client`. Nothing here starts a node; the commands for a node's
//! files are in `kafka-node-commands`.

mod connect;
mod date_format;
pub mod exception;
pub mod java;
#[cfg(test)]
#[path = "../../../model/java-pattern/tests/java_verdicts.rs"]
mod java_verdicts;
mod json_file;
mod metrics;
mod offsets;
pub mod print;
pub mod releases;
pub mod scripts;
mod signals;
pub mod syntax;
mod tools;
mod topic_filter;

pub use connect::load_properties;

/// The version of Kafka whose commands these are. `--version` prints it.
pub const KAFKA_VERSION: &str = "4.4.0";
