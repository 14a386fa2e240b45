//! A TCP connection with TLS. Until its first byte arrives it costs no more than one without.

use std::io::{self, IoSlice};
use std::pin::Pin;
use std::task::{Context, Poll, ready};

use ::io::FileRegion;
use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};
use tokio_rustls::server::TlsStream;
use tokio_rustls::{Accept, TlsAcceptor};

use super::transport::{Socket, Transport};
use crate::tls::{BulkReader, ServerTls, TlsHandshakeError, TlsSession};
use crate::{CloseReason, ConnectionContext, ForeignProtocol};

/// The type of the first record that a client of TLS sends.
const HANDSHAKE_RECORD: u8 = 22;

/// The most content in one record of TLS.
const RECORD_BYTES_MAX: usize = 16 * 1024;

pub(super) struct TlsTransport {
    state: State,
    tls: ServerTls,
}

enum State {
    /// Nothing has been read yet.
    Silent(Socket),
    Handshake(Pin<Box<Accept<BulkReader<Socket>>>>),
    Open(Box<TlsStream<BulkReader<Socket>>>),
    /// The handshake failed.
    Failed,
}

impl TlsTransport {
    pub(super) fn new(socket: Socket, tls: ServerTls) -> Self {
        Self { state: State::Silent(socket), tls }
    }

    fn stream(&mut self) -> io::Result<Pin<&mut TlsStream<BulkReader<Socket>>>> {
        match &mut self.state {
            State::Open(stream) => Ok(Pin::new(stream)),
            _ => Err(io::ErrorKind::NotConnected.into()),
        }
    }

    /// `None` during the handshake, and after a failed one.
    fn socket(&mut self) -> Option<&mut Socket> {
        match &mut self.state {
            State::Silent(socket) => Some(socket),
            State::Open(stream) => Some(stream.get_mut().0.inner_mut()),
            State::Handshake(_) | State::Failed => None,
        }
    }

    /// Remembers what the client has proved, in the context of its connection.
    fn introduce(&self, session: TlsSession, context: &ConnectionContext) -> Result<(), CloseReason> {
        if let (Some(mapper), Some(subject)) = (self.tls.principal_mapper(), session.subject()) {
            let identity = mapper(subject).map_err(|detail| TlsHandshakeError::Principal { detail })?;
            context.set_identity(identity);
        }
        context.set_tls_session(session);
        Ok(())
    }
}

impl Transport for TlsTransport {
    const SENDS_FILES: bool = false;

    fn poll_handshake(
        &mut self,
        connection: &ConnectionContext,
        context: &mut Context<'_>,
    ) -> Poll<Result<(), CloseReason>> {
        loop {
            match &mut self.state {
                State::Silent(socket) => {
                    let first = ready!(socket.poll_peek(context))
                        .map_err(super::response_writer::closed_or_failed)?;
                    match first[..] {
                        [] => return Poll::Ready(Err(CloseReason::PeerClosed)),
                        [HANDSHAKE_RECORD, ..] => {}
                        _ => {
                            let protocol = ForeignProtocol::of_plain_text(&first);
                            return Poll::Ready(Err(TlsHandshakeError::PlainText { protocol }.into()));
                        }
                    }
                    let State::Silent(socket) = std::mem::replace(&mut self.state, State::Failed) else {
                        unreachable!("it was silent a moment ago")
                    };
                    let accept = TlsAcceptor::from(self.tls.config()).accept(BulkReader::new(socket));
                    self.state = State::Handshake(Box::pin(accept));
                }
                State::Handshake(accept) => {
                    let accepted = ready!(accept.as_mut().poll(context));
                    self.state = State::Failed;
                    let stream = accepted.map_err(|error| match TlsHandshakeError::of(&error) {
                        Some(error) => error.into(),
                        None => super::response_writer::closed_or_failed(error),
                    })?;
                    self.introduce(TlsSession::of(stream.get_ref().1), connection)?;
                    self.state = State::Open(Box::new(stream));
                    return Poll::Ready(Ok(()));
                }
                State::Open(_) => return Poll::Ready(Ok(())),
                State::Failed => return Poll::Ready(Err(CloseReason::PeerClosed)),
            }
        }
    }

    fn is_silent(&self) -> bool {
        matches!(self.state, State::Silent(_))
    }

    fn expect(&mut self, bytes: usize) -> io::Result<()> {
        // rustls may have read nearly all of a record, whose content it cannot return yet.
        self.socket().map_or(Ok(()), |socket| socket.expect(bytes.saturating_sub(RECORD_BYTES_MAX)))
    }

    fn holds_back(&mut self) -> bool {
        self.socket().is_some_and(Socket::holds_back)
    }

    fn poll_send_file(&mut self, _: &FileRegion, _: usize, _: &mut Context<'_>) -> Poll<io::Result<usize>> {
        Poll::Ready(Err(io::ErrorKind::Unsupported.into()))
    }

    fn poll_write_before_file(
        &mut self,
        slices: &[IoSlice<'_>],
        context: &mut Context<'_>,
    ) -> Poll<io::Result<usize>> {
        self.stream()?.poll_write_vectored(context, slices)
    }

    fn poll_peer_closed(&mut self, context: &mut Context<'_>) -> Poll<()> {
        self.socket().map_or(Poll::Pending, |socket| socket.poll_peer_closed(context))
    }

    fn forget_peer_closed(&mut self) {
        if let Some(socket) = self.socket() {
            socket.forget_peer_closed();
        }
    }
}

impl AsyncRead for TlsTransport {
    fn poll_read(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        buffer: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        self.stream()?.poll_read(context, buffer)
    }
}

impl AsyncWrite for TlsTransport {
    fn poll_write(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        bytes: &[u8],
    ) -> Poll<io::Result<usize>> {
        self.stream()?.poll_write(context, bytes)
    }

    fn poll_write_vectored(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        slices: &[IoSlice<'_>],
    ) -> Poll<io::Result<usize>> {
        self.stream()?.poll_write_vectored(context, slices)
    }

    fn is_write_vectored(&self) -> bool {
        true
    }

    fn poll_flush(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        self.stream()?.poll_flush(context)
    }

    /// Tells the peer that nothing follows (`close_notify`), then closes this side.
    fn poll_shutdown(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        self.stream()?.poll_shutdown(context)
    }
}
