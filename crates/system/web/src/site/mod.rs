//! A server for people: requests with bodies, answers that take time, and streams.
//!
//! One thread serves the connections. Each answer is made by a function that may block, on a thread that exists only for this
//! time.
//!
//! | file | content |
//! |---|---|
//! | `content` | the body of an answer: whole, or written while it is sent |
//! | `connection` | one request and its answer, with their limits |
//! | `proxies` | the address of a client behind proxies |

mod connection;
mod content;
mod proxies;

use std::collections::VecDeque;
use std::io;
use std::net::IpAddr;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use tokio::net::TcpListener;
use tokio::runtime::{Handle, Runtime};
use tokio::sync::Semaphore;
use tokio::task::AbortHandle;

use self::connection::Connection;
pub use self::content::{Content, Sending, Sink};
pub use self::proxies::{TrustedProxy, client_address};
pub use hyper::{Method, StatusCode, header};

/// A request with its whole body.
pub type Request = hyper::Request<Bytes>;

/// An answer.
pub type Response = hyper::Response<Content>;

/// Connections at one time. Another one takes the place of the oldest that has not sent its request.
const CONNECTIONS_MAX: usize = 128;

/// Answers that are made at one time; further requests wait.
const ANSWERS_MAX: usize = 16;

/// Streams at one time; further ones are refused.
const STREAMS_MAX: usize = 16;

/// The bytes of all large bodies of requests at one time; further ones wait.
const BODIES_BYTES_MAX: usize = 16 << 20;

/// How long a thread lives without work.
const THREAD_LIFE: Duration = Duration::from_secs(2);

/// The pause after the system could not accept a connection, for example without free file descriptors.
const REST: Duration = Duration::from_millis(100);

/// A server that listens, but does not answer yet.
#[derive(Debug)]
pub struct Site {
    sockets: Vec<TcpListener>,
    runtime: Runtime,
}

/// What a site serves.
pub trait Pages: Send + Sync {
    /// The answer to a request that needs no work, such as a refusal. The body is not read yet, and this must not block.
    fn answer_at_once(&self, request: &Request) -> Option<Response>;

    /// The answer to any other request, from this address. It may block; if it panics, the status is 500.
    fn answer(self: Arc<Self>, request: &Request, peer: IpAddr) -> Response;
}

/// What all connections use.
struct Shared {
    pages: Arc<dyn Pages>,
    bodies: Semaphore,
    answers: Arc<Semaphore>,
    streams: Arc<Semaphore>,
}

impl Site {
    /// A server for these sockets. It must not be dropped in a task of another runtime.
    ///
    /// # Errors
    /// If the system provides no timers.
    pub fn new(sockets: Vec<std::net::TcpListener>) -> io::Result<Self> {
        let runtime = tokio::runtime::Builder::new_current_thread()
            .enable_all()
            .thread_name("milena-page")
            .thread_keep_alive(THREAD_LIFE)
            .build()?;
        let sockets = {
            let _context = runtime.enter();
            let adopted = |socket: std::net::TcpListener| {
                socket.set_nonblocking(true)?;
                TcpListener::from_std(socket)
            };
            sockets.into_iter().map(adopted).collect::<io::Result<_>>()?
        };
        Ok(Self { sockets, runtime })
    }

    /// The runtime in which pages can wait for their futures.
    pub fn runtime(&self) -> &Handle {
        self.runtime.handle()
    }

    /// Answers requests until the process ends.
    ///
    /// # Errors
    /// If the system provides no thread.
    pub fn serve(self, pages: Arc<dyn Pages>) -> io::Result<()> {
        let shared = Arc::new(Shared {
            pages,
            bodies: Semaphore::new(BODIES_BYTES_MAX),
            answers: Arc::new(Semaphore::new(ANSWERS_MAX)),
            streams: Arc::new(Semaphore::new(STREAMS_MAX)),
        });
        let Self { sockets, runtime } = self;
        for socket in sockets {
            ::io::spawn_on(runtime.handle(), accept(socket, shared.clone()));
        }
        let drive = move || runtime.block_on(std::future::pending::<()>());
        std::thread::Builder::new().name("milena-site".to_owned()).spawn(drive).map(drop)
    }
}

async fn accept(socket: TcpListener, shared: Arc<Shared>) {
    let mut open: VecDeque<(Arc<Connection>, AbortHandle)> = VecDeque::new();
    loop {
        let (stream, peer) = match socket.accept().await {
            Ok(accepted) => accepted,
            Err(error) => {
                tracing::debug!(%error, "no HTTP connection accepted");
                tokio::time::sleep(REST).await;
                continue;
            }
        };
        open.retain(|(_, task)| !task.is_finished());
        if open.len() == CONNECTIONS_MAX {
            let silent = open.iter().position(|(connection, _)| !connection.has_asked());
            let Some((_, task)) = silent.and_then(|at| open.remove(at)) else { continue };
            task.abort();
        }
        let connection = Arc::new(Connection::new(shared.clone(), peer.ip()));
        open.push_back((connection.clone(), ::io::spawn(connection.serve(stream)).abort_handle()));
    }
}

#[cfg(test)]
mod site_test;
