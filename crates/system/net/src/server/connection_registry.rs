//! The open connections, so that the server can close them.

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, OnceLock};
use std::task::{Context, Poll, Waker};

use tokio::time::Instant;
use types::Mutex;

use crate::ConnectionContext;

/// How a connection is to end.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Ending {
    /// Close now, because another connection replaces it.
    Evict,
    /// Close now, because an administrator says so.
    Expel,
    /// Start no more requests, and close soon: the client's credentials are no longer valid.
    Revoke,
    /// Answer the requests that have started, then close: the server shuts down.
    Finish,
}

pub(super) struct ConnectionRegistry {
    /// Times of last use are relative to this.
    origin: Instant,
    state: Mutex<State>,
}

#[derive(Default)]
struct State {
    connections: BTreeMap<u64, Entry>,
    is_finishing: bool,
}

struct Entry {
    context: Arc<ConnectionContext>,
    shared: Arc<ConnectionState>,
}

/// What a connection and the registry share. It is small, so that an active connection uses only one cache line of it.
#[derive(Default)]
struct ConnectionState {
    /// In milliseconds since the registry's origin.
    last_used_ms: AtomicU64,
    /// Set once, when the connection has to end.
    ending: OnceLock<Ending>,
    /// Wakes the connection when `ending` is set.
    waker: Mutex<Option<Waker>>,
}

/// The entry of a connection in the registry.
pub(super) struct Registration {
    shared: Arc<ConnectionState>,
    /// The waker that `shared` has.
    waker: Option<Waker>,
    origin: Instant,
}

impl ConnectionState {
    fn end(&self, ending: Ending) {
        if self.ending.set(ending).is_ok()
            && let Some(waker) = self.waker.lock().take()
        {
            waker.wake();
        }
    }
}

impl ConnectionRegistry {
    pub(super) fn new() -> Self {
        Self { origin: Instant::now(), state: Mutex::default() }
    }

    /// Adds a connection; [`ConnectionRegistry::remove`] removes it.
    pub(super) fn enter(&self, context: &Arc<ConnectionContext>) -> Registration {
        let shared = Arc::<ConnectionState>::default();
        let registration = Registration { shared: shared.clone(), waker: None, origin: self.origin };
        registration.used(Instant::now());
        let mut state = self.state.lock();
        if state.is_finishing {
            shared.end(Ending::Finish);
        }
        state.connections.insert(context.id, Entry { context: context.clone(), shared });
        registration
    }

    pub(super) fn remove(&self, id: u64) {
        self.state.lock().connections.remove(&id);
    }

    pub(super) fn len(&self) -> usize {
        self.state.lock().connections.len()
    }

    /// Closes the least recently used connections until `count` are closing, including those from earlier calls. Connections of
    /// the listener `protected` stay.
    pub(super) fn evict(&self, count: usize, protected: Option<&str>) {
        let state = self.state.lock();
        let is_leaving = |entry: &&Entry| entry.shared.ending.get().is_some();
        let leaving = state.connections.values().filter(is_leaving).count();
        for _ in leaving..count {
            let entries = state.connections.values();
            let oldest = entries
                .filter(|entry| !is_leaving(entry) && protected != Some(&*entry.context.listener))
                .min_by_key(|entry| entry.shared.last_used_ms.load(Ordering::Relaxed));
            let Some(oldest) = oldest else { return };
            oldest.shared.end(Ending::Evict);
        }
    }

    /// The number of connections that `is_meant` chooses. Each gets the `ending`, if there is one.
    pub(super) fn expel(
        &self,
        is_meant: &dyn Fn(&ConnectionContext) -> bool,
        ending: Option<Ending>,
    ) -> usize {
        let state = self.state.lock();
        let meant = Vec::from_iter(state.connections.values().filter(|entry| is_meant(&entry.context)));
        if let Some(ending) = ending {
            meant.iter().for_each(|entry| entry.shared.end(ending));
        }
        meant.len()
    }

    /// Ends all connections, and those that are added later.
    pub(super) fn finish_all(&self) {
        let mut state = self.state.lock();
        state.is_finishing = true;
        for entry in state.connections.values() {
            entry.shared.end(Ending::Finish);
        }
    }
}

impl Registration {
    /// Records that the connection was used at `now`.
    pub(super) fn used(&self, now: Instant) {
        let millis = now.saturating_duration_since(self.origin).as_millis() as u64;
        self.shared.last_used_ms.store(millis, Ordering::Relaxed);
    }

    /// Ready once the connection has to end.
    pub(super) fn poll_ending(&mut self, context: &mut Context<'_>) -> Poll<Ending> {
        if !self.waker.as_ref().is_some_and(|waker| waker.will_wake(context.waker())) {
            self.waker = Some(context.waker().clone());
            *self.shared.waker.lock() = self.waker.clone();
        }
        // Read after the waker is stored, so that no change is missed.
        self.shared.ending.get().map_or(Poll::Pending, |ending| Poll::Ready(*ending))
    }
}
