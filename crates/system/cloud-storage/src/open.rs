//! From the settings to their store, and to the segments in it.

use std::sync::Arc;

use io::{Blocking, Clock, Disk};
use remote_storage::settings::Place;
use remote_storage::{Directory, ObjectStore, RemoteSegments, SettingError, StoreSettings};

use crate::bucket::Bucket;
use crate::rsa_keyring::RsaKeyring;

/// The store that the settings name. Nothing is sent yet.
///
/// # Errors
/// If the trusted certificates or the proxy cannot be used.
pub fn open_store(
    settings: &StoreSettings,
    disk: &Disk,
    blocking: Blocking,
    clock: &Clock,
) -> Result<Arc<dyn ObjectStore>, SettingError> {
    Ok(match &settings.place {
        Place::Directory(root) => Arc::new(Directory::new(disk.clone(), blocking, root.clone())),
        Place::Bucket(bucket) => Arc::new(Bucket::open(bucket, &settings.prefix, blocking, clock)?),
    })
}

/// The segments in `store`, with the keys for encryption that the settings name.
///
/// # Errors
/// If a file with a key for encryption cannot be used.
pub fn open_segments(
    settings: &StoreSettings,
    store: Arc<dyn ObjectStore>,
    disk: &Disk,
    blocking: Blocking,
) -> Result<RemoteSegments, SettingError> {
    let keyring = RsaKeyring::read(settings.key_pairs(), disk)?;
    Ok(RemoteSegments::new(settings, store, Arc::new(keyring), blocking))
}
