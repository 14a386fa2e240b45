//! Shared objects that neither the store nor their writer has. Readers get an error at their offsets, until an operator gives the records up.

use config::StorageMode;
use metadata::ConfigResource;
use remote_storage::Cause;
use storage::Unfilled;
use types::Offset;

use super::{SharedStorage, Wanted};
use crate::partition::{Partition, TierError};
use crate::tiered_storage::inspection::update_tiered_end;

pub(super) fn is_loss(error: &TierError) -> bool {
    matches!(error, TierError::Store(error) if matches!(error.cause, Cause::NotFound | Cause::Damaged))
}

/// An error of the store, with the offsets that it concerns.
pub(super) fn named(error: &TierError, unfilled: &Unfilled) -> TierError {
    let (TierError::Store(of_store), offsets) = (error, unfilled.offsets()) else { return error.clone() };
    let (first, last, object) = (offsets.start, offsets.end.plus(-1), unfilled.pointer.object);
    let way_out = is_loss(error).then(|| {
        format!("; the topic setting {}={} gives them up", StorageMode::SKIP_LOST_KEY, object.generation)
    });
    let detail = format!(
        "offsets {first} to {last} in the shared object {object}: {}{}",
        of_store.detail,
        way_out.unwrap_or_default()
    );
    of_store.cause.because(detail).into()
}

impl SharedStorage {
    /// The error for a reader at `offset`, if the store has lost that batch. Readers wait through all other failures.
    pub(in crate::tiered_storage) fn lost_object(
        &self,
        partition: &Partition,
        offset: Offset,
    ) -> Option<TierError> {
        let (offsets, error) = self.fills.lock().failed.get(&partition.id())?.clone();
        (offsets.contains(&offset) && is_loss(&error)).then_some(error)
    }

    /// Of the pointers into a missing object, those whose batches are neither in the tier nor given up.
    pub(super) async fn truly_lost(&self, missing: Wanted) -> Result<Wanted, TierError> {
        let mut lost = Wanted::new();
        let by_partition: Vec<_> = missing.chunk_by(|one, next| one.0.id() == next.0.id()).collect();
        for of_partition in by_partition {
            let (partition, now_ms) = (of_partition[0].0.clone(), self.tier.ports.clock.now_ms());
            let (shard, updated) = (self.tier.ledger.current(partition.id()).await?, partition.clone());
            self.tier.ports.blocking.run(move || update_tiered_end(&updated, &shard, now_ms)).await;
            let image = self.tier.partitions.metadata().image();
            let consent = image
                .configs
                .of(&ConfigResource::topic(&*partition.name().topic))
                .get(StorageMode::SKIP_LOST_KEY);
            let (skipped_until, local_start) = (
                consent.and_then(|text| text.trim().parse::<i64>().ok()),
                partition.log().offsets().local_start,
            );
            for (_, unfilled) in of_partition {
                let (offsets, object, unfilled) =
                    (unfilled.offsets(), unfilled.pointer.object, unfilled.clone());
                if offsets.end > local_start && Some(object.generation) <= skipped_until {
                    let (partition, first, last) = (partition.name(), offsets.start, offsets.end.plus(-1));
                    tracing::warn!(code = "remote-storage", %partition, %first, %last, %object, "the records of a lost object are skipped");
                    self.tier.ports.blocking.run(move || unfilled.skip()).await?;
                } else if offsets.end > local_start {
                    lost.push((partition.clone(), unfilled));
                }
            }
        }
        Ok(lost)
    }
}
