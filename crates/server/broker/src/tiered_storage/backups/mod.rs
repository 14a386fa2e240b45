//! Writes what a restore needs besides the segments. The rules and terms are in the crate `backup`.
//!
//! | file | what |
//! |---|---|
//! | `status` | what a restore would lose, and the copies that `milena backup` asks for |
//! | `catalog`, `offsets` | writes catalogs; asks the brokers for the offsets of partitions and groups |
//! | `tails` | writes tails, and deletes those that the tier has overtaken |
//! | `markers` | tells a restore that this cluster runs, and stops it after another cluster has adopted its objects |

mod catalog;
pub(super) mod markers;
mod offsets;
mod status;
mod tails;

use std::collections::BTreeMap;
use std::time::Duration;

use metadata::{MetadataImage, TIERING_FEATURE};
use protocol::Request;
use tokio::time::Instant;
use types::{LeaderEpoch, Mutex, NodeId, Offset, REMOTE_LOG_METADATA_TOPIC, TopicIdPartition, Uuid};

use super::TieredStorage;
use crate::{Peers, TopicCreation};

/// How often a task looks whether its setting has changed.
const PAUSE: Duration = Duration::from_secs(1);

#[derive(Debug)]
pub(super) struct Backups {
    peers: Peers,
    state: Mutex<State>,
}

#[derive(Debug, Default)]
struct State {
    /// The time of the newest catalog that this broker has written or listed.
    catalog_ms: Option<i64>,
    /// Whether a restore could find this cluster in the store. Only then does the broker look for claims.
    is_findable: bool,
    /// When the broker has last looked for an adoption, and the adopter.
    adoption: Option<(Instant, Option<Uuid>)>,
    /// The offsets up to which `milena backup` waits for copies.
    wanted: BTreeMap<TopicIdPartition, Offset>,
    /// The offsets up to which this broker has written tails, as the leader in that epoch.
    tails: BTreeMap<TopicIdPartition, (LeaderEpoch, Offset)>,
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
        Self { peers, state: Mutex::default() }
    }

    /// Keeps the outcome of regular work for `milena doctor`, and logs the first failure.
    fn note(&self, problem: &'static str, outcome: Result<(), Failed>) {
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
    /// Writes catalogs and tails, and answers claims, until the future is dropped.
    pub(super) async fn keep_backups(&self, creation: &TopicCreation) {
        if self.segments.source("").is_ok() {
            futures_util::future::join5(
                self.write_catalogs(creation),
                self.copy_schemas(),
                self.write_tails(),
                self.delete_tails(),
                self.watch_markers(),
            )
            .await;
        }
    }

    /// The id under which this cluster writes; `None` without a ledger.
    pub(super) fn source_id(&self) -> Option<Uuid> {
        self.partitions.metadata().image().topics.id_of(REMOTE_LOG_METADATA_TOPIC)
    }

    /// Like [`Self::source_id`], but creates the ledger. From now on, this broker answers claims.
    #[io::boxed]
    pub(super) async fn become_source(&self, creation: &TopicCreation) -> Result<Uuid, Failed> {
        if !self.ledger.exists() {
            self.ledger.create(creation).await?;
            self.partitions.metadata().catch_up(&self.controller).await;
        }
        self.backups.state.lock().is_findable = true;
        Ok(self.source_id().ok_or("__remote_log_metadata does not exist yet")?)
    }

    /// Asks a broker, which may be this one.
    pub(super) async fn ask<R: Request>(&self, node: NodeId, request: &R) -> Result<R::Response, Failed> {
        Ok(self.backups.peers.call(&self.partitions.metadata().image(), node, request).await?)
    }

    /// Whether this broker writes the catalogs and deletes tails: it has the lowest id among those that can. Two keepers do no harm.
    fn is_keeper(&self, image: &MetadataImage) -> bool {
        let able = image
            .cluster
            .unfenced_brokers()
            .filter(|it| it.supported_features.contains_key(TIERING_FEATURE) && !it.lacks_remote_storage());
        able.map(|broker| broker.id).min() == Some(self.partitions.metadata().node_id())
    }
}
