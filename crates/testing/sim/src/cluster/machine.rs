//! A machine of the cluster: a disk, and one process after the other on it.

use std::cell::{Cell, OnceCell, RefCell};
use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;

use config::NodeConfig;
use controller_node::ControllerHandle;
use handlers::{Authorizer, ControllerHandlers, Handlers};
use io::disk::SimulatedDisk;
use io::{Blocking, Clock, Disk, Entropy};
use net::Service;
use net::client::Connector;
use net::server::{Server, ServerSettings};
use node::assembly::Silent;
use node::{BoundListener, Descriptors, Environment, LoneController, Node, NodeError, StartingNode};
use tokio::sync::{oneshot, watch};
use tokio::task::{JoinHandle, spawn_local};
use tokio::time::{sleep, timeout};

use super::network::{CLIENTS, IsOver, Place};
use super::{Cluster, disks, plan};
use crate::invariants::Violation;
use crate::simulation::BEGIN_MS;

/// The port of the listener at which the other cluster reaches a broker. The hosts of both have the same names.
pub(super) const OUTSIDE_PORT: u16 = 9094;

/// How long a clean stop may take, in simulated time, before it is killed.
const STOP_MAX: Duration = Duration::from_secs(20);

/// The kinds of ends of a process.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum End {
    /// A clean stop.
    CleanStop,
    /// The death of the process: written data is kept.
    Death,
    /// A power failure: unsynced data may be lost.
    PowerCut,
}

/// A machine.
pub(super) struct Machine {
    pub(super) id: Place,
    config: NodeConfig,
    /// Whether its node is part of the cluster: no process starts on any other.
    is_member: Cell<bool>,
    disk: RefCell<SimulatedDisk>,
    /// Its wall clock, which goes on without a process.
    clock: OnceCell<Clock>,
    process: RefCell<Option<Process>>,
    /// The services of the process, after its start.
    served: RefCell<Option<Served>>,
}

/// The parts of a running node.
#[derive(Clone)]
pub(super) struct Served {
    /// `None` if the node is only a controller.
    pub(super) handlers: Option<Handlers>,
    pub(super) controllers: Option<ControllerHandlers>,
}

/// What runs in a process.
enum Running {
    Node(Box<Node>),
    Controller(Box<LoneController>),
}

impl Running {
    async fn failed(&mut self) -> NodeError {
        match self {
            Self::Node(node) => node.failed().await,
            Self::Controller(controller) => controller.failed().await,
        }
    }

    fn release_waits(&self) {
        if let Self::Node(node) = self {
            node.release_waits();
        }
    }

    async fn stop(self) -> Result<(), NodeError> {
        match self {
            Self::Node(node) => node.stop().await,
            Self::Controller(controller) => controller.stop().await,
        }
    }
}

struct Process {
    is_over: watch::Sender<bool>,
    stop: oneshot::Sender<()>,
    task: JoinHandle<()>,
}

impl Machine {
    pub(super) fn new(id: Place, config: NodeConfig, is_member: bool) -> Self {
        let (disk, clock, process, served) = Default::default();
        Self { id, config, is_member: Cell::new(is_member), disk, clock, process, served }
    }

    pub(super) fn is_member(&self) -> bool {
        self.is_member.get()
    }

    /// Starts its first process.
    pub(super) fn join(&self, cluster: &Rc<Cluster>) {
        self.is_member.set(true);
        self.start(cluster);
    }

    /// Its process is the last one.
    pub(super) fn retire(&self) {
        self.is_member.set(false);
    }

    /// Its disk, until its next process ends.
    pub(super) fn disk(&self) -> SimulatedDisk {
        self.disk.borrow().clone()
    }

    /// Its next process gets this disk.
    pub(super) fn replace_disk(&self, disk: SimulatedDisk) {
        *self.disk.borrow_mut() = disk;
    }

    /// Gives it the wall clock of others, unless it has one.
    pub(super) fn share_clock(&self, clock: Clock) {
        self.clock.get_or_init(|| clock);
    }

    /// Its wall clock.
    pub(super) fn clock(&self) -> Clock {
        self.clock.get_or_init(|| Clock::following(BEGIN_MS)).clone()
    }

    /// Whether a process is running here, which may not have finished its start.
    pub(super) fn is_up(&self) -> bool {
        self.process.borrow().is_some()
    }

    /// The services here; `None` if there are none.
    pub(super) fn served(&self) -> Option<Served> {
        self.served.borrow().clone()
    }

    /// Starts a process, unless one runs.
    pub(super) fn start(&self, cluster: &Rc<Cluster>) {
        if self.is_up() || !self.is_member() {
            return;
        }
        cluster.trace.line(&self.name(), "starts");
        cluster.counts.borrow_mut().lives += 1;
        cluster.network.power_on(self.id);
        let (is_over, over) = watch::channel(false);
        let (stop, stopped) = oneshot::channel();
        let task = spawn_local(live(cluster.clone(), self.id, over, stopped));
        *self.process.borrow_mut() = Some(Process { is_over, stop, task });
    }

    /// Ends the process, and returns when it has no more visible effects.
    pub(super) async fn end(&self, cluster: &Cluster, end: End) {
        let Some(process) = self.process.borrow_mut().take() else { return };
        cluster.trace.line(&self.name(), &format!("{end:?}"));
        let Process { is_over, stop, mut task } = process;
        let has_stopped =
            end == End::CleanStop && stop.send(()).is_ok() && timeout(STOP_MAX, &mut task).await.is_ok();
        *self.served.borrow_mut() = None;
        is_over.send_replace(true);
        cluster.network.kill(self.id, end == End::PowerCut);
        let disk = self.disk.borrow().hand_over();
        if end == End::PowerCut {
            disk.crash(&cluster.entropy);
        }
        if let Err(violation) = self.config.log_dirs.iter().try_for_each(|it| disks::check_journal(&disk, it))
        {
            cluster.fail(violation);
        }
        *self.disk.borrow_mut() = disk;
        if !has_stopped {
            task.abort();
            // Cancelled; panics are counted elsewhere.
            let _ = task.await;
        }
        cluster.trace.line(&self.name(), "is gone");
        match end {
            End::CleanStop => {}
            End::Death => cluster.counts.borrow_mut().deaths += 1,
            End::PowerCut => cluster.counts.borrow_mut().power_cuts += 1,
        }
    }

    fn name(&self) -> String {
        format!("node {}", self.id)
    }
}

/// One process, from its start until its stop.
async fn live(cluster: Rc<Cluster>, id: Place, is_over: IsOver, mut stop: oneshot::Receiver<()>) {
    let ended = tokio::select! {
        biased;
        ended = serve(&cluster, id, is_over) => ended,
        _ = &mut stop => return,
    };
    let (mut node, servers) = match ended {
        Ok(serving) => serving,
        Err(error) => {
            return cluster.fail(Violation::new("nodes_come_up_again", format!("node {id}: {error}")));
        }
    };
    tokio::select! {
        biased;
        error = node.failed() => {
            return cluster.fail(Violation::new("nodes_stay_up", format!("node {id}: {error}")));
        }
        _ = stop => {}
    }
    let [clients, controllers] = servers;
    let earlier_faults = cluster.counts.borrow().store_faults_ended;
    if cluster.plan.hands_over
        && let Running::Node(node) = &mut node
    {
        node.hand_over().await;
    }
    node.release_waits();
    clients.shutdown(Duration::from_secs(1)).await;
    let stopped = node.stop().await;
    let has_store_failed = cluster.counts.borrow().store_faults > earlier_faults;
    // The archive cannot copy a deleted topic that older disks have brought back without its segments.
    let may_lack_segments = cluster.counts.borrow().topics_returned > 0;
    match stopped {
        Ok(()) => {}
        Err(NodeError::Unsaved { .. }) if has_store_failed || may_lack_segments => {
            cluster.counts.borrow_mut().unsaved_stops += 1
        }
        Err(error) => cluster.fail(Violation::new("nodes_stop", format!("node {id}: {error}"))),
    }
    controllers.shutdown(Duration::ZERO).await;
}

/// Starts a node; when this returns, it accepts requests.
async fn serve(
    cluster: &Rc<Cluster>,
    id: Place,
    is_over: IsOver,
) -> Result<(Running, [Server; 2]), NodeError> {
    let machine = cluster.machine(id);
    let disk = machine.disk.borrow().clone();
    let clock = machine.clock();
    disk.set_clock(clock.clone());
    let store = match cluster.plan.is_diskless {
        true => cluster.store().in_front_of(cluster.bucket.access(id, is_over.clone(), cluster.clock())),
        false => cluster.store().clone(),
    };
    let environment = Environment {
        disk: Disk::Simulated(disk),
        clock,
        entropy: Entropy::from_seed(cluster.entropy.next_u64()),
        blocking: Blocking::Inline,
        descriptors: Descriptors::UNLIMITED,
        connector: connector(cluster, id, is_over),
        remote_store: Some(Arc::new(store)),
    };
    let servers = [(); 2]
        .map(|()| Server::new(ServerSettings { blocking: Blocking::Inline, ..ServerSettings::default() }));
    let open_controller = |controller: &ControllerHandle| {
        let (controller, authorizer) = (controller.clone(), Authorizer::AllowAll);
        let service = ControllerHandlers { controller, authorizer, sasl: Default::default(), loggers: None };
        open(cluster, id, &plan::controller_address(id), "CONTROLLER", &servers[1], service.clone());
        service
    };
    if !machine.config.roles.broker {
        let node = LoneController::start(&machine.config, &environment).await?;
        let controllers = Some(open_controller(node.controller()));
        *machine.served.borrow_mut() = Some(Served { handlers: None, controllers });
        cluster.trace.line(&machine.name(), "serves");
        return Ok((Running::Controller(Box::new(node)), servers));
    }
    let listener = BoundListener { name: "PLAINTEXT".to_owned(), host: format!("node-{id}"), port: 9092 };
    let starting = StartingNode::start(machine.config.clone(), environment).await?;
    let controllers = starting.controller().map(open_controller);
    let outside = BoundListener { name: "OUTSIDE".to_owned(), port: OUTSIDE_PORT, ..listener.clone() };
    let outside = cluster.plan.has_links.then_some(outside);
    let mut node = starting.register(&Vec::from_iter([listener].into_iter().chain(outside.clone()))).await?;
    node.open(Silent).await?;
    let handlers = node.handlers().clone();
    open(cluster, id, &plan::address(id), "PLAINTEXT", &servers[0], handlers.clone());
    if let Some(outside) = outside {
        open(cluster, id, &outside.address(), "OUTSIDE", &servers[0], handlers.clone());
    }
    *machine.served.borrow_mut() = Some(Served { handlers: Some(handlers), controllers });
    cluster.trace.line(&machine.name(), "serves");
    Ok((Running::Node(Box::new(node)), servers))
}

fn open(
    cluster: &Cluster,
    id: Place,
    address: &str,
    listener: &'static str,
    server: &Server,
    service: impl Service,
) {
    let (server, service) = (server.clone(), Arc::new(service));
    cluster.network.open(id, address, move |socket| {
        let (server, service) = (server.clone(), service.clone());
        Box::pin(async move { server.serve_stream(socket, listener, None, service).await })
    });
}

/// Stops the process of a machine for a while, if one is running: the caller then starts the next one.
pub(super) async fn fall_and_rise(cluster: &Rc<Cluster>, id: Place, end: End, down: Duration) {
    let machine = cluster.machine(id);
    if !machine.is_up() {
        return;
    }
    machine.end(cluster, end).await;
    sleep(down).await;
    machine.start(cluster);
}

/// Leads to the other cluster for its outside port, as one of its clients.
fn connector(cluster: &Cluster, id: Place, is_over: IsOver) -> Connector {
    let own = cluster.network.connector(id, is_over.clone());
    let other = cluster.other_network.get().map(|network| network.connector(CLIENTS, is_over));
    let (Connector::Simulated(inside), Some(Connector::Simulated(outside))) = (own.clone(), other) else {
        return own;
    };
    let port = format!(":{OUTSIDE_PORT}");
    Connector::Simulated(Arc::new(
        move |address| if address.ends_with(&port) { outside(address) } else { inside(address) },
    ))
}
