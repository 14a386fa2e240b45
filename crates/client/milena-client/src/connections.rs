//! The connections of a client: one to each broker, opened on first use.

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, MutexGuard, Weak};
use std::time::Duration;

use io::TaskSet;
use net::client::ExpectedBroker;
use tokio::time::{Instant, sleep_until};
use types::Mutex;

use crate::broker_connection::BrokerConnection;
use crate::config::ClientConfig;
use crate::error::ClientError;

/// The connections, by address (`host:port`).
#[derive(Default)]
pub(crate) struct Connections {
    slots: Mutex<BTreeMap<String, Arc<Slot>>>,
}

#[derive(Default)]
struct Slot {
    /// The result of the last attempt to connect. It is locked while a connection is being opened, so that
    /// only one is opened.
    last: tokio::sync::Mutex<Option<Result<Arc<BrokerConnection>, ClientError>>>,
    /// The number of failed attempts.
    failures: AtomicU64,
    /// The task that closes the connection when it is idle. It ends when the slot is dropped.
    idle_watch: Mutex<TaskSet<()>>,
}

/// How soon a broker is likely to answer. Smaller values are better.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Availability {
    /// There is a connection. Brokers answer in order, so fewer requests in flight mean a faster response.
    Connected { in_flight: usize },
    /// No connection was opened yet, or one is being opened.
    Unknown,
    /// There is a connection, but the broker throttles it.
    Throttled,
    /// The connection was lost, or could not be opened.
    Lost,
}

impl Connections {
    /// Returns the connection to this address, and opens it if necessary. `expected` says which broker
    /// should answer then.
    ///
    /// # Errors
    /// If the connection cannot be opened. Callers that waited for a failed attempt get its error, because
    /// another attempt would probably take as long.
    pub(crate) async fn open(
        &self,
        address: &str,
        config: &ClientConfig,
        expected: impl FnOnce() -> Option<ExpectedBroker>,
    ) -> Result<Arc<BrokerConnection>, ClientError> {
        let slot = Arc::clone(self.lock().entry(address.to_owned()).or_default());
        let failures = slot.failures.load(Ordering::Relaxed);
        let mut last = slot.last.lock().await;
        match &*last {
            Some(Ok(open)) if !open.is_closed() => return Ok(Arc::clone(open)),
            Some(Err(error)) if slot.failures.load(Ordering::Relaxed) != failures => {
                return Err(error.clone());
            }
            _ => *last = None,
        }
        let opened = BrokerConnection::open(expected(), address, config).await.map(Arc::new);
        if opened.is_err() {
            slot.failures.fetch_add(1, Ordering::Relaxed);
        }
        if let (Ok(connection), Some(idle_max)) = (&opened, config.connections_max_idle) {
            let mut watch = TaskSet::new();
            watch.spawn(close_when_idle(Arc::downgrade(&slot), Arc::downgrade(connection), idle_max));
            *slot.idle_watch.lock() = watch;
        }
        *last = Some(opened.clone());
        opened
    }

    /// How soon the broker at this address is likely to answer.
    pub(crate) fn availability(&self, address: &str) -> Availability {
        let slot = self.lock().get(address).cloned();
        let Some(slot) = slot else { return Availability::Unknown };
        match slot.last.try_lock().as_deref() {
            Ok(Some(Ok(open))) if !open.is_closed() && open.is_throttled() => Availability::Throttled,
            Ok(Some(Ok(open))) if !open.is_closed() => {
                Availability::Connected { in_flight: open.in_flight() }
            }
            Ok(Some(_)) => Availability::Lost,
            // The connection is being opened.
            Ok(None) | Err(_) => Availability::Unknown,
        }
    }

    /// Whether a connection is open, or is being opened.
    pub(crate) fn has_open(&self) -> bool {
        let is_open = |slot: &Arc<Slot>| match slot.last.try_lock() {
            Ok(last) => matches!(&*last, Some(Ok(open)) if !open.is_closed()),
            Err(_) => true,
        };
        self.lock().values().any(is_open)
    }

    fn lock(&self) -> MutexGuard<'_, BTreeMap<String, Arc<Slot>>> {
        self.slots.lock()
    }
}

/// Closes a connection that was not used for `idle_max` (`connections.max.idle.ms`). Otherwise the broker
/// would close it, possibly when the next request is being sent. Requests that still use the connection keep
/// it open.
async fn close_when_idle(slot: Weak<Slot>, connection: Weak<BrokerConnection>, idle_max: Duration) {
    loop {
        let idle_since = connection.upgrade().map(|open| open.idle_since());
        let Some(end) = idle_since.and_then(|since| since.checked_add(idle_max)) else { return };
        if end > Instant::now() {
            sleep_until(end).await;
            continue;
        }
        let Some(slot) = slot.upgrade() else { return };
        let mut last = slot.last.lock().await;
        if let Some(Ok(open)) = &*last
            && Weak::ptr_eq(&Arc::downgrade(open), &connection)
        {
            *last = None;
        }
        return;
    }
}
