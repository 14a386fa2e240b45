//! Writes what a restore needs besides the segments. The rules and terms are in the crate `backup`.
//!
//! | file | what |
//! |---|---|
//! | `status`, `steps` | what a restore would lose; what `milena backup` asks for |
//! | `catalog`, `cut`, `offsets` | writes catalogs, with offsets of groups whose records are saved; asks the brokers for offsets |
//! | `tails`, `tail_removal` | writes tails; deletes those that the tier has overtaken |
//! | `selected`, `archive_driver`, `packs` | which partitions are archived; copies their records; the objects of the archive |
//! | `expiry`, `scrub` | deletes and merges packs; finds missing ones |
//! | `pieces`, `damage` | what tails and packs consist of; what replaces damaged batches |
//! | `stop` | saves the last records before an orderly stop |

mod archive_driver;
mod catalog;
mod cut;
mod damage;
mod expiry;
mod offsets;
mod packs;
mod pieces;
mod scrub;
mod selected;
mod status;
mod steps;
mod stop;
mod tail_removal;
mod tails;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use broker::TopicCreation;
use broker::partition::Partition;
use broker::tiered_storage::{Catalogs, Deletions, Failed, Ownership, TierContext, TieredStorage};
use protocol::private_messages::catalog::DeletedTopic;
use tokio::sync::{MutexGuard, Notify};
use tokio::time::{Instant, timeout};
use types::{LeaderEpoch, Mutex, Offset, TopicIdPartition};

pub(super) use catalog::Occasion;

/// How often a task looks whether its setting has changed.
const PAUSE: Duration = Duration::from_secs(1);

/// Writes catalogs, tails and packs, and deletes those that have expired.
#[derive(Debug)]
pub struct Backups {
    tier: Arc<TierContext>,
    catalogs: Arc<Catalogs>,
    ownership: Arc<Ownership>,
    deletions: Arc<Deletions>,
    /// Copies and repairs segments on request.
    storage: Arc<TieredStorage>,
    state: Mutex<State>,
    tails_wanted: Notify,
    packs_wanted: Notify,
    /// Held while a catalog is made from the previous one. Says whether the last one before the stop is written.
    catalog_turn: tokio::sync::Mutex<bool>,
    /// Held while packs are deleted or merged, and by a restore, which reads them.
    pub(super) packs_turn: tokio::sync::Mutex<()>,
    /// For a check what `packs_turn` is for a restore. With one lock, a check would queue behind a merge that waits for a restore.
    pub(super) check_turn: tokio::sync::Mutex<()>,
}

#[derive(Debug, Default)]
struct State {
    /// The offsets up to which this broker has written tails, as the leader in that epoch.
    tails: BTreeMap<TopicIdPartition, (LeaderEpoch, Offset)>,
    /// When the last round of tails began that has left nothing out, or else the first round.
    tails_complete_ms: Option<i64>,
    /// What the archive has of the partitions that this broker leads.
    selected: BTreeMap<TopicIdPartition, selected::Selected>,
    is_stopping: bool,
    /// What this broker led when its stop began. No other leader may follow who would save the last records.
    led_at_stop: BTreeMap<TopicIdPartition, LeaderEpoch>,
    /// The tiered partitions among them that no other broker has taken over. Their active segments are saved as tails.
    left_at_stop: BTreeSet<TopicIdPartition>,
    /// Deleted topics that have packs, but were never in a catalog. The next one records their deletion.
    never_catalogued: Vec<DeletedTopic>,
}

impl Backups {
    pub(super) fn new(storage: &Arc<TieredStorage>) -> Self {
        let (state, tails_wanted, packs_wanted, catalog_turn, packs_turn, check_turn) = Default::default();
        Self {
            tier: storage.tier.clone(),
            catalogs: storage.catalogs.clone(),
            ownership: storage.ownership.clone(),
            deletions: storage.deletions.clone(),
            storage: storage.clone(),
            state,
            tails_wanted,
            packs_wanted,
            catalog_turn,
            packs_turn,
            check_turn,
        }
    }

    /// Waits until no job of this broker reads packs. None begins while the guards are held.
    pub(super) async fn exclude_jobs(&self) -> [MutexGuard<'_, ()>; 2] {
        [self.packs_turn.lock().await, self.check_turn.lock().await]
    }

    /// Writes catalogs, tails, packs and stamps, until the future is dropped.
    pub(super) async fn keep_backups(&self, creation: &TopicCreation) {
        if self.tier.has_backups() {
            futures_util::future::join_all([
                self.ownership.admit_topics(),
                self.ownership.keep_ownership(),
                self.write_catalogs(creation),
                self.write_tails(),
                self.delete_tails(),
                self.write_packs(creation),
                self.expire_packs(),
                self.scrub_packs(),
            ])
            .await;
        }
    }

    /// The leader epoch in which this broker saves the records of a partition.
    fn saving_epoch(&self, partition: &Partition) -> Option<LeaderEpoch> {
        partition.led_epoch().or_else(|| self.state.lock().led_at_stop.get(&partition.id()).copied())
    }

    /// Fails unless tails and packs may be written. In a cluster that stops, the ledger may no longer be readable.
    async fn check_may_save(&self) -> Result<(), Failed> {
        let is_stopping = self.state.lock().is_stopping;
        match is_stopping && self.ownership.known().is_some() {
            true => Ok(self.ownership.check_not_replaced().await?),
            false => Ok(self.ownership.check_owner().await.map(drop)?),
        }
    }
}

/// Waits until a round is `wanted`, or until `interval` has passed since the last one `began`. Zero means never.
async fn next_round(wanted: &Notify, began: Instant, interval: &(dyn Fn() -> Duration + Sync)) {
    loop {
        let left = Some(interval())
            .filter(|it| !it.is_zero())
            .map_or(PAUSE, |it| it.saturating_sub(began.elapsed()));
        if left.is_zero() || timeout(left.min(PAUSE), wanted.notified()).await.is_ok() {
            return;
        }
    }
}
