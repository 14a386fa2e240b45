//! A disk in memory: it outlives its node, and can simulate failures.

use io::Entropy;
use io::disk::SimulatedDisk;

/// A data directory in memory. Clones share it; a node finds the data of the previous one.
///
/// Only for one node at a time: for a second one it is locked.
#[derive(Clone, Debug)]
pub struct EphemeralDisk {
    disk: SimulatedDisk,
}

impl Default for EphemeralDisk {
    fn default() -> Self {
        Self::new()
    }
}

impl EphemeralDisk {
    /// An empty disk.
    pub fn new() -> Self {
        Self { disk: SimulatedDisk::default() }
    }

    /// Lets `bytes` more bytes be written, then is full; `None` removes the limit.
    pub fn set_bytes_left(&self, bytes: Option<u64>) {
        self.disk.set_bytes_left(bytes);
    }

    /// Lets `syncs` more syncs succeed, then fails each with an input/output error; `None` removes the limit. A node
    /// treats a directory whose sync failed as lost until it is restarted, as in Kafka.
    pub fn set_syncs_left(&self, syncs: Option<u64>) {
        self.disk.set_syncs_left(syncs);
    }

    /// Simulates a power failure: unsynced data is lost, except a part chosen by `seed`, whose last bytes may be
    /// damaged. Must be called when no node uses the disk; the next one recovers from the remaining data.
    pub fn cut_power(&self, seed: u64) {
        self.disk.crash(&Entropy::from_seed(seed));
    }

    pub(crate) fn simulated(&self) -> &SimulatedDisk {
        &self.disk
    }
}
