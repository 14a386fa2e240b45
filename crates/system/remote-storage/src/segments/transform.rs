//! What happens to a chunk before it is stored: zstd, then AES-256-GCM.

use std::fmt;

use aws_lc_rs::aead::{AES_256_GCM, Aad, LessSafeKey, NONCE_LEN, Nonce, UnboundKey};
use bytes::{Bytes, BytesMut};

const TAG_BYTES: usize = 16;
/// What encryption adds to a chunk.
pub(super) const ENCRYPTION_BYTES: u64 = (NONCE_LEN + TAG_BYTES) as u64;

#[derive(Debug, Default)]
pub(super) struct Transform {
    pub(super) compresses: bool,
    pub(super) key: Option<DataKey>,
}

/// The key of one segment.
pub(super) struct DataKey {
    key: LessSafeKey,
    /// Random bytes that each chunk is authenticated with.
    pub(super) aad: Vec<u8>,
}

impl fmt::Debug for DataKey {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("DataKey")
    }
}

/// Bytes from the operating system.
pub(super) fn random<const N: usize>() -> Result<[u8; N], String> {
    let mut bytes = [0; N];
    getrandom::fill(&mut bytes).map(|()| bytes).map_err(|error| format!("there are no random bytes: {error}"))
}

impl DataKey {
    pub(super) fn new(key: &[u8], aad: Vec<u8>) -> Result<Self, String> {
        let key = UnboundKey::new(&AES_256_GCM, key).map_err(|_| "its key does not have 256 bits")?;
        Ok(Self { key: LessSafeKey::new(key), aad })
    }
}

impl Transform {
    /// Whether the object has the bytes of the segment.
    pub(super) fn is_none(&self) -> bool {
        !self.compresses && self.key.is_none()
    }

    /// Adds a chunk of the segment to `stored`.
    pub(super) fn store(&self, chunk: &[u8], stored: &mut Vec<u8>) -> Result<(), String> {
        match self.compresses {
            true => self.encrypt(&zstd::bulk::compress(chunk, 0).map_err(|error| error.to_string())?, stored),
            false => self.encrypt(chunk, stored),
        }
    }

    /// Adds the `length` bytes of the segment that a stored chunk has to `restored`.
    pub(super) fn restore(
        &self,
        chunk: &mut [u8],
        length: usize,
        restored: &mut Vec<u8>,
    ) -> Result<(), String> {
        let (chunk, before) = (self.decrypt(chunk)?, restored.len());
        match self.compresses {
            true => {
                restored.extend(zstd::bulk::decompress(chunk, length).map_err(|error| error.to_string())?)
            }
            false => restored.extend_from_slice(chunk),
        }
        (restored.len() - before == length).then_some(()).ok_or_else(|| "a chunk has another size".to_owned())
    }

    /// Adds a random nonce, the encrypted bytes and their tag to `stored`; without a key, the bytes.
    pub(super) fn encrypt(&self, bytes: &[u8], stored: &mut Vec<u8>) -> Result<(), String> {
        let Some(DataKey { key, aad }) = &self.key else {
            stored.extend_from_slice(bytes);
            return Ok(());
        };
        let (nonce, start) = (random::<NONCE_LEN>()?, stored.len() + NONCE_LEN);
        stored.extend_from_slice(&nonce);
        stored.extend_from_slice(bytes);
        let tag = key.seal_in_place_separate_tag(
            Nonce::assume_unique_for_key(nonce),
            Aad::from(aad),
            &mut stored[start..],
        );
        stored.extend_from_slice(tag.map_err(|_| "a chunk cannot be encrypted")?.as_ref());
        Ok(())
    }

    /// As [`Self::decrypt`]. It copies only encrypted bytes whose memory is shared.
    pub(super) fn decrypt_owned(&self, stored: Bytes) -> Result<Bytes, String> {
        if self.key.is_none() {
            return Ok(stored);
        }
        let mut stored = BytesMut::from(stored);
        let length = self.decrypt(&mut stored)?.len();
        Ok(stored.freeze().slice(NONCE_LEN..NONCE_LEN + length))
    }

    pub(super) fn decrypt<'a>(&self, stored: &'a mut [u8]) -> Result<&'a [u8], String> {
        let Some(DataKey { key, aad }) = &self.key else { return Ok(stored) };
        let opened = stored.split_first_chunk_mut().and_then(|(nonce, rest)| {
            key.open_in_place(Nonce::assume_unique_for_key(*nonce), Aad::from(aad), rest).ok()
        });
        Ok(opened.ok_or("a chunk cannot be decrypted")?)
    }
}
