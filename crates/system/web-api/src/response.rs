//! The answer of a handler: whole, or written while it is sent.

use bytes::Bytes;
use hyper::header::{CONTENT_TYPE, HeaderValue};
use hyper::{HeaderMap, StatusCode};
use io::BoxFuture;
use tokio::sync::{mpsc, watch};

/// The answer to a request.
pub struct Response {
    /// The status.
    pub status: StatusCode,
    /// The headers. The server adds those for the length, the date, the connection and CORS.
    pub headers: HeaderMap,
    pub(crate) content: Content,
}

pub(crate) enum Content {
    Whole(Bytes),
    Stream(Writer),
}

pub(crate) type Writer = Box<dyn FnOnce(Sink) -> BoxFuture<'static, Result<(), Broken>> + Send>;

/// A stream cannot be completed. The client gets all parts that were sent, and then an error of its connection.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("the stream is broken")]
pub struct Broken;

/// Where a stream is written.
#[derive(Clone)]
pub struct Sink {
    /// `None` is the end of a complete stream.
    pub(crate) parts: mpsc::Sender<Option<Bytes>>,
    pub(crate) is_stopping: watch::Receiver<bool>,
}

impl Response {
    /// A response with its whole body.
    pub fn new(status: StatusCode, content_type: &'static str, body: impl Into<Bytes>) -> Self {
        Self::of(status, content_type, Content::Whole(body.into()))
    }

    /// A response without a body.
    pub fn empty(status: StatusCode) -> Self {
        Self { status, headers: HeaderMap::new(), content: Content::Whole(Bytes::new()) }
    }

    /// A response with the status 200, whose body a task writes. The stream is complete only if the writer returns `Ok`. The writer is
    /// dropped when the client goes or stops reading. It is never called for HEAD, or if the server has too many streams.
    pub fn stream<F>(content_type: &'static str, writer: impl FnOnce(Sink) -> F + Send + 'static) -> Self
    where
        F: Future<Output = Result<(), Broken>> + Send + 'static,
    {
        Self::of_writer(content_type, Box::new(|sink| Box::pin(writer(sink))))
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
        self.parts.send(Some(part.into())).await.map_err(|_| Broken)
    }

    /// Waits until the server begins to stop. The writer then has [`Limits::stop_time`](crate::Limits::stop_time) left.
    #[io::boxed]
    pub async fn stopping(&self) {
        // An error means that the server has ended.
        let _ = self.is_stopping.clone().wait_for(|is_stopping| *is_stopping).await;
    }
}
