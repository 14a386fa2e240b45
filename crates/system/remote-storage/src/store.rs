//! What every store does.

use std::fmt;
use std::ops::Range;
use std::pin::pin;

use async_trait::async_trait;
use bytes::Bytes;
use futures_util::stream::BoxStream;
use futures_util::{Stream, StreamExt, stream};

use crate::{Key, StoreError};

/// The most that one read returns.
pub const READ_BYTES_MAX: u64 = 64 << 20;

/// Bytes as they arrive. It ends with its first error.
pub type Pieces<'a> = BoxStream<'a, Result<Bytes, StoreError>>;

/// A bucket, or what stands for one. Each method fails with a [`StoreError`], in a bucket after a few quick retries of transient errors.
#[async_trait]
pub trait ObjectStore: Send + Sync {
    /// Writes an object with one request. Of several writes of one key at a time, one wins as a whole.
    async fn put(&self, key: &Key, content: Bytes) -> Result<(), StoreError>;

    /// Begins an object that is written in parts.
    async fn upload(&self, key: &Key) -> Result<Box<dyn Upload>, StoreError>;

    /// Exactly these bytes of an object, or all of it; at most 64 MiB. An object that is frozen, or ends before the range does, is
    /// [`crate::Cause::Damaged`].
    async fn get(&self, key: &Key, range: Option<Range<u64>>) -> Result<Bytes, StoreError>;

    /// As [`Self::get`] with a range, which need not be in memory all at once.
    fn get_pieces(&self, key: Key, range: Range<u64>) -> Pieces<'_> {
        stream::once(async move { self.get(&key, Some(range)).await }).boxed()
    }

    /// Removes objects. Those that do not exist are no error; after an error, any may be left.
    async fn delete(&self, keys: &[Key]) -> Result<(), StoreError>;

    /// Removes the parts of unfinished uploads of an object, also those of other brokers.
    async fn abort_uploads(&self, key: &Key) -> Result<(), StoreError>;

    /// Up to 1,000 of the objects whose keys begin with `prefix`. `after` is [`Page::next`] of the page before. Neither the objects nor
    /// the pages have an order, and the latest changes may be missing.
    async fn list(&self, prefix: &str, after: Option<String>) -> Result<Page, StoreError>;
}

/// An object that is being written. It does not exist until it is finished. If this is dropped, its parts stay, and cost money.
#[async_trait]
pub trait Upload: Send {
    /// Adds the next part. All but the last one need the same size, of at least 5 MiB.
    async fn add(&mut self, part: Bytes) -> Result<(), StoreError>;

    /// Makes the parts an object.
    async fn finish(&mut self) -> Result<(), StoreError>;

    /// Removes the parts, also after an error.
    async fn abort(&mut self) -> Result<(), StoreError>;
}

/// Adds the parts and finishes the upload; after an error, it is aborted.
pub(crate) async fn complete(
    mut upload: Box<dyn Upload>,
    parts: impl Stream<Item = Result<Bytes, StoreError>>,
) -> Result<(), StoreError> {
    let written = async {
        let mut parts = pin!(parts);
        while let Some(part) = parts.next().await {
            upload.add(part?).await?;
        }
        upload.finish().await
    };
    let written = written.await;
    if written.is_err() {
        // The first error is the cause.
        _ = upload.abort().await;
    }
    written
}

impl fmt::Debug for dyn ObjectStore {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("ObjectStore")
    }
}

/// A part of a listing.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Page {
    /// There may be none, although more pages follow.
    pub objects: Vec<Object>,
    /// `None` on the last page.
    pub next: Option<String>,
}

/// An object in a listing.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Object {
    /// Its key.
    pub key: Key,
    /// Its size.
    pub bytes: u64,
    /// When it was written: milliseconds since 1970, by the clock of the store.
    pub modified_ms: i64,
    /// Whether its storage class allows no read until an operator thaws it: `GLACIER` or `DEEP_ARCHIVE` in S3, `Archive` in Azure.
    pub is_frozen: bool,
}
