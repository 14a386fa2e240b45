//! Tiered storage (KIP-405) keeps old segments in an object store. This module corresponds to Kafka's RemoteLogManager. The logic without
//! IO is in the crate `tiering`.
//!
//! | file | what |
//! |---|---|
//! | `ledger_topic` | reads and writes the *ledger*: the list of remote segments in the topic `__remote_log_metadata` |
//! | `rounds_driver`, `inspection` | inspects every tiered partition periodically, and starts the work that is due |
//! | `copy`, `removal`, `sweep` | copies segments, deletes segments, and compares the store with the ledger |
//! | `repair`, `tail_pointers` | copies lost segments again; finds the shared objects that only tails still need |
//! | `cleaning`, `recall` | compacts the segments in the store, and brings them back to the local disks |
//! | `ledger_head` | deletes the first records of the ledger |
//! | `shared` | reads the batches of diskless topics from shared objects |
//! | `backups`, `restore` | writes catalogs, tails and the archive; restores topics from a store |
//! | `owner`, `deletion` | proves that this cluster owns its objects; makes every deletion in the store |
//! | `resumption` | lets a log that has lost records go on from the store |
//! | `cold` | Fetch and ListOffsets below the local log start offset |
//! | `follower` | finds the offset at which a follower continues if the leader no longer has the follower's next records on disk |
//! | `limits`, `requests`, `backoff` | concurrency, byte rates, repeated requests, and the backoff after a failure |
//! | `counts` | the counters for the metrics |
//!
//! *Invariant:* a segment is added to the ledger before any object of the segment is uploaded. The segment stays in the ledger until all of
//! its objects are deleted.
//! *Invariant:* a broker decides to delete a partition's segments only if the broker has read the ledger to its end after becoming the
//! partition's leader.

mod backoff;
mod backups;
mod cleaning;
mod cold;
mod copy;
mod counts;
mod deletion;
mod follower;
mod inspection;
mod ledger_head;
mod ledger_topic;
mod limits;
mod owner;
mod recall;
mod removal;
mod repair;
mod requests;
mod restore;
mod resumption;
mod rounds_driver;
mod shared;
mod sweep;
mod tail_pointers;

use std::sync::Arc;

use config::{NodeConfig, TieringConfig};
use controller_channel::ControllerChannel;
use remote_storage::RemoteSegments;
use tokio::sync::watch;
use waits::TierWork;

use crate::DynamicConfig;
use crate::partition::{Partition, TierError};
use crate::partitions::Partitions;
use crate::ports::Ports;
use cold::ColdReads;
pub use cold::run as run_reads;
pub(crate) use counts::Counted;
use counts::Counts;
pub(crate) use inspection::has_room;
pub(crate) use ledger_topic::LedgerTopic;
use limits::Limits;
pub use restore::{restore_replicas, run as run_backups};
pub use rounds_driver::run;
pub(crate) use shared::{memory_budget, run as run_fills};
pub(crate) use tail_pointers::TailPointers;

/// The tiered storage of a broker.
#[derive(Debug)]
pub struct TieredStorage {
    segments: RemoteSegments,
    ledger: LedgerTopic,
    partitions: Arc<Partitions>,
    controller: ControllerChannel,
    /// Two sources of settings: the configuration file, and a channel with the effective settings, which include dynamic changes. The
    /// file's settings apply until the channel has a value.
    config: (TieringConfig, watch::Receiver<Option<Arc<NodeConfig>>>),
    copies: Limits,
    removals: Limits,
    reads: Limits,
    cold: ColdReads,
    shared: shared::Shared,
    backups: backups::Backups,
    ownership: owner::Ownership,
    restores: restore::Jobs,
    sweeps: sweep::Sweeps,
    /// Held during a cleaning, which takes the memory of `log.cleaner.dedupe.buffer.size`.
    cleaner_turn: tokio::sync::Mutex<()>,
    round_wanted: tokio::sync::Notify,
    counts: Counts,
    ports: Ports,
}

impl TieredStorage {
    pub(crate) fn new(
        (segments, of_file): (RemoteSegments, TieringConfig),
        ledger: LedgerTopic,
        config: &DynamicConfig,
        controller: ControllerChannel,
        ports: Ports,
    ) -> Self {
        let partitions = ledger.partitions().clone();
        Self {
            shared: shared::Shared::new(ledger.leaders.peers.apart(), ports.blocking),
            backups: backups::Backups::new(ledger.leaders.peers.apart()),
            ownership: owner::Ownership::default(),
            restores: restore::Jobs::default(),
            sweeps: sweep::Sweeps::default(),
            cleaner_turn: tokio::sync::Mutex::default(),
            round_wanted: tokio::sync::Notify::new(),
            segments,
            ledger,
            partitions,
            controller,
            config: (of_file, config.node()),
            copies: Limits::default(),
            removals: Limits::default(),
            reads: Limits::default(),
            cold: ColdReads::default(),
            counts: Counts::default(),
            ports,
        }
    }

    /// The current settings.
    pub fn config(&self) -> TieringConfig {
        self.config.1.borrow().as_ref().and_then(|node| node.tiering).unwrap_or(self.config.0)
    }

    /// Begins the next round soon, because a segment should be copied now.
    pub(crate) fn hurry(&self) {
        self.round_wanted.notify_one();
    }

    pub(crate) fn counts(&self) -> &Counts {
        &self.counts
    }

    /// Stores the outcome of one kind of work in the partition's status. Logs the first failure, and the first success after a failure.
    fn report<T>(partition: &Partition, work: TierWork, outcome: &Result<T, TierError>) {
        if partition.tier().note(work, outcome.as_ref().err()) {
            let partition = partition.name();
            match outcome {
                Err(error) => {
                    tracing::warn!(code = "remote-storage", %partition, ?work, %error, "remote storage fails")
                }
                Ok(_) => tracing::info!(%partition, ?work, "remote storage works again"),
            }
        }
    }
}
