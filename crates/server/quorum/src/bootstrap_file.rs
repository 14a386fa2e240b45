//! The records that the first controller of a cluster writes into the empty log. They are in the first snapshot of the metadata
//! log (KIP-1170), or in `bootstrap.checkpoint`, which has the format of a snapshot.

use std::path::{Path, PathBuf};

use bytes::Bytes;
use io::Disk;
use raft::OffsetAndEpoch;
use types::LeaderEpoch;

use crate::METADATA_LOG_DIRECTORY;
use crate::snapshot_file::{Snapshot, SnapshotError, SnapshotHead, SnapshotWriter};

const NAME: &str = "bootstrap.checkpoint";
const TEMPORARY_NAME: &str = "bootstrap.checkpoint.tmp";

/// Writes `bootstrap.checkpoint` of a data directory, replacing an older one.
///
/// # Errors
/// Errors of the file system.
pub fn write(disk: &Disk, data_directory: &Path, values: &[Bytes], now_ms: i64) -> std::io::Result<()> {
    let path = |name| data_directory.join(name);
    let (temporary, complete) = (path(TEMPORARY_NAME), path(NAME));
    let head = SnapshotHead::default();
    let mut writer = SnapshotWriter::create_at(disk, temporary, complete, LeaderEpoch(0), &head, now_ms)?;
    writer.append(values, now_ms)?;
    writer.freeze(now_ms)?;
    Ok(())
}

/// Removes `bootstrap.checkpoint` of a data directory, if there is one. The caller syncs the directory.
pub(crate) fn remove(disk: &Disk, data_directory: &Path) -> std::io::Result<()> {
    let path = data_directory.join(NAME);
    if disk.exists(&path) { disk.remove_file(&path) } else { Ok(()) }
}

/// Reads the records of a data directory; `None` if it has none: then the cluster starts with the defaults. The file overrides
/// the snapshot: scripts write their own one after they have formatted the directory.
///
/// # Errors
/// If their file cannot be read or is damaged.
pub fn read(disk: &Disk, data_directory: &Path) -> Result<Option<Vec<Bytes>>, SnapshotError> {
    if let Some(values) = read_file(disk, data_directory)? {
        return Ok(Some(values));
    }
    let first_snapshot =
        Snapshot::path(&data_directory.join(METADATA_LOG_DIRECTORY), OffsetAndEpoch::default());
    Ok(values(disk, first_snapshot)?.filter(|values| !values.is_empty()))
}

/// Reads only `bootstrap.checkpoint`; `None` if there is none.
///
/// # Errors
/// If it cannot be read or is damaged.
pub fn read_file(disk: &Disk, data_directory: &Path) -> Result<Option<Vec<Bytes>>, SnapshotError> {
    values(disk, data_directory.join(NAME))
}

fn values(disk: &Disk, path: PathBuf) -> Result<Option<Vec<Bytes>>, SnapshotError> {
    disk.exists(&path).then(|| Ok(Snapshot::read_at(disk, path)?.values)).transpose()
}
