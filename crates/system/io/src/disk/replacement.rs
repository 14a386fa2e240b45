//! Replacing a file in steps: many files can be written before the first is synced.

use std::io::{self, IoSlice};
use std::path::{Path, PathBuf};

use super::{Disk, DiskFile, OpenMode};

/// The new content of a file, beside it as `<name>.tmp`.
#[derive(Debug)]
pub struct Replacement {
    disk: Disk,
    path: PathBuf,
    temporary: PathBuf,
    file: DiskFile,
}

impl Replacement {
    pub(super) fn write(disk: &Disk, path: &Path, content: &[u8]) -> io::Result<Self> {
        let mut temporary = path.as_os_str().to_owned();
        temporary.push(".tmp");
        let temporary = PathBuf::from(temporary);
        let file = disk.open(&temporary, OpenMode::ReadWriteOrCreate)?;
        if let DiskFile::Real(file) = &file {
            file.take_owner_of(path, &temporary);
        }
        file.set_len(0)?;
        file.append(&mut [IoSlice::new(content)], 0)?;
        Ok(Self { disk: disk.clone(), path: path.to_owned(), temporary, file })
    }

    /// Makes the content durable. Without this, a power failure after [`Self::finish`] may leave an empty file.
    ///
    /// # Errors
    /// As the file system reports them.
    pub fn sync(&self) -> io::Result<()> {
        self.file.sync()
    }

    /// Replaces the file. Until the directory is synced, a power failure may restore the old content.
    ///
    /// # Errors
    /// As the file system reports them; then the old content is still there.
    pub fn finish(self) -> io::Result<()> {
        self.disk.rename(&self.temporary, &self.path)
    }
}
