//! From a segment to its objects.

use std::collections::BTreeMap;
use std::io::Read;
use std::sync::Arc;

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use bytes::Bytes;
use futures_util::{StreamExt, TryStreamExt, stream};
use protocol::Writer;
use tiering::RemoteSegment;
use types::Mutex;

use super::chunks::ChunkIndex;
use super::manifest::{self, Encryption, Manifest, SegmentIndexes, Version};
use super::names::{INDEXES, LOG, MANIFEST};
use super::transform::{DataKey, ENCRYPTION_BYTES, Transform, random};
use super::{Index, Meter, RemoteSegments};
use crate::settings::{AivenFormat, CustomField, Format};
use crate::store::complete;
use crate::{Cause, StoreError};

/// The content of a segment.
pub struct NewSegment {
    /// Its batches; reading may wait for a disk.
    pub batches: Box<dyn Read + Send>,
    /// Whether the first one is compressed.
    pub is_compressed: bool,
    /// Its other files.
    pub indexes: BTreeMap<Index, Vec<u8>>,
}

/// The bytes of the object `.log`, part by part.
struct Parts {
    batches: Box<dyn Read + Send>,
    unread: u64,
    part_bytes: usize,
    chunk_bytes: u64,
    transform: Arc<Transform>,
    /// What the last chunk had beyond the last part.
    surplus: Vec<u8>,
    /// The last bytes that were read: new memory costs more than a copy into it.
    spare: Bytes,
    /// The stored size of each chunk that was transformed.
    sizes: Vec<u32>,
}

impl Parts {
    fn is_done(&self) -> bool {
        self.unread == 0 && self.surplus.is_empty()
    }

    fn next(&mut self) -> Result<Bytes, String> {
        if self.transform.is_none() {
            return self.read(self.part_bytes as u64);
        }
        let mut part = std::mem::take(&mut self.surplus);
        while part.len() < self.part_bytes && self.unread > 0 {
            let (chunk, before) = (self.read(self.chunk_bytes)?, part.len());
            self.transform.store(&chunk, &mut part)?;
            self.sizes.push((part.len() - before) as u32);
        }
        self.surplus = part.split_off(self.part_bytes.min(part.len()));
        Ok(part.into())
    }

    fn read(&mut self, bytes_max: u64) -> Result<Bytes, String> {
        let mut bytes = std::mem::take(&mut self.spare).try_into_mut().unwrap_or_default();
        bytes.resize(bytes_max.min(self.unread) as usize, 0);
        self.batches.read_exact(&mut bytes).map_err(|error| format!("the local segment: {error}"))?;
        self.unread -= bytes.len() as u64;
        self.spare = bytes.freeze();
        Ok(self.spare.clone())
    }
}

fn failed(reason: String) -> StoreError {
    Cause::Other.because(reason)
}

impl RemoteSegments {
    /// Writes the objects of a segment, and returns the custom metadata for its ledger. `admit` is awaited with the size of each part of
    /// the batches before it is sent, and may end the copy with an error.
    ///
    /// # Errors
    /// After one, any of the objects may exist.
    pub async fn copy<F: Future<Output = Result<(), StoreError>>>(
        &self,
        segment: &RemoteSegment,
        new: NewSegment,
        meter: &Meter,
        admit: impl Fn(usize) -> F,
    ) -> Result<Option<Bytes>, StoreError> {
        let Format::Aiven(format) = &self.settings.format else {
            self.write_log(segment, self.parts(segment, new.batches, 0, Arc::default()), meter, admit)
                .await?;
            for (index, content) in new.indexes.into_iter().rev() {
                self.put(segment, index.suffix(), content.into(), meter).await?;
            }
            return Ok(None);
        };
        let compresses = format.compresses && !(format.spares_compressed && new.is_compressed);
        let (key, encryption) = self.new_key().await.map_err(failed)?.unzip();
        let transform = Arc::new(Transform { compresses, key });
        let parts = self.parts(segment, new.batches, format.chunk_bytes, transform.clone());
        self.write_log(segment, parts.clone(), meter, admit).await?;
        let sizes = std::mem::take(&mut parts.lock().sizes);
        let (chunk_bytes, bytes) = (format.chunk_bytes as u32, segment.bytes as u32);
        let chunk_index = match compresses {
            true => ChunkIndex::variable(chunk_bytes, bytes, &sizes).map_err(failed)?,
            false => ChunkIndex::fixed(
                chunk_bytes,
                bytes,
                transform.key.as_ref().map_or(0, |_| ENCRYPTION_BYTES as u32),
            ),
        };
        let log_bytes =
            if transform.is_none() { segment.bytes } else { sizes.into_iter().map(u64::from).sum() };
        let (indexes, segment_indexes) =
            self.blocking.run(move || join(&new.indexes, &transform)).await.map_err(failed)?;
        let manifest = Manifest {
            version: Version::First,
            chunk_index,
            segment_indexes,
            compression: compresses,
            encryption,
            remote_log_segment_metadata: manifest::describe(segment),
        };
        let manifest = serde_json::to_vec(&manifest).map_err(|error| failed(error.to_string()))?;
        let all_bytes = log_bytes + (indexes.len() + manifest.len()) as u64;
        self.put(segment, INDEXES, indexes.into(), meter).await?;
        self.put(segment, MANIFEST, manifest.into(), meter).await?;
        Ok(self.custom_metadata(format, segment, all_bytes))
    }

    fn parts(
        &self,
        segment: &RemoteSegment,
        batches: Box<dyn Read + Send>,
        chunk_bytes: u64,
        transform: Arc<Transform>,
    ) -> Arc<Mutex<Parts>> {
        let (unread, part_bytes) = (segment.bytes, self.settings.part_bytes as usize);
        let (surplus, spare, sizes) = Default::default();
        Arc::new(Mutex::new(Parts {
            batches,
            unread,
            part_bytes,
            chunk_bytes,
            transform,
            surplus,
            spare,
            sizes,
        }))
    }

    async fn write_log<F: Future<Output = Result<(), StoreError>>>(
        &self,
        segment: &RemoteSegment,
        parts: Arc<Mutex<Parts>>,
        meter: &Meter,
        admit: impl Fn(usize) -> F,
    ) -> Result<(), StoreError> {
        let next = || async {
            let parts = parts.clone();
            let part = self.blocking.run(move || parts.lock().next()).await.map_err(failed)?;
            admit(part.len()).await.map(|()| part)
        };
        let first = next().await?;
        if parts.lock().is_done() {
            return self.put(segment, LOG, first, meter).await;
        }
        let others = stream::unfold((), |()| async {
            let is_done = parts.lock().is_done();
            if is_done { None } else { Some((next().await, ())) }
        });
        // The requests that begin and finish the upload.
        (0..2).for_each(|_| meter.note_write(0));
        let all = stream::iter([Ok(first)]).chain(others).inspect_ok(|part| meter.note_write(part.len()));
        complete(self.store.upload(&self.key(segment, LOG)?).await?, all).await
    }

    async fn put(
        &self,
        segment: &RemoteSegment,
        suffix: &str,
        content: Bytes,
        meter: &Meter,
    ) -> Result<(), StoreError> {
        meter.note_write(content.len());
        self.store.put(&self.key(segment, suffix)?, content).await
    }

    /// A key for one segment, and what its manifest says of it; `None` without encryption.
    async fn new_key(&self) -> Result<Option<(DataKey, Encryption)>, String> {
        if self.keyring.is_empty() {
            return Ok(None);
        }
        let (keyring, key, aad) = (self.keyring.clone(), random::<32>()?, random::<32>()?);
        let data_key = self.blocking.run(move || keyring.encrypt(&key)).await?;
        Ok(Some((DataKey::new(&key, aad.to_vec())?, Encryption { data_key, aad: STANDARD.encode(aad) })))
    }

    /// Tagged fields, as in Kafka's protocol.
    fn custom_metadata(&self, format: &AivenFormat, segment: &RemoteSegment, bytes: u64) -> Option<Bytes> {
        let (prefix, stem) = (&self.settings.prefix, self.stem(&segment.id, segment.start));
        let mut fields = Writer::new();
        fields.unsigned_varint(format.custom_fields.len() as u32);
        for field in &format.custom_fields {
            let mut value = Writer::new();
            match field {
                CustomField::RemoteSize => value.varlong(bytes.cast_signed()),
                CustomField::ObjectPrefix => {
                    value.string(&self.settings.written_prefix(), true, "prefix").ok()?
                }
                CustomField::ObjectKey => value.string(&stem[prefix.len()..], true, "key").ok()?,
            }
            fields.unsigned_varint(*field as u32);
            fields.unsigned_varint(value.len() as u32);
            fields.raw(value.as_slice());
        }
        (!format.custom_fields.is_empty()).then(|| fields.into_bytes())
    }
}

/// The object `.indexes`. Each index is encrypted by itself unless it is empty, and none is compressed.
fn join(
    indexes: &BTreeMap<Index, Vec<u8>>,
    transform: &Transform,
) -> Result<(Vec<u8>, SegmentIndexes), String> {
    let (mut joined, mut places) = (Vec::new(), BTreeMap::new());
    for (index, content) in indexes {
        let start = joined.len();
        if !content.is_empty() {
            transform.encrypt(content, &mut joined)?;
        }
        places.insert(*index, start..joined.len());
    }
    Ok((joined, SegmentIndexes::new(&places)))
}
