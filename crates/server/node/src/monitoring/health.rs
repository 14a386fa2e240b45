//! Whether a node lives, and whether clients can use it.

use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use metadata::PartitionImage;
use tokio::runtime::Handle;
use types::{Mutex, NodeId};

use crate::assembly::Progress;

/// How long the threads that serve clients may take for a task that does nothing.
const RESPONSE_TIME_MAX: Duration = Duration::from_secs(10);

/// How far a node is between its start and its end.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Stage {
    /// It reads its metadata and registers.
    Starting,
    /// It opens its logs, and checks them after a crash.
    OpeningLogs {
        /// How many are open.
        opened: usize,
        /// How many there are.
        total: usize,
    },
    /// Clients are served.
    Serving,
    /// A signal has asked it to stop.
    Stopping,
}

/// The stage of a node, for `/readyz`.
#[derive(Debug)]
pub(crate) struct Health {
    stage: Mutex<Stage>,
    has_caught_up: AtomicBool,
}

impl Default for Health {
    fn default() -> Self {
        Self { stage: Mutex::new(Stage::Starting), has_caught_up: AtomicBool::new(false) }
    }
}

impl Health {
    pub(crate) fn enter(&self, stage: Stage) {
        *self.stage.lock() = stage;
    }

    fn stage(&self) -> Stage {
        *self.stage.lock()
    }

    /// Whether clients can use the node, or why not. `is_fenced`: the controller gives this broker no leaderships.
    pub(super) fn readiness(&self, is_fenced: bool) -> Result<(), String> {
        let reason = match self.stage() {
            Stage::Serving if !is_fenced => return Ok(()),
            Stage::Serving => {
                "the controller has fenced this broker, because it has received no heartbeats from it"
                    .to_owned()
            }
            Stage::Starting => "the node reads its metadata and registers".to_owned(),
            Stage::OpeningLogs { opened, total } => format!("opening logs: {opened} of {total} are open"),
            Stage::Stopping => "the node is stopping".to_owned(),
        };
        Err(format!("not ready: {reason}"))
    }

    /// As [`Self::readiness`], and not before the replicas have caught up once since the start. A replica that falls behind later does
    /// not count: its leader may be the cause. A controller serves only once it has caught up with the metadata log.
    pub(super) fn readiness_with_replicas(
        &self,
        is_fenced: bool,
        replicas_behind: &dyn Fn() -> usize,
    ) -> Result<(), String> {
        self.readiness(is_fenced)?;
        if !self.has_caught_up.load(Ordering::Relaxed) {
            match replicas_behind() {
                0 => self.has_caught_up.store(true, Ordering::Relaxed),
                count => return Err(format!("not ready: replicas that are not in sync yet: {count}")),
            }
        }
        Ok(())
    }
}

/// Whether a node has a replica that is missed, and that can catch up. Nobody misses one that a move adds.
pub(super) fn is_behind(node: NodeId, partition: &PartitionImage) -> bool {
    let is_missed = partition.replicas.contains(&node) && !partition.adding_replicas.contains(&node);
    is_missed && partition.leader.is_some() && !partition.isr.contains(&node)
}

/// Asks the threads that serve clients for a sign of life. A node that checks its logs lives.
pub(super) async fn liveness(threads: &Handle) -> Result<(), String> {
    let answered = tokio::time::timeout(RESPONSE_TIME_MAX, io::spawn_on(threads, async {})).await;
    let seconds = RESPONSE_TIME_MAX.as_secs();
    answered.map(drop).map_err(|_| format!("the threads that serve clients have been stuck for {seconds} s"))
}

/// Shows the progress of a start on `/readyz`, and passes it on.
pub(crate) struct Shown<P> {
    pub(crate) health: std::sync::Arc<Health>,
    pub(crate) progress: P,
}

impl<P: Progress> Progress for Shown<P> {
    fn logs_opened(&self, opened: usize, total: usize) {
        self.health.enter(Stage::OpeningLogs { opened, total });
        self.progress.logs_opened(opened, total);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_node_is_ready_when_it_serves_clients_and_leads() {
        let health = Health::default();
        let told = |stage, is_fenced| {
            health.enter(stage);
            health.readiness(is_fenced)
        };
        assert_eq!(told(Stage::Serving, false), Ok(()));
        let reason = told(Stage::OpeningLogs { opened: 3, total: 10 }, false).unwrap_err();
        assert_eq!(reason, "not ready: opening logs: 3 of 10 are open");
        assert!(told(Stage::Serving, true).unwrap_err().contains("fenced"));
        assert!(told(Stage::Stopping, false).is_err());
    }

    #[test]
    fn replicas_have_to_catch_up_once() {
        let health = Health::default();
        assert!(health.readiness_with_replicas(false, &|| 0).is_err());
        health.enter(Stage::Serving);
        assert!(health.readiness_with_replicas(false, &|| 2).unwrap_err().ends_with("not in sync yet: 2"));
        assert_eq!(health.readiness_with_replicas(false, &|| 0), Ok(()));
        assert_eq!(health.readiness_with_replicas(false, &|| 2), Ok(()));
        assert!(health.readiness_with_replicas(true, &|| 0).is_err());
    }
}
