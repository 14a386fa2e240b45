//! The stream of a connection: a TCP socket, with TLS or without, or any other stream.

use std::future::Future;
use std::io::{self, IoSlice};
use std::os::fd::AsFd;
use std::pin::Pin;
use std::task::{Context, Poll, ready};

use ::io::{FileRegion, sockets};
use smallvec::SmallVec;
use tokio::io::{AsyncRead, AsyncWrite, Interest, ReadBuf};
use tokio::net::TcpStream;

use crate::{CloseReason, ConnectionContext};

/// The most bytes that the system collects before it wakes a connection. More would no longer fit into a processor's cache.
const LOW_WATERMARK_MAX: usize = 256 * 1024;

/// For fewer bytes, setting and resetting the mark costs more than the wake-ups that it saves.
const LOW_WATERMARK_MIN: usize = 32 * 1024;

/// A stream of bytes, with operations that only some streams support.
pub(super) trait Transport: AsyncRead + AsyncWrite + Unpin + Send {
    /// Whether [`Transport::poll_send_file`] is supported.
    const SENDS_FILES: bool;

    /// Agrees with the peer on how to speak, and writes into the connection's context what it proves of itself. Ready at once
    /// without TLS.
    fn poll_handshake(
        &mut self,
        _connection: &ConnectionContext,
        _context: &mut Context<'_>,
    ) -> Poll<Result<(), CloseReason>> {
        Poll::Ready(Ok(()))
    }

    /// Whether the peer has sent no byte of its handshake.
    fn is_silent(&self) -> bool {
        false
    }

    /// Says that the reader can do nothing until this many more bytes have arrived, so that it is not woken for each packet.
    fn expect(&mut self, _bytes: usize) -> io::Result<()> {
        Ok(())
    }

    /// Whether bytes have arrived without waking the reader, because they are fewer than it [expects](Self::expect).
    fn holds_back(&mut self) -> bool {
        false
    }

    /// Sends the beginning of a region of a file, at most `length_max` bytes, without copying it. Returns 0 at the end of the
    /// file.
    fn poll_send_file(
        &mut self,
        region: &FileRegion,
        length_max: usize,
        context: &mut Context<'_>,
    ) -> Poll<io::Result<usize>>;

    /// As `poll_write_vectored`, if a file follows immediately: the system may delay the bytes to fill a packet.
    fn poll_write_before_file(
        &mut self,
        slices: &[IoSlice<'_>],
        context: &mut Context<'_>,
    ) -> Poll<io::Result<usize>>;

    /// Ready once the peer has closed its side, even if there are unread bytes. Never ready if the stream does not support it.
    fn poll_peer_closed(&mut self, context: &mut Context<'_>) -> Poll<()>;

    /// Stops waiting for the peer to close its side.
    fn forget_peer_closed(&mut self) {}
}

/// Any stream. Files are read and written.
pub(super) struct Plain<S>(pub(super) S);

impl<S: AsyncRead + AsyncWrite + Unpin + Send> Transport for Plain<S> {
    const SENDS_FILES: bool = false;

    fn poll_send_file(&mut self, _: &FileRegion, _: usize, _: &mut Context<'_>) -> Poll<io::Result<usize>> {
        Poll::Ready(Err(io::ErrorKind::Unsupported.into()))
    }

    fn poll_write_before_file(
        &mut self,
        slices: &[IoSlice<'_>],
        context: &mut Context<'_>,
    ) -> Poll<io::Result<usize>> {
        Pin::new(&mut self.0).poll_write_vectored(context, slices)
    }

    fn poll_peer_closed(&mut self, _: &mut Context<'_>) -> Poll<()> {
        Poll::Pending
    }
}

/// A TCP connection. Files are sent with `sendfile`.
pub(super) struct Socket {
    stream: TcpStream,
    /// Ready when the peer closes its side while we do not read. It has its own handle, which is created when it is first needed.
    watch: Option<Pin<Box<dyn Future<Output = ()> + Send>>>,
    is_peer_closed: bool,
    /// The unread bytes at which the system wakes the reader.
    low_watermark: usize,
}

impl Socket {
    pub(super) fn new(stream: TcpStream) -> Self {
        Self { stream, watch: None, is_peer_closed: false, low_watermark: 1 }
    }

    /// The first bytes that wait to be read, which stay there; none if the peer has closed its side.
    pub(super) fn poll_peek(&self, context: &mut Context<'_>) -> Poll<io::Result<SmallVec<u8, 8>>> {
        let mut bytes = [0; 8];
        let mut buffer = ReadBuf::new(&mut bytes);
        ready!(self.stream.poll_peek(context, &mut buffer))?;
        Poll::Ready(Ok(SmallVec::from(buffer.filled())))
    }

    /// Runs a system call that writes to the socket, once the socket is writable.
    fn poll_write_call(
        &self,
        context: &mut Context<'_>,
        mut call: impl FnMut() -> io::Result<usize>,
    ) -> Poll<io::Result<usize>> {
        loop {
            ready!(self.stream.poll_write_ready(context))?;
            match self.stream.try_io(Interest::WRITABLE, &mut call) {
                Err(error)
                    if matches!(error.kind(), io::ErrorKind::WouldBlock | io::ErrorKind::Interrupted) => {}
                result => return Poll::Ready(result),
            }
        }
    }
}

impl Transport for Socket {
    const SENDS_FILES: bool = true;

    fn expect(&mut self, bytes: usize) -> io::Result<()> {
        let mark = if bytes < LOW_WATERMARK_MIN { 1 } else { bytes.min(LOW_WATERMARK_MAX) };
        if mark != self.low_watermark {
            sockets::set_low_watermark(self.stream.as_fd(), mark)?;
            self.low_watermark = mark;
        }
        Ok(())
    }

    fn holds_back(&mut self) -> bool {
        self.low_watermark > 1 && sockets::has_unread(self.stream.as_fd())
    }

    fn poll_send_file(
        &mut self,
        region: &FileRegion,
        length_max: usize,
        context: &mut Context<'_>,
    ) -> Poll<io::Result<usize>> {
        let length = region.length.min(length_max);
        self.poll_write_call(context, || region.file.send_to(self.stream.as_fd(), region.position, length))
    }

    fn poll_write_before_file(
        &mut self,
        slices: &[IoSlice<'_>],
        context: &mut Context<'_>,
    ) -> Poll<io::Result<usize>> {
        self.poll_write_call(context, || sockets::write_before_file(self.stream.as_fd(), slices))
    }

    fn poll_peer_closed(&mut self, context: &mut Context<'_>) -> Poll<()> {
        if self.is_peer_closed {
            return Poll::Ready(());
        }
        if self.watch.is_none() {
            let second = self.stream.as_fd().try_clone_to_owned().map(std::net::TcpStream::from);
            // If there is no free handle, the next read or write detects the close.
            let Ok(second) = second.and_then(TcpStream::from_std) else { return Poll::Pending };
            self.watch = Some(Box::pin(async move { sockets::closed_by_peer(&second).await }));
        }
        if let Some(watch) = &mut self.watch {
            ready!(watch.as_mut().poll(context));
            self.is_peer_closed = true;
        }
        Poll::Ready(())
    }

    fn forget_peer_closed(&mut self) {
        self.watch = None;
    }
}

impl AsyncRead for Socket {
    fn poll_read(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        buffer: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        Pin::new(&mut self.stream).poll_read(context, buffer)
    }
}

impl AsyncWrite for Socket {
    fn poll_write(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        bytes: &[u8],
    ) -> Poll<io::Result<usize>> {
        Pin::new(&mut self.stream).poll_write(context, bytes)
    }

    fn poll_write_vectored(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        slices: &[IoSlice<'_>],
    ) -> Poll<io::Result<usize>> {
        Pin::new(&mut self.stream).poll_write_vectored(context, slices)
    }

    fn is_write_vectored(&self) -> bool {
        self.stream.is_write_vectored()
    }

    fn poll_flush(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.stream).poll_flush(context)
    }

    fn poll_shutdown(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.stream).poll_shutdown(context)
    }
}

impl<S: AsyncRead + Unpin> AsyncRead for Plain<S> {
    fn poll_read(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        buffer: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        Pin::new(&mut self.0).poll_read(context, buffer)
    }
}

impl<S: AsyncWrite + Unpin> AsyncWrite for Plain<S> {
    fn poll_write(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        bytes: &[u8],
    ) -> Poll<io::Result<usize>> {
        Pin::new(&mut self.0).poll_write(context, bytes)
    }

    fn poll_write_vectored(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        slices: &[IoSlice<'_>],
    ) -> Poll<io::Result<usize>> {
        Pin::new(&mut self.0).poll_write_vectored(context, slices)
    }

    fn is_write_vectored(&self) -> bool {
        self.0.is_write_vectored()
    }

    fn poll_flush(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.0).poll_flush(context)
    }

    fn poll_shutdown(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.0).poll_shutdown(context)
    }
}
