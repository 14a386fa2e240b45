//! A downloaded part of a segment, in a file without a name: it is sent like any segment, and ends with the process.

use std::io::IoSlice;
use std::ops::Range;
use std::path::PathBuf;

use ::io::{DiskFile, FileRegion};
use bytes::Bytes;
use record::checksum::Checksum;
use record::{AnyBatch, Batches};
use types::{LeaderEpoch, Offset};

use crate::files::DELETED;
use crate::segment::scan::{CHECK_BYTES, HeaderScan, LOOKUP_BYTES, Located, ScannedFile};
use crate::timestamps::find_from;
use crate::{FoundOffset, IoMode, Log, LogError};

/// The distance between the batches whose positions are kept.
const MARK_BYTES: u64 = 4 << 10;

/// The file of a window while it is downloaded.
#[derive(Debug)]
pub struct WindowFile {
    file: DiskFile,
    /// The directory of the log, for errors.
    path: PathBuf,
    /// The positions of the content in the file. Before `start`, the file has a hole.
    start: u64,
    end: u64,
}

/// Whole batches with right checksums, and the beginning of the next one.
#[derive(Debug)]
pub struct Window {
    file: WindowFile,
    /// The last offsets of some batches, and their positions.
    marks: Vec<(Offset, u64)>,
    /// The position in the file after the last whole batch.
    whole_end: u64,
    offsets: Range<Offset>,
    surprises: Option<u32>,
}

impl Log {
    /// An empty file on the disk of this log, with `room_bytes` in front of its content for [`WindowFile::prepend`].
    ///
    /// # Errors
    /// If the disk fails.
    pub fn window_file(&self, room_bytes: u64) -> Result<WindowFile, LogError> {
        let path = self.path();
        let file = self.directory.disk.unnamed_file(&path, DELETED).map_err(LogError::io(&path))?;
        Ok(WindowFile { file, path, start: room_bytes, end: room_bytes })
    }
}

impl WindowFile {
    /// Adds the next bytes of the segment.
    ///
    /// # Errors
    /// If the disk fails.
    pub fn append(&mut self, pieces: &[Bytes]) -> Result<(), LogError> {
        let mut slices: Vec<_> = pieces.iter().map(|piece| IoSlice::new(piece)).collect();
        self.file.append(&mut slices, self.end).map_err(LogError::io(&self.path))?;
        self.end += pieces.iter().map(|piece| piece.len() as u64).sum::<u64>();
        Ok(())
    }

    /// Adds the bytes of the segment that come before the content. Returns `false` if there is no room for them.
    ///
    /// # Errors
    /// If the disk fails.
    pub fn prepend(&mut self, bytes: &[u8]) -> Result<bool, LogError> {
        let Some(start) = self.start.checked_sub(bytes.len() as u64) else { return Ok(false) };
        self.file.append(&mut [IoSlice::new(bytes)], start).map_err(LogError::io(&self.path))?;
        self.start = start;
        Ok(true)
    }

    /// Verifies the batches. `anchor` is expected to be the first or the last offset of the first one, and `epoch_at` tells the expected
    /// epochs.
    ///
    /// # Errors
    /// [`LogError::Corrupt`] for a damaged batch; or the disk fails.
    pub fn verify(
        self,
        anchor: Offset,
        epoch_at: impl Fn(Offset) -> Option<LeaderEpoch>,
    ) -> Result<Window, LogError> {
        let (mut marks, mut whole_end, mut offsets) =
            (Vec::<(Offset, u64)>::new(), self.start, anchor..anchor);
        let mut surprises: Option<Checksum> = None;
        let mut scan = self.scan(self.start..self.end, CHECK_BYTES);
        while let Some(located @ Located { header, position }) = scan.next()? {
            if !scan.is_intact(&located)? || position > self.start && header.base_offset < offsets.end {
                return Err(LogError::corrupt(&self.path, position, "a corrupt batch"));
            }
            let is_next =
                header.base_offset == offsets.end || position == self.start && header.last_offset == anchor;
            if !is_next || epoch_at(header.base_offset).is_some_and(|epoch| epoch.0 != header.leader_epoch) {
                let digest = surprises.get_or_insert_with(|| Checksum::of_magic(2));
                digest.update(&header.base_offset.0.to_be_bytes());
                digest.update(&header.leader_epoch.to_be_bytes());
            }
            if marks.last().is_none_or(|(_, marked)| position >= marked + MARK_BYTES) {
                marks.push((header.last_offset, position));
            }
            offsets = offsets.start.min(header.base_offset)..header.next_offset();
            whole_end = position + header.size;
        }
        let surprises = surprises.map(|digest| digest.get());
        Ok(Window { file: self, marks, whole_end, offsets, surprises })
    }

    /// All its content.
    pub fn into_region(self) -> FileRegion {
        FileRegion { file: self.file, position: self.start, length: (self.end - self.start) as usize }
    }

    fn scan(&self, range: Range<u64>, read_bytes: usize) -> HeaderScan<'_> {
        HeaderScan::new(ScannedFile::Other(&self.file, &self.path), range.start, range.end, read_bytes)
    }
}

impl Window {
    /// The offsets for which it has all records; empty without a whole batch.
    pub fn offsets(&self) -> Range<Offset> {
        self.offsets.clone()
    }

    /// Bytes in its file.
    pub fn bytes(&self) -> u64 {
        self.file.end - self.file.start
    }

    /// Those of its whole batches.
    pub fn whole_bytes(&self) -> u64 {
        self.whole_end - self.file.start
    }

    /// The bytes of the window up to the end of a region that [`Self::read`] has returned.
    pub fn bytes_through(&self, region: &FileRegion) -> u64 {
        region.position + region.length as u64 - self.file.start
    }

    /// A digest of the offsets and epochs that were not expected; `None` if all were. No checksum covers them, and compaction leaves gaps:
    /// only a second download tells whether they are right.
    pub fn surprises(&self) -> Option<u32> {
        self.surprises
    }

    /// The beginning of the batch after the last whole one. Waits for the disk.
    ///
    /// # Errors
    /// If the disk fails.
    pub fn rest(&self) -> Result<Vec<u8>, LogError> {
        let mut rest = vec![0; (self.file.end - self.whole_end) as usize];
        self.file.file.read_exact_at(&mut rest, self.whole_end).map_err(LogError::io(&self.file.path))?;
        Ok(rest)
    }

    /// Its file, to which more is to be added.
    pub fn into_file(self) -> WindowFile {
        self.file
    }

    /// At most `bytes_max` bytes of the batches with these offsets, or the whole first one if `whole_first_batch` is set; `None` if there
    /// is no such batch. The region is empty if the first batch does not fit.
    ///
    /// # Errors
    /// If the disk fails; [`LogError::NotInMemory`] if it would have to wait and must not.
    pub fn read(
        &self,
        offsets: Range<Offset>,
        (bytes_max, whole_first_batch): (usize, bool),
        io_mode: IoMode,
    ) -> Result<Option<FileRegion>, LogError> {
        let end = self.find(offsets.end, io_mode)?.map_or(self.whole_end, |after| after.position);
        let Some(first) = self.find(offsets.start, io_mode)?.filter(|first| first.position < end) else {
            return Ok(None);
        };
        let length = match first.header.size as usize {
            size if size <= bytes_max => bytes_max.min((end - first.position) as usize),
            size if whole_first_batch => size,
            _ => 0,
        };
        Ok(Some(FileRegion { file: self.file.file.clone(), position: first.position, length }))
    }

    /// The first record that is neither below `from` nor older than `timestamp_ms`. Waits for the disk.
    ///
    /// # Errors
    /// If the disk fails, or the records of a batch are broken.
    pub fn find_timestamp(&self, from: Offset, timestamp_ms: i64) -> Result<Option<FoundOffset>, LogError> {
        find_from(&mut self.scan_from(from), from, timestamp_ms)
    }

    /// Calls `visit` for the batches that end at these offsets, until it returns `false`. Returns whether it has seen all.
    pub(crate) fn each_batch<E: From<LogError>>(
        &self,
        offsets: Range<Offset>,
        visit: &mut dyn FnMut(AnyBatch) -> Result<bool, E>,
    ) -> Result<bool, E> {
        let (mut from, path) = (offsets.start, &self.file.path);
        while let Some(region) = self.read(from..offsets.end, (CHECK_BYTES, true), IoMode::Blocking)? {
            let before = from;
            for batch in Batches::new(region.read().map_err(LogError::io(path))?)
                .map_while(Result::ok)
                .take_while(|it| it.verify_crc().is_ok())
            {
                from = batch.last_offset().plus(1);
                if !visit(batch)? {
                    return Ok(false);
                }
            }
            if from <= before {
                return Err(LogError::corrupt(path, region.position, "a corrupt batch").into());
            }
        }
        Ok(true)
    }

    /// The first batch that ends at or after `offset`.
    fn find(&self, offset: Offset, io_mode: IoMode) -> Result<Option<Located>, LogError> {
        if offset >= self.offsets.end {
            return Ok(None);
        }
        let mut scan = self.scan_from(offset).with(io_mode);
        while let Some(located) = scan.next()? {
            if located.header.last_offset >= offset {
                return Ok(Some(located));
            }
        }
        Ok(None)
    }

    fn scan_from(&self, offset: Offset) -> HeaderScan<'_> {
        let before = &self.marks[..self.marks.partition_point(|(marked, _)| *marked <= offset)];
        self.file.scan(
            before.last().map_or(self.file.start, |(_, position)| *position)..self.whole_end,
            LOOKUP_BYTES,
        )
    }
}
