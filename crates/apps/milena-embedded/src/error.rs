//! Why a node did not start.

use std::io;
use std::path::PathBuf;

use config::ConfigError;
use node::NodeError;

/// Why a node did not start.
#[derive(Debug, thiserror::Error)]
pub enum StartError {
    /// A setting that keeps any node from starting.
    #[error(transparent)]
    Setting(#[from] ConfigError),
    /// A key that Kafka does not have: otherwise, a misspelled key would leave the test with a default.
    #[error("Apache Kafka has no key {key}{}", nearest.as_ref().map_or_else(String::new, |it| format!("; did you mean {it}?")))]
    UnknownKey {
        /// As specified.
        key: String,
        /// The most similar key.
        nearest: Option<String>,
    },
    /// A key that would have no effect: a test with it would not test what it intends.
    #[error("{key} has no effect until Milena supports {part}")]
    NotServed {
        /// As specified.
        key: String,
        /// The part of Kafka it belongs to.
        part: &'static str,
    },
    /// Another node of this process uses the data directory.
    #[error("another node of this process has the data directory {}", path.display())]
    DirectoryInUse {
        /// As specified.
        path: PathBuf,
    },
    /// The error with which the binary would end.
    #[error("{error}; {help}", error = .0, help = .0.help())]
    Node(#[from] NodeError),
    /// No thread, no randomness, or no absolute path for the data directory.
    #[error("the operating system reports an error: {0}")]
    System(#[from] io::Error),
}
