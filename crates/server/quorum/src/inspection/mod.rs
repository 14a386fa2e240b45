//! Checks the metadata on disk before a start changes anything: opening a log truncates damaged parts, and a broker
//! moves partitions aside that are not in its metadata.
//!
//! | file | what |
//! |---|---|
//! | `segment_scan`, `log_scan` | the batches of the log, including those after damage |
//! | `extent` | whether damage is more than the incomplete last write of a crash |
//! | `known_nodes` | which nodes belong to the cluster |
//! | `known_topics`, `partitions` | whether the data directories have partitions that never occurred in the log |
//! | `newer_logs` | whether they have partitions with leader epochs that the log has not reached |
//! | `remote_topics` | whether they have partitions whose old records are in remote storage |
//! | `repairs` | damaged files that the log does not need |
//! | `refusal` | why a node does not start |

mod extent;
mod known_nodes;
mod known_topics;
pub(crate) mod log_scan;
mod newer_logs;
pub(crate) mod partitions;
mod refusal;
mod remote_topics;
mod repairs;
mod segment_scan;

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use io::Disk;
use raft::OffsetAndEpoch;
use raft::snapshot::RecoveredSnapshots;
use storage::checkpoint::LeaderEpochCheckpoint;
use types::{NodeId, Offset};

use crate::metadata_batch::data_values;
use crate::quorum_state_file::QuorumStateFile;
use crate::recovery;
use crate::snapshot_file::{Snapshot, SnapshotError};
use crate::{METADATA_LOG_DIRECTORY, bootstrap_file};
use extent::Extent;
pub use known_nodes::KnownNodes;
pub(crate) use known_topics::KnownTopics;
pub use log_scan::Damage;
use log_scan::Found;
pub use refusal::{LongerLog, MetadataRefusal};
use remote_topics::RemoteTopics;
pub(crate) use repairs::DAMAGED;
pub use repairs::Repairs;

/// The location of a node's metadata and partitions.
#[derive(Clone, Copy, Debug)]
pub struct Inspected<'a> {
    /// The file system.
    pub disk: &'a Disk,
    /// Its `node.id`.
    pub node_id: NodeId,
    /// The data directory with the metadata log.
    pub metadata_directory: &'a Path,
    /// The data directories with partitions.
    pub log_directories: &'a [PathBuf],
    /// Whether the node has tiered storage, so that it can serve partitions with records there.
    pub has_remote_storage: bool,
}

/// Reads the whole metadata log without changing it. Returns the damaged files that must be moved aside before it is
/// opened.
///
/// # Errors
/// If committed metadata is missing: see [`MetadataRefusal`].
pub fn inspect(at: Inspected<'_>) -> Result<Repairs, MetadataRefusal> {
    let directory = at.metadata_directory.join(METADATA_LOG_DIRECTORY);
    if recovery::is_taken_in_part(at.disk, &directory) {
        return Err(MetadataRefusal::Interrupted(directory));
    }
    let io = |(path, source)| MetadataRefusal::Io { path, source };
    let segments = log_scan::segments(at.disk, &directory).map_err(|error| io((directory.clone(), error)))?;
    let start = segments.first().map_or(Offset(0), |(base_offset, _)| *base_offset);
    let (mut extent, mut known) = (Extent::starting_at(start), KnownTopics::default());
    let mut remote = RemoteTopics::default();
    // The time of the first batch, if a snapshot has replaced older ones.
    let mut shortened_at_ms = None;
    log_scan::scan(at.disk, &segments, &mut |found| match found {
        Found::Batch(batch) => {
            if start > Offset(0) {
                shortened_at_ms.get_or_insert(batch.header().base_timestamp);
            }
            if extent.add_batch(batch.header()) {
                data_values(&batch).for_each(|value| {
                    known.add(&value);
                    remote.add(&value);
                });
            }
        }
        Found::Damage(damage) => extent.add_damage(damage),
    })
    .map_err(io)?;
    if let Some(damage) = extent.damage_of_durable_batches() {
        return Err(MetadataRefusal::Damaged(damage.clone()));
    }
    let end = extent.end.offset;
    let ids = snapshots(at.disk, &directory, start)?;
    if let Some(proof) = longer_log(at, &directory, end, ids.last().copied()) {
        return Err(MetadataRefusal::EndsEarly { directory, end, proof });
    }
    let mut repairs = Repairs::of_checkpoints(at.disk, &directory);
    let mut unreadable = None;
    for id in ids.into_iter().rev() {
        match Snapshot::read(at.disk, &directory, id) {
            Ok(snapshot) => {
                snapshot.values.iter().for_each(|value| known.add(value));
                // A purge can leave a log without batches.
                if start > Offset(0) && end == start {
                    shortened_at_ms = Some(snapshot.last_contained_log_timestamp_ms);
                }
                let mut older = RemoteTopics::default();
                snapshot.values.iter().for_each(|value| older.add(value));
                remote.add_older(older);
                unreadable = None;
                break;
            }
            Err(error @ SnapshotError::Io { .. }) => return Err(MetadataRefusal::Snapshot(error)),
            Err(error) => {
                repairs.add(error.path().to_owned(), &error);
                unreadable.get_or_insert(error);
            }
        }
    }
    if QuorumStateFile::new(at.disk.clone(), &directory).is_of_newcomer() {
        return Ok(repairs);
    }
    check_partitions(at, &known, end, shortened_at_ms)?;
    // A log from its first record on needs no snapshot: the first epoch repeats the voters from formatting.
    match unreadable {
        Some(error) if end == Offset(0) => return Err(MetadataRefusal::Unused(error)),
        Some(error) if start > Offset(0) => return Err(MetadataRefusal::Snapshot(error)),
        _ => {}
    }
    match bootstrap_file::read(at.disk, at.metadata_directory) {
        Err(error) if end == Offset(0) => return Err(MetadataRefusal::Unused(error)),
        _ => {}
    }
    if let Some(path) = newer_logs::find(at, &directory, end) {
        return Err(MetadataRefusal::OlderThan(path));
    }
    // Last: only whole metadata tells the topics' settings.
    let mut topics = BTreeSet::new();
    for data_directory in at.log_directories.iter().filter(|_| !at.has_remote_storage) {
        let found = remote.in_directory(at.disk, data_directory, &known);
        topics.extend(found.map_err(|source| io((data_directory.clone(), source)))?);
    }
    if topics.is_empty() { Ok(repairs) } else { Err(MetadataRefusal::RemoteRecords(topics)) }
}

/// The complete snapshots at or after the log's start.
fn snapshots(
    disk: &Disk,
    directory: &Path,
    start: Offset,
) -> Result<BTreeSet<OffsetAndEpoch>, MetadataRefusal> {
    let entries = match disk.read_directory(directory) {
        Err(error) if error.kind() == std::io::ErrorKind::NotFound => return Ok(BTreeSet::new()),
        entries => entries.map_err(|source| MetadataRefusal::Io { path: directory.to_owned(), source })?,
    };
    let names = entries.iter().map(|entry| entry.name.as_str());
    Ok(RecoveredSnapshots::sort(names, start)?.kept)
}

/// Evidence that the log once continued after `end`.
fn longer_log(
    at: Inspected<'_>,
    directory: &Path,
    end: Offset,
    newest_snapshot: Option<OffsetAndEpoch>,
) -> Option<LongerLog> {
    let epochs = LeaderEpochCheckpoint::new(at.disk.clone(), directory).read().unwrap_or_default();
    if let Some(last) = epochs.last().filter(|last| last.start_offset > end) {
        return Some(LongerLog::Epoch { epoch: last.epoch, start: last.start_offset });
    }
    let snapshot = newest_snapshot.filter(|snapshot| snapshot.offset > end)?;
    // A replica that has fetched a snapshot from another leader may have stopped before it truncated its log.
    let election = QuorumStateFile::new(at.disk.clone(), directory).read().ok().flatten();
    let has_led_it =
        election.is_none_or(|election| election.is_leader(at.node_id) && election.epoch >= snapshot.epoch);
    has_led_it.then_some(LongerLog::Snapshot(snapshot))
}

/// Partitions that never occurred in the metadata prove that records are missing, unless their topics were deleted so
/// long ago that the log no longer has these records: a broker moves such logs aside. `shortened_at_ms`: when the first
/// remaining record was written if older ones were removed.
fn check_partitions(
    at: Inspected<'_>,
    known: &KnownTopics,
    end: Offset,
    shortened_at_ms: Option<i64>,
) -> Result<(), MetadataRefusal> {
    let mut unknown = Vec::new();
    for data_directory in at.log_directories {
        let found = partitions::unknown(at.disk, data_directory, known);
        let found = found.map_err(|source| MetadataRefusal::Io { path: data_directory.clone(), source })?;
        let (forgotten, others): (Vec<_>, Vec<_>) = found.into_iter().partition(|partition| {
            partitions::was_forgotten(at.disk, at.metadata_directory, &partition.path, shortened_at_ms)
        });
        for partitions::UnknownPartition { path, topic_id, .. } in forgotten {
            let path = path.display();
            tracing::warn!(%path, %topic_id, "its topic was deleted before the oldest record of the metadata log");
        }
        unknown.extend(others);
    }
    let others = unknown.len().saturating_sub(1);
    match unknown.into_iter().next() {
        Some(partitions::UnknownPartition { path, partition, topic_id }) => {
            Err(MetadataRefusal::UnknownPartitions { path, partition, topic_id, others, end })
        }
        None => Ok(()),
    }
}
