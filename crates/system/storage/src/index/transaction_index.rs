//! `.txnindex`: the aborted transactions whose markers are in a segment (KIP-98). The file only exists if there is one.

use std::io::IoSlice;
use std::path::PathBuf;
use std::sync::{Arc, MutexGuard};

use ::io::DiskFile;
use types::{Mutex, Offset, ProducerId};

use crate::files::{FileKind, LogDirectory};
use crate::segment_file::SegmentFile;
use crate::{IoMode, LogError};

const ENTRY: usize = 34;
const VERSION: i16 = 0;
/// Entries read at once.
const BLOCK: usize = 256;

/// A transaction whose records a read_committed reader skips.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct AbortedTransaction {
    /// Its producer.
    pub producer_id: ProducerId,
    /// Its first offset in the partition.
    pub first_offset: Offset,
    /// Offset of its marker.
    pub last_offset: Offset,
    /// Last stable offset when the marker was written: transactions that began earlier are before it in the index.
    pub last_stable_offset: Offset,
}

/// The result of a search in one segment.
#[derive(Debug)]
pub(crate) struct AbortedTransactions {
    pub(crate) found: Vec<AbortedTransaction>,
    /// Later segments cannot have more of them.
    pub(crate) is_complete: bool,
}

/// A segment's transaction index.
#[derive(Debug)]
pub(crate) struct TransactionIndex {
    directory: LogDirectory,
    base_offset: Offset,
    file: Arc<SegmentFile>,
    state: Mutex<State>,
}

#[derive(Debug)]
struct State {
    exists: bool,
    /// `None`: not known before the file is read.
    entries: Option<usize>,
    /// The file while it has entries that are not durable: it must not be closed before the sync.
    unsynced: Option<DiskFile>,
    /// Whether the name of the file is durable.
    is_name_synced: bool,
}

impl TransactionIndex {
    /// `exists`: whether the file exists.
    pub(crate) fn new(directory: LogDirectory, base_offset: Offset, exists: bool) -> Self {
        let entries = if exists { None } else { Some(0) };
        let state = State { exists, entries, unsynced: None, is_name_synced: true };
        let file = SegmentFile::new(directory.clone(), base_offset, FileKind::TransactionIndex);
        Self { directory, base_offset, file, state: Mutex::new(state) }
    }

    /// The open file, created if necessary. While it is held, no operation here fails for lack of a file descriptor.
    pub(crate) fn hold(&self) -> Result<DiskFile, LogError> {
        self.file.get_or_create()
    }

    /// Adds a transaction, whose marker must be after those of all others; written at once.
    pub(crate) fn append(&self, transaction: AbortedTransaction) -> Result<(), LogError> {
        let mut state = self.lock();
        let entries = self.known_entries(&mut state)?;
        if entries > 0
            && self.read(entries, entries - 1, 1, IoMode::Blocking)?[0].last_offset >= transaction.last_offset
        {
            return Err(self.corrupt(entries, "markers that do not ascend"));
        }
        let file = self.file.get_or_create()?;
        state.is_name_synced &= std::mem::replace(&mut state.exists, true);
        let written = file.append(&mut [IoSlice::new(&encode(&transaction))], (entries * ENTRY) as u64);
        written.map_err(LogError::io(self.path()))?;
        state.entries = Some(entries + 1);
        state.unsynced = Some(file);
        Ok(())
    }

    /// The aborted transactions that have records in `from..upper_bound`.
    pub(crate) fn collect(
        &self,
        from: Offset,
        upper_bound: Offset,
        io_mode: IoMode,
    ) -> Result<AbortedTransactions, LogError> {
        let mut state = io_mode.lock(&self.state)?;
        io_mode.check_open(state.entries.is_some())?;
        let entries = self.known_entries(&mut state)?;
        let mut found = Vec::new();
        let mut number = 0;
        while number < entries {
            for transaction in self.read(entries, number, BLOCK, io_mode)? {
                number += 1;
                if transaction.last_offset >= from && transaction.first_offset < upper_bound {
                    found.push(transaction);
                }
                if transaction.last_stable_offset >= upper_bound {
                    return Ok(AbortedTransactions { found, is_complete: true });
                }
            }
        }
        Ok(AbortedTransactions { found, is_complete: false })
    }

    /// All entries, as they are in the file; `None` if there are none.
    pub(crate) fn content(&self) -> Result<Option<Vec<u8>>, LogError> {
        let entries = self.known_entries(&mut self.lock())?;
        (entries > 0).then(|| self.file.beginning(entries * ENTRY)).transpose()
    }

    /// The content of a file with these entries.
    pub(crate) fn encode_all(entries: &[AbortedTransaction]) -> Vec<u8> {
        entries.iter().flat_map(encode).collect()
    }

    /// The entries of a whole file; `None` if it has other bytes.
    pub(crate) fn decode_all(content: &[u8]) -> Option<Vec<AbortedTransaction>> {
        let (entries, []) = content.as_chunks::<ENTRY>() else { return None };
        entries.iter().map(decode).collect()
    }

    /// Fails if a transaction ends before the segment begins.
    pub(crate) fn check(&self) -> Result<(), LogError> {
        let entries = self.known_entries(&mut self.lock())?;
        let mut number = 0;
        while number < entries {
            for transaction in self.read(entries, number, BLOCK, IoMode::Blocking)? {
                if transaction.last_offset < self.base_offset {
                    return Err(self.corrupt(number, "a transaction that ends before the segment begins"));
                }
                number += 1;
            }
        }
        Ok(())
    }

    /// Removes transactions whose markers are at or above `offset`.
    pub(crate) fn truncate_to(&self, offset: Offset) -> Result<(), LogError> {
        let mut state = self.lock();
        let entries = self.known_entries(&mut state)?;
        let mut kept = 0;
        while kept < entries {
            if self.read(entries, kept, 1, IoMode::Blocking)?[0].last_offset >= offset {
                break;
            }
            kept += 1;
        }
        self.set_entries(&mut state, kept)
    }

    /// Removes all transactions.
    pub(crate) fn reset(&self) -> Result<(), LogError> {
        self.set_entries(&mut self.lock(), 0)
    }

    /// Makes the entries durable, if there are new ones, and the name of a file that was created for them: nothing else
    /// syncs the directory of an existing segment.
    pub(crate) fn sync(&self) -> Result<(), LogError> {
        let mut state = self.lock();
        if let Some(file) = &state.unsynced {
            self.file.sync(file, None)?;
            state.unsynced = None;
        }
        if !state.is_name_synced {
            let path = self.directory.path();
            self.directory.disk.sync_directory(&path).map_err(LogError::io(&*path))?;
            state.is_name_synced = true;
        }
        Ok(())
    }

    /// Notes that the entries need no sync.
    pub(crate) fn note_durable(&self) {
        self.lock().unsynced = None;
    }

    /// The file, if it exists.
    pub(crate) fn file(&self) -> &SegmentFile {
        &self.file
    }

    /// Whether the file does not exist.
    pub(crate) fn is_absent(&self) -> bool {
        !self.lock().exists
    }

    fn lock(&self) -> MutexGuard<'_, State> {
        self.state.lock()
    }

    /// The number of entries; read from the file if not known yet.
    fn known_entries(&self, state: &mut State) -> Result<usize, LogError> {
        if let Some(entries) = state.entries {
            return Ok(entries);
        }
        let length = self.file.get(IoMode::Blocking)?.len().map_err(LogError::io(self.path()))?;
        let entries = usize::try_from(length).unwrap_or(usize::MAX) / ENTRY;
        state.entries = Some(entries);
        Ok(entries)
    }

    fn set_entries(&self, state: &mut State, entries: usize) -> Result<(), LogError> {
        if state.exists {
            let file = self.file.get(IoMode::Blocking)?;
            file.set_len((entries * ENTRY) as u64).map_err(LogError::io(self.path()))?;
            state.unsynced = Some(file);
        }
        state.entries = Some(entries);
        Ok(())
    }

    /// Up to `count` of the `entries` from `number` on; at least one, if `number` exists.
    fn read(
        &self,
        entries: usize,
        number: usize,
        count: usize,
        io_mode: IoMode,
    ) -> Result<Vec<AbortedTransaction>, LogError> {
        let mut bytes = vec![0; count.min(entries - number) * ENTRY];
        let file = self.file.get(io_mode)?;
        let read = io_mode.read(&file, &mut bytes, (number * ENTRY) as u64, || self.path())?;
        if read < bytes.len() {
            return Err(LogError::io(self.path())(std::io::ErrorKind::UnexpectedEof.into()));
        }
        let (entries, _) = bytes.as_chunks::<ENTRY>();
        let decode = |(index, entry)| {
            decode(entry).ok_or_else(|| self.corrupt(number + index, "an entry of an unknown version"))
        };
        entries.iter().enumerate().map(decode).collect()
    }

    fn path(&self) -> PathBuf {
        self.file.path()
    }

    fn corrupt(&self, number: usize, reason: &'static str) -> LogError {
        LogError::corrupt(self.path(), (number * ENTRY) as u64, reason)
    }
}

fn encode(transaction: &AbortedTransaction) -> [u8; ENTRY] {
    let mut entry = [0; ENTRY];
    entry[..2].copy_from_slice(&VERSION.to_be_bytes());
    let fields = [
        transaction.producer_id.0,
        transaction.first_offset.0,
        transaction.last_offset.0,
        transaction.last_stable_offset.0,
    ];
    for (index, field) in fields.into_iter().enumerate() {
        entry[2 + 8 * index..10 + 8 * index].copy_from_slice(&field.to_be_bytes());
    }
    entry
}

fn decode(entry: &[u8; ENTRY]) -> Option<AbortedTransaction> {
    let version = i16::from_be_bytes([entry[0], entry[1]]);
    let (fields, _) = entry[2..].as_chunks::<8>();
    match fields {
        [producer_id, first_offset, last_offset, last_stable_offset] if version <= VERSION => {
            Some(AbortedTransaction {
                producer_id: ProducerId(i64::from_be_bytes(*producer_id)),
                first_offset: Offset(i64::from_be_bytes(*first_offset)),
                last_offset: Offset(i64::from_be_bytes(*last_offset)),
                last_stable_offset: Offset(i64::from_be_bytes(*last_stable_offset)),
            })
        }
        _ => None,
    }
}
