//! Accepts connections, makes room for new ones, renews certificates, and stops.

use std::collections::VecDeque;
use std::convert::Infallible;
use std::future::{pending, poll_fn};
use std::net::SocketAddr;
use std::sync::Arc;
use std::task::Poll;
use std::time::Duration;

use io::{Blocking, BoxFuture, TaskSet};
use net::tls::ServerTls;
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::watch;
use tokio::task::AbortHandle;
use tokio::time::{sleep, timeout};

use crate::activity::{Activity, SharedActivity};
use crate::connection;
use crate::exchange::{Peer, Service, Shared};
use crate::settings::Settings;

/// Connections above the limit that wait for their refusal. Another one takes the place of the oldest.
const EXCESS_MAX: usize = 64;

/// The pause after the system could not accept a connection, for example without free file descriptors.
const REST: Duration = Duration::from_millis(20);

/// The time between two looks at the files of the certificates.
const RENEWAL_INTERVAL: Duration = Duration::from_secs(10);

/// Answers requests on these sockets, with a task of the current runtime for each connection. When `stop` is ready, the sockets and the
/// idle connections are closed, and running requests get [`Limits::stop_time`](crate::Limits::stop_time). If this future is dropped, all
/// connections end at once.
///
/// # Errors
/// Only at the start, if the runtime cannot use a socket.
#[io::boxed]
pub async fn serve(
    sockets: Vec<std::net::TcpListener>,
    settings: Settings,
    service: Arc<dyn Service>,
    stop: BoxFuture<'static, ()>,
) -> std::io::Result<()> {
    Sockets::adopt(sockets)?.serve(settings, service, stop).await;
    Ok(())
}

/// Sockets that belong to a runtime.
pub(crate) struct Sockets {
    addresses: Vec<SocketAddr>,
    listeners: Vec<TcpListener>,
}

impl Sockets {
    /// Registers the sockets with the current runtime.
    pub(crate) fn adopt(sockets: Vec<std::net::TcpListener>) -> std::io::Result<Self> {
        let mut adopted = Self { addresses: Vec::new(), listeners: Vec::new() };
        for socket in sockets {
            socket.set_nonblocking(true)?;
            adopted.addresses.push(socket.local_addr()?);
            adopted.listeners.push(TcpListener::from_std(socket)?);
        }
        Ok(adopted)
    }

    /// See [`serve`].
    pub(crate) async fn serve(self, settings: Settings, service: Arc<dyn Service>, stop: BoxFuture<'_, ()>) {
        let (stopping, is_stopping) = watch::channel(false);
        let shared = Arc::new(Shared::new(settings, &self.addresses, service, is_stopping));
        let mut connections = Connections::default();
        tokio::select! {
            biased;
            () = stop => {}
            never = renew(shared.settings.tls.as_ref()) => match never {},
            never = connections.accept(self.listeners, &shared) => match never {},
        }
        stopping.send_replace(true);
        let mut tasks = connections.tasks;
        let ended = async { while tasks.join_next().await.is_some() {} };
        if timeout(shared.settings.limits.stop_time, ended).await.is_err() {
            tracing::warn!(connections = tasks.len(), "HTTP requests were cut off by the stop");
        }
        tasks.shutdown().await;
    }
}

#[derive(Default)]
struct Connections {
    tasks: TaskSet<()>,
    /// The connections within the limit, and some that have ended.
    open: Vec<(SharedActivity, AbortHandle)>,
    excess: VecDeque<AbortHandle>,
}

impl Connections {
    async fn accept(&mut self, mut listeners: Vec<TcpListener>, shared: &Arc<Shared>) -> Infallible {
        let mut is_failing = false;
        loop {
            let accepted = poll_fn(|context| {
                let mut polled = listeners.iter().map(|listener| listener.poll_accept(context));
                polled.find(Poll::is_ready).unwrap_or(Poll::Pending)
            });
            let accepted = accepted.await;
            // A busy socket must not starve the others.
            listeners.rotate_left(1);
            // A panic was printed where it happened, and has closed only its connection.
            while self.tasks.try_join_next().is_some() {}
            let was_failing = std::mem::replace(&mut is_failing, accepted.is_err());
            match accepted {
                Ok((stream, peer)) => self.add(stream, peer, shared),
                Err(error) => {
                    self.forget_ended();
                    if !self.close_most_silent() && !was_failing {
                        tracing::warn!(%error, "no HTTP connection can be accepted");
                    }
                    sleep(REST).await;
                }
            }
        }
    }

    fn add(&mut self, stream: TcpStream, peer: SocketAddr, shared: &Arc<Shared>) {
        let max = shared.settings.limits.connections_max;
        // Below the limit, the list is searched only when half of it has ended.
        if self.open.len() >= max.min(2 * self.tasks.len()) {
            self.forget_ended();
        }
        let is_excess = self.open.len() >= max && !self.close_most_silent();
        let activity = Activity::shared();
        let peer = Peer { shared: shared.clone(), address: peer.ip(), activity: activity.clone(), is_excess };
        let task = self.tasks.spawn(connection::serve(peer, stream));
        if !is_excess {
            return self.open.push((activity, task));
        }
        self.excess.push_back(task);
        if self.excess.len() > EXCESS_MAX
            && let Some(oldest) = self.excess.pop_front()
        {
            oldest.abort();
        }
    }

    fn forget_ended(&mut self) {
        self.open.retain(|(_, task)| !task.is_finished());
        self.excess.retain(|task| !task.is_finished());
    }

    /// Closes the connection that has waited longest for its client. Returns false if no connection waits.
    fn close_most_silent(&mut self) -> bool {
        let silent = self
            .open
            .iter()
            .enumerate()
            .filter_map(|(at, (activity, _))| Some((activity.lock().silent_since()?, at)));
        let Some((_, at)) = silent.min() else { return false };
        self.open.swap_remove(at).1.abort();
        true
    }
}

async fn renew(tls: Option<&ServerTls>) -> Infallible {
    let Some(tls) = tls else {
        loop {
            pending::<()>().await
        }
    };
    loop {
        sleep(RENEWAL_INTERVAL).await;
        let certificates = tls.certificates();
        match Blocking::Threads.run(move || certificates.renew_changed_files()).await {
            Ok(true) => tracing::info!("the certificates for HTTP are renewed"),
            Ok(false) => {}
            Err(error) => {
                tracing::error!(code = "keys-not-renewed", %error, "the certificates for HTTP are not renewed");
            }
        }
    }
}
