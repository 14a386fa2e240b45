//! The newest shared objects, in memory. In each zone one broker, the *holder*, has an object, and the others ask it for their ranges. So a
//! zone downloads each object once.

use std::collections::{BTreeMap, VecDeque};
use std::ops::Range;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use record::ObjectId;
use remote_storage::Cause;
use tokio::sync::OnceCell;
use tokio::time::Instant;

use super::SharedStorage;
use crate::partition::TierError;

/// After this time an idle broker gives the memory back.
const HELD_MAX: Duration = Duration::from_secs(300);
/// What an object counts for besides its content.
const ENTRY_BYTES: usize = 1024;

#[derive(Debug)]
pub(super) struct HeldObjects {
    objects: BTreeMap<ObjectId, Held>,
    /// Oldest first.
    order: VecDeque<(ObjectId, Instant)>,
    pub(super) bytes: usize,
    bytes_max: usize,
}

#[derive(Clone, Debug, Default)]
struct Held {
    /// Empty while it is downloaded.
    content: Arc<OnceCell<Bytes>>,
    counted_bytes: usize,
    /// This broker has written the content, which is therefore intact.
    is_original: bool,
}

impl HeldObjects {
    pub(super) fn new(bytes_max: usize) -> Self {
        Self { objects: BTreeMap::new(), order: VecDeque::new(), bytes: 0, bytes_max }
    }

    pub(super) fn has(&self, id: ObjectId) -> bool {
        self.objects.get(&id).is_some_and(|held| held.content.initialized())
    }

    pub(super) fn evict(&mut self) {
        while let Some((id, _)) =
            self.order.pop_front_if(|(_, since)| self.bytes > self.bytes_max || since.elapsed() > HELD_MAX)
        {
            self.bytes -= self.objects.remove(&id).map_or(0, |held| held.counted_bytes);
        }
    }

    /// The entry of an object, which is `new` if there is none. Counts its current size.
    fn entry(&mut self, id: ObjectId, new: Held) -> Held {
        let held = self.objects.entry(id).or_insert_with(|| {
            self.order.push_back((id, Instant::now()));
            Held { counted_bytes: 0, ..new }
        });
        let bytes = ENTRY_BYTES + held.content.get().map_or(0, Bytes::len);
        self.bytes += bytes - std::mem::replace(&mut held.counted_bytes, bytes);
        let held = held.clone();
        self.evict();
        held
    }
}

impl SharedStorage {
    /// Keeps an object that this broker has written.
    pub(crate) fn hold(&self, id: ObjectId, content: Bytes) {
        self.held
            .lock()
            .entry(id, Held { content: Arc::new(content.into()), counted_bytes: 0, is_original: true });
    }

    /// Ascending ranges of an object, which is downloaded unless it is in memory. If a reader finds that the store `has_lost` the object, its
    /// writer puts it again.
    ///
    /// # Errors
    /// If the store fails, or the object does not have these ranges.
    #[io::boxed]
    pub async fn read_held(
        &self,
        id: ObjectId,
        ranges: &[Range<u64>],
        has_lost: bool,
    ) -> Result<Vec<Bytes>, TierError> {
        let objects = self.objects()?;
        let held = self.held.lock().entry(id, Held::default());
        let content = held.content.get_or_try_init(|| objects.get(id, None)).await?.clone();
        if has_lost && held.is_original {
            tracing::warn!(code = "remote-storage", object = %id, "remote storage has lost or corrupted a shared object; it is written again");
            objects.put(id, content.clone()).await?;
        }
        self.held.lock().entry(id, held);
        let bounds = ranges.iter().flat_map(|range| [range.start, range.end]);
        if !bounds.chain([content.len() as u64]).is_sorted() {
            return Err(Cause::Damaged.because("it does not have these ranges").into());
        }
        Ok(ranges.iter().map(|range| content.slice(range.start as usize..range.end as usize)).collect())
    }
}
