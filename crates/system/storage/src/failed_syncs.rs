//! Files whose sync has failed are written again when their log is opened.
//!
//! Linux keeps the pages that it could not write in its cache, and marks them as written. A new process would read intact batches there,
//! and its first sync would succeed without writing them. So a failed sync leaves an empty marker beside the file. The marker is not
//! synced: it only has to last as long as the cache.

use std::path::Path;

use ::io::Disk;
use ::io::disk::OpenMode;

/// What the name of a marker adds to that of its file.
pub(crate) const EXTENSION: &str = "unsynced";

/// Leaves the marker of a file: an empty file, which needs no block, or else a directory, which needs no file descriptor.
#[cold]
pub(crate) fn mark(disk: &Disk, path: &Path) {
    let marker = path.with_added_extension(EXTENSION);
    if let Err(error) = disk.open(&marker, OpenMode::ReadWriteOrCreate)
        && disk.make_directory(&marker).is_err()
    {
        tracing::warn!(path = %path.display(), %error, "failed sync not recorded: mount the disk again before the node restarts");
    }
}
