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
use web::site::Sending;

use crate::activity::SharedActivity;
use crate::budget::{Budget, FREE_BYTES, Share};
use crate::response::{Content, Sink, Writer};

pub(crate) struct Outgoing {
    sending: Sending,
    /// The writer of a stream starts when hyper asks for the body, which hyper does not do for HEAD.
    unstarted: Option<(Writer, Sink)>,
    writer: Option<Task<()>>,
    /// The share of the server's streams.
    _turn: Option<Share>,
    unsent: Arc<Budget>,
    activity: SharedActivity,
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
        let (sending, unstarted) = match content {
            Content::Whole(body) => (Sending::Whole(Some(body)), None),
            Content::Stream(writer) => {
                let (parts, received) = mpsc::channel(1);
                (Sending::Stream(received), Some((writer, Sink { parts, is_stopping: is_stopping.clone() })))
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
    if writer(sink).await.is_ok() {
        // An error means that the client has gone.
        let _ = parts.send(None).await;
    }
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
        match ready!(Pin::new(&mut self.sending).poll_frame(context)) {
            None => Poll::Ready(None),
            Some(Ok(frame)) => Poll::Ready(Some(Ok(frame.map_data(|bytes| self.counted(bytes))))),
            // After an error of a body, hyper would discard the parts that it has not written yet. The socket fails at its next flush instead.
            Some(Err(_)) => {
                if !std::mem::replace(&mut self.activity.lock().is_broken, true) {
                    context.waker().wake_by_ref();
                }
                Poll::Pending
            }
        }
    }

    fn size_hint(&self) -> SizeHint {
        self.sending.size_hint()
    }
}

impl Drop for Outgoing {
    fn drop(&mut self) {
        if let Some(writer) = &self.writer {
            writer.abort();
        }
        self.activity.lock().idle_since = Some(Instant::now());
    }
}
