//! Reads the manifests of a partition, and finds its log among them and the tails.

use std::ops::Range;
use std::sync::Arc;

use backup::{AtGap, History, newest_segment};
use bytes::Bytes;
use protocol::private_messages::catalog::CatalogPartition;
use remote_storage::{Cause, Index, Meter, StoreError, StoredSegment};
use storage::{ProducerEntry, copied, decode_producer_snapshot};
use tiering::RemoteSegment;
use types::Offset;

use super::found::FoundPiece;
use super::{Failed, READS_AT_ONCE, Restore, all, retried};

/// The log of a partition in the store.
#[derive(Debug)]
pub(super) struct Survey {
    pub(super) history: History,
    /// The producers at the end of `history`.
    pub(super) producers: Vec<ProducerEntry>,
    /// The indexes of the pieces that continue `history`.
    pub(super) tail: Vec<usize>,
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
        let damaged = || format!("{name}: an index of its newest segment is damaged");
        let newest = newest_segment(&segments);
        let epochs = match newest {
            Some(newest) => copied::leader_epochs(&retried(|| self.index(newest, Index::Epochs)).await?)
                .ok_or_else(damaged)?,
            None => Default::default(),
        };
        let pieces: Vec<_> = pieces.iter().map(|it| &it.piece).collect();
        let tier_start = epochs.first_entry().map(|(_, start)| start);
        let source_offsets = backup::source_offsets(known, &pieces, tier_start, newest.map(|it| it.end));
        let leader_epoch = (segments.iter().flat_map(|it| it.cleaned).map(|it| it.leader_epoch.0))
            .chain(newest.map(|it| it.last_epoch().0))
            .chain(pieces.iter().map(|it| it.leader_epoch))
            .fold(known.leader_epoch.max(0), i32::max);

        let at_gap = if self.request.at_gap == 1 { AtGap::KeepOlder } else { AtGap::KeepNewer };
        let history = History::of(&segments, epochs, Offset(source_offsets.start), at_gap);
        for gap in history.gaps.iter().take(10) {
            self.accept_loss(format!(
                "{name}: the store lacks the offsets {} to {}",
                gap.start,
                gap.end.0 - 1
            ))?;
        }
        let producers = match history.segments.last() {
            Some(last) => decode_producer_snapshot(&retried(|| self.index(last, Index::Producers)).await?)
                .ok_or_else(damaged)?,
            None => Vec::new(),
        };
        Ok(Survey {
            tail: history.tail(&pieces),
            history,
            producers,
            all_segments: segments,
            source_offsets,
            leader_epoch,
        })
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
