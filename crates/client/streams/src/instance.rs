//! The handle of a running application.

use std::fmt;
use std::sync::Arc;

use crate::error::StreamsError;
use crate::metrics::Metrics;
use crate::shared::{Phase, Shared};

/// One instance of an application, which runs on threads of its own: Java's `KafkaStreams`.
///
/// Clones are cheap. When the last one is dropped, the instance begins to stop, but nothing waits for its last commit.
///
/// ```no_run
/// # use {streams::*, topology::*};
/// # async fn serve(topology: Topology) -> Result<(), BoxError> {
/// let instance = topology.connect("localhost:9092").exactly_once().start().await?;
/// instance.ready().await?;
/// let count: Option<i64> = instance.store("counts")?.get(&"be".to_owned())?;
/// instance.stop().await?;
/// # Ok(()) }
/// ```
#[derive(Clone)]
#[must_use = "the instance stops when it is dropped"]
pub struct Instance(Arc<Owner>);

struct Owner(Arc<Shared>);

impl Instance {
    pub(crate) fn new(shared: Arc<Shared>) -> Self {
        Self(Arc::new(Owner(shared)))
    }

    pub(crate) fn shared(&self) -> &Shared {
        &self.0.0
    }

    /// Waits until the global stores are loaded and all active tasks run, or the instance has stopped. Each
    /// rebalance can bring further tasks.
    ///
    /// # Errors
    /// If the instance stops with an error first.
    #[io::boxed]
    pub async fn ready(&self) -> Result<(), StreamsError> {
        let mut reports = self.shared().reports.subscribe();
        self.shared().reached(Phase::Running).await;
        while !self.shared().is_ready() {
            tokio::select! {
                biased;
                result = self.stopped() => return result,
                _ = reports.changed() => {}
            }
        }
        Ok(())
    }

    /// What the workers and tasks are doing, and why tasks wait.
    pub fn metrics(&self) -> Metrics {
        let workers = self.shared().reports.borrow().clone();
        Metrics { workers, dropped_by_global_stores: self.shared().global_drops.lock().clone() }
    }

    /// Commits, closes the tasks, leaves the group, and frees the state directory. It waits at most 30 seconds for
    /// the cluster, and without limit for a closure that is running.
    ///
    /// # Errors
    /// If the last commit fails, or the instance had already stopped with an error.
    #[io::boxed]
    pub async fn stop(&self) -> Result<(), StreamsError> {
        self.shared().enter(Phase::Stopping);
        self.stopped().await
    }

    /// Waits until the instance has stopped, without asking it to. The future can be dropped at any time.
    ///
    /// # Errors
    /// The first error that has stopped one of its threads.
    #[io::boxed]
    pub async fn stopped(&self) -> Result<(), StreamsError> {
        self.shared().reached(Phase::Stopped).await;
        self.shared().failure.lock().clone().map_or(Ok(()), Err)
    }
}

impl fmt::Debug for Instance {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("Instance").field(&self.shared().application()).finish()
    }
}

impl Drop for Owner {
    fn drop(&mut self) {
        self.0.enter(Phase::Stopping);
    }
}
