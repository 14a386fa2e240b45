//! Tasks of the runtime, all of one type.
//!
//! Tokio compiles its whole task machinery again for each type of future, in each crate that spawns one. Here the future and its result are
//! boxed first, so the machinery exists once, in this crate. A spawn costs three more allocations.

use std::any::Any;
use std::marker::PhantomData;
use std::pin::Pin;
use std::task::{Context, Poll};

use tokio::runtime::Handle;
use tokio::task::{AbortHandle, JoinError, JoinHandle, JoinSet};

/// A future whose code stays in the crate that created it. Other crates only call it.
pub type BoxFuture<'a, T> = Pin<Box<dyn Future<Output = T> + Send + 'a>>;

/// The result of any task.
pub(crate) type AnyResult = Box<dyn Any + Send>;

/// Starts `future` as a task of the current runtime. The task continues if its handle is dropped.
///
/// # Panics
/// Outside a runtime.
pub fn spawn<T: Send + 'static>(future: impl Future<Output = T> + Send + 'static) -> Task<T> {
    spawn_on(&Handle::current(), future)
}

/// Starts `future` as a task of `runtime`. The task continues if its handle is dropped.
pub fn spawn_on<T: Send + 'static>(
    runtime: &Handle,
    future: impl Future<Output = T> + Send + 'static,
) -> Task<T> {
    Task::new(spawn_any(runtime, with_any_result(Box::pin(future))))
}

/// The handle of a task. As a future it returns the result of the task, or an error if the task has panicked or was aborted.
#[derive(Debug)]
pub struct Task<T> {
    handle: JoinHandle<AnyResult>,
    result: PhantomData<fn() -> T>,
}

impl<T> Task<T> {
    /// The result of `handle` must be a `T`.
    pub(crate) fn new(handle: JoinHandle<AnyResult>) -> Self {
        Self { handle, result: PhantomData }
    }

    /// Drops the task at its next wait. Blocking work that has begun runs to its end.
    pub fn abort(&self) {
        self.handle.abort();
    }

    /// A handle that can only abort the task.
    pub fn abort_handle(&self) -> AbortHandle {
        self.handle.abort_handle()
    }

    /// Whether the task has ended.
    pub fn is_finished(&self) -> bool {
        self.handle.is_finished()
    }
}

impl<T: 'static> Future for Task<T> {
    type Output = Result<T, JoinError>;

    fn poll(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<Self::Output> {
        Pin::new(&mut self.handle).poll(context).map(typed)
    }
}

/// Tasks with results of one type. Dropping the set aborts its tasks.
#[derive(Debug)]
pub struct TaskSet<T> {
    tasks: AnyTasks,
    result: PhantomData<fn() -> T>,
}

impl<T> Default for TaskSet<T> {
    fn default() -> Self {
        Self { tasks: AnyTasks::default(), result: PhantomData }
    }
}

impl<T: Send + 'static> TaskSet<T> {
    /// An empty set.
    pub fn new() -> Self {
        Self::default()
    }

    /// Starts `future` as a task of the current runtime.
    ///
    /// # Panics
    /// Outside a runtime.
    pub fn spawn(&mut self, future: impl Future<Output = T> + Send + 'static) -> AbortHandle {
        self.spawn_on(&Handle::current(), future)
    }

    /// Starts `future` as a task of `runtime`.
    pub fn spawn_on(
        &mut self,
        runtime: &Handle,
        future: impl Future<Output = T> + Send + 'static,
    ) -> AbortHandle {
        self.tasks.spawn(runtime, with_any_result(Box::pin(future)))
    }

    /// The number of tasks whose results have not been taken.
    pub fn len(&self) -> usize {
        self.tasks.0.len()
    }

    /// Whether all results have been taken.
    pub fn is_empty(&self) -> bool {
        self.tasks.0.is_empty()
    }

    /// Waits for the next task that ends; `None` if the set is empty. If this future is dropped, no result is lost.
    pub fn join_next(&mut self) -> impl Future<Output = Option<Result<T, JoinError>>> {
        std::future::poll_fn(|context| self.tasks.poll_next(context).map(|ended| ended.map(typed)))
    }

    /// The result of a task that has ended; `None` if no task has.
    pub fn try_join_next(&mut self) -> Option<Result<T, JoinError>> {
        self.tasks.try_next().map(typed)
    }

    /// Waits for all tasks, and returns their results in the order in which they ended.
    ///
    /// # Panics
    /// If a task has panicked or was aborted.
    pub async fn join_all(mut self) -> Vec<T> {
        let mut results = Vec::with_capacity(self.len());
        while let Some(ended) = self.join_next().await {
            results.push(ended.unwrap_or_else(|error| std::panic::resume_unwind(error.into_panic())));
        }
        results
    }

    /// Aborts all tasks. They stay in the set until they are joined.
    pub fn abort_all(&mut self) {
        self.tasks.0.abort_all();
    }

    /// Aborts all tasks, and waits until they have ended. Their results and panics are ignored.
    pub async fn shutdown(&mut self) {
        self.abort_all();
        while self.join_next().await.is_some() {}
    }
}

/// The part of a [`TaskSet`] that is the same for all types of results.
#[derive(Debug, Default)]
struct AnyTasks(JoinSet<AnyResult>);

impl AnyTasks {
    fn spawn(&mut self, runtime: &Handle, future: BoxFuture<'static, AnyResult>) -> AbortHandle {
        self.0.spawn_on(future, runtime)
    }

    fn poll_next(&mut self, context: &mut Context<'_>) -> Poll<Option<Result<AnyResult, JoinError>>> {
        self.0.poll_join_next(context)
    }

    fn try_next(&mut self) -> Option<Result<AnyResult, JoinError>> {
        self.0.try_join_next()
    }
}

pub(crate) fn spawn_any(runtime: &Handle, future: BoxFuture<'static, AnyResult>) -> JoinHandle<AnyResult> {
    runtime.spawn(future)
}

fn with_any_result<T: Send + 'static>(future: BoxFuture<'static, T>) -> BoxFuture<'static, AnyResult> {
    Box::pin(async move { Box::new(future.await) as AnyResult })
}

fn typed<T: 'static>(ended: Result<AnyResult, JoinError>) -> Result<T, JoinError> {
    ended.map(|result| *result.downcast().expect("a task returns the type that it was started with"))
}

#[cfg(test)]
mod tests {
    use std::future::pending;

    use tokio::sync::oneshot;

    use super::*;

    #[tokio::test]
    async fn a_task_returns_its_result_its_panic_or_its_abort() {
        assert_eq!(spawn(async { "seven".to_owned() }).await.expect("it ends"), "seven");
        let panicked = spawn(async { panic!("as the test wants it") }).await;
        assert!(panicked.is_err_and(|error| error.is_panic()));
        let endless = spawn(pending::<()>());
        endless.abort();
        assert!(endless.await.is_err_and(|error| error.is_cancelled()));
    }

    #[tokio::test]
    async fn a_set_returns_each_result_once() {
        let mut tasks = TaskSet::new();
        for number in 0..3 {
            tasks.spawn(async move { number });
        }
        assert_eq!(tasks.join_next().await.map(Result::ok), Some(Some(0)));
        assert_eq!(tasks.join_all().await, [1, 2]);
    }

    #[tokio::test]
    async fn dropping_a_set_drops_its_tasks() {
        let (sender, receiver) = oneshot::channel::<()>();
        let mut tasks = TaskSet::new();
        tasks.spawn(async move {
            let _sender = sender;
            pending::<()>().await;
        });
        drop(tasks);
        assert!(receiver.await.is_err());
    }
}
