//! What the store has of the held logs.

use std::collections::BTreeMap;
use std::sync::Arc;

use backup::{Reversal, partition_in};
use protocol::private_messages::catalog::{Catalog, CatalogPartition};
use protocol::private_messages::tail_index::TailPiece;
use remote_storage::{ListedParcel, ParcelKind, ParcelPart};
use tokio::time::Instant;
use types::{Mutex, TopicIdPartition, Uuid};

use super::Resumption;
use crate::partition::Partition;
use crate::tiered_storage::parcels::{self, PackName, partition_of};
use crate::tiered_storage::requests::{READS_AT_ONCE, retried, unless_lost};
use crate::tiered_storage::{Failed, TierContext};

/// A pack that was begun this long before a catalog may be unknown to it.
const PACK_MS_MAX: i64 = 120_000;

/// Each with the place of its batches.
pub(super) type Pieces = Vec<(TailPiece, ParcelPart)>;
type ByPartition = BTreeMap<TopicIdPartition, Pieces>;

/// Reads each object when a log first needs it.
pub(super) struct Saved<'a> {
    tier: &'a TierContext,
    resumption: &'a Resumption,
    source: Uuid,
    /// When the store has last answered.
    pub(super) answered_at: Arc<Mutex<Instant>>,
    catalog: Option<Catalog>,
    tails: Option<ByPartition>,
    /// Those of one topic, from a time on.
    packs: Option<((Uuid, i64), ByPartition)>,
}

impl<'a> Saved<'a> {
    pub(super) fn new(resumption: &'a Resumption) -> Self {
        let tier = &*resumption.tier;
        let (source, answered_at) =
            (tier.source_id().unwrap_or_default(), Arc::new(Mutex::new(Instant::now())));
        Self { tier, resumption, source, answered_at, catalog: None, tails: None, packs: None }
    }

    /// What the newest catalog says about a partition.
    pub(super) async fn known(&mut self, partition: &Partition) -> Result<CatalogPartition, Failed> {
        let catalog = match self.catalog.take() {
            Some(catalog) => catalog,
            None => self.resumption.catalogs.newest_catalog(self.source).await?,
        };
        let (id, topic) = (partition.id(), &partition.name().topic);
        let known = partition_in(self.catalog.insert(catalog), topic, id.topic_id, id.partition.0);
        let mut known = known.cloned().unwrap_or_default();
        if let Some(reversal) = self.reversal(id) {
            reversal.limit(&mut known);
        }
        Ok(known)
    }

    fn reversal(&self, id: TopicIdPartition) -> Option<Reversal> {
        Reversal::of(&self.tier.partitions.metadata().image(), id)
    }

    pub(super) async fn tails(&mut self, partition: &Partition) -> Result<Pieces, Failed> {
        if self.tails.is_none() {
            self.tails = Some(
                self.read(self.tier.segments.list_parcels(ParcelKind::Tail, Some(self.source)).await?)
                    .await?,
            );
        }
        Ok(self.tails.as_mut().and_then(|it| it.remove(&partition.id())).unwrap_or_default())
    }

    /// Packs are many, so without a sign of a loss, only those are read that the catalog may not know.
    pub(super) async fn packs(&mut self, partition: &Partition) -> Result<Pieces, Failed> {
        let catalog = self.catalog.as_ref().filter(|_| !self.resumption.has_loss(partition));
        let (id, since_ms) = (partition.id(), catalog.map_or(i64::MIN, |it| it.written_ms - PACK_MS_MAX));
        if self.packs.as_ref().is_none_or(|((of, from_ms), _)| *of != id.topic_id || *from_ms > since_ms) {
            let mut listed = self.tier.list_packs(self.source, &partition.name().topic, id.topic_id).await?;
            listed.retain(|it| {
                PackName::of(it).is_some_and(|name| name.saved_ms.max(it.modified_ms) >= since_ms)
            });
            self.packs = Some(((id.topic_id, since_ms), self.read(listed).await?));
        }
        Ok(self.packs.as_ref().and_then(|(_, it)| it.get(&id)).cloned().unwrap_or_default())
    }

    #[io::boxed]
    async fn read(&self, parcels: Vec<ListedParcel>) -> Result<ByPartition, Failed> {
        let (mut found, note_answer) = (ByPartition::new(), || *self.answered_at.lock() = Instant::now());
        note_answer();
        for some in parcels.chunks(4 * READS_AT_ONCE) {
            let reads: Vec<_> =
                some.iter().map(|it| retried(move || parcels::open(&self.tier.segments, it))).collect();
            for opened in futures_util::future::join_all(reads).await {
                for (piece, part) in unless_lost(opened)?.into_iter().flat_map(|it| it.pieces) {
                    let id = partition_of(&piece);
                    if self.tier.partitions.get(&id).is_some_and(|it| it.is_held())
                        && !self.reversal(id).is_some_and(|it| it.has_removed(&piece))
                    {
                        found.entry(id).or_default().push((piece, part));
                    }
                }
            }
            note_answer();
        }
        Ok(found)
    }
}
