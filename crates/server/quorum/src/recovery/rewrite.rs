//! Writes the recovered metadata. The old files of the metadata log are kept under other names.

use std::path::{Path, PathBuf};

use io::{Disk, Entropy};
use metadata::MetadataImage;
use protocol::records::producer_ids_record::ProducerIdsRecord;
use raft::snapshot::{SnapshotFileName, SnapshotFileState};
use storage::checkpoint::CleanShutdownFile;
use types::NodeId;

use super::kept::Kept;
use super::{RecoveryError, StoppedNode};
use crate::METADATA_LOG_DIRECTORY;
use crate::inspection::log_scan::REPLACED;
use crate::metadata_log::MetadataLog;
use crate::snapshot_taker::write_snapshot;

/// The new log continues the elections of the old one.
pub(super) const QUORUM_STATE: &str = "quorum-state";

/// Brokers may have the lost records. If the new log used their epochs again, they would continue their copies with it.
const EPOCHS_SKIPPED: i32 = 100_000;

/// Renames partitions back that were moved aside.
pub(super) fn take_back_directories(
    node: &StoppedNode,
    renames: &[(PathBuf, PathBuf)],
) -> Result<(), RecoveryError> {
    for (from, to) in renames {
        let data_directory = to.parent().unwrap_or(Path::new("."));
        // Whether this log was closed cleanly is not known: the next start checks it.
        let marker = CleanShutdownFile::new(node.disk.clone(), data_directory);
        let renamed = marker
            .remove()
            .and_then(|()| node.disk.sync_directory(data_directory))
            .and_then(|()| node.disk.rename(from, to))
            .and_then(|()| node.disk.sync_directory(data_directory));
        renamed.map_err(RecoveryError::io(from))?;
    }
    Ok(())
}

/// Creates a metadata log that begins with a snapshot of the recovered metadata.
pub(super) fn write_metadata(
    node: &StoppedNode,
    kept: &Kept,
    has_lost_records: bool,
    entropy: &Entropy,
    now_ms: i64,
) -> Result<(), RecoveryError> {
    let disk = &node.disk;
    let directory = node.metadata_directory.join(METADATA_LOG_DIRECTORY);
    let made = disk.create_directory(&directory).and_then(|()| disk.sync_directory(&node.metadata_directory));
    made.map_err(RecoveryError::io(&directory))?;
    let mut image = kept.image.clone();
    let mut next = kept.next;
    if has_lost_records {
        skip_producer_ids(&mut image, now_ms);
        next.epoch.0 = next.epoch.0.saturating_add(EPOCHS_SKIPPED);
    }
    write_snapshot(disk, &directory, next, &image, &kept.head, now_ms)
        .map_err(|error| RecoveryError::Snapshot(error.to_string()))?;
    let snapshot = SnapshotFileName::new(next, SnapshotFileState::Complete).to_string();
    for entry in disk.read_directory(&directory).map_err(RecoveryError::io(&directory))? {
        if !is_replaced(&entry.name) && entry.name != snapshot && entry.name != QUORUM_STATE {
            let path = directory.join(&entry.name);
            disk.rename(&path, &aside(disk, &path)).map_err(RecoveryError::io(&path))?;
        }
    }
    disk.sync_directory(&directory).map_err(RecoveryError::io(&directory))?;
    let log = MetadataLog::open(disk, &node.metadata_directory, &node.log, entropy, now_ms)?;
    Ok(log.appender().close()?)
}

/// The producer ids that were assigned after the remaining metadata are unknown, and a log treats the first batch of a
/// new producer with an old id as a duplicate. Ids are assigned far more slowly than the clock advances here.
fn skip_producer_ids(image: &mut MetadataImage, now_ms: i64) {
    const IDS_PER_MS_MAX: i64 = 1000;
    let kept = image.producer_ids.next().map_or(0, |next| next.0);
    let record = ProducerIdsRecord {
        broker_id: NodeId::NONE.0,
        broker_epoch: -1,
        next_producer_id: kept.max(now_ms.saturating_mul(IDS_PER_MS_MAX)),
        ..Default::default()
    };
    image.replay(&record.into()).expect("producer ids contradict nothing");
}

/// Whether a recovery has given this name to an old file.
pub(super) fn is_replaced(name: &str) -> bool {
    name.split('.').any(|part| part.starts_with(REPLACED))
}

/// An unused name next to `path`.
pub(super) fn aside(disk: &Disk, path: &Path) -> PathBuf {
    let mut names = (1..).map(|number| numbered(path, number));
    names.find(|path| !disk.exists(path)).expect("numbers do not end")
}

/// The name next to `path` that has this number.
pub(super) fn numbered(path: &Path, number: usize) -> PathBuf {
    let mut name = path.as_os_str().to_owned();
    name.push(if number == 1 { format!(".{REPLACED}") } else { format!(".{REPLACED}-{number}") });
    PathBuf::from(name)
}

/// The original name of a replaced file, and its number.
pub(super) fn original(name: &str) -> Option<(&str, usize)> {
    let (original, number) = name.split_once(&format!(".{REPLACED}"))?;
    let number = if number.is_empty() { "1" } else { number.strip_prefix('-')? };
    Some((original, number.parse().ok()?))
}
