//! Replaces the library crc-fast in this workspace, with the one checksum that object_store takes from it.
//!
//! The library links 0.7 MB of tables for other checksums, and has no feature that omits them. Speed does not matter here: Milena's uploads
//! have SHA-256 checksums.

use crc::{CRC_64_NVME, Crc};

static NVME: Crc<u64> = Crc::<u64>::new(&CRC_64_NVME);

/// A kind of checksum.
#[derive(Clone, Copy, Debug)]
pub enum CrcAlgorithm {
    /// CRC-64/NVME, which S3 accepts for uploads.
    Crc64Nvme,
}

/// The checksum of bytes that arrive in parts.
pub struct Digest(crc::Digest<'static, u64>);

impl Digest {
    /// Begins a checksum.
    pub fn new(CrcAlgorithm::Crc64Nvme: CrcAlgorithm) -> Self {
        Self(NVME.digest())
    }

    /// Adds the next part.
    pub fn update(&mut self, bytes: &[u8]) {
        self.0.update(bytes);
    }

    /// The checksum of all parts.
    pub fn finalize(self) -> u64 {
        self.0.finalize()
    }
}

#[test]
fn parts_give_the_check_value_of_the_standard() {
    let mut digest = Digest::new(CrcAlgorithm::Crc64Nvme);
    digest.update(b"1234");
    digest.update(b"56789");
    assert_eq!(digest.finalize(), 0xae8b_1486_0a79_9888);
}
