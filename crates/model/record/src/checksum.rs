//! Checksums: CRC-32C (Castagnoli) over batches of magic 2 and producer snapshots, plain CRC-32 over messages of magic 0 and 1.

use crc_fast::{CrcAlgorithm, Digest};

/// The checksum of bytes that arrive in parts.
#[derive(Debug)]
pub struct Checksum(Digest);

impl Checksum {
    /// A new checksum, of the kind for batches or messages of this magic.
    pub fn of_magic(magic: i8) -> Self {
        Self(Digest::new(if magic < 2 { CrcAlgorithm::Crc32IsoHdlc } else { CrcAlgorithm::Crc32Iscsi }))
    }

    /// Adds the next bytes.
    pub fn update(&mut self, bytes: &[u8]) {
        self.0.update(bytes);
    }

    /// The checksum of all bytes so far.
    pub fn get(&self) -> u32 {
        self.0.finalize() as u32
    }
}

/// CRC-32C.
pub fn crc32c(bytes: &[u8]) -> u32 {
    crc_fast::crc32_iscsi(bytes)
}

/// The CRC-32 of zip and of Kafka's first two formats.
pub(crate) fn crc32(bytes: &[u8]) -> u32 {
    crc_fast::crc32_iso_hdlc(bytes)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn check_values_of_the_catalogue() {
        assert_eq!(crc32c(b"123456789"), 0xe306_9283);
        assert_eq!(crc32(b"123456789"), 0xcbf4_3926);
        for (magic, expected) in [(0, 0xcbf4_3926), (1, 0xcbf4_3926), (2, 0xe306_9283)] {
            let mut checksum = Checksum::of_magic(magic);
            checksum.update(b"1234");
            checksum.update(b"56789");
            assert_eq!(checksum.get(), expected, "magic {magic}");
        }
    }
}
