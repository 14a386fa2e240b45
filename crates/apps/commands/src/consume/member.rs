//! How the members of consumer groups and of share groups react to signals while they print, and while they leave.

use std::time::Duration;

use client::ClientError;
use io::Blocking;
use record_formats::printer::Stop;
use terminal::stop_signals::StopSignals;
use tokio::time::timeout;

/// How long the current records may take to be printed after a signal.
const PRINT_TIME_MAX: Duration = Duration::from_secs(1);

/// Runs `print` on another thread, so that the member can leave its group if nothing reads the output. Returns the result of `print`, and
/// whether a signal has come. The result is `None` if `print` has not ended soon after the signal.
pub(super) async fn print<T: Send + 'static>(
    signals: &mut StopSignals,
    print: impl FnOnce() -> T + Send + 'static,
) -> (Option<T>, bool) {
    let mut printing = Blocking::Threads.spawn(print);
    let (done, is_stopping) = tokio::select! {
        biased;
        done = &mut printing => (Some(done), false),
        () = signals.stop() => (timeout(PRINT_TIME_MAX, &mut printing).await.ok(), true),
    };
    (done.map(|it| it.unwrap_or_else(|error| std::panic::resume_unwind(error.into_panic()))), is_stopping)
}

/// Waits for `close`, unless a signal demands an immediate stop. An error in `ended`, the result of reading, comes before that of `close`.
pub(super) async fn leave(
    signals: &mut StopSignals,
    ended: Result<(), Stop>,
    close: impl Future<Output = Result<(), ClientError>>,
) -> Result<(), Stop> {
    tokio::select! {
        biased;
        () = signals.stop_at_once() => Err(Stop::Interrupted),
        closed = close => ended.and_then(|()| Ok(closed?)),
    }
}
