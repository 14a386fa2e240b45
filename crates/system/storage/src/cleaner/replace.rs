//! Replaces segments with a new one.
//!
//! | files of the new one | of the old ones | after a crash here |
//! |---|---|---|
//! | being written, `.cleaned` | live | the new one is removed |
//! | some `.swap`, some `.cleaned` | live | the new one is removed |
//! | `.swap`, durably so | live, then `.deleted` | the new one replaces the remaining old ones |
//! | the batches live, the indexes `.swap` | `.deleted` | the indexes follow |
//!
//! The content of the new segment is durable before its first file is renamed.

use std::path::PathBuf;
use std::sync::Arc;

use types::Offset;

use super::CleanError;
use crate::files::{CLEANED, FileKind, LogDirectory, SWAP};
use crate::log::DeletedFile;
use crate::log::State;
use crate::segment::Segment;
use crate::segment::header::{BatchHeader, Parsed};
use crate::{AppendTarget, Log, LogError};

/// A segment that will replace others. If it is dropped, its files are removed.
#[derive(Debug)]
pub(super) struct Replacement {
    log: Arc<Log>,
    /// The directory, with the suffix [`CLEANED`] for its files.
    directory: LogDirectory,
    segment: Segment,
    /// Its files were already renamed.
    is_renamed: bool,
}

impl Replacement {
    pub(super) fn begin(log: &Arc<Log>, base_offset: Offset, now_ms: i64) -> Result<Self, LogError> {
        let directory = log.directory.marked(CLEANED);
        let segment = Segment::create(&directory, base_offset, now_ms, 0)?;
        Ok(Self { log: log.clone(), directory, segment, is_renamed: false })
    }

    pub(super) fn segment(&self) -> &Segment {
        &self.segment
    }

    /// Adds whole batches.
    pub(super) fn append(&self, batches: Vec<u8>, index_interval_bytes: u64) -> Result<(), CleanError> {
        let mut headers = Vec::new();
        let mut at = 0;
        while let Some(rest) = batches.get(at..).filter(|rest| !rest.is_empty()) {
            let Parsed::Header(header) = BatchHeader::parse(rest) else {
                let reason = "a batch written anew without a header".to_owned();
                return Err(CleanError::Unreadable {
                    path: self.segment.path(),
                    position: at as u64,
                    reason,
                });
            };
            if !self.segment.can_hold(header.last_offset) {
                let reason = format!("offset {} is too far from the segment's first", header.last_offset);
                return Err(CleanError::Unreadable {
                    path: self.segment.path(),
                    position: at as u64,
                    reason,
                });
            }
            at += header.size as usize;
            headers.push(header);
        }
        if headers.is_empty() {
            return Ok(());
        }
        Ok(self.segment.append(&[batches.into()], &headers, index_interval_bytes, AppendTarget::File)?)
    }

    /// Makes it durable and replaces `sources` with it. Returns its size.
    ///
    /// # Errors
    /// [`CleanError::Overtaken`] if the sources no longer belong to the log, or the error of `check`.
    pub(super) fn complete(
        mut self,
        sources: &[Arc<Segment>],
        now_ms: i64,
        check: impl FnOnce(&mut State) -> Result<(), CleanError>,
    ) -> Result<u64, CleanError> {
        self.segment.become_inactive()?;
        self.segment.sync(self.segment.base_offset)?;
        self.segment.sync_indexes()?;
        if let Some(last) = sources.last() {
            self.segment.set_modified_ms(last.modified_ms()?)?;
        }
        self.log.sync_names()?;
        let log = self.log.clone();
        // Truncation and retention wait here. Appends do not.
        let _turn = log.flush_turn.lock();
        let _left = log.leave_journal()?;
        {
            let mut state = log.lock();
            log.check_not_failed(&state)?;
            check(&mut state)?;
            if !sources.is_empty() && !log.has_all(sources) {
                return Err(CleanError::Overtaken);
            }
        }
        self.is_renamed = true;
        if let Err(error) = log.swap_in(&self.segment, sources, now_ms) {
            log.lock().has_failed = true;
            return Err(error.into());
        }
        // The names must be durable before the first dirty offset moves.
        log.sync_names()?;
        Ok(self.segment.size())
    }
}

impl Drop for Replacement {
    fn drop(&mut self) {
        if !self.is_renamed {
            Segment::remove_files(&self.directory, self.segment.base_offset);
        }
    }
}

impl Log {
    /// Whether all `sources` are still adjacent segments of the log, and none is the active one.
    fn has_all(&self, sources: &[Arc<Segment>]) -> bool {
        let view = self.view();
        let first = view.segments.partition_point(|segment| segment.base_offset < sources[0].base_offset);
        let rest = &view.segments[first..];
        rest.len() > sources.len()
            && rest.iter().zip(sources).all(|(segment, source)| Arc::ptr_eq(segment, source))
    }

    /// `flush_turn` must be held: a start after a crash in between replaces all segments that it finds there with the
    /// new one.
    fn swap_in(&self, cleaned: &Segment, sources: &[Arc<Segment>], now_ms: i64) -> Result<(), LogError> {
        let base_offset = cleaned.base_offset;
        let has_transaction_index = !cleaned.transaction_index.is_absent();
        let is_there = |kind: &FileKind| *kind != FileKind::TransactionIndex || has_transaction_index;
        let kinds: Vec<FileKind> = FileKind::SEGMENT.into_iter().filter(is_there).collect();
        let rename = |kind: FileKind, from: &str, to: &str| {
            let from: PathBuf = self.directory.file(base_offset, kind, from);
            let to = self.directory.file(base_offset, kind, to);
            self.directory.disk.rename(&from, &to).map_err(LogError::io(&from))
        };
        kinds.iter().try_for_each(|kind| rename(*kind, CLEANED, SWAP))?;
        self.sync_directory()?;
        // No syncs from here on, because appends wait for this.
        let mut state = self.lock();
        self.check_not_failed(&state)?;
        let remove_at_ms = now_ms.saturating_add(self.config.load().file_delete_delay_ms);
        for source in sources {
            let mut paths = source.mark_deleted()?;
            if source.base_offset != base_offset {
                paths.extend(state.snapshots.mark_deleted(source.base_offset)?);
            }
            state.deleted.extend(paths.into_iter().map(|path| DeletedFile { path, remove_at_ms }));
        }
        // The batches first: indexes without them would be taken for the old ones'.
        kinds.iter().try_for_each(|kind| rename(*kind, SWAP, ""))?;
        let segment = Segment::renamed(cleaned, &self.directory, now_ms);
        state.unsynced_indexes.retain(|known| !sources.iter().any(|source| Arc::ptr_eq(source, known)));
        let view = self.view();
        let first = view.segments.partition_point(|segment| segment.base_offset < base_offset);
        let (before, rest) = view.segments.split_at(first);
        let after = &rest[sources.len()..];
        let segments =
            before.iter().cloned().chain([Arc::new(segment)]).chain(after.iter().cloned()).collect();
        self.publish(&state, |view| view.segments = segments);
        Ok(())
    }
}
