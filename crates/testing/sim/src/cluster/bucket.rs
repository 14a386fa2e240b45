//! The objects of a cluster with diskless topics, in memory, where invariants can look at them at any moment. Requests take time, objects
//! get lost, and reads return the bytes of other objects. `SimulatedStore` wraps the bucket, and adds the other faults.
//!
//! Latencies are log-normal: the 99th percentile is four times the median. Reads, listings and deletions take half as long as puts.

use std::collections::BTreeMap;
use std::ops::Range;
use std::sync::{Arc, MutexGuard};
use std::time::Duration;

use async_trait::async_trait;
use bytes::Bytes;
use io::{Clock, Entropy};
use remote_storage::{Cause, Key, Object, ObjectStore, Page, StoreError, Upload};
use tokio::time::sleep;
use types::Mutex;

use super::network::{IsOver, Place};
use crate::run::Counts;
use crate::trace::digest;

/// Of the standard normal distribution.
const PERCENTILE_99: f64 = 2.326;
const OBJECTS_OF_PAGE: usize = 100;

/// Clones share the objects.
#[derive(Clone)]
pub(super) struct Bucket {
    content: Arc<Mutex<Content>>,
    /// The keys that this handle and its clones were asked to put or delete.
    journal: Arc<Mutex<Vec<Key>>>,
    seed: u64,
    put_median: Duration,
}

#[derive(Default)]
pub(super) struct Content {
    pub(super) objects: BTreeMap<Key, Stored>,
    /// No request finds these.
    pub(super) lost: BTreeMap<Key, Stored>,
    /// New shared objects are acknowledged, and lost.
    pub(super) is_losing: bool,
    /// Every second read of a shared object gets the bytes of the one before it.
    pub(super) is_confused: bool,
    /// Listings are not in the order of the keys.
    pub(super) is_unordered: bool,
    /// The batches of the segments that nobody has checked yet.
    pub(super) new_segments: Vec<(Key, Bytes)>,
    /// The reads of shared objects, by machine and object.
    pub(super) gets: BTreeMap<(Place, Key), u64>,
    pub(super) counts: Counts,
}

#[derive(Clone)]
pub(super) struct Stored {
    bytes: Bytes,
    pub(super) modified_ms: i64,
    /// The process that has put it.
    pub(super) writer: IsOver,
}

/// The bucket as one process reaches it.
#[derive(Clone)]
struct Access {
    bucket: Bucket,
    place: Place,
    is_over: IsOver,
    clock: Clock,
}

struct Parts(Access, Key, Vec<Bytes>);

/// The id in the key of a shared object; `None` for other keys.
pub(super) fn shared_id(key: &Key) -> Option<&str> {
    Some(key.as_str().split_once("shared/")?.1.split_once('/')?.1)
}

impl Bucket {
    pub(super) fn new(seed: u64, put_median: Duration) -> Self {
        Self { content: Arc::default(), journal: Arc::default(), seed, put_median }
    }

    /// The same bucket for another cluster.
    pub(super) fn with_own_journal(&self) -> Self {
        Self { journal: Arc::default(), ..self.clone() }
    }

    /// Another bucket with the objects that this one has now.
    pub(super) fn copy(&self) -> Self {
        let (copy, content) = (Self::new(self.seed, self.put_median), self.content());
        *copy.content() = Content {
            objects: content.objects.clone(),
            is_unordered: content.is_unordered,
            ..Content::default()
        };
        copy
    }

    /// The keys of the puts and deletions since the last call.
    pub(super) fn take_journal(&self) -> Vec<Key> {
        std::mem::take(&mut self.journal.lock())
    }

    pub(super) fn content(&self) -> MutexGuard<'_, Content> {
        self.content.lock()
    }

    pub(super) fn access(&self, place: Place, is_over: IsOver, clock: Clock) -> Arc<dyn ObjectStore> {
        Arc::new(Access { bucket: self.clone(), place, is_over, clock })
    }
}

impl Access {
    /// As in the network, it does not depend on other requests.
    fn chance(&self, key: &str) -> Entropy {
        let now = (self.clock.now_ms() as u64) << 8 | self.place as u64;
        Entropy::from_seed(self.bucket.seed ^ digest(key.as_bytes()) ^ digest(&now.to_be_bytes()))
    }

    /// How long a put takes that begins now. The tasks of a dead process begin none.
    async fn latency(&self, key: &str) -> Duration {
        if *self.is_over.borrow() {
            std::future::pending::<()>().await;
        }
        let chance = self.chance(key);
        let uniform = || (1 + chance.below(1 << 32)) as f64 / (1u64 << 32) as f64;
        // Box and Muller.
        let normal = (-2.0 * uniform().ln()).sqrt() * (std::f64::consts::TAU * uniform()).cos();
        self.bucket.put_median.mul_f64(4f64.powf(normal / PERCENTILE_99))
    }

    /// A change takes effect also if its caller has given up, or has died.
    async fn change(&self, after: Duration, change: impl FnOnce(&mut Content) + Send + 'static) {
        let bucket = self.bucket.clone();
        let request = tokio::spawn(async move {
            sleep(after).await;
            change(&mut bucket.content());
        });
        // Panics are counted elsewhere.
        _ = request.await;
    }
}

impl Content {
    fn insert(&mut self, key: Key, stored: Stored) {
        let is_shared = shared_id(&key).is_some();
        if self.lost.remove(&key).is_some() {
            self.counts.objects_put_again += 1;
        } else if is_shared {
            self.counts.shared_objects_put += 1;
        } else if key.as_str().ends_with(".log") {
            self.new_segments.push((key.clone(), stored.bytes.clone()));
        }
        if is_shared && self.is_losing {
            self.counts.objects_lost += 1;
            self.lost.insert(key, stored);
        } else {
            self.objects.insert(key, stored);
        }
    }

    fn remove(&mut self, key: &Key) {
        if self.objects.remove(key).is_some() && shared_id(key).is_some() {
            self.counts.shared_objects_deleted += 1;
        }
    }
}

#[async_trait]
impl ObjectStore for Access {
    async fn put(&self, key: &Key, bytes: Bytes) -> Result<(), StoreError> {
        let (key, latency) = (key.clone(), self.latency(key.as_str()).await);
        let stored = Stored { bytes, modified_ms: self.clock.now_ms(), writer: self.is_over.clone() };
        self.bucket.journal.lock().push(key.clone());
        self.change(latency, |content| content.insert(key, stored)).await;
        Ok(())
    }

    async fn upload(&self, key: &Key) -> Result<Box<dyn Upload>, StoreError> {
        Ok(Box::new(Parts(self.clone(), key.clone(), Vec::new())))
    }

    async fn get(&self, key: &Key, range: Option<Range<u64>>) -> Result<Bytes, StoreError> {
        sleep(self.latency(key.as_str()).await / 2).await;
        let content = &mut *self.bucket.content();
        let mut bytes = content.objects.get(key).ok_or_else(|| Cause::NotFound.because(key))?.bytes.clone();
        if shared_id(key).is_some() {
            *content.gets.entry((self.place, key.clone())).or_default() += 1;
            let errs = content.is_confused && self.chance(key.as_str()).below(2) == 0;
            if let Some((_, other)) = content.objects.range(..key).next_back().filter(|_| errs) {
                content.counts.wrong_answers += 1;
                bytes = other.bytes.clone();
            }
        }
        let (range, length) = (range.unwrap_or(0..u64::MAX), bytes.len() as u64);
        Ok(bytes.slice(range.start.min(length) as usize..range.end.min(length) as usize))
    }

    async fn delete(&self, keys: &[Key]) -> Result<(), StoreError> {
        let Some(first) = keys.first() else { return Ok(()) };
        let (keys, latency) = (keys.to_vec(), self.latency(first.as_str()).await / 2);
        self.bucket.journal.lock().extend_from_slice(&keys);
        self.change(latency, move |content| keys.iter().for_each(|key| content.remove(key))).await;
        Ok(())
    }

    async fn abort_uploads(&self, _: &Key) -> Result<(), StoreError> {
        Ok(())
    }

    async fn list(&self, prefix: &str, after: Option<String>) -> Result<Page, StoreError> {
        sleep(self.latency(prefix).await / 2).await;
        let content = self.bucket.content();
        let rank = |key: &str| content.is_unordered.then(|| digest(key.as_bytes()));
        let after = after.as_deref().map(|key| (rank(key), key));
        let is_wanted = |key: &str| key.starts_with(prefix) && Some((rank(key), key)) > after;
        let mut listed: Vec<_> = content.objects.iter().filter(|(key, _)| is_wanted(key.as_str())).collect();
        listed.sort_by_cached_key(|(key, _)| rank(key.as_str()));
        let objects: Vec<_> = listed
            .into_iter()
            .take(OBJECTS_OF_PAGE)
            .map(|(key, it)| Object {
                key: key.clone(),
                bytes: it.bytes.len() as u64,
                modified_ms: it.modified_ms,
                is_frozen: false,
            })
            .collect();
        Ok(Page { next: objects.get(OBJECTS_OF_PAGE - 1).map(|last| last.key.to_string()), objects })
    }
}

#[async_trait]
impl Upload for Parts {
    async fn add(&mut self, part: Bytes) -> Result<(), StoreError> {
        self.2.push(part);
        Ok(())
    }

    async fn finish(&mut self) -> Result<(), StoreError> {
        self.0.put(&self.1, self.2.concat().into()).await
    }

    async fn abort(&mut self) -> Result<(), StoreError> {
        Ok(())
    }
}
