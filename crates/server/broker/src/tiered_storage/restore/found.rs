//! What a store has: catalogs, tails and segments.

use std::collections::BTreeMap;
use std::sync::Arc;

use backup::{Source, choose_source};
use protocol::private_messages::tail_index::{TailIndex, TailPiece};
use remote_storage::{Cause, ListedParcel, ParcelKind, ParcelPart, SharedObjects, StoredSegment};
use types::Uuid;

use super::{Failed, READS_AT_ONCE, Restore, all, is_lost, retried};
use crate::tiered_storage::backups::markers;

/// The objects of a topic.
#[derive(Debug, Default)]
pub(super) struct FoundTopic {
    pub(super) name: String,
    /// When the newest was written, by the clock of the store.
    pub(super) modified_ms: i64,
    pub(super) partitions: BTreeMap<i32, FoundPartition>,
}

#[derive(Debug, Default)]
pub(super) struct FoundPartition {
    pub(super) segments: Vec<StoredSegment>,
    pub(super) pieces: Vec<FoundPiece>,
}

/// The batches of one partition in a tail.
#[derive(Debug)]
pub(super) struct FoundPiece {
    pub(super) piece: TailPiece,
    pub(super) part: ParcelPart,
    /// The cluster that has written it, and the objects that its pointers name.
    pub(super) source: Uuid,
    pub(super) objects: Arc<SharedObjects>,
}

/// By topic id.
pub(super) type Found = BTreeMap<Uuid, FoundTopic>;

impl Restore<'_> {
    /// The cluster that is restored; `None` if no catalog fits.
    #[io::boxed]
    pub(super) async fn find_source(&self) -> Result<Option<Source>, Failed> {
        let named = Some(self.request.source_id).filter(|id| !id.is_zero());
        let (listed, mut sources) =
            (retried(|| self.store.list_parcels(ParcelKind::Catalog, named)).await?, Vec::new());
        let by_source: Vec<_> = listed.chunk_by(|a, b| a.id.source == b.id.source).collect();
        for catalogs in by_source {
            let adoption =
                retried(|| markers::read(self.store, markers::id(catalogs[0].id.source, markers::ADOPTION)))
                    .await?;
            let is_succeeded = adoption.is_some_and(|it| it.is_complete);
            match self.newest_catalog(catalogs).await {
                // Its key for encryption may be gone.
                Err(_) if is_succeeded && named.is_none() => {}
                source => sources.push(Source { is_succeeded, ..source? }),
            }
        }
        if let Some(id) = named.filter(|_| sources.is_empty()) {
            return Err(format!("the store has no catalog of the source {id}").into());
        }
        choose_source(sources, self.tier.source_id(), self.request.topic.as_deref()).map_err(|sources| {
            let choices = sources.iter().map(|Source { id, catalog, .. }| {
                let age_s = self.tier.ports.clock.now_ms().saturating_sub(catalog.written_ms) / 1000;
                format!(
                    "--source {id} (cluster {}, topics: {}, written {age_s} s ago)",
                    catalog.cluster_id,
                    catalog.topics.len()
                )
            });
            format!(
                "the store has the catalogs of several clusters; choose {}",
                choices.take(20).collect::<Vec<_>>().join(" or ")
            )
            .into()
        })
    }

    async fn newest_catalog(&self, catalogs: &[ListedParcel]) -> Result<Source, Failed> {
        for ListedParcel { id, modified_ms, .. } in catalogs.iter().rev() {
            match retried(|| self.store.open_parcel(id, None)).await {
                Err(error) if is_lost(&error) => {
                    self.note(format!("an older catalog is used, because {error}"))
                }
                opened => {
                    return Ok(Source {
                        id: id.source,
                        catalog: backup::decode(opened?.0)?,
                        modified_ms: *modified_ms,
                        is_succeeded: false,
                    });
                }
            }
        }
        Err(format!(
            "all catalogs in {}{}/ are damaged; move them away to restore the records alone",
            ParcelKind::Catalog,
            catalogs[0].id.source
        )
        .into())
    }

    /// The objects of the requested topic, or of all. Tails are read first: a source that runs deletes a tail only after its copy.
    #[io::boxed]
    pub(super) async fn find_objects(&self) -> Result<Found, Failed> {
        let (mut found, mut shared) = (Found::new(), BTreeMap::new());
        let named_id = self.request.topic.as_ref().and_then(|topic| topic.parse::<Uuid>().ok());
        let is_wanted = |name: &str, id: Uuid| {
            self.request.topic.as_ref().is_none_or(|topic| topic == name || named_id == Some(id))
                && !config::INTERNAL_TOPICS.contains(&name)
        };
        let listed = retried(|| self.store.list_parcels(ParcelKind::Tail, None)).await?;
        for tails in listed.chunks(READS_AT_ONCE) {
            let opened = all(tails.iter().map(|tail| self.open_tail(tail)).collect(), READS_AT_ONCE).await?;
            for (tail, (index, mut part)) in
                tails.iter().zip(opened).filter_map(|(tail, opened)| Some((tail, opened?)))
            {
                let source = tail.id.source;
                let objects = shared
                    .entry(source)
                    .or_insert_with(|| Arc::new(self.store.shared_objects(&index.cluster_id, source)));
                for mut piece in index.pieces {
                    part = part.next(piece.length.unsigned_abs());
                    let name = std::mem::take(&mut piece.topic);
                    if is_wanted(&name, piece.topic_id) {
                        let partition = found.entry(piece.topic_id).or_default().partition(
                            &name,
                            piece.partition,
                            tail.modified_ms,
                        );
                        partition.pieces.push(FoundPiece {
                            piece,
                            part: part.clone(),
                            source,
                            objects: objects.clone(),
                        });
                    }
                }
            }
        }
        let beginning = self
            .request
            .topic
            .as_ref()
            .filter(|_| named_id.is_none())
            .map_or_else(String::new, |topic| format!("{topic}-"));
        for segment in retried(|| self.store.stored_segments(&beginning)).await? {
            let id = segment.id.partition;
            if is_wanted(&segment.id.topic, id.topic_id) {
                found
                    .entry(id.topic_id)
                    .or_default()
                    .partition(&segment.id.topic, id.partition.0, segment.modified_ms)
                    .segments
                    .push(segment);
            }
        }
        Ok(found)
    }

    #[io::boxed]
    async fn open_tail(&self, tail: &ListedParcel) -> Result<Option<(TailIndex, ParcelPart)>, Failed> {
        let is_foreign = !self.request.source_id.is_zero() && self.request.source_id != tail.id.source;
        match retried(|| self.store.open_parcel(&tail.id, Some(tail.bytes))).await {
            Ok((index, part)) => Ok(Some((backup::decode(index)?, part))),
            Err(error) if error.cause == Cause::NotFound => Ok(None),
            // A repeated restore could not read it either.
            Err(error) if is_foreign && matches!(error.cause, Cause::Damaged | Cause::Denied) => {
                self.note(format!("a tail of another source is skipped: {error}"));
                Ok(None)
            }
            Err(error) if error.cause == Cause::Damaged => self.accept_loss(error.to_string()).map(|()| None),
            Err(error) => Err(error.into()),
        }
    }
}

impl FoundTopic {
    fn partition(&mut self, name: &str, index: i32, modified_ms: i64) -> &mut FoundPartition {
        name.clone_into(&mut self.name);
        self.modified_ms = self.modified_ms.max(modified_ms);
        self.partitions.entry(index).or_default()
    }
}
