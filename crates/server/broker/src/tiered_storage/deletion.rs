//! Every deletion in the store. Each needs a [`Ground`] from the rule in the crate `backup`, and a recent look at the owner marker.

use std::collections::BTreeSet;
use std::sync::Arc;

use backup::{Candidate, Ground, Standing};
use remote_storage::{Cause, Meter, ParcelId, ParcelKind, SharedObjects, StoreError};
use tiering::{RemoteSegment, SegmentState};

use super::owner::FORGETFUL;
use super::tail_pointers::TailPointers;
use super::{Failed, Ownership, TierContext};
use crate::partition::TierError;

/// The owner marker is looked at again after so many objects.
const PARCELS_AT_ONCE: usize = 500;

/// Deletes objects in the store.
#[derive(Debug)]
pub struct Deletions {
    pub(super) tier: Arc<TierContext>,
    pub(super) ownership: Arc<Ownership>,
}

impl Deletions {
    /// Deletes the objects of those `segments` of one partition whose deletion the ledger records, and the open uploads of `unfinished`.
    #[io::boxed]
    pub(super) async fn delete_segments(
        &self,
        segments: &[Arc<RemoteSegment>],
        unfinished: &[Arc<RemoteSegment>],
        meter: &Meter,
    ) -> Result<(), TierError> {
        let ids: BTreeSet<_> = segments.iter().map(|it| it.id.id).collect();
        assert!(
            unfinished.iter().all(|it| ids.contains(&it.id.id)),
            "only the uploads of segments to delete are aborted"
        );
        let (mut doomed, mut last_ground) = (Vec::new(), None);
        let mut is_replaced = false;
        for segment in segments {
            let shard = self.tier.ledger.shard(segment.id.partition)?;
            let state = shard.state();
            let candidate =
                Candidate::Segment { id: segment.id.id, tier: state.ledger.tier(&segment.id.partition) };
            if let Some(ground) = candidate.ground() {
                let listed = state.ledger.tier(&segment.id.partition).entry(segment.id.id);
                assert!(
                    listed.is_none_or(|it| it.state == SegmentState::DeleteStarted),
                    "the ledger records a deletion before the segment's objects are deleted"
                );
                doomed.push(segment.clone());
                let mut later = state.ledger.tier(&segment.id.partition).finished_after(segment.start);
                is_replaced |= later.next().is_some_and(|it| it.segment.start < segment.end);
                last_ground = Some(ground);
            }
        }
        let Some(ground) = last_ground else { return Ok(()) };
        if is_replaced {
            // A snapshot whose ledger lacks the replacement must not pass for the owner. A store that is full takes no stamp.
            _ = self.ownership.stamp().await;
        }
        self.check_ground(ground).await?;
        for segment in unfinished {
            self.tier.segments.abort_uploads(segment, meter).await?;
        }
        Ok(self.tier.segments.delete(&doomed).await?)
    }

    /// Deletes the shared objects of the generations below `floor` that no tail needs. Returns whether any others are left.
    #[io::boxed]
    pub(crate) async fn delete_shared_objects(
        &self,
        objects: &SharedObjects,
        floor: i64,
        tails: &mut TailPointers,
    ) -> Result<bool, String> {
        let mut after = None;
        let mut has_others = false;
        let mut pointed_to = None;
        loop {
            let (listed, next) = objects.list(after).await.map_err(|error| error.to_string())?;
            if pointed_to.is_none() && listed.iter().any(|(generation, _)| *generation < floor) {
                pointed_to =
                    Some(tails.grounds_below(&self.tier, floor).await.map_err(|Failed(reason)| reason)?);
            }
            let mut doomed = Vec::new();
            let mut last_ground = None;
            for (generation, name) in listed {
                let pieces = pointed_to.as_ref().and_then(|it| it.get(&name)).map_or(&[][..], Vec::as_slice);
                match (Candidate::SharedObject { generation, floor, pieces }).ground() {
                    None => has_others = true,
                    ground => {
                        assert!(
                            generation < floor,
                            "a shared object that a replica may need is never deleted"
                        );
                        doomed.push(name);
                        last_ground = ground;
                    }
                }
            }
            if let Some(ground) = last_ground {
                self.check_ground(ground).await.map_err(|error| error.to_string())?;
                objects.delete(&doomed).await.map_err(|error| error.to_string())?;
            }
            after = next;
            if after.is_none() {
                return Ok(has_others);
            }
        }
    }

    /// Deletes catalogs, tails or packs.
    #[io::boxed]
    pub async fn delete_parcels(&self, ids: &[ParcelId], ground: Ground) -> Result<(), StoreError> {
        assert!(ids.iter().all(|it| it.kind != ParcelKind::Marker), "no ground deletes a marker");
        for some in ids.chunks(PARCELS_AT_ONCE) {
            self.check_ground(ground).await?;
            tracing::debug!(first = %some[0], objects = some.len(), ?ground, "objects are deleted");
            self.tier.segments.delete_parcels(some).await?;
        }
        Ok(())
    }

    /// Fails unless this cluster was the owner at its last look. An outage of the store does not delay the records of deletions.
    #[io::boxed]
    pub async fn check_may_record_deletions(&self) -> Result<(), StoreError> {
        let standing = match self.ownership.known() {
            Some(standing) => standing,
            None => self.ownership.check_owner().await?,
        };
        if standing == Standing::Owner { Ok(()) } else { Err(refusal(standing)) }
    }

    async fn check_ground(&self, ground: Ground) -> Result<(), StoreError> {
        let standing = self.ownership.check_owner().await?;
        if ground.holds_for(standing) { Ok(()) } else { Err(refusal(standing)) }
    }
}

fn refusal(standing: Standing) -> StoreError {
    standing.replacement().map_or_else(|| Cause::Denied.because(FORGETFUL), |it| Cause::Denied.because(it))
}
