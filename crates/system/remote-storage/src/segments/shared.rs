//! The shared objects of diskless topics: batches of many partitions, one after another. Only pointers say where each batch is.
//!
//! With `encryption.enabled`, each batch is sealed alone, so that a reader can get any range. An object then begins with the wrapped key of
//! its series.

use std::collections::BTreeMap;
use std::ops::Range;
use std::sync::Arc;

use bytes::Bytes;
use io::Blocking;
use record::{ObjectId, Pointer};
use types::{Mutex, Uuid};

use super::transform::{DataKey, ENCRYPTION_BYTES, Transform, random};
use super::{Keyring, Meter, RemoteSegments};
use crate::{Cause, Key, ObjectStore, READ_BYTES_MAX, StoreError};

/// The room for the wrapped key, which is text, and is padded with spaces.
const KEY_BYTES: usize = 2048;
const CACHED_KEYS_MAX: usize = 4096;

type SharedPage = (Vec<(i64, String)>, Option<String>);

/// The shared objects of one cluster. Each method fails with the first [`StoreError`] of the store.
#[derive(Debug)]
pub struct SharedObjects {
    store: Arc<dyn ObjectStore>,
    keyring: Arc<dyn Keyring>,
    blocking: Blocking,
    directory: String,
    /// By generation and series.
    keys: Mutex<BTreeMap<(i64, u64), Arc<SeriesKey>>>,
    /// Counts all requests.
    pub meter: Meter,
}

#[derive(Debug, Default)]
struct SeriesKey {
    head: String,
    transform: Transform,
}

/// An object before its upload.
#[derive(Clone, Debug)]
pub struct PackedObject {
    /// Its bytes.
    pub content: Bytes,
    /// Where each batch begins.
    pub positions: Vec<u32>,
    /// Whether the batches are encrypted.
    pub is_sealed: bool,
}

impl RemoteSegments {
    /// The shared objects of a cluster. `ledger_id` is the id of its topic `__remote_log_metadata`. A cluster that is formatted again may
    /// have the same `cluster_id`, and counts its generations anew: it must not delete the objects from which it can be restored.
    pub fn shared_objects(&self, cluster_id: &str, ledger_id: Uuid) -> SharedObjects {
        SharedObjects {
            store: self.store.clone(),
            keyring: self.keyring.clone(),
            blocking: self.blocking,
            directory: format!("{}milena/{cluster_id}/shared/{ledger_id}/", self.settings.prefix),
            keys: Mutex::default(),
            meter: Meter::default(),
        }
    }
}

#[allow(clippy::missing_errors_doc, reason = "the type says it for all methods")]
impl SharedObjects {
    /// The bytes of its object that a pointer names.
    pub fn range_of(pointer: &Pointer) -> Range<u64> {
        let start = u64::from(pointer.position);
        start..start + u64::from(pointer.bytes) + if pointer.is_sealed { ENCRYPTION_BYTES } else { 0 }
    }

    /// The content of an object with these batches, for any id in the series of `id`. Takes the time of their encryption.
    pub fn pack(&self, id: ObjectId, batches: &[Bytes]) -> Result<PackedObject, StoreError> {
        let failed = |reason| Cause::Other.because(reason);
        let is_sealed = !self.keyring.is_empty();
        let key = match self.cached_key(id) {
            Some(key) => key,
            None if is_sealed => self.keep_key(id, self.new_key(id).map_err(failed)?),
            None => Arc::default(),
        };
        let bytes: usize = batches.iter().map(|batch| batch.len() + ENCRYPTION_BYTES as usize).sum();
        let (mut content, mut positions) = (Vec::with_capacity(key.head.len() + bytes), Vec::new());
        content.extend_from_slice(key.head.as_bytes());
        for batch in batches {
            positions.push(content.len() as u32);
            key.transform.encrypt(batch, &mut content).map_err(failed)?;
        }
        Ok(PackedObject { content: content.into(), positions, is_sealed })
    }

    /// The batch in the bytes of [`Self::range_of`]. Its checksum is not verified.
    #[io::boxed]
    pub async fn unpack(&self, pointer: &Pointer, stored: Bytes) -> Result<Bytes, StoreError> {
        if !pointer.is_sealed {
            return Ok(stored);
        }
        let (id, keyring) = (pointer.object, self.keyring.clone());
        let damaged = |reason| Cause::Damaged.because(format!("the shared object {id}: {reason}"));
        let key = match self.cached_key(id) {
            Some(key) => key,
            None => {
                let head =
                    String::from_utf8_lossy(&self.get(id, Some(0..KEY_BYTES as u64)).await?).into_owned();
                let unwrap = move || SeriesKey::new(id, &keyring.decrypt(head.trim_end())?, head);
                // This broker may only lack the key pair, so the records must not count as lost.
                let unreadable = |reason: String| {
                    Cause::Other.because(format!("the key of the shared object {id}: {reason}"))
                };
                self.blocking.run(unwrap).await.map_err(unreadable)?
            }
        };
        let batch =
            key.transform.decrypt(&mut Vec::from(stored)).map(Bytes::copy_from_slice).map_err(damaged)?;
        // Only now is it certain that the store has sent the head of the right object.
        self.keep_key(id, key);
        Ok(batch)
    }

    /// Writes an object.
    #[io::boxed]
    pub async fn put(&self, id: ObjectId, content: Bytes) -> Result<(), StoreError> {
        self.meter.note_write(content.len());
        self.store.put(&self.key(id)?, content).await
    }

    /// A range of an object, or a whole object of at most 64 MiB.
    #[io::boxed]
    pub async fn get(&self, id: ObjectId, range: Option<Range<u64>>) -> Result<Bytes, StoreError> {
        if let Some(Range { start, end }) =
            range.clone().filter(|range| range.end - range.start > READ_BYTES_MAX)
        {
            let middle = start + READ_BYTES_MAX;
            return Ok([self.get(id, Some(start..middle)).await?, self.get(id, Some(middle..end)).await?]
                .concat()
                .into());
        }
        self.meter.note_read();
        self.store.get(&self.key(id)?, range).await.inspect(|content| self.meter.note_download(content))
    }

    /// A page of the listing: the generation and the name of each object, and `after` for the next page. A name is the text of an id.
    #[io::boxed]
    pub async fn list(&self, after: Option<String>) -> Result<SharedPage, StoreError> {
        self.meter.note_write(0);
        let page = self.store.list(&self.directory, after).await?;
        let objects = page.objects.iter().filter_map(|object| {
            let name = object.key.as_str().strip_prefix(&self.directory)?;
            Some((name.split_once('/')?.0.parse().ok()?, name.to_owned()))
        });
        Ok((objects.collect(), page.next))
    }

    /// Deletes objects by their names in [`Self::list`].
    #[io::boxed]
    pub async fn delete(&self, names: &[String]) -> Result<(), StoreError> {
        let keys = names.iter().map(|name| self.key(name)).collect::<Result<Vec<_>, _>>()?;
        self.store.delete(&keys).await
    }

    fn key(&self, id: impl std::fmt::Display) -> Result<Key, StoreError> {
        Key::new(format!("{}{id}", self.directory))
            .ok_or_else(|| Cause::Other.because(format!("no key can begin with {:?}", self.directory)))
    }

    fn new_key(&self, id: ObjectId) -> Result<Arc<SeriesKey>, String> {
        let key = random::<32>()?;
        let wrapped = self.keyring.encrypt(&key)?;
        let padding = KEY_BYTES.checked_sub(wrapped.len()).ok_or("the key pair or its id is too long")?;
        SeriesKey::new(id, &key, wrapped + &" ".repeat(padding))
    }

    fn cached_key(&self, id: ObjectId) -> Option<Arc<SeriesKey>> {
        self.keys.lock().get(&(id.generation, id.series)).cloned()
    }

    /// Returns the key of the series, which is that of another thread if that thread was faster.
    fn keep_key(&self, id: ObjectId, key: Arc<SeriesKey>) -> Arc<SeriesKey> {
        let mut keys = self.keys.lock();
        if keys.len() > CACHED_KEYS_MAX {
            keys.pop_first();
        }
        keys.entry((id.generation, id.series)).or_insert(key).clone()
    }
}

impl SeriesKey {
    fn new(id: ObjectId, key: &[u8], head: String) -> Result<Arc<Self>, String> {
        let key = DataKey::new(key, id.series.to_be_bytes().to_vec())?;
        Ok(Arc::new(Self { head, transform: Transform { compresses: false, key: Some(key) } }))
    }
}
