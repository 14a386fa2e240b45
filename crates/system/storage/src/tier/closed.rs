//! The segments that can be copied to remote storage, and what a copy consists of.

use std::ops::Range;

use ::io::FileRegion;
use replication::ProducerState;
use types::{LeaderEpoch, Offset};

use super::rewritten::Indexer;
use crate::checkpoint::LeaderEpochCheckpoint;
use crate::epochs::entries;
use crate::index::TransactionIndex;
use crate::open::replay_segment;
use crate::producer_snapshot::{decode, encode};
use crate::segment::Segment;
use crate::segment::pointers::Pointers;
use crate::segment::scan::{CHECK_BYTES, HeaderScan, ScannedFile};
use crate::view::View;
use crate::{IoMode, Log, LogError};

/// A segment that gets no more records, and has only records of decided transactions.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ClosedSegment {
    /// Its base offset.
    pub start: Offset,
    /// The base offset of the next one.
    pub end: Offset,
    /// Bytes of its batches.
    pub bytes: u64,
    /// Bytes of the segments after it.
    pub newer_bytes: u64,
    /// The largest timestamp; without any, when it was last written.
    pub max_timestamp_ms: i64,
}

type EpochStarts = Vec<(LeaderEpoch, Offset)>;

/// All that remote storage gets of a segment.
#[derive(Debug)]
pub struct SegmentCopy {
    /// From its base offset to that of the next segment.
    pub offsets: Range<Offset>,
    /// See [`ClosedSegment::max_timestamp_ms`].
    pub max_timestamp_ms: i64,
    /// Its batches, whose checksums are right.
    pub batches: FileRegion,
    /// Whether the first batch is compressed.
    pub is_compressed: bool,
    /// The epochs of its records, each with its first offset in the segment.
    pub epochs: Vec<(LeaderEpoch, Offset)>,
    /// Its other files.
    pub indexes: SegmentIndexes,
}

/// The contents of the files that belong to a segment.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct SegmentIndexes {
    /// `.index`.
    pub offsets: Vec<u8>,
    /// `.timeindex`.
    pub times: Vec<u8>,
    /// `.snapshot`, at its end.
    pub producers: Vec<u8>,
    /// `leader-epoch-checkpoint`, from the log start up to its end.
    pub epochs: Vec<u8>,
    /// `.txnindex`; `None` if no transaction is aborted in it.
    pub transactions: Option<Vec<u8>>,
}

impl Log {
    /// The closed segments with records that remote storage lacks, oldest first. May wait for the disk.
    ///
    /// # Errors
    /// If an index cannot be read.
    pub fn segments_to_copy(&self) -> Result<Vec<ClosedSegment>, LogError> {
        let view = self.view();
        let (from, mut newer_bytes, mut closed) = (view.copied_end(), self.data_bytes(), Vec::new());
        for pair in view.segments.windows(2).take_while(|pair| pair[1].base_offset <= view.last_stable()) {
            let (start, end, bytes) = (pair[0].base_offset, pair[1].base_offset, pair[0].data_bytes());
            newer_bytes = newer_bytes.saturating_sub(bytes);
            if end > from {
                let max_timestamp_ms = pair[0].largest_timestamp_ms()?;
                closed.push(ClosedSegment { start, end, bytes, newer_bytes, max_timestamp_ms });
            }
        }
        Ok(closed)
    }

    /// Bytes of the segments of which remote storage has nothing.
    pub fn only_local_bytes(&self) -> u64 {
        let view = self.view();
        let only_local =
            view.segments.iter().filter(|it| view.tiered_end.is_none_or(|end| it.base_offset >= end));
        only_local.map(|segment| segment.data_bytes()).sum()
    }

    /// Reads and verifies a segment for its copy; `None` if the log no longer has it. Waits for the disk.
    ///
    /// # Errors
    /// If the disk fails; [`LogError::Corrupt`] for a damaged batch, and for records without leader epochs, which remote storage cannot
    /// take; [`LogError::NotFilled`].
    pub fn segment_copy(&self, closed: ClosedSegment) -> Result<Option<SegmentCopy>, LogError> {
        let view = self.view();
        let is_it = |number: &usize| {
            (view.segments[*number].base_offset, view.end_of_segment(*number)) == (closed.start, closed.end)
        };
        let Some(number) = view.floor(closed.start).filter(is_it).filter(|_| view.log_start < closed.end)
        else {
            return Ok(None);
        };
        let segment = &view.segments[number];
        let producers = self.producers_at(&view, closed.end)?;
        if let Some(pointers) = segment.pointers() {
            // The objects of the pointers that an earlier leader has copied may be deleted.
            let from = view.local_start().max(closed.start);
            return self.filled_copy(segment, &pointers, ClosedSegment { start: from, ..closed }, producers);
        }
        let (epochs, all_epochs) = self.copied_epochs(closed.start..closed.end)?;
        let is_compressed = verify(ScannedFile::Segment(segment), 0..segment.size())?;
        let indexes = SegmentIndexes {
            offsets: segment.offset_index.content()?,
            times: segment.time_index.content()?,
            producers,
            epochs: all_epochs,
            transactions: segment.transaction_index.content()?,
        };
        let batches = FileRegion {
            file: segment.file(IoMode::Blocking)?,
            position: 0,
            length: segment.size() as usize,
        };
        segment.close_files();
        Ok(Some(SegmentCopy {
            offsets: closed.start..closed.end,
            max_timestamp_ms: closed.max_timestamp_ms,
            batches,
            is_compressed,
            epochs,
            indexes,
        }))
    }

    /// The copy of a segment with pointers from `part.start` on: its scratch file.
    fn filled_copy(
        &self,
        segment: &Segment,
        pointers: &Pointers,
        part: ClosedSegment,
        producers: Vec<u8>,
    ) -> Result<Option<SegmentCopy>, LogError> {
        let mut walk = pointers.walk(segment, part.start, IoMode::Blocking);
        let (mut indexer, mut pieces) =
            (Indexer::new(part.start, self.config.load().index_interval_bytes), Vec::<FileRegion>::new());
        while let Some(mut placed) = walk.next()? {
            let mut batch = pointers.filled_from(&placed)?;
            batch.length = batch.length.min(placed.header.size as usize);
            placed.header.size = batch.length as u64;
            indexer.add(&placed.header);
            match pieces.last_mut().filter(|last| last.position + last.length as u64 == batch.position) {
                Some(last) => last.length += batch.length,
                None => pieces.push(batch),
            }
        }
        let batches = match &pieces[..] {
            [] => return Ok(None),
            [all] => all.clone(),
            _ => self.joined(&pieces)?,
        };
        let aborted = TransactionIndex::decode_all(&segment.transaction_index.content()?.unwrap_or_default());
        indexer.aborted =
            aborted.ok_or_else(|| LogError::corrupt(segment.path(), 0, "a corrupt transaction index"))?;
        indexer.aborted.retain(|it| it.last_offset >= part.start);
        // The next attempt fills the file anew.
        self.rewritten_copy(batches, indexer, part, producers)
            .map(Some)
            .inspect_err(|_| *pointers.scratch.lock() = None)
    }

    /// A file with the parts of a scratch file between its skipped batches.
    fn joined(&self, pieces: &[FileRegion]) -> Result<FileRegion, LogError> {
        let mut file = self.window_file(0)?;
        for piece in pieces {
            for start in (0..piece.length).step_by(CHECK_BYTES) {
                let part = FileRegion {
                    position: piece.position + start as u64,
                    length: CHECK_BYTES.min(piece.length - start),
                    ..piece.clone()
                };
                file.append(&[part.read().map_err(LogError::io(self.path()))?])?;
            }
        }
        Ok(file.into_region())
    }

    /// The copy of `batches`, which `indexer` has seen, and which take the place of the segment `of`.
    pub(crate) fn rewritten_copy(
        &self,
        batches: FileRegion,
        indexer: Indexer,
        of: ClosedSegment,
        producers: Vec<u8>,
    ) -> Result<SegmentCopy, LogError> {
        let (path, range) = (self.path(), batches.position..batches.position + batches.length as u64);
        let is_compressed = verify(ScannedFile::Other(&batches.file, &path), range)?;
        let max_timestamp_ms =
            Some(indexer.largest.timestamp_ms).filter(|ms| *ms >= 0).unwrap_or(of.max_timestamp_ms);
        let spanned = indexer.start..of.end;
        let (epochs, all_epochs) = self.copied_epochs(spanned.clone())?;
        let (offsets, times, transactions) = indexer.finish();
        let indexes = SegmentIndexes { offsets, times, producers, epochs: all_epochs, transactions };
        Ok(SegmentCopy { offsets: spanned, max_timestamp_ms, batches, is_compressed, epochs, indexes })
    }

    /// [`SegmentCopy::epochs`] and [`SegmentIndexes::epochs`] for a copy of these offsets.
    fn copied_epochs(&self, offsets: Range<Offset>) -> Result<(EpochStarts, Vec<u8>), LogError> {
        let mut lineage = self.leader_epochs();
        lineage.truncate_from_end(offsets.end);
        let all_epochs = LeaderEpochCheckpoint::encode(&entries(&lineage)).into_bytes();
        lineage.truncate_from_start(offsets.start);
        if lineage.latest().is_none() {
            return Err(LogError::corrupt(self.path(), 0, "records without leader epochs"));
        }
        Ok((lineage.entries().collect(), all_epochs))
    }

    /// The snapshot at the start of a segment. If it is missing or damaged, it is made from an older one and the batches since.
    fn producers_at(&self, view: &View, end: Offset) -> Result<Vec<u8>, LogError> {
        let (first, snapshots) = (view.segments[0].base_offset, self.lock().snapshots.up_to(end));
        let mut producers = ProducerState::starting_at(first);
        for (offset, path) in snapshots.into_iter().filter(|(offset, _)| *offset >= first) {
            let content = self.directory.disk.read(&path).map_err(LogError::io(&path))?;
            match decode(&content) {
                Some(_) if offset == end => return Ok(content),
                Some(entries) => {
                    producers = ProducerState::from_snapshot(offset, entries, 0, i64::MAX);
                    break;
                }
                None => {}
            }
        }
        let from = producers.end_offset();
        view.range(from, end)
            .iter()
            .try_for_each(|segment| replay_segment(&mut producers, segment, from, end))?;
        Ok(encode(producers.producers()))
    }
}

/// Verifies the batches of a copy, which takes the place of all replicas, of which the others may be intact. Returns whether the first
/// batch is compressed.
fn verify(file: ScannedFile<'_>, range: Range<u64>) -> Result<bool, LogError> {
    let (mut scan, mut end, mut first) =
        (HeaderScan::new(file, range.start, range.end, CHECK_BYTES), range.start, None);
    while let Some(located) = scan.next()?
        && scan.is_intact(&located)?
        && !located.header.is_pointer()
    {
        first.get_or_insert(located.header);
        end = located.position + located.header.size;
    }
    if end < range.end {
        return Err(LogError::corrupt(file.path(), end, "a corrupt batch"));
    }
    Ok(first.is_some_and(|header| header.is_compressed()))
}
