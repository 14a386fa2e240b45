//! Reads the manifests of a partition, and finds its log among them and the pieces.

use std::ops::Range;
use std::sync::Arc;

use backup::{AtGap, History, Route, chain_of, choose_chain, newest_segment};
use bytes::Bytes;
use protocol::private_messages::catalog::CatalogPartition;
use protocol::private_messages::tail_index::TailPiece;
use remote_storage::{Cause, Index, Meter, StoreError, StoredSegment};
use storage::{ProducerEntry, copied, decode_producer_snapshot};
use tiering::RemoteSegment;
use types::Offset;

use super::found::FoundPiece;
use super::{Action, Failed, READS_AT_ONCE, Restore, all, retried};

/// The log of a partition in the store.
#[derive(Debug)]
pub(super) struct Survey {
    pub(super) history: History,
    /// The producers at the end of `history`.
    pub(super) producers: Vec<ProducerEntry>,
    /// The indexes of the pieces that continue `history`.
    pub(super) tail: Vec<usize>,
    /// The offset from which no batch of these pieces is restored.
    pub(super) end: Offset,
    /// Also those that `history` does not need.
    pub(super) all_segments: Vec<Arc<RemoteSegment>>,
    /// The offsets that the source is known to have had.
    pub(super) source_offsets: Range<i64>,
    /// The highest epoch of a leader that has left a trace.
    pub(super) leader_epoch: i32,
}

impl Restore<'_> {
    /// `known` is what the catalog says about the partition `name`.
    #[io::boxed]
    pub(super) async fn survey(
        &self,
        name: String,
        known: &CatalogPartition,
        stored: &[StoredSegment],
        pieces: &[FoundPiece],
    ) -> Result<Survey, Failed> {
        let mut segments = Vec::new();
        // Only very long partitions get more reads, because several partitions are surveyed at once.
        let at_once = (stored.len() / 1000).clamp(READS_AT_ONCE, 4 * READS_AT_ONCE);
        for some in stored.chunks(1024) {
            self.tell(format!("reading the manifests of {name}: {} of {}", segments.len(), stored.len()));
            let described = all(some.iter().map(|stored| self.describe(stored)).collect(), at_once).await?;
            segments.extend(described.into_iter().flatten());
        }
        let until_ms = self.until_ms().unwrap_or(i64::MAX);
        segments.retain(|it: &Arc<RemoteSegment>| it.started_ms <= until_ms || it.end.0 <= known.end_offset);
        let damaged = || format!("{name}: an index of its newest segment is damaged");
        let newest = newest_segment(&segments);
        let epochs = match newest {
            Some(newest) => copied::leader_epochs(&retried(|| self.index(newest, Index::Epochs)).await?)
                .ok_or_else(damaged)?,
            None => Default::default(),
        };
        let chain = choose_chain(&pieces.iter().map(|it| &it.piece).collect::<Vec<_>>(), known, until_ms);
        let limit = Some(known.cut_offset)
            .filter(|it| *it >= 0 && self.action == Action::Restore)
            .unwrap_or(i64::MAX);
        let indexed = || pieces.iter().map(|it| &it.piece).enumerate();
        let saved_by_then = indexed()
            .map(|(_, it)| it)
            .filter(|it| it.saved_ms <= until_ms && it.chain_id == chain.unwrap_or(0));
        let last = saved_by_then.max_by_key(|it| (it.epochs.last().map(|it| it.epoch), it.end_offset));
        let is_usable = |it: &TailPiece| {
            it.start_offset < limit
                && (it.saved_ms <= until_ms || last.is_none_or(|last| !backup::contradicts(it, last)))
        };
        let of_chain = |id| indexed().filter(move |(_, it)| Some(it.chain_id) == id && is_usable(it));
        // Those of the archive come first, so that an index means the same in both routes.
        let (indexes, pieces): (Vec<_>, Vec<_>) = of_chain(chain).chain(of_chain(Some(0))).unzip();
        let earlier: Vec<_> = pieces.iter().copied().filter(|it| it.saved_ms <= until_ms).collect();
        let tier_start = epochs
            .first_entry()
            .map(|(_, start)| start)
            .filter(|_| newest.is_some_and(|it| it.started_ms <= until_ms));
        let mut source_offsets = backup::source_offsets(known, &earlier, tier_start, newest.map(|it| it.end));
        source_offsets.end = source_offsets.end.min(limit).max(source_offsets.start);
        let leader_epoch = (segments.iter().flat_map(|it| it.cleaned).map(|it| it.leader_epoch.0))
            .chain(newest.map(|it| it.last_epoch().0))
            .chain(pieces.iter().map(|it| it.leader_epoch))
            .fold(known.leader_epoch.max(0), i32::max);

        let start = Offset(source_offsets.start);
        let mut route =
            self.route(History::of(&segments, epochs, start, self.at_gap()), &pieces, &source_offsets);
        let packed = &pieces[..pieces.partition_point(|it| it.chain_id > 0)];
        let archive = self.route(History::empty_at(start), packed, &source_offsets);
        let is_archived = chain_of(&known.chain).is_some_and(|it| it.end_offset >= known.saved_end);
        let checks_archive = is_archived && self.action != Action::Restore;
        if checks_archive {
            self.accept_gaps(&name, &route.history.gaps)?;
        }
        if checks_archive || !packed.is_empty() && archive.outdoes(&route) {
            (route, segments) = (archive, Vec::new());
        }
        // A tier that has nothing may have lost it to retention since the catalog.
        let (saved_end, has_any) =
            (Offset(known.saved_end.min(limit)), is_archived || !route.offsets().is_empty());
        let Route { history, tail, end } = route;
        let lost_end = (history.gaps.is_empty() && has_any && end < saved_end).then_some(end..saved_end);
        self.accept_gaps(&name, &[&history.gaps[..], lost_end.as_slice()].concat())?;
        let producers = match history.segments.last() {
            Some(last) => decode_producer_snapshot(&retried(|| self.index(last, Index::Producers)).await?)
                .ok_or_else(damaged)?,
            None => Vec::new(),
        };
        Ok(Survey {
            tail: tail.into_iter().map(|index| indexes[index]).collect(),
            end: end.min(Offset(limit)).max(history.offsets.end),
            history,
            producers,
            all_segments: segments,
            source_offsets,
            leader_epoch,
        })
    }

    fn at_gap(&self) -> AtGap {
        if self.request.at_gap == 1 { AtGap::KeepOlder } else { AtGap::KeepNewer }
    }

    /// A gap after the `wanted` offsets is later than the time to which the restore goes back.
    fn route(&self, history: History, pieces: &[&TailPiece], wanted: &Range<i64>) -> Route {
        let mut route = Route::of(history.clone(), pieces, AtGap::KeepOlder);
        route.history.gaps.retain(|gap| gap.start.0 < wanted.end);
        if route.history.gaps.is_empty() { route } else { Route::of(history, pieces, self.at_gap()) }
    }

    fn accept_gaps(&self, name: &str, gaps: &[Range<Offset>]) -> Result<(), Failed> {
        let mut losses = gaps
            .iter()
            .take(10)
            .map(|gap| format!("{name}: the store lacks the offsets {} to {}", gap.start, gap.end.0 - 1));
        losses.try_for_each(|loss| self.accept_loss(loss))
    }

    #[io::boxed]
    pub(super) async fn describe(
        &self,
        stored: &StoredSegment,
    ) -> Result<Option<Arc<RemoteSegment>>, Failed> {
        match retried(|| self.store.describe(stored)).await {
            Err(error) if error.cause == Cause::NotFound => Ok(None),
            Err(error) if error.cause == Cause::Damaged => self.accept_loss(error.to_string()).map(|()| None),
            described => Ok(Some(Arc::new(described?))),
        }
    }

    /// Downloads twice, because manifests and epochs have no checksum.
    #[io::boxed]
    async fn index(&self, segment: &Arc<RemoteSegment>, index: Index) -> Result<Bytes, StoreError> {
        let meter = Meter::default();
        let read =
            || async { self.store.index(&self.store.open(segment, &meter).await?, index, &meter).await };
        let (first, second) = (read().await?, read().await?);
        if first == second {
            Ok(first)
        } else {
            Err(Cause::Damaged.because("two downloads of an index differ"))
        }
    }
}
