//! The task that fills pointers. It groups the pointers of all partitions by their objects: partition by partition, a fill would cost a request
//! for each batch.

use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use futures_util::future::join3;
use futures_util::{StreamExt, stream};
use io::TaskSet;
use record::ObjectId;
use storage::Fills;
use tokio::time::sleep;
use types::{Offset, TopicIdPartition};

use super::fill::{OLD_OBJECTS_AT_ONCE, by_object};
use super::{SharedStorage, Wanted, upkeep};
use crate::partition::Partition;

/// How far a fill reads ahead of a consumer.
const AHEAD_POINTERS: usize = 1024;
const AHEAD_BYTES: u64 = 8 << 20;
/// The pointers of all partitions that a new leader plans at once, and the bytes of each partition.
const BACKLOG_POINTERS: usize = 1 << 16;
const BACKLOG_BYTES: u64 = 64 << 20;
/// After a failed fill, and between two searches for a backlog.
const PAUSE: Duration = Duration::from_secs(1);

/// Runs until the future is dropped.
///
/// # Panics
/// If a fill panics.
pub(crate) async fn run(shared: Arc<SharedStorage>) {
    join3(fill_requested(&shared), fill_backlog(&shared), upkeep::run(&shared)).await;
}

async fn fill_requested(shared: &Arc<SharedStorage>) {
    let mut fills = TaskSet::new();
    loop {
        tokio::select! {
            biased;
            Some(ended) = fills.join_next() => ended.expect("a fill does not panic"),
            () = shared.fill_requested.notified() => {
                let planner = shared.clone();
                for (id, wanted) in by_object(shared.tier.ports.blocking.run(move || planner.plan_requested()).await) {
                    let (shared, claimed) = (shared.clone(), shared.claim(wanted));
                    fills.spawn(async move { _ = shared.fill_claimed(id, claimed).await });
                }
            }
        }
    }
}

/// A leader fills all pointers that are not copied yet.
async fn fill_backlog(shared: &Arc<SharedStorage>) {
    loop {
        let planner = shared.clone();
        let (wanted, has_more) = shared.tier.ports.blocking.run(move || planner.plan_backlog()).await;
        let has_room = |_: &_| std::future::ready(!shared.is_tight.load(Ordering::Relaxed));
        let objects = stream::iter(by_object(wanted)).take_while(has_room);
        let fills = objects
            .map(|(id, wanted)| shared.fill_claimed(id, shared.claim(wanted)))
            .buffer_unordered(OLD_OBJECTS_AT_ONCE);
        let has_filled = fills.fold(false, |any, is_filled| std::future::ready(any || is_filled)).await;
        if !(has_more && has_filled) {
            sleep(PAUSE).await;
        }
    }
}

impl SharedStorage {
    fn plan_requested(&self) -> Wanted {
        let requested = std::mem::take(&mut self.fills.lock().requested);
        let (mut wanted, mut planned_until) = (Wanted::new(), None);
        for (id, offset) in requested {
            let Some(partition) = self.tier.partitions.get(&id) else { continue };
            let is_planned = Some((id, offset)) < planned_until;
            let (count_max, bytes_max) = if is_planned { (1, 1) } else { (AHEAD_POINTERS, AHEAD_BYTES) };
            let Some(fills) = self.unfilled(&partition, offset, count_max, bytes_max) else { continue };
            if fills.unfilled.first().is_none_or(|first| first.offsets().start > offset) {
                self.tier.partitions.listeners().delayed_fetches().touch(&id);
            }
            planned_until = planned_until.max(fills.unfilled.last().map(|last| (id, last.offsets().end)));
            wanted.extend(fills.unfilled.into_iter().map(|unfilled| (partition.clone(), unfilled)));
        }
        wanted
    }

    /// The unfilled pointers into the oldest objects, and whether there are more.
    fn plan_backlog(&self) -> (Wanted, bool) {
        let mut led =
            if self.is_tight.load(Ordering::Relaxed) { Vec::new() } else { self.tier.partitions.all() };
        led.retain(|partition| partition.led_epoch().is_some() && partition.log().pointers_start().is_some());
        let (mut wanted, mut horizons) = (Wanted::new(), Vec::new());
        for partition in &led {
            let fills = self
                .unfilled(partition, Offset(0), BACKLOG_POINTERS.div_ceil(led.len()), BACKLOG_BYTES)
                .unwrap_or_default();
            horizons
                .extend(fills.unfilled.iter().map(|it| it.pointer.object).max().filter(|_| fills.has_more));
            wanted.extend(fills.unfilled.into_iter().map(|unfilled| (partition.clone(), unfilled)));
        }
        // Newer objects have pointers that are not planned yet.
        let horizon = horizons.into_iter().min();
        wanted.retain(|(_, unfilled)| horizon.is_none_or(|horizon| unfilled.pointer.object <= horizon));
        (wanted, horizon.is_some())
    }

    fn unfilled(
        &self,
        partition: &Partition,
        from: Offset,
        count_max: usize,
        bytes_max: u64,
    ) -> Option<Fills> {
        let from = from.max(partition.log().offsets().local_start);
        let fills = partition.log().unfilled(from..Offset(i64::MAX), count_max, bytes_max);
        fills.map_err(|error| self.note_fill(partition, from..from.plus(1), Some(error.into()))).ok()
    }

    /// Those pointers that are still needed, and whose fill is not under way.
    fn claim(&self, mut wanted: Wanted) -> Wanted {
        let claimed = &mut self.fills.lock().claimed;
        wanted.retain(|(partition, unfilled)| {
            !unfilled.is_filled() && claimed.insert((partition.id(), unfilled.offsets().start))
        });
        wanted
    }

    /// Returns whether there were pointers, and all are filled.
    async fn fill_claimed(&self, id: ObjectId, claimed: Wanted) -> bool {
        let keys: Vec<(TopicIdPartition, Offset)> =
            claimed.iter().map(|(partition, it)| (partition.id(), it.offsets().start)).collect();
        let has_failed = !keys.is_empty() && self.fill(id, claimed).await.is_err();
        if has_failed {
            sleep(PAUSE).await;
        }
        keys.iter().for_each(|key| _ = self.fills.lock().claimed.remove(key));
        if has_failed {
            keys.iter().for_each(|(partition, _)| {
                self.tier.partitions.listeners().delayed_fetches().touch(partition)
            });
        }
        !keys.is_empty() && !has_failed
    }
}
