//! The bytes of a parcel.
//!
//! It has a version byte, the lengths of the wrapped key and of the first part as `u32`, the wrapped key, and parts. The first part says
//! how long the others are. Each part is encrypted alone, and is followed by a checksum that also covers the parcel's name.

use std::ops::Range;
use std::sync::Arc;

use aws_lc_rs::digest::{Context, SHA256};
use bytes::{Buf, BufMut, Bytes};
use record::checksum::Checksum;

use super::transform::{DataKey, ENCRYPTION_BYTES, Transform, random};
use super::{Keyring, ParcelId, ParcelKind};
use crate::{Cause, READ_BYTES_MAX, StoreError};

const VERSION: u8 = 0;
const HEADER_BYTES: u64 = 9;
const CHECKSUM_BYTES: usize = 8;

/// The place of a part. Clones share the key.
#[derive(Clone, Debug)]
pub struct ParcelPart {
    parcel: Arc<(ParcelId, Transform)>,
    position: u64,
    bytes: u64,
}

impl ParcelId {
    /// The beginning of a SHA-256. That is too slow for packs, which have a CRC-32C and the length of `stored`.
    fn checksum(&self, stored: &[u8]) -> [u8; CHECKSUM_BYTES] {
        let name = self.to_string();
        if self.kind == ParcelKind::Pack {
            let mut crc = Checksum::of_magic(2);
            crc.update(name.as_bytes());
            crc.update(stored);
            return (u64::from(crc.get()) << 32 | stored.len() as u64).to_be_bytes();
        }
        let mut context = Context::new(&SHA256);
        context.update(name.as_bytes());
        context.update(stored);
        *context.finish().as_ref().first_chunk().expect("it has 32 bytes")
    }

    /// `stored` without its checksum.
    fn verified(&self, mut stored: Bytes) -> Result<Bytes, StoreError> {
        let intact = stored.split_last_chunk().filter(|(part, sum)| self.checksum(part) == **sum);
        let length = intact.ok_or_else(|| self.damaged("a checksum is wrong"))?.0.len();
        stored.truncate(length);
        Ok(stored)
    }

    fn slice(&self, content: &Bytes, range: Range<u64>) -> Result<Bytes, StoreError> {
        if range.end > content.len() as u64 {
            return Err(self.damaged("it is cut short"));
        }
        Ok(content.slice(range.start as usize..range.end as usize))
    }

    /// The parcel with these parts, in the memory of `spare` unless that is shared.
    pub(super) fn encode(
        &self,
        parts: &[Bytes],
        keyring: &dyn Keyring,
        spare: Bytes,
    ) -> Result<Bytes, String> {
        let (mut wrapped, mut transform) = (String::new(), Transform::default());
        if !keyring.is_empty() && self.kind != ParcelKind::Marker {
            let key = random::<32>()?;
            (wrapped, transform.key) =
                (keyring.encrypt(&key)?, Some(DataKey::new(&key, self.to_string().into())?));
        }
        let bytes: u64 = parts.iter().map(|it| stored_bytes(it.len() as u32, transform.key.is_some())).sum();
        let (mut content, mut start) = (Vec::from(spare.try_into_mut().unwrap_or_default()), 0);
        content.clear();
        content.reserve_exact((HEADER_BYTES + bytes) as usize + wrapped.len());
        content.put_u8(VERSION);
        content.put_u32(wrapped.len() as u32);
        content.put_u32(parts[0].len() as u32);
        content.put(wrapped.as_bytes());
        for part in parts {
            transform.encrypt(part, &mut content)?;
            content.extend(self.checksum(&content[start..]));
            if (content.len() - start) as u64 > READ_BYTES_MAX {
                return Err(format!("{self} would have a part of over 64 MiB"));
            }
            start = content.len();
        }
        Ok(content.into())
    }

    /// The positions of the first part with its checksum, in a parcel that begins with `content`.
    pub(super) fn first_range(&self, content: &[u8]) -> Result<Range<u64>, StoreError> {
        let mut header =
            content.get(..HEADER_BYTES as usize).ok_or_else(|| self.damaged("it is cut short"))?;
        if header.get_u8() != VERSION {
            return Err(self.damaged("its version is not known"));
        }
        let start = HEADER_BYTES + u64::from(header.get_u32());
        Ok(start..start + stored_bytes(header.get_u32(), start > HEADER_BYTES))
    }

    /// The first part of a parcel that begins with `content`, and its place.
    pub(super) fn decode_first(
        self,
        content: &Bytes,
        keyring: &dyn Keyring,
    ) -> Result<(Bytes, ParcelPart), StoreError> {
        let Range { start, end } = self.first_range(content)?;
        let verified = self.verified(self.slice(content, 0..end)?)?;
        let (head, stored) = verified.split_at(start as usize);
        let wrapped =
            Some(String::from_utf8_lossy(&head[HEADER_BYTES as usize..])).filter(|it| !it.is_empty());
        let key = wrapped.map(|wrapped| DataKey::new(&keyring.decrypt(&wrapped)?, self.to_string().into()));
        let key = key
            .transpose()
            .map_err(|reason| Cause::Denied.because(format!("{self} is encrypted: {reason}")))?;
        let part = ParcelPart {
            parcel: Arc::new((self, Transform { compresses: false, key })),
            position: 0,
            bytes: end,
        };
        // Callers keep the first parts of many parcels, which must not hold the memory of the other parts.
        Ok((part.decrypt(Bytes::copy_from_slice(stored))?, part))
    }

    /// All parts of the parcel `content`.
    pub(super) fn decode(
        self,
        content: &Bytes,
        keyring: &dyn Keyring,
        lengths: fn(&Bytes) -> Option<Vec<u32>>,
    ) -> Result<Vec<Bytes>, StoreError> {
        let (first, mut place) = self.decode_first(content, keyring)?;
        let lengths = lengths(&first).ok_or_else(|| place.id().damaged("its first part cannot be read"))?;
        let mut parts = vec![first];
        for length in lengths {
            place = place.next(length);
            parts.push(place.decode(place.id().slice(content, place.range())?)?);
        }
        if place.end() < content.len() as u64 {
            return Err(place.id().damaged("it has bytes after its last part"));
        }
        Ok(parts)
    }
}

impl ParcelPart {
    /// The following part, which was written with `length` bytes.
    #[must_use]
    pub fn next(&self, length: u32) -> Self {
        Self {
            parcel: self.parcel.clone(),
            position: self.end(),
            bytes: stored_bytes(length, self.parcel.1.key.is_some()),
        }
    }

    /// The position after the part. For the last part, this is the size of the parcel.
    pub fn end(&self) -> u64 {
        self.position + self.bytes
    }

    /// Its parcel.
    pub fn id(&self) -> &ParcelId {
        &self.parcel.0
    }

    pub(super) fn range(&self) -> Range<u64> {
        self.position..self.end()
    }

    /// A part after the first one, from the bytes of [`Self::range`].
    pub(super) fn decode(&self, stored: Bytes) -> Result<Bytes, StoreError> {
        self.decrypt(self.id().verified(stored)?)
    }

    fn decrypt(&self, stored: Bytes) -> Result<Bytes, StoreError> {
        let (id, transform) = &*self.parcel;
        transform.decrypt_owned(stored).map_err(|reason| id.damaged(reason))
    }
}

fn stored_bytes(length: u32, is_encrypted: bool) -> u64 {
    u64::from(length) + CHECKSUM_BYTES as u64 + if is_encrypted { ENCRYPTION_BYTES } else { 0 }
}
