//! Tiered storage (KIP-405) keeps old segments in an object store. This module corresponds to Kafka's RemoteLogManager. The logic without
//! IO is in the crate `tiering`.
//!
//! | file | what |
//! |---|---|
//! | `context` | what all parts share |
//! | `ledger_topic` | reads and writes the *ledger*: the list of remote segments in the topic `__remote_log_metadata` |
//! | `rounds_driver`, `inspection` | inspects every tiered partition periodically, and starts the work that is due |
//! | `copy`, `removal`, `sweep` | copies segments, deletes segments, and compares the store with the ledger |
//! | `repair`, `tail_pointers` | copies lost segments again; finds the shared objects that only tails still need |
//! | `cleaning`, `recall` | compacts the segments in the store, and brings them back to the local disks |
//! | `ledger_head` | deletes the first records of the ledger |
//! | `shared` | reads the batches of diskless topics from shared objects |
//! | `catalogs`, `parcels` | reads the catalogs, tails and packs that the crate `backup-service` writes |
//! | `owner`, `deletion` | proves that this cluster owns its objects; makes every deletion in the store |
//! | `resumption` | lets a log that has lost records go on from the store |
//! | `cold` | Fetch and ListOffsets below the local log start offset, also for followers |
//! | `limits`, `requests`, `backoff` | concurrency, byte rates, repeated requests, and the backoff after a failure |
//! | `counts`, `problems` | the counters for the metrics; the failures for `milena doctor` |
//!
//! *Invariant:* a segment is added to the ledger before any object of the segment is uploaded. The segment stays in the ledger until all of
//! its objects are deleted.
//! *Invariant:* a broker decides to delete a partition's segments only if the broker has read the ledger to its end after becoming the
//! partition's leader.

mod backoff;
mod catalogs;
mod cleaning;
mod cold;
mod context;
mod copy;
mod counts;
mod deletion;
mod inspection;
mod ledger_head;
mod ledger_topic;
mod limits;
mod owner;
pub mod parcels;
mod problems;
mod recall;
mod removal;
mod repair;
pub mod requests;
mod resumption;
mod rounds_driver;
mod shared;
mod sweep;
mod tail_pointers;

use std::collections::BTreeMap;
use std::sync::Arc;

use config::TieringConfig;
use types::{Mutex, Offset, TopicIdPartition};

pub use catalogs::{Catalogs, written_ms};
pub use cold::{ColdReads, run as run_reads};
pub use context::{TierContext, savers};
pub use copy::by_kind;
pub(crate) use counts::Counted;
pub use deletion::Deletions;
pub(crate) use inspection::has_room;
pub use ledger_topic::{LedgerTopic, Shard, ShardState};
pub use limits::Limits;
pub use owner::{Ownership, markers};
pub use problems::{Failed, Problems};
pub use resumption::Resumption;
pub use rounds_driver::run;
pub use shared::SharedStorage;
pub(crate) use shared::{memory_budget, run as run_fills};
pub(crate) use tail_pointers::TailPointers;

/// The tiered storage of a broker. It copies, compacts and removes segments, and assembles the other parts, none of which knows it.
#[derive(Debug)]
pub struct TieredStorage {
    /// What all parts share.
    pub tier: Arc<TierContext>,
    /// The catalogs of this cluster.
    pub catalogs: Arc<Catalogs>,
    /// Whether this cluster owns its objects.
    pub ownership: Arc<Ownership>,
    /// Deletes objects.
    pub deletions: Arc<Deletions>,
    /// The objects of diskless topics.
    pub shared: Arc<SharedStorage>,
    /// Reads remote segments.
    pub cold: Arc<ColdReads>,
    /// Refills logs that have lost records.
    pub resumption: Arc<Resumption>,
    /// The limits of all uploads, also those of backups and restores.
    pub copies: Arc<Limits>,
    removals: Limits,
    sweeps: sweep::Sweeps,
    /// The offsets up to which `milena backup` waits for copies.
    wanted_copies: Mutex<BTreeMap<TopicIdPartition, Offset>>,
    /// Held during a cleaning, which takes the memory of `log.cleaner.dedupe.buffer.size`.
    cleaner_turn: tokio::sync::Mutex<()>,
}

impl TieredStorage {
    pub(crate) fn new(tier: TierContext) -> Self {
        let tier = Arc::new(tier);
        let catalogs = Arc::new(Catalogs::new(tier.clone()));
        let ownership = Arc::new(Ownership::new(tier.clone(), catalogs.clone()));
        let shared = Arc::new(SharedStorage::new(tier.clone()));
        let cold = Arc::new(ColdReads::new(tier.clone(), shared.clone()));
        Self {
            deletions: Arc::new(Deletions { tier: tier.clone(), ownership: ownership.clone() }),
            resumption: Arc::new(Resumption {
                tier: tier.clone(),
                ownership: ownership.clone(),
                catalogs: catalogs.clone(),
                cold: cold.clone(),
            }),
            tier,
            catalogs,
            ownership,
            shared,
            cold,
            copies: Arc::default(),
            removals: Limits::default(),
            sweeps: sweep::Sweeps::default(),
            wanted_copies: Mutex::default(),
            cleaner_turn: tokio::sync::Mutex::default(),
        }
    }

    /// The current settings.
    pub fn config(&self) -> TieringConfig {
        self.tier.config()
    }
}
