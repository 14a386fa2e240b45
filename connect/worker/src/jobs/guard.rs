//! Keeps the panic of a job, and a job that does not stop, from harming others.

use std::future::pending;
use std::time::Duration;

use connector::{Fault, Step};
use io::TaskSet;
use tokio::time::timeout;

use crate::handle::Handle;

/// Runs `work` as a task of the runtime. Returns when the job has to stop, and `work` has ended or was dropped after `stop_time`.
pub(super) async fn guard(handle: &Handle, stop_time: Duration, work: Step<'static>) {
    let mut task = TaskSet::new();
    task.spawn(work);
    match handle.unless_stopped(task.join_next()).await.flatten() {
        Some(Ok(Err(fault))) => handle.set_fault(&fault),
        Some(Err(panic)) => handle.set_fault(&Fault::panicked(panic)),
        Some(Ok(Ok(()))) | None => {}
    }
    handle.unless_stopped(pending::<()>()).await;
    if !matches!(timeout(stop_time, task.join_next()).await, Ok(None | Some(Ok(Ok(()))))) {
        tracing::warn!(job = %handle.job, "stopped without a last commit; the next start continues at the one before");
    }
    task.shutdown().await;
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use connect_model::assignment::Job;
    use connect_model::topics::State;
    use tokio::sync::Notify;

    use super::*;
    use crate::handle::Wish;

    #[tokio::test]
    async fn a_panic_fails_the_job_with_a_cause_and_a_remedy() {
        let reported = Arc::new(Notify::new());
        let handle = Handle::new(Job::new("shop", Some(0)), Wish::Run, reported.clone());
        tokio::join!(guard(&handle, Duration::ZERO, Box::pin(async { panic!("no such column") })), async {
            reported.notified().await;
            handle.ask(Wish::Stop);
        });
        let Some((State::Failed, Some(trace))) = handle.report() else { panic!("the job has not failed") };
        assert!(trace.contains("no such column") && trace.contains("help: "), "{trace}");
    }

    #[tokio::test]
    async fn a_job_that_does_not_stop_is_dropped() {
        let handle = Handle::new(Job::new("shop", Some(0)), Wish::Stop, Arc::default());
        guard(&handle, Duration::ZERO, Box::pin(pending())).await;
    }
}
