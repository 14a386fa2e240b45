//! The answer of a handler: whole, or written while it is sent.

use std::sync::Arc;

use bytes::Bytes;
use hyper::header::{CONTENT_TYPE, HeaderValue};
use hyper::{HeaderMap, StatusCode};
use io::{Blocking, BoxFuture};
use tokio::sync::{mpsc, watch};

use crate::budget::Share;

/// The answer to a request.
pub struct Response {
    /// The status.
    pub status: StatusCode,
    /// The headers. The server adds those for the length, the date, the connection and CORS.
    pub headers: HeaderMap,
    pub(crate) content: Content,
}

pub(crate) enum Content {
    Whole(Vec<Bytes>),
    Stream(Writer),
}

pub(crate) type Writer = Box<dyn FnOnce(Sink) -> BoxFuture<'static, Result<(), Broken>> + Send>;

type BlockingWriter = Box<dyn FnOnce(&Sink) -> std::io::Result<()> + Send>;

/// A stream cannot be completed. The client gets all parts that were sent, unless a reset overtakes them, and then an error of its
/// connection.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("the stream is broken")]
pub struct Broken;

/// What follows in a stream: a part, `None` at the end of a complete stream, or the break.
pub(crate) type Next = Result<Option<Bytes>, Broken>;

/// Where a stream is written.
#[derive(Clone)]
pub struct Sink {
    pub(crate) parts: mpsc::Sender<Next>,
    pub(crate) is_stopping: watch::Receiver<bool>,
    /// A blocking writer outlives its connection, and counts as a stream until it returns.
    pub(crate) _turn: Option<Arc<Share>>,
}

impl Response {
    /// A response with its whole body.
    pub fn new(status: StatusCode, content_type: &'static str, body: impl Into<Bytes>) -> Self {
        Self::in_parts(status, content_type, vec![body.into()])
    }

    /// A response with its whole body in parts. Each part is freed as soon as it is sent.
    pub fn in_parts(status: StatusCode, content_type: &'static str, parts: Vec<Bytes>) -> Self {
        Self::of(status, content_type, Content::Whole(parts))
    }

    /// A response without a body.
    pub fn empty(status: StatusCode) -> Self {
        Self { status, headers: HeaderMap::new(), content: Content::Whole(Vec::new()) }
    }

    /// A response with the status 200, whose body a task writes. The stream is complete only if the writer returns `Ok`. The writer is
    /// dropped when the client goes or stops reading. It is never called for HEAD, or if the server has too many streams.
    pub fn stream<F>(content_type: &'static str, writer: impl FnOnce(Sink) -> F + Send + 'static) -> Self
    where
        F: Future<Output = Result<(), Broken>> + Send + 'static,
    {
        Self::of_writer(content_type, Box::new(|sink| Box::pin(writer(sink))))
    }

    /// A [stream](Self::stream) whose writer has a thread, and calls [`Sink::blocking_send`]. When the server stops, the stream breaks at
    /// once.
    pub fn blocking_stream(content_type: &'static str, writer: BlockingWriter) -> Self {
        Self::stream(content_type, |sink| async move {
            let of_thread = sink.clone();
            let written = Blocking::Threads.run(move || writer(&of_thread));
            let written = tokio::select! {
                biased;
                () = sink.stopping() => return Err(Broken),
                written = written => written,
            };
            written.map_err(|error| {
                tracing::debug!(%error, "an HTTP stream ended early");
                Broken
            })
        })
    }

    pub(crate) fn of_writer(content_type: &'static str, writer: Writer) -> Self {
        // Without the second header, nginx holds parts back until its buffer is full.
        Self::of(StatusCode::OK, content_type, Content::Stream(writer))
            .with_header("cache-control", "no-store")
            .with_header("x-accel-buffering", "no")
    }

    fn of(status: StatusCode, content_type: &'static str, content: Content) -> Self {
        let mut headers = HeaderMap::new();
        headers.insert(CONTENT_TYPE, HeaderValue::from_static(content_type));
        Self { status, headers, content }
    }

    /// Adds a header, whose name is in lower case. Control characters in the value become spaces.
    #[must_use]
    pub fn with_header(mut self, name: &'static str, value: &str) -> Self {
        let value = HeaderValue::try_from(value.replace(char::is_control, " "));
        self.headers.append(name, value.expect("only control characters are forbidden"));
        self
    }
}

impl Sink {
    /// Sends a part, and waits if the client is behind. If the future is dropped, nothing of the part is sent.
    ///
    /// # Errors
    /// If the client has gone.
    pub async fn send(&self, part: impl Into<Bytes>) -> Result<(), Broken> {
        self.parts.send(Ok(Some(part.into()))).await.map_err(|_| Broken)
    }

    /// Sends a part, and blocks if the client is behind.
    ///
    /// # Errors
    /// `BrokenPipe`, if the client has gone.
    ///
    /// # Panics
    /// In an asynchronous task.
    pub fn blocking_send(&self, part: impl Into<Bytes>) -> std::io::Result<()> {
        self.parts.blocking_send(Ok(Some(part.into()))).map_err(|_| std::io::ErrorKind::BrokenPipe.into())
    }

    /// Whether the client has gone.
    pub fn is_closed(&self) -> bool {
        self.parts.is_closed()
    }

    /// Waits until the server begins to stop. The writer then has [`Limits::stop_time`](crate::Limits::stop_time) left.
    #[io::boxed]
    pub async fn stopping(&self) {
        // An error means that the server has ended.
        let _ = self.is_stopping.clone().wait_for(|is_stopping| *is_stopping).await;
    }
}
