//! Opening a log: leftover files are removed, possibly damaged parts are checked, the producers' state is restored.
//!
//! *Invariant:* opening is idempotent, and never advances the recovery point of a log that was not closed cleanly:
//! checking bytes does not make them durable (KAFKA-10101).

mod leftovers;
mod marked_files;
mod missing;
mod producers;
mod recovery;
mod segments;

use std::collections::BTreeSet;
use std::path::PathBuf;
use std::sync::Arc;
use std::sync::atomic::AtomicU64;

use ::io::{Disk, Entropy};
use arc_swap::ArcSwap;
use config::TopicConfig;
use replication::{LeaderEpochs, ProducerState};
use types::{Mutex, Offset, RwLock};

use crate::checkpoint::LeaderEpochCheckpoint;
use crate::cleaner::CleanerMarks;
use crate::epochs::write_epochs;
use crate::files::LogDirectory;
use crate::journal::Member;
use crate::log::{LogSettings, State};
use crate::producer_snapshot::ProducerSnapshots;
use crate::roll::roll_jitter_ms;
use crate::segment::Segment;
use crate::view::{LogEnd, View};
use crate::{Log, LogError};

pub(crate) use leftovers::end_of_copy;
pub(crate) use producers::{load_producers, replay, replay_segment};
use segments::Files;

/// The options of opening a log.
#[derive(Clone, Debug)]
pub struct OpenOptions {
    /// The topic's settings.
    pub config: Arc<TopicConfig>,
    /// The broker's settings.
    pub settings: LogSettings,
    /// From `recovery-point-offset-checkpoint`; everything below was durable. 0 if unknown.
    pub recovery_point: Offset,
    /// From `log-start-offset-checkpoint`; `None` if it has no entry.
    pub log_start: Option<Offset>,
    /// From `cleaner-offset-checkpoint`; `None` if no cleaning is known.
    pub first_dirty: Option<Offset>,
    /// Whether the data directory was closed cleanly.
    pub had_clean_shutdown: bool,
    /// Wall-clock time in milliseconds.
    pub now_ms: i64,
    /// For the jitter of rolls.
    pub entropy: Entropy,
}

impl OpenOptions {
    /// The options for a log that was closed cleanly or does not exist yet.
    pub fn new(config: Arc<TopicConfig>, entropy: Entropy, now_ms: i64) -> Self {
        Self {
            config,
            settings: LogSettings::default(),
            recovery_point: Offset(0),
            log_start: None,
            first_dirty: None,
            had_clean_shutdown: true,
            now_ms,
            entropy,
        }
    }
}

/// The progress of the checks; reported after each segment, and within large ones every few megabytes.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct RecoveryProgress {
    /// Segments to check.
    pub segments: usize,
    /// Segments checked.
    pub segments_checked: usize,
    /// Bytes checked.
    pub bytes_checked: u64,
}

impl Log {
    /// Opens the log in `path`, which is created if it does not exist but its parent does; a log without segments
    /// starts at `options.log_start`.
    ///
    /// # Errors
    /// If the disk fails, or `leader-epoch-checkpoint` is malformed. Damaged segments and indexes are not errors: they
    /// are truncated and rebuilt. The exception is damage from a failed sync that lies below the recovery point.
    pub fn open(
        disk: Disk,
        path: PathBuf,
        options: OpenOptions,
        on_progress: &mut dyn FnMut(RecoveryProgress),
    ) -> Result<Self, LogError> {
        disk.make_directory(&path).map_err(LogError::io(&path))?;
        let directory = LogDirectory::new(disk, path, options.settings.open_files.clone());
        let being_deleted = leftovers::tidy(&directory)?;
        let files = segments::list(&directory, &being_deleted)?;
        let epochs = read_epochs(&directory)?;
        Self::of_files(directory, &files, epochs, options, on_progress)
    }

    /// Creates an empty log in the directory `path`, which is new: it exists, and contains no files of a log.
    ///
    /// # Errors
    /// If the disk fails.
    pub(crate) fn create(disk: Disk, path: PathBuf, options: OpenOptions) -> Result<Self, LogError> {
        let directory = LogDirectory::new(disk, path, options.settings.open_files.clone());
        Self::of_files(directory, &Files::default(), LeaderEpochs::default(), options, &mut |_progress| {})
    }

    fn of_files(
        directory: LogDirectory,
        files: &Files,
        mut epochs: LeaderEpochs,
        mut options: OpenOptions,
        on_progress: &mut dyn FnMut(RecoveryProgress),
    ) -> Result<Self, LogError> {
        let written_epochs = epochs.clone();
        let mut state = State {
            producers: ProducerState::default(),
            own_start: None,
            snapshots: ProducerSnapshots::new(directory.clone(), files.snapshots.iter().copied()),
            unflushed_since_ms: None,
            flushed_end: None,
            bytes_since_snapshot: 0,
            unwritten_epochs_from: None,
            unsynced_indexes: Vec::new(),
            deleted: Vec::new(),
            has_unsynced_removal: !options.had_clean_shutdown && options.log_start.is_some(),
            first_dirty: options.first_dirty,
            cuts: 0,
            generation_min: 0,
            has_failed: false,
        };
        let mut segments = segments::open(&directory, files, &options)?;
        files.failed_syncs.iter().try_for_each(|it| it.write_again(&directory, &segments, &options))?;
        let is_compacted = options.config.cleanup_policy.compact;
        let missing_segments = missing::missing_segments(files, &segments, is_compacted)?;
        let clean_end = segments::clean_end(&segments, &mut options)?;
        let mut is_recovered = None;
        let mut unflushed_bytes = 0;
        if !options.had_clean_shutdown {
            let mut checked = RecoveryProgress::default();
            state.note_origin(&options.config, &epochs);
            is_recovered =
                recovery::recover(&mut segments, &mut state, &mut epochs, &options, &mut |progress| {
                    checked = progress;
                    on_progress(progress);
                })?;
            unflushed_bytes = checked.bytes_checked;
        }
        let checkpointed_start = options.log_start.unwrap_or_default();
        let mut end = is_recovered.or(clean_end).unwrap_or(checkpointed_start);
        if end < checkpointed_start {
            tracing::warn!(path = %directory.path().display(), log_end = %end, log_start = %checkpointed_start,
                "the log ends before it starts; its segments are missing or were replaced");
            recovery::remove_all(&mut segments, &mut state, options.now_ms)?;
            epochs.clear();
            end = checkpointed_start;
        }
        if segments.is_empty() {
            let jitter_ms = roll_jitter_ms(&options.config, &options.entropy);
            segments.push(Arc::new(Segment::create(
                &directory,
                checkpointed_start,
                options.now_ms,
                jitter_ms,
            )?));
        }
        let is_below_checkpoints =
            options.recovery_point > end || options.first_dirty.is_some_and(|first_dirty| first_dirty > end);
        // An offset above the end refers to lost records: later records at these offsets were not cleaned.
        state.first_dirty = state.first_dirty.filter(|first_dirty| *first_dirty <= end);
        let recovery_point = if options.had_clean_shutdown { end } else { options.recovery_point.min(end) };
        let local_start = checkpointed_start.max(segments[0].base_offset);
        let log_start = match options.settings.is_tiered(&options.config) {
            // A checkpoint from before the topic was tiered has no entry.
            true => options.log_start.unwrap_or_else(|| {
                written_epochs.first_entry().map_or(Offset(0), |(_, start)| start.min(local_start))
            }),
            false => local_start,
        };
        epochs.truncate_from_end(end);
        epochs.truncate_from_start(log_start);
        if epochs.latest() < written_epochs.latest() {
            // Else a recovery would find epochs of records that were lost in a power failure, at the offsets of later
            // records.
            write_epochs(&directory, &epochs)?;
        } else if epochs != written_epochs {
            // The next flush writes them: otherwise, a start after a crash would wait for one file per log.
            state.unwritten_epochs_from = Some(recovery_point);
        }
        let bases: BTreeSet<Offset> = segments.iter().map(|segment| segment.base_offset).collect();
        state.snapshots.remove_strays(&bases, 1)?;
        if options.had_clean_shutdown && state.snapshots.latest().is_none() {
            producers::assume_none(&mut state, &segments, end)?;
        } else if is_recovered.is_none() || state.producers.end_offset() != end {
            state.note_origin(&options.config, &epochs);
            load_producers(
                &mut state,
                &segments,
                end,
                options.now_ms,
                options.settings.producer_id_expiration.ms(),
            )?;
        } else {
            producers::finish_recovered(&mut state, end)?;
        }
        if is_recovered.is_some() {
            // Also the segment that ends at the recovery point: it may have been completed after its last sync.
            let first = segments.partition_point(|segment| segment.base_offset < recovery_point);
            let completed = first.saturating_sub(1)..segments.len() - 1;
            state.unsynced_indexes = segments.get(completed).unwrap_or_default().to_vec();
            if bases.contains(&recovery_point) {
                // The snapshot of that roll. The recovery has written later ones again.
                state.snapshots.mark_unsynced(recovery_point);
            }
        }
        state.unflushed_since_ms = (recovery_point < end).then_some(options.now_ms);
        if recovery_point < end {
            let first = segments.partition_point(|segment| segment.base_offset <= recovery_point);
            segments[first.saturating_sub(1)..].iter().try_for_each(|segment| segment.hold_until_synced())?;
        }
        // A node without a store may have had one, and would serve pointers that it does not know of. A clean stop leaves a checkpointed
        // start for each tiered log, and full segments of the default size are too large for pointers. So most starts read nothing here.
        let may_have_been_tiered = options.log_start.is_some() || !options.had_clean_shutdown;
        for segment in &segments {
            if options.settings.has_remote_storage
                || may_have_been_tiered && segment.size() <= 2 * crate::roll::DISKLESS_SEGMENT_BYTES_MAX
            {
                segment.load_pointers()?;
            }
        }
        // Most logs are not used immediately.
        segments.iter().for_each(|segment| segment.close_files());
        let active = &segments[segments.len() - 1];
        let end = LogEnd { offset: end, base_offset: active.base_offset, position: active.size() };
        let first_unstable = state.producers.first_unstable_offset().map(|offset| offset.max(log_start));
        let view = View {
            segments: segments.into(),
            log_start,
            end,
            tiered_end: None,
            superseded_end: Offset(0),
            high_watermark: local_start,
            first_unstable,
            recovery_point,
        };
        Ok(Self {
            directory,
            config: ArcSwap::new(options.config),
            settings: options.settings.clone(),
            entropy: options.entropy,
            view: RwLock::new(Arc::new(view)),
            epochs: RwLock::new(epochs),
            unflushed_bytes: AtomicU64::new(unflushed_bytes),
            flush_turn: Mutex::new(()),
            state: Mutex::new(state),
            cleaner: CleanerMarks::default(),
            member: Member::default(),
            missing_segments,
            is_below_checkpoints,
        })
    }
}

fn read_epochs(directory: &LogDirectory) -> Result<LeaderEpochs, LogError> {
    let entries = LeaderEpochCheckpoint::new(directory.disk.clone(), &directory.path()).read()?;
    Ok(LeaderEpochs::from_entries(entries.into_iter().map(|entry| (entry.epoch, entry.start_offset))))
}
