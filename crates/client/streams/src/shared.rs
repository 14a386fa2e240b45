//! What the threads of an instance share.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use client::admin::Admin;
use client::group::streams::EndpointPartitions;
use tokio::runtime::Handle;
use tokio::sync::watch;
use topology::runtime::TaskId;
use topology::{DropReason, Subtopology, Topology};
use types::{Mutex, TopicName};

use crate::error::{Fault, StreamsError};
use crate::metrics::WorkerMetrics;
use crate::rules::bounded::PartitionOffsets;
use crate::settings::Settings;
use crate::state::States;
use crate::topics::Topics;

/// How often threads look after what does not wake them.
pub(crate) const TICK: Duration = Duration::from_millis(100);

/// The pause before a codec or a consumer is asked again for something that it does not announce.
pub(crate) const RETRY: Duration = Duration::from_millis(10);

/// The life of an instance. It only moves forward.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Phase {
    /// Global stores are loaded, and workers wait for them.
    Loading,
    Running,
    /// Workers commit and leave the group.
    Stopping,
    /// Stopping has taken too long, and nobody waits for the cluster any more.
    Abandoning,
    /// All threads have ended, and the state directory is free.
    Stopped,
}

pub(crate) struct Shared {
    pub topology: Topology,
    pub settings: Settings,
    pub admin: Admin,
    pub entropy: io::Entropy,
    /// The runtime of the clients. No code of the application runs on it, so none can delay a heartbeat.
    pub network: Handle,
    /// The runtime of the application, for its async calls.
    pub calls: Handle,
    pub states: Arc<States>,
    pub topics: Topics,
    /// Where a bounded run stops reading the topics that the topology does not write.
    pub outer_ends: Option<PartitionOffsets>,
    pub phase: watch::Sender<Phase>,
    /// The first error that has stopped a thread.
    pub failure: Mutex<Option<StreamsError>>,
    /// The latest report of each worker.
    pub reports: watch::Sender<Vec<WorkerMetrics>>,
    pub global_drops: Mutex<BTreeMap<DropReason, u64>>,
    pub endpoints: Mutex<Arc<[EndpointPartitions]>>,
    /// Committed offsets of repartition topics, before which records can be deleted.
    pub purgeable: Mutex<PartitionOffsets>,
}

impl Shared {
    pub fn application(&self) -> &str {
        &self.topology.describe().application
    }

    pub fn subtopology(&self, task: TaskId) -> &Subtopology {
        self.topology.describe().subtopology(task.subtopology).expect("assignments are checked")
    }

    pub fn enter(&self, next: Phase) {
        self.phase.send_modify(|phase| *phase = next.max(*phase));
    }

    pub fn is_stopping(&self) -> bool {
        *self.phase.borrow() >= Phase::Stopping
    }

    pub fn is_ready(&self) -> bool {
        let phase = *self.phase.borrow();
        phase == Phase::Running && self.reports.borrow().iter().all(|report| report.is_ready)
    }

    pub async fn reached(&self, wanted: Phase) {
        // The channel cannot be closed, because `self` owns its sender.
        drop(self.phase.subscribe().wait_for(|phase| *phase >= wanted).await);
    }

    /// Stops the instance with an error.
    pub fn fail(&self, error: StreamsError) {
        self.failure.lock().get_or_insert(error);
        self.enter(Phase::Stopping);
    }

    /// Blocks this thread until `work` is done, or the instance has reached the phase `limit`.
    pub fn block_until<T>(&self, limit: Phase, work: impl Future<Output = T>) -> Option<T> {
        let mut result = None;
        self.drive(limit, std::pin::pin!(async { result = Some(work.await) }));
        result
    }

    /// Blocks this thread for work that a clean stop needs.
    pub fn block_on<T>(&self, work: impl Future<Output = T>) -> Result<T, Fault> {
        self.block_until(Phase::Abandoning, work)
            .ok_or_else(|| Fault::Transient("the cluster has not responded in time".into()))
    }

    /// Pauses for a codec that has answered "wait". Returns `false` after `task.timeout.ms`.
    pub fn wait_for_codec(&self, attempts: u32) -> bool {
        RETRY * attempts <= self.settings.task_timeout && self.block_on(tokio::time::sleep(RETRY)).is_ok()
    }

    fn drive(&self, limit: Phase, work: std::pin::Pin<&mut dyn Future<Output = ()>>) {
        self.network.block_on(async {
            tokio::select! {
                biased;
                () = work => {}
                () = self.reached(limit) => {}
            }
        });
    }
}

/// The time until `at_ms` by the wall clock, but at most a tick.
pub(crate) fn pause_until(at_ms: i64, now_ms: i64) -> Duration {
    Duration::from_millis(at_ms.saturating_sub(now_ms).try_into().unwrap_or(0)).min(TICK)
}

/// The topics that the topology both writes and reads.
pub(crate) fn inner_topics(topology: &Topology) -> Vec<TopicName> {
    let nodes = topology.describe().subtopologies.iter().flat_map(|part| &part.nodes);
    nodes
        .filter_map(|node| node.sink_topic.clone())
        .filter(|sink| topology.source_of(sink).is_some())
        .collect()
}
