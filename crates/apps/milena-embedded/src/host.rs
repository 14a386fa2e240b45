//! The thread or task of a node.

use std::future::Future;
use std::sync::mpsc;
use std::thread;
use std::time::Duration;

use config::NodeConfig;
use io::{Clock, Disk};
use node::assembly::Silent;
use node::{Environment, NodeError, ServedNode};
use tokio::runtime;
use tokio::sync::oneshot;

use crate::milena::{Home, Running};
use crate::script::{Rules, ScriptedService};
use crate::virtual_time::{ParkSignal, VirtualTime};
use crate::{Milena, StartError};

/// How long open requests may take after the node begins to stop.
const GRACE: Duration = Duration::from_secs(5);

/// The result of a builder.
pub(crate) struct Plan {
    pub(crate) config: NodeConfig,
    pub(crate) environment: Environment,
    /// The start of the wall clock of a node with virtual time, in milliseconds since 1970.
    pub(crate) virtual_epoch_ms: Option<i64>,
    /// `None` for a node that was started without a cluster.
    pub(crate) cluster_rules: Option<Rules>,
}

/// How a node ends on request.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Ending {
    /// As by SIGTERM. Also if its handle was dropped.
    Clean,
    /// As by SIGTERM, while the other nodes of its cluster end as well: no node is left to take over its leaderships.
    Together,
    /// As by SIGKILL.
    Crash,
}

/// A node whose thread has started.
pub(crate) struct Starting {
    is_ready: mpsc::Receiver<Result<Running, StartError>>,
    stop: oneshot::Sender<Ending>,
    end: oneshot::Receiver<Result<(), NodeError>>,
    thread: thread::JoinHandle<()>,
}

/// Starts a node on its own thread, whose runtime has no other one: when the thread has ended, all tasks have.
pub(crate) fn on_own_thread(plan: Plan) -> Result<Milena, StartError> {
    begin_on_own_thread(plan)?.served()
}

/// As [`on_own_thread`]; but does not wait for the start, so that others can start at the same time.
pub(crate) fn begin_on_own_thread(plan: Plan) -> Result<Starting, StartError> {
    let (ready, is_ready) = mpsc::sync_channel(1);
    let (stop, stopped) = oneshot::channel();
    let (ended, end) = oneshot::channel();
    let thread = thread::Builder::new().name("milena".to_owned()).spawn(move || {
        let lived = live_on_this_thread(plan, ready, stopped);
        // The receiver may be gone.
        let _ = ended.send(lived);
    })?;
    Ok(Starting { is_ready, stop, end, thread })
}

impl Starting {
    /// Returns when the node accepts requests.
    pub(crate) fn served(self) -> Result<Milena, StartError> {
        let Self { is_ready, stop, end, thread } = self;
        match is_ready.recv() {
            Ok(Ok(running)) => Ok(Milena::new(running, stop, end, Home::Thread(thread))),
            Ok(Err(error)) => {
                join(thread);
                Err(error)
            }
            Err(mpsc::RecvError) => match thread.join() {
                Ok(()) => unreachable!("a thread that ends by itself has said why"),
                Err(panic) => std::panic::resume_unwind(panic),
            },
        }
    }
}

fn live_on_this_thread(
    plan: Plan,
    ready: mpsc::SyncSender<Result<Running, StartError>>,
    stopped: oneshot::Receiver<Ending>,
) -> Result<(), NodeError> {
    let parks = ParkSignal::default();
    let mut builder = runtime::Builder::new_current_thread();
    builder.enable_all().thread_name("milena-disk");
    if plan.virtual_epoch_ms.is_some() {
        let parks = parks.clone();
        builder.start_paused(true).on_thread_park(move || parks.parked());
    }
    let runtime = match builder.build() {
        Ok(runtime) => runtime,
        Err(error) => {
            let _ = ready.send(Err(error.into()));
            return Ok(());
        }
    };
    let tell = move |started| drop(ready.send(started));
    // Dropped here: waits for operations on other threads.
    runtime.block_on(live(plan, Some(parks), tell, stopped))
}

/// Starts a node as a task of the caller's runtime.
pub(crate) async fn on_this_runtime(plan: Plan) -> Result<Milena, StartError> {
    let (ready, is_ready) = oneshot::channel();
    let (stop, stopped) = oneshot::channel();
    let (ended, end) = oneshot::channel();
    let task = io::spawn(async move {
        let _ = ended.send(live(plan, None, move |started| drop(ready.send(started)), stopped).await);
    });
    match is_ready.await {
        Ok(started) => Ok(Milena::new(started?, stop, end, Home::Task)),
        Err(_) => match task.await {
            Ok(()) => unreachable!("a task that ends by itself has said why"),
            Err(error) => std::panic::resume_unwind(error.into_panic()),
        },
    }
}

/// Runs a node: `ready` receives the result of the start. Ends when `stopped` is signalled or its handle is dropped.
/// `parks` belongs to a runtime whose time is only used by the node.
async fn live(
    plan: Plan,
    parks: Option<ParkSignal>,
    ready: impl FnOnce(Result<Running, StartError>),
    mut stopped: oneshot::Receiver<Ending>,
) -> Result<(), NodeError> {
    let Plan { config, mut environment, virtual_epoch_ms, cluster_rules } = plan;
    if let Some(epoch_ms) = virtual_epoch_ms {
        environment.clock = Clock::following(epoch_ms);
    }
    if let Disk::Simulated(disk) = &environment.disk {
        disk.set_clock(environment.clock.clone());
    }
    let (clock, disk) = (environment.clock.clone(), environment.disk.clone());
    let time = match virtual_epoch_ms {
        Some(_) => parks.map(|parks| VirtualTime::new(parks, clock.clone())),
        None => None,
    };
    let rules = Rules::default();
    let script = rules.clone();
    let has_short_fetches = time.is_some() && cluster_rules.is_some();
    let scripted = move |handlers| {
        ScriptedService::new(handlers, script, cluster_rules.unwrap_or_default(), has_short_fetches)
    };
    let lived = match ServedNode::start_with(config, environment, Box::new(Silent), scripted).await {
        Err(error) => {
            ready(Err(error.into()));
            Ok(())
        }
        Ok(node) => {
            if let Some(time) = &time {
                time.freeze();
            }
            // Only the runtime's own threads can follow its time.
            let clock = if time.is_some() { Clock::simulated(clock.now_ms()) } else { clock };
            ready(Ok(Running {
                bootstrap: node.bootstrap(),
                handlers: node.node().expect("settings without a broker are refused").handlers().clone(),
                runtime: runtime::Handle::current(),
                clock,
                rules: rules.clone(),
                time: time.clone(),
            }));
            serve(node, time, &rules, &mut stopped).await
        }
    };
    if let Disk::Simulated(disk) = disk {
        disk.release_locks();
    }
    lived
}

async fn serve(
    mut node: ServedNode,
    time: Option<VirtualTime>,
    rules: &Rules,
    stopped: &mut oneshot::Receiver<Ending>,
) -> Result<(), NodeError> {
    let ended = tokio::select! {
        biased;
        ending = stopped => Ok(ending.unwrap_or(Ending::Clean)),
        failure = node.failed() => Err(failure),
    };
    rules.lift_all();
    // From here on the time is no longer advanced manually, and timeouts must still end.
    if let Some(time) = time {
        time.let_go();
    }
    match ended {
        Err(failure) => {
            node.hang_up().await;
            Err(failure)
        }
        // Its remaining tasks end with its runtime.
        Ok(Ending::Crash) => Ok(()),
        Ok(ending) => {
            if ending == Ending::Together {
                node.keep_leaderships();
            }
            // Some tests let the disk or the store fail deliberately, and then this is not a failure of the node.
            match node.stop(GRACE).await {
                Err(NodeError::NotClosed { .. } | NodeError::Unsaved { .. }) => Ok(()),
                stopped => stopped,
            }
        }
    }
}

/// Waits for a thread whose result was already received.
pub(crate) fn join(thread: thread::JoinHandle<()>) {
    // A panic was printed where it happened.
    let _ = thread.join();
}

/// Runs `work` on the node's runtime, so that it uses the runtime's time.
///
/// # Panics
/// When the node has ended.
pub(crate) async fn run_on<T: Send + 'static>(
    runtime: &runtime::Handle,
    work: impl Future<Output = T> + Send + 'static,
) -> T {
    match runtime.spawn(work).await {
        Ok(done) => done,
        Err(error) if error.is_panic() => std::panic::resume_unwind(error.into_panic()),
        Err(_) => panic!("the node has ended"),
    }
}
