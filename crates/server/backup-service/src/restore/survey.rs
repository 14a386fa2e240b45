//! Reads the manifests of a partition, and finds its log among them and the pieces.

use std::sync::Arc;

use backup::{AtGap, Goal, newest_segment};
use bytes::Bytes;
use protocol::private_messages::catalog::CatalogPartition;
use remote_storage::{Cause, Index, Meter, StoreError, StoredSegment};
use storage::{ProducerEntry, copied, decode_producer_snapshot};
use tiering::RemoteSegment;

use super::found::FoundPiece;
use super::{Failed, RANGES_MAX, READS_AT_ONCE, Restore, all, lack, retried};

/// The log of a partition in the store.
#[derive(Debug)]
pub(super) struct Survey {
    pub(super) log: backup::Survey,
    /// The producers at the end of its segments.
    pub(super) producers: Vec<ProducerEntry>,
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
        let goal = self.goal(Some(known));
        segments.retain(|it: &Arc<RemoteSegment>| goal.admits(it, known));
        let damaged = || format!("{name}: an index of its newest segment is corrupt");
        let epochs = match newest_segment(&segments) {
            Some(newest) => {
                copied::leader_epochs(&self.needed_index(newest, Index::Epochs).await?).ok_or_else(damaged)?
            }
            None => Default::default(),
        };
        let pieces: Vec<_> = pieces.iter().map(|it| &it.piece).collect();
        let log = backup::Survey::of(known, segments, epochs, &pieces, &goal);
        for gap in log.gaps.iter().take(RANGES_MAX) {
            self.accept_loss(lack(&name, gap.start.0..gap.end.0))?;
        }
        if !log.archived_before.is_empty() {
            let first = log.history.offsets.start;
            self.note(format!("{name} is restored from the tier, which starts at offset {first}; --until TIME gives the earlier records from the archive"));
        }
        let producers = match log.history.segments.last() {
            Some(last) => decode_producer_snapshot(&self.needed_index(last, Index::Producers).await?)
                .ok_or_else(damaged)?,
            None => Vec::new(),
        };
        Ok(Survey { log, producers })
    }

    /// What the request wants of a partition. `known` is what the catalog says about it.
    pub(super) fn goal(&self, known: Option<&CatalogPartition>) -> Goal {
        let cut = known.map(|it| it.cut_offset).filter(|it| *it >= 0 && !self.is_check());
        Goal {
            until_ms: self.until_ms().unwrap_or(i64::MAX),
            limit: cut.unwrap_or(i64::MAX),
            at_gap: if self.request.at_gap == 1 { AtGap::KeepOlder } else { AtGap::KeepNewer },
            is_check: self.is_check(),
        }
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

    async fn needed_index(&self, segment: &Arc<RemoteSegment>, index: Index) -> Result<Bytes, Failed> {
        retried(|| self.index(segment, index)).await.map_err(|error| match error.cause {
            Cause::NotFound => format!("{}: {error}", self.object_is_gone().0).into(),
            _ => error.into(),
        })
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
