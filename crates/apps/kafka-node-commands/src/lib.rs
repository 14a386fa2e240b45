//! Apache Kafka's commands that read the files of a node, or stop it: their options, their output and their exit codes.
//!
//! | module | command |
//! |---|---|
//! | [`dump_log`] | `kafka-dump-log` |
//! | [`metadata_shell`] | `kafka-metadata-shell` |
//! | [`server_stop`] | `kafka-server-stop` |
//!
//! *Boundary:* this crate starts and formats no node. `kafka-server-start` and `kafka-storage` translate their options for
//! `milena start` and `milena storage`, and are beside those verbs in the crate `command-line`.

// `eprintln!` panics when standard error is closed or full; `log_output::print` does not.
#![warn(clippy::print_stderr)]

pub mod dump_log;
pub mod metadata_shell;
mod segment_file;
pub mod server_stop;

pub use segment_file::SegmentFile;
