//! A node with one data directory, on a simulated disk or a real one, for tests.

use std::path::{Path, PathBuf};

use config::{MetadataLogConfig, NodeConfig};
use io::disk::SimulatedDisk;
use io::{Blocking, Clock, Disk, Entropy};
use metadata::MetadataRecord;
use net::client::Connector;
use raft::{Endpoint, Endpoints, FetchLimits, LocalReplica, QuorumTimeouts, ReplicaKey, VoterSet};
use types::NodeId;

use crate::QuorumOptions;
use crate::format::{Bootstrap, FormatOptions, NewQuorum, format_if_fresh};

/// The time of its formatting, in milliseconds since 1970.
pub const NOW_MS: i64 = 1_795_253_500_000;

/// The node, formatted and not started.
#[derive(Debug)]
pub struct Node {
    /// Its disk, if it is simulated.
    pub simulated: SimulatedDisk,
    /// The options of its quorum.
    pub options: QuorumOptions,
    /// Its only data directory.
    pub data_directory: PathBuf,
}

/// The default settings of the metadata log.
pub fn log_config() -> MetadataLogConfig {
    let (config, _) = NodeConfig::from_properties(NodeConfig::embedded_defaults(), "localhost")
        .expect("defaults are valid");
    config.metadata_log
}

/// A controller with default timeouts, on one listener.
pub fn replica(key: ReplicaKey, port: u16) -> LocalReplica {
    LocalReplica {
        key,
        cluster_id: "c".to_owned(),
        endpoints: Endpoints::single("CONTROLLER", "localhost", port),
        listener: "CONTROLLER".to_owned(),
        bootstrap_servers: Vec::new(),
        joins_automatically: false,
        limits: FetchLimits::default(),
        timeouts: QuorumTimeouts::default(),
    }
}

impl Node {
    /// On a simulated disk.
    pub fn formatted(bootstrap_records: Vec<MetadataRecord>) -> Self {
        let simulated = SimulatedDisk::default();
        let disk = Disk::Simulated(simulated.clone());
        let quorum = NewQuorum::Standalone(Endpoints::single("CONTROLLER", "localhost", 9093));
        Self::formatted_on(disk, simulated, NodeId(1), quorum, bootstrap_records)
    }

    /// On a simulated disk, as one of several static voters, with the endpoint `node-ID:9093`.
    pub fn of_quorum(id: NodeId, voters: &[NodeId], bootstrap_records: Vec<MetadataRecord>) -> Self {
        let simulated = SimulatedDisk::default();
        let disk = Disk::Simulated(simulated.clone());
        let mut node = Self::formatted_on(disk, simulated, id, NewQuorum::Static, bootstrap_records);
        let endpoint = |id: &NodeId| (*id, Endpoint { host: format!("node-{id}"), port: 9093 });
        node.options.static_voters = VoterSet::of_addresses("CONTROLLER", voters.iter().map(endpoint));
        node.options.local.endpoints = Endpoints::single("CONTROLLER", &format!("node-{id}"), 9093);
        node
    }

    /// On a disk of the operating system, with threads for blocking operations.
    pub fn formatted_in(directory: &Path, bootstrap_records: Vec<MetadataRecord>) -> Self {
        let quorum = NewQuorum::Standalone(Endpoints::single("CONTROLLER", "localhost", 9093));
        let simulated = SimulatedDisk::default();
        let mut node =
            Self::formatted_at(Disk::Real, simulated, directory, NodeId(1), quorum, bootstrap_records);
        node.options.blocking = Blocking::Threads;
        node
    }

    fn formatted_on(
        disk: Disk,
        simulated: SimulatedDisk,
        node_id: NodeId,
        quorum: NewQuorum,
        bootstrap_records: Vec<MetadataRecord>,
    ) -> Self {
        Self::formatted_at(disk, simulated, Path::new("/data"), node_id, quorum, bootstrap_records)
    }

    fn formatted_at(
        disk: Disk,
        simulated: SimulatedDisk,
        directory: &Path,
        node_id: NodeId,
        quorum: NewQuorum,
        bootstrap_records: Vec<MetadataRecord>,
    ) -> Self {
        let entropy = Entropy::from_seed(node_id.0.unsigned_abs().into());
        let mut directories =
            [storage::log_dirs::DataDirectory::lock(disk.clone(), directory).expect("free")];
        let bootstrap = Bootstrap::InFile(bootstrap_records);
        let options = FormatOptions { cluster_id: "c".to_owned(), node_id, quorum, bootstrap };
        format_if_fresh(&disk, &mut directories, &options, &entropy, NOW_MS).expect("formatted");
        let directory_id = directories[0].meta().and_then(|meta| meta.directory_id).expect("formatted");
        let options = QuorumOptions {
            disk,
            log: log_config(),
            local: replica(ReplicaKey::new(node_id, directory_id), 9093),
            static_voters: VoterSet::default(),
            connector: Connector::Tcp,
            login: None,
            clock: Clock::simulated(NOW_MS),
            entropy,
            blocking: Blocking::Inline,
        };
        Self { simulated, options, data_directory: directory.to_owned() }
    }

    /// Simulates a power failure.
    pub fn crash(&self) {
        self.simulated.crash(&self.options.entropy);
    }
}
