//! The batches of a `.log` or `.checkpoint` file by their positions, for commands that read it without a node.

use std::fs::File;
use std::io;
use std::os::unix::fs::FileExt;
use std::path::Path;

use record::PREFIX_SIZE;

/// Bytes of offset and length, which the length does not count.
const BEFORE_LENGTH_ENDS: i64 = 12;

/// A file that is open for reading.
pub struct SegmentFile {
    file: File,
    /// Its bytes when it was opened; a node may append more.
    pub size: u64,
}

impl SegmentFile {
    /// Opens the file, and notes its size.
    pub fn open(path: &Path) -> io::Result<Self> {
        let file = File::open(path)?;
        Ok(Self { size: file.metadata()?.len(), file })
    }

    /// The bytes that the batch at `position` claims to have: any number, if the file is damaged.
    pub fn declared_size(&self, position: u64) -> io::Result<i64> {
        let mut prefix = [0; PREFIX_SIZE];
        self.file.read_exact_at(&mut prefix, position)?;
        Ok(i64::from(i32::from_be_bytes([prefix[8], prefix[9], prefix[10], prefix[11]])) + BEFORE_LENGTH_ENDS)
    }

    /// Some of its bytes. The caller has compared them with the size of the file, which limits the memory.
    pub fn read(&self, position: u64, size: u64) -> io::Result<Vec<u8>> {
        let mut bytes = vec![0; usize::try_from(size).map_err(io::Error::other)?];
        self.file.read_exact_at(&mut bytes, position)?;
        Ok(bytes)
    }
}
