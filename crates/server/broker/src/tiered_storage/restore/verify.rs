//! Looks at this cluster's own backup. A *check* is a dry run of its restore. `milena backup --verify` also reads every object, and looks
//! for each record that a catalog of the period has called saved.

use std::collections::BTreeMap;
use std::ops::Range;
use std::sync::Arc;

use backup::{Source, chain_of, partition_in};
use metadata::MetadataImage;
use protocol::private_messages::catalog::Catalog;
use protocol::private_messages::tail_index::TailPiece;
use record::Batches;
use remote_storage::{Cause, ListedParcel, ParcelKind, StoreError, StoredSegment};
use storage::OffsetQuery;
use types::{ColdSort, PartitionIndex, TopicIdPartition};

use super::found::Found;
use super::{AT_ONCE, Action, Failed, READS_AT_ONCE, Restore, all, retried};
use crate::tiered_storage::backups::pieces::{self, Piece, partition_of};

/// What the archive has of a partition, and what it should have.
#[derive(Default)]
struct Coverage {
    topic: String,
    stored: Vec<Range<i64>>,
    promised: Vec<Range<i64>>,
}

type Coverages = BTreeMap<TopicIdPartition, Coverage>;

impl Restore<'_> {
    #[io::boxed]
    pub(super) async fn check_own(&self) -> Result<(), Failed> {
        if !self.request.is_dry_run || self.request.topic.is_some() || self.until_ms().is_some() {
            return Err("a check is a dry run of the whole backup".into());
        }
        self.tell("listing the store");
        let source = if self.named_source().is_some() { self.find_source().await? } else { None };
        let source = source.ok_or("the store has no catalog of this cluster; milena backup writes one")?;
        self.describe_source(Some(&source))?;
        let (mut found, empty) = (self.find_objects(Some(&source)).await?, MetadataImage::default());
        found.retain(|id, it| backup::topic_in(&source.catalog, &it.name, *id).is_some());
        let segments = stored_segments(&found);
        let selected = self.select(&empty, Some(&source), found).await?;
        let plans = selected.into_iter().map(|(topic, found)| self.plan(&empty, topic, found)).collect();
        let topics: Vec<_> = all(plans, AT_ONCE).await?.into_iter().flatten().collect();
        self.fill(&topics, Some(source.catalog.clone())).await?;
        drop(topics);
        self.check_bounds(&source.catalog).await;
        if self.action == Action::Verify {
            self.verify(&source, &segments).await?;
        }
        // The other notes apply only to a real restore.
        let report = &mut *self.report.lock();
        report.notes.clone_from(&report.losses);
        let problem = if self.action == Action::Verify {
            "the last verification has found damage"
        } else {
            "the last backup has found damage"
        };
        self.tier.backups.note(problem, report.losses.first().map_or(Ok(()), |loss| Err(loss.into())));
        Ok(())
    }

    /// Finds the first segments that are missing. Only the partition's leader can tell that from retention.
    async fn check_bounds(&self, catalog: &Catalog) {
        let (image, reported) = (self.image(), self.report.lock().partitions.clone());
        for it in reported {
            let topic_id = image.topics.id_of(&it.topic).unwrap_or_default();
            let Some(known) = partition_in(catalog, &it.topic, topic_id, it.partition) else { continue };
            let first = if it.start_offset < it.end_offset { it.start_offset } else { known.saved_end };
            let name = format!("{}-{}:", it.topic, it.partition);
            if first > it.source_start
                && !self.report.lock().losses.iter().any(|loss| loss.starts_with(&name))
            {
                let id = TopicIdPartition { topic_id, partition: PartitionIndex(it.partition) };
                let start = self
                    .tier
                    .ledger
                    .leaders
                    .offset(id, OffsetQuery::Earliest)
                    .await
                    .map_or(it.source_start, |it| it.0);
                if start < first {
                    self.note_loss(format!("{name} the store lacks the offsets {start} to {}", first - 1));
                }
            }
        }
    }

    /// The check has read the shared objects that a restore needs.
    async fn verify(&self, source: &Source, segments: &[StoredSegment]) -> Result<(), Failed> {
        // Catalogs first: the packs that they name exist by then.
        let catalogs = self.tier.list_catalogs(source.id).await?;
        let catalogs = &catalogs[self.tier.catalogs_before_period(&catalogs).saturating_sub(1)..];
        let mut parcels = retried(|| self.store.list_parcels(ParcelKind::Pack, Some(source.id))).await?;
        parcels.extend(retried(|| self.store.list_parcels(ParcelKind::Tail, Some(source.id))).await?);
        let (total, mut coverages) = (catalogs.len() + parcels.len() + segments.len(), Coverages::new());
        for some in segments.chunks(READS_AT_ONCE) {
            all(some.iter().map(|it| self.verify_segment(it, total)).collect(), AT_ONCE).await?;
        }
        for some in parcels.chunks(READS_AT_ONCE) {
            let read = all(some.iter().map(|it| self.verify_parcel(it, total)).collect(), AT_ONCE).await?;
            for piece in read.into_iter().flatten().filter(|it| it.chain_id > 0) {
                add(
                    &mut coverages.entry(partition_of(&piece)).or_default().stored,
                    piece.start_offset..piece.end_offset,
                );
            }
        }
        for listed in catalogs {
            let read = retried(|| self.store.open_parcel(&listed.id, None)).await;
            if let Some((content, _)) = self.counted(read, listed.bytes, total)? {
                add_promises(&mut coverages, &backup::decode(content)?);
            }
        }
        for (id, Coverage { topic, mut stored, promised }) in coverages {
            stored.cold_sort_by_key(|it| it.start);
            for gap in promised.into_iter().flat_map(|it| backup::uncovered(it, &stored)).take(10) {
                self.note_loss(format!(
                    "{topic}-{}: the store lacks the offsets {} to {}",
                    id.partition,
                    gap.start,
                    gap.end - 1
                ));
            }
        }
        Ok(())
    }

    #[io::boxed]
    async fn verify_segment(&self, stored: &StoredSegment, total: usize) -> Result<(), Failed> {
        let Some(segment): Option<Arc<_>> = self.describe(stored).await? else { return Ok(()) };
        self.counted(retried(|| self.store.verify(&segment)).await, segment.bytes, total).map(drop)
    }

    /// The index of an intact tail or pack.
    #[io::boxed]
    async fn verify_parcel(&self, listed: &ListedParcel, total: usize) -> Result<Vec<TailPiece>, Failed> {
        let (read, id) = (retried(|| pieces::download(self.store, &listed.id)).await, listed.id.clone());
        let verify = move || {
            read?
                .into_iter()
                .map(|it| intact(it).ok_or_else(|| id.damaged("a batch is not intact")))
                .collect()
        };
        Ok(self.counted(self.tier.ports.blocking.run(verify).await, listed.bytes, total)?.unwrap_or_default())
    }

    /// Counts an object, and reports its damage. One that has gone since the listing was deleted by this cluster.
    fn counted<T>(&self, read: Result<T, StoreError>, bytes: u64, total: usize) -> Result<Option<T>, Failed> {
        {
            let report = &mut *self.report.lock();
            (report.objects, report.bytes) = (report.objects + 1, report.bytes + bytes.cast_signed());
            report.progress =
                format!("verifying: {} of {total} objects, {} MB", report.objects, report.bytes / 1_000_000);
        }
        read.as_ref()
            .err()
            .filter(|it| it.cause == Cause::Damaged)
            .into_iter()
            .for_each(|it| self.note_loss(it.to_string()));
        Ok(super::unless_lost(read)?)
    }
}

fn stored_segments(found: &Found) -> Vec<StoredSegment> {
    found.values().flat_map(|it| it.partitions.values()).flat_map(|it| it.segments.clone()).collect()
}

/// A piece whose batches have right checksums, and ascend to its end.
fn intact((piece, batches): Piece) -> Option<TailPiece> {
    let end = Batches::new(batches).try_fold(piece.start_offset, |end, batch| {
        let batch = batch.ok().filter(|it| it.verify_crc().is_ok() && it.last_offset().0 >= end)?;
        Some(batch.last_offset().0 + 1)
    });
    (end == Some(piece.end_offset)).then_some(piece)
}

fn add_promises(coverages: &mut Coverages, catalog: &Catalog) {
    coverages
        .iter_mut()
        .filter(|(id, _)| id.topic_id == catalog.erased)
        .for_each(|(_, it)| it.promised.clear());
    for topic in &catalog.topics {
        for (index, known) in (0..).zip(&topic.partitions).filter(|(_, it)| it.end_offset >= 0) {
            if let Some(chain) = chain_of(&known.chain).filter(|it| it.end_offset > known.start_offset) {
                let coverage = coverages
                    .entry(TopicIdPartition { topic_id: topic.topic_id, partition: PartitionIndex(index) })
                    .or_default();
                coverage.topic.clone_from(&topic.name);
                add(&mut coverage.promised, known.start_offset..chain.end_offset);
            }
        }
    }
}

/// Extends the last range if it can, so that a whole chain is one range.
fn add(ranges: &mut Vec<Range<i64>>, next: Range<i64>) {
    match ranges.last_mut().filter(|last| (last.start..=last.end).contains(&next.start)) {
        Some(last) => last.end = last.end.max(next.end),
        None => ranges.push(next),
    }
}
