//! The handle of a node.

use std::thread;
use std::time::Duration;

use group_coordinator::RebalanceGroup;
use handlers::Handlers;
use io::Clock;
use milena_client::{ClientConfig, NetworkClient};
use node::NodeError;
use tokio::runtime;
use tokio::sync::oneshot;

use crate::Builder;
use crate::host::{self, Ending, run_on};
use crate::script::{Api, Rules, Script};
use crate::virtual_time::VirtualTime;

/// A running node. [`Milena::stop`] ends it; so does dropping it, which also waits for its thread.
#[derive(Debug)]
pub struct Milena {
    running: Running,
    /// Dropped or sent: the node stops.
    stop: Option<oneshot::Sender<Ending>>,
    end: oneshot::Receiver<Result<(), NodeError>>,
    /// `None` after it was stopped.
    home: Option<Home>,
}

/// The data of a running node for its handle.
#[derive(Debug)]
pub(crate) struct Running {
    pub(crate) bootstrap: String,
    pub(crate) handlers: Handlers,
    pub(crate) runtime: runtime::Handle,
    /// A clock for clients: with virtual time, it is set after each advance.
    pub(crate) clock: Clock,
    pub(crate) rules: Rules,
    /// Only for a node with virtual time on its own thread.
    pub(crate) time: Option<VirtualTime>,
}

/// Why a group was not rebalanced.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum RebalanceError {
    /// The node has no group of consumers with this id and members.
    #[error("there is no consumer group with this id and members")]
    NoMembers,
    /// `__consumer_offsets` does not exist yet, or is being loaded.
    #[error("the group's coordinator is not available")]
    NoCoordinator,
}

/// The thread or task of a node.
#[derive(Debug)]
pub(crate) enum Home {
    Thread(thread::JoinHandle<()>),
    Task,
}

impl Milena {
    /// The options of a new node.
    pub fn builder() -> Builder {
        Builder::default()
    }

    pub(crate) fn new(
        running: Running,
        stop: oneshot::Sender<Ending>,
        end: oneshot::Receiver<Result<(), NodeError>>,
        home: Home,
    ) -> Self {
        Self { running, stop: Some(stop), end, home: Some(home) }
    }

    /// host:port for `bootstrap.servers`.
    pub fn bootstrap(&self) -> &str {
        &self.running.bootstrap
    }

    /// Its id in its cluster, `node.id`.
    pub fn node_id(&self) -> i32 {
        self.running.handlers.broker.identity().node_id.0
    }

    /// The id of its cluster, which is new for new data.
    pub fn cluster_id(&self) -> &str {
        self.running.handlers.broker.metadata().cluster_id()
    }

    /// A client of it, for a producer, a consumer or an admin of crate [`client`]. Must be called within a runtime.
    pub fn client(&self, client_id: &str) -> NetworkClient {
        NetworkClient::new(ClientConfig::new(vec![self.running.bootstrap.clone()], client_id))
    }

    /// Advances the time of a node with [`Builder::virtual_clock`]. All timeouts in this span happen in order, each at
    /// its own time: retention, ends of sessions, expiry of groups, and timeouts of fetches. Returns afterwards.
    /// Responses may still be on their way to clients.
    ///
    /// On the caller's runtime ([`Builder::start_on_this_runtime`]) this is a sleep, which takes no time if the
    /// runtime's time is paused.
    ///
    /// # Panics
    /// When the node's time is not virtual, or the node has ended.
    pub async fn advance(&self, span: Duration) {
        match (&self.running.time, &self.home) {
            (Some(time), _) => {
                let time = time.clone();
                let now_ms = run_on(&self.running.runtime, async move { time.advance(span).await }).await;
                self.running.clock.set_ms(now_ms);
            }
            (None, Some(Home::Task)) => tokio::time::sleep(span).await,
            (None, _) => panic!("only a node with a virtual clock lets its time be moved"),
        }
    }

    /// Starts a rule for failures of such requests.
    pub fn on(&self, api: Api) -> Script {
        Script::new(self.running.rules.clone(), api)
    }

    /// Fences the idempotent producers that have written to this topic, as if another instance of each had started with
    /// the next epoch: their requests with the old epoch, to any topic, are answered with INVALID_PRODUCER_EPOCH.
    /// Returns their number.
    pub fn fence_producers(&self, topic: &str) -> usize {
        self.running.rules.fences.raise_for([self.running.handlers.broker.as_ref()], topic)
    }

    /// Makes the members of a group of consumers, of either protocol, revoke their partitions and receive them again:
    /// the applications' rebalance callbacks run. Members notice it with their next heartbeats, in the consumer
    /// protocol every 5 s (`group.consumer.heartbeat.interval.ms`, no less than
    /// `group.consumer.min.heartbeat.interval.ms`).
    ///
    /// # Errors
    /// See [`RebalanceError`].
    pub async fn rebalance(&self, group_id: &str) -> Result<(), RebalanceError> {
        let (broker, group_id) = (self.running.handlers.broker.clone(), group_id.to_owned());
        let replied = run_on(&self.running.runtime, async move {
            broker.groups().ask(&group_id, RebalanceGroup(group_id.clone())).answer().await
        });
        match replied.await {
            Ok(Ok(())) => Ok(()),
            Ok(Err(_)) => Err(RebalanceError::NoMembers),
            _ => Err(RebalanceError::NoCoordinator),
        }
    }

    /// The wall clock of the node, for clients that must use the same.
    pub fn clock(&self) -> Clock {
        self.running.clock.clone()
    }

    /// Requests a clean stop together with all other nodes of its cluster, without waiting for it.
    pub(crate) fn begin_stop_together(&mut self) {
        if let Some(stop) = self.stop.take() {
            // It may have ended by itself.
            let _ = stop.send(Ending::Together);
        }
    }

    /// Ends a node on its own thread as SIGKILL ends the binary: no notification, nothing is closed or marked.
    pub(crate) fn crash(mut self) {
        if let Some(stop) = self.stop.take() {
            // It may have ended by itself.
            let _ = stop.send(Ending::Crash);
        }
    }

    /// Whether it has stopped by itself, as it does when it cannot write its metadata.
    pub(crate) fn has_failed(&self) -> bool {
        matches!(&self.home, Some(Home::Thread(thread)) if thread.is_finished())
    }

    pub(crate) fn running(&self) -> &Running {
        &self.running
    }

    /// Stops the node cleanly, as SIGTERM stops the binary: open requests are answered, data is closed and marked. When
    /// this returns, only persistent data is left.
    ///
    /// # Errors
    /// The failure, if it had failed before.
    pub async fn stop(mut self) -> Result<(), NodeError> {
        drop(self.stop.take());
        let ended = (&mut self.end).await;
        if let Some(Home::Thread(thread)) = self.home.take() {
            match thread.join() {
                Ok(()) => {}
                Err(panic) => std::panic::resume_unwind(panic),
            }
        }
        // If no result arrives, its runtime has ended, and so has the node.
        ended.unwrap_or(Ok(()))
    }
}

impl Drop for Milena {
    /// Stops the node cleanly. On its own thread, it has ended when this returns; on the caller's runtime it ends as
    /// soon as the runtime runs its task.
    fn drop(&mut self) {
        drop(self.stop.take());
        if let Some(Home::Thread(thread)) = self.home.take() {
            host::join(thread);
        }
    }
}
