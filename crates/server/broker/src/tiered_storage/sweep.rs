//! The sweep: compares a partition's objects in the store with the ledger, and has lost segments repaired.
//!
//! *Invariant:* the sweep removes only objects of segments that the ledger lists as deleted. Objects that the ledger does not list are
//! reported but kept. If the ledger is damaged, such objects may hold the last copy of some records.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use tiering::{SegmentId, SegmentState};
use tokio::sync::watch;
use tokio::time::timeout;
use types::{LeaderEpoch, Mutex, TopicIdPartition, Uuid};

use super::TieredStorage;
use crate::partition::{Findings, Partition, TierError};

/// One log line names at most this many segments.
const NAMED_MAX: usize = 10;
/// How long a request waits for the sweeps that it has asked for.
const WANTED_WAIT: Duration = Duration::from_secs(5);

#[derive(Debug, Default)]
pub(super) struct Sweeps {
    /// The partitions that are swept out of turn, and whether that sweep has begun.
    wanted: watch::Sender<BTreeMap<TopicIdPartition, bool>>,
    /// The partitions whose lost segments are being copied again.
    repairing: Mutex<BTreeSet<TopicIdPartition>>,
}

impl Sweeps {
    pub(super) fn is_wanted(&self, id: TopicIdPartition) -> bool {
        self.wanted.borrow().contains_key(&id)
    }

    pub(super) fn is_repairing(&self, id: TopicIdPartition) -> bool {
        self.repairing.lock().contains(&id)
    }
}

impl TieredStorage {
    /// Has a partition swept and repaired in the next round, if this broker leads it.
    pub fn sweep_soon(&self, id: TopicIdPartition) {
        self.sweeps.wanted.send_modify(|wanted| _ = wanted.insert(id, false));
        self.tier.hurry();
    }

    /// Waits until the sweeps of [`Self::sweep_soon`] have ended, but only for a few seconds. They go on afterwards.
    #[io::boxed]
    pub async fn await_sweeps(&self) {
        let is_swept = |id: &TopicIdPartition| {
            self.tier.partitions.get(id).is_some_and(|it| it.led_epoch().is_some() && it.log().is_tiered())
        };
        self.sweeps.wanted.send_modify(|wanted| wanted.retain(|id, _| is_swept(id)));
        let mut wanted = self.sweeps.wanted.subscribe();
        _ = timeout(WANTED_WAIT, wanted.wait_for(BTreeMap::is_empty)).await;
    }

    pub(super) async fn sweep(
        &self,
        partition: &Arc<Partition>,
        epoch: LeaderEpoch,
    ) -> Result<(), TierError> {
        let id = partition.id();
        self.sweeps
            .wanted
            .send_modify(|wanted| _ = wanted.entry(id).and_modify(|has_begun| *has_begun = true));
        let outcome = self.compare_with_ledger(partition, epoch).await;
        self.sweeps.wanted.send_modify(|wanted| match wanted.get(&id) {
            Some(false) => self.tier.hurry(),
            _ => _ = wanted.remove(&id),
        });
        outcome
    }

    async fn compare_with_ledger(
        &self,
        partition: &Arc<Partition>,
        epoch: LeaderEpoch,
    ) -> Result<(), TierError> {
        let id = partition.id();
        let status = partition.tier();
        let config = self.config();
        let finished = {
            let shard = self.tier.ledger.shard(id)?;
            let state = shard.state();
            let entries =
                state.ledger.tier(&id).entries().filter(|entry| entry.state == SegmentState::CopyFinished);
            entries.map(|entry| entry.segment.id.id).collect::<BTreeSet<Uuid>>()
        };
        let any = SegmentId { topic: partition.name().topic.clone(), partition: id, id: Uuid::ZERO };
        self.removals.backoff.wait(id, config.backoff_max).await;
        let permit = self.removals.acquire_permit(config.removals_max, 0).await;
        let listed = self.tier.segments.list(&any, &status.meter).await.map_err(TierError::from);
        self.removals.backoff.note(id, listed.as_ref().err(), config.backoff, config.backoff_max);
        drop(permit);
        let mut listed = listed?;
        // The ledger must be read after the listing, or a segment that has just been copied would be reported as unknown. A segment is
        // added to the ledger before its objects are uploaded, so this read includes every segment that was copied before the listing.
        let shard = self.tier.ledger.current(id).await?;
        let (abandoned, mut found) = {
            let state = shard.state();
            let tier = state.ledger.tier(&id);
            let is_missing = |id: &Uuid| {
                tier.entry(*id).is_some_and(|entry| entry.state == SegmentState::CopyFinished)
                    && !listed.get(id).is_some_and(|listed| listed.is_complete)
            };
            let missing = finished.into_iter().filter(is_missing).collect();
            let abandoned: Vec<_> = tier.abandoned().cloned().collect();
            abandoned.iter().for_each(|segment| _ = listed.remove(&segment.id.id));
            let strays = listed.into_iter().filter(|(id, _)| tier.entry(*id).is_none());
            (abandoned, Findings { strays: strays.map(|(id, listed)| (id, listed.bytes)).collect(), missing })
        };
        if !found.missing.is_empty() {
            self.sweeps.repairing.lock().insert(id);
            self.repair_segments(partition, epoch, &shard, &mut found.missing).await;
            self.sweeps.repairing.lock().remove(&id);
        }
        let Findings { strays, missing } = status.note_sweep(found);
        if !strays.is_empty() || !missing.is_empty() {
            let unknown = named(strays.keys());
            let incomplete = named(missing.iter());
            tracing::warn!(code = "remote-storage", partition = %partition.name(), unknown, incomplete, "the segments in remote storage are not those of __remote_log_metadata");
        }
        // An abandoned segment is a segment that was deleted before its copy had finished. The copying broker may have gone on uploading
        // after the deletion, so the sweep deletes each abandoned segment again. It does so even if the store's listing shows no object of
        // the segment, because listings do not show unfinished uploads.
        self.delete_objects(&abandoned, &abandoned, &status.meter).await
    }
}

fn named<'a>(ids: impl Iterator<Item = &'a Uuid>) -> String {
    ids.take(NAMED_MAX).map(Uuid::to_string).collect::<Vec<_>>().join(" ")
}
