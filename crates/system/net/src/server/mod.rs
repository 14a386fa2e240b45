//! Listeners and the connections that clients open.
//!
//! [`Server`] holds what the connections of a node share: limits, the memory for requests, counters. Each
//! [`Listener`] is one task that accepts, each connection one task that serves. [`Server::shutdown`] joins them all.

mod connection;
mod connection_log;
mod connection_quota;
mod connection_rates;
mod connection_registry;
mod connection_timer;
mod counters;
mod listener;
mod memory_pool;
mod read_ahead;
mod repeated_lines;
mod request_metrics;
mod response_order;
mod response_writer;
mod settings;
mod tls_transport;
mod transport;

use io::Task;
use types::Mutex;

#[cfg(test)]
mod tests;

use std::collections::BTreeMap;
use std::future::poll_fn;
use std::net::SocketAddr;
use std::pin::Pin;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Weak};
use std::task::Poll;
use std::time::Duration;

use tokio::io::{AsyncRead, AsyncWrite};
use tokio::sync::watch;
use tokio::task::JoinError;
use tokio::time::Instant;

use self::connection::Connection;
use self::connection_log::ConnectionLog;
use self::connection_quota::ConnectionQuota;
use self::connection_registry::{ConnectionRegistry, Ending};
use self::memory_pool::MemoryPool;
use self::read_ahead::ReadAhead;
use self::request_metrics::RequestMetrics;
use self::transport::{Plain, Transport};
use crate::{CloseReason, ConnectionContext, Service};

pub use self::connection_quota::ConnectionLimits;
pub use self::connection_rates::AddressRates;
pub use self::counters::ListenerCounters;
pub use self::listener::{BindError, Listener, ListenerSettings};
use self::settings::MemoryShares;
pub use self::settings::{FirstRequestLimits, ServerSettings};

/// All listeners and connections of a node; clones share them.
#[derive(Clone)]
pub struct Server {
    shared: Arc<Shared>,
    /// The tasks that accept connections. Each waits for its connections before it ends.
    accepting: Arc<Mutex<Vec<Task<()>>>>,
}

/// The connections of a [`Server`], for its service. It does not keep the server; the default has none.
#[derive(Clone, Debug, Default)]
pub struct Connections(Weak<Shared>);

impl Connections {
    /// The number of connections that `is_meant` chooses.
    pub fn count(&self, is_meant: &dyn Fn(&ConnectionContext) -> bool) -> usize {
        self.0.upgrade().map_or(0, |shared| shared.registry.expel(is_meant, None))
    }

    /// Closes those connections at once, and returns their number.
    pub fn end(&self, is_meant: &dyn Fn(&ConnectionContext) -> bool) -> usize {
        self.0.upgrade().map_or(0, |shared| shared.registry.expel(is_meant, Some(Ending::Expel)))
    }

    /// Those connections start no more requests. They close when the requests in progress have their responses, or after a few seconds.
    pub fn revoke(&self, is_meant: &dyn Fn(&ConnectionContext) -> bool) {
        if let Some(shared) = self.0.upgrade() {
            shared.registry.expel(is_meant, Some(Ending::Revoke));
        }
    }
}

/// What all connections share.
struct Shared {
    settings: ServerSettings,
    memory_pool: MemoryPool,
    /// The maximum memory for the decoded body of a request.
    decoded_bytes_max: usize,
    read_ahead: ReadAhead,
    quota: Arc<ConnectionQuota>,
    registry: ConnectionRegistry,
    log: ConnectionLog,
    counters: Mutex<BTreeMap<Arc<str>, Arc<ListenerCounters>>>,
    requests: RequestMetrics,
    next_connection_id: AtomicU64,
    phase: watch::Sender<Phase>,
}

/// The state of a server. It only moves forward.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Phase {
    Serving,
    /// No connection is accepted and no request starts. Requests that have started are completed.
    Finishing,
    /// All remaining tasks are dropped.
    Over,
}

impl Server {
    /// A server without listeners.
    pub fn new(mut settings: ServerSettings) -> Self {
        let memory_bytes = settings.memory_bytes;
        let memory = MemoryShares::of(memory_bytes.unwrap_or(u64::MAX));
        if memory.request < settings.request_bytes_max {
            let (configured, bytes_max) = (settings.request_bytes_max, memory.request);
            tracing::warn!(
                configured,
                bytes_max,
                memory_bytes,
                "larger requests are rejected: there is no memory for them"
            );
            settings.request_bytes_max = bytes_max;
        }
        let shared = Shared {
            memory_pool: MemoryPool::new(settings.in_flight_bytes_max.min(memory.in_flight)),
            decoded_bytes_max: memory.decoded,
            read_ahead: ReadAhead::new(settings.blocking),
            quota: Arc::new(ConnectionQuota::new(
                settings.connection_limits.clone(),
                settings.connection_rate_windows,
            )),
            registry: ConnectionRegistry::new(),
            log: ConnectionLog::new(),
            counters: Mutex::default(),
            requests: RequestMetrics::new(),
            next_connection_id: AtomicU64::new(0),
            phase: watch::Sender::new(Phase::Serving),
            settings,
        };
        Self { shared: Arc::new(shared), accepting: Arc::default() }
    }

    /// Accepts connections on `listener` and serves them, until shutdown. Must be called within a runtime.
    pub fn serve(&self, listener: Listener, service: Arc<dyn Service>) {
        // Its numbers are on the page of metrics from now on.
        self.counters(listener.name());
        let accepting = io::spawn(listener::accept_all(listener, self.shared.clone(), service));
        self.accepting.lock().push(accepting);
    }

    /// Serves one connection over any stream, as a connection of the listener named; returns why it ended. For
    /// simulations: limits on the number of connections do not count it, shutdown asks it to finish but does not
    /// join it.
    pub async fn serve_stream<T>(
        &self,
        stream: T,
        listener: &str,
        peer_address: Option<SocketAddr>,
        service: Arc<dyn Service>,
    ) -> CloseReason
    where
        T: AsyncRead + AsyncWrite + Unpin + Send,
    {
        let context = self.shared.context(Arc::from(listener), None, peer_address, false);
        self.shared.clone().serve_connection(Plain(stream), context, service, None).await
    }

    /// The counters of a listener.
    pub fn counters(&self, listener: &str) -> Arc<ListenerCounters> {
        self.shared.counters(&Arc::from(listener))
    }

    /// Writes what the connections of these servers did onto the page of metrics.
    pub fn write_metrics<'a>(servers: impl Iterator<Item = &'a Self> + Clone, page: &mut metrics::Page) {
        for server in servers.clone() {
            for (listener, counters) in server.shared.counters.lock().iter() {
                counters.write(listener, page);
            }
        }
        RequestMetrics::write(servers.map(|server| &server.shared.requests), page);
    }

    /// Open connections on all listeners.
    pub fn connections(&self) -> usize {
        self.shared.registry.len()
    }

    /// A handle by which a service ends connections.
    pub fn open_connections(&self) -> Connections {
        Connections(Arc::downgrade(&self.shared))
    }

    /// Changes the rates at which addresses may open connections.
    pub fn set_address_rates(&self, rates: AddressRates) {
        self.shared.quota.set_address_rates(rates);
    }

    /// Changes the limits on the number of connections and on their rate. Connections above a lowered `max_connections` are closed, the
    /// least recently used first; those above a lowered limit of a listener or an address stay.
    pub fn set_connection_limits(&self, limits: ConnectionLimits) {
        self.shared.quota.set_limits(limits);
        self.shared.make_room();
    }

    /// Returns if the task of a listener has panicked, so that clients cannot connect any more. May be dropped and called again.
    pub async fn listener_failed(&self) -> JoinError {
        poll_fn(|context| {
            let mut accepting = self.accepting.lock();
            for index in (0..accepting.len()).rev() {
                if let Poll::Ready(ended) = Pin::new(&mut accepting[index]).poll(context) {
                    // A finished task must not be polled again.
                    drop(accepting.swap_remove(index));
                    if let Err(error) = ended {
                        return Poll::Ready(error);
                    }
                }
            }
            Poll::Pending
        })
        .await
    }

    /// Accepts no more connections and starts no more requests. Waits at most `grace` until the current requests are answered,
    /// then closes the remaining connections. Returns after all tasks have ended.
    #[io::boxed]
    pub async fn shutdown(&self, grace: Duration) {
        self.shared.phase.send_replace(Phase::Finishing);
        self.shared.registry.finish_all();
        let accepting = std::mem::take(&mut *self.accepting.lock());
        let deadline = Instant::now() + grace;
        for mut task in accepting {
            if tokio::time::timeout_at(deadline, &mut task).await.is_err() {
                self.shared.phase.send_replace(Phase::Over);
                // A panic of an accepting task was logged where it was joined last; there is nothing left to do.
                let _ = task.await;
            }
        }
        self.shared.phase.send_replace(Phase::Over);
        self.shared.log.write_rest();
    }
}

impl Shared {
    fn context(
        &self,
        listener: Arc<str>,
        local_address: Option<SocketAddr>,
        peer_address: Option<SocketAddr>,
        authenticates: bool,
    ) -> Arc<ConnectionContext> {
        let id = self.next_connection_id.fetch_add(1, Ordering::Relaxed);
        let context = ConnectionContext::new(id, listener, local_address, peer_address);
        let context = context.with_decoded_bytes_max(self.decoded_bytes_max);
        Arc::new(if authenticates { context.with_authentication() } else { context })
    }

    /// Closes connections above the limit.
    fn make_room(&self) {
        let (excess, protected) = self.quota.excess();
        if excess > 0 {
            self.registry.evict(excess, protected.as_deref());
        }
    }

    fn counters(&self, listener: &Arc<str>) -> Arc<ListenerCounters> {
        self.counters.lock().entry(listener.clone()).or_default().clone()
    }

    /// Serves one connection until it ends. Logs and returns the reason.
    async fn serve_connection<T: Transport>(
        self: Arc<Self>,
        transport: T,
        context: Arc<ConnectionContext>,
        service: Arc<dyn Service>,
        first_request: Option<FirstRequestLimits>,
    ) -> CloseReason {
        let counters = self.counters(&context.listener);
        counters.opened();
        let closing = OnDrop(|| counters.closed());
        // Boxed: every future around this one would hold it a second time.
        let (server, counted) = (self.clone(), counters.clone());
        let mut connection =
            Box::new(Connection::new(transport, context.clone(), service, server, counted, first_request));
        let reason = connection.run().await;
        drop(connection);
        drop(closing);
        self.log.closed(&context, &reason);
        reason
    }
}

/// Calls a function at the end of its scope, even if the task is dropped before.
struct OnDrop<F: FnMut()>(F);

impl<F: FnMut()> Drop for OnDrop<F> {
    fn drop(&mut self) {
        (self.0)();
    }
}
