//! The ports of a node.

use std::sync::Arc;

use io::{Blocking, Clock, Disk, Entropy};
use net::client::Connector;
use remote_storage::ObjectStore;

use crate::Descriptors;

/// Everything outside a node except its listeners.
#[derive(Clone, Debug)]
pub struct Environment {
    /// The file system of its data.
    pub disk: Disk,
    /// The wall clock.
    pub clock: Clock,
    /// Random numbers for ids, jitter and placement.
    pub entropy: Entropy,
    /// The executor of blocking operations.
    pub blocking: Blocking,
    /// The limit of open files and connections.
    pub descriptors: Descriptors,
    /// The connector to other nodes.
    pub connector: Connector,
    /// Stands for the store that the settings of tiered storage name, in a simulation.
    pub remote_store: Option<Arc<dyn ObjectStore>>,
}

impl Environment {
    /// The real environment.
    ///
    /// # Errors
    /// If the operating system provides no randomness.
    pub fn real() -> std::io::Result<Self> {
        Ok(Self {
            disk: Disk::Real,
            clock: Clock::System,
            entropy: Entropy::from_system()?,
            blocking: Blocking::Threads,
            descriptors: Descriptors::of_this_process(),
            connector: Connector::Tcp,
            remote_store: None,
        })
    }

    /// The real environment, for a node with temporary data: it syncs nothing.
    ///
    /// # Errors
    /// If the operating system provides no randomness.
    pub fn ephemeral() -> std::io::Result<Self> {
        Ok(Self { disk: Disk::Volatile, ..Self::real()? })
    }
}
