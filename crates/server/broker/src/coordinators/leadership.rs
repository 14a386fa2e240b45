//! Which shards there are: one for each partition of the topic that this broker leads.

use std::sync::Arc;
use std::sync::atomic::AtomicI64;

use coordinator::Shard;
use coordinator::runtime::Runtime;
use metadata::MetadataImage;
use types::{Mutex, PartitionIndex};
use waits::UnreadLog;

use super::list::{PassingTime, ShardedTopic};
use super::{Coordinator, Slot, SlotState, ViewError};
use crate::partition::Partition;

impl<S> ShardedTopic for Coordinator<S>
where
    S: Shard + Send + 'static,
    S::Request: Send,
    S::Reply: Send,
{
    fn name(&self) -> &'static str {
        self.topic
    }

    fn partition_of(&self, image: &MetadataImage, key: &str) -> PartitionIndex {
        Self::partition_of(self, image, key)
    }

    fn unread_log(&self, partition: PartitionIndex) -> Option<UnreadLog> {
        match self.view(partition, |_, _| ()) {
            Err(ViewError::LogNotRead(log)) => Some(log),
            _ => None,
        }
    }

    /// A shard is loaded when this broker becomes leader, and dropped when another broker does. It remains if only the epoch
    /// increases: nobody else has written to the log.
    fn follow(self: Arc<Self>, partition: &Arc<Partition>) {
        let Some(leader_epoch) = partition.led_epoch() else { return self.forget(partition) };
        let slot = self.slot_of(partition);
        let mut state = slot.lock();
        state.runtime.lead(leader_epoch);
        // One replica less in sync may be what replies waited for.
        tell_committed(&mut state.runtime, partition);
        self.perform(&slot, &mut state, None);
    }

    fn forget(self: Arc<Self>, partition: &Partition) {
        let index = partition.id().partition;
        let removed = {
            let mut slots = self.slots.write();
            match slots.get(&index) {
                Some(slot) if slot.partition.id() == partition.id() => slots.remove(&index),
                _ => None,
            }
        };
        if let Some(slot) = removed {
            self.unload(&slot);
        }
    }

    fn high_watermark_moved(self: Arc<Self>, partition: &Partition) {
        let Some(slot) = self.slot(partition.id().partition) else { return };
        // The mutex is locked during writes to the shard's log, and a follower's fetch, which may have called this, must not wait
        // for a disk.
        match slot.state.try_lock() {
            None => {
                let slot = slot.clone();
                self.blocking.spawn(move || self.committed(&slot, &mut slot.lock()));
            }
            Some(mut state) => self.committed(&slot, &mut state),
        }
    }

    fn unload_all(self: Arc<Self>) {
        let all = std::mem::take(&mut *self.slots.write());
        for slot in all.values() {
            self.unload(slot);
        }
    }

    fn time(self: Arc<Self>) -> PassingTime {
        Box::pin(self.run())
    }
}

impl<S> Coordinator<S>
where
    S: Shard + Send + 'static,
    S::Request: Send,
    S::Reply: Send,
{
    fn committed(self: &Arc<Self>, slot: &Arc<Slot<S>>, state: &mut SlotState<S>) {
        tell_committed(&mut state.runtime, &slot.partition);
        self.perform(slot, state, None);
    }

    fn unload(self: &Arc<Self>, slot: &Arc<Slot<S>>) {
        let mut state = slot.lock();
        state.deferred.clear();
        state.runtime.unload();
        self.perform(slot, &mut state, None);
    }

    /// The slot of this partition's shard. If a topic is deleted and created again with the same name, it gets new slots.
    fn slot_of(self: &Arc<Self>, partition: &Arc<Partition>) -> Arc<Slot<S>> {
        let index = partition.id().partition;
        if let Some(slot) = self.slot(index) {
            if slot.partition.id() == partition.id() {
                return slot;
            }
            self.unload(&slot);
        }
        let slot = Arc::new(Slot {
            partition: partition.clone(),
            deadline_ms: AtomicI64::new(i64::MAX),
            state: Mutex::new(SlotState {
                runtime: Runtime::new(self.settings.write_timeout_ms),
                waiting: hashbrown::HashMap::default(),
                deferred: Vec::new(),
                guard: None,
                is_flushing: false,
            }),
        });
        self.slots.write().insert(index, slot.clone());
        slot
    }
}

/// Tells a shard what is committed, while this broker leads its partition in the same epoch. Afterwards, the log may have records of the
/// next leader in the place of those that replies wait for.
pub(super) fn tell_committed<S: Shard>(runtime: &mut Runtime<S>, partition: &Partition) {
    let high_watermark = partition.log().high_watermark();
    if partition.led_epoch() == Some(runtime.leader_epoch()) {
        runtime.committed(high_watermark);
    }
}
