//! The body of a request while it arrives: whole, in parts, or in lines.

use std::future::poll_fn;
use std::io::BufRead;
use std::mem::take;
use std::pin::Pin;
use std::task::{Context, Poll, ready};

use bytes::Bytes;
use hyper::body::{Body as _, Incoming};
use tokio::time::{Instant, timeout, timeout_at};

use crate::activity::SharedActivity;
use crate::budget::{FREE_BYTES, Share};
use crate::limits::Limits;
use crate::refusal::Refusal;

/// The body of a request. The futures of its methods can be dropped without losing bytes. After an error, every call returns that error.
pub struct Body {
    incoming: Incoming,
    /// Bytes that have arrived, and were not looked at yet.
    part: Bytes,
    /// The beginning of the whole body, or of a line.
    collected: Vec<u8>,
    /// Covers `collected`, or what was last returned from there.
    share: Share,
    /// How the body has ended; `None` if more can arrive.
    end: Option<Result<(), Refusal>>,
    limits: Limits,
    activity: SharedActivity,
}

impl Body {
    pub(crate) fn new(incoming: Incoming, share: Share, limits: Limits, activity: SharedActivity) -> Self {
        let end = incoming.is_end_stream().then_some(Ok(()));
        Self { incoming, part: Bytes::new(), collected: Vec::new(), share, end, limits, activity }
    }

    /// The next bytes; `None` at the end of a complete body. The sum of all parts has no limit.
    ///
    /// # Errors
    /// If the body breaks off, or the client is silent for [`Limits::idle_time`].
    #[io::boxed]
    pub async fn next_part(&mut self) -> Result<Option<Bytes>, Refusal> {
        if !self.collected.is_empty() {
            return Ok(Some(take(&mut self.collected).into()));
        }
        Ok(self.fill().await?.then(|| take(&mut self.part)))
    }

    /// The next line without its LF or CRLF; `None` at the end of a complete body. The last line needs no line end.
    ///
    /// # Errors
    /// Those of [`Self::next_part`]; if the line exceeds [`Limits::body_bytes_max`], or the server has too many bytes in flight.
    pub async fn next_line(&mut self) -> Result<Option<Bytes>, Refusal> {
        self.share.resize(self.collected.len().saturating_sub(FREE_BYTES));
        while !self.part.is_empty() || self.fill().await? {
            if let Some(line) = self.split_line()? {
                return Ok(Some(line));
            }
        }
        Ok((!self.collected.is_empty()).then(|| take(&mut self.collected).into()))
    }

    /// Takes the bytes up to the next line end. Returns the line if it is complete.
    fn split_line(&mut self) -> Result<Option<Bytes>, Refusal> {
        // This is the standard library's fast search for a byte.
        let length = (&self.part[..]).skip_until(b'\n').expect("memory can be read");
        let mut line = self.part.split_to(length);
        if !line.ends_with(b"\n") {
            return self.collect(&line).map(|()| None);
        }
        line.truncate(length - 1);
        if !self.collected.is_empty() || line.len() > self.limits.body_bytes_max {
            self.collect(&line)?;
            line = take(&mut self.collected).into();
        }
        line.truncate(line.len() - usize::from(line.ends_with(b"\r")));
        Ok(Some(line))
    }

    pub(crate) async fn whole(&mut self) -> Result<Bytes, Refusal> {
        let Limits { body_bytes_max, transfer_time, .. } = self.limits;
        if self.incoming.size_hint().lower() > body_bytes_max as u64 {
            return Err(self.fail(Refusal::TooLarge(body_bytes_max)));
        }
        let read = timeout(transfer_time, async {
            while self.fill().await? {
                let part = take(&mut self.part);
                self.collect(&part)?;
            }
            Ok(take(&mut self.collected).into())
        });
        read.await.unwrap_or_else(|_| Err(self.fail(Refusal::TimedOut)))
    }

    /// Lets hyper answer `Expect: 100-continue`. It does so only if the body is polled before the response begins.
    pub(crate) async fn invite(&mut self) {
        if poll_fn(|context| Poll::Ready(self.poll_part(context).is_pending())).await {
            tokio::task::yield_now().await;
        }
    }

    fn collect(&mut self, bytes: &[u8]) -> Result<(), Refusal> {
        let length = self.collected.len() + bytes.len();
        if length > self.limits.body_bytes_max {
            return Err(self.fail(Refusal::TooLarge(self.limits.body_bytes_max)));
        }
        if !self.share.resize(length.saturating_sub(FREE_BYTES)) {
            return Err(self.fail(Refusal::Busy("bytes in flight")));
        }
        self.collected.extend_from_slice(bytes);
        Ok(())
    }

    /// Waits until `part` has bytes. Returns false at the end of the body.
    #[io::boxed]
    async fn fill(&mut self) -> Result<bool, Refusal> {
        if self.end.is_none() {
            // The time continues if the caller drops this future and calls again.
            let since = *self.activity.lock().awaits_body_since.get_or_insert_with(Instant::now);
            if timeout_at(since + self.limits.idle_time, poll_fn(|context| self.poll_part(context)))
                .await
                .is_err()
            {
                self.fail(Refusal::TimedOut);
            }
            self.activity.lock().awaits_body_since = None;
        }
        self.end.clone().transpose().map(|_| !self.part.is_empty())
    }

    fn poll_part(&mut self, context: &mut Context<'_>) -> Poll<()> {
        while self.part.is_empty() && self.end.is_none() {
            match ready!(Pin::new(&mut self.incoming).poll_frame(context)) {
                Some(Ok(frame)) => self.part = frame.into_data().unwrap_or_default(),
                Some(Err(_)) => {
                    self.fail(Refusal::Malformed("the body of the request is incomplete".to_owned()));
                }
                None => {
                    self.end = Some(Ok(()));
                    self.activity.lock().has_unread_body = false;
                }
            }
        }
        Poll::Ready(())
    }

    /// Discards what has arrived, so that no later call returns a fragment.
    fn fail(&mut self, refusal: Refusal) -> Refusal {
        (self.part, self.collected, self.end) = (Bytes::new(), Vec::new(), Some(Err(refusal.clone())));
        self.share.resize(0);
        refusal
    }
}
