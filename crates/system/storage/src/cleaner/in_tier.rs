//! The cleaning of segments in remote storage. The caller downloads them twice, window by window: first the dirty ones for their keys, and then
//! all of them for their records. The local disk has only the new segment that is being written.

use std::collections::BTreeMap;
use std::ops::Range;
use std::sync::Arc;

use types::{Offset, ProducerId};

use super::cleaning::{CleanerSettings, last_of_producers, learn, new_map};
use super::error::CleanError;
use super::offset_map::OffsetMap;
use super::retention::{LastOfProducer, Retention};
use super::transactions::CleanedTransactions;
use crate::removal::RemovalSettings;
use crate::segment::header::{BatchHeader, Parsed};
use crate::tier::rewritten::Indexer;
use crate::{AbortedTransaction, ClosedSegment, Log, SegmentCopy, Window, WindowFile, limits};

/// One cleaning. Its methods wait for the disk, and fail as [`CleanError`] says.
#[derive(Debug)]
pub struct TierCleaning {
    log: Arc<Log>,
    settings: RemovalSettings,
    now_ms: i64,
    first_dirty: Offset,
    producers: BTreeMap<ProducerId, LastOfProducer>,
    transactions: CleanedTransactions,
    map: OffsetMap,
}

/// A cleaned segment while it is written.
#[derive(Debug)]
pub struct CleanedSegment {
    replaces: ClosedSegment,
    file: WindowFile,
    indexer: Indexer,
}

#[allow(clippy::missing_errors_doc, reason = "the type says it for all methods")]
impl TierCleaning {
    /// Begins a cleaning with the keys at the offsets `dirty`.
    pub fn new(log: Arc<Log>, dirty: Range<Offset>, settings: CleanerSettings, now_ms: i64) -> Self {
        let producers = last_of_producers(&log.lock());
        let (first_dirty, map) = (dirty.start, new_map(&log, settings, dirty));
        Self {
            settings: log.removal_settings(),
            log,
            now_ms,
            first_dirty,
            producers,
            transactions: CleanedTransactions::default(),
            map,
        }
    }

    /// Whether the settings of the topic still allow what this cleaning removes.
    pub fn is_up_to_date(&self) -> bool {
        self.settings.cleanup_policy.compact && self.settings == self.log.removal_settings()
    }

    /// Announces the aborted transactions of the next segment, which is read from the offset `from` on.
    pub fn expect_aborted(&mut self, aborted: &[AbortedTransaction], from: Offset) {
        self.transactions.expect(aborted.iter().copied().filter(|it| it.last_offset >= from));
    }

    /// Reads the keys at the next dirty offsets. Returns whether the map has room for more.
    pub fn read_keys(&mut self, window: &Window, offsets: Range<Offset>) -> Result<bool, CleanError> {
        let (limits, last) = (limits::of_stored(&self.log.config()), offsets.end.plus(-1));
        let has_room = window.each_batch(offsets, &mut |batch| {
            let learned = learn(&mut self.map, &mut self.transactions, &batch, self.first_dirty, limits);
            learned.map_err(|error| unreadable(&self.log, batch.last_offset(), &error))
        })?;
        if has_room {
            self.map.raise_latest(last);
        }
        Ok(has_room)
    }

    /// Ends the reading of keys, and returns the new first dirty offset.
    pub fn end_keys(&mut self) -> Result<Offset, CleanError> {
        self.transactions = CleanedTransactions::default();
        let first_dirty = Some(self.map.latest().plus(1)).filter(|offset| *offset > self.first_dirty);
        first_dirty.ok_or(CleanError::MapTooSmall { keys_max: self.map.keys_max() })
    }

    /// Begins the next new segment.
    pub fn begin_segment(&self, replaces: ClosedSegment) -> Result<CleanedSegment, CleanError> {
        let indexer = Indexer::new(replaces.start, self.log.config().index_interval_bytes);
        Ok(CleanedSegment { replaces, file: self.log.window_file(0)?, indexer })
    }

    /// Adds the records that stay of the next offsets to `segment`.
    pub fn copy(
        &mut self,
        segment: &mut CleanedSegment,
        window: &Window,
        offsets: Range<Offset>,
    ) -> Result<(), CleanError> {
        let config = self.log.config();
        let retention = Retention {
            map: &self.map,
            producers: &self.producers,
            // Each segment keeps its last batch, empty if necessary, so that consumers and replicas reach its end.
            high_watermark: segment.replaces.end,
            now_ms: self.now_ms,
            delete_retention_ms: config.delete_retention_ms,
            keeps_deletions: false,
            limits: limits::of_stored(&config),
        };
        let copied = window.each_batch(offsets, &mut |batch| {
            let unreadable =
                |reason: &dyn std::fmt::Display| unreadable(&self.log, batch.last_offset(), reason);
            let kept = retention.keep(&batch, &mut self.transactions).map_err(|error| unreadable(&error))?;
            segment.indexer.aborted.extend(kept.aborted);
            let Some(kept) = kept.batch else { return Ok(true) };
            let Parsed::Header(header) = BatchHeader::parse(&kept) else {
                return Err(unreadable(&"it has lost its header"));
            };
            segment.indexer.add(&header);
            if segment.indexer.bytes > i32::MAX as u64 {
                return Err(unreadable(&"the cleaned segment would exceed 2 GiB"));
            }
            Ok(segment.file.append(&[kept]).map(|()| true)?)
        });
        copied.map(drop)
    }

    /// Completes a segment for its upload. `producers` is the snapshot of the last segment that it replaces.
    pub fn end_segment(
        &self,
        segment: CleanedSegment,
        producers: Vec<u8>,
    ) -> Result<SegmentCopy, CleanError> {
        Ok(self.log.rewritten_copy(
            segment.file.into_region(),
            segment.indexer,
            segment.replaces,
            producers,
        )?)
    }
}

fn unreadable(log: &Log, offset: Offset, reason: &dyn std::fmt::Display) -> CleanError {
    CleanError::Unreadable {
        path: log.path(),
        position: 0,
        reason: format!("the remote batch with offset {offset}: {reason}"),
    }
}
