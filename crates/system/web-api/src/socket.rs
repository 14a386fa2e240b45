//! A TCP connection that fails if its client reads too slowly, or its stream is broken.

use std::io::{self, IoSlice};
use std::pin::Pin;
use std::task::{Context, Poll};
use std::time::Duration;

use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};
use tokio::net::TcpStream;
use tokio::time::{Instant, Sleep, sleep_until};

use crate::activity::SharedActivity;
use crate::limits::Limits;

pub(crate) struct Socket {
    stream: TcpStream,
    activity: SharedActivity,
    transfer_time: Duration,
    response_time: Duration,
    /// Runs while the system accepts no more bytes.
    stall: Option<Pin<Box<Sleep>>>,
    /// Whether every end of the connection is a reset, even the end of the process.
    resets: bool,
}

impl Socket {
    pub(crate) fn new(stream: TcpStream, activity: SharedActivity, limits: &Limits) -> Self {
        // Without this, a short part of a stream would wait for the next one.
        let _ = stream.set_nodelay(true);
        Self {
            stream,
            activity,
            transfer_time: limits.transfer_time,
            response_time: limits.response_time,
            stall: None,
            resets: false,
        }
    }

    /// The connection, for an orderly end; `None` after it was reset instead.
    pub(crate) fn unless_reset(self) -> Option<TcpStream> {
        (!self.resets).then_some(self.stream)
    }

    /// Ready when a write has waited too long for the client.
    fn poll_stall(&mut self, context: &mut Context<'_>) -> Poll<()> {
        let stall = self.stall.get_or_insert_with(|| {
            let for_more = Instant::now() + self.transfer_time;
            let for_all = self.activity.lock().answered_since.map(|since| since + self.response_time);
            Box::pin(sleep_until(for_all.unwrap_or(for_more).min(for_more)))
        });
        stall.as_mut().poll(context)
    }

    fn reset_at_end(&mut self) -> io::Result<()> {
        self.resets = true;
        self.stream.set_zero_linger()
    }
}

impl AsyncRead for Socket {
    fn poll_read(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        target: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        Pin::new(&mut self.stream).poll_read(context, target)
    }
}

impl AsyncWrite for Socket {
    fn poll_write(self: Pin<&mut Self>, context: &mut Context<'_>, bytes: &[u8]) -> Poll<io::Result<usize>> {
        self.poll_write_vectored(context, &[IoSlice::new(bytes)])
    }

    fn poll_write_vectored(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        slices: &[IoSlice<'_>],
    ) -> Poll<io::Result<usize>> {
        let this = &mut *self;
        if !this.resets && this.activity.lock().resets_unless_complete {
            this.reset_at_end()?;
        }
        let written = Pin::new(&mut this.stream).poll_write_vectored(context, slices);
        if written.is_ready() {
            this.stall = None;
        } else if this.poll_stall(context).is_ready() {
            // The reset also frees the buffers of the system.
            this.reset_at_end()?;
            return Poll::Ready(Err(io::ErrorKind::TimedOut.into()));
        }
        written
    }

    fn is_write_vectored(&self) -> bool {
        true
    }

    /// The layers above call this when they have written all that they have. TCP itself needs no flush.
    fn poll_flush(self: Pin<&mut Self>, _: &mut Context<'_>) -> Poll<io::Result<()>> {
        let is_broken = self.activity.lock().is_broken;
        Poll::Ready(if is_broken { Err(io::Error::other("the stream is broken")) } else { Ok(()) })
    }

    /// Hyper calls this only after a complete response.
    fn poll_shutdown(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        if std::mem::take(&mut self.resets) {
            #[expect(deprecated, reason = "only a time above zero makes the closing of a socket block")]
            self.stream.set_linger(None)?;
        }
        Pin::new(&mut self.stream).poll_shutdown(context)
    }
}
