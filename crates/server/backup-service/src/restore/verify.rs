//! Looks at this cluster's own backup. A *check* is a dry run of its restore. `milena backup --verify` also reads every object, and looks
//! for each record that a catalog of the period has called saved.

use std::collections::BTreeSet;
use std::sync::Arc;

use backup::{Coverage, Source, partition_in};
use broker::tiered_storage::parcels::{self, Piece};
use metadata::MetadataImage;
use protocol::private_messages::catalog::Catalog;
use protocol::private_messages::tail_index::TailPiece;
use record::Batches;
use remote_storage::{Cause, ListedParcel, ParcelKind, StoreError, StoredSegment};
use storage::OffsetQuery;
use tiering::RemoteSegment;
use types::{Offset, PartitionIndex, TopicIdPartition};

use super::found::Found;
use super::plan::PlannedTopic;
use super::{AT_ONCE, Action, Failed, RANGES_MAX, READS_AT_ONCE, Restore, all, lack, retried};

impl Restore<'_> {
    #[io::boxed]
    pub(super) async fn check_own(&self) -> Result<(), Failed> {
        if !self.request.is_dry_run || self.request.topic.is_some() || self.until_ms().is_some() {
            return Err("a check is a dry run of the whole backup".into());
        }
        self.tell("listing the store");
        let source = if self.named_source().is_some() { self.find_source().await? } else { None };
        let source =
            source.ok_or("object storage has no catalog of this cluster; milena backup writes one")?;
        self.describe_source(Some(&source))?;
        let copied = self.segments_in_ledger(&source.catalog).await;
        let (mut found, empty) = (self.find_objects(Some(&source)).await?, MetadataImage::default());
        found.retain(|id, it| backup::topic_in(&source.catalog, &it.name, *id).is_some());
        let segments = stored_segments(&found);
        let selected = self.select(&empty, Some(&source), found).await?;
        let plans = selected.into_iter().map(|(topic, found)| self.plan(&empty, topic, found)).collect();
        let topics: Vec<_> = all(plans, AT_ONCE).await?.into_iter().flatten().collect();
        self.fill(&topics, Some(source.catalog.clone()), false).await?;
        self.check_bounds(&source.catalog, &topics).await;
        self.check_tiers(&source.catalog, &copied, &segments).await;
        drop(topics);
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
        self.tier.problems.note(problem, report.losses.first().map_or(Ok(()), |loss| Err(loss.into())));
        Ok(())
    }

    /// The finished segments of each archived partition. The survey takes these partitions from the archive, which hides a lost tier.
    async fn segments_in_ledger(&self, catalog: &Catalog) -> Vec<Arc<RemoteSegment>> {
        // A partition of the ledger that cannot be read is reported by the tier.
        _ = self.tier.ledger.all_current().await;
        let mut copied = Vec::new();
        for topic in &catalog.topics {
            for (index, known) in (0..).zip(&topic.partitions).filter(|(_, it)| !it.chain.is_empty()) {
                let id = TopicIdPartition { topic_id: topic.topic_id, partition: PartitionIndex(index) };
                let Ok(shard) = self.tier.ledger.shard(id) else { continue };
                copied.extend(
                    shard
                        .state()
                        .ledger
                        .tier(&id)
                        .finished_after(Offset(known.start_offset))
                        .map(|it| it.segment.clone()),
                );
            }
        }
        copied
    }

    /// Finds the segments that the ledger had `before` the listing and still has, and that are not `stored`.
    async fn check_tiers(&self, catalog: &Catalog, before: &[Arc<RemoteSegment>], stored: &[StoredSegment]) {
        let stored: BTreeSet<_> = stored.iter().map(|it| it.id.id).collect();
        let missed: &BTreeSet<_> =
            &before.iter().map(|it| it.id.id).filter(|id| !stored.contains(id)).collect();
        if missed.is_empty() {
            return;
        }
        for segments in
            self.segments_in_ledger(catalog).await.chunk_by(|a, b| a.id.partition == b.id.partition)
        {
            let offsets = |is_missed| {
                segments
                    .iter()
                    .filter(move |it| missed.contains(&it.id.id) == is_missed)
                    .map(|it| it.start.0..it.end.0)
            };
            let mut present: Vec<_> = offsets(false).collect();
            present.sort_by_key(|it| it.start);
            let name = format!("the tier of {}-{}", segments[0].id.topic, segments[0].id.partition.partition);
            offsets(true)
                .flat_map(|it| backup::uncovered(it, &present))
                .take(RANGES_MAX)
                .for_each(|gap| self.note_loss(lack(&name, gap)));
        }
    }

    /// Finds the first segments that are missing. Only the partition's leader can tell that from retention.
    async fn check_bounds(&self, catalog: &Catalog, topics: &[PlannedTopic]) {
        let (image, reported) = (self.image(), self.report.lock().partitions.clone());
        for it in reported {
            let topic_id = image.topics.id_of(&it.topic).unwrap_or_default();
            let Some(known) = partition_in(catalog, &it.topic, topic_id, it.partition) else { continue };
            let first = if it.start_offset < it.end_offset { it.start_offset } else { known.saved_end };
            let has_named_gaps = |topic: &PlannedTopic| {
                topic.name == it.topic && !topic.surveys[it.partition as usize].log.gaps.is_empty()
            };
            if first > it.source_start && !topics.iter().any(has_named_gaps) {
                let id = TopicIdPartition { topic_id, partition: PartitionIndex(it.partition) };
                let start = self
                    .tier
                    .ledger
                    .leaders
                    .offset(id, OffsetQuery::Earliest)
                    .await
                    .map_or(it.source_start, |it| it.0);
                if start < first {
                    self.note_loss(lack(&format!("{}-{}", it.topic, it.partition), start..first));
                }
            }
        }
    }

    /// The check has read the shared objects that a restore needs.
    async fn verify(&self, source: &Source, segments: &[StoredSegment]) -> Result<(), Failed> {
        // Catalogs first: the packs that they name exist by then.
        let catalogs = self.restores.catalogs.list_catalogs(source.id).await?;
        let catalogs = &catalogs[self.restores.backups.catalogs_before_period(&catalogs).saturating_sub(1)..];
        let mut parcels = retried(|| self.store.list_parcels(ParcelKind::Pack, Some(source.id))).await?;
        parcels.extend(retried(|| self.store.list_parcels(ParcelKind::Tail, Some(source.id))).await?);
        let total = catalogs.len() + parcels.len() + segments.len();
        let mut coverage = Coverage::default();
        for some in segments.chunks(READS_AT_ONCE) {
            all(some.iter().map(|it| self.verify_segment(it, total)).collect(), AT_ONCE).await?;
        }
        for some in parcels.chunks(READS_AT_ONCE) {
            let read = all(some.iter().map(|it| self.verify_parcel(it, total)).collect(), AT_ONCE).await?;
            read.iter().flatten().for_each(|piece| coverage.add_piece(piece));
        }
        for listed in catalogs {
            let read = retried(|| self.store.open_parcel(&listed.id, None)).await;
            if let Some((content, _)) = self.counted(read, listed.bytes, total)? {
                coverage.add_catalog(&backup::decode(content)?);
            }
        }
        for partition in coverage.partitions() {
            let name = &partition.name;
            partition.gaps().into_iter().take(RANGES_MAX).for_each(|gap| self.note_loss(lack(name, gap)));
            partition.damaged().into_iter().take(RANGES_MAX).for_each(|it| self.note_damage(name, it));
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
        let (read, id) = (retried(|| parcels::download(self.store, &listed.id)).await, listed.id.clone());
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
