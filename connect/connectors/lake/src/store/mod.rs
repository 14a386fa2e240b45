//! Where files go. Each is written with one request, so a crash leaves no parts of an upload.

mod bucket;
mod directory;

use bytes::Bytes;
use connect_model::settings::Problems;
use connector::{Directories, Fault};
use io::Blocking;
use remote_storage::Key;

use self::bucket::Bucket;
pub(crate) use self::bucket::{BucketKeys, Cloud};
use self::directory::Directory;

/// A store as the settings name it.
#[derive(Clone)]
pub(crate) enum Target {
    Directory(String),
    Bucket(BucketKeys),
}

pub(crate) enum Store {
    Directory(Directory),
    Bucket(Bucket),
}

impl Target {
    /// Sends no request and creates no file. The call blocks.
    pub(crate) fn open(&self, directories: &Directories) -> Result<Store, Problems> {
        match self {
            Self::Directory(path) => Directory::open(path, directories).map(Store::Directory),
            Self::Bucket(keys) => keys.open(directories).map(Store::Bucket),
        }
    }
}

impl Store {
    /// Whether a file exists.
    pub(crate) async fn has(&self, key: &Key) -> Result<bool, Fault> {
        match self {
            Self::Bucket(bucket) => bucket.has(key).await,
            Self::Directory(directory) => {
                let (directory, key) = (directory.clone(), key.clone());
                Blocking::Threads.run(move || directory.has(&key)).await
            }
        }
    }

    /// Creates or replaces a file durably. Readers see all of it or nothing.
    pub(crate) async fn put(&self, key: &Key, content: Bytes) -> Result<(), Fault> {
        match self {
            Self::Bucket(bucket) => bucket.put(key, content).await,
            Self::Directory(directory) => {
                let (directory, key) = (directory.clone(), key.clone());
                Blocking::Threads.run(move || directory.put(&key, &content)).await
            }
        }
    }

    /// Removes what interrupted attempts at this file have left.
    pub(crate) async fn remove_unfinished(&self, key: &Key) -> Result<(), Fault> {
        let Self::Directory(directory) = self else { return Ok(()) };
        let (directory, key) = (directory.clone(), key.clone());
        Blocking::Threads.run(move || directory.remove_unfinished(&key)).await
    }
}
