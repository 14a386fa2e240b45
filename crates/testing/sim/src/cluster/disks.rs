//! Copies of data directories, and what must hold for their journals.

use std::io::IoSlice;
use std::path::Path;

use io::Disk;
use io::disk::{OpenMode, SimulatedDisk};
use storage::checkpoint::MetaProperties;
use storage::log_dirs::DataDirectory;

use crate::invariants::Violation;

/// Replays a copy of the directory's journal, if it has one: no end of a process may leave doubts.
pub(super) fn check_journal(disk: &SimulatedDisk, directory: &Path) -> Result<(), Violation> {
    let [disk, copy] = [disk.clone(), SimulatedDisk::default()].map(Disk::Simulated);
    if MetaProperties::read(&disk, directory).ok().flatten().is_none_or(|meta| meta.journal.is_none()) {
        return Ok(());
    }
    copy_directory(&disk, &copy, directory).expect("the disks work");
    match DataDirectory::lock(copy, directory).and_then(|mut it| it.replay_journal()) {
        Ok(replayed) if replayed.doubts.is_empty() && replayed.refused.is_empty() => Ok(()),
        other => Err(Violation::new("journals_stay_whole", format!("{other:?}"))),
    }
}

pub(super) fn copy_directory(from: &Disk, to: &Disk, directory: &Path) -> std::io::Result<()> {
    to.create_directory(directory)?;
    for entry in from.read_directory(directory)? {
        let path = directory.join(&entry.name);
        if entry.is_directory {
            copy_directory(from, to, &path)?;
        } else {
            let file = to.open(&path, OpenMode::CreateNew)?;
            file.append(&mut [IoSlice::new(&from.read(&path)?)], 0)?;
            file.set_modified_ms(from.modified_ms(&path)?)?;
            file.sync()?;
        }
    }
    directory.ancestors().try_for_each(|it| to.sync_directory(it))
}
