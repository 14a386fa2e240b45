//! The common state of a run: the node's ports, the history of promises, the trace, the first broken promise.

use std::cell::{Cell, RefCell};
use std::sync::Arc;
use std::time::Duration;

use handlers::Handlers;
use io::disk::SimulatedDisk;
use io::{Blocking, Clock, Disk, Entropy};
use net::CloseReason;
use net::client::Connector;
use net::server::Server;
use node::{Descriptors, Environment};
use tokio::io::DuplexStream;
use tokio::sync::Notify;
use tokio::time::Instant;

use crate::history::History;
use crate::invariants::Violation;
use crate::plan::Plan;
use crate::run::Counts;
use crate::trace::Trace;
use crate::wire::Lost;

/// The wall clock at the start of a run.
pub(crate) const BEGIN_MS: i64 = 1_795_253_500_000;

/// Shared by everything in a run.
pub(crate) struct Simulation {
    pub(crate) plan: Plan,
    pub(crate) disk: SimulatedDisk,
    pub(crate) clock: Clock,
    /// The random numbers of the node and of power failures.
    pub(crate) entropy: Entropy,
    pub(crate) trace: Trace,
    pub(crate) history: RefCell<History>,
    pub(crate) counts: RefCell<Counts>,
    /// Notified when a promise was broken.
    pub(crate) broken: Notify,
    violation: RefCell<Option<Violation>>,
    /// The endpoint for clients, while a node is running.
    endpoint: RefCell<Option<Endpoint>>,
    is_disk_at_fault: Cell<bool>,
    /// Whether the disk was full in this life, and has space again.
    has_room_again: Cell<bool>,
    /// Whether there are no more faults, and clients only act normally.
    is_calm: Cell<bool>,
    /// When the second life began and each one after that, as `now` tells it.
    births: RefCell<Vec<Duration>>,
    /// The start of the current life, in the time of its runtime.
    origin: Cell<Option<Instant>>,
}

/// A node's side of the simulated network.
#[derive(Clone)]
pub(crate) struct Endpoint {
    pub(crate) server: Server,
    pub(crate) handlers: Arc<Handlers>,
}

impl Simulation {
    pub(crate) fn new(plan: Plan, entropy: Entropy) -> Self {
        Self {
            plan,
            disk: SimulatedDisk::default(),
            clock: Clock::simulated(BEGIN_MS),
            entropy,
            trace: Trace::new(),
            history: RefCell::default(),
            counts: RefCell::default(),
            broken: Notify::new(),
            violation: RefCell::default(),
            endpoint: RefCell::default(),
            is_disk_at_fault: Cell::new(false),
            has_room_again: Cell::new(false),
            is_calm: Cell::new(false),
            births: RefCell::default(),
            origin: Cell::new(None),
        }
    }

    pub(crate) fn environment(&self) -> Environment {
        Environment {
            disk: Disk::Simulated(self.disk.clone()),
            clock: self.clock.clone(),
            entropy: self.entropy.clone(),
            blocking: Blocking::Inline,
            descriptors: Descriptors::UNLIMITED,
            connector: Connector::Tcp,
            remote_store: None,
        }
    }

    /// Records a broken promise; only the first one is kept, and ends the run.
    pub(crate) fn fail(&self, violation: Violation) {
        self.trace.line("broken", &violation.to_string());
        self.violation.borrow_mut().get_or_insert(violation);
        self.broken.notify_one();
    }

    /// [`Simulation::fail`], if there is a violation.
    pub(crate) fn check(&self, result: Result<(), Violation>) {
        if let Err(violation) = result {
            self.fail(violation);
        }
    }

    pub(crate) fn take_violation(&self) -> Option<Violation> {
        self.violation.borrow_mut().take()
    }

    pub(crate) fn is_broken(&self) -> bool {
        self.violation.borrow().is_some()
    }

    /// Whether the disk is failing, or has failed in this life.
    pub(crate) fn is_disk_at_fault(&self) -> bool {
        self.is_disk_at_fault.get()
    }

    pub(crate) fn set_disk_at_fault(&self, is_at_fault: bool) {
        self.is_disk_at_fault.set(is_at_fault);
    }

    /// A number that changes after each failure of the disk; `None` while the disk is failing.
    pub(crate) fn disk_is_sound_since(&self) -> Option<u64> {
        let is_sound = !self.is_disk_at_fault.get() || self.has_room_again.get();
        is_sound.then(|| self.counts.borrow().disks_with_room_again)
    }

    pub(crate) fn set_has_room_again(&self, has_room: bool) {
        self.has_room_again.set(has_room);
    }

    pub(crate) fn is_calm(&self) -> bool {
        self.is_calm.get()
    }

    pub(crate) fn calm_down(&self) {
        self.is_calm.set(true);
    }

    /// A life begins. Must be called within its runtime.
    pub(crate) fn begin_life(&self) {
        self.origin.set(Some(Instant::now()));
    }

    /// The runtime of the clock is about to end.
    pub(crate) fn end_life(&self) {
        let now = self.now();
        self.births.borrow_mut().push(now);
        self.origin.set(None);
    }

    /// The total simulated time of all lives, including the current one.
    pub(crate) fn now(&self) -> Duration {
        let before = self.births.borrow().last().copied().unwrap_or_default();
        before + self.origin.get().map_or(Duration::ZERO, |origin| origin.elapsed())
    }

    /// When the second life began, and each one after that.
    pub(crate) fn births(&self) -> Vec<Duration> {
        self.births.borrow().clone()
    }

    pub(crate) fn set_door(&self, endpoint: Option<Endpoint>) {
        *self.endpoint.borrow_mut() = endpoint;
    }

    /// Opens a connection to the node.
    pub(crate) fn serve(self: &std::rc::Rc<Self>, stream: DuplexStream) -> Result<(), Lost> {
        let Endpoint { server, handlers } = self.endpoint.borrow().clone().ok_or(Lost)?;
        let simulation = self.clone();
        self.counts.borrow_mut().connections += 1;
        tokio::task::spawn_local(async move {
            match server.serve_stream(stream, "PLAINTEXT", None, handlers).await {
                CloseReason::PeerClosed | CloseReason::Shutdown | CloseReason::Io(_) => {}
                reason @ CloseReason::Refused { .. } => simulation.trace.line("node", &reason.to_string()),
                reason => simulation.fail(Violation::new("connections_end_for_a_reason", reason.to_string())),
            }
        });
        Ok(())
    }
}
