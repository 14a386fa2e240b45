//! The reasons why a connection ended.

use std::io;
use std::time::Duration;

use crate::tls::TlsHandshakeError;
use crate::{ForeignProtocol, FrameError};

/// Why a connection ended. It is logged once, by the server.
#[derive(Debug, thiserror::Error)]
pub enum CloseReason {
    /// The client closed the connection, or disappeared.
    #[error("the peer closed the connection")]
    PeerClosed,
    /// No byte was read or written for `connections.max.idle.ms`.
    #[error("idle for {idle_ms} ms")]
    Idle {
        /// Milliseconds without a byte either way.
        idle_ms: u64,
    },
    /// The bytes of a frame arrived too slowly.
    #[error("a frame of {announced} bytes came too slowly: {received} bytes so far")]
    SlowFrame {
        /// The length the frame announced; 0 while even that is incomplete.
        announced: usize,
        /// Bytes of it that arrived.
        received: usize,
    },
    /// A frame announced a length that is negative, or above the limit that holds for this connection now:
    /// `socket.request.max.bytes`, or that of [`crate::server::FirstRequestLimits`].
    #[error("{}{}", .0, remedy(.0))]
    Frame(FrameError),
    /// The client speaks another protocol.
    #[error("the client speaks {protocol}; this port speaks Kafka's protocol without TLS{}", hint(*protocol))]
    ForeignProtocol {
        /// What it speaks.
        protocol: ForeignProtocol,
    },
    /// The client and this listener did not agree on TLS.
    #[error("the TLS handshake failed: {0}")]
    TlsHandshake(#[from] TlsHandshakeError),
    /// A TLS handshake was begun and took too long.
    #[error("a TLS handshake was not finished within {} ms", after.as_millis())]
    SlowTlsHandshake {
        /// The time that was allowed.
        after: Duration,
    },
    /// The client did not prove who it is.
    #[error("authentication failed: {reason}")]
    NotAuthenticated {
        /// Why, in full: the client is told less.
        reason: String,
    },
    /// The session of an authenticated client is over, and it sent another request without authenticating again (KIP-368).
    #[error("the session ended, and the client did not authenticate again (connections.max.reauth.ms)")]
    SessionExpired,
    /// A request header could not be decoded, or names an API that does not exist.
    #[error("malformed request header: {detail}")]
    MalformedHeader {
        /// What the decoder found.
        detail: String,
    },
    /// The service refuses the client: an API or version not served here, a body that cannot be decoded,
    /// an unanswered Produce (acks=0) that failed.
    #[error("{detail}")]
    Refused {
        /// What the service found, for the log.
        detail: String,
    },
    /// A handler panicked; only its connection ends.
    #[error("the handler of api key {api_key} panicked: {detail}")]
    HandlerPanicked {
        /// The request's API.
        api_key: i16,
        /// The panic's message.
        detail: String,
    },
    /// A file is shorter than the region in a response, so the frame cannot be completed.
    #[error("a file ended {missing} bytes before the end of the region being sent")]
    FileCut {
        /// The number of missing bytes.
        missing: usize,
    },
    /// Closed so that another connection can be accepted (`max.connections`).
    #[error("closed as the least recently used connection, max.connections is reached")]
    Evicted,
    /// See [`crate::server::Connections::end`].
    #[error("an administrator has ended the connections of this user")]
    Expelled,
    /// See [`crate::server::Connections::revoke`].
    #[error("the password or delegation token of this connection was changed, deleted or has expired")]
    Revoked,
    /// The server shuts down.
    #[error("the server shuts down")]
    Shutdown,
    /// The system reported an error on the socket or a file.
    #[error("input/output error: {0}")]
    Io(#[from] io::Error),
}

/// What an operator can do.
fn remedy(error: &FrameError) -> &'static str {
    match error {
        FrameError::TooLarge { .. } => "; socket.request.max.bytes raises it where there is memory",
        FrameError::Negative { .. } | FrameError::Foreign { .. } => "",
    }
}

/// What to change at the client.
fn hint(protocol: ForeignProtocol) -> &'static str {
    match protocol {
        ForeignProtocol::Http | ForeignProtocol::KafkaWithoutTls | ForeignProtocol::Unknown => "",
        ForeignProtocol::Tls => ": set security.protocol=PLAINTEXT at the client",
    }
}

impl From<FrameError> for CloseReason {
    fn from(error: FrameError) -> Self {
        match error {
            FrameError::Foreign { protocol } => Self::ForeignProtocol { protocol },
            error => Self::Frame(error),
        }
    }
}

impl CloseReason {
    /// A refusal by the service.
    pub fn refused(detail: impl Into<String>) -> Self {
        Self::Refused { detail: detail.into() }
    }
}
