//! The objects of a segment, as the plug-ins of Apache Kafka write them: Kafka's RemoteStorageManager.
//!
//! | file | content |
//! |---|---|
//! | `names` | the keys of the objects |
//! | `copy`, `read` | from a segment to its objects, and back |
//! | `manifest`, `chunks` | what Aiven's plug-in writes down about them |
//! | `transform`, `keyring` | its compression and encryption |
//! | `shared` | the objects of diskless topics, which have batches of many partitions |
//! | `parcels`, `parcel_format` | catalogs, tails, packs and markers |
//! | `stored`, `verify` | the segments as a restore finds them, and whether they are intact |
//! | `meter` | counts the requests |
//!
//! *Invariant:* the object that is written last, and deleted first, tells that the others are complete.

mod chunks;
mod copy;
mod keyring;
mod manifest;
mod meter;
mod names;
mod parcel_format;
mod parcels;
mod read;
mod shared;
mod stored;
#[cfg(test)]
mod stored_test;
mod transform;
mod verify;

use std::collections::BTreeMap;
use std::sync::Arc;

use bytes::Bytes;
use io::Blocking;
use tiering::{RemoteSegment, SegmentId};
use types::{Mutex, Uuid};

use crate::{Cause, Key, ObjectStore, StoreError, StoreSettings};
pub use copy::NewSegment;
pub use keyring::Keyring;
pub use meter::Meter;
pub use parcel_format::ParcelPart;
pub use parcels::{ListedParcel, ParcelId, ParcelKind};
pub use read::OpenSegment;
pub use shared::{PackedObject, SharedObjects};
pub use stored::StoredSegment;

/// The segments in a store. Each method fails with the first [`StoreError`] of the store.
#[derive(Debug)]
pub struct RemoteSegments {
    store: Arc<dyn ObjectStore>,
    settings: StoreSettings,
    keyring: Arc<dyn Keyring>,
    blocking: Blocking,
    /// The other stores that a restore may read.
    sources: Vec<RemoteSegments>,
    /// The last pack, if it was large: new memory costs more than a copy into it.
    spare: Mutex<Bytes>,
}

/// The files that belong to a segment, in their order in Aiven's object.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Index {
    /// `.index`.
    Offsets,
    /// `.timeindex`.
    Times,
    /// `.snapshot`.
    Producers,
    /// `leader-epoch-checkpoint`.
    Epochs,
    /// `.txnindex`, the only one that may be missing.
    Transactions,
}

/// What a listing shows of one segment.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Listed {
    /// Bytes of its objects.
    pub bytes: u64,
    /// Whether all that a reader needs are among them.
    pub is_complete: bool,
}

impl RemoteSegments {
    /// The segments in `store`, which is the one of these settings, or stands for it.
    pub fn new(
        settings: &StoreSettings,
        store: Arc<dyn ObjectStore>,
        keyring: Arc<dyn Keyring>,
        blocking: Blocking,
    ) -> Self {
        Self {
            store,
            settings: settings.clone(),
            keyring,
            blocking,
            sources: Vec::new(),
            spare: Mutex::default(),
        }
    }

    /// The settings of the store.
    pub fn settings(&self) -> &StoreSettings {
        &self.settings
    }

    /// Deletes the objects of segments; those that do not exist are no error.
    ///
    /// # Errors
    /// After one, any of them may be left.
    #[io::boxed]
    pub async fn delete(&self, segments: &[Arc<RemoteSegment>]) -> Result<(), StoreError> {
        let (mut last, mut others) = (Vec::new(), Vec::new());
        for segment in segments {
            others.extend(
                self.suffixes()
                    .iter()
                    .map(|suffix| self.key(segment, suffix))
                    .collect::<Result<Vec<_>, _>>()?,
            );
            last.extend(others.pop());
        }
        self.store.delete(&last).await?;
        self.store.delete(&others).await
    }

    /// Removes the parts that a copier has left when it ended in the middle of a segment.
    ///
    /// # Errors
    /// If the store fails. That it does not allow or know such requests is no error: then its own rules have to do it.
    #[io::boxed]
    pub async fn abort_uploads(&self, segment: &RemoteSegment, meter: &Meter) -> Result<(), StoreError> {
        // In a bucket, the others are written with one request.
        let suffixes = if self.settings.is_bucket() { &self.suffixes()[..1] } else { self.suffixes() };
        for suffix in suffixes {
            meter.note_write(0);
            match self.store.abort_uploads(&self.key(segment, suffix)?).await {
                Err(error) if matches!(error.cause, Cause::Denied | Cause::Other) => {}
                aborted => aborted?,
            }
        }
        Ok(())
    }

    /// The segments that have objects in the directory of a partition, by their ids; `of` is any segment of the partition. The latest
    /// changes may be missing.
    ///
    /// # Errors
    /// If the store fails.
    #[io::boxed]
    pub async fn list(&self, of: &SegmentId, meter: &Meter) -> Result<BTreeMap<Uuid, Listed>, StoreError> {
        let (directory, mut after) = (self.directory(of), None);
        let mut found: BTreeMap<Uuid, (u64, usize)> = BTreeMap::new();
        let needed = || self.suffixes().iter().filter(|suffix| **suffix != names::TRANSACTIONS);
        loop {
            meter.note_write(0);
            let page = self.store.list(&directory, after).await?;
            for object in page.objects {
                let Some((id, suffix)) = names::parse(&object.key) else { continue };
                let (bytes, objects) = found.entry(id).or_default();
                *bytes += object.bytes;
                *objects += usize::from(needed().any(|needed| *needed == suffix));
            }
            after = page.next;
            if after.is_none() {
                let listed = |(bytes, objects)| Listed { bytes, is_complete: objects == needed().count() };
                return Ok(found.into_iter().map(|(id, seen)| (id, listed(seen))).collect());
            }
        }
    }
}

fn damaged(key: &Key, reason: impl std::fmt::Display) -> StoreError {
    Cause::Damaged.because(format!("{key}: {reason}"))
}
