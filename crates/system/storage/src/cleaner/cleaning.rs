//! One cleaning of one log, in steps of limited reading and writing, so that its driver can throttle and stop it.

use std::collections::{BTreeMap, VecDeque};
use std::ops::Range;
use std::sync::Arc;
use std::sync::atomic::Ordering;

use record::Limits;
use record::{AnyBatch, RecordError};
use types::{Offset, ProducerId};

use super::group::group;
use super::offset_map::{MapBounds, OffsetMap};
use super::read::{batches, control_key, unreadable};
use super::replace::Replacement;
use super::retention::{LastOfProducer, Retention};
use super::transactions::CleanedTransactions;
use super::{CleanError, Cleanable};
use crate::log::State;
use crate::segment::Segment;
use crate::transactions::collect_aborted;
use crate::view::View;
use crate::{IoMode, Log, limits};

/// The memory limits of a cleaning.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct CleanerSettings {
    /// Bytes for the map of keys: `log.cleaner.dedupe.buffer.size`, divided by the cleaners. 24 for each key.
    pub map_bytes_max: usize,
    /// The part of the map that may be filled: `log.cleaner.io.buffer.load.factor`.
    pub map_load_factor: f64,
    /// Bytes that a step reads; a larger batch is read completely: `log.cleaner.io.buffer.size`, divided by the
    /// cleaners.
    pub read_bytes: usize,
}

impl Default for CleanerSettings {
    fn default() -> Self {
        Self { map_bytes_max: 128 << 20, map_load_factor: 0.9, read_bytes: 256 << 10 }
    }
}

/// The result of a step.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Progress {
    /// So many bytes were read and written; it is not complete.
    More {
        /// Of the segments.
        bytes: u64,
    },
    /// The cleaning is complete, or has stopped because the map was full.
    Done(Cleaned),
}

/// The result of a cleaning.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Cleaned {
    /// The new first dirty offset.
    pub first_dirty: Offset,
    /// Bytes of the segments that were copied.
    pub bytes_before: u64,
    /// Bytes of the new segments.
    pub bytes_after: u64,
}

/// See the module's text. If it is dropped early, the log does not change, except for groups that were already
/// replaced.
#[derive(Debug)]
pub struct Cleaning {
    log: Arc<Log>,
    settings: CleanerSettings,
    now_ms: i64,
    keeps_deletions: bool,
    range: Cleanable,
    /// The view of the log when it was made durable.
    view: Arc<View>,
    producers: BTreeMap<ProducerId, LastOfProducer>,
    transactions: CleanedTransactions,
    map: OffsetMap,
    phase: Phase,
    cleaned: Cleaned,
}

#[derive(Debug)]
enum Phase {
    /// The log is made durable.
    Flush,
    /// Keys are added to the map, from the segment number `segment` of the view on.
    Map { segment: usize, position: u64 },
    /// Segments are copied, beginning with the first group.
    Copy { groups: VecDeque<Vec<Arc<Segment>>>, current: Option<Box<GroupCopy>> },
}

#[derive(Debug)]
struct GroupCopy {
    /// The current segment of the group, and the position in it.
    source: usize,
    position: u64,
    /// The state of transactions at this position.
    transactions: CleanedTransactions,
    replacement: Replacement,
}

impl Log {
    /// Begins to clean `range`. `None` if a cleaning is in progress, or one has failed permanently.
    pub fn begin_cleaning(
        self: &Arc<Self>,
        range: Cleanable,
        settings: CleanerSettings,
        now_ms: i64,
    ) -> Option<Cleaning> {
        if !self.cleaner.is_free() || !self.cleaner.try_hold() {
            return None;
        }
        let state = self.lock();
        let view = self.view();
        let producers = last_of_producers(&state);
        drop(state);
        Some(Cleaning {
            settings,
            now_ms,
            keeps_deletions: false,
            range,
            view,
            producers,
            transactions: CleanedTransactions::default(),
            map: new_map(self, settings, range.first_dirty..range.first_uncleanable),
            phase: Phase::Flush,
            cleaned: Cleaned { first_dirty: range.first_dirty, bytes_before: 0, bytes_after: 0 },
            log: self.clone(),
        })
    }
}

impl Drop for Cleaning {
    fn drop(&mut self) {
        // The next cleaning would reach the same record.
        if std::thread::panicking() {
            self.log.cleaner.is_unfit.store(true, Ordering::Release);
        }
        self.log.cleaner.release();
    }
}

impl Cleaning {
    /// Keeps tombstones and transaction markers beyond `delete.retention.ms`, for a replica that has not copied them yet.
    pub fn keep_deletions(&mut self) {
        self.keeps_deletions = true;
    }

    /// Executes a step of about [`CleanerSettings::read_bytes`]. Blocks on the disk. Must not be called again after it
    /// is complete or has failed.
    ///
    /// # Errors
    /// See [`CleanError`].
    pub fn step(&mut self) -> Result<Progress, CleanError> {
        self.check_up_to_date()?;
        let progress = match &self.phase {
            Phase::Flush => self.flush(),
            Phase::Map { segment, position } => {
                let (segment, position) = (*segment, *position);
                self.map_step(segment, position)
            }
            Phase::Copy { .. } => self.copy_step(),
        };
        if progress.is_err() {
            // Files of segments that were removed have other names.
            self.check_up_to_date()?;
            match &self.phase {
                Phase::Copy { groups, .. } if groups.front().is_some_and(|group| self.lacks_some(group)) => {
                    return Ok(Progress::More { bytes: 0 });
                }
                Phase::Flush | Phase::Map { .. } if self.lacks_some(&self.view.segments) => {
                    return Err(CleanError::Overtaken);
                }
                _ => {}
            }
        }
        if progress.as_ref().is_err_and(CleanError::is_lasting) {
            self.log.cleaner.is_unfit.store(true, Ordering::Release);
        }
        if progress.is_err() {
            self.log.cleaner.give_up();
        }
        progress
    }

    fn check_up_to_date(&self) -> Result<(), CleanError> {
        self.log.check_up_to_date(&self.log.lock(), &self.range)
    }

    /// Whether retention has removed the first of these segments since the cleaning began.
    fn lacks_some(&self, segments: &[Arc<Segment>]) -> bool {
        segments.first().is_some_and(|first| first.base_offset < self.log.first_segment_offset())
    }

    /// A newer record must not be lost after the old one was removed: so it is first made durable. This includes the
    /// whole log, because the marker of its transaction may be above the range.
    fn flush(&mut self) -> Result<Progress, CleanError> {
        self.log.flush()?;
        self.view = self.log.view();
        // After the flush: if the log was truncated before this view, the count shows it.
        self.check_up_to_date()?;
        let (from, end) = (self.range.first_dirty, self.range.first_uncleanable);
        if self.range.cleanable_bytes > 0 && self.view.segments[0].base_offset >= end {
            return Err(CleanError::Overtaken);
        }
        let first = self.view.floor(from).unwrap_or(0);
        self.transactions.expect(collect_aborted(&self.view, first, from, end, IoMode::Blocking)?);
        let position = self.view.segments[first].offset_index.lookup(from, IoMode::Blocking)?.position;
        self.phase = Phase::Map { segment: first, position };
        Ok(Progress::More { bytes: 0 })
    }

    fn map_step(&mut self, number: usize, position: u64) -> Result<Progress, CleanError> {
        let segment = self.view.segments[number].clone();
        if segment.base_offset >= self.range.first_uncleanable {
            return self.begin_copy();
        }
        let mut reached = position;
        for piece in batches(&segment, position, self.settings.read_bytes)? {
            let limits = limits::of_stored(&self.log.config());
            let has_room =
                learn(&mut self.map, &mut self.transactions, &piece.batch, self.range.first_dirty, limits);
            if !has_room.map_err(|error| unreadable(&segment, piece.position, error))? {
                return self.begin_copy();
            }
            if piece.batch.last_offset() >= self.range.first_dirty {
                self.map.raise_latest(piece.batch.last_offset());
            }
            reached = piece.position + piece.batch.size() as u64;
        }
        if reached == segment.size() {
            // Offsets without records after an earlier cleaning are added, too.
            self.map.raise_latest(Offset(self.view.end_of_segment(number).0 - 1));
            self.phase = Phase::Map { segment: number + 1, position: 0 };
        } else {
            self.phase = Phase::Map { segment: number, position: reached };
        }
        Ok(Progress::More { bytes: reached - position })
    }

    fn begin_copy(&mut self) -> Result<Progress, CleanError> {
        let first_dirty = self.map.latest().plus(1);
        if first_dirty <= self.range.first_dirty && self.range.cleanable_bytes > 0 {
            return Err(CleanError::MapTooSmall { keys_max: self.map.keys_max() });
        }
        self.cleaned.first_dirty = first_dirty;
        let index_of = |offset| {
            self.view.segments.partition_point(|segment: &Arc<Segment>| segment.base_offset < offset)
        };
        let (first, end) = (index_of(self.log.first_segment_offset()), index_of(first_dirty));
        let segments = self.view.segments.get(first..end).unwrap_or_default();
        let groups = group(segments, self.range.first_uncleanable, &self.log.config())?;
        self.transactions = CleanedTransactions::default();
        self.phase = Phase::Copy { groups: groups.into(), current: None };
        Ok(Progress::More { bytes: 0 })
    }

    fn copy_step(&mut self) -> Result<Progress, CleanError> {
        let first_there = self.log.first_segment_offset();
        let Phase::Copy { groups, current } = &mut self.phase else { return Err(CleanError::Overtaken) };
        let copy = current.take();
        let Some(group) = groups.front_mut() else { return self.finish() };
        if group[0].base_offset < first_there {
            // Retention has removed segments. The rest of the group is copied from its start. The removed segments may
            // have contained the ends of known transactions: the remaining ones are collected again.
            self.transactions = CleanedTransactions::default();
            group.retain(|source| source.base_offset >= first_there);
            if group.is_empty() {
                groups.pop_front();
            }
            return Ok(Progress::More { bytes: 0 });
        }
        let sources = group.clone();
        let Some(mut copy) = copy else {
            let replacement = Replacement::begin(&self.log, sources[0].base_offset, self.now_ms)?;
            let transactions = self.transactions.clone();
            *current = Some(Box::new(GroupCopy { source: 0, position: 0, transactions, replacement }));
            return Ok(Progress::More { bytes: 0 });
        };
        let bytes = self.copy_some(&sources, &mut copy)?;
        if copy.source < sources.len() {
            if let Phase::Copy { current, .. } = &mut self.phase {
                *current = Some(copy);
            }
            return Ok(Progress::More { bytes });
        }
        let GroupCopy { replacement, transactions, .. } = *copy;
        let after = replacement
            .complete(&sources, self.now_ms, |state| self.log.check_up_to_date(state, &self.range))?;
        self.transactions = transactions;
        self.cleaned.bytes_before += sources.iter().map(|source| source.size()).sum::<u64>();
        self.cleaned.bytes_after += after;
        if let Phase::Copy { groups, .. } = &mut self.phase {
            groups.pop_front();
        }
        Ok(Progress::More { bytes })
    }

    /// Copies the result of one read. Returns bytes read and written.
    fn copy_some(&self, sources: &[Arc<Segment>], copy: &mut GroupCopy) -> Result<u64, CleanError> {
        let source = &sources[copy.source];
        if copy.position == 0 {
            let from = source.base_offset;
            let number = self.view.floor(from).unwrap_or(0);
            let end = self.view.end_of_segment(number);
            copy.transactions.expect(collect_aborted(&self.view, number, from, end, IoMode::Blocking)?);
        }
        let config = self.log.config();
        let retention = Retention {
            map: &self.map,
            producers: &self.producers,
            high_watermark: self.view.high_watermark,
            now_ms: self.now_ms,
            delete_retention_ms: config.delete_retention_ms,
            keeps_deletions: self.keeps_deletions,
            limits: limits::of_stored(&config),
        };
        let mut kept = Vec::new();
        let mut reached = copy.position;
        for piece in batches(source, copy.position, self.settings.read_bytes)? {
            let decided = retention.keep(&piece.batch, &mut copy.transactions);
            let decided = decided.map_err(|error| unreadable(source, piece.position, error))?;
            kept.extend(decided.batch.iter().flat_map(|batch| batch.iter().copied()));
            if let Some(aborted) = decided.aborted {
                copy.replacement.segment().transaction_index.append(aborted)?;
            }
            reached = piece.position + piece.batch.size() as u64;
        }
        let bytes = reached - copy.position + kept.len() as u64;
        copy.replacement.append(kept, u64::from(config.index_interval_bytes.unsigned_abs()))?;
        copy.position = reached;
        if reached == source.size() {
            copy.source += 1;
            copy.position = 0;
        }
        Ok(bytes)
    }

    fn finish(&mut self) -> Result<Progress, CleanError> {
        let mut state = self.log.lock();
        self.log.check_up_to_date(&state, &self.range)?;
        state.first_dirty = Some(self.cleaned.first_dirty);
        Ok(Progress::Done(self.cleaned))
    }

    /// Works until the log is clean, without a pause.
    ///
    /// # Errors
    /// See [`CleanError`].
    pub fn run(mut self) -> Result<Cleaned, CleanError> {
        loop {
            if let Progress::Done(cleaned) = self.step()? {
                return Ok(cleaned);
            }
        }
    }
}

/// Adds a batch's keys from `first_dirty` on to the map. Returns whether there was space for all of them.
pub(super) fn learn(
    map: &mut OffsetMap,
    transactions: &mut CleanedTransactions,
    batch: &AnyBatch,
    first_dirty: Offset,
    limits: Limits,
) -> Result<bool, RecordError> {
    if let AnyBatch::Batch(current) = batch {
        if current.header().attributes.is_control() {
            let key = control_key(current)?;
            transactions.on_control(current, key.as_deref());
            return Ok(true);
        }
        if transactions.on_data(current) {
            return Ok(true);
        }
    }
    let mut records = batch.records(limits)?;
    while let Some(record) = records.next()? {
        if let Some(key) = record.key
            && record.offset >= first_dirty
            && !map.put(key, record.offset)
        {
            return Ok(false);
        }
    }
    Ok(true)
}

pub(super) fn last_of_producers(state: &State) -> BTreeMap<ProducerId, LastOfProducer> {
    let producers = state.producers.producers().map(|producer| {
        let last = match producer.last_batch() {
            Some(batch) => LastOfProducer::Data(batch.last_offset),
            None => LastOfProducer::Marker(producer.producer_epoch),
        };
        (producer.producer_id, last)
    });
    producers.collect()
}

/// An empty map for the keys at the offsets `dirty`.
pub(super) fn new_map(log: &Log, settings: CleanerSettings, dirty: Range<Offset>) -> OffsetMap {
    let keys = dirty.end.0.saturating_sub(dirty.start.0).max(0).cast_unsigned();
    let bounds = MapBounds { bytes_max: settings.map_bytes_max, load_factor: settings.map_load_factor, keys };
    OffsetMap::new(bounds, [log.entropy.next_u64(), log.entropy.next_u64()], Offset(dirty.start.0 - 1))
}

const _: () = {
    const fn moves_between_threads<T: Send>() {}
    moves_between_threads::<Cleaning>();
};
