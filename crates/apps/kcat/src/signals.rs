//! The signals that end producers and consumers.

use std::time::Duration;

use tokio::signal::unix::{Signal, SignalKind, signal};
use tokio::time::{Instant, timeout};

use crate::messages::{Outcome, fatal};

/// Signals within this time after the first are the same request: `timeout` sends one to a process and one to its group.
const ONE_REQUEST: Duration = Duration::from_secs(1);

/// Any timer will do: the runtime hands on signals before it looks at timers.
const HANDING_ON: Duration = Duration::from_millis(5);

/// SIGINT and SIGTERM. Unlike a node, kcat leaves SIGHUP to the system.
pub(crate) struct Signals {
    interrupt: Signal,
    terminate: Signal,
    first_at: Option<Instant>,
}

impl Signals {
    /// From here on, these signals do not end the process directly.
    pub(crate) fn listen() -> Outcome<Self> {
        let listen = |kind| signal(kind).map_err(fatal);
        Ok(Self {
            interrupt: listen(SignalKind::interrupt())?,
            terminate: listen(SignalKind::terminate())?,
            first_at: None,
        })
    }

    /// Waits for the next request to end.
    pub(crate) async fn next(&mut self) {
        loop {
            tokio::select! {
                biased;
                _ = self.interrupt.recv() => {}
                _ = self.terminate.recv() => {}
            }
            match self.first_at {
                Some(at) if at.elapsed() < ONE_REQUEST => {}
                _ => return self.first_at = Some(Instant::now()),
            }
        }
    }

    /// Whether the process has received a signal by now.
    pub(crate) async fn has_come(&mut self) -> bool {
        timeout(HANDING_ON, self.next()).await.is_ok()
    }
}
