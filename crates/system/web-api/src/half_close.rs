//! Lets a client that has closed its sending side, as `nc -N` does, get its answer.
//!
//! To the server, such a client looks like one that has gone, and hyper drops the request at the end of the input. Hyper's own option
//! holds for a whole connection, and never notices a client that has gone. So the end is hidden from hyper, for the requests that
//! [`Service::answers_half_closed`](crate::Service::answers_half_closed) names, and for a limited time.

use std::io::{self, ErrorKind, IoSlice};
use std::mem::take;
use std::pin::Pin;
use std::task::{Context, Poll, ready};
use std::time::Duration;

use net::client::Stream;
use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};
use tokio::time::{Sleep, sleep};

use crate::activity::SharedActivity;

/// A connection, above TLS, whose input ends only after the answer.
pub(crate) struct HalfClose<'a> {
    stream: Box<dyn Stream + 'a>,
    activity: SharedActivity,
    quiet_time: Duration,
    /// Runs while the end is hidden and there is nothing to write.
    quiet: Option<Pin<Box<Sleep>>>,
    /// Whether a read of hyper waits for the hidden end.
    is_hiding: bool,
    /// Whether a write is not flushed yet. The socket limits that time.
    is_writing: bool,
}

impl<'a> HalfClose<'a> {
    pub(crate) fn new(stream: Box<dyn Stream + 'a>, activity: SharedActivity, quiet_time: Duration) -> Self {
        Self { stream, activity, quiet_time, quiet: None, is_hiding: false, is_writing: false }
    }

    /// Ready when the application has had nothing to send for too long.
    fn poll_quiet(&mut self, context: &mut Context<'_>) -> Poll<()> {
        if self.is_writing {
            return Poll::Pending;
        }
        self.quiet.get_or_insert_with(|| Box::pin(sleep(self.quiet_time))).as_mut().poll(context)
    }
}

impl AsyncRead for HalfClose<'_> {
    fn poll_read(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        target: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        let room = target.remaining();
        let read = ready!(Pin::new(&mut self.stream).poll_read(context, target));
        let has_ended = match &read {
            Ok(()) => target.remaining() == room,
            // TLS reports an end without `close_notify` in this way.
            Err(error) => error.kind() == ErrorKind::UnexpectedEof,
        };
        if has_ended && self.activity.lock().answers_half_closed {
            self.is_hiding = true;
            ready!(self.poll_quiet(context));
        }
        Poll::Ready(read)
    }
}

impl AsyncWrite for HalfClose<'_> {
    fn poll_write(self: Pin<&mut Self>, context: &mut Context<'_>, bytes: &[u8]) -> Poll<io::Result<usize>> {
        self.poll_write_vectored(context, &[IoSlice::new(bytes)])
    }

    fn poll_write_vectored(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        slices: &[IoSlice<'_>],
    ) -> Poll<io::Result<usize>> {
        self.is_writing = true;
        self.quiet = None;
        Pin::new(&mut self.stream).poll_write_vectored(context, slices)
    }

    fn is_write_vectored(&self) -> bool {
        self.stream.is_write_vectored()
    }

    /// Hyper calls this when it has written all that it has.
    fn poll_flush(self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        let this = self.get_mut();
        ready!(Pin::new(&mut this.stream).poll_flush(context))?;
        let mut activity = this.activity.lock();
        let is_answered = activity.idle_since.is_some();
        activity.answers_half_closed &= !is_answered;
        if (take(&mut this.is_writing) || is_answered) && take(&mut this.is_hiding) {
            // The next read gets the end, or starts the quiet time.
            context.waker().wake_by_ref();
        }
        Poll::Ready(Ok(()))
    }

    fn poll_shutdown(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.stream).poll_shutdown(context)
    }
}
