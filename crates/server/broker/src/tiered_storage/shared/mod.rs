//! Reads the batches of diskless topics from shared objects. A *fill* writes the batch of a pointer into a scratch file of its log. A Fetch
//! that finds a pointer without its batch requests the fill, and waits like any delayed Fetch.
//!
//! | file | what |
//! |---|---|
//! | `held` | the newest objects in memory, which this broker has written, or has downloaded for its zone |
//! | `fill` | gets the batches of one object from the nearest source that has them intact |
//! | `fill_driver` | plans the fills: at once for readers, and oldest first for a new leader |
//! | `lost` | objects that no source has |
//! | `upkeep` | rolls segments in time, and keeps the scratch files within their budget |

mod fill;
mod fill_driver;
mod held;
mod lost;
mod upkeep;

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use io::Blocking;
use remote_storage::SharedObjects;
use tokio::sync::Notify;
use types::{Mutex, Offset, REMOTE_LOG_METADATA_TOPIC, TopicIdPartition, Uuid};

pub(crate) use fill_driver::run;

use super::{Limits, TierContext};
use crate::Peers;
use crate::partition::{Partition, TierError};

/// Pointers with their partitions.
type Wanted = Vec<(Arc<Partition>, storage::Unfilled)>;

/// Bounds the memory for fills while the store is slow. Readers repeat their requests.
const CLAIMED_MAX: usize = 1 << 17;

/// The shared objects of diskless topics: those in memory, and the fills from them.
#[derive(Debug)]
pub struct SharedStorage {
    tier: Arc<TierContext>,
    /// With the id of the ledger, which is in their keys.
    objects: Mutex<Option<(Uuid, Arc<SharedObjects>)>>,
    held: Mutex<held::HeldObjects>,
    peers: Peers,
    limits: Limits,
    fills: Mutex<FillState>,
    fill_requested: Notify,
    /// Scratch files are filled only for readers.
    is_tight: AtomicBool,
}

#[derive(Debug, Default)]
struct FillState {
    requested: BTreeSet<(TopicIdPartition, Offset)>,
    /// The pointers whose fill is under way.
    claimed: BTreeSet<(TopicIdPartition, Offset)>,
    /// For each partition, the first batch whose fill has failed.
    failed: BTreeMap<TopicIdPartition, (Range<Offset>, TierError)>,
}

/// The bytes of memory for diskless topics: half for held objects, and half for batches and their uploads.
pub(crate) fn memory_budget(blocking: Blocking) -> usize {
    let memory = matches!(blocking, Blocking::Threads).then(io::memory_max).flatten();
    (memory.unwrap_or(u64::MAX) / 4).min(256 << 20) as usize
}

impl SharedStorage {
    pub(super) fn new(tier: Arc<TierContext>) -> Self {
        let peers = tier.ledger.leaders.peers.apart();
        let held = Mutex::new(held::HeldObjects::new(memory_budget(tier.ports.blocking) / 2));
        let (objects, limits, fills, fill_requested, is_tight) = Default::default();
        Self { tier, objects, held, peers, limits, fills, fill_requested, is_tight }
    }

    /// The shared objects of this cluster.
    pub(crate) fn objects(&self) -> Result<Arc<SharedObjects>, TierError> {
        let metadata = self.tier.partitions.metadata();
        let ledger_id = metadata.image().topics.id_of(REMOTE_LOG_METADATA_TOPIC);
        let ledger_id = ledger_id.ok_or_else(|| TierError::Ledger("it does not exist".to_owned()))?;
        let mut objects = self.objects.lock();
        objects.take_if(|(id, _)| *id != ledger_id);
        let new =
            || (ledger_id, Arc::new(self.tier.segments.shared_objects(metadata.cluster_id(), ledger_id)));
        Ok(objects.get_or_insert_with(new).1.clone())
    }

    /// Fills the pointers that a leader has just appended, while their object is still in memory somewhere.
    pub(crate) fn fill_ahead(&self, partition: TopicIdPartition, offset: Offset) {
        if !self.is_tight.load(Ordering::Relaxed) {
            self.request_fill(partition, offset);
        }
    }

    /// Fills the pointers from `offset` on. The end of each fill wakes the fetches that wait for the partition.
    pub fn request_fill(&self, partition: TopicIdPartition, offset: Offset) {
        let mut fills = self.fills.lock();
        if !fills.claimed.contains(&(partition, offset))
            && fills.claimed.len() + fills.requested.len() < CLAIMED_MAX
        {
            fills.requested.insert((partition, offset));
            self.fill_requested.notify_one();
        }
    }

    /// The pointers of a partition whose fill is requested or under way.
    pub(crate) fn pending_fills(&self, id: TopicIdPartition) -> usize {
        let (fills, all) = (self.fills.lock(), (id, Offset(0))..=(id, Offset(i64::MAX)));
        fills.claimed.range(all.clone()).count() + fills.requested.range(all).count()
    }

    /// The bytes of the shared objects in memory.
    pub fn held_bytes(&self) -> usize {
        self.held.lock().bytes
    }
}
