//! Deletes the first records of a partition of `__remote_log_metadata`, after a restatement of the segments that they list.

use std::sync::Arc;
use std::time::Duration;

use tiering::Event;
use types::{TopicIdPartition, Uuid};

use super::TieredStorage;
use super::ledger_topic::{STAMPS_MAX, Shard};
use crate::partition::{Partition, TierError};

const SEGMENTS_PER_BATCH: usize = 200;
/// Far fewer than a shard remembers, so that they push out no stamp that is written meanwhile.
const RESTATED_STAMPS: usize = STAMPS_MAX / 4;
/// A batch is made again if another event has come first.
const ATTEMPTS: usize = 50;
const PAUSE: Duration = Duration::from_millis(20);

impl TieredStorage {
    /// Does nothing unless this broker leads the shard, and most of its records are outdated.
    pub(super) async fn trim_ledger(&self, shard: &Arc<Shard>) -> Result<(), TierError> {
        let Some((epoch, partition)) =
            self.tier.partitions.get(&shard.id).and_then(|it| Some((it.led_epoch()?, it)))
        else {
            return Ok(());
        };
        let (from, segments) = {
            let state = shard.state();
            let records = usize::try_from(state.next.0 - partition.log().log_start_offset().0).unwrap_or(0);
            (state.next, state.ledger.to_restate(records).filter(|_| !state.has_unknown()))
        };
        let Some(segments) = segments else { return Ok(()) };
        for some in segments.chunks(SEGMENTS_PER_BATCH) {
            self.restate(&partition, shard, some).await?;
        }
        let (partitions, now_ms) = (self.tier.partitions.clone(), self.tier.ports.clock.now_ms());
        let node = partitions.metadata().node_id();
        let stamps: Vec<_> = shard.state().stamps.iter().rev().take(RESTATED_STAMPS).rev().copied().collect();
        let mut events: Vec<_> = stamps.into_iter().map(|id| Event::stamp(id, node, now_ms)).collect();
        events.push(Event::complete_from(from, node, now_ms));
        self.tier.ledger.write(shard, events).await?;
        let delete = move || {
            partition.expire_below(epoch, from).map_err(|error| TierError::Disk(error.to_string()))?;
            // The next deletion frees this segment.
            partition.log().roll(now_ms)?;
            partitions
                .log_dirs()
                .checkpoint_deletions(&[partition.name().clone()])
                .map_err(|error| TierError::Disk(error.to_string()))
        };
        self.tier.ports.blocking.run(delete).await
    }

    async fn restate(
        &self,
        partition: &Arc<Partition>,
        shard: &Arc<Shard>,
        segments: &[(TopicIdPartition, Uuid)],
    ) -> Result<(), TierError> {
        for _ in 0..ATTEMPTS {
            self.tier.ledger.read_to_end(shard).await?;
            let (offset, events): (_, Vec<_>) = {
                let state = Some(shard.state()).filter(|state| !state.has_unknown());
                let state = state.ok_or_else(|| shard.failed("it is incomplete".to_owned()))?;
                (state.next, segments.iter().flat_map(|id| state.ledger.restatement(*id)).collect())
            };
            let Some(batch) = self.tier.ledger.batch(shard, &events)? else { return Ok(()) };
            if self
                .tier
                .ledger
                .leaders
                .append_at(partition, offset, batch)
                .await
                .map_err(|reason| shard.failed(reason))?
            {
                return Ok(());
            }
            tokio::time::sleep(PAUSE).await;
        }
        Err(shard.failed("other events keep coming first".to_owned()))
    }
}
