//! `.snapshot`: the producers of a log at an offset, so that only later batches have to be replayed.
//!
//! A file is written at the start of a segment, at a clean stop and after recovery. Files that are not at the start of
//! a segment are leftovers, of which only one above all segments is kept.
//!
//! Kafka's format has only the last batch of each producer, but a producer may retry five. The earlier ones follow the entries, within the
//! checksum, where Kafka does not read.

use std::collections::{BTreeMap, BTreeSet};

use std::io::{self, IoSlice};
use std::path::PathBuf;

use ::io::disk::OpenMode;
use bytes::Buf;
use record::checksum::crc32c;
use replication::ProducerState;
use replication::producer_state::{BatchMetadata, ProducerEntry};
use types::{Offset, ProducerEpoch, ProducerId};

use crate::LogError;
use crate::files::{DELETED, FileKind, LogDirectory};
use crate::segment::emptied;

const VERSION: i16 = 1;
/// Bytes of version and checksum, which the checksum does not cover.
const UNCOVERED: usize = 6;
const HEAD: usize = UNCOVERED + 4;
const ENTRY: usize = 46;
/// Bytes of an earlier batch: producer id, last sequence, last offset, offset delta, timestamp.
const EARLIER: usize = 32;

/// Encodes producers by ascending id.
pub(crate) fn encode<'a>(producers: impl ExactSizeIterator<Item = &'a ProducerEntry>) -> Vec<u8> {
    let mut bytes = Vec::with_capacity(HEAD + ENTRY * producers.len());
    bytes.extend_from_slice(&VERSION.to_be_bytes());
    bytes.extend_from_slice(&[0; 4]);
    bytes.extend_from_slice(&u32::try_from(producers.len()).unwrap_or(u32::MAX).to_be_bytes());
    let mut earlier = Vec::new();
    for producer in producers {
        let last = producer.last_batch();
        bytes.extend_from_slice(&producer.producer_id.0.to_be_bytes());
        bytes.extend_from_slice(&producer.producer_epoch.0.to_be_bytes());
        bytes.extend_from_slice(&producer.last_sequence().to_be_bytes());
        bytes.extend_from_slice(&last.map_or(-1, |batch| batch.last_offset.0).to_be_bytes());
        bytes.extend_from_slice(&last.map_or(0, |batch| batch.offset_delta).to_be_bytes());
        bytes.extend_from_slice(&producer.last_timestamp_ms.to_be_bytes());
        bytes.extend_from_slice(&producer.coordinator_epoch.to_be_bytes());
        let first_offset = producer.current_transaction_first_offset;
        bytes.extend_from_slice(&first_offset.map_or(-1, |offset| offset.0).to_be_bytes());
        for batch in producer.batches().rev().skip(1).rev() {
            earlier.extend_from_slice(&producer.producer_id.0.to_be_bytes());
            earlier.extend_from_slice(&batch.last_sequence.to_be_bytes());
            earlier.extend_from_slice(&batch.last_offset.0.to_be_bytes());
            earlier.extend_from_slice(&batch.offset_delta.to_be_bytes());
            earlier.extend_from_slice(&batch.timestamp_ms.to_be_bytes());
        }
    }
    bytes.append(&mut earlier);
    let checksum = crc32c(&bytes[UNCOVERED..]);
    bytes[2..UNCOVERED].copy_from_slice(&checksum.to_be_bytes());
    bytes
}

/// The producers of a `.snapshot` file of Milena or Apache Kafka; `None` if the bytes are invalid.
pub fn decode(bytes: &[u8]) -> Option<Vec<ProducerEntry>> {
    let (version, rest) = bytes.split_first_chunk::<2>()?;
    let (checksum, rest) = rest.split_first_chunk::<4>()?;
    let (count, entries) = rest.split_first_chunk::<4>()?;
    let is_intact = i16::from_be_bytes(*version) == VERSION && u32::from_be_bytes(*checksum) == crc32c(rest);
    let length = usize::try_from(u32::from_be_bytes(*count)).ok()?.checked_mul(ENTRY)?;
    let (entries, earlier) = entries.split_at_checked(length).filter(|_| is_intact)?;
    let mut earlier = earlier.as_chunks::<EARLIER>().0.iter().peekable();
    let decode_entry = |entry: &[u8; ENTRY]| {
        let mut fields = entry.as_slice();
        let mut producer = ProducerEntry::empty(ProducerId(fields.get_i64()));
        let epoch = ProducerEpoch(fields.get_i16());
        while let Some(batch) = earlier.next_if(|batch| batch[..8] == entry[..8]) {
            producer.add_batch(epoch, decode_batch(&mut &batch[8..]));
        }
        let last = decode_batch(&mut fields);
        if last.last_offset.0 >= 0 {
            producer.add_batch(epoch, last);
        }
        producer.producer_epoch = epoch;
        producer.last_timestamp_ms = last.timestamp_ms;
        producer.coordinator_epoch = fields.get_i32();
        producer.current_transaction_first_offset = Some(Offset(fields.get_i64())).filter(|it| it.0 >= 0);
        producer
    };
    Some(entries.as_chunks::<ENTRY>().0.iter().map(decode_entry).collect())
}

fn decode_batch(fields: &mut &[u8]) -> BatchMetadata {
    BatchMetadata {
        last_sequence: fields.get_i32(),
        last_offset: Offset(fields.get_i64()),
        offset_delta: fields.get_i32(),
        timestamp_ms: fields.get_i64(),
    }
}

/// The snapshot files of one log.
#[derive(Debug)]
pub(crate) struct ProducerSnapshots {
    directory: LogDirectory,
    /// The files by offset, and whether their content is durable.
    files: BTreeMap<Offset, Durability>,
    /// Offset of the newest snapshot from which the state was loaded, or to which it was saved.
    last_offset: Offset,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Durability {
    Synced,
    Unsynced,
}

impl ProducerSnapshots {
    pub(crate) fn new(directory: LogDirectory, files: impl IntoIterator<Item = Offset>) -> Self {
        let files = files.into_iter().map(|offset| (offset, Durability::Synced)).collect();
        Self { directory, files, last_offset: Offset(0) }
    }

    pub(crate) fn latest(&self) -> Option<Offset> {
        self.files.last_key_value().map(|(offset, _)| *offset)
    }

    pub(crate) fn offsets(&self) -> BTreeSet<Offset> {
        self.files.keys().copied().collect()
    }

    /// Records that snapshots up to `offset` need not be written.
    pub(crate) fn set_last_offset(&mut self, offset: Offset) {
        self.last_offset = offset;
    }

    /// Writes a snapshot of `state` if it has advanced since the last; it is durable after [`Self::sync`].
    pub(crate) fn take(&mut self, state: &ProducerState) -> Result<(), LogError> {
        if state.end_offset() <= self.last_offset {
            return Ok(());
        }
        let path = self.path(state.end_offset());
        let content = encode(state.producers());
        let file = self.directory.disk.open(&path, OpenMode::ReadWriteOrCreate);
        let written = file.and_then(emptied).and_then(|file| file.append(&mut [IoSlice::new(&content)], 0));
        if let Err(error) = written {
            // An incomplete snapshot is useless. If it cannot be removed, a start finds it damaged.
            let _ = self.remove(state.end_offset());
            return Err(LogError::io(&path)(error));
        }
        self.files.insert(state.end_offset(), Durability::Unsynced);
        self.last_offset = state.end_offset();
        Ok(())
    }

    /// The files whose content is not durable yet; the caller syncs them and then calls [`Self::mark_synced`].
    pub(crate) fn unsynced(&self) -> Vec<(Offset, PathBuf)> {
        let unsynced = self.files.iter().filter(|(_, durability)| **durability == Durability::Unsynced);
        unsynced.map(|(offset, _)| (*offset, self.path(*offset))).collect()
    }

    /// Has the next flush sync the file at `offset`, if there is one.
    pub(crate) fn mark_unsynced(&mut self, offset: Offset) {
        if let Some(durability) = self.files.get_mut(&offset) {
            *durability = Durability::Unsynced;
        }
    }

    pub(crate) fn mark_synced(&mut self, offset: Offset) {
        if let Some(durability) = self.files.get_mut(&offset) {
            *durability = Durability::Synced;
        }
    }

    /// The newest intact snapshot; removes damaged ones.
    pub(crate) fn load_latest(&mut self) -> Result<Option<(Offset, Vec<ProducerEntry>)>, LogError> {
        while let Some(offset) = self.latest() {
            let path = self.path(offset);
            match self.directory.disk.read(&path) {
                Ok(content) => match decode(&content) {
                    Some(producers) => return Ok(Some((offset, producers))),
                    None => {
                        tracing::warn!(path = %path.display(), "removing a corrupt producer snapshot");
                        self.remove(offset)?;
                    }
                },
                Err(error) if error.kind() == io::ErrorKind::NotFound => drop(self.files.remove(&offset)),
                Err(error) => return Err(LogError::io(&path)(error)),
            }
        }
        Ok(None)
    }

    /// The files at or below `offset`, the newest first.
    pub(crate) fn up_to(&self, offset: Offset) -> Vec<(Offset, PathBuf)> {
        self.files.range(..=offset).rev().map(|(offset, _)| (*offset, self.path(*offset))).collect()
    }

    /// Writes a snapshot of `state` that is durable at once, with its name.
    pub(crate) fn take_durably(&mut self, state: &ProducerState) -> Result<(), LogError> {
        let path = self.path(state.end_offset());
        self.directory
            .disk
            .write_atomically(&path, &encode(state.producers()))
            .map_err(LogError::io(&path))?;
        self.files.insert(state.end_offset(), Durability::Synced);
        Ok(())
    }

    /// Removes the snapshots for which `is_out_of_range` is true.
    pub(crate) fn remove_where(&mut self, is_out_of_range: impl Fn(Offset) -> bool) -> Result<(), LogError> {
        for offset in self.offsets().into_iter().filter(|offset| is_out_of_range(*offset)) {
            self.remove(offset)?;
        }
        Ok(())
    }

    /// Removes snapshots that are not at the start of a segment, except the newest `kept` above all of them.
    pub(crate) fn remove_strays(&mut self, segments: &BTreeSet<Offset>, kept: usize) -> Result<(), LogError> {
        let mut strays: Vec<Offset> =
            self.files.keys().copied().filter(|offset| !segments.contains(offset)).collect();
        for _ in 0..kept {
            if strays.last() > segments.last() {
                strays.pop();
            }
        }
        strays.into_iter().try_for_each(|offset| self.remove(offset))
    }

    /// Marks the snapshot at `offset` for removal; `None` if there is none.
    pub(crate) fn mark_deleted(&mut self, offset: Offset) -> Result<Option<PathBuf>, LogError> {
        if self.files.remove(&offset).is_none() {
            return Ok(None);
        }
        let from = self.path(offset);
        let to = self.directory.file(offset, FileKind::ProducerSnapshot, DELETED);
        match self.directory.disk.rename(&from, &to) {
            Ok(()) => Ok(Some(to)),
            Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(None),
            Err(error) => Err(LogError::io(&from)(error)),
        }
    }

    fn remove(&mut self, offset: Offset) -> Result<(), LogError> {
        self.files.remove(&offset);
        let path = self.path(offset);
        match self.directory.disk.remove_file(&path) {
            Err(error) if error.kind() != io::ErrorKind::NotFound => Err(LogError::io(&path)(error)),
            _ => Ok(()),
        }
    }

    fn path(&self, offset: Offset) -> PathBuf {
        self.directory.file(offset, FileKind::ProducerSnapshot, "")
    }
}
