//! Verifies the checksums of batches in a file.

use record::checksum::Checksum;

use super::header::{BatchHeader, Parsed};
use super::scan::{CHECK_BYTES, HeaderScan, Located};
use crate::{IoMode, LogError};

/// The start of the bytes that a checksum covers, and the position of the checksum.
const V2_COVERED: usize = 21;
const V2_CHECKSUM: usize = 17;
const LEGACY_COVERED: usize = 16;
const LEGACY_CHECKSUM: usize = 12;

/// Whether these bytes are whole batches with correct checksums.
pub(crate) fn are_intact(mut batches: &[u8]) -> bool {
    while let Parsed::Header(header) = BatchHeader::parse(batches) {
        if !batches.split_off(..header.size as usize).is_some_and(|batch| is_intact(batch, header.magic)) {
            return false;
        }
    }
    batches.is_empty()
}

fn is_intact(batch: &[u8], magic: i8) -> bool {
    let ((checksum_at, covered_at), mut computed) = (layout(magic), Checksum::of_magic(magic));
    computed.update(&batch[covered_at..]);
    batch[checksum_at..checksum_at + 4] == computed.get().to_be_bytes()
}

fn layout(magic: i8) -> (usize, usize) {
    if magic >= 2 { (V2_CHECKSUM, V2_COVERED) } else { (LEGACY_CHECKSUM, LEGACY_COVERED) }
}

impl HeaderScan<'_> {
    /// Whether the checksum of a batch is correct. A batch that is larger than one read is processed in parts.
    pub(crate) fn is_intact(&mut self, located: &Located) -> Result<bool, LogError> {
        let magic = located.header.magic;
        if let Some(bytes) = self.bytes(located)? {
            return Ok(is_intact(bytes, magic));
        }
        let ((checksum_at, covered_at), mut computed) = (layout(magic), Checksum::of_magic(magic));
        let file = self.scanned().open(IoMode::Blocking)?;
        let read = |buffer: &mut [u8], position| {
            file.read_at(buffer, position).map_err(LogError::io(self.scanned().path()))
        };
        let mut checksum = [0; 4];
        read(&mut checksum, located.position + checksum_at as u64)?;
        let mut position = located.position + covered_at as u64;
        let end = located.position + located.header.size;
        let mut piece = vec![0; CHECK_BYTES.min(located.header.size as usize)];
        while position < end {
            let wanted = piece.len().min((end - position) as usize);
            let length = read(&mut piece[..wanted], position)?;
            if length == 0 {
                return Ok(false);
            }
            computed.update(&piece[..length]);
            position += length as u64;
        }
        Ok(checksum == computed.get().to_be_bytes())
    }
}
