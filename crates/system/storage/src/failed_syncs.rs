//! Files whose sync has failed are written again when their log is opened.
//!
//! Linux keeps the pages that it could not write in its cache, and marks them as written. A new process would read intact batches there,
//! and its first sync would succeed without writing them. So a failed sync leaves an empty marker beside the file.
//!
//! The marker must outlast the cache only if Kafka moves the checkpoint. With a journal, the sync of that file commits the marker, too.
//! Without one, ext4 needs a sync of the marker and one of its directory. Both are tried, but the disk may refuse them as well.

use std::io;
use std::path::Path;

use ::io::Disk;
use ::io::disk::OpenMode;
use types::Offset;

/// How the name of a marker ends: it is `FILE.unsynced`, or `FILE.OFFSET.unsynced` if the batches below that offset were durable.
pub(crate) const EXTENSION: &str = "unsynced";

/// Leaves the marker of a file: an empty file, which needs no block, or else a directory, which needs no file descriptor.
///
/// The name keeps the recovery point, because Apache Kafka ignores the marker and may move the checkpointed one past the lost pages.
#[cold]
pub(crate) fn mark(disk: &Disk, path: &Path, recovery_point: Option<Offset>) {
    let offset = recovery_point.map(|it| format!("{it}.")).unwrap_or_default();
    let marker = path.with_added_extension(offset + EXTENSION);
    if let Err(error) = create_empty(disk, &marker) {
        tracing::warn!(marker = %marker.display(), %error, "failed sync not recorded: mount the disk again before the node restarts");
        return;
    }
    _ = match disk.open(&marker, OpenMode::ReadWrite) {
        Ok(file) => file.sync(),
        Err(_) => disk.sync_directory(&marker),
    };
    if let Some(directory) = marker.parent() {
        _ = disk.sync_directory(directory);
    }
}

/// Fails if an entry with content has the name, because the start ignores such an entry.
fn create_empty(disk: &Disk, marker: &Path) -> io::Result<()> {
    let has_content = match disk.open(marker, OpenMode::ReadWriteOrCreate) {
        Ok(file) => !file.is_empty()?,
        Err(error) => {
            disk.make_directory(marker).map_err(|_| error)?;
            disk.read_directory(marker).is_ok_and(|entries| !entries.is_empty())
        }
    };
    if has_content { Err(io::ErrorKind::AlreadyExists.into()) } else { Ok(()) }
}

#[test]
fn a_marker_outlasts_a_power_cut_without_another_sync() {
    for seed in 0..16 {
        let simulated = ::io::disk::SimulatedDisk::default();
        let disk = Disk::Simulated(simulated.clone());
        disk.create_directory(Path::new("/log")).expect("created");
        disk.sync_directory(Path::new("/")).expect("synced");
        mark(&disk, Path::new("/log/file"), None);
        simulated.crash(&::io::Entropy::from_seed(seed));
        assert!(disk.exists(Path::new("/log/file.unsynced")), "{seed}");
    }
}

#[test]
fn an_entry_with_content_is_not_taken_for_the_marker() {
    let disk = Disk::Simulated(::io::disk::SimulatedDisk::default());
    disk.create_directory(Path::new("/log/directory/entry")).expect("created");
    disk.replace(Path::new("/log/file"), b"content").expect("written");
    for (name, is_recorded) in [("file", false), ("directory", false), ("new", true), ("new", true)] {
        assert_eq!(create_empty(&disk, &Path::new("/log").join(name)).is_ok(), is_recorded, "{name}");
    }
}
