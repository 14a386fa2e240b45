//! Share groups on this broker (KIP-932): the sessions of members, the share partitions that this broker leads, and the calls to the share
//! coordinator. The logic without IO is in the crates `share-coordinator` and `group-coordinator`.
//!
//! | file | what |
//! |---|---|
//! | `requests` | the order of acknowledging, fetching and releasing records in ShareAcknowledge and ShareFetch |
//! | `sessions` | share sessions, acknowledgements, and which share partitions are in memory |
//! | `fetch` | ShareFetch: reads the log, locks records, and waits for new records |
//! | `stand_in` | members at a follower of a diskless partition |
//! | `led_share_partition` | the state of a share partition that this broker leads |
//! | `partition_driver` | the task of each share partition: loads the state, writes changes, and expires locks |
//! | `dead_letters` | records that cannot be delivered (KIP-1191) |
//! | `offsets` | requests that need both the group coordinator and the share coordinator: heartbeat; describe, alter and delete offsets |
//! | `persister` | calls to the share coordinator, on this broker or on another broker |
//!
//! *Lock order:* `ShareGroups::registry` first, then the locks of a share partition. No lock is held over `.await`.

mod dead_letters;
mod fetch;
mod leader_links;
mod led_share_partition;
mod offsets;
mod partition_driver;
mod persister;
mod requests;
mod sessions;
mod stand_in;

use std::pin::Pin;
use std::sync::{Arc, MutexGuard};

use config::GroupConfig;
use io::TaskSet;
use share_coordinator::partition::Limits;
use tokio::sync::{mpsc, oneshot};
use types::Mutex;

use crate::coordinators::groups::GroupCoordinator;
use crate::coordinators::share::ShareCoordinator;
use crate::fetch::FetchService;
use crate::leaders::Leaders;
use crate::ports::Ports;
use crate::{DynamicConfig, TopicCreation};
use sessions::Registry;

pub use fetch::{ShareFetch, ShareFetchError, ShareRead};
pub use offsets::{ShareOffset, ShareOffsetsError};
pub use requests::{AcknowledgeResults, ChargeQuota, ShareAcknowledge, ShareFetchOutcome};
pub use sessions::AcknowledgeFailure;

/// The feature that enables share groups at level 1. From level 2, the stored state can have records that wait for dead letters.
const SHARE_VERSION: &str = "share.version";

type Job = Pin<Box<dyn Future<Output = ()> + Send>>;

/// The services and settings from which [`ShareGroups`] is assembled.
#[derive(Debug)]
pub(crate) struct ShareParts {
    pub(crate) groups: Arc<GroupCoordinator>,
    pub(crate) coordinator: Arc<ShareCoordinator>,
    pub(crate) leaders: Leaders,
    pub(crate) fetch: Arc<FetchService>,
    pub(crate) creation: TopicCreation,
    pub(crate) config: Arc<DynamicConfig>,
    pub(crate) sessions_max: usize,
    pub(crate) ports: Ports,
}

/// Serves the members of share groups.
#[derive(Debug)]
pub struct ShareGroups {
    parts: ShareParts,
    registry: Mutex<Registry>,
    jobs: mpsc::UnboundedSender<Job>,
    /// The receiving end of the channel `jobs`; `None` after [`Self::run`] has taken it.
    waiting_jobs: Mutex<Option<mpsc::UnboundedReceiver<Job>>>,
}

impl ShareGroups {
    pub(crate) fn new(parts: ShareParts) -> Self {
        let (jobs, waiting) = mpsc::unbounded_channel();
        Self {
            registry: Mutex::new(Registry::new(parts.sessions_max)),
            parts,
            jobs,
            waiting_jobs: Mutex::new(Some(waiting)),
        }
    }

    /// Runs the driver tasks of share partitions, and the background jobs that requests start, until the future is dropped.
    ///
    /// # Panics
    /// If a task or a job panics.
    #[io::boxed]
    pub async fn run(self: Arc<Self>) {
        let Some(mut waiting) = self.waiting_jobs.lock().take() else {
            return;
        };
        let mut running = TaskSet::new();
        loop {
            tokio::select! {
                biased;
                Some(ended) = running.join_next() => {
                    if let Some(panic) = ended.err().and_then(|error| error.try_into_panic().ok()) {
                        std::panic::resume_unwind(panic);
                    }
                }
                Some(job) = waiting.recv() => drop(running.spawn(job)),
            }
        }
    }

    /// Whether `share.version` is at least 1.
    pub fn is_enabled(&self) -> bool {
        self.version() >= 1
    }

    /// `share.record.lock.duration.ms` of a group.
    pub fn lock_duration_ms(&self, group_id: &str) -> i32 {
        self.parts.groups.config(group_id).share_record_lock_duration_ms
    }

    fn version(&self) -> i16 {
        self.parts.leaders.partitions.metadata().image().features.level(SHARE_VERSION)
    }

    fn limits(&self, group_id: &str) -> Limits {
        self.limits_of(&self.parts.groups.config(group_id))
    }

    fn limits_of(&self, config: &GroupConfig) -> Limits {
        Limits {
            deliveries_max: i16::try_from(config.share_delivery_count_limit).unwrap_or(i16::MAX),
            locks_max: config.share_partition_max_record_locks.into(),
            lock_ms: config.share_record_lock_duration_ms.into(),
            may_renew: config.share_renew_acknowledge_enable,
            has_dead_letters: config.has_dead_letters(),
        }
    }

    /// Starts a background job. The job runs to its end even if the caller is cancelled.
    fn spawn(&self, job: impl Future<Output = ()> + Send + 'static) {
        // Sending fails only while the node shuts down.
        let _ = self.jobs.send(Box::pin(job));
    }

    /// Like [`Self::spawn`], but returns a future with the job's result. The future yields `None` if the node shuts down first.
    fn detached<T: Send + 'static, J: Future<Output = T> + Send + 'static>(
        &self,
        job: J,
    ) -> impl Future<Output = Option<T>> + use<T, J> {
        let (sender, result) = oneshot::channel();
        self.spawn(async move { _ = sender.send(job.await) });
        async move { result.await.ok() }
    }

    fn registry(&self) -> MutexGuard<'_, Registry> {
        self.registry.lock()
    }
}
