//! Finds the segments in a directory, and opens them.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use ::io::disk::OpenMode;
use types::Offset;

use super::OpenOptions;
use super::marked_files::Marker;
use crate::LogError;
use crate::files::{FileKind, FileName, LogDirectory};
use crate::roll::roll_jitter_ms;
use crate::segment::Segment;

/// The files of a log by kind.
#[derive(Debug, Default)]
pub(super) struct Files {
    pub(super) segments: BTreeMap<Offset, BTreeSet<FileKind>>,
    pub(super) snapshots: BTreeSet<Offset>,
    /// The base offsets of segments whose batches are missing without a deletion.
    pub(super) without_batches: BTreeSet<Offset>,
    pub(super) failed_syncs: Vec<Marker>,
}

/// Lists the files; indexes without their batches are removed.
pub(super) fn list(directory: &LogDirectory, being_deleted: &BTreeSet<Offset>) -> Result<Files, LogError> {
    let path = directory.path();
    let entries = directory.disk.read_directory(&path).map_err(LogError::io(&*path))?;
    let mut files =
        Files { failed_syncs: entries.iter().filter_map(Marker::parse).collect(), ..Files::default() };
    for entry in entries.iter().filter(|entry| !entry.is_directory) {
        match FileName::parse(&entry.name) {
            Some(FileName { base_offset, kind: FileKind::ProducerSnapshot, mark: "" }) => {
                files.snapshots.insert(base_offset);
            }
            Some(FileName { base_offset, kind, mark: "" }) => {
                files.segments.entry(base_offset).or_default().insert(kind);
            }
            _ => {}
        }
    }
    let orphans: Vec<Offset> = (files.segments.iter())
        .filter(|(_, kinds)| !kinds.contains(&FileKind::Log))
        .map(|(base_offset, _)| *base_offset)
        .collect();
    for base_offset in orphans {
        for kind in files.segments.remove(&base_offset).unwrap_or_default() {
            let path = directory.file(base_offset, kind, "");
            // The remains of a failed roll are empty.
            let is_empty = directory.disk.open(&path, OpenMode::Read).and_then(|file| file.is_empty());
            if !being_deleted.contains(&base_offset) && !is_empty.map_err(LogError::io(&path))? {
                files.without_batches.insert(base_offset);
            }
            directory.disk.remove_file(&path).map_err(LogError::io(&path))?;
        }
    }
    Ok(files)
}

/// Opens the segments. If the offset or time index is missing or, after a stop that was not clean, obviously damaged,
/// both are rebuilt.
pub(super) fn open(
    directory: &LogDirectory,
    files: &Files,
    options: &OpenOptions,
) -> Result<Vec<Arc<Segment>>, LogError> {
    let mut segments = Vec::with_capacity(files.segments.len());
    for (base_offset, kinds) in &files.segments {
        let jitter_ms = roll_jitter_ms(&options.config, &options.entropy);
        let has_transaction_index = kinds.contains(&FileKind::TransactionIndex);
        let segment =
            Segment::open(directory, *base_offset, has_transaction_index, options.now_ms, jitter_ms)?;
        let has_indexes = kinds.contains(&FileKind::OffsetIndex) && kinds.contains(&FileKind::TimeIndex);
        if !has_indexes || (!options.had_clean_shutdown && !segment.has_sound_indexes()?) {
            tracing::warn!(path = %segment.path().display(), "rebuilding the indexes of a segment");
            let rebuilt =
                segment.rebuild_indexes(u64::from(options.config.index_interval_bytes.unsigned_abs()));
            // Incomplete indexes, for example on a full disk, would be treated as complete at the next opening.
            rebuilt.inspect_err(|_| segment.remove_indexes())?;
        }
        segments.push(Arc::new(segment));
    }
    remove_stillborn(directory, &mut segments)?;
    Ok(segments)
}

/// The end of a log that was closed cleanly. If somebody has cut its last segment since, `options` ask for a recovery instead: new
/// batches would follow the part of an old one, where no reader finds them.
pub(super) fn clean_end(
    segments: &[Arc<Segment>],
    options: &mut OpenOptions,
) -> Result<Option<Offset>, LogError> {
    let Some(last) = segments.last().filter(|_| options.had_clean_shutdown) else { return Ok(None) };
    if let (end, true) = last.read_end()? {
        return Ok(Some(end));
    }
    tracing::warn!(path = %last.path().display(), "a segment was cut after a clean stop, and is recovered");
    options.had_clean_shutdown = false;
    let rebuilt = last.rebuild_indexes(u64::from(options.config.index_interval_bytes.unsigned_abs()));
    rebuilt.inspect_err(|_| last.remove_indexes()).map(|_| None)
}

/// Removes empty segments that begin below the end of the one before. Their roll failed, and the log continued in the
/// previous segment, whose records they would hide.
fn remove_stillborn(directory: &LogDirectory, segments: &mut Vec<Arc<Segment>>) -> Result<(), LogError> {
    let mut number = 1;
    while let Some(segment) = segments.get(number) {
        if segment.size() == 0 && goes_past(&segments[number - 1], segment.base_offset)? {
            tracing::warn!(path = %segment.path().display(), "removing an empty segment within another one");
            Segment::remove_files(directory, segment.base_offset);
            segments.remove(number);
        } else {
            number += 1;
        }
    }
    Ok(())
}

/// Whether a segment has records at or after an offset.
pub(super) fn goes_past(segment: &Segment, offset: Offset) -> Result<bool, LogError> {
    let next = match segment.read_next_offset() {
        // Recovery truncates the log there.
        Err(LogError::Corrupt { .. }) => return Ok(false),
        next => next?,
    };
    segment.offset_index.release()?;
    Ok(next > offset)
}
