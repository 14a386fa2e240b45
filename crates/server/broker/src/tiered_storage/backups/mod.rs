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
pub(super) mod packs;
pub(super) mod pieces;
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

use metadata::{MetadataImage, TIERING_FEATURE};
use protocol::Request;
use protocol::private_messages::catalog::DeletedTopic;
use tokio::sync::Notify;
use tokio::time::{Instant, timeout};
use types::{LeaderEpoch, Mutex, NodeId, Offset, REMOTE_LOG_METADATA_TOPIC, TopicIdPartition, Uuid};

use super::TieredStorage;
use crate::partition::Partition;
use crate::{Peers, TopicCreation};
pub(super) use catalog::{Occasion, written_ms};

/// How often a task looks whether its setting has changed.
const PAUSE: Duration = Duration::from_secs(1);

#[derive(Debug)]
pub(super) struct Backups {
    peers: Peers,
    state: Mutex<State>,
    tails_wanted: Notify,
    packs_wanted: Notify,
    /// Held while a catalog is made from the previous one. Says whether the last one before the stop is written.
    catalog_turn: tokio::sync::Mutex<bool>,
    /// Held while packs are deleted or merged, and by a restore, which reads them.
    pub(super) packs_turn: tokio::sync::Mutex<()>,
}

#[derive(Debug, Default)]
struct State {
    /// The time of the newest catalog that this broker has written or listed.
    catalog_ms: Option<i64>,
    /// The offsets up to which `milena backup` waits for copies.
    wanted: BTreeMap<TopicIdPartition, Offset>,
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
    /// Why a log that has lost records does not go on.
    waiting_logs: Vec<String>,
    /// What fails, and why.
    problems: BTreeMap<&'static str, String>,
}

/// Why a backup or a restore has failed, for the operator.
#[derive(Clone, Debug)]
pub(super) struct Failed(pub(super) String);

impl<E: ToString> From<E> for Failed {
    fn from(error: E) -> Self {
        Self(error.to_string())
    }
}

impl Backups {
    pub(super) fn new(peers: Peers) -> Self {
        let (state, tails_wanted, packs_wanted, catalog_turn, packs_turn) = Default::default();
        Self { peers, state, tails_wanted, packs_wanted, catalog_turn, packs_turn }
    }

    /// For a cluster that is the owner again.
    pub(super) fn forget_problems(&self) {
        self.state.lock().problems.clear();
    }

    /// Keeps the reasons for `milena doctor`, and logs new ones.
    pub(super) fn note_waiting_logs(&self, reasons: Vec<String>) {
        let known = &mut self.state.lock().waiting_logs;
        if let Some(first) = reasons.first().filter(|_| reasons.len() > known.len()) {
            tracing::error!(
                code = "log-not-served",
                partitions = reasons.len(),
                first,
                "partitions are not served"
            );
        }
        *known = reasons;
    }

    /// Keeps the outcome of regular work for `milena doctor`, and logs the first failure.
    pub(super) fn note(&self, problem: &'static str, outcome: Result<(), Failed>) {
        let problems = &mut self.state.lock().problems;
        let is_new = problems.remove(problem).is_none();
        if let Err(Failed(reason)) = outcome {
            if is_new {
                tracing::warn!(code = "remote-storage", problem, reason, "the backup is impaired");
            }
            problems.insert(problem, reason);
        }
    }
}

impl TieredStorage {
    /// Writes catalogs, tails, packs and stamps, until the future is dropped.
    pub(super) async fn keep_backups(&self, creation: &TopicCreation) {
        if self.has_backups() {
            futures_util::future::join_all([
                self.admit_topics(),
                self.keep_ownership(),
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

    /// Whether the format of the store can be restored.
    pub(super) fn has_backups(&self) -> bool {
        self.segments.source("").is_ok()
    }

    /// The id under which this cluster writes; `None` without a ledger.
    pub(super) fn source_id(&self) -> Option<Uuid> {
        self.partitions.metadata().image().topics.id_of(REMOTE_LOG_METADATA_TOPIC)
    }

    /// Like [`Self::source_id`], but creates the ledger.
    #[io::boxed]
    pub(super) async fn become_source(&self, creation: &TopicCreation) -> Result<Uuid, Failed> {
        if !self.ledger.exists() {
            self.ledger.create(creation).await?;
            self.partitions.metadata().catch_up(&self.controller).await;
        }
        Ok(self.source_id().ok_or("__remote_log_metadata does not exist yet")?)
    }

    /// The metadata with all that the controller has committed.
    #[io::boxed]
    pub(super) async fn current_image(&self) -> Result<Arc<MetadataImage>, Failed> {
        let metadata = self.partitions.metadata();
        metadata
            .catch_up(&self.controller)
            .await
            .then(|| metadata.image())
            .ok_or_else(|| "no controller answers".into())
    }

    /// Asks a broker, which may be this one.
    pub(super) async fn ask<R: Request>(&self, node: NodeId, request: &R) -> Result<R::Response, Failed> {
        Ok(self.backups.peers.call(&self.partitions.metadata().image(), node, request).await?)
    }

    /// Whether this broker writes the catalogs, and deletes tails and packs: it has the lowest id among those that can. Two keepers do no
    /// harm.
    pub(super) fn is_keeper(&self, image: &MetadataImage) -> bool {
        savers(image).into_iter().min() == Some(self.partitions.metadata().node_id())
    }

    /// The leader epoch in which this broker saves the records of a partition.
    fn saving_epoch(&self, partition: &Partition) -> Option<LeaderEpoch> {
        partition.led_epoch().or_else(|| self.backups.state.lock().led_at_stop.get(&partition.id()).copied())
    }

    /// Fails unless tails and packs may be written. In a cluster that stops, the ledger may no longer be readable.
    async fn check_may_save(&self) -> Result<(), Failed> {
        let is_stopping = self.backups.state.lock().is_stopping;
        match is_stopping && self.ownership.known().is_some() {
            true => Ok(self.check_not_replaced().await?),
            false => Ok(self.check_owner().await.map(drop)?),
        }
    }
}

/// The brokers in service that are Milena, and have a store.
pub(super) fn savers(image: &MetadataImage) -> Vec<NodeId> {
    let brokers = image.cluster.unfenced_brokers();
    let able = brokers
        .filter(|it| it.supported_features.contains_key(TIERING_FEATURE) && !it.lacks_remote_storage());
    able.map(|broker| broker.id).collect()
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
