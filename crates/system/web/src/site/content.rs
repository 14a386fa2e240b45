//! The body of an answer: whole, or written while it is sent.

use std::io;
use std::pin::Pin;
use std::task::{Context, Poll};
use std::time::Duration;

use bytes::Bytes;
use hyper::body::{Body, Frame, SizeHint};
use tokio::runtime::Handle;
use tokio::sync::mpsc;

/// How long a client may take to read the next part of an answer.
pub(super) const READ_TIME_MAX: Duration = Duration::from_secs(30);

/// Writes a stream. After an error the connection is reset, so that the client does not take a part for the whole.
type Writer = Box<dyn FnOnce(&Sink) -> io::Result<()> + Send>;

/// The body of an answer.
pub enum Content {
    /// All of it.
    Whole(Bytes),
    /// A function that may block writes it.
    Stream(Writer),
}

/// Where a stream is written.
pub struct Sink(mpsc::Sender<Option<Bytes>>);

impl Sink {
    /// Sends a part, and waits if the client is behind.
    ///
    /// # Errors
    /// If the client has gone, or has not read for 30 seconds.
    pub fn send(&self, part: impl Into<Bytes>) -> io::Result<()> {
        self.pass(Some(part.into()))
    }

    /// Whether the client has gone.
    pub fn is_closed(&self) -> bool {
        self.0.is_closed()
    }

    /// `None` is the end.
    fn pass(&self, part: Option<Bytes>) -> io::Result<()> {
        let sent = Handle::current().block_on(self.0.send_timeout(part, READ_TIME_MAX));
        sent.map_err(|_| io::ErrorKind::BrokenPipe.into())
    }
}

/// A body on its way to the client.
pub enum Sending {
    /// All of it; `None` after it was sent.
    Whole(Option<Bytes>),
    /// Parts, and then `None`. If the channel closes before that, the body fails.
    Stream(mpsc::Receiver<Option<Bytes>>),
}

impl Sending {
    /// The body, and the work that writes it.
    pub(super) fn stream(writer: Writer) -> (Self, impl FnOnce() + Send) {
        let (sender, receiver) = mpsc::channel(2);
        let write = move || {
            let sink = Sink(sender);
            if let Err(error) = writer(&sink).and_then(|()| sink.pass(None)) {
                tracing::debug!(%error, "an HTTP stream ended early");
            }
        };
        (Self::Stream(receiver), write)
    }
}

impl Body for Sending {
    type Data = Bytes;
    type Error = io::Error;

    fn poll_frame(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
    ) -> Poll<Option<io::Result<Frame<Bytes>>>> {
        match &mut *self {
            Self::Whole(body) => Poll::Ready(body.take().map(|body| Ok(Frame::data(body)))),
            Self::Stream(parts) => parts.poll_recv(context).map(|received| match received {
                Some(part) => part.map(|part| Ok(Frame::data(part))),
                None => Some(Err(io::ErrorKind::UnexpectedEof.into())),
            }),
        }
    }

    fn size_hint(&self) -> SizeHint {
        match self {
            Self::Whole(body) => SizeHint::with_exact(body.as_ref().map_or(0, Bytes::len) as u64),
            Self::Stream(_) => SizeHint::default(),
        }
    }
}
