//! Backups in the object store, and restores from it. The rules and terms are in the crate `backup`. The broker's tiered storage has the
//! store, the ledger and the ownership of objects, and makes every deletion that needs a ground.
//!
//! | folder | what |
//! |---|---|
//! | `backups` | writes catalogs, tails and packs, and has them deleted when they expire |
//! | `restore` | restores topics; checks, erases and takes over a backup |

mod backups;
mod restore;

use std::sync::Arc;

use broker::TopicCreation;
use broker::tiered_storage::TieredStorage;
use futures_util::future::join3;

pub use backups::Backups;
pub use restore::{Restores, restore_replicas};

/// The backups and restores of a broker with remote storage.
#[derive(Debug)]
pub struct BackupService {
    /// Keeps the backup.
    pub backups: Arc<Backups>,
    /// Runs the jobs that read it.
    pub restores: Restores,
}

impl BackupService {
    /// A service that does nothing before [`run`].
    pub fn new(storage: &Arc<TieredStorage>) -> Self {
        let backups = Arc::new(Backups::new(storage));
        Self { restores: Restores::new(storage, backups.clone()), backups }
    }
}

/// Keeps the ownership and the backup, refills logs from it, and runs restores, until the future is dropped.
#[io::boxed]
pub async fn run(service: Arc<BackupService>, creation: TopicCreation) {
    let BackupService { backups, restores } = &*service;
    join3(backups.keep_backups(&creation), restores.resumption.resume_logs(), restores.run(&creation)).await;
}
