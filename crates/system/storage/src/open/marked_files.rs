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
    file: FileName,
    is_directory: bool,
}

impl Marker {
    pub(super) fn parse(entry: &DirectoryEntry) -> Option<Self> {
        let file = FileName::parse(entry.name.strip_suffix(EXTENSION)?.strip_suffix('.')?)?;
        Some(Self { file, is_directory: entry.is_directory })
    }

    /// Overwrites the marked file with its own content, durably, and removes the marker. After an error, the marker stays.
    ///
    /// Batches are written from where a recovery checks them: a bad sector below `recovery_point` must not keep the log closed.
    #[cold]
    pub(super) fn write_again(
        &self,
        directory: &LogDirectory,
        segments: &[Arc<Segment>],
        recovery_point: Offset,
    ) -> Result<(), LogError> {
        let FileName { base_offset, kind, mark } = self.file;
        let start = match segments.iter().find(|it| kind == FileKind::Log && it.base_offset == base_offset) {
            Some(segment) => segment.check_position(recovery_point)?,
            None => 0,
        };
        let path = directory.file(base_offset, kind, mark);
        match overwrite(&directory.disk, &path, start) {
            // Its segment was deleted.
            Err(error) if error.kind() == io::ErrorKind::NotFound => {}
            written => written.map_err(LogError::io(&path))?,
        }
        let marker = path.with_added_extension(EXTENSION);
        self.remove_if_empty(&directory.disk, &marker).map_err(LogError::io(&marker))
    }

    /// Content was put there by somebody else.
    fn remove_if_empty(&self, disk: &Disk, marker: &Path) -> io::Result<()> {
        match self.is_directory {
            true if disk.read_directory(marker)?.is_empty() => disk.remove_empty_directory(marker),
            false if disk.open(marker, OpenMode::Read)?.is_empty()? => disk.remove_file(marker),
            _ => Ok(()),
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
