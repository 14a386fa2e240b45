//! Sockets and connections. Each connection serves one request, and has a limited time for it.

use std::collections::VecDeque;
use std::convert::Infallible;
use std::io;
use std::sync::Arc;
use std::thread::JoinHandle;
use std::time::Duration;

use ::io::TaskSet;
use hyper::body::Incoming;
use hyper::server::conn::http1;
use hyper::service::service_fn;
use hyper::{Method, Request, Response};
use hyper_util::rt::{TokioIo, TokioTimer};
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::oneshot;
use tokio::task::AbortHandle;

use super::answer::Parts;
use super::{Answer, Routes, Status};

/// Connections at one time. Another one takes the place of the oldest, so that silent clients keep nobody out.
const CONNECTIONS_MAX: usize = 64;

/// The memory for the headers of a request.
const HEADER_BYTES_MAX: usize = 16 * 1024;

/// How long a client may take to send its request.
const REQUEST_TIME_MAX: Duration = Duration::from_secs(5);

/// How long a connection may take altogether.
const CONNECTION_TIME_MAX: Duration = Duration::from_secs(30);

/// How long a thread for blocking work lives without work: scrapes are rare, and a thread keeps memory.
const BLOCKING_THREAD_LIFE: Duration = Duration::from_secs(1);

/// The pause after the system could not accept a connection, for example without free file descriptors.
const REST: Duration = Duration::from_millis(100);

/// A server on a thread of its own. It ends when this is dropped.
#[derive(Debug)]
pub struct Server {
    stop: Option<oneshot::Sender<Infallible>>,
    thread: Option<JoinHandle<()>>,
}

impl Server {
    /// Serves the pages on these sockets.
    ///
    /// # Errors
    /// If the system provides no thread or no timers.
    pub fn start(sockets: Vec<std::net::TcpListener>, routes: Routes) -> io::Result<Self> {
        let runtime = tokio::runtime::Builder::new_current_thread()
            .enable_all()
            .thread_keep_alive(BLOCKING_THREAD_LIFE)
            .build()?;
        let sockets = {
            let _context = runtime.enter();
            for socket in &sockets {
                socket.set_nonblocking(true)?;
            }
            sockets.into_iter().map(TcpListener::from_std).collect::<io::Result<Vec<_>>>()?
        };
        let (stop, stopped) = oneshot::channel();
        let serve = move || runtime.block_on(serve(sockets, Arc::new(routes), stopped));
        let thread = std::thread::Builder::new().name("milena-http".to_owned()).spawn(serve)?;
        Ok(Self { stop: Some(stop), thread: Some(thread) })
    }
}

impl Drop for Server {
    fn drop(&mut self) {
        drop(self.stop.take());
        if let Some(thread) = self.thread.take() {
            // A panic was printed where it happened.
            let _ = thread.join();
        }
    }
}

async fn serve(sockets: Vec<TcpListener>, routes: Arc<Routes>, stopped: oneshot::Receiver<Infallible>) {
    let mut accepting = TaskSet::new();
    for socket in sockets {
        accepting.spawn(accept(socket, routes.clone()));
    }
    // The sender is dropped: open connections end with the runtime.
    let _ = stopped.await;
}

async fn accept(socket: TcpListener, routes: Arc<Routes>) {
    let mut connections = TaskSet::new();
    let mut oldest: VecDeque<AbortHandle> = VecDeque::new();
    loop {
        let stream = match socket.accept().await {
            Ok((stream, _)) => stream,
            Err(error) => {
                tracing::debug!(%error, "no HTTP connection accepted");
                tokio::time::sleep(REST).await;
                continue;
            }
        };
        while connections.try_join_next().is_some() {}
        oldest.retain(|connection| !connection.is_finished());
        if oldest.len() == CONNECTIONS_MAX
            && let Some(first) = oldest.pop_front()
        {
            first.abort();
        }
        let served = tokio::time::timeout(CONNECTION_TIME_MAX, serve_connection(stream, routes.clone()));
        oldest.push_back(connections.spawn(async move { drop(served.await) }));
    }
}

async fn serve_connection(stream: TcpStream, routes: Arc<Routes>) {
    let service = service_fn(move |request| answer(request, routes.clone()));
    let served = http1::Builder::new()
        .timer(TokioTimer::new())
        .header_read_timeout(REQUEST_TIME_MAX)
        .max_buf_size(HEADER_BYTES_MAX)
        .keep_alive(false)
        .serve_connection(TokioIo::new(stream), service)
        .await;
    if let Err(error) = served {
        tracing::debug!(%error, "an HTTP connection ended early");
    }
}

async fn answer(request: Request<Incoming>, routes: Arc<Routes>) -> Result<Response<Parts>, Infallible> {
    let answer = match *request.method() {
        Method::GET | Method::HEAD => routes.answer(request.uri().path()).await,
        _ => Answer::text(Status::MethodNotAllowed, "Pages can only be read: use GET.\n"),
    };
    Ok(answer.into())
}

#[cfg(test)]
mod tests {
    use std::io::{Read, Write};
    use std::net::{SocketAddr, TcpStream};

    use super::*;

    fn server() -> (Server, SocketAddr) {
        let socket = std::net::TcpListener::bind(("127.0.0.1", 0)).expect("a port is free");
        let address = socket.local_addr().expect("it is bound");
        let routes = Routes::default().with("/x", "a letter", async || Answer::text(Status::Ok, "y"));
        (Server::start(vec![socket], routes).expect("a thread"), address)
    }

    fn ask(address: SocketAddr, request: &str) -> String {
        let mut stream = TcpStream::connect(address).expect("it listens");
        // The server may have refused what it has read so far.
        let _ = stream.write_all(request.as_bytes());
        let mut answer = String::new();
        let _ = stream.read_to_string(&mut answer);
        answer
    }

    #[test]
    fn a_page_is_served_and_others_are_listed() {
        let (_server, address) = server();
        let page = ask(address, "GET /x?a=b HTTP/1.1\r\nHost: h\r\n\r\n");
        assert!(page.starts_with("HTTP/1.1 200 OK\r\n") && page.ends_with("\r\n\r\ny"), "{page}");
        let head = ask(address, "HEAD /x HTTP/1.1\r\nHost: h\r\n\r\n");
        assert!(head.contains("content-length: 1\r\n") && head.ends_with("\r\n\r\n"), "{head}");
        let missing = ask(address, "GET /y HTTP/1.1\r\nHost: h\r\n\r\n");
        assert!(
            missing.starts_with("HTTP/1.1 404") && missing.contains("/x           a letter"),
            "{missing}"
        );
        let written = ask(address, "POST /x HTTP/1.1\r\nHost: h\r\nContent-Length: 0\r\n\r\n");
        assert!(written.starts_with("HTTP/1.1 405"), "{written}");
    }

    #[test]
    fn endless_headers_are_refused() {
        let (_server, address) = server();
        let request = format!("GET /x HTTP/1.1\r\nHost: {}", "h".repeat(HEADER_BYTES_MAX * 4));
        let refused = ask(address, &request);
        assert!(refused.is_empty() || refused.starts_with("HTTP/1.1 431"), "{refused}");
    }

    #[test]
    fn silent_connections_keep_nobody_out() {
        let (_server, address) = server();
        let silent: Vec<_> = (0..CONNECTIONS_MAX + 10).map(|_| TcpStream::connect(address)).collect();
        assert!(ask(address, "GET /x HTTP/1.0\r\n\r\n").ends_with('y'));
        drop(silent);
    }

    #[test]
    fn a_dropped_server_listens_no_more() {
        let (server, address) = server();
        drop(server);
        assert!(TcpStream::connect(address).is_err());
    }
}
