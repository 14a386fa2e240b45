//! The loggers of a node by Kafka's names, and their levels (KIP-412).

use std::collections::BTreeMap;
use std::fmt::Debug;

/// The level of a logger.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
#[allow(missing_docs, reason = "the names are Kafka's own")]
pub enum LogLevel {
    Trace,
    Debug,
    Info,
    Warn,
    Error,
    /// As much as [`LogLevel::Error`]: nothing here is worse.
    Fatal,
    /// No messages. Clients cannot set this level.
    Off,
}

impl LogLevel {
    const ALL: [Self; 7] =
        [Self::Trace, Self::Debug, Self::Info, Self::Warn, Self::Error, Self::Fatal, Self::Off];

    /// Its name in answers and requests.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Trace => "TRACE",
            Self::Debug => "DEBUG",
            Self::Info => "INFO",
            Self::Warn => "WARN",
            Self::Error => "ERROR",
            Self::Fatal => "FATAL",
            Self::Off => "OFF",
        }
    }

    /// The level of this name, in capitals, that a client may set.
    pub fn settable(name: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|level| level.name() == name && *level != Self::Off)
    }
}

/// The logger that all others inherit from.
pub const ROOT_LOGGER: &str = "root";

/// Where the levels are: the program's log.
pub trait Loggers: Debug + Send + Sync {
    /// The level that counts for each logger.
    fn levels(&self) -> BTreeMap<String, LogLevel>;

    /// Gives a logger a level of its own, or takes it away; the names are of [`Loggers::levels`].
    fn set(&self, changes: &[(String, Option<LogLevel>)]);
}
