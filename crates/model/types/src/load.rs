//! What a broker stores and serves: the input of balancing.

use crate::TopicPartition;

/// The data directories of a broker, with the load of each replica.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct BrokerLoad {
    /// The directories that are in use.
    pub directories: Vec<DirectoryLoad>,
    /// The CPU time of its process for each second of the last minutes, in seconds. `None` from Apache Kafka, which reports no
    /// rates either.
    pub cpu: Option<f64>,
}

/// A data directory.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct DirectoryLoad {
    /// The absolute path on the broker.
    pub path: String,
    /// It gets no new replicas (KIP-1066).
    pub is_cordoned: bool,
    /// The free space of its volume in bytes; `None` if the broker does not report it (KIP-827).
    pub usable_bytes: Option<u64>,
    /// The replicas in it.
    pub replicas: Vec<ReplicaLoad>,
}

/// A replica in a data directory.
#[derive(Clone, Debug, PartialEq)]
pub struct ReplicaLoad {
    /// Its partition.
    pub partition: TopicPartition,
    /// The size of its log in bytes.
    pub bytes: u64,
    /// It is the copy of a replica in another directory of the broker, and will replace it (KIP-113).
    pub is_future: bool,
    /// Zero if they are not known.
    pub rates: Rates,
}

/// Bytes a second, as the mean of the last minutes.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Rates {
    /// What producers have written to the partition.
    pub bytes_in: u64,
    /// What consumers have read from this replica.
    pub bytes_out: u64,
}

impl BrokerLoad {
    /// The replicas in all directories, without the copies that move between them.
    pub fn replicas(&self) -> impl Iterator<Item = &ReplicaLoad> {
        self.directories.iter().flat_map(|directory| &directory.replicas).filter(|replica| !replica.is_future)
    }
}

impl DirectoryLoad {
    /// The bytes that a plan may bring here: a fifth of the free space is left for what is written in the meantime.
    pub fn room(&self) -> u64 {
        match self.usable_bytes {
            _ if self.is_cordoned => 0,
            Some(usable) => usable / 5 * 4,
            None => u64::MAX,
        }
    }
}
