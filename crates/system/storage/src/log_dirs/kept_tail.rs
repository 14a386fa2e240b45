//! Saves the end of a log before it is cut with an operator's consent.

use std::io::IoSlice;
use std::path::{Path, PathBuf};

use io::disk::OpenMode;
use record::Batches;
use types::{Offset, TopicPartition};

use super::LogDirs;
use super::directory_name::{DirectoryKind, DirectoryName};
use crate::{Log, LogError, ReadError, ReadRequest, ReadUpTo};

const READ_BYTES: usize = 1 << 20;
const FILE_BYTES_MAX: u64 = 1 << 30;

impl LogDirs {
    /// Copies the batches from `from` on into a new stray directory beside the log, durably, and returns its path; `None` if there are no
    /// such batches. Nothing may be appended meanwhile. A file is named like a segment only after all files are complete.
    ///
    /// # Errors
    /// If the log cannot be read, or the disk refuses. Then the directory is removed.
    pub fn keep_tail(&self, partition: &TopicPartition, from: Offset) -> Result<Option<PathBuf>, ReadError> {
        let Some(log) = self.get(partition).filter(|log| !log.is_empty() && from < log.log_end_offset())
        else {
            return Ok(None);
        };
        let name = DirectoryName::marked(partition.clone(), DirectoryKind::Stray, self.entropy.bytes16());
        let path = log.path().with_file_name(name.to_string());
        let copied = self.copy_tail(&log, from.max(log.log_start_offset()), &path);
        if copied.is_err() {
            _ = self.disk.remove_directory(&path);
        }
        copied.map(|()| Some(path))
    }

    fn copy_tail(&self, log: &Log, mut from: Offset, directory: &Path) -> Result<(), ReadError> {
        let failed = |error| LogError::io(directory)(error);
        self.disk.create_directory(directory).map_err(failed)?;
        let mut parts = Vec::new();
        while from < log.log_end_offset() {
            let path = directory.join(format!("{:020}.part", from.0));
            let (file, mut size) = (self.disk.open(&path, OpenMode::CreateNew).map_err(failed)?, 0);
            while from < log.log_end_offset() && size < FILE_BYTES_MAX {
                let request = ReadRequest {
                    from,
                    bytes_max: READ_BYTES,
                    up_to: ReadUpTo::LogEnd,
                    whole_first_batch: true,
                };
                let bytes = log
                    .read(request)?
                    .region
                    .map(|it| it.read())
                    .transpose()
                    .map_err(failed)?
                    .unwrap_or_default();
                let whole = Batches::new(bytes.clone()).map_while(Result::ok);
                let (length, last) =
                    whole.fold((0, None), |(length, _), it| (length + it.size(), Some(it.last_offset())));
                from = last
                    .ok_or_else(|| LogError::corrupt(log.path(), 0, "no batch where the log has offsets"))?
                    .plus(1);
                file.append(&mut [IoSlice::new(&bytes[..length])], size).map_err(failed)?;
                size += length as u64;
            }
            file.sync().map_err(failed)?;
            parts.push(path);
        }
        for path in parts {
            self.disk.rename(&path, &path.with_extension("log")).map_err(failed)?;
        }
        self.disk.sync_directory(directory).map_err(failed)?;
        Ok(self.disk.sync_directory(directory.parent().unwrap_or(directory)).map_err(failed)?)
    }
}
