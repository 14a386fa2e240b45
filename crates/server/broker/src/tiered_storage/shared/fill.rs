//! Gets the batches of pointers. The sources of an object are tried in turn, until each batch has the checksum that its pointer names.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use futures_util::{StreamExt, TryStreamExt, stream};
use protocol::private_messages::read_object_request::{ObjectRange, ReadObjectRequest};
use record::ObjectId;
use remote_storage::{Cause, SharedObjects};
use storage::{LogError, OffsetQuery, ReadError};
use tokio::time::timeout;
use types::{NodeId, Offset};
use waits::TierWork;

use super::lost::{is_loss, named};
use super::{SharedStorage, Wanted};
use crate::partition::{Partition, TierError};
use crate::tiered_storage::context::report;

/// Nobody else is likely to read an older object, so only the wanted ranges are downloaded.
const FRESH_MS: i64 = 10_000;
const OBJECTS_AT_ONCE: u32 = 64;
/// Of those, for a copy or for a new leader.
pub(super) const OLD_OBJECTS_AT_ONCE: usize = 16;
const POINTERS_AT_ONCE: usize = 4096;
const HOLDER_TIMEOUT: Duration = Duration::from_secs(2);
/// A download gets a further second for each mebibyte.
const STORE_TIMEOUT: Duration = Duration::from_secs(10);

pub(super) fn by_object(wanted: Wanted) -> BTreeMap<ObjectId, Wanted> {
    let mut objects = BTreeMap::<_, Wanted>::new();
    wanted.into_iter().for_each(|one| objects.entry(one.1.pointer.object).or_default().push(one));
    objects
}

#[derive(Clone, Copy)]
enum ObjectSource {
    Store,
    Broker { node: NodeId, has_lost: bool },
}

impl SharedStorage {
    /// Fills the pointers that a search by time in the local log has to read. After a failure, the search ends with a retriable error.
    #[io::boxed]
    pub async fn fill_for_search(&self, partition: &Arc<Partition>, query: OffsetQuery) {
        let mut filled = None;
        while partition.log().pointers_start().is_some() {
            let log = partition.log().clone();
            let found = self.tier.ports.blocking.run(move || log.find_offset(query)).await;
            let Err(ReadError::Log(LogError::NotFilled(offset))) = found else { return };
            // The second batch is that of a producer which has been faster.
            if self.fill_offsets(partition, offset..offset.plus(1)).await.is_err()
                || filled.replace(offset).is_some()
            {
                return;
            }
        }
    }

    /// Fills all pointers with these offsets.
    #[io::boxed]
    pub(in crate::tiered_storage) async fn fill_offsets(
        &self,
        partition: &Arc<Partition>,
        mut offsets: Range<Offset>,
    ) -> Result<(), TierError> {
        while partition.log().pointers_start().is_some() {
            let (log, searched) = (partition.log().clone(), offsets.clone());
            let fills = self
                .tier
                .ports
                .blocking
                .run(move || log.unfilled(searched, POINTERS_AT_ONCE, u64::MAX))
                .await?;
            let Some(last) = fills.unfilled.last() else { break };
            offsets.start = last.offsets().end;
            let objects =
                by_object(fills.unfilled.into_iter().map(|unfilled| (partition.clone(), unfilled)).collect());
            stream::iter(objects)
                .map(Ok)
                .try_for_each_concurrent(OLD_OBJECTS_AT_ONCE, |(id, wanted)| self.fill(id, wanted))
                .await?;
        }
        Ok(())
    }

    /// Fills pointers into one object, wakes their readers, and notes the outcome at their partitions.
    #[io::boxed]
    pub(super) async fn fill(&self, id: ObjectId, mut wanted: Wanted) -> Result<(), TierError> {
        wanted.sort_unstable_by_key(|(_, unfilled)| unfilled.pointer.position);
        let partitions: BTreeSet<_> = wanted.iter().map(|(it, _)| it.id()).collect();
        let mut left = wanted.clone();
        let outcome = self.try_sources(id, &mut left).await;
        if outcome.as_ref().is_err_and(is_loss) {
            left = self.truly_lost(left).await?;
        }
        let mut first_error = Ok(());
        for (partition, unfilled) in &wanted {
            let is_left =
                left.binary_search_by_key(&unfilled.pointer.position, |(_, it)| it.pointer.position).is_ok();
            let error = outcome.as_ref().err().filter(|_| is_left).map(|error| named(error, unfilled));
            first_error = first_error.and(error.clone().map_or(Ok(()), Err));
            self.note_fill(partition, unfilled.offsets(), error);
        }
        partitions.iter().for_each(|id| self.tier.partitions.listeners().delayed_fetches().touch(id));
        first_error
    }

    /// Notes the first failed fill of a partition, until that batch is filled.
    pub(super) fn note_fill(&self, partition: &Partition, offsets: Range<Offset>, error: Option<TierError>) {
        let failed = &mut self.fills.lock().failed;
        let first = failed.get(&partition.id()).map(|(first, _)| first.start);
        match error.clone() {
            Some(error) if first.is_none_or(|first| offsets.start <= first) => {
                failed.insert(partition.id(), (offsets, error))
            }
            None if first.is_some_and(|first| offsets.contains(&first)) => failed.remove(&partition.id()),
            _ => return,
        };
        report(partition, TierWork::Fill, &error.map_or(Ok(()), Err));
    }

    /// Removes the filled pointers from `left`. The error is that of the store.
    async fn try_sources(&self, id: ObjectId, left: &mut Wanted) -> Result<(), TierError> {
        let bytes = spanned(left).count() as u64;
        let _permit = self.limits.acquire_permit(OBJECTS_AT_ONCE, bytes).await;
        let metadata = self.tier.partitions.metadata();
        let is_fresh = self.tier.ports.clock.now_ms() - i64::from(id.written_s) * 1000 < FRESH_MS;
        let holder = match self.held.lock().has(id) {
            true => Some(metadata.node_id()),
            false => is_fresh
                .then(|| diskless::holder(&metadata.image(), metadata.node_id(), id.writer, &id.to_bytes())),
        };
        if let Some(node) = holder
            && self.try_source(ObjectSource::Broker { node, has_lost: false }, id, left).await.is_ok()
        {
            return Ok(());
        }
        let outcome = match self.try_source(ObjectSource::Store, id, left).await {
            Err(error) if is_loss(&error) => self.try_source(ObjectSource::Store, id, left).await,
            outcome => outcome,
        };
        let Err(error @ (TierError::Store(_) | TierError::TimedOut)) = &outcome else { return outcome };
        self.try_source(ObjectSource::Broker { node: id.writer, has_lost: is_loss(error) }, id, left)
            .await
            .or(outcome)
    }

    #[io::boxed]
    async fn try_source(
        &self,
        source: ObjectSource,
        id: ObjectId,
        left: &mut Wanted,
    ) -> Result<(), TierError> {
        let objects = self.objects()?;
        let (ranges, all): (Vec<_>, _) =
            (left.iter().map(|(_, it)| SharedObjects::range_of(&it.pointer)).collect(), spanned(left));
        let wait = Duration::from_secs((all.end - all.start) >> 20)
            + if matches!(source, ObjectSource::Store) { STORE_TIMEOUT } else { HOLDER_TIMEOUT };
        let read = async {
            let stored = match source {
                ObjectSource::Broker { node, has_lost } => {
                    self.ask_holder(node, id, &ranges, has_lost).await?
                }
                ObjectSource::Store => {
                    let content = objects.get(id, Some(all.clone())).await?;
                    let at = |position: u64| content.len().min((position - all.start) as usize);
                    ranges.iter().map(|range| content.slice(at(range.start)..at(range.end))).collect()
                }
            };
            let mut batches = Vec::with_capacity(stored.len());
            for ((_, unfilled), stored) in left.iter().zip(stored) {
                let batch = match objects.unpack(&unfilled.pointer, stored).await {
                    // The other batches of the object may be intact.
                    Err(error) if error.cause == Cause::Damaged => None,
                    unpacked => Some(unpacked?),
                };
                batches.push((unfilled.clone(), batch));
            }
            Ok::<_, TierError>(batches)
        };
        let batches = timeout(wait, read).await.map_err(|_| TierError::TimedOut)??;
        let write = move || {
            batches
                .into_iter()
                .map(|(unfilled, batch)| batch.map_or(Ok(false), |batch| unfilled.fill(batch)))
                .collect::<Result<Vec<_>, _>>()
        };
        let mut is_filled = self.tier.ports.blocking.run(write).await?.into_iter();
        left.retain(|_| is_filled.next() != Some(true));
        left.is_empty()
            .then_some(())
            .ok_or_else(|| Cause::Damaged.because("the batch has another checksum").into())
    }

    async fn ask_holder(
        &self,
        node: NodeId,
        id: ObjectId,
        ranges: &[Range<u64>],
        is_lost: bool,
    ) -> Result<Vec<Bytes>, TierError> {
        let metadata = self.tier.partitions.metadata();
        if node == metadata.node_id() {
            return self.read_held(id, ranges, is_lost).await;
        }
        let asked = |range: &Range<u64>| ObjectRange {
            start: range.start as i64,
            end: range.end as i64,
            ..Default::default()
        };
        let request = ReadObjectRequest {
            object_id: id.to_bytes(),
            is_lost,
            ranges: ranges.iter().map(asked).collect(),
            ..Default::default()
        };
        let response = self
            .peers
            .call(&metadata.image(), node, &request)
            .await
            .map_err(|error| Cause::Away.because(error))?;
        crate::leaders::checked(response.error_code).map_err(|error| Cause::Other.because(error))?;
        let mut content = response.content;
        Ok(ranges
            .iter()
            .map(|range| content.split_to(content.len().min((range.end - range.start) as usize)))
            .collect())
    }
}

/// From the first byte of the batches to the last one. One request for all costs less than one for each.
fn spanned(wanted: &Wanted) -> Range<u64> {
    let ranges = wanted.iter().map(|(_, unfilled)| SharedObjects::range_of(&unfilled.pointer));
    ranges.reduce(|all, one| all.start.min(one.start)..all.end.max(one.end)).unwrap_or_default()
}
