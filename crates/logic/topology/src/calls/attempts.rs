//! The life of one call: attempts, timeouts and pauses.

use std::io;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::task::{Poll, Wake, Waker};

use super::options::Calls;
use super::typed::Call;
use crate::engine::SharedWaker;
use crate::error::BoxError;

pub(super) enum Phase {
    /// The next attempt begins at this time.
    Paused(i64),
    /// The attempt times out at this time.
    Running(i64),
    Succeeded,
    Failed(BoxError),
}

pub(super) struct Attempts {
    pub call: Box<dyn Call>,
    pub phase: Phase,
    retries: u32,
    signal: Arc<Signal>,
}

impl Attempts {
    pub fn new(call: Box<dyn Call>, task: SharedWaker) -> Self {
        let signal = Arc::new(Signal { is_woken: AtomicBool::new(false), task });
        Self { call, phase: Phase::Paused(i64::MIN), retries: 0, signal }
    }

    /// When the call needs [`Self::advance`] without a wake. A finished call never does.
    pub fn deadline_ms(&self) -> Option<i64> {
        match self.phase {
            Phase::Paused(at_ms) | Phase::Running(at_ms) => Some(at_ms),
            Phase::Succeeded | Phase::Failed(_) => None,
        }
    }

    pub fn is_running(&self) -> bool {
        matches!(self.phase, Phase::Running(_))
    }

    pub fn is_due(&self, now_ms: i64) -> bool {
        self.deadline_ms().is_some_and(|at_ms| at_ms <= now_ms)
            || (self.is_running() && self.signal.is_woken.load(Ordering::Acquire))
    }

    /// Moves the timeout of a call that could have continued while the task was blocked.
    pub fn excuse(&mut self, stall_ms: i64) {
        if let Phase::Running(end_ms) = &mut self.phase
            && self.signal.is_woken.load(Ordering::Acquire)
        {
            *end_ms = end_ms.saturating_add(stall_ms);
        }
    }

    /// Polls a call that is due. An answer that has arrived wins over the timeout, because the task may have been busy.
    pub fn advance(&mut self, calls: &Calls, now_ms: i64) {
        let end_ms = match self.phase {
            Phase::Running(end_ms) => end_ms,
            _ => now_ms.saturating_add(calls.timeout_ms),
        };
        self.phase = Phase::Running(end_ms);
        // A swap makes the poll see all that happened before the wakes that it clears.
        self.signal.is_woken.swap(false, Ordering::AcqRel);
        let outcome = match self.call.poll(&Waker::from(self.signal.clone())) {
            Poll::Ready(outcome) => outcome,
            Poll::Pending if now_ms < end_ms => return,
            Poll::Pending => {
                let message = format!("the call had no result after {} ms", calls.timeout_ms);
                Err(io::Error::new(io::ErrorKind::TimedOut, message).into())
            }
        };
        self.call.end_attempt();
        self.phase = match outcome {
            Ok(()) => Phase::Succeeded,
            Err(cause) if self.retries == calls.retries => Phase::Failed(cause),
            Err(_) => {
                let pause_ms = calls.pause_ms(self.retries);
                self.retries += 1;
                Phase::Paused(now_ms.saturating_add(pause_ms))
            }
        };
    }
}

/// The waker of one call, so that a wake does not poll all others.
struct Signal {
    is_woken: AtomicBool,
    task: SharedWaker,
}

impl Wake for Signal {
    fn wake(self: Arc<Self>) {
        if !self.is_woken.swap(true, Ordering::AcqRel) {
            let task = self.task.lock().clone();
            task.into_iter().for_each(Waker::wake);
        }
    }
}
