//! Time that only advances on request.
//!
//! tokio's paused clock jumps to the next timer as soon as its runtime is idle, except while an operation runs on its
//! blocking threads. So a waiting blocking thread stops the time, and ending it for the length of a sleep lets all
//! timers in this span expire in order, each at its own time.

use std::sync::{Arc, mpsc};
use std::time::Duration;

use io::{Blocking, Clock};
use tokio::sync::Notify;
use tokio::time::{Instant, sleep_until};
use types::Mutex;

/// Notified each time a runtime becomes idle.
#[derive(Clone, Debug, Default)]
pub(crate) struct ParkSignal {
    parks: Arc<Notify>,
}

impl ParkSignal {
    /// Called by the runtime's thread before it waits.
    pub(crate) fn parked(&self) {
        self.parks.notify_waiters();
    }
}

/// The time of a separate runtime; clones share it.
#[derive(Clone, Debug)]
pub(crate) struct VirtualTime {
    parks: ParkSignal,
    hold: Arc<Mutex<Hold>>,
    /// Only one caller advances the time at once.
    moving: Arc<tokio::sync::Mutex<()>>,
    clock: Clock,
}

#[derive(Debug, Default)]
struct Hold {
    /// While it exists, a thread waits for it, and the time is stopped.
    still: Option<mpsc::Sender<()>>,
    /// The time is no longer stopped.
    is_over: bool,
}

impl VirtualTime {
    /// Creates the time for `clock`. Must be called within the runtime.
    pub(crate) fn new(parks: ParkSignal, clock: Clock) -> Self {
        Self { parks, hold: Arc::default(), moving: Arc::default(), clock }
    }

    /// Stops the time. Must be called within the runtime.
    pub(crate) fn freeze(&self) {
        let mut hold = self.hold.lock();
        if hold.is_over {
            return;
        }
        let (still, ended) = mpsc::channel::<()>();
        // The time is stopped from this call on, not only after the start of the thread.
        drop(Blocking::Threads.spawn(move || ended.recv()));
        hold.still = Some(still);
    }

    /// Lets the time run permanently.
    pub(crate) fn let_go(&self) {
        let mut hold = self.hold.lock();
        *hold = Hold { still: None, is_over: true };
    }

    /// Advances the time by `span`. Returns the new wall clock after all due timers have expired. Must be called within
    /// the runtime.
    pub(crate) async fn advance(&self, span: Duration) -> i64 {
        let _moving = self.moving.lock().await;
        let mut until = Box::pin(sleep_until(Instant::now() + span));
        // The sleep is registered before the time may continue, so it ends in time.
        std::future::poll_fn(|context| {
            let _ = until.as_mut().poll(context);
            std::task::Poll::Ready(())
        })
        .await;
        self.hold.lock().still = None;
        until.await;
        self.freeze();
        self.parks.parks.notified().await;
        self.clock.now_ms()
    }
}
