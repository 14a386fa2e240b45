//! Who this broker is, and what its services take from the process that runs them.

use io::{Blocking, Clock, Entropy};
use tokio::time::Instant;
use types::{BrokerEpoch, NodeId, Uuid};

/// The broker as controllers and other brokers know it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct BrokerIdentity {
    /// `node.id`.
    pub node_id: NodeId,
    /// The epoch that the controller assigned to this start of the broker.
    pub epoch: BrokerEpoch,
}

/// Time, randomness, and threads for blocking work.
#[derive(Clone, Debug)]
pub struct Ports {
    /// The wall clock.
    pub clock: Clock,
    pub(crate) entropy: Entropy,
    /// Runs work that may block.
    pub blocking: Blocking,
    /// When the broker was assembled: uptime is counted from here.
    pub(crate) started_at: Instant,
}

impl Ports {
    /// Milliseconds since the broker was assembled. Never decreases.
    pub(crate) fn uptime_ms(&self) -> i64 {
        i64::try_from(self.started_at.elapsed().as_millis()).unwrap_or(i64::MAX)
    }

    /// A new random id.
    pub fn new_id(&self) -> Uuid {
        self.entropy.new_id()
    }
}
