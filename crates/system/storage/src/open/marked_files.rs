//! Writes the files again that have a marker of [`crate::failed_syncs`].

use std::io::{self, IoSlice};
use std::path::Path;
use std::sync::Arc;

use ::io::Disk;
use ::io::disk::{DirectoryEntry, OpenMode};
use types::Offset;

use crate::LogError;
use crate::failed_syncs::EXTENSION;
use crate::files::{FileKind, FileName, LogDirectory};
use crate::segment::Segment;

const CHUNK_BYTES: usize = 1 << 20;

/// An entry of a log's directory that has the name of a marker.
#[derive(Debug)]
pub(super) struct Marker {
    name: String,
    is_directory: bool,
    file: FileName,
    /// The log's recovery point when the sync failed; `None` for the whole file.
    recovery_point: Option<Offset>,
}

impl Marker {
    pub(super) fn parse(entry: &DirectoryEntry) -> Option<Self> {
        let stem = entry.name.strip_suffix(EXTENSION)?.strip_suffix('.')?;
        let (before, last) = stem.rsplit_once('.')?;
        let recovery_point = last.parse().ok().map(Offset);
        let file = FileName::parse(if recovery_point.is_some() { before } else { stem })?;
        Some(Self { name: entry.name.clone(), is_directory: entry.is_directory, file, recovery_point })
    }

    /// Overwrites the marked file with its own content, durably, and removes the marker. After an error, the marker stays.
    ///
    /// Batches are written from where a recovery would check them: a bad sector below the recovery point must not keep the log closed.
    #[cold]
    pub(super) fn write_again(
        &self,
        directory: &LogDirectory,
        segments: &[Arc<Segment>],
    ) -> Result<(), LogError> {
        let (disk, marker) = (&directory.disk, directory.path().join(&self.name));
        // An entry with content belongs to somebody else.
        if !self.is_empty(disk, &marker).map_err(LogError::io(&marker))? {
            return Ok(());
        }
        let FileName { base_offset, kind, mark } = self.file;
        let segment = segments.iter().find(|it| kind == FileKind::Log && it.base_offset == base_offset);
        let start = match segment.zip(self.recovery_point) {
            Some((segment, recovery_point)) => segment.check_position(recovery_point)?,
            None => 0,
        };
        let path = directory.file(base_offset, kind, mark);
        match overwrite(disk, &path, start) {
            // Its segment was deleted.
            Err(error) if error.kind() == io::ErrorKind::NotFound => {}
            written => written.map_err(LogError::io(&path))?,
        }
        let remove = if self.is_directory { Disk::remove_empty_directory } else { Disk::remove_file };
        remove(disk, &marker).map_err(LogError::io(&marker))
    }

    fn is_empty(&self, disk: &Disk, marker: &Path) -> io::Result<bool> {
        match self.is_directory {
            true => Ok(disk.read_directory(marker)?.is_empty()),
            false => disk.open(marker, OpenMode::Read)?.is_empty(),
        }
    }
}

fn overwrite(disk: &Disk, path: &Path, start: u64) -> io::Result<()> {
    let (file, modified_ms) = (disk.open(path, OpenMode::ReadWrite)?, disk.modified_ms(path)?);
    tracing::warn!(path = %path.display(), "writing a file again, because its last sync has failed");
    let mut chunk = vec![0; CHUNK_BYTES];
    for position in (start..file.len()?).step_by(CHUNK_BYTES) {
        let length = file.read_at(&mut chunk, position)?;
        file.append(&mut [IoSlice::new(&chunk[..length])], position)?;
    }
    // Retention uses it for batches without timestamps. Only the file's owner may set it; a later time only delays the deletion.
    let _ = file.set_modified_ms(modified_ms);
    file.sync()
}
