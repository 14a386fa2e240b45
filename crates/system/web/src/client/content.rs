//! The body of an answer while it arrives.

use std::pin::Pin;
use std::task::{Context, Poll, ready};
use std::time::Duration;

use bytes::Bytes;
use http_body_util::{BodyExt, LengthLimitError, Limited};
use hyper::body::{Body, Frame, Incoming};
use tokio::time::{Instant, Sleep, sleep};

use super::RequestError;

/// It fails when it gets too long, or its request has taken too long.
#[derive(Debug)]
pub struct Content {
    body: Limited<Incoming>,
    bytes_max: usize,
    timeout: Duration,
    deadline: Pin<Box<Sleep>>,
}

impl Content {
    pub(super) fn new(body: Incoming, bytes_max: usize, began: Instant, timeout: Duration) -> Self {
        let left = timeout.saturating_sub(began.elapsed());
        let (body, deadline) = (Limited::new(body, bytes_max), Box::pin(sleep(left)));
        Self { body, bytes_max, timeout, deadline }
    }

    /// All of it.
    ///
    /// # Errors
    /// If it is not complete in time, or is too long.
    pub async fn whole(self) -> Result<Bytes, RequestError> {
        Ok(self.collect().await?.to_bytes())
    }
}

impl Body for Content {
    type Data = Bytes;
    type Error = RequestError;

    fn poll_frame(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
    ) -> Poll<Option<Result<Frame<Bytes>, RequestError>>> {
        if self.deadline.as_mut().poll(context).is_ready() {
            return Poll::Ready(Some(Err(RequestError::TimedOut(self.timeout))));
        }
        let frame = ready!(Pin::new(&mut self.body).poll_frame(context));
        Poll::Ready(frame.map(|frame| {
            frame.map_err(|error| match error.is::<LengthLimitError>() {
                true => RequestError::TooLong(self.bytes_max),
                false => RequestError::Malformed(error.to_string()),
            })
        }))
    }
}
