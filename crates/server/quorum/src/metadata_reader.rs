//! Reads the metadata log batch by batch, on a thread that may block.

use std::collections::BTreeSet;
use std::path::PathBuf;
use std::sync::{Arc, MutexGuard};

use io::disk::OpenMode;
use io::{Disk, DiskFile, FileRegion};
use raft::snapshot::{SnapshotFileName, SnapshotFileState};
use raft::{OffsetAndEpoch, ReplicaLog};
use record::Batches;
use storage::{Log, ReadRequest, ReadUpTo};
use types::{LeaderEpoch, Mutex, Offset};

use crate::metadata_batch::{MetadataBatch, MetadataBatchError};
use crate::metadata_log::MetadataLogError;
use crate::snapshot_file::{Snapshot, SnapshotError};

/// How much of the log is read at once.
const READ_BYTES_MAX: usize = 4 * 1024 * 1024;

/// Reads the metadata log; cheap to clone.
#[derive(Clone, Debug)]
pub struct MetadataReader {
    log: Arc<Log>,
    disk: Disk,
    directory: PathBuf,
    /// Complete snapshots at or after the log's start.
    snapshots: Arc<Mutex<BTreeSet<OffsetAndEpoch>>>,
}

impl MetadataReader {
    pub(crate) fn new(
        log: Arc<Log>,
        disk: Disk,
        directory: PathBuf,
        snapshots: BTreeSet<OffsetAndEpoch>,
    ) -> Self {
        Self { log, disk, directory, snapshots: Arc::new(Mutex::new(snapshots)) }
    }

    /// The directory of the log.
    pub(crate) fn directory(&self) -> &std::path::Path {
        &self.directory
    }

    /// The snapshots, locked.
    pub(crate) fn snapshots(&self) -> MutexGuard<'_, BTreeSet<OffsetAndEpoch>> {
        self.snapshots.lock()
    }

    /// The file of a snapshot and its length; `None` if it has been removed.
    ///
    /// # Errors
    /// Errors of the file system.
    pub(crate) fn open_snapshot(&self, id: OffsetAndEpoch) -> Result<Option<(DiskFile, u64)>, SnapshotError> {
        let path = self.directory.join(SnapshotFileName::new(id, SnapshotFileState::Complete).to_string());
        match self.disk.open(&path, OpenMode::Read).and_then(|file| Ok((file.len()?, file))) {
            Ok((length, file)) => Ok(Some((file, length))),
            Err(error) if error.kind() == std::io::ErrorKind::NotFound => Ok(None),
            Err(source) => Err(SnapshotError::Io { path, source }),
        }
    }

    /// Up to `bytes_max` bytes of whole batches from the one with `offset` on, at least one batch; `None` at the log's end.
    ///
    /// # Errors
    /// If the log cannot be read.
    pub fn read(&self, offset: Offset, bytes_max: usize) -> Result<Option<FileRegion>, MetadataLogError> {
        let request =
            ReadRequest { from: offset, bytes_max, up_to: ReadUpTo::LogEnd, whole_first_batch: true };
        Ok(self.log.read(request)?.region)
    }

    /// Reads a snapshot.
    ///
    /// # Errors
    /// If it is damaged.
    pub fn read_snapshot(&self, id: OffsetAndEpoch) -> Result<Snapshot, SnapshotError> {
        Snapshot::read(&self.disk, &self.directory, id)
    }

    /// The first batch of the last epoch, in which its leader has told the voters that it knew; `None` if the log no longer has it.
    ///
    /// # Errors
    /// If it is damaged or cannot be read.
    pub(crate) fn opening_of_last_epoch(&self) -> Result<Option<MetadataBatch>, MetadataLogError> {
        let entries = self.log.epoch_entries();
        let last = entries.last().filter(|last| last.start_offset >= self.log.log_start_offset());
        let Some(region) = last.map(|last| self.read(last.start_offset, 1)).transpose()?.flatten() else {
            return Ok(None);
        };
        let path = || self.directory.clone();
        let bytes = region.read().map_err(|source| MetadataLogError::Io { path: path(), source })?;
        let batch = Batches::new(bytes).next().transpose().map_err(MetadataBatchError::from);
        let batch = batch.and_then(|batch| batch.as_ref().map(MetadataBatch::read).transpose());
        let offset = last.map_or(Offset(0), |last| last.start_offset);
        batch.map_err(|source| MetadataLogError::Batch { path: path(), offset, source })
    }

    /// Calls `visit` with every whole batch up to `end`, and only with the records from `offset` on.
    ///
    /// # Errors
    /// If a batch is damaged or cannot be read; and the errors of `visit`.
    pub fn visit_batches<E: From<MetadataLogError>>(
        &self,
        offset: Offset,
        end: Offset,
        mut visit: impl FnMut(MetadataBatch) -> Result<(), E>,
    ) -> Result<(), E> {
        let mut next = offset;
        while next < end {
            let Some(region) = self.read(next, READ_BYTES_MAX)? else { return Ok(()) };
            let bytes = region
                .read()
                .map_err(|source| MetadataLogError::Io { path: self.directory.clone(), source })?;
            for batch in Batches::new(bytes) {
                let batch =
                    batch.map_err(MetadataBatchError::from).and_then(|batch| MetadataBatch::read(&batch));
                let mut batch = batch.map_err(|source| MetadataLogError::Batch {
                    path: self.directory.clone(),
                    offset: next,
                    source,
                })?;
                if batch.next_offset > end {
                    return Ok(());
                }
                // The first batch of a read begins before the requested offset if a snapshot of another program ends within it.
                if batch.next_offset > next {
                    batch.content.forget_before(next);
                    next = batch.next_offset;
                    visit(batch)?;
                }
            }
        }
        Ok(())
    }
}

impl ReplicaLog for MetadataReader {
    fn start_offset(&self) -> Offset {
        self.log.log_start_offset()
    }

    fn end(&self) -> OffsetAndEpoch {
        let epoch = self.log.latest_epoch().or_else(|| self.newest_snapshot().map(|newest| newest.epoch));
        OffsetAndEpoch::new(self.log.log_end_offset(), epoch.unwrap_or(LeaderEpoch(0)))
    }

    fn end_of_epoch(&self, epoch: LeaderEpoch) -> OffsetAndEpoch {
        match (self.log.end_offset_for_epoch(epoch), self.oldest_snapshot()) {
            // The records before the log are in the snapshot, whose epoch is not in the log.
            (Some(end), Some(snapshot)) if end.end_offset == snapshot.offset && epoch == snapshot.epoch => {
                snapshot
            }
            (Some(end), _) => OffsetAndEpoch::new(end.end_offset, end.epoch),
            (None, _) => self.end(),
        }
    }

    fn oldest_snapshot(&self) -> Option<OffsetAndEpoch> {
        self.snapshots().first().copied()
    }

    fn newest_snapshot(&self) -> Option<OffsetAndEpoch> {
        self.snapshots().last().copied()
    }
}

#[cfg(test)]
mod tests {
    use bytes::Bytes;

    use super::*;
    use crate::fixture::{NOW_MS, Node};
    use crate::metadata_batch::{BatchContent, data_batch};
    use crate::metadata_log::MetadataLog;

    #[test]
    fn a_visit_may_begin_within_a_batch() {
        let node = Node::formatted(Vec::new());
        let options = &node.options;
        let log =
            MetadataLog::open(&options.disk, &node.data_directory, &options.log, &options.entropy, NOW_MS)
                .expect("formatted");
        let values = [b"a", b"b", b"c"].map(|value| Bytes::from_static(value));
        let batch = data_batch(Offset(0), LeaderEpoch(1), NOW_MS, &values).expect("small");
        log.appender().append_and_flush(vec![vec![batch]], LeaderEpoch(1), NOW_MS).expect("durable");
        let mut seen = Vec::new();
        let visited = log.reader().visit_batches(Offset(1), Offset(3), |batch| {
            if let BatchContent::Data(records) = batch.content {
                seen.extend(records);
            }
            Ok::<_, MetadataLogError>(())
        });
        visited.expect("read");
        assert_eq!(seen, [(Offset(1), values[1].clone()), (Offset(2), values[2].clone())]);
    }
}
