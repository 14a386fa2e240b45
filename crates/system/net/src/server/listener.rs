//! A listening socket and the task that accepts on it.

use std::io;
use std::net::{Ipv4Addr, Ipv6Addr, SocketAddr};
use std::pin::pin;
use std::sync::Arc;
use std::time::Duration;

use socket2::{Domain, Protocol, SockRef, Socket as RawSocket, Type};
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::{OwnedSemaphorePermit, Semaphore, watch};
use tokio::task::{JoinError, JoinSet};

use super::connection_quota::{Admission, NotAdmitted};
use super::tls_transport::TlsTransport;
use super::transport::{Socket, Transport};
use super::{FirstRequestLimits, Phase, Shared};
use crate::tls::ServerTls;
use crate::{CloseReason, ConnectionContext, Service};

/// Where and how to listen.
#[derive(Clone, Debug)]
pub struct ListenerSettings {
    /// Its name, such as `PLAINTEXT`.
    pub name: String,
    /// A name or address of this machine; if omitted, all interfaces, with IPv6 and IPv4.
    pub host: Option<String>,
    /// 0: any free port; [`Listener::local_address`] returns it.
    pub port: u16,
    /// `socket.listen.backlog.size`.
    pub backlog: i32,
    /// `socket.send.buffer.bytes`; `None`: the default of the system.
    pub send_buffer_bytes: Option<usize>,
    /// `socket.receive.buffer.bytes`; `None`: the default of the system.
    pub receive_buffer_bytes: Option<usize>,
    /// For a listener with authentication.
    pub first_request: Option<FirstRequestLimits>,
    /// For a listener with SASL: limits until the client has authenticated ([`crate::Authentication`]); they take the place of
    /// `first_request`.
    pub authentication: Option<FirstRequestLimits>,
    /// For a listener with TLS.
    pub tls: Option<ServerTls>,
}

impl ListenerSettings {
    /// A listener on a host and port, with Kafka's defaults.
    pub fn new(name: impl Into<String>, host: Option<String>, port: u16) -> Self {
        Self {
            name: name.into(),
            host,
            port,
            backlog: 50,
            send_buffer_bytes: Some(100 * 1024),
            receive_buffer_bytes: Some(100 * 1024),
            first_request: None,
            authentication: None,
            tls: None,
        }
    }
}

/// Why a listener cannot be created.
#[derive(Debug, thiserror::Error)]
pub enum BindError {
    /// Another process uses the port.
    #[error("listener {listener}: {address} is taken by another process")]
    Taken {
        /// The listener's name.
        listener: String,
        /// Where it should listen.
        address: SocketAddr,
    },
    /// The host has no address.
    #[error("listener {listener}: the host {host} has no address: {error}")]
    Unresolved {
        /// The listener's name.
        listener: String,
        /// The host as given.
        host: String,
        /// What the system reports.
        error: io::Error,
    },
    /// The system refuses, for example because it is the address of another machine.
    #[error("listener {listener}: cannot listen on {address}: {error}")]
    Refused {
        /// The listener's name.
        listener: String,
        /// Where it should listen.
        address: SocketAddr,
        /// What the system reports.
        error: io::Error,
    },
}

/// A listening socket. Connections wait in its backlog until [`super::Server::serve`] accepts them.
#[derive(Debug)]
pub struct Listener {
    name: Arc<str>,
    socket: TcpListener,
    local_address: SocketAddr,
    send_buffer_bytes: Option<usize>,
    first_request: Option<FirstRequestLimits>,
    authentication: Option<FirstRequestLimits>,
    tls: Option<ServerTls>,
}

impl Listener {
    /// Starts to listen.
    ///
    /// # Errors
    /// See [`BindError`].
    #[::io::boxed]
    pub async fn bind(settings: &ListenerSettings) -> Result<Self, BindError> {
        let mut addresses = settings.addresses().await?.into_iter();
        let mut address = addresses.next().expect("a host that resolves has an address");
        loop {
            let error = match settings.listen_on(address) {
                Ok((socket, local_address)) => {
                    return Ok(Self {
                        name: settings.name.as_str().into(),
                        socket,
                        local_address,
                        send_buffer_bytes: settings.send_buffer_bytes,
                        first_request: settings.first_request,
                        authentication: settings.authentication,
                        tls: settings.tls.clone(),
                    });
                }
                Err(error) => error,
            };
            let listener = settings.name.clone();
            if error.kind() == io::ErrorKind::AddrInUse {
                return Err(BindError::Taken { listener, address });
            }
            match addresses.next() {
                Some(next) => address = next,
                None => return Err(BindError::Refused { listener, address, error }),
            }
        }
    }

    /// The listener's name.
    pub fn name(&self) -> &str {
        &self.name
    }

    /// Where it listens; the port is the real one.
    pub fn local_address(&self) -> SocketAddr {
        self.local_address
    }

    /// The socket alone, for a server of another protocol.
    ///
    /// # Errors
    /// If the runtime does not release it.
    pub fn into_socket(self) -> io::Result<std::net::TcpListener> {
        self.socket.into_std()
    }
}

impl ListenerSettings {
    /// The addresses to try in order: the first address of the host, or all interfaces, with and without IPv6.
    async fn addresses(&self) -> Result<Vec<SocketAddr>, BindError> {
        let Some(host) = &self.host else {
            return Ok(vec![
                SocketAddr::from((Ipv6Addr::UNSPECIFIED, self.port)),
                SocketAddr::from((Ipv4Addr::UNSPECIFIED, self.port)),
            ]);
        };
        let found = tokio::net::lookup_host((host.as_str(), self.port)).await;
        let first = found.and_then(|mut found| found.next().ok_or_else(|| io::ErrorKind::NotFound.into()));
        let unresolved =
            |error| BindError::Unresolved { listener: self.name.clone(), host: host.clone(), error };
        Ok(vec![first.map_err(unresolved)?])
    }

    fn listen_on(&self, address: SocketAddr) -> io::Result<(TcpListener, SocketAddr)> {
        let socket = RawSocket::new(Domain::for_address(address), Type::STREAM, Some(Protocol::TCP))?;
        socket.set_reuse_address(true)?;
        if address.ip() == Ipv6Addr::UNSPECIFIED {
            socket.set_only_v6(false)?;
        }
        // Accepted sockets inherit it. It has to be set now, because the window is negotiated before they are accepted.
        if let Some(bytes) = self.receive_buffer_bytes {
            socket.set_recv_buffer_size(bytes)?;
        }
        socket.bind(&address.into())?;
        socket.listen(self.backlog)?;
        socket.set_nonblocking(true)?;
        let socket = TcpListener::from_std(socket.into())?;
        let local_address = socket.local_addr()?;
        Ok((socket, local_address))
    }
}

/// The pause after the system could not accept a connection, for example without free file descriptors.
const REST: Duration = Duration::from_millis(100);

/// How many connections of addresses that open too many are kept open for a moment, so that their clients pause. Others are closed
/// immediately.
const HELD_MAX: usize = 16;

/// A connection that was accepted.
enum Accepted {
    /// It is served.
    Admitted(TcpStream, SocketAddr, Admission),
    /// Its address opens too many: it is closed after this time.
    TooFast(TcpStream, Duration),
}

/// Accepts and serves until the server finishes; returns when every connection has ended.
pub(super) async fn accept_all(listener: Listener, server: Arc<Shared>, service: Arc<dyn Service>) {
    let mut phase = server.phase.subscribe();
    // Not an `io::TaskSet`: every request wakes one of these tasks, which would then be behind two more pointers.
    let mut connections = JoinSet::new();
    server.quota.add_listener(&listener.name);
    let held = Arc::new(Semaphore::new(HELD_MAX));
    {
        let listener = &listener;
        // Not recreated in each iteration, because it may hold a connection that waits.
        let mut next = Box::pin(accept(listener, &server));
        let mut repeated_lines = pin!(server.log.write_repeated());
        loop {
            tokio::select! {
                biased;
                _ = phase.wait_for(|phase| *phase > Phase::Serving) => break,
                Some(ended) = connections.join_next() => log_panic(ended),
                accepted = &mut next => {
                    next = Box::pin(accept(listener, &server));
                    let (stream, peer_address, admission) = match accepted {
                        Accepted::Admitted(stream, peer_address, admission) => (stream, peer_address, admission),
                        Accepted::TooFast(stream, wait) => {
                            if let Ok(place) = held.clone().try_acquire_owned() {
                                connections.spawn(hold(stream, wait, server.phase.subscribe(), place));
                            }
                            continue;
                        }
                    };
                    let context = server.context(
                        listener.name.clone(),
                        stream.local_addr().ok(),
                        Some(peer_address),
                        listener.authentication.is_some(),
                    );
                    let socket = Socket::new(stream);
                    match listener.tls.clone() {
                        None => connections.spawn(listener.serve(socket, context, &server, &service, admission)),
                        Some(tls) => {
                            let transport = TlsTransport::new(socket, tls);
                            connections.spawn(listener.serve(transport, context, &server, &service, admission))
                        }
                    };
                    server.make_room();
                }
                never = &mut repeated_lines => match never {},
            }
        }
    }
    drop(listener);
    loop {
        tokio::select! {
            biased;
            ended = connections.join_next() => match ended {
                Some(ended) => log_panic(ended),
                None => break,
            },
            _ = phase.wait_for(|phase| *phase == Phase::Over) => connections.abort_all(),
        }
        if *phase.borrow() == Phase::Over {
            connections.shutdown().await;
        }
    }
}

/// The next connection that may be served.
async fn accept(listener: &Listener, server: &Shared) -> Accepted {
    loop {
        let (stream, peer_address) = match listener.socket.accept().await {
            Ok(accepted) => accepted,
            Err(error) => {
                server.log.not_accepted(&listener.name, &error);
                tokio::time::sleep(REST).await;
                continue;
            }
        };
        // On a socket for both versions, IPv4 clients have IPv6 addresses. Limits are set for their IPv4 addresses.
        let ip = peer_address.ip().to_canonical();
        let wait = server.quota.pace(&listener.name);
        if !wait.is_zero() {
            server.log.slowed_down(&listener.name, peer_address);
            tokio::time::sleep(wait).await;
        }
        if !server.quota.has_place(&listener.name) {
            // The client is connected, but gets no answers.
            server.log.kept_waiting(&listener.name, peer_address);
        }
        match server.quota.admit(&listener.name, ip).await {
            Ok(admission) => match listener.set_up(&stream) {
                Ok(()) => {
                    let peer_address = SocketAddr::new(ip, peer_address.port());
                    return Accepted::Admitted(stream, peer_address, admission);
                }
                Err(error) => tracing::debug!(%peer_address, %error, "cannot set up a connection"),
            },
            Err(reason) => {
                server.counters(&listener.name).rejected();
                server.log.rejected(&listener.name, peer_address, reason);
                if let NotAdmitted::TooFast(reason) = reason {
                    return Accepted::TooFast(stream, reason.wait);
                }
            }
        }
    }
}

/// Closes a connection after some time, or when the server shuts down.
async fn hold(
    stream: TcpStream,
    wait: Duration,
    mut phase: watch::Receiver<Phase>,
    _place: OwnedSemaphorePermit,
) -> CloseReason {
    let ends = phase.wait_for(|phase| *phase > Phase::Serving);
    // Either way it is closed.
    let _ = tokio::time::timeout(wait, ends).await;
    drop(stream);
    CloseReason::refused("its address opens too many connections")
}

impl Listener {
    /// Serves one connection to its end.
    fn serve<T: Transport + 'static>(
        &self,
        transport: T,
        context: Arc<ConnectionContext>,
        server: &Arc<Shared>,
        service: &Arc<dyn Service>,
        admission: Admission,
    ) -> impl Future<Output = CloseReason> + Send + use<T> {
        let limits = self.authentication.or(self.first_request);
        let serving = server.clone().serve_connection(transport, context, service.clone(), limits);
        async move {
            let _admission = admission;
            serving.await
        }
    }

    fn set_up(&self, stream: &TcpStream) -> io::Result<()> {
        stream.set_nodelay(true)?;
        let socket = SockRef::from(stream);
        socket.set_keepalive(true)?;
        match self.send_buffer_bytes {
            Some(bytes) => socket.set_send_buffer_size(bytes),
            None => Ok(()),
        }
    }
}

fn log_panic(ended: Result<CloseReason, JoinError>) {
    if let Err(error) = ended
        && error.is_panic()
    {
        tracing::error!(code = "program-error", %error, "a connection's task panicked");
    }
}
