//! Iterates over the batch headers of a segment file with few reads: one buffer at a time, skipping bodies that are
//! larger than the buffer.

use std::path::{Path, PathBuf};

use ::io::DiskFile;

use super::Segment;
use super::header::{BatchHeader, COMMON_LENGTH, LENGTH, Parsed};
use crate::{IoMode, LogError};

/// A read for finding one batch from an index entry: covers the distance between two index entries twice.
pub(crate) const LOOKUP_BYTES: usize = 8 * 1024;
/// A read for iterating over much of a file.
pub(crate) const WALK_BYTES: usize = 256 * 1024;
/// A read for checking all bytes of a file: most batches fit into one.
pub(crate) const CHECK_BYTES: usize = 1024 * 1024;

/// A header and the position of its batch.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Located {
    pub(crate) header: BatchHeader,
    pub(crate) position: u64,
}

/// The source of the headers; its path is only needed for errors, and its file when it is read.
#[derive(Clone, Copy, Debug)]
pub(crate) enum ScannedFile<'a> {
    Segment(&'a Segment),
    Other(&'a DiskFile, &'a Path),
}

impl ScannedFile<'_> {
    pub(crate) fn path(self) -> PathBuf {
        match self {
            Self::Segment(segment) => segment.path(),
            Self::Other(_, path) => path.to_owned(),
        }
    }

    pub(crate) fn open(self, io_mode: IoMode) -> Result<DiskFile, LogError> {
        match self {
            Self::Segment(segment) => segment.file(io_mode),
            Self::Other(file, _) => Ok(file.clone()),
        }
    }
}

/// See the module's text. Ends without an error if the last batch is incomplete, as in Kafka.
pub(crate) struct HeaderScan<'a> {
    scanned: ScannedFile<'a>,
    /// `None` before the first read.
    file: Option<DiskFile>,
    position: u64,
    end: u64,
    buffer: Vec<u8>,
    buffer_start: u64,
    read_bytes: usize,
    io_mode: IoMode,
}

impl<'a> HeaderScan<'a> {
    /// Batches that start at or after `position` and end at or before `end`.
    pub(crate) fn new(scanned: ScannedFile<'a>, position: u64, end: u64, read_bytes: usize) -> Self {
        let (buffer, io_mode) = (Vec::new(), IoMode::Blocking);
        Self { scanned, file: None, position, end, buffer, buffer_start: position, read_bytes, io_mode }
    }

    /// The same, with a choice of whether to wait for the disk.
    pub(crate) fn with(self, io_mode: IoMode) -> Self {
        Self { io_mode, ..self }
    }

    pub(crate) fn scanned(&self) -> ScannedFile<'a> {
        self.scanned
    }

    /// The next header; `None` at the end.
    pub(crate) fn next(&mut self) -> Result<Option<Located>, LogError> {
        let mut wanted = COMMON_LENGTH;
        loop {
            if self.position + wanted as u64 > self.end {
                return Ok(None);
            }
            self.fill(wanted)?;
            let at = (self.position - self.buffer_start) as usize;
            match BatchHeader::parse(&self.buffer[at..]) {
                Parsed::NeedsBytes(needed) if needed > wanted => wanted = needed,
                Parsed::NeedsBytes(_) => return Ok(None),
                Parsed::Corrupt(reason) => {
                    return Err(LogError::corrupt(self.scanned.path(), self.position, reason));
                }
                Parsed::Header(header) if self.position + header.size > self.end => return Ok(None),
                Parsed::Header(header) => {
                    let position = self.position;
                    self.position += header.size;
                    return Ok(Some(Located { header, position }));
                }
            }
        }
    }

    /// The header at `position`; `None` unless the bytes there are the header of a whole batch.
    pub(crate) fn at(&mut self, position: u64) -> Result<Option<Located>, LogError> {
        if position >= self.end {
            return Ok(None);
        }
        self.position = position;
        self.fill((self.end - position).min(LENGTH as u64) as usize)?;
        Ok(match BatchHeader::parse(&self.buffer[(position - self.buffer_start) as usize..]) {
            Parsed::Header(header) if position + header.size <= self.end => {
                Some(Located { header, position })
            }
            _ => None,
        })
    }

    /// All bytes of the batch that was just returned; `None` if they are more than one read, or were removed in the
    /// meantime.
    pub(crate) fn bytes(&mut self, located: &Located) -> Result<Option<&[u8]>, LogError> {
        if located.header.size > self.read_bytes as u64 {
            return Ok(None);
        }
        let (next, size) = (self.position, located.header.size as usize);
        self.position = located.position;
        let filled = self.fill(size);
        self.position = next;
        filled?;
        let start = (located.position - self.buffer_start) as usize;
        Ok(self.buffer.get(start..start + size))
    }

    /// Makes `wanted` bytes from `position` on available, if the file has them.
    fn fill(&mut self, wanted: usize) -> Result<(), LogError> {
        let buffered_end = self.buffer_start + self.buffer.len() as u64;
        if self.position >= self.buffer_start && self.position + wanted as u64 <= buffered_end {
            return Ok(());
        }
        let length = (self.end - self.position).min(self.read_bytes.max(wanted) as u64) as usize;
        self.buffer.resize(length, 0);
        let read = match self.read() {
            Ok(read) => read,
            Err(error) => {
                self.buffer.clear();
                return Err(error);
            }
        };
        self.buffer.truncate(read);
        self.buffer_start = self.position;
        Ok(())
    }

    /// Fills the buffer from `position` on; returns the number of bytes.
    fn read(&mut self) -> Result<usize, LogError> {
        let file = match &self.file {
            Some(file) => file,
            None => self.file.insert(self.scanned.open(self.io_mode)?),
        };
        self.io_mode.read(file, &mut self.buffer, self.position, || self.scanned.path())
    }
}
