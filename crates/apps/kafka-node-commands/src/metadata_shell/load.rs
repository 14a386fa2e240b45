//! The image of a file. As in Kafka, a record that cannot be read or replayed is skipped.

use std::fs::File;
use std::sync::Arc;

use kafka_commands::exception::{Outcome, failed};
use metadata::{ImageLoader, MetadataImage, decode_record};
use record::Limits;
use rustix::fs::{FlockOperation, fcntl_lock};
use rustix::io::Errno;

use crate::dump_log::batches::{LogFile, invalid};
use crate::dump_log::named_file::NamedFile;

pub(super) fn image(file: &NamedFile) -> Outcome<Arc<MetadataImage>> {
    let _lock = lock(&file.parent().parent())?;
    let log = LogFile::open(file).map_err(|stop| stop.caught(|exception| exception.of_call().into()))?;
    let (mut rest, mut loader, mut is_empty) = (log.slice(0, i32::MAX)?, ImageLoader::default(), true);
    while let Some(place) = log.next(&mut rest)? {
        let (batch, _) = log.batch(place)?;
        let header = batch.header();
        let Some(header) = header.as_batch().filter(|header| !header.attributes.is_control()) else {
            continue;
        };
        if let Err(error) = batch.verify_crc() {
            tracing::warn!(%error, offset = header.base_offset.0, "a batch is damaged");
        }
        let mut records = batch.records(Limits::default()).map_err(invalid)?;
        while let Some(record) = records.next().map_err(invalid)? {
            let decoded = decode_record(record.value.unwrap_or_default().to_vec().into());
            let replayed = decoded.map_err(|error| error.to_string()).and_then(|decoded| {
                loader.replay(&decoded, record.offset).map_err(|error| error.to_string())
            });
            match replayed {
                Ok(()) => is_empty = false,
                Err(error) => tracing::warn!(error, offset = record.offset.0, "a record is skipped"),
            }
        }
        loader.set_batch(header.partition_leader_epoch.0, header.max_timestamp);
    }
    // Kafka's shell waits for a record, for 15 minutes.
    if is_empty {
        return Err(failed(format!("{file} has no records of the metadata log.")));
    }
    Ok(loader.image())
}

/// Refuses the data directory of a running node, and keeps one from starting. A shared lock needs no right to write.
fn lock(directory: &NamedFile) -> Outcome<Option<File>> {
    let Ok(file) = File::open(directory.path().join(".lock")) else { return Ok(None) };
    match fcntl_lock(&file, FlockOperation::NonBlockingLockShared) {
        Err(Errno::AGAIN | Errno::ACCESS) => Err(failed(format!(
            "Unable to lock {}. Please ensure that no broker or controller process is using this directory before \
             proceeding.",
            directory.absolute()
        ))),
        _ => Ok(Some(file)),
    }
}
