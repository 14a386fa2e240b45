//! Where files go. Unless the settings have a part size, each is written with one request.

mod bucket;
mod directory;

use bytes::Bytes;
use connect_model::settings::Problems;
use connector::{Directories, Fault};
use io::Blocking;
pub use remote_storage::Key;

use self::bucket::Bucket;
pub use self::bucket::{BucketKeys, Cloud, Names};
use self::directory::Directory;

/// A store as the settings name it.
#[derive(Clone, PartialEq)]
#[allow(missing_docs, reason = "the names say it")]
pub enum Target {
    Directory(String),
    Bucket(BucketKeys),
}

/// An opened [`Target`].
#[allow(missing_docs, reason = "the names say it")]
pub enum Store {
    Directory(Directory),
    Bucket(Bucket),
}

impl Target {
    /// Sends no request and creates no file. The call blocks.
    ///
    /// # Errors
    /// The directory is not allowed, or the settings of the bucket are invalid.
    pub fn open(&self, directories: &Directories) -> Result<Store, Problems> {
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

    /// The content of a file.
    ///
    /// # Errors
    /// Temporary while the store is away. Lasting if the file is missing, or has more than 64 MiB.
    pub async fn get(&self, key: &Key) -> Result<Bytes, Fault> {
        match self {
            Self::Bucket(bucket) => bucket.get(key).await,
            Self::Directory(directory) => {
                let (directory, key) = (directory.clone(), key.clone());
                Blocking::Threads.run(move || directory.get(&key).map(Bytes::from)).await
            }
        }
    }

    /// Creates or replaces a file durably. Readers see all of it or nothing.
    ///
    /// # Errors
    /// Temporary while the store is away, full or busy.
    pub async fn put(&self, key: &Key, content: Bytes) -> Result<(), Fault> {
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
