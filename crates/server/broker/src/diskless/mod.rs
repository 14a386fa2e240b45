//! Writes to diskless topics. The rules without IO are in the crate `diskless`, and the reading side is in `tiered_storage::shared`.
//!
//! | file | what |
//! |---|---|
//! | `buffered` | a producer's batch at its *entry*, the broker that has received it |
//! | `entry_driver` | collects batches, has them uploaded, and sends their pointers to the leaders |
//! | `upload` | writes one shared object |
//! | `sequencing` | the request `Sequence`, and the append at the leader |
//! | `zones` | the zone of a client, and its requests that only the leader can answer |
//! | `collector_driver`, `reports` | asks all replicas, deletes shared objects, and finishes switches of the storage mode |
//! | `figures`, `why`, `workload` | counters, what waits, and the figures for the cost of a topic |
//!
//! *Invariant:* a pointer is sent to its leader only after the store has acknowledged the object.
//!
//! *Invariant:* a batch is sent again only if the leader has answered that it did not append it. Only clients cause duplicates.

mod buffered;
mod collector_driver;
mod entry_driver;
mod figures;
mod reports;
mod sequencing;
mod upload;
mod why;
mod workload;
mod zones;

use std::sync::Arc;

use controller_channel::ControllerChannel;
use futures_util::future::join3;
use metadata::TIERING_FEATURE;
use tokio::sync::{Semaphore, mpsc};
use types::Mutex;

pub use buffered::{ProduceTerms, Sequencing};
pub use figures::ReaderMeter;
pub use record::ObjectId;
pub use sequencing::{Progress, Sequencer};
pub use zones::ClientZone;

use crate::leaders::Leaders;
use crate::ports::Ports;
use crate::tiered_storage::{self, TieredStorage};
use crate::{AppliedMetadata, Peers};

/// The service of diskless topics.
#[derive(Debug)]
pub struct Diskless {
    tier: Arc<TieredStorage>,
    leaders: Leaders,
    controller: ControllerChannel,
    /// A permit for each byte of a buffered batch.
    room: Arc<Semaphore>,
    room_bytes: u32,
    zones: diskless::ZoneRules,
    arrivals: mpsc::UnboundedSender<buffered::Buffered>,
    /// Taken by [`run`].
    arrived: Mutex<Option<mpsc::UnboundedReceiver<buffered::Buffered>>>,
    uploads: Mutex<upload::Uploads>,
    collection: Mutex<Option<figures::Collection>>,
    /// Connections that no call uses. Such a call may wait for long, and must not delay another one.
    idle_peers: Mutex<Vec<Peers>>,
    /// A permit for each of these calls.
    relays: Semaphore,
    ports: Ports,
}

/// The task of diskless topics. It does nothing before the feature `milena.tiering` is on, and runs until it is dropped.
///
/// # Panics
/// If an upload, a fill or the call of a leader panics.
#[io::boxed]
pub async fn run(diskless: Arc<Diskless>, sequencer: Arc<dyn Sequencer>) {
    let metadata = diskless.metadata();
    metadata.until(|| metadata.image().features.level(TIERING_FEATURE) > 0).await;
    let arrived = diskless.arrived.lock().take().expect("the task is started once");
    let entry = entry_driver::run(diskless.clone(), arrived, sequencer);
    join3(entry, collector_driver::run(&diskless), tiered_storage::run_fills(diskless.tier.shared.clone()))
        .await;
}

impl Diskless {
    pub(crate) fn new(
        tier: Arc<TieredStorage>,
        leaders: Leaders,
        zones: &[(String, String)],
        controller: ControllerChannel,
        ports: Ports,
    ) -> Self {
        // Each batch is in memory a second time while its object is uploaded.
        let room_bytes = tiered_storage::memory_budget(ports.blocking) / 4;
        let (arrivals, arrived) = mpsc::unbounded_channel();
        Self {
            tier,
            leaders,
            controller,
            room: Arc::new(Semaphore::new(room_bytes)),
            room_bytes: room_bytes as u32,
            zones: diskless::ZoneRules::new(zones),
            arrivals,
            arrived: Mutex::new(Some(arrived)),
            uploads: Mutex::default(),
            collection: Mutex::default(),
            idle_peers: Mutex::default(),
            relays: Semaphore::new(zones::RELAYS_MAX),
            ports,
        }
    }

    fn metadata(&self) -> &Arc<AppliedMetadata> {
        self.leaders.partitions.metadata()
    }
}
