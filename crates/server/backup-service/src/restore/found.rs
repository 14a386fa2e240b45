//! What a store has: segments, tails and packs.

use std::collections::BTreeMap;
use std::sync::Arc;

use backup::{Reversal, Source, Stretch, chain_of, topic_in};
use broker::tiered_storage::parcels::{self, Opened, PackName};
use protocol::private_messages::catalog::CatalogTopic;
use protocol::private_messages::tail_index::TailPiece;
use remote_storage::{Cause, ListedParcel, ParcelKind, ParcelPart, SharedObjects, StoredSegment};
use types::Uuid;

use super::{Action, Failed, READS_AT_ONCE, Restore, all, retried};

/// The objects of a topic.
#[derive(Debug, Default)]
pub(super) struct FoundTopic {
    pub(super) name: String,
    /// When the newest segment or tail was written, or without any the newest pack, by the clock of the store.
    pub(super) modified_ms: i64,
    pub(super) partitions: BTreeMap<i32, FoundPartition>,
    /// Those whose pieces are not in `partitions` yet.
    pub(super) packs: Vec<ListedParcel>,
}

#[derive(Debug, Default)]
pub(super) struct FoundPartition {
    pub(super) segments: Vec<StoredSegment>,
    pub(super) pieces: Vec<FoundPiece>,
}

/// The batches of one partition in a tail, or in consecutive pieces of packs.
pub(super) type FoundPiece = Stretch<Writer, ParcelPart>;

/// The cluster that has written a piece, and the objects that its pointers name.
#[derive(Clone, Debug)]
pub(super) struct Writer {
    pub(super) source: Uuid,
    pub(super) objects: Arc<SharedObjects>,
}

/// By topic id.
pub(super) type Found = BTreeMap<Uuid, FoundTopic>;

impl Restore<'_> {
    /// The objects of the requested topic, or of all. Tails are read first: a source that runs deletes a tail only after its copy.
    #[io::boxed]
    pub(super) async fn find_objects(&self, source: Option<&Source>) -> Result<Found, Failed> {
        let (mut found, mut shared, named) = (Found::new(), BTreeMap::new(), self.request.topic.as_deref());
        let is_wanted =
            |name: &str, id| backup::is_wanted(named, name, id) && !config::INTERNAL_TOPICS.contains(&name);
        let only = self.named_source().filter(|_| self.action != Action::Restore);
        for tails in retried(|| self.store.list_parcels(ParcelKind::Tail, only)).await?.chunks(READS_AT_ONCE)
        {
            let opened = all(tails.iter().map(|tail| self.open_tail(tail)).collect(), READS_AT_ONCE).await?;
            for (tail, opened) in tails.iter().zip(opened).filter_map(|(tail, opened)| Some((tail, opened?)))
            {
                let source = tail.id.source;
                let objects = shared
                    .entry(source)
                    .or_insert_with(|| Arc::new(self.store.shared_objects(&opened.cluster_id, source)));
                for (mut piece, part) in opened.pieces {
                    let name = std::mem::take(&mut piece.topic);
                    if is_wanted(&name, piece.topic_id) {
                        let partition = found.entry(piece.topic_id).or_default().partition(
                            &name,
                            piece.partition,
                            tail.modified_ms,
                        );
                        let writer = Writer { source, objects: objects.clone() };
                        partition.pieces.push(Stretch::new(piece, writer, Some(part)));
                    }
                }
            }
        }
        let beginning = named
            .filter(|it| it.parse::<Uuid>().is_err())
            .map_or_else(String::new, |topic| format!("{topic}-"));
        for segment in retried(|| self.store.stored_segments(&beginning)).await? {
            let id = segment.id.partition;
            if is_wanted(&segment.id.topic, id.topic_id) {
                let topic = found.entry(id.topic_id).or_default();
                topic
                    .partition(&segment.id.topic, id.partition.0, segment.modified_ms)
                    .segments
                    .push(segment);
            }
        }
        // A check runs in a busy broker, so `read_packs` lists the packs topic by topic.
        if self.is_check() {
            return Ok(found);
        }
        for pack in retried(|| self.store.list_parcels(ParcelKind::Pack, only)).await? {
            let name = PackName::of(&pack).filter(|it| is_wanted(it.topic, it.topic_id));
            if let Some(name) =
                name.filter(|name| source.is_none_or(|it| it.id == pack.id.source || may_inherit(it, name)))
            {
                let topic = found.entry(name.topic_id).or_default();
                if topic.partitions.is_empty() {
                    (topic.name, topic.modified_ms) =
                        (name.topic.to_owned(), topic.modified_ms.max(pack.modified_ms));
                }
                topic.packs.push(pack);
            }
        }
        Ok(found)
    }

    /// Adds the pieces of a topic's packs to its partitions. The survey finds out what a damaged pack from before `catalog_ms` leaves out.
    ///
    /// A job that will read the batches keeps 32 bytes for each piece, and any other job none.
    #[io::boxed]
    pub(super) async fn read_packs(
        &self,
        known: &CatalogTopic,
        topic: &mut FoundTopic,
        catalog_ms: i64,
    ) -> Result<(), Failed> {
        let has_chain = known.partitions.iter().any(|it| !it.chain.is_empty());
        let packs = match self.named_source().filter(|_| self.is_check() && has_chain) {
            Some(own) => retried(|| Box::pin(self.tier.list_packs(own, &known.name, known.topic_id))).await?,
            None => std::mem::take(&mut topic.packs),
        };
        // Packs have no pointers.
        let objects = Arc::new(self.store.shared_objects("", Uuid::ZERO));
        let mut first_damage = None;
        for (number, some) in packs.chunks(4 * READS_AT_ONCE).enumerate() {
            self.tell(format!(
                "reading the packs of {}: {} of {}",
                known.name,
                number * 4 * READS_AT_ONCE,
                packs.len()
            ));
            let reads: Vec<_> =
                some.iter().map(|pack| retried(move || parcels::open(self.store, pack))).collect();
            for (pack, opened) in some.iter().zip(futures_util::future::join_all(reads).await) {
                let is_newer = PackName::of(pack).is_some_and(|it| it.saved_ms > catalog_ms)
                    && self.until_ms().is_none();
                match opened {
                    Err(error) if error.cause == Cause::NotFound => return Err(self.object_is_gone()),
                    Err(error) if error.cause == Cause::Damaged && is_newer => {
                        self.accept_loss(error.to_string())?
                    }
                    Err(error) if error.cause == Cause::Damaged => _ = first_damage.get_or_insert(error),
                    opened => {
                        for (piece, part) in opened?.pieces {
                            let piece = TailPiece { topic: String::new(), ..piece };
                            let Some(piece) = without_removed(known, piece) else { continue };
                            let writer = Writer { source: pack.id.source, objects: objects.clone() };
                            let pieces = &mut topic.partitions.entry(piece.partition).or_default().pieces;
                            pieces.push(Stretch::new(piece, writer, self.downloads_packs().then_some(part)));
                        }
                    }
                }
            }
            for (index, partition) in &mut topic.partitions {
                Stretch::join(&mut partition.pieces, &self.goal(known.partitions.get(*index as usize)));
            }
        }
        topic.partitions.values_mut().for_each(|it| Stretch::cut_at_forks(&mut it.pieces));
        first_damage.iter().for_each(|error| self.note(error.to_string()));
        Ok(())
    }

    /// Packs have the whole topic, which a dry run downloads only if the timestamps of batches decide where it ends.
    pub(super) fn downloads_packs(&self) -> bool {
        !self.request.is_dry_run || self.until_ms().is_some()
    }

    #[io::boxed]
    async fn open_tail(&self, tail: &ListedParcel) -> Result<Option<Opened>, Failed> {
        let is_foreign = self.named_source().is_some_and(|id| id != tail.id.source);
        match retried(|| parcels::open(self.store, tail)).await {
            Err(error) if error.cause == Cause::NotFound => Ok(None),
            // A repeated restore could not read it either.
            Err(error) if is_foreign && matches!(error.cause, Cause::Damaged | Cause::Denied) => {
                self.note(format!("a tail of another source is skipped: {error}"));
                Ok(None)
            }
            Err(error) if error.cause == Cause::Damaged => self.accept_loss(error.to_string()).map(|()| None),
            opened => Ok(Some(opened?)),
        }
    }
}

/// What a reversed link has left of a piece.
fn without_removed(known: &CatalogTopic, piece: TailPiece) -> Option<TailPiece> {
    match known.partitions.get(piece.partition as usize).and_then(Reversal::recorded) {
        Some(reversal) => reversal.remainder(piece),
        None => Some(piece),
    }
}

/// Whether a source has adopted the topic of another cluster's pack, and has not archived all of it itself yet.
fn may_inherit(source: &Source, pack: &PackName<'_>) -> bool {
    let mut partitions =
        topic_in(&source.catalog, pack.topic, pack.topic_id).into_iter().flat_map(|it| &it.partitions);
    partitions.any(|it| chain_of(&it.chain).is_none_or(|chain| chain.complete_ms < 0))
}

impl FoundTopic {
    pub(super) fn has_objects(&self) -> bool {
        !self.partitions.is_empty() || !self.packs.is_empty()
    }

    fn partition(&mut self, name: &str, index: i32, modified_ms: i64) -> &mut FoundPartition {
        name.clone_into(&mut self.name);
        self.modified_ms = self.modified_ms.max(modified_ms);
        self.partitions.entry(index).or_default()
    }
}
