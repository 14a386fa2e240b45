//! The network of a cluster: addresses, interrupted links, and the delivery of data.
//!
//! The delay of data depends on the seed, the link and the millisecond in which it is sent, but not on other traffic,
//! so that the order in which tokio wakes tasks has no effect. Data keeps its order. An interrupted link delivers
//! nothing until it is restored, because TCP repeats lost data: only timeouts end its connections.

use std::collections::{BTreeMap, BTreeSet};
use std::future::Future;
use std::io;
use std::pin::Pin;
use std::sync::{Arc, MutexGuard, OnceLock, Weak};
use std::time::Duration;

use ::io::Entropy;
use net::CloseReason;
use net::client::{Connector, Stream};
use tokio::sync::{Notify, watch};
use tokio::task::AbortHandle;
use tokio::time::{Instant, sleep};
use types::Mutex;

use super::stream::{Pipe, Socket};
use crate::trace::{continue_digest, digest};

/// A machine: a node's id, or [`CLIENTS`].
pub(super) type Place = i32;

/// The machine of all clients.
pub(super) const CLIENTS: Place = 0;

/// How long TCP waits at first before it sends a lost packet again.
const RETRANSMISSION: Duration = Duration::from_millis(200);

/// Serves a connection to its end.
type Serve = Arc<dyn Fn(Socket) -> Pin<Box<dyn Future<Output = CloseReason> + Send>> + Send + Sync>;

/// Sees all data that one machine sends to another.
pub(super) type Tap = Box<dyn FnMut(Place, Place, &[u8]) + Send>;

/// The network; clones share it.
#[derive(Clone)]
pub(super) struct Network(Arc<Shared>);

struct Shared {
    state: Mutex<State>,
    seed: u64,
    /// The origin of milliseconds.
    began_at: OnceLock<Instant>,
    /// Notified when a machine becomes reachable.
    mended: Notify,
    delay: Duration,
}

#[derive(Default)]
struct State {
    /// The services, by host:port.
    doors: BTreeMap<String, (Place, Serve)>,
    /// Open connections, by the machine of their server.
    serving: BTreeMap<Place, Vec<AbortHandle>>,
    /// Interrupted links, from one machine to another.
    cut: BTreeSet<(Place, Place)>,
    /// Links that lose packets.
    lossy: BTreeSet<(Place, Place)>,
    /// Machines without power: they do not even refuse connections.
    dark: BTreeSet<Place>,
    pipes: Vec<Weak<Pipe>>,
    digest: u64,
    tap: Option<Tap>,
    /// The reasons of unexpected ends of connections.
    complaints: Vec<String>,
}

/// Whether a process may use the network: until it has died.
pub(super) type IsOver = watch::Receiver<bool>;

impl Network {
    /// A network with delays up to twice `delay`.
    pub(super) fn new(seed: u64, delay: Duration) -> Self {
        let (state, began_at, mended) = (Mutex::default(), OnceLock::new(), Notify::new());
        Self(Arc::new(Shared { state, seed, began_at, mended, delay }))
    }

    fn state(&self) -> MutexGuard<'_, State> {
        self.0.state.lock()
    }

    /// Opens connections from a machine, for the process that has ended when `is_over` is true.
    pub(super) fn connector(&self, from: Place, is_over: IsOver) -> Connector {
        let network = self.clone();
        Connector::Simulated(Arc::new(move |address| {
            let (network, address, is_over) = (network.clone(), address.to_owned(), is_over.clone());
            Box::pin(async move {
                let socket = network.connect(from, &address).await?;
                match *is_over.borrow() {
                    true => Err(io::ErrorKind::NetworkDown.into()),
                    false => Ok(Box::new(socket) as Box<dyn Stream>),
                }
            })
        }))
    }

    async fn connect(&self, from: Place, address: &str) -> io::Result<Socket> {
        let unknown = || io::Error::from(io::ErrorKind::HostUnreachable);
        let host = address.split(':').next().and_then(|host| host.strip_prefix("node-"));
        let to: Place = host.and_then(|id| id.parse().ok()).ok_or_else(unknown)?;
        loop {
            sleep(self.delay(from, to)).await;
            let mended = self.0.mended.notified();
            if self.is_reachable(from, to) {
                break;
            }
            mended.await;
        }
        let mut state = self.state();
        let serve = match state.doors.get(address) {
            Some((_, serve)) => serve.clone(),
            None => return Err(io::ErrorKind::ConnectionRefused.into()),
        };
        let (there, back) = (Pipe::new(from, to), Pipe::new(to, from));
        state.pipes.retain(|pipe| pipe.strong_count() > 0);
        state.pipes.extend([Arc::downgrade(&there), Arc::downgrade(&back)]);
        let served = serve(Socket::new(self.clone(), there.clone(), back.clone()));
        let network = self.clone();
        let task = tokio::spawn(async move {
            match served.await {
                CloseReason::PeerClosed | CloseReason::Shutdown | CloseReason::Io(_) => {}
                reason => network.state().complaints.push(reason.to_string()),
            }
        });
        state.serving.entry(to).or_default().push(task.abort_handle());
        drop(state);
        Ok(Socket::new(self.clone(), back, there))
    }

    fn is_reachable(&self, from: Place, to: Place) -> bool {
        let state = self.state();
        !state.dark.contains(&to) && !state.cut.contains(&(from, to)) && !state.cut.contains(&(to, from))
    }

    fn now_ms(&self) -> u64 {
        let passed = self.0.began_at.get_or_init(Instant::now).elapsed();
        u64::try_from(passed.as_millis()).unwrap_or(u64::MAX)
    }

    /// The delay of data that is sent now.
    fn delay(&self, from: Place, to: Place) -> Duration {
        let most_us = u64::try_from(self.0.delay.as_micros()).unwrap_or(u64::MAX).saturating_mul(2).max(1);
        let way = digest(&[from as u8, to as u8]);
        let chance = Entropy::from_seed(self.0.seed ^ way ^ self.now_ms());
        let mut delay = Duration::from_micros(chance.below(most_us));
        if self.state().lossy.contains(&(from, to)) {
            let mut repeated_after = RETRANSMISSION;
            while chance.below(3) == 0 {
                delay += repeated_after;
                repeated_after *= 2;
            }
        }
        delay
    }

    /// Records sent bytes, and returns their time of arrival.
    pub(super) fn send(&self, from: Place, to: Place, bytes: &[u8]) -> Instant {
        let sent = continue_digest(digest(&[from as u8, to as u8]), &self.now_ms().to_be_bytes());
        let sent = continue_digest(sent, &bytes.len().to_be_bytes());
        let mut state = self.state();
        state.digest = state.digest.wrapping_add(sent);
        state.tap.iter_mut().for_each(|tap| tap(from, to, bytes));
        drop(state);
        Instant::now() + self.delay(from, to)
    }

    /// Replaces the tap.
    pub(super) fn set_tap(&self, tap: Option<Tap>) {
        self.state().tap = tap;
    }

    /// Whether a link delivers data.
    pub(super) fn delivers(&self, from: Place, to: Place) -> bool {
        !self.state().cut.contains(&(from, to))
    }

    /// Adds a service of a machine at an address.
    pub(super) fn open(
        &self,
        place: Place,
        address: &str,
        serve: impl Fn(Socket) -> Pin<Box<dyn Future<Output = CloseReason> + Send>> + Send + Sync + 'static,
    ) {
        let before = self.state().doors.insert(address.to_owned(), (place, Arc::new(serve)));
        drop(before);
    }

    /// Prevents new connections to a machine.
    pub(super) fn close(&self, place: Place) {
        // Dropped after the state is unlocked: with a service, its objects and their connections may be dropped.
        let _closed: Vec<_> = {
            let mut state = self.state();
            let addresses = state.doors.iter().filter(|(_, (owner, _))| *owner == place);
            let addresses: Vec<String> = addresses.map(|(address, _)| address.clone()).collect();
            addresses.iter().filter_map(|address| state.doors.remove(address)).collect()
        };
    }

    /// The process on a machine is dead. Others notice this by the end of their connections, unless the power failed:
    /// then they notice nothing, until [`Network::power_on`].
    pub(super) fn kill(&self, place: Place, is_dark: bool) {
        self.close(place);
        let (serving, pipes) = {
            let mut state = self.state();
            if is_dark {
                state.dark.insert(place);
            }
            (state.serving.remove(&place).unwrap_or_default(), pipes_of(&state, place))
        };
        for pipe in pipes {
            match is_dark {
                true => pipe.fall_silent(),
                false => pipe.end(Instant::now() + self.delay(place, CLIENTS)),
            }
        }
        serving.iter().for_each(AbortHandle::abort);
    }

    /// The machine is running again, without its old connections.
    pub(super) fn power_on(&self, place: Place) {
        let pipes = {
            let mut state = self.state();
            state.dark.remove(&place);
            pipes_of(&state, place)
        };
        pipes.iter().for_each(|pipe| pipe.reset());
        self.0.mended.notify_waiters();
    }

    /// Ends every connection between two machines.
    pub(super) fn break_connections(&self, one: Place, other: Place) {
        let pipes = pipes_of(&self.state(), one);
        pipes.iter().filter(|pipe| pipe.touches(other)).for_each(|pipe| pipe.reset());
    }

    /// Interrupts this link.
    pub(super) fn cut(&self, from: Place, to: Place) {
        self.state().cut.insert((from, to));
    }

    /// Makes this link lose packets, or stops that.
    pub(super) fn set_lossy(&self, from: Place, to: Place, is_lossy: bool) {
        let lossy = &mut self.state().lossy;
        match is_lossy {
            true => lossy.insert((from, to)),
            false => lossy.remove(&(from, to)),
        };
    }

    /// Restores this link.
    pub(super) fn mend(&self, from: Place, to: Place) {
        let pipes = {
            let mut state = self.state();
            state.cut.remove(&(from, to));
            pipes_of(&state, from)
        };
        pipes.iter().for_each(|pipe| pipe.wake());
        self.0.mended.notify_waiters();
    }

    /// The log of all sent data: time, link and number of bytes.
    pub(super) fn digest(&self) -> u64 {
        self.state().digest
    }

    /// The reasons of unexpected ends of connections.
    pub(super) fn take_complaints(&self) -> Vec<String> {
        std::mem::take(&mut self.state().complaints)
    }
}

fn pipes_of(state: &State, place: Place) -> Vec<Arc<Pipe>> {
    state.pipes.iter().filter_map(Weak::upgrade).filter(|pipe| pipe.touches(place)).collect()
}
