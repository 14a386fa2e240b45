//! The body of a response on its way to the client.

use std::convert::Infallible;
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll, ready};

use bytes::Bytes;
use hyper::body::{Body, Frame, SizeHint};
use io::Task;
use tokio::sync::{mpsc, watch};
use tokio::time::Instant;

use crate::activity::SharedActivity;
use crate::budget::{Budget, FREE_BYTES, Share};
use crate::response::{Broken, Content, Next, Sink, Writer};

pub(crate) struct Outgoing {
    sending: Sending,
    /// The writer of a stream starts when hyper asks for the body, which hyper does not do for HEAD.
    unstarted: Option<(Writer, Sink)>,
    writer: Option<Task<()>>,
    /// The share of the server's streams.
    _turn: Option<Arc<Share>>,
    unsent: Arc<Budget>,
    activity: SharedActivity,
}

enum Sending {
    /// The parts that are not sent yet.
    Whole(std::vec::IntoIter<Bytes>),
    /// If the channel closes before the end, the writer has panicked.
    Stream(mpsc::Receiver<Next>),
    /// Nothing more is sent, even if a blocking writer continues.
    Broken,
}

/// Bytes that count as unsent until hyper has written them.
struct Counted {
    bytes: Bytes,
    _share: Share,
}

impl AsRef<[u8]> for Counted {
    fn as_ref(&self) -> &[u8] {
        &self.bytes
    }
}

impl Outgoing {
    pub(crate) fn new(
        content: Content,
        turn: Option<Share>,
        unsent: Arc<Budget>,
        is_stopping: &watch::Receiver<bool>,
        activity: SharedActivity,
    ) -> Self {
        let turn = turn.map(Arc::new);
        let (sending, unstarted) = match content {
            Content::Whole(parts) => (Sending::Whole(parts.into_iter()), None),
            Content::Stream(writer) => {
                let (parts, received) = mpsc::channel(1);
                let sink = Sink { parts, is_stopping: is_stopping.clone(), _turn: turn.clone() };
                (Sending::Stream(received), Some((writer, sink)))
            }
        };
        Self { sending, unstarted, writer: None, _turn: turn, unsent, activity }
    }

    fn counted(&self, bytes: Bytes) -> Bytes {
        match bytes.len().saturating_sub(FREE_BYTES) {
            0 => bytes,
            amount => Bytes::from_owner(Counted { bytes, _share: self.unsent.take(amount) }),
        }
    }
}

async fn write(writer: Writer, sink: Sink) {
    let parts = sink.parts.clone();
    let end = writer(sink).await.map(|()| None);
    // An error means that the client has gone.
    let _ = parts.send(end).await;
}

impl Body for Outgoing {
    type Data = Bytes;
    type Error = Infallible;

    fn poll_frame(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
    ) -> Poll<Option<Result<Frame<Bytes>, Infallible>>> {
        if let Some((writer, sink)) = self.unstarted.take() {
            self.writer = Some(io::spawn(write(writer, sink)));
        }
        let next = match &mut self.sending {
            Sending::Whole(parts) => Ok(parts.next()),
            Sending::Stream(parts) => ready!(parts.poll_recv(context)).unwrap_or(Err(Broken)),
            Sending::Broken => return Poll::Pending,
        };
        let Ok(part) = next else {
            // After an error of a body, hyper would discard the parts that it has not written yet. The socket fails at its next flush instead.
            self.sending = Sending::Broken;
            self.activity.lock().is_broken = true;
            context.waker().wake_by_ref();
            return Poll::Pending;
        };
        Poll::Ready(part.map(|part| Ok(Frame::data(self.counted(part)))))
    }

    fn size_hint(&self) -> SizeHint {
        match &self.sending {
            Sending::Whole(parts) => {
                SizeHint::with_exact(parts.as_slice().iter().map(|part| part.len() as u64).sum())
            }
            Sending::Stream(_) | Sending::Broken => SizeHint::default(),
        }
    }
}

impl Drop for Outgoing {
    fn drop(&mut self) {
        if let Some(writer) = &self.writer {
            writer.abort();
        }
        let now = Instant::now();
        let mut activity = self.activity.lock();
        activity.idle_since = Some(now);
        activity.answered_since.get_or_insert(now);
    }
}
