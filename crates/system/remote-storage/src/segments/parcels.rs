//! A *parcel* is an object for a restore: a catalog, a tail or a marker. Its key is `<prefix>milena/<kind>/<source id>/<name>`.
//!
//! It has a version byte, the lengths of the wrapped key and of the first part as `u32`, the wrapped key, and parts. The first part says
//! how long the others are. Each part is encrypted alone, and is followed by a checksum that also covers the parcel's name.

use std::fmt;
use std::sync::Arc;

use aws_lc_rs::digest::{Context, SHA256};
use bytes::{Buf, BufMut, Bytes};
use types::Uuid;

use super::transform::{DataKey, ENCRYPTION_BYTES, Transform, random};
use super::{Keyring, RemoteSegments};
use crate::{Cause, Key, READ_BYTES_MAX, StoreError};

const VERSION: u8 = 0;
const HEADER_BYTES: u64 = 9;
const CHECKSUM_BYTES: usize = 8;
/// The first read of a listed parcel.
const FIRST_BYTES: u64 = 64 << 10;

/// What a parcel has.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ParcelKind {
    /// Topics, settings and offsets.
    Catalog,
    /// The newest log bytes of diskless partitions.
    Tail,
    /// A message between two clusters. It is never encrypted, because they may have different keys.
    Marker,
}

/// The name of a parcel.
#[derive(Clone, Debug, PartialEq, Eq)]
#[allow(missing_docs, reason = "the parts of the key")]
pub struct ParcelId {
    pub kind: ParcelKind,
    pub source: Uuid,
    pub name: String,
}

/// A parcel in a listing.
#[derive(Clone, Debug)]
#[allow(missing_docs, reason = "as in `Object`")]
pub struct ListedParcel {
    pub id: ParcelId,
    pub bytes: u64,
    pub modified_ms: i64,
}

/// The place of a part. Clones share the key.
#[derive(Clone, Debug)]
pub struct ParcelPart {
    parcel: Arc<(ParcelId, Transform)>,
    position: u64,
    bytes: u64,
}

impl fmt::Display for ParcelKind {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Catalog => "milena/catalogs/",
            Self::Tail => "milena/tails/",
            Self::Marker => "milena/markers/",
        })
    }
}

impl fmt::Display for ParcelId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}{}/{}", self.kind, self.source, self.name)
    }
}

impl ParcelId {
    /// The error for a parcel with wrong content.
    pub fn damaged(&self, reason: impl fmt::Display) -> StoreError {
        Cause::Damaged.because(format!("{self}: {reason}"))
    }

    fn checksum(&self, stored: &[u8]) -> Vec<u8> {
        let mut context = Context::new(&SHA256);
        context.update(self.to_string().as_bytes());
        context.update(stored);
        context.finish().as_ref()[..CHECKSUM_BYTES].to_vec()
    }

    fn verified<'a>(&self, stored: &'a [u8]) -> Result<&'a [u8], StoreError> {
        let intact =
            stored.split_last_chunk::<CHECKSUM_BYTES>().filter(|(part, sum)| self.checksum(part) == **sum);
        Ok(intact.ok_or_else(|| self.damaged("a checksum is wrong"))?.0)
    }

    fn pack(&self, parts: &[Bytes], keyring: &dyn Keyring) -> Result<Bytes, String> {
        let (mut wrapped, mut transform) = (String::new(), Transform::default());
        if !keyring.is_empty() && self.kind != ParcelKind::Marker {
            let key = random::<32>()?;
            (wrapped, transform.key) =
                (keyring.encrypt(&key)?, Some(DataKey::new(&key, self.to_string().into())?));
        }
        let (mut content, mut start) = (vec![VERSION], 0);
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
}

impl ParcelPart {
    /// The following part, which was written with `length` bytes.
    #[must_use]
    pub fn next(&self, length: u32) -> Self {
        Self {
            parcel: self.parcel.clone(),
            position: self.position + self.bytes,
            bytes: stored_bytes(length, self.parcel.1.key.is_some()),
        }
    }

    fn decrypt(&self, stored: &[u8]) -> Result<Bytes, StoreError> {
        let (id, transform) = &*self.parcel;
        transform
            .decrypt(&mut stored.to_vec())
            .map(Bytes::copy_from_slice)
            .map_err(|reason| id.damaged(reason))
    }
}

fn stored_bytes(length: u32, is_encrypted: bool) -> u64 {
    u64::from(length) + CHECKSUM_BYTES as u64 + if is_encrypted { ENCRYPTION_BYTES } else { 0 }
}

#[allow(clippy::missing_errors_doc, reason = "the type says it for all methods")]
impl RemoteSegments {
    /// Whether new objects are encrypted.
    pub fn encrypts(&self) -> bool {
        !self.keyring.is_empty()
    }

    /// Writes a parcel of at least one part.
    #[io::boxed]
    pub async fn put_parcel(&self, id: ParcelId, parts: Vec<Bytes>) -> Result<(), StoreError> {
        let (key, keyring) = (self.parcel_key(&id)?, self.keyring.clone());
        let content = self.blocking.run(move || id.pack(&parts, &*keyring)).await;
        self.store.put(&key, content.map_err(|reason| Cause::Other.because(reason))?).await
    }

    /// The first part of a parcel, and its place. With the parcel's size, the other parts are not downloaded.
    #[io::boxed]
    pub async fn open_parcel(
        &self,
        id: &ParcelId,
        size: Option<u64>,
    ) -> Result<(Bytes, ParcelPart), StoreError> {
        let key = self.parcel_key(id)?;
        let mut content =
            self.store.get(&key, size.filter(|size| *size > FIRST_BYTES).map(|_| 0..FIRST_BYTES)).await?;
        let header = content.get(..HEADER_BYTES as usize).and_then(|it| it.strip_prefix(&[VERSION]));
        let mut header = header.ok_or_else(|| id.damaged("its version is not known"))?;
        let key_end = HEADER_BYTES + u64::from(header.get_u32());
        let bytes = key_end + stored_bytes(header.get_u32(), key_end > HEADER_BYTES);
        if bytes > content.len() as u64 && size.is_some_and(|size| bytes <= size) {
            content = self.store.get(&key, Some(0..bytes)).await?;
        }
        let (id, keyring) = (id.clone(), self.keyring.clone());
        let open = move || {
            let (head, stored) =
                id.verified(content.get(..bytes as usize).unwrap_or_default())?.split_at(key_end as usize);
            let wrapped =
                Some(String::from_utf8_lossy(&head[HEADER_BYTES as usize..])).filter(|it| !it.is_empty());
            let key = wrapped.map(|wrapped| DataKey::new(&keyring.decrypt(&wrapped)?, id.to_string().into()));
            let key = key
                .transpose()
                .map_err(|reason| Cause::Denied.because(format!("{id} is encrypted: {reason}")))?;
            let part = ParcelPart {
                parcel: Arc::new((id, Transform { compresses: false, key })),
                position: 0,
                bytes,
            };
            Ok((part.decrypt(stored)?, part))
        };
        self.blocking.run(open).await
    }

    /// A part after the first one.
    #[io::boxed]
    pub async fn parcel_part(&self, part: &ParcelPart) -> Result<Bytes, StoreError> {
        let id = &part.parcel.0;
        let stored =
            self.store.get(&self.parcel_key(id)?, Some(part.position..part.position + part.bytes)).await?;
        part.decrypt(id.verified(&stored)?)
    }

    /// The parcels of one source or of all, by source and name. The latest changes may be missing.
    #[io::boxed]
    pub async fn list_parcels(
        &self,
        kind: ParcelKind,
        source: Option<Uuid>,
    ) -> Result<Vec<ListedParcel>, StoreError> {
        let (directory, mut parcels) = (kind.to_string(), Vec::new());
        let beginning = source.map_or_else(|| directory.clone(), |source| format!("{directory}{source}/"));
        self.each_object(&beginning, &mut |key, object| {
            let (source, name) = key.strip_prefix(&directory)?.split_once('/')?;
            let id = ParcelId { kind, source: source.parse().ok()?, name: name.to_owned() };
            parcels.push(ListedParcel { id, bytes: object.bytes, modified_ms: object.modified_ms });
            Some(())
        })
        .await?;
        Ok(parcels)
    }

    /// Deletes a parcel, if it exists.
    #[io::boxed]
    pub async fn delete_parcel(&self, id: &ParcelId) -> Result<(), StoreError> {
        self.store.delete(&[self.parcel_key(id)?]).await
    }

    fn parcel_key(&self, id: &ParcelId) -> Result<Key, StoreError> {
        Key::new(format!("{}{id}", self.settings.prefix)).ok_or_else(|| id.damaged("this is no key"))
    }
}
