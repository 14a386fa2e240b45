//! Finds the records of Milena's own features. A controller of Apache Kafka stops when it replays such a level, even if a later record lowers
//! it again.

use std::path::Path;
use std::sync::Arc;

use bytes::Bytes;
use io::Disk;
use metadata::{MetadataRecord, OWN_FEATURES, decode_record};
use raft::snapshot::{SnapshotFileName, SnapshotFileState};
use record::{AnyBatch, Batches, HEADER_SIZE};
use types::{Mutex, Offset};

use crate::METADATA_LOG_DIRECTORY;
use crate::inspection::log_scan::{self, Found};
use crate::metadata_batch::{BatchContent, MetadataBatch, data_values};
use crate::snapshot_file::Snapshot;

/// The type of FeatureLevelRecord, which is the second byte of a value.
const TYPE: u8 = 12;
/// A smaller batch has no room for such a record. Most batches of a log are that small: they have one NoOpRecord.
const BATCH_BYTES_MIN: usize = HEADER_SIZE + 20;

/// The end of the last batch that lowers one of the features, of all that the log has had since it was opened.
#[derive(Clone, Debug, Default)]
pub(crate) struct LastLowering(Arc<Mutex<Option<Offset>>>);

impl LastLowering {
    pub(crate) fn end(&self) -> Option<Offset> {
        *self.0.lock()
    }

    /// Searches a batch that is parsed already.
    pub(crate) fn search_parsed(&self, batch: &MetadataBatch) {
        if let BatchContent::Data(records) = &batch.content
            && records.iter().any(|(_, value)| own_level(value) == Some(0))
        {
            *self.0.lock() = Some(batch.next_offset);
        }
    }

    /// Searches batches of the log. Returns the offset after the last whole one.
    pub(crate) fn search(&self, batches: Bytes) -> Option<Offset> {
        let mut end = None;
        for batch in Batches::new(batches).map_while(Result::ok) {
            end = Some(batch.last_offset().plus(1));
            if batch.size() >= BATCH_BYTES_MIN
                && let AnyBatch::Batch(batch) = batch
                && data_values(&batch).any(|value| own_level(&value) == Some(0))
            {
                *self.0.lock() = end;
            }
        }
        end
    }
}

/// Whether the metadata log of a data directory, or one of its snapshots, has a record of Milena's own features. Changes nothing.
///
/// # Errors
/// If a file cannot be read, or a snapshot is damaged.
pub fn has_own_features(disk: &Disk, data_directory: &Path) -> std::io::Result<bool> {
    let (directory, mut is_found) = (data_directory.join(METADATA_LOG_DIRECTORY), false);
    let scanned = log_scan::scan(disk, &log_scan::segments(disk, &directory)?, &mut |found| {
        if let Found::Batch(batch) = found
            && data_values(&batch).any(|value| own_level(&value).is_some())
        {
            is_found = true;
        }
    });
    scanned.map_err(|(_, error)| error)?;
    for entry in disk.read_directory(&directory)? {
        if !is_found
            && let Some(SnapshotFileName { id, state: SnapshotFileState::Complete }) =
                SnapshotFileName::parse(&entry.name)
        {
            let snapshot = Snapshot::read(disk, &directory, id).map_err(std::io::Error::other)?;
            is_found = snapshot.values.iter().any(|value| own_level(value).is_some());
        }
    }
    Ok(is_found)
}

fn own_level(value: &Bytes) -> Option<i16> {
    match (value.get(1) == Some(&TYPE)).then(|| decode_record(value.clone()))? {
        Ok(MetadataRecord::FeatureLevel(it)) if OWN_FEATURES.contains(&it.name.as_str()) => {
            Some(it.feature_level)
        }
        _ => None,
    }
}
