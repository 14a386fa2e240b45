//! From the settings to their store, and to the segments in it.

use std::sync::Arc;

use io::{Blocking, Clock, Disk};
use remote_storage::settings::{BucketSettings, Place};
use remote_storage::{Directory, ObjectStore, RemoteSegments, SettingError, StoreSettings};

use crate::bucket::{Bucket, Pause};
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
        Place::Bucket(bucket) => Arc::new(Bucket::open(bucket, &settings.prefix, blocking, clock, None)?),
    })
}

/// A bucket for a caller that can wait. A refusal with `Retry-After` is not repeated, and the [`Pause`] tells when to try again.
///
/// # Errors
/// Those of [`open_store`].
pub fn open_pausing(
    settings: &BucketSettings,
    clock: &Clock,
) -> Result<(Arc<dyn ObjectStore>, Pause), SettingError> {
    let pause = Pause::new(clock);
    Ok((Arc::new(Bucket::open(settings, "", Blocking::Threads, clock, Some(pause.clone()))?), pause))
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
