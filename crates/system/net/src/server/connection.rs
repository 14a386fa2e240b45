//! One connection: one task that reads frames, has them served one after the other, and writes the answers in order.
//!
//! The task alternately waits for the next frame and for the service. During both it writes answers, polls waits, and detects
//! that the peer has disconnected. A call of the service that has started is always completed.

use std::future::{Future, poll_fn};
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll, ready};
use std::time::Duration;

use bytes::Bytes;
use protocol::frame::RequestHeader;
use protocol::{DecodeError, Reader};
use tokio::time::{Instant, Sleep, sleep_until, timeout};

use super::connection_registry::{Ending, Registration};
use super::connection_timer::ConnectionTimer;
use super::memory_pool::Lease;
use super::request_metrics::Timing;
use super::response_order::{ResponseOrder, panicked};
use super::response_writer::{ResponseWriter, closed_or_failed};
use super::transport::Transport;
use super::{FirstRequestLimits, ListenerCounters, Shared};
use crate::authentication::SASL_AUTHENTICATE;
use crate::frame::{FrameBuffer, LENGTH_BYTES};
use crate::{Answer, Authentication, CloseReason, ConnectionContext, Request, Service};

/// How long a revoked connection may take for its last responses. A producer learns which records were written, and users who change
/// their own password learn that it has worked; a fetch with a long wait must not keep the connection open.
const REVOKED_TIME_MAX: Duration = Duration::from_secs(3);

pub(super) struct Connection<T> {
    transport: T,
    service: Arc<dyn Service>,
    context: Arc<ConnectionContext>,
    server: Arc<Shared>,
    counters: Arc<ListenerCounters>,
    registration: Registration,
    frames: FrameBuffer,
    /// A request that starts after all requests before it are answered.
    held: Option<Bytes>,
    /// The memory of the frame that is being read.
    lease: Lease,
    answers: ResponseOrder,
    /// When the last handler returned: the next one may have waited for it.
    served_at: Option<Instant>,
    /// The oldest response for which the socket had no room, and when it was ready.
    sending: Option<(Timing, Instant)>,
    writer: ResponseWriter,
    timer: ConnectionTimer,
    /// Ends when a client that exceeds a quota may send its next request.
    pause: Option<Pin<Box<Sleep>>>,
    /// Applies until the service has accepted a request; with SASL, until the client has authenticated.
    first_request: Option<FirstRequestLimits>,
}

impl<T: Transport> Connection<T> {
    pub(super) fn new(
        transport: T,
        context: Arc<ConnectionContext>,
        service: Arc<dyn Service>,
        server: Arc<Shared>,
        counters: Arc<ListenerCounters>,
        first_request: Option<FirstRequestLimits>,
    ) -> Self {
        Self {
            transport,
            service,
            registration: server.registry.enter(&context),
            frames: FrameBuffer::new(),
            held: None,
            lease: Lease::default(),
            answers: ResponseOrder::default(),
            served_at: None,
            sending: None,
            writer: ResponseWriter::new(server.read_ahead.clone()),
            timer: ConnectionTimer::new(&server.settings),
            pause: None,
            first_request,
            context,
            server,
            counters,
        }
    }

    /// Serves requests until the connection ends. Returns the reason.
    pub(super) async fn run(&mut self) -> CloseReason {
        let reason = match poll_fn(|context| self.poll_handshake(context)).await {
            Ok(()) => self.serve_requests().await,
            // Without TLS, no answer can be sent.
            Err(reason) => return reason,
        };
        match &reason {
            // The peer may still read: it gets the answers of earlier requests.
            CloseReason::Refused { .. }
            | CloseReason::Frame(_)
            | CloseReason::ForeignProtocol { .. }
            | CloseReason::MalformedHeader { .. }
            | CloseReason::HandlerPanicked { .. }
            | CloseReason::SessionExpired
            | CloseReason::NotAuthenticated { .. }
            | CloseReason::Shutdown => {}
            CloseReason::Revoked => {
                let _ =
                    timeout(REVOKED_TIME_MAX, poll_fn(|context| self.poll_remaining_answers(context))).await;
                return reason;
            }
            // The peer may have closed only its side: answers that are ready are sent, waits are dropped.
            CloseReason::PeerClosed => self.answers.drop_waiting(),
            CloseReason::Idle { .. }
            | CloseReason::SlowFrame { .. }
            | CloseReason::TlsHandshake(_)
            | CloseReason::SlowTlsHandshake { .. }
            | CloseReason::FileCut { .. }
            | CloseReason::Evicted
            | CloseReason::Expelled
            | CloseReason::Io(_) => return reason,
        }
        match poll_fn(|context| self.poll_remaining_answers(context)).await {
            // These errors matter more than the reason why the connection was closing.
            Err(after @ (CloseReason::FileCut { .. } | CloseReason::HandlerPanicked { .. })) => after,
            _ => reason,
        }
    }

    /// Waits until the transport can be used. A handshake has to be finished in the time of a first request, from its first byte
    /// on.
    fn poll_handshake(&mut self, context: &mut Context<'_>) -> Poll<Result<(), CloseReason>> {
        self.timer.refresh();
        if let Poll::Ready(ended) = self.poll_ending(context) {
            return Poll::Ready(Err(ended));
        }
        if let Poll::Ready(result) = self.transport.poll_handshake(&self.context, context) {
            self.timer.finish_frame();
            self.record_activity();
            match &result {
                Ok(()) if self.context.tls_session().is_some() => {
                    self.service.tls_ended(&self.context, Ok(()))
                }
                Err(CloseReason::TlsHandshake(error)) => self.service.tls_ended(&self.context, Err(error)),
                _ => {}
            }
            return Poll::Ready(result);
        }
        let limit = self.first_request.unwrap_or_default().timeout;
        if !self.transport.is_silent() {
            self.timer.record_frame_bytes(0, Some(limit));
        }
        self.timer.poll_timeout(|| (0, 0), context).map(|late| match late {
            CloseReason::SlowFrame { .. } => Err(CloseReason::SlowTlsHandshake { after: limit }),
            other => Err(other),
        })
    }

    async fn serve_requests(&mut self) -> CloseReason {
        loop {
            let ended = match poll_fn(|context| self.poll_frame(context)).await {
                Ok(frame) => self.serve(frame).await,
                Err(ended) => Err(ended),
            };
            if let Err(ended) = ended {
                return ended;
            }
        }
    }

    /// Waits for the next request that may start. Writes answers meanwhile.
    fn poll_frame(&mut self, context: &mut Context<'_>) -> Poll<Result<Bytes, CloseReason>> {
        self.timer.refresh();
        'turn: loop {
            if let Poll::Ready(ended) = self.poll_ending(context) {
                return Poll::Ready(Err(ended));
            }
            if !self.may_append_first() {
                self.poll_answers(context)?;
            }
            ready!(self.poll_pause(context));
            if self.answers.is_empty()
                && let Some(frame) = self.held.take()
            {
                return Poll::Ready(Ok(frame));
            }
            if self.may_start() {
                // Reading does not affect the answers. Tokio interrupts the task if it reads for too long.
                loop {
                    if let Some(frame) = self.frames.next_frame(self.frame_limit())? {
                        self.timer.finish_frame();
                        if self.answers.is_empty() || !self.tells_state(&frame) {
                            return Poll::Ready(Ok(frame));
                        }
                        self.held = Some(frame);
                        continue 'turn;
                    }
                    if self.poll_fill(context)?.is_pending() {
                        break;
                    }
                }
            } else {
                self.timer.finish_frame();
                if self.poll_fill_ahead(context)?.is_ready() {
                    continue;
                }
            }
            let partial = || (self.frames.announced().unwrap_or(0), self.frames.len());
            let late = ready!(self.timer.poll_timeout(partial, context));
            if !(self.may_start() && self.transport.holds_back()) {
                return Poll::Ready(Err(late));
            }
            // A slow peer is judged by all that it has sent. The socket wakes this task to read the rest.
            self.transport.expect(0)?;
            return Poll::Pending;
        }
    }

    /// Whether the next request is a Produce that starts at once. Then one write has its answer and the earlier ones: a write costs more
    /// than the append of a small batch. The answers do not wait if the handler does.
    fn may_append_first(&self) -> bool {
        self.frames.whole().is_some_and(|frame| frame.starts_with(&protocol::api::PRODUCE.to_be_bytes()))
            && self.may_start()
            && self.context.paused_until().is_none()
    }

    /// Ready unless the client exceeds a quota.
    fn poll_pause(&mut self, context: &mut Context<'_>) -> Poll<()> {
        while let Some(until) = self.context.paused_until() {
            let pause = self.pause.get_or_insert_with(|| Box::pin(sleep_until(until)));
            if pause.deadline() != until {
                pause.as_mut().reset(until);
            }
            ready!(pause.as_mut().poll(context));
        }
        self.pause = None;
        Poll::Ready(())
    }

    /// Serves one request. Returns after its side effects are complete.
    async fn serve(&mut self, frame: Bytes) -> Result<(), CloseReason> {
        // Released after the request is served.
        let _lease = std::mem::take(&mut self.lease);
        self.counters.request_read(frame.len() + LENGTH_BYTES);
        let request = self.request(frame)?;
        let (api_key, received_at) = (request.header.api_key, request.received_at);
        let version = request.header.api_version;
        let authentication = self.context.authentication();
        if authentication.is_some_and(|session| session.is_expired(api_key, received_at)) {
            return Err(CloseReason::SessionExpired);
        }
        let service = self.service.clone();
        let mut call = service.call(request);
        let mut ended = None;
        let answer = poll_fn(|context| {
            let polled = catch_unwind(AssertUnwindSafe(|| call.as_mut().poll(context)))
                .unwrap_or_else(|panic| Poll::Ready(Answer::Close(panicked(api_key, &*panic))));
            if polled.is_pending() && ended.is_none() {
                ended = self.poll_during_call(context).err();
            }
            polled
        })
        .await;
        let begun_at = self.served_at.map_or(received_at, |former| former.max(received_at));
        let served_at = Instant::now();
        self.served_at = Some(served_at);
        let times = (received_at, begun_at, served_at);
        let timing = self.server.requests.served(&self.context, (api_key, version), times);
        self.answers.push(api_key, timing, answer)?;
        if let Some(reason) = self.context.authentication().and_then(Authentication::refusal) {
            return Err(CloseReason::NotAuthenticated { reason });
        }
        if self.context.authentication().is_none_or(Authentication::is_authenticated) {
            self.first_request = None;
        }
        ended.map_or(Ok(()), Err)
    }

    fn request(&self, frame: Bytes) -> Result<Request, CloseReason> {
        if self.context.authentication().is_some_and(Authentication::sends_bare_messages) {
            let header = RequestHeader {
                api_key: SASL_AUTHENTICATE,
                api_version: 0,
                correlation_id: 0,
                client_id: None,
            };
            let connection = self.context.clone();
            return Ok(Request { header, body: frame, connection, received_at: self.timer.now() });
        }
        let mut reader = Reader::new(frame);
        let header = protocol::frame::decode_request_header(&mut reader)
            .map_err(|error: DecodeError| CloseReason::MalformedHeader { detail: error.to_string() })?;
        let connection = self.context.clone();
        connection.set_client_id(header.client_id.as_deref());
        Ok(Request { header, body: reader.rest(), connection, received_at: self.timer.now() })
    }

    /// Writes answers and detects the end of the stream while the service works on a request.
    fn poll_during_call(&mut self, context: &mut Context<'_>) -> Result<(), CloseReason> {
        self.timer.refresh();
        self.poll_answers(context)?;
        while self.frames.is_empty() && self.poll_read(context)?.is_ready() {}
        Ok(())
    }

    /// Writes the remaining answers after the last request, as long as the peer reads them.
    fn poll_remaining_answers(&mut self, context: &mut Context<'_>) -> Poll<Result<(), CloseReason>> {
        self.timer.refresh();
        self.poll_answers(context)?;
        if self.answers.is_empty() && self.writer.is_done() {
            // The result does not matter: the connection is closed in any case.
            let _ = Pin::new(&mut self.transport).poll_shutdown(context);
            return Poll::Ready(Ok(()));
        }
        self.timer.finish_frame();
        if let Poll::Ready(reason @ (CloseReason::Evicted | CloseReason::Expelled)) =
            self.poll_ending(context)
        {
            return Poll::Ready(Err(reason));
        }
        if self.transport.poll_peer_closed(context).is_ready() {
            self.answers.drop_waiting();
            self.poll_answers(context)?;
            if self.answers.is_empty() && self.writer.is_done() {
                return Poll::Ready(Ok(()));
            }
        }
        self.timer.poll_timeout(|| (0, 0), context).map(Err)
    }

    fn poll_ending(&mut self, context: &mut Context<'_>) -> Poll<CloseReason> {
        self.registration.poll_ending(context).map(|ending| match ending {
            Ending::Evict => CloseReason::Evicted,
            Ending::Expel => CloseReason::Expelled,
            Ending::Revoke => CloseReason::Revoked,
            Ending::Finish => CloseReason::Shutdown,
        })
    }

    /// Polls the waits, and writes the answers that are ready until the socket is full.
    fn poll_answers(&mut self, context: &mut Context<'_>) -> Result<(), CloseReason> {
        loop {
            let room = self.server.settings.unwritten_bytes_max.saturating_sub(self.writer.unwritten());
            self.answers.poll_waiting(room, self.timer.now(), context)?;
            let mut last = None;
            while let Some(answered) = self.answers.pop_ready() {
                self.counters.response_begun();
                self.server.requests.answered(&self.context, &answered);
                last = Some((answered.timing, self.timer.now()));
                self.writer.push(answered.response)?;
            }
            let written_before = self.writer.written();
            let written = self.writer.poll_write(&mut self.transport, context);
            let progress = self.writer.written() - written_before;
            if !self.writer.is_done() {
                self.sending = self.sending.or(last);
            } else if let Some((timing, since)) = self.sending.take() {
                self.server.requests.sent(&self.context, timing, self.timer.now() - since);
            }
            if progress > 0 {
                self.counters.response_written(progress);
                self.record_activity();
            }
            match written {
                // The written bytes may allow further waits to be polled.
                Poll::Ready(result) if progress == 0 || result.is_err() => return result,
                Poll::Ready(_) => {}
                Poll::Pending => return Ok(()),
            }
        }
    }

    /// Whether the next request may start.
    fn may_start(&self) -> bool {
        let settings = &self.server.settings;
        self.held.is_none()
            && self.answers.len() < self.context.pipelined_requests_max(settings.pipelined_requests_max)
            && self.writer.unwritten() + self.answers.ready_bytes() <= settings.unwritten_bytes_max
    }

    fn tells_state(&self, frame: &Bytes) -> bool {
        frame.first_chunk().is_some_and(|api_key| self.service.tells_state(i16::from_be_bytes(*api_key)))
    }

    fn frame_limit(&self) -> usize {
        let request_bytes_max = self.server.settings.request_bytes_max;
        self.first_request.map_or(request_bytes_max, |first| first.bytes_max.min(request_bytes_max))
    }

    fn frame_timeout(&self) -> Option<Duration> {
        self.first_request.map(|first| first.timeout)
    }

    /// Continues to read the current frame, once there is memory for it.
    fn poll_fill(&mut self, context: &mut Context<'_>) -> Result<Poll<()>, CloseReason> {
        self.transport.forget_peer_closed();
        let wanted = self.frames.capacity_wanted();
        if self.lease.poll_raise(&self.server.memory_pool, wanted, context).is_pending() {
            // The server delays the frame, not the peer.
            self.timer.finish_frame();
            return Ok(Poll::Pending);
        }
        if !self.frames.is_empty() {
            self.timer.record_frame_bytes(0, self.frame_timeout());
        }
        self.poll_read(context)
    }

    /// Reads a little ahead while no request may start, to detect that the peer has disconnected. Ready if something has
    /// changed.
    fn poll_fill_ahead(&mut self, context: &mut Context<'_>) -> Result<Poll<()>, CloseReason> {
        if self.frames.is_empty() {
            return match self.poll_read(context) {
                Err(CloseReason::PeerClosed) if self.held.is_some() => {
                    self.answers.drop_waiting();
                    Ok(Poll::Ready(()))
                }
                read => read,
            };
        }
        if self.answers.is_peer_gone() || self.transport.poll_peer_closed(context).is_pending() {
            return Ok(Poll::Pending);
        }
        // Requests that arrived before the end are still served, but their answers are dropped.
        self.answers.drop_waiting();
        Ok(Poll::Ready(()))
    }

    fn poll_read(&mut self, context: &mut Context<'_>) -> Result<Poll<()>, CloseReason> {
        let Poll::Ready(read) = self.frames.poll_read(&mut self.transport, context) else {
            self.transport.expect(self.frames.missing())?;
            return Ok(Poll::Pending);
        };
        let read = read.map_err(closed_or_failed)?;
        if read == 0 {
            return Err(CloseReason::PeerClosed);
        }
        self.record_activity();
        self.timer.record_frame_bytes(read, self.frame_timeout());
        Ok(Poll::Ready(()))
    }

    fn record_activity(&mut self) {
        self.registration.used(self.timer.record_activity());
    }
}

impl<T> Drop for Connection<T> {
    fn drop(&mut self) {
        self.server.registry.remove(self.context.id);
        self.context.set_closed();
    }
}
