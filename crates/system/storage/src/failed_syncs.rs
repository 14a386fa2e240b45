//! Files whose sync has failed are written again when their log is opened.
//!
//! Linux keeps the pages that it could not write in its cache, and marks them as written. A new process would read intact batches there,
//! and its first sync would succeed without writing them. So a failed sync leaves an empty marker beside the file. The marker is not
//! synced: it only has to last as long as the cache.

use std::io::{self, IoSlice};
use std::path::Path;

use ::io::Disk;
use ::io::disk::OpenMode;

use crate::LogError;

/// What the name of a marker adds to that of its file.
pub(crate) const SUFFIX: &str = ".unsynced";

const CHUNK_BYTES: usize = 1 << 20;

/// Leaves the marker of a file.
#[cold]
pub(crate) fn mark(disk: &Disk, path: &Path) {
    let mut marker = path.as_os_str().to_owned();
    marker.push(SUFFIX);
    if let Err(error) = disk.open(Path::new(&marker), OpenMode::ReadWriteOrCreate) {
        tracing::warn!(path = %path.display(), %error, "failed sync not recorded: mount the disk again before the node restarts");
    }
}

/// Overwrites a marker's file with its own content, durably, and removes the marker. After an error, the marker stays.
#[cold]
pub(crate) fn write_again(disk: &Disk, marker: &Path) -> Result<(), LogError> {
    let path = marker.with_extension("");
    match overwrite(disk, &path) {
        // Its segment was deleted.
        Err(error) if error.kind() == io::ErrorKind::NotFound => {}
        written => written.map_err(LogError::io(&path))?,
    }
    disk.remove_file(marker).map_err(LogError::io(marker))
}

fn overwrite(disk: &Disk, path: &Path) -> io::Result<()> {
    let (file, modified_ms) = (disk.open(path, OpenMode::ReadWrite)?, disk.modified_ms(path)?);
    tracing::warn!(path = %path.display(), "writing a file again, because its last sync has failed");
    let mut chunk = vec![0; CHUNK_BYTES];
    for position in (0..file.len()?).step_by(CHUNK_BYTES) {
        let length = file.read_at(&mut chunk, position)?;
        file.append(&mut [IoSlice::new(&chunk[..length])], position)?;
    }
    // Retention uses it for batches without timestamps. Only the file's owner may set it; a later time only delays the deletion.
    let _ = file.set_modified_ms(modified_ms);
    file.sync()
}
