//! Async operators in tests.

use std::future::poll_fn;
use std::task::Poll;
use std::time::Duration;

use super::TestDriver;
use crate::error::TaskError;

impl TestDriver {
    /// Waits until all async calls have finished, and processes their results. Calls that are ready at once do not need it.
    ///
    /// The clock jumps over the pauses before retries. It stands still while a call runs, so only
    /// [`Self::advance_clock`] causes timeouts. A test whose calls need Tokio is a `#[tokio::test]`.
    pub fn finish_calls(&mut self) -> impl Future<Output = Result<(), TaskError>> {
        poll_fn(move |cx| {
            self.tasks.iter_mut().for_each(|running| running.task.set_waker(cx.waker().clone()));
            self.settle()?;
            while self.tasks.iter().all(|running| running.task.open_calls() == 0) {
                match self.tasks.iter().filter_map(|running| running.task.call_deadline_ms()).min() {
                    Some(at_ms) => self.advance_clock(Duration::from_millis(at_ms.abs_diff(self.now_ms)))?,
                    None => return Poll::Ready(Ok(())),
                }
            }
            Poll::Pending
        })
    }
}
