//! The executor of operations that may block for long: syncing files, recovering logs.

use tokio::runtime::Handle;
use tokio::task::JoinHandle;

use crate::task::{self, AnyResult, Task};

/// Runs blocking work outside the tasks that serve the network; a simulation runs it inline, in a fixed order.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Blocking {
    /// On the runtime's pool of threads for blocking work.
    Threads,
    /// As a task of the runtime itself, in simulations.
    Inline,
}

impl Blocking {
    /// Starts `work`. It runs to its end even if the handle is dropped. Must be called within a runtime.
    pub fn spawn<T: Send + 'static>(self, work: impl FnOnce() -> T + Send + 'static) -> Task<T> {
        Task::new(self.spawn_any(Box::new(move || Box::new(work()))))
    }

    /// Not generic, so that Tokio compiles one type of task for all work.
    fn spawn_any(self, work: Box<dyn FnOnce() -> AnyResult + Send>) -> JoinHandle<AnyResult> {
        match self {
            #[allow(clippy::disallowed_methods, reason = "this is the port")]
            Self::Threads => tokio::task::spawn_blocking(work),
            Self::Inline => task::spawn_any(&Handle::current(), Box::pin(async move { work() })),
        }
    }

    /// Runs `work` and waits for it.
    ///
    /// # Panics
    /// When `work` panics.
    pub async fn run<T: Send + 'static>(self, work: impl FnOnce() -> T + Send + 'static) -> T {
        finished(self.spawn(work)).await
    }
}

/// Generic over the result alone, so that each closure does not get its own copy.
async fn finished<T: 'static>(work: Task<T>) -> T {
    match work.await {
        Ok(result) => result,
        Err(error) if error.is_panic() => std::panic::resume_unwind(error.into_panic()),
        // The work was never started: the runtime is shutting down, and this task with it.
        Err(_cancelled) => std::future::pending().await,
    }
}
