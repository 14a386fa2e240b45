//! From the settings to their store.

use std::sync::Arc;

use io::{Blocking, Clock, Disk};

use crate::cloud::Bucket;
use crate::directory::Directory;
use crate::settings::{Place, SettingError, StoreSettings};
use crate::store::ObjectStore;

impl StoreSettings {
    /// The store that these settings name. Nothing is sent yet.
    ///
    /// # Errors
    /// If the trusted certificates or the proxy cannot be used.
    pub fn open(
        &self,
        disk: &Disk,
        blocking: Blocking,
        clock: &Clock,
    ) -> Result<Arc<dyn ObjectStore>, SettingError> {
        Ok(match &self.place {
            Place::Directory(root) => Arc::new(Directory::new(disk.clone(), blocking, root.clone())),
            Place::Bucket(settings) => Arc::new(Bucket::open(settings, blocking, clock)?),
        })
    }
}
