//! The common part of the offset index and the time index: entries of one size, relative to a segment's first offset,
//! in ascending order.

use std::marker::PhantomData;

use types::Offset;

use super::entry_file::EntryFile;
use crate::files::{FileKind, LogDirectory};
use crate::segment_file::SegmentFile;
use crate::{IoMode, LogError};

/// An entry that takes `N` bytes of the file.
pub(crate) trait SortedEntry<const N: usize>: Copy {
    /// The kind of its file.
    const KIND: FileKind;

    /// The value before the first entry of a segment.
    fn before_all(base_offset: Offset) -> Self;

    fn decode(bytes: &[u8; N], base_offset: Offset) -> Self;

    fn offset(&self) -> Offset;

    /// Whether this entry may follow `before`.
    fn may_follow(&self, before: &Self) -> bool;
}

/// An index of a segment. The meaning of its entries is described at their type.
#[derive(Debug)]
pub(crate) struct SortedIndex<E, const N: usize> {
    pub(super) entries: EntryFile<N>,
    pub(super) base_offset: Offset,
    entry: PhantomData<fn() -> E>,
}

impl<E: SortedEntry<N>, const N: usize> SortedIndex<E, N> {
    pub(crate) fn new(directory: LogDirectory, base_offset: Offset) -> Self {
        Self { entries: EntryFile::new(directory, base_offset, E::KIND), base_offset, entry: PhantomData }
    }

    /// Size of all entries in bytes.
    pub(crate) fn bytes(&self) -> Result<usize, LogError> {
        Ok(self.entries.len()? * N)
    }

    /// All entries, as they are in the file.
    pub(crate) fn content(&self) -> Result<Vec<u8>, LogError> {
        self.entries.content()
    }

    /// The last entry; the initial value if there is none.
    pub(crate) fn last(&self) -> Result<E, LogError> {
        Ok(self.entries.last()?.map_or(E::before_all(self.base_offset), |bytes| self.decode(&bytes)))
    }

    /// The last of the leading entries for which `is_in` is true; the initial value if there is none.
    pub(super) fn last_where(&self, is_in: impl Fn(&E) -> bool, io_mode: IoMode) -> Result<E, LogError> {
        let before_all = E::before_all(self.base_offset);
        let Some(number) = self.count_where(is_in, io_mode)?.checked_sub(1) else { return Ok(before_all) };
        Ok(self.entries.entry(number, io_mode)?.map_or(before_all, |bytes| self.decode(&bytes)))
    }

    /// The number of leading entries for which `is_in` is true.
    pub(super) fn count_where(&self, is_in: impl Fn(&E) -> bool, io_mode: IoMode) -> Result<usize, LogError> {
        self.entries.partition_point(|bytes| is_in(&self.decode(bytes)), io_mode)
    }

    /// An offset in the format of entries.
    pub(super) fn relative(&self, offset: Offset, position: u64) -> Result<i32, LogError> {
        let relative = i32::try_from(offset.0 - self.base_offset.0);
        relative.map_err(|_| self.refused(position, "an offset too far from the segment's first"))
    }

    /// The file.
    pub(crate) fn file(&self) -> &SegmentFile {
        self.entries.file()
    }

    pub(super) fn refused(&self, position: u64, reason: &'static str) -> LogError {
        LogError::corrupt(self.entries.path(), position, reason)
    }

    /// Removes entries at and above `offset`.
    pub(crate) fn truncate_to(&self, offset: Offset) -> Result<(), LogError> {
        let kept = self.count_where(|entry| entry.offset() < offset, IoMode::Blocking)?;
        self.entries.truncate(kept)
    }

    /// Removes entries from the first one that does not ascend.
    pub(crate) fn truncate_unless_ascending(&self) -> Result<(), LogError> {
        self.entries.truncate_unless(|before, entry| self.decode(entry).may_follow(&self.decode(before)))
    }

    pub(crate) fn reset(&self) -> Result<(), LogError> {
        self.entries.reset()
    }

    /// Whether [`Self::write_out`] is due because of the entries in memory.
    pub(crate) fn is_write_due(&self) -> bool {
        self.entries.is_write_due()
    }

    pub(crate) fn write_out(&self) -> Result<(), LogError> {
        self.entries.write_out()
    }

    /// Like [`Self::write_out`], and closes the file and drops the entries.
    pub(crate) fn release(&self) -> Result<(), LogError> {
        self.entries.release()
    }

    pub(crate) fn sync(&self) -> Result<(), LogError> {
        self.entries.sync()
    }

    pub(crate) fn sync_changes(&self) -> Result<(), LogError> {
        self.entries.sync_changes()
    }

    pub(super) fn decode(&self, bytes: &[u8; N]) -> E {
        E::decode(bytes, self.base_offset)
    }
}
