//! A store on a simulated disk, with the faults that a test sets.

use std::collections::BTreeMap;
use std::ops::Range;
use std::path::Path;
use std::sync::{Arc, MutexGuard};
use std::time::Duration;

use async_trait::async_trait;
use bytes::Bytes;
use io::disk::SimulatedDisk;
use io::{Blocking, Clock, Disk, Entropy};
use types::Mutex;

use crate::directory::Directory;
use crate::{Cause, Key, ObjectStore, Page, StoreError, Upload};

/// What a fault applies to.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Operation {
    /// [`ObjectStore::put`], and the beginning and the end of an upload.
    Put,
    /// [`Upload::add`].
    Part,
    /// [`Upload::abort`] and [`ObjectStore::abort_uploads`].
    Abort,
    /// [`ObjectStore::get`].
    Get,
    /// [`ObjectStore::delete`].
    Delete,
    /// [`ObjectStore::list`].
    List,
}

/// What happens to each request of a kind.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Fault {
    /// It fails, and has no effect.
    Refused(Cause),
    /// It takes effect, and its answer is lost.
    Unanswered,
    /// It takes effect after this time.
    Slow(Duration),
    /// A read has a wrong bit, each time another.
    FlippedBit,
    /// A listing lacks the objects that are younger than this.
    Stale(Duration),
}

/// Clones share objects and faults. The same calls have the same results.
#[derive(Clone, Debug)]
pub struct SimulatedStore {
    objects: Arc<dyn ObjectStore>,
    clock: Clock,
    entropy: Entropy,
    faults: Arc<Mutex<BTreeMap<Operation, Fault>>>,
}

struct SimulatedUpload(SimulatedStore, Box<dyn Upload>);

impl SimulatedStore {
    /// An empty store with its own clock.
    pub fn new(clock: Clock) -> Self {
        let (disk, root) = (SimulatedDisk::default(), Path::new("/bucket"));
        disk.set_clock(clock.clone());
        let disk = Disk::Simulated(disk);
        disk.create_directory(root).expect("a new disk has no faults");
        Self {
            objects: Arc::new(Directory::new(disk, Blocking::Inline, root.to_owned())),
            clock,
            entropy: Entropy::from_seed(0),
            faults: Arc::default(),
        }
    }

    /// A store that shares the faults of this one, and has other objects.
    pub fn in_front_of(&self, objects: Arc<dyn ObjectStore>) -> Self {
        Self { objects, ..self.clone() }
    }

    /// The fault of later requests of this kind; `None` ends it.
    pub fn set_fault(&self, operation: Operation, fault: Option<Fault>) {
        match fault {
            Some(fault) => self.faults().insert(operation, fault),
            None => self.faults().remove(&operation),
        };
    }

    fn faults(&self) -> MutexGuard<'_, BTreeMap<Operation, Fault>> {
        self.faults.lock()
    }

    fn fault(&self, operation: Operation) -> Option<Fault> {
        self.faults().get(&operation).copied()
    }

    async fn serve<T>(
        &self,
        operation: Operation,
        request: impl Future<Output = Result<T, StoreError>>,
    ) -> Result<T, StoreError> {
        match self.fault(operation) {
            Some(Fault::Refused(cause)) => Err(cause.because("a simulated fault")),
            Some(Fault::Unanswered) => {
                request.await.and(Err(Cause::Away.because("a simulated loss of the answer")))
            }
            Some(Fault::Slow(time)) => {
                tokio::time::sleep(time).await;
                request.await
            }
            _ => request.await,
        }
    }
}

#[async_trait]
impl ObjectStore for SimulatedStore {
    async fn put(&self, key: &Key, content: Bytes) -> Result<(), StoreError> {
        self.serve(Operation::Put, self.objects.put(key, content)).await
    }

    async fn upload(&self, key: &Key) -> Result<Box<dyn Upload>, StoreError> {
        let upload = self.serve(Operation::Put, self.objects.upload(key)).await?;
        Ok(Box::new(SimulatedUpload(self.clone(), upload)))
    }

    async fn get(&self, key: &Key, range: Option<Range<u64>>) -> Result<Bytes, StoreError> {
        let content = self.serve(Operation::Get, self.objects.get(key, range)).await?;
        if self.fault(Operation::Get) != Some(Fault::FlippedBit) || content.is_empty() {
            return Ok(content);
        }
        let mut wrong = content.to_vec();
        wrong[self.entropy.below(content.len() as u64) as usize] ^= 1 << self.entropy.below(8);
        Ok(wrong.into())
    }

    async fn delete(&self, keys: &[Key]) -> Result<(), StoreError> {
        self.serve(Operation::Delete, self.objects.delete(keys)).await
    }

    async fn abort_uploads(&self, key: &Key) -> Result<(), StoreError> {
        self.serve(Operation::Abort, self.objects.abort_uploads(key)).await
    }

    async fn list(&self, prefix: &str, after: Option<String>) -> Result<Page, StoreError> {
        let mut page = self.serve(Operation::List, self.objects.list(prefix, after)).await?;
        if let Some(Fault::Stale(age)) = self.fault(Operation::List) {
            page.objects.retain(|it| {
                i128::from(self.clock.now_ms() - it.modified_ms) >= age.as_millis().cast_signed()
            });
        }
        Ok(page)
    }
}

#[async_trait]
impl Upload for SimulatedUpload {
    async fn add(&mut self, part: Bytes) -> Result<(), StoreError> {
        self.0.serve(Operation::Part, self.1.add(part)).await
    }

    async fn finish(&mut self) -> Result<(), StoreError> {
        self.0.serve(Operation::Put, self.1.finish()).await
    }

    async fn abort(&mut self) -> Result<(), StoreError> {
        self.0.serve(Operation::Abort, self.1.abort()).await
    }
}
