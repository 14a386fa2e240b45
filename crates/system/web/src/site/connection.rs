//! One request and its answer, with their limits.

use std::convert::Infallible;
use std::net::IpAddr;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use bytes::Bytes;
use http_body_util::{BodyExt, LengthLimitError, Limited};
use hyper::body::{Body, Incoming};
use hyper::server::conn::http1;
use hyper::service::service_fn;
use hyper::{Request, Response, StatusCode};
use hyper_util::rt::{TokioIo, TokioTimer};
use io::Blocking;
use tokio::net::TcpStream;
use tokio::sync::Notify;
use tokio::time::{sleep, timeout};

use super::Shared;
use super::content::{Content, READ_TIME_MAX, Sending};

/// The memory for the headers of a request. Its address may have an offset for each of thousands of partitions.
const HEADER_BYTES_MAX: usize = 64 * 1024;

/// A form with a record of 1 MB fits, although each byte may take five.
const BODY_BYTES_MAX: u32 = 8 << 20;

/// A body up to this size never waits for the room that large ones take.
const SMALL_BODY_BYTES: u32 = 16 * 1024;

/// How long a client may take for its headers, and again for its body.
const REQUEST_TIME_MAX: Duration = Duration::from_secs(10);

pub(super) struct Connection {
    shared: Arc<Shared>,
    peer: IpAddr,
    has_asked: AtomicBool,
    /// Whether the answer is a stream, whose length the client does not know.
    is_streamed: AtomicBool,
    /// Told when nothing is left to do but for the client to read.
    answered: Notify,
}

impl Connection {
    pub(super) fn new(shared: Arc<Shared>, peer: IpAddr) -> Self {
        Self {
            shared,
            peer,
            has_asked: AtomicBool::new(false),
            is_streamed: AtomicBool::new(false),
            answered: Notify::new(),
        }
    }

    /// Whether its whole request is there.
    pub(super) fn has_asked(&self) -> bool {
        self.has_asked.load(Ordering::Relaxed)
    }

    pub(super) async fn serve(self: Arc<Self>, mut stream: TcpStream) {
        // Without this, a short part of a stream would wait for the next one.
        let _ = stream.set_nodelay(true);
        // In HTTP/1.0, which proxies often speak, a stream ends with its connection, so only a reset shows that a part is missing. With
        // this option, every end of the connection is a reset, even the end of the process.
        let _ = stream.set_zero_linger();
        let service = service_fn(|request| {
            let this = self.clone();
            async move { Ok::<_, Infallible>(this.respond(request).await) }
        });
        let served = http1::Builder::new()
            .timer(TokioTimer::new())
            .header_read_timeout(REQUEST_TIME_MAX)
            .max_buf_size(HEADER_BYTES_MAX)
            .keep_alive(false)
            .serve_connection(TokioIo::new(&mut stream), service);
        let unread = async {
            self.answered.notified().await;
            sleep(READ_TIME_MAX).await;
        };
        let is_whole = tokio::select! {
            served = served => served.inspect_err(|error| tracing::debug!(%error, "an HTTP connection ended early")).is_ok(),
            () = unread => false,
        };
        if is_whole || !self.is_streamed.load(Ordering::Relaxed) {
            #[expect(deprecated, reason = "only a time above zero makes the closing of a socket block")]
            let _ = stream.set_linger(None);
        }
    }

    async fn respond(self: Arc<Self>, request: Request<Incoming>) -> Response<Sending> {
        let (head, content) = self.answer(request).await.unwrap_or_else(refusal).into_parts();
        let writer = match content {
            Content::Stream(writer) => writer,
            Content::Whole(body) => {
                self.answered.notify_one();
                return Response::from_parts(head, Sending::Whole(Some(body)));
            }
        };
        let Ok(turn) = self.shared.streams.clone().try_acquire_owned() else {
            return refusal(StatusCode::SERVICE_UNAVAILABLE).map(|_| Sending::Whole(None));
        };
        self.is_streamed.store(true, Ordering::Relaxed);
        let (body, write) = Sending::stream(writer);
        Blocking::Threads.spawn(move || {
            write();
            drop(turn);
            self.answered.notify_one();
        });
        Response::from_parts(head, body)
    }

    async fn answer(&self, request: Request<Incoming>) -> Result<Response<Content>, StatusCode> {
        let (head, body) = request.into_parts();
        let mut request = Request::from_parts(head, Bytes::new());
        if let Some(response) = self.shared.pages.answer_at_once(&request) {
            return Ok(response);
        }
        let announced = body.size_hint().upper().and_then(|bytes| u32::try_from(bytes).ok());
        let bytes = announced.unwrap_or(u32::MAX).min(BODY_BYTES_MAX);
        let read = async {
            let room =
                self.shared.bodies.acquire_many(if bytes > SMALL_BODY_BYTES { bytes } else { 0 }).await;
            Limited::new(body, bytes as usize).collect().await.map(|body| (body.to_bytes(), room))
        };
        let _room;
        (*request.body_mut(), _room) = match timeout(REQUEST_TIME_MAX, read).await {
            Ok(Ok(read)) => read,
            Ok(Err(error)) if error.is::<LengthLimitError>() => return Err(StatusCode::PAYLOAD_TOO_LARGE),
            Ok(Err(_)) => return Err(StatusCode::BAD_REQUEST),
            Err(_) => return Err(StatusCode::REQUEST_TIMEOUT),
        };
        self.has_asked.store(true, Ordering::Relaxed);
        let (shared, peer) = (self.shared.clone(), self.peer);
        let turn = shared.answers.clone().acquire_owned().await;
        let answered = Blocking::Threads.spawn(move || {
            // The turn lasts until the work is done, also if the client has gone.
            let _turn = turn;
            shared.pages.clone().answer(&request, peer)
        });
        // A panic was printed where it happened.
        answered.await.map_err(|_| StatusCode::INTERNAL_SERVER_ERROR)
    }
}

fn refusal(status: StatusCode) -> Response<Content> {
    let mut response = Response::new(Content::Whole(Bytes::from(format!("{status}\n"))));
    *response.status_mut() = status;
    response
}
