//! A *parcel* is an object for a restore: a catalog, a tail, a pack or a marker. Its key is `<prefix>milena/<kind>/<source id>/<name>`.

use std::fmt;
use std::ops::Range;

use bytes::Bytes;
use types::Uuid;

use super::read::named;
use super::{ParcelPart, RemoteSegments};
use crate::{Cause, Key, Object, StoreError};

/// The sizes of the packs whose memory is kept for the next one. After a smaller pack, no backlog is left.
const SPARE_BYTES: Range<usize> = 1 << 20..16 << 20;
/// The first read of a listed parcel.
const FIRST_BYTES: u64 = 64 << 10;

/// What a parcel has.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ParcelKind {
    /// Topics, settings and offsets.
    Catalog,
    /// The newest log bytes of diskless partitions.
    Tail,
    /// Archived batches of one topic. Its name has slashes.
    Pack,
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

impl fmt::Display for ParcelKind {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Catalog => "milena/catalogs/",
            Self::Tail => "milena/tails/",
            Self::Pack => "milena/archive/",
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
        let is_pack = id.kind == ParcelKind::Pack;
        let spare = if is_pack { std::mem::take(&mut *self.spare.lock()) } else { Bytes::new() };
        let content = self.blocking.run(move || id.encode(&parts, &*keyring, spare)).await;
        let content = content.map_err(|reason| Cause::Other.because(reason))?;
        self.store.put(&key, content.clone()).await?;
        if is_pack && SPARE_BYTES.contains(&content.len()) {
            *self.spare.lock() = content;
        }
        Ok(())
    }

    /// The first part of a parcel, and its place. With the parcel's size, the other parts are not downloaded.
    #[io::boxed]
    pub async fn open_parcel(
        &self,
        id: &ParcelId,
        size: Option<u64>,
    ) -> Result<(Bytes, ParcelPart), StoreError> {
        let mut content =
            self.get_parcel(id, size.filter(|size| *size > FIRST_BYTES).map(|_| 0..FIRST_BYTES)).await?;
        let end = id.first_range(&content)?.end;
        if end > content.len() as u64 && size.is_some_and(|size| end <= size) {
            content = self.get_parcel(id, Some(0..end)).await?;
        }
        let (id, keyring) = (id.clone(), self.keyring.clone());
        self.blocking.run(move || id.decode_first(&content, &*keyring)).await
    }

    /// A part after the first one.
    #[io::boxed]
    pub async fn parcel_part(&self, part: &ParcelPart) -> Result<Bytes, StoreError> {
        let (stored, part) = (self.get_parcel(part.id(), Some(part.range())).await?, part.clone());
        self.blocking.run(move || part.decode(stored)).await
    }

    /// All parts of a parcel of at most 64 MiB, with one request. `lengths` gets the first part, and returns the lengths of the others, or
    /// `None` if it is damaged.
    #[io::boxed]
    pub async fn read_parcel(
        &self,
        id: &ParcelId,
        lengths: fn(&Bytes) -> Option<Vec<u32>>,
    ) -> Result<Vec<Bytes>, StoreError> {
        let (content, id, keyring) = (self.get_parcel(id, None).await?, id.clone(), self.keyring.clone());
        self.blocking.run(move || id.decode(&content, &*keyring, lengths)).await
    }

    /// The parcels of one source or of all, by source and name. The latest changes may be missing.
    #[io::boxed]
    pub async fn list_parcels(
        &self,
        kind: ParcelKind,
        source: Option<Uuid>,
    ) -> Result<Vec<ListedParcel>, StoreError> {
        self.parcels_with(kind, &source.map(|source| format!("{source}/")).unwrap_or_default()).await
    }

    /// As [`Self::list_parcels`], for the parcels of a source whose names begin with `name_prefix`.
    #[io::boxed]
    pub async fn list_parcels_under(
        &self,
        kind: ParcelKind,
        source: Uuid,
        name_prefix: &str,
    ) -> Result<Vec<ListedParcel>, StoreError> {
        self.parcels_with(kind, &format!("{source}/{name_prefix}")).await
    }

    /// Deletes a parcel, if it exists.
    #[io::boxed]
    pub async fn delete_parcel(&self, id: &ParcelId) -> Result<(), StoreError> {
        self.delete_parcels(std::slice::from_ref(id)).await
    }

    /// Deletes those of the parcels that exist, in any order. After an error, any may be left.
    #[io::boxed]
    pub async fn delete_parcels(&self, ids: &[ParcelId]) -> Result<(), StoreError> {
        let keys = ids.iter().map(|id| self.parcel_key(id)).collect::<Result<Vec<_>, _>>()?;
        self.store.delete(&keys).await
    }

    /// The parcels whose keys have `beginning` after the kind.
    async fn parcels_with(&self, kind: ParcelKind, beginning: &str) -> Result<Vec<ListedParcel>, StoreError> {
        let (directory, mut parcels) = (kind.to_string(), Vec::new());
        self.each_object(&format!("{directory}{beginning}"), &mut |key, object| {
            let (source, name) = key.strip_prefix(&directory)?.split_once('/')?;
            let id = ParcelId { kind, source: source.parse().ok()?, name: name.to_owned() };
            let Object { bytes, modified_ms, .. } = *object;
            parcels.push(ListedParcel { id, bytes, modified_ms });
            Some(())
        })
        .await?;
        parcels.sort_by(|one, other| (one.id.source, &one.id.name).cmp(&(other.id.source, &other.id.name)));
        Ok(parcels)
    }

    async fn get_parcel(&self, id: &ParcelId, range: Option<Range<u64>>) -> Result<Bytes, StoreError> {
        let key = self.parcel_key(id)?;
        self.store.get(&key, range).await.map_err(|error| named(error, &key))
    }

    fn parcel_key(&self, id: &ParcelId) -> Result<Key, StoreError> {
        Key::new(format!("{}{id}", self.settings.prefix)).ok_or_else(|| id.damaged("this is no key"))
    }
}
