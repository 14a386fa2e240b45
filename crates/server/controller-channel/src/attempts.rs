//! When a request to the controller is repeated.

use std::ops::ControlFlow;
use std::time::Duration;

use net::client::CallError;
use quorum::QuorumInfo;
use tokio::sync::watch;
use tokio::time::error::Elapsed;
use tokio::time::{Instant, timeout_at};

use crate::ChannelError;

/// The delay between attempts if the quorum has not changed (as in Kafka).
const RETRY_BACKOFF: Duration = Duration::from_millis(100);

/// The attempts to get one response.
pub(crate) struct Attempts {
    /// When the last one ends.
    pub(crate) deadline: Instant,
    quorum: watch::Receiver<QuorumInfo>,
    last: Option<CallError>,
}

impl Attempts {
    /// Must be called before the first attempt.
    pub(crate) fn new(quorum: &watch::Receiver<QuorumInfo>, timeout: Duration) -> Self {
        let mut quorum = quorum.clone();
        quorum.mark_unchanged();
        Self { deadline: Instant::now() + timeout, quorum, last: None }
    }

    /// The final result after an attempt, or nothing if there is time for another one. Returns when that is due. `None` is an
    /// attempt without an active controller.
    pub(crate) async fn after<T>(
        &mut self,
        attempt: Result<Option<Result<T, CallError>>, Elapsed>,
    ) -> ControlFlow<Result<T, ChannelError>> {
        match attempt {
            Ok(Some(Ok(response))) => return ControlFlow::Break(Ok(response)),
            Ok(Some(Err(
                error @ (CallError::Malformed { .. }
                | CallError::FieldTooLong { .. }
                | CallError::UnsupportedApi { .. }),
            ))) => {
                return ControlFlow::Break(Err(ChannelError::Call(error)));
            }
            Ok(Some(Err(error))) => self.last = Some(error),
            Ok(None) => {}
            Err(_) => return ControlFlow::Break(Err(self.no_controller())),
        }
        let next_try = Instant::now() + RETRY_BACKOFF;
        if next_try >= self.deadline {
            return ControlFlow::Break(Err(self.no_controller()));
        }
        // Wait for a change of the quorum since the attempt began, or for the delay.
        if let Ok(Err(_)) = timeout_at(next_try, self.quorum.changed()).await {
            return ControlFlow::Break(Err(ChannelError::Ended));
        }
        self.quorum.mark_unchanged();
        ControlFlow::Continue(())
    }

    fn no_controller(&mut self) -> ChannelError {
        ChannelError::NoController { last: self.last.take() }
    }
}
