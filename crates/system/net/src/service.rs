//! The interface between the network and the node: a request in, an answer out.

use std::future::Future;
use std::pin::Pin;
use std::sync::Arc;
use std::time::Duration;

use bytes::{Bytes, BytesMut};
use io::{BoxFuture, FileRegion};
use protocol::ErrorCounts;
use protocol::frame::RequestHeader;
use smallvec::SmallVec;
use tokio::time::Instant;

use crate::tls::TlsHandshakeError;
use crate::{CloseReason, ConnectionContext};

/// What serves requests. One value serves all connections of a listener.
///
/// The server holds it as `dyn Service`, so the code of connections is compiled once, in this crate. Implement [`Service::call`] as an
/// `async fn` with [`io::boxed`].
pub trait Service: Send + Sync + 'static {
    /// Serves one request. Returns after the request's side effects are complete, because the connection starts its next
    /// request then. If the answer has to wait for an event or a timeout, return [`Answer::Later`].
    ///
    /// The future is not dropped if the peer disconnects, only after the deadline of a shutdown. A panic closes only this
    /// connection.
    fn call(&self, request: Request) -> BoxFuture<'_, Answer>;

    /// Whether the answers of an API report state, as those of Metadata do. Such a request starts after all requests before it
    /// are answered: its answer could not be sent earlier, and would be outdated by then.
    fn tells_state(&self, _api_key: i16) -> bool {
        false
    }

    /// A handshake of TLS has succeeded, or has failed for a reason other than a timeout or a lost connection.
    fn tls_ended(&self, _connection: &ConnectionContext, _outcome: Result<(), &TlsHandshakeError>) {}
}

/// One request of a connection.
#[derive(Debug)]
pub struct Request {
    /// The decoded request header.
    pub header: RequestHeader,
    /// What follows the header, not decoded. This is a slice of the read buffer: if a small part of it is needed
    /// after [`Service::call`], copy that part; otherwise the whole buffer stays in memory.
    pub body: Bytes,
    /// The connection it came from.
    pub connection: Arc<ConnectionContext>,
    /// When its last byte had been read.
    pub received_at: Instant,
}

/// A future that only waits. Dropping it cancels the wait.
pub type Waiting = Pin<Box<dyn Future<Output = Response> + Send>>;

/// How a request is answered.
pub enum Answer {
    /// With this response, after those before it.
    Now(Response),
    /// With what this future yields. It must have no side effects that later requests depend on, and it is
    /// dropped if the peer disconnects.
    Later(Waiting),
    /// Not at all: Produce with acks=0.
    Silent,
    /// By closing the connection, after the answers before it have been written.
    Close(CloseReason),
}

/// A response: everything after the 4-byte length, response header included.
#[derive(Debug, Default)]
pub struct Response {
    /// Its parts, sent one after the other; most responses have one.
    pub chunks: SmallVec<Chunk, 1>,
    /// Where the first chunk has the time that the client is told to wait; `None`: nowhere.
    pub throttle_time_at: Option<usize>,
    /// The error codes in it, for metrics.
    pub errors: ErrorCounts,
}

/// A part of a response.
#[derive(Clone, Debug)]
pub enum Chunk {
    /// Bytes in memory.
    Bytes(Bytes),
    /// Bytes of a file. TCP sends them without copying; TLS has to read and encrypt them.
    File(FileRegion),
}

impl Chunk {
    /// Bytes in this chunk.
    pub fn len(&self) -> usize {
        match self {
            Self::Bytes(bytes) => bytes.len(),
            Self::File(region) => region.length,
        }
    }

    /// Whether this chunk holds no byte.
    pub fn is_empty(&self) -> bool {
        self.len() == 0
    }
}

impl Response {
    /// Bytes in all chunks: the frame's length.
    pub fn len(&self) -> usize {
        self.chunks.iter().map(Chunk::len).sum()
    }

    /// Whether there is no byte to send.
    pub fn is_empty(&self) -> bool {
        self.len() == 0
    }

    /// How long the response tells the client to wait.
    pub fn throttle_time(&self) -> Duration {
        let (Some(at), Some(Chunk::Bytes(bytes))) = (self.throttle_time_at, self.chunks.first()) else {
            return Duration::ZERO;
        };
        let field = bytes.get(at..).and_then(|rest| rest.first_chunk().copied());
        Duration::from_millis(field.map_or(0, i32::from_be_bytes).try_into().unwrap_or(0))
    }

    /// Tells the client to wait, if the response has room for that.
    pub fn set_throttle_time(&mut self, wait: Duration) {
        let (Some(at), Some(Chunk::Bytes(bytes))) = (self.throttle_time_at, self.chunks.first_mut()) else {
            return;
        };
        let ms = i32::try_from(wait.as_millis()).unwrap_or(i32::MAX);
        let mut patched =
            std::mem::take(bytes).try_into_mut().unwrap_or_else(|shared| BytesMut::from(&shared[..]));
        if let Some(field) = patched.get_mut(at..at + size_of::<i32>()) {
            field.copy_from_slice(&ms.to_be_bytes());
        }
        *bytes = patched.freeze();
    }

    /// All its bytes in one piece; `None` where some are in a file.
    pub fn into_bytes(self) -> Option<Bytes> {
        let pieces = self.chunks.into_iter().map(|chunk| match chunk {
            Chunk::Bytes(bytes) => Some(bytes),
            Chunk::File(_) => None,
        });
        let mut pieces = pieces.collect::<Option<SmallVec<Bytes, 1>>>()?;
        if pieces.len() <= 1 {
            return Some(pieces.pop().unwrap_or_default());
        }
        Some(pieces.concat().into())
    }
}

impl From<Bytes> for Response {
    fn from(bytes: Bytes) -> Self {
        Self { chunks: SmallVec::from([Chunk::Bytes(bytes)]), ..Self::default() }
    }
}

impl std::fmt::Debug for Answer {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self {
            Self::Now(response) => f.debug_tuple("Now").field(response).finish(),
            Self::Later(_) => f.write_str("Later"),
            Self::Silent => f.write_str("Silent"),
            Self::Close(reason) => f.debug_tuple("Close").field(reason).finish(),
        }
    }
}
