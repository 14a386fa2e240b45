//! The data directories of `--ephemeral`: temporary ones, which the node removes at its end.
//!
//! A killed node leaves its directory behind. The next node with `--ephemeral` removes it.

use std::fs;
use std::os::unix::fs::{MetadataExt, PermissionsExt};
use std::path::Path;

use io::Disk;
use rustix::process::getuid;
use storage::log_dirs::DataDirectory;
use tempfile::TempDir;

/// The beginning of their names, which nobody else gives to a directory.
const PREFIX: &str = "milena-ephemeral-";

/// Creates an empty directory.
///
/// # Errors
/// If there is no temporary directory that this user can write to.
pub(crate) fn directory() -> std::io::Result<TempDir> {
    private_directory(PREFIX)
}

/// Creates a temporary directory that only this user can enter.
pub(crate) fn private_directory(prefix: &str) -> std::io::Result<TempDir> {
    tempfile::Builder::new().prefix(prefix).permissions(fs::Permissions::from_mode(0o700)).tempdir()
}

/// Removes the directories beside `own` that killed nodes have left. What cannot be removed stays.
pub(crate) fn remove_left(own: &Path) {
    let Some(beside) = own.parent().and_then(|parent| fs::read_dir(parent).ok()) else { return };
    for path in beside.flatten().map(|entry| entry.path()) {
        if path == own || !is_left(&path) {
            continue;
        }
        // Nobody can start a node there meanwhile.
        let Ok(_lock) = DataDirectory::lock(Disk::Real, &path) else { continue };
        if fs::remove_dir_all(&path).is_ok() {
            tracing::debug!(path = %path.display(), "the directory of a killed node is removed");
        }
    }
}

/// Whether a node of this user made the directory. A node locks its directory before it writes `meta.properties`, so that one with this file
/// and a free lock is in use no more.
fn is_left(path: &Path) -> bool {
    let has_name = path.file_name().is_some_and(|name| name.to_string_lossy().starts_with(PREFIX));
    has_name
        && fs::symlink_metadata(path).is_ok_and(|it| it.is_dir() && it.uid() == getuid().as_raw())
        && [".lock", "meta.properties"].iter().all(|file| path.join(file).is_file())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_directories_of_ended_nodes_are_removed() {
        let folder = tempfile::tempdir().expect("a temporary directory");
        let make = |name: &str, files: &[&str]| {
            let path = folder.path().join(name);
            fs::create_dir(&path).expect("made");
            let ids = "version=1\ncluster.id=abcdefghijklmnopqrstuv\nnode.id=1\n";
            let text = |file: &str| if file == ".lock" { "" } else { ids };
            files.iter().for_each(|file| fs::write(path.join(file), text(file)).expect("written"));
            path
        };
        let files = [".lock", "meta.properties"];
        let own = make("milena-ephemeral-own", &files);
        let left = make("milena-ephemeral-left", &files);
        let kept = [
            make("milena-ephemeral-begins", &[".lock"]),
            make("milena-ephemeral-other", &[]),
            make("milena-data", &files),
        ];
        remove_left(&own);
        assert!(!left.exists());
        assert!(own.exists() && kept.iter().all(|path| path.exists()));
    }
}
