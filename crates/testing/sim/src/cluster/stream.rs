//! One connection of the simulated network: two pipes, each with data in transit.

use std::collections::VecDeque;
use std::future::Future;
use std::io::{self, IoSlice};
use std::pin::Pin;
use std::sync::{Arc, MutexGuard};
use std::task::{Context, Poll, Waker};

use bytes::{Buf, Bytes};
use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};
use tokio::time::{Instant, Sleep, sleep_until};
use types::Mutex;

use super::network::{Network, Place};

/// One direction. It has no limit: the unread data is limited by the requests of the reader.
pub(super) struct Pipe {
    from: Place,
    to: Place,
    state: Mutex<State>,
}

struct State {
    /// Bytes, each with its time of arrival.
    chunks: VecDeque<(Instant, Bytes)>,
    pipe_state: PipeState,
    reader: Option<Waker>,
}

/// The state of a pipe.
#[derive(Clone, Copy, PartialEq, Eq)]
enum PipeState {
    Open,
    /// It ends at this time, after all earlier data.
    Ends(Instant),
    /// It delivers nothing, without an error.
    Silent,
    /// It was reset: data in transit is lost.
    Reset,
}

impl Pipe {
    pub(super) fn new(from: Place, to: Place) -> Arc<Self> {
        let state = State { chunks: VecDeque::new(), pipe_state: PipeState::Open, reader: None };
        Arc::new(Self { from, to, state: Mutex::new(state) })
    }

    pub(super) fn touches(&self, place: Place) -> bool {
        self.from == place || self.to == place
    }

    fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock()
    }

    fn set_pipe_state(&self, pipe_state: PipeState, is_due: impl FnOnce(PipeState) -> bool) {
        let reader = {
            let mut state = self.state();
            if is_due(state.pipe_state) {
                state.pipe_state = pipe_state;
            }
            state.reader.take()
        };
        if let Some(reader) = reader {
            reader.wake();
        }
    }

    /// One end was closed.
    pub(super) fn end(&self, at: Instant) {
        self.set_pipe_state(PipeState::Ends(at), |pipe_state| pipe_state == PipeState::Open);
    }

    pub(super) fn fall_silent(&self) {
        self.set_pipe_state(PipeState::Silent, |_| true);
    }

    pub(super) fn reset(&self) {
        self.set_pipe_state(PipeState::Reset, |_| true);
    }

    /// Wakes the reader, because data may be deliverable now.
    pub(super) fn wake(&self) {
        self.set_pipe_state(PipeState::Open, |_| false);
    }
}

/// One end of a connection.
pub(super) struct Socket {
    network: Network,
    incoming: Arc<Pipe>,
    outgoing: Arc<Pipe>,
    arrival: Option<Pin<Box<Sleep>>>,
}

impl Socket {
    pub(super) fn new(network: Network, incoming: Arc<Pipe>, outgoing: Arc<Pipe>) -> Self {
        Self { network, incoming, outgoing, arrival: None }
    }
}

impl Drop for Socket {
    fn drop(&mut self) {
        let at = self.network.send(self.outgoing.from, self.outgoing.to, &[]);
        self.outgoing.end(at);
        // A write to a closed end is answered by a reset.
        self.incoming.end(at);
    }
}

impl AsyncRead for Socket {
    fn poll_read(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        buffer: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        let incoming = self.incoming.clone();
        loop {
            let delivers = self.network.delivers(incoming.from, incoming.to);
            let mut state = incoming.state();
            let next = state.chunks.front().map(|(at, _)| *at);
            let due = match (state.pipe_state, next) {
                (PipeState::Reset, _) => return Poll::Ready(Err(io::ErrorKind::ConnectionReset.into())),
                (PipeState::Silent, _) | (PipeState::Open, None) => None,
                (PipeState::Open | PipeState::Ends(_), Some(at)) | (PipeState::Ends(at), None) => Some(at),
            };
            let Some(due) = due.filter(|_| delivers) else {
                state.reader = Some(context.waker().clone());
                return Poll::Pending;
            };
            if due <= Instant::now() {
                let is_taken = match state.chunks.front_mut() {
                    Some((_, bytes)) => {
                        let length = bytes.len().min(buffer.remaining());
                        buffer.put_slice(&bytes[..length]);
                        bytes.advance(length);
                        bytes.is_empty()
                    }
                    None => false,
                };
                if is_taken {
                    state.chunks.pop_front();
                }
                return Poll::Ready(Ok(()));
            }
            state.reader = Some(context.waker().clone());
            drop(state);
            let arrival = self.arrival.get_or_insert_with(|| Box::pin(sleep_until(due)));
            if arrival.deadline() != due {
                arrival.as_mut().reset(due);
            }
            if arrival.as_mut().poll(context).is_pending() {
                return Poll::Pending;
            }
        }
    }
}

impl Socket {
    fn write(&self, bytes: Bytes) -> io::Result<usize> {
        let (from, to) = (self.outgoing.from, self.outgoing.to);
        let is_told = match self.outgoing.state().pipe_state {
            PipeState::Reset => true,
            PipeState::Ends(at) => at <= Instant::now() && self.network.delivers(to, from),
            PipeState::Open | PipeState::Silent => false,
        };
        if is_told {
            return Err(io::ErrorKind::BrokenPipe.into());
        }
        let (length, at) = (bytes.len(), self.network.send(from, to, &bytes));
        let reader = {
            let mut state = self.outgoing.state();
            if state.pipe_state == PipeState::Open {
                let last = state.chunks.back().map_or(at, |(last, _)| at.max(*last));
                state.chunks.push_back((last, bytes));
            }
            state.reader.take()
        };
        if let Some(reader) = reader {
            reader.wake();
        }
        Ok(length)
    }
}

impl AsyncWrite for Socket {
    fn poll_write(self: Pin<&mut Self>, _: &mut Context<'_>, bytes: &[u8]) -> Poll<io::Result<usize>> {
        Poll::Ready(self.write(Bytes::copy_from_slice(bytes)))
    }

    fn poll_write_vectored(
        self: Pin<&mut Self>,
        _: &mut Context<'_>,
        slices: &[IoSlice<'_>],
    ) -> Poll<io::Result<usize>> {
        let bytes = slices.iter().map(|slice| &**slice).collect::<Vec<_>>().concat();
        Poll::Ready(self.write(bytes.into()))
    }

    fn is_write_vectored(&self) -> bool {
        true
    }

    fn poll_flush(self: Pin<&mut Self>, _: &mut Context<'_>) -> Poll<io::Result<()>> {
        Poll::Ready(Ok(()))
    }

    fn poll_shutdown(self: Pin<&mut Self>, _: &mut Context<'_>) -> Poll<io::Result<()>> {
        let at = self.network.send(self.outgoing.from, self.outgoing.to, &[]);
        self.outgoing.end(at);
        Poll::Ready(Ok(()))
    }
}
