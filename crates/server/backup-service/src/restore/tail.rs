//! Turns the pieces of a partition into ordinary segments, so that the restored cluster needs no shared object and no pack of its source.

use std::io::Cursor;
use std::ops::Range;

use backup::Survey;
use broker::tiered_storage::by_kind;
use bytes::Bytes;
use futures_util::{StreamExt, stream};
use record::{BatchHeader, Batches, Pointer, RecordBatch};
use remote_storage::{Cause, Meter, NewSegment, SharedObjects, StoreError};
use storage::{TailBuilder, TailSegment};
use tiering::{RemoteSegment, SegmentId};
use types::{Offset, ProducerId};

use super::found::FoundPiece;
use super::{Failed, READS_AT_ONCE, Restore, is_lost, retried};

/// A new segment is in memory until it is written.
const SEGMENT_BYTES: usize = 16 << 20;
/// Neighbours in a shared object are read together up to this size.
const READ_BYTES: u64 = 1 << 20;
/// Added to the producer ids in a local log. Its replicas know the producers of all its batches, and would take a new batch of a producer
/// with the same id for a duplicate.
const PRODUCER_ID_SHIFT: i64 = 1 << 48;

/// Where the segments of a partition go.
pub(super) struct Sink<'a> {
    pub(super) target: &'a SegmentId,
    /// The start of a local log, whose replicas get the batches; `None` for the tier.
    pub(super) log_start: Option<Offset>,
}

/// Consecutive batches of a log: pointers to neighbours in one shared object, or one other batch.
type Run = Vec<(RecordBatch, Option<Pointer>)>;

impl Restore<'_> {
    /// Adds the batches of the survey's pieces to `log`, up to the first that the store has lost, whose error is returned.
    #[io::boxed]
    pub(super) async fn add_tail(
        &self,
        sink: &Sink<'_>,
        survey: &Survey,
        pieces: &[FoundPiece],
        log: &mut TailBuilder,
    ) -> Result<Option<StoreError>, Failed> {
        let target = sink.target;
        if let Some(start) = sink.log_start.filter(|_| !self.request.is_dry_run) {
            self.empty_replicas(target.partition, start).await?;
        }
        // Timestamps decide only between the last record that is known to be earlier, and the first that is known to be later.
        let is_too_late = |it: &BatchHeader| {
            it.base_offset >= survey.end
                || it.base_offset.0 >= survey.source_offsets.end
                    && self.until_ms().is_some_and(|ms| it.max_timestamp > ms)
        };
        let mut places = Vec::new();
        for (index, from) in &survey.tail {
            places.extend(pieces[*index].places_from(from.0).map(|part| (&pieces[*index], part)));
        }
        let places = &places;
        let reads = (0..places.len()).map(|number| retried(move || self.store.parcel_part(places[number].1)));
        let mut contents = stream::iter(reads).buffered(READS_AT_ONCE / 2).enumerate().boxed();
        while let Some((number, content)) = contents.next().await {
            let FoundPiece { piece, writer, .. } = places[number].0;
            self.tell(format!(
                "reading the records of {}-{}: offset {}",
                target.topic,
                target.partition.partition,
                log.end()
            ));
            let runs = match content {
                Err(error) if error.cause == Cause::NotFound && piece.chain_id > 0 => {
                    return Err(self.object_is_gone());
                }
                Err(error) if is_lost(&error) => return Ok(Some(error)),
                content => Self::runs(content?, log.end()..Offset(piece.end_offset))?,
            };
            for some in runs.chunks(READS_AT_ONCE) {
                let reads: Vec<_> =
                    some.iter().map(|run| retried(move || resolve(&writer.objects, run))).collect();
                for resolved in futures_util::future::join_all(reads).await {
                    let batches = match resolved {
                        Err(error) if is_lost(&error) => return Ok(Some(error)),
                        batches => batches?,
                    };
                    for (mut header, body) in batches {
                        if piece.is_damaged && header.base_offset < log.end() {
                            // The empty batch stands only for the offsets that no segment or other piece has given.
                            header.last_offset_delta -= (log.end().0 - header.base_offset.0) as i32;
                            header.base_offset = log.end();
                            header.partition_leader_epoch = log
                                .epochs()
                                .latest()
                                .into_iter()
                                .fold(header.partition_leader_epoch, Ord::max);
                            header.crc = header.compute_crc(&body);
                        }
                        if is_too_late(&header) {
                            return Ok(None);
                        }
                        if sink.log_start.is_some() && header.producer_id.0 >= 0 {
                            header.producer_id =
                                ProducerId(header.producer_id.0.wrapping_add(PRODUCER_ID_SHIFT) & i64::MAX);
                            header.crc = header.compute_crc(&body);
                        }
                        if !log.add(&header, &body) {
                            return Ok(Some(
                                Cause::Damaged.because("a batch of a piece does not continue the log"),
                            ));
                        }
                    }
                    if log.bytes() >= SEGMENT_BYTES {
                        self.add_built(sink, log).await?;
                    }
                }
            }
        }
        Ok(None)
    }

    /// The batches of a piece that have `wanted` offsets.
    fn runs(content: Bytes, wanted: Range<Offset>) -> Result<Vec<Run>, Failed> {
        let mut runs = Vec::<Run>::new();
        for batch in Batches::new(content) {
            let Some(batch) = Some(batch?).filter(|batch| batch.last_offset() >= wanted.start) else {
                continue;
            };
            let (batch, pointer) = (RecordBatch::new(batch.bytes().clone())?, Pointer::parse(batch.bytes()));
            if batch.header().base_offset >= wanted.end {
                break;
            }
            if batch.header().attributes.is_pointer() && pointer.is_none() {
                return Err("a tail has a pointer of an unknown version".into());
            }
            let is_continued = |run: &&mut Run| {
                let (Some(first), Some(last), Some(next)) = (run[0].1, run[run.len() - 1].1, pointer) else {
                    return false;
                };
                let range = SharedObjects::range_of(&next);
                next.object == last.object
                    && range.start == SharedObjects::range_of(&last).end
                    && range.end <= u64::from(first.position) + READ_BYTES
            };
            match runs.last_mut().filter(is_continued) {
                Some(run) => run.push((batch, pointer)),
                None => runs.push(vec![(batch, pointer)]),
            }
        }
        Ok(runs)
    }

    /// Writes the batches that `log` has in memory as a segment.
    #[io::boxed]
    pub(super) async fn add_built(&self, sink: &Sink<'_>, log: &mut TailBuilder) -> Result<(), Failed> {
        let started_ms = self.tier.ports.clock.now_ms();
        let Some(built) = log.take(started_ms).filter(|_| !self.request.is_dry_run) else { return Ok(()) };
        if let Some(log_start) = sink.log_start {
            return self.fill_replicas(sink.target.partition, log_start, built).await;
        }
        let segment = RemoteSegment {
            id: SegmentId { id: self.tier.ports.new_id(), ..sink.target.clone() },
            start: built.offsets.start,
            end: built.offsets.end,
            bytes: built.batches.len() as u64,
            max_timestamp_ms: built.max_timestamp_ms,
            epochs: built.epochs.clone(),
            has_no_aborts: built.indexes.transactions.is_none(),
            broker: self.tier.partitions.metadata().node_id(),
            started_ms,
            cleaned: None,
        };
        Ok(self.add_segment(&segment, retried(|| self.put_built(&segment, &built))).await??)
    }

    #[io::boxed]
    async fn put_built(&self, segment: &RemoteSegment, built: &TailSegment) -> Result<(), StoreError> {
        let new = NewSegment {
            batches: Box::new(Cursor::new(built.batches.clone())),
            is_compressed: false,
            indexes: by_kind(built.indexes.clone()),
        };
        self.tier
            .segments
            .copy(segment, new, &Meter::default(), |_| std::future::ready(Ok(())))
            .await
            .map(drop)
    }
}

/// The headers and bodies that consumers get.
#[io::boxed]
async fn resolve(objects: &SharedObjects, run: &Run) -> Result<Vec<(BatchHeader, Bytes)>, StoreError> {
    let (Some(first), Some(last)) = (run[0].1, run[run.len() - 1].1) else {
        return Ok(vec![(*run[0].0.header(), run[0].0.body_bytes())]);
    };
    let failed = |cause: Cause| cause.because(format!("the shared object {}", first.object));
    let stored =
        objects.get(first.object, Some(first.position.into()..SharedObjects::range_of(&last).end)).await;
    let (mut stored, mut batches) =
        (stored.map_err(|error| if is_lost(&error) { failed(error.cause) } else { error })?, Vec::new());
    for (logged, pointer) in run {
        let pointer = pointer.expect("a run with a pointer has only pointers");
        let range = SharedObjects::range_of(&pointer);
        let batch = objects
            .unpack(&pointer, stored.split_to(stored.len().min((range.end - range.start) as usize)))
            .await?;
        batches.push(pointer.resolve(logged.header(), batch).ok_or_else(|| failed(Cause::Damaged))?);
    }
    Ok(batches)
}
