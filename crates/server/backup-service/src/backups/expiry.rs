//! Deletes the packs that no restore within the backup's period needs, and merges those that are small or mostly expired.

use backup::{Candidate, Ground, chain_of, topic_in};
use broker::tiered_storage::parcels::{self, PackName, Piece};
use broker::tiered_storage::requests::{READS_AT_ONCE, all, unless_lost};
use broker::tiered_storage::{Failed, markers};
use protocol::private_messages::catalog::{Catalog, CatalogPartition, DeletedTopic};
use remote_storage::{ListedParcel, ParcelId, ParcelKind};
use tokio::time::{Instant, sleep};
use types::Uuid;

use super::packs::{PACK_BYTES, by_topic};
use super::{Backups, PAUSE};

/// A topic's packs below this size are merged, once it has [`SMALL_PACKS_MAX`] of them.
const SMALL_BYTES: u64 = 1 << 20;
const SMALL_PACKS_MAX: usize = 64;

/// What becomes of a pack.
enum Fate {
    Kept,
    Merged,
    Deleted(Ground),
}

impl Backups {
    #[io::boxed]
    pub(super) async fn expire_packs(&self) {
        // The first time comes sooner, for brokers that never run long.
        let (mut began, mut divisor) = (Instant::now(), 10);
        loop {
            sleep(PAUSE).await;
            let config = self.tier.config();
            let interval =
                config.sweep_interval.min(config.backup_retention / 4).max(config.archive_interval);
            if began.elapsed() >= interval / divisor {
                (began, divisor) = (Instant::now(), 1);
                let has_catalog = self.catalogs.newest_ms().is_some();
                let outcome = match self.tier.source_id() {
                    Some(source)
                        if has_catalog && self.tier.is_keeper(&self.tier.partitions.metadata().image()) =>
                    {
                        self.expire_all(source).await
                    }
                    _ => Ok(()),
                };
                self.tier.problems.note("expired records cannot be deleted from the backup", outcome);
            }
        }
    }

    async fn expire_all(&self, source: Uuid) -> Result<(), Failed> {
        let catalogs = self.catalogs.list_catalogs(source).await?;
        let mut horizon =
            self.catalogs.last_intact(&catalogs[..self.catalogs_before_period(&catalogs)]).await?;
        let listed = self.tier.segments.list_parcels(ParcelKind::Pack, Some(source)).await?;
        let (topics, mut outcome) = (by_topic(&listed), Ok(()));
        // After the listing, so that the metadata know the topics of all packs.
        let (image, newest) = (self.tier.current_image().await?, self.catalogs.last_intact(&catalogs).await?);
        backup::revoke_deletions(&mut horizon, &newest, &image);
        let is_unknown = |it: &PackName<'_>| {
            image.topics.by_id(it.topic_id).is_none()
                && topic_in(&newest, it.topic, it.topic_id).is_none()
                && newest.deleted.iter().all(|deleted| deleted.topic_id != it.topic_id)
        };
        let deleted = |it: PackName<'_>| DeletedTopic {
            name: it.topic.to_owned(),
            topic_id: it.topic_id,
            last_catalog_ms: newest.written_ms,
            ..Default::default()
        };
        let unknown = topics
            .iter()
            .filter_map(|packs| PackName::of(&packs[0]))
            .filter(is_unknown)
            .map(deleted)
            .collect();
        self.state.lock().never_catalogued = unknown;
        for packs in topics {
            outcome = outcome.and(self.expire_topic(packs, &horizon).await);
        }
        outcome.and(self.expire_inherited(source, &horizon).await)
    }

    /// The packs of adopted sources go topic by topic, a period after this cluster has copied or deleted the topic.
    #[io::boxed]
    async fn expire_inherited(&self, own: Uuid, horizon: &Catalog) -> Result<(), Failed> {
        let mut last_catalogs = Vec::new();
        for source in markers::with_predecessors(&self.tier.segments, own).await?.split_off(1) {
            let catalogs = self.tier.segments.list_parcels(ParcelKind::Catalog, Some(source)).await?;
            // Its key for encryption may be gone.
            last_catalogs.push(self.catalogs.last_intact(&catalogs).await.unwrap_or_default());
            let listed = self.tier.segments.list_parcels(ParcelKind::Pack, Some(source)).await?;
            for packs in by_topic(&listed) {
                let Some(PackName { topic_id, .. }) = PackName::of(&packs[0]) else { continue };
                let ground = last_catalogs
                    .iter()
                    .find_map(|last| Candidate::InheritedPacks { topic_id, last, horizon }.ground());
                if let Some(ground) = ground {
                    self.delete_packs(packs, ground).await?;
                }
            }
        }
        Ok(())
    }

    async fn delete_packs(&self, packs: &[ListedParcel], ground: Ground) -> Result<(), Failed> {
        let _turns = self.exclude_jobs().await;
        Ok(self
            .deletions
            .delete_parcels(&packs.iter().map(|it| it.id.clone()).collect::<Vec<_>>(), ground)
            .await?)
    }

    #[io::boxed]
    async fn expire_topic(&self, packs: &[ListedParcel], horizon: &Catalog) -> Result<(), Failed> {
        let Some(PackName { topic, topic_id, .. }) = PackName::of(&packs[0]) else { return Ok(()) };
        if let Some(ground) = (Candidate::Packs { topic_id, horizon }).ground() {
            return self.delete_packs(packs, ground).await;
        }
        // The indexes of a topic that keeps everything are not read.
        let has_shrunk = |it: &CatalogPartition| {
            it.start_offset > 0 || chain_of(&it.chain).is_some_and(|it| it.replaces_from < it.id)
        };
        let may_expire =
            topic_in(horizon, topic, topic_id).is_some_and(|it| it.partitions.iter().any(has_shrunk));
        let merges_small = packs.iter().filter(|it| it.bytes < SMALL_BYTES).count() >= SMALL_PACKS_MAX;
        let (mut merged, mut merged_bytes) = (Vec::new(), 0);
        for some in packs.chunks(READS_AT_ONCE) {
            let fates = some.iter().map(|pack| self.fate(pack, may_expire.then_some(horizon))).collect();
            for (pack, fate) in some.iter().zip(all(fates, READS_AT_ONCE).await?) {
                match fate {
                    Fate::Deleted(ground) => self.delete_packs(std::slice::from_ref(pack), ground).await?,
                    Fate::Kept if !merges_small || pack.bytes >= SMALL_BYTES => {}
                    Fate::Kept | Fate::Merged => {
                        merged.push(&pack.id);
                        merged_bytes += pack.bytes;
                    }
                }
                if merged_bytes >= PACK_BYTES as u64 / 2 {
                    self.merge(&std::mem::take(&mut merged), horizon).await?;
                    merged_bytes = 0;
                }
            }
        }
        self.merge(&merged, horizon).await
    }

    #[io::boxed]
    async fn fate(&self, pack: &ListedParcel, horizon: Option<&Catalog>) -> Result<Fate, Failed> {
        let is_later_than_pack =
            |horizon: &&Catalog| PackName::of(pack).is_some_and(|it| it.saved_ms < horizon.written_ms);
        let Some(horizon) = horizon.filter(is_later_than_pack) else { return Ok(Fate::Kept) };
        let Some(opened) = unless_lost(parcels::open(&self.tier.segments, pack).await)? else {
            return Ok(Fate::Kept);
        };
        let (mut needed, mut expired, mut last_ground) = (0, 0, None);
        for (piece, _) in &opened.pieces {
            match (Candidate::PackPiece { piece, horizon }).ground() {
                None => needed += i64::from(piece.length),
                ground => (expired, last_ground) = (expired + i64::from(piece.length), ground),
            }
        }
        Ok(match last_ground {
            Some(ground) if needed == 0 => Fate::Deleted(ground),
            Some(_) if needed <= expired => Fate::Merged,
            _ => Fate::Kept,
        })
    }

    /// Replaces packs by one with their needed pieces. A damaged pack stays.
    #[io::boxed]
    async fn merge(&self, packs: &[&ParcelId], horizon: &Catalog) -> Result<(), Failed> {
        let _turns = self.exclude_jobs().await;
        let (mut needed, mut replaced) = (Vec::<Piece>::new(), Vec::new());
        for some in packs.chunks(READS_AT_ONCE) {
            let downloads: Vec<_> =
                some.iter().map(|id| parcels::download(&self.tier.segments, id)).collect();
            for (id, downloaded) in some.iter().zip(futures_util::future::join_all(downloads).await) {
                let Some(pieces) = unless_lost(downloaded)? else { continue };
                needed.extend(
                    pieces
                        .into_iter()
                        .filter(|(piece, _)| Candidate::PackPiece { piece, horizon }.ground().is_none()),
                );
                replaced.push(ParcelId::clone(id));
            }
        }
        if needed.is_empty() {
            return Ok(());
        }
        // A cluster that may not delete would write the same pack again and again.
        self.deletions.check_may_record_deletions().await?;
        let id = self.pack_id(replaced[0].source, &needed);
        assert!(!replaced.contains(&id), "a merge never deletes the pack that it has written");
        self.put_pieces(id.clone(), needed.clone()).await?;
        let read = parcels::download(&self.tier.segments, &id).await?;
        let ground = Candidate::MergedPacks { written: &needed, read: &read }
            .ground()
            .ok_or_else(|| id.damaged("it has other records"))?;
        Ok(self.deletions.delete_parcels(&replaced, ground).await?)
    }
}
