//! The thread on which requests are made. The hash of a part takes tens of milliseconds, for which no client of the node may wait; and the
//! library panics at some unexpected answers.

use std::thread::JoinHandle;

use io::{Blocking, TaskSet};
use remote_storage::{Cause, StoreError};
use tokio::runtime::{Builder, Handle};
use tokio::sync::oneshot;

use super::refusal::failed;

/// The thread ends when this is dropped. There is none in a simulation.
pub(super) struct Apart(Option<(Handle, oneshot::Sender<()>, JoinHandle<()>)>);

impl Apart {
    pub(super) fn new(blocking: Blocking) -> std::io::Result<Self> {
        if blocking == Blocking::Inline {
            return Ok(Self(None));
        }
        let (runtime, (end, ended)) =
            (Builder::new_current_thread().enable_all().build()?, oneshot::channel());
        let handle = runtime.handle().clone();
        let thread = std::thread::Builder::new().name("remote-storage".to_owned()).spawn(move || {
            _ = runtime.block_on(ended);
            // The resolution of a name cannot be interrupted.
            runtime.shutdown_background();
        })?;
        Ok(Self(Some((handle, end, thread))))
    }

    /// The request ends if this future is dropped.
    pub(super) async fn run<T: Send + 'static>(
        &self,
        request: impl Future<Output = object_store::Result<T>> + Send + 'static,
    ) -> Result<T, StoreError> {
        let mut task = TaskSet::new();
        task.spawn_on(&self.0.as_ref().map_or_else(Handle::current, |(handle, ..)| handle.clone()), request);
        match task.join_next().await {
            Some(Ok(outcome)) => outcome.map_err(|error| failed(&error)),
            // Its message might have a secret.
            _ => Err(Cause::Other.because("the client of the store has panicked")),
        }
    }
}

impl Drop for Apart {
    fn drop(&mut self) {
        if let Some((_, end, thread)) = self.0.take() {
            drop(end);
            _ = thread.join();
        }
    }
}
