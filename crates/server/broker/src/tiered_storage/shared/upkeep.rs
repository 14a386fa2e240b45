//! Looks at the logs with pointers every second. A shared object can be deleted only when all its batches are in the tier, and a log by itself
//! rolls only at an append.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use config::StorageMode;
use diskless::{ScratchBudget, ScratchOwner};
use tokio::time::Instant;
use types::TopicIdPartition;

use super::SharedStorage;
use crate::partition::Partition;

const INTERVAL: Duration = Duration::from_secs(1);
const SEGMENT_AGE_MAX: Duration = Duration::from_secs(3600);

/// When a partition was last seen diskless, and when its scratch files were last seen in use.
type Seen = BTreeMap<TopicIdPartition, (Instant, Instant)>;

pub(super) async fn run(shared: &Arc<SharedStorage>) {
    let mut seen = Seen::new();
    loop {
        tokio::time::sleep(INTERVAL).await;
        let (keeper, now) = (shared.clone(), Instant::now());
        seen = shared.tier.ports.blocking.run(move || keeper.keep_up(&seen, now)).await;
        shared.held.lock().evict();
    }
}

impl SharedStorage {
    fn keep_up(&self, earlier: &Seen, now: Instant) -> Seen {
        let (mut seen, mut partitions, mut owners) = (Seen::new(), Vec::new(), Vec::new());
        for partition in self.tier.partitions.all() {
            let (log, mode) = (partition.log(), partition.log().config().storage_mode);
            if !mode.may_have_pointers() && log.pointers_start().is_none() {
                continue;
            }
            let (scratch, before) = (log.scratch_use(), earlier.get(&partition.id()));
            let diskless_at = before.filter(|_| mode != StorageMode::Diskless).map_or(now, |before| before.0);
            let used_at = before.filter(|_| !scratch.is_used).map_or(now, |before| before.1);
            seen.insert(partition.id(), (diskless_at, used_at));
            // The last segment with pointers ends at another offset on each replica, and the tier has to reach all of them. If the
            // switch waits for a replica, the segments become longer.
            let age_max =
                if mode == StorageMode::Diskless { SEGMENT_AGE_MAX } else { (now - diskless_at) / 2 };
            self.roll(&partition, age_max.min(SEGMENT_AGE_MAX));
            if scratch.files > 0 {
                let storage::ScratchUse { files, bytes, active_bytes, .. } = scratch;
                owners.push(ScratchOwner {
                    leads: partition.led_epoch().is_some(),
                    files,
                    bytes,
                    active_bytes,
                    idle: now - used_at,
                });
                partitions.push(partition);
            }
        }
        self.relieve(&partitions, &owners);
        self.forget_mended_fills();
        seen
    }

    /// Scratch files may take half of the space that the logs leave on the fullest disk.
    fn relieve(&self, partitions: &[Arc<Partition>], owners: &[ScratchOwner]) {
        let mut of_disks = BTreeMap::new();
        partitions
            .iter()
            .for_each(|it| _ = of_disks.insert(it.log().path().parent().map(ToOwned::to_owned), it.log()));
        let usable = of_disks
            .values()
            .filter_map(|log| log.space())
            .map(|space| space.usable)
            .min()
            .unwrap_or(u64::MAX);
        let bytes = usable.saturating_add(owners.iter().map(|owner| owner.bytes).sum()) / 2;
        let files = partitions.first().map_or(usize::MAX, |any| any.log().scratch_files_max());
        let relief = ScratchBudget { files, bytes }.relief(owners);
        self.is_tight.store(relief.is_tight, Ordering::Relaxed);
        relief.drops.into_iter().for_each(|index| partitions[index].log().drop_scratch());
        relief.rolls.into_iter().for_each(|index| self.roll(&partitions[index], Duration::ZERO));
        if relief.is_tight {
            self.tier.hurry();
        }
    }

    fn roll(&self, partition: &Partition, age_max: Duration) {
        match partition.log().roll_if_older(age_max.as_millis() as i64, self.tier.ports.clock.now_ms()) {
            Ok(true) => self.tier.hurry(),
            Ok(false) => {}
            // Appends report what is wrong with the disk.
            Err(error) => {
                tracing::debug!(partition = %partition.name(), %error, "no new segment can be begun")
            }
        }
    }

    /// A failed fill no longer matters if its batch is copied, deleted or truncated.
    fn forget_mended_fills(&self) {
        self.fills.lock().failed.retain(|id, _| self.tier.partitions.get(id).is_some());
        let failed = self.fills.lock().failed.clone();
        for (partition, (offsets, _)) in
            failed.into_iter().filter_map(|(id, failure)| Some((self.tier.partitions.get(&id)?, failure)))
        {
            if partition.log().unfilled(offsets.clone(), 1, 1).is_ok_and(|fills| fills.unfilled.is_empty()) {
                self.note_fill(&partition, offsets, None);
            }
        }
    }
}
