//! Files whose sync has failed are written again when their log is opened.
//!
//! Linux keeps the pages that it could not write in its cache, and marks them as written. A new process would read intact batches there,
//! and its first sync would succeed without writing them. So a failed sync leaves an empty marker beside the file. The marker is not
//! synced: it only has to last as long as the cache.

use std::io::{self, IoSlice};
use std::path::Path;

use ::io::Disk;
use ::io::disk::OpenMode;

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

/// Overwrites a marker's file with its own content, so that the next sync writes all of it or fails again. Removes the marker.
#[cold]
pub(crate) fn write_again(disk: &Disk, marker: &Path) -> io::Result<()> {
    let path = marker.with_extension("");
    match disk.open(&path, OpenMode::ReadWrite) {
        // Its segment was deleted.
        Err(error) if error.kind() == io::ErrorKind::NotFound => {}
        file => {
            tracing::warn!(path = %path.display(), "writing a file again, because its last sync has failed");
            let (file, mut chunk) = (file?, vec![0; CHUNK_BYTES]);
            for position in (0..file.len()?).step_by(CHUNK_BYTES) {
                let length = file.read_at(&mut chunk, position)?;
                file.append(&mut [IoSlice::new(&chunk[..length])], position)?;
            }
        }
    }
    disk.remove_file(marker)
}
