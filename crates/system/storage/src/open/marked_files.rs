//! Writes the files again that have a marker of [`crate::failed_syncs`].

use std::io::{self, IoSlice};
use std::path::Path;
use std::sync::Arc;

use ::io::Disk;
use ::io::disk::{DirectoryEntry, OpenMode};
use types::Offset;

use crate::failed_syncs::EXTENSION;
use crate::files::{FileKind, FileName, LogDirectory};
use crate::segment::Segment;
use crate::{LogError, OpenOptions};

const CHUNK_BYTES: usize = 1 << 20;
const LOST_BATCHES: &str = "a failed sync has lost batches that were later checkpointed as durable; \
    replace this replica. Without the marker *.unsynced, the log opens with the corruption, or loses all records from there on";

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
        options: &OpenOptions,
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
        if let Some((segment, recovery_point)) = segment.zip(self.recovery_point) {
            check_skipped_batches(segment, start, recovery_point, options)?;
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

/// Checks the batches that the recovery skips, because Apache Kafka has moved the checkpoint past them. Lost pages that have left the
/// cache read as zeros. The log is not truncated there: that would delete all records that Kafka has acknowledged since.
fn check_skipped_batches(
    segment: &Segment,
    start: u64,
    durable_end: Offset,
    options: &OpenOptions,
) -> Result<(), LogError> {
    let skipped_end = if options.had_clean_shutdown { Offset(i64::MAX) } else { options.recovery_point };
    if durable_end < skipped_end
        && let Some(position) = segment.first_damage(start, durable_end..skipped_end)?
    {
        return Err(LogError::corrupt(segment.path(), position, LOST_BATCHES));
    }
    Ok(())
}

/// Some kernels refuse to read a lost page that has left the cache. It is not replaced with zeros, because it may begin with durable bytes.
fn with_remedy(error: io::Error) -> io::Error {
    io::Error::new(
        error.kind(),
        format!("{error}; its last sync has failed: stop the node, and mount the disk again or reboot"),
    )
}

fn overwrite(disk: &Disk, path: &Path, start: u64) -> io::Result<()> {
    let (file, modified_ms) = (disk.open(path, OpenMode::ReadWrite)?, disk.modified_ms(path)?);
    tracing::warn!(path = %path.display(), "writing a file again, because its last sync has failed");
    let mut chunk = vec![0; CHUNK_BYTES];
    for position in (start..file.len()?).step_by(CHUNK_BYTES) {
        let length = file.read_at(&mut chunk, position).map_err(with_remedy)?;
        file.append(&mut [IoSlice::new(&chunk[..length])], position)?;
    }
    // Retention uses it for batches without timestamps. Only the file's owner may set it; a later time only delays the deletion.
    let _ = file.set_modified_ms(modified_ms);
    file.sync()
}
