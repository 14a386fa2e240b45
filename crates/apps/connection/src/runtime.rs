//! The runtime on which a command talks to a cluster.

use std::pin::Pin;

use terminal::failure::Failure;
use tokio::runtime::{Handle, Runtime};

type Work<'a> = Pin<Box<dyn Future<Output = ()> + 'a>>;

/// Threads for the network; the calling thread reads the input or prints.
pub fn runtime() -> Result<Runtime, Failure> {
    tokio::runtime::Builder::new_multi_thread()
        .worker_threads(2)
        .thread_name("client")
        .enable_all()
        .build()
        .map_err(no_threads)
}

/// Runs a command's work to its end. The future is boxed, so that the program contains the code of the runtime once, and not once
/// for each command.
pub fn block_on<T>(runtime: &Runtime, work: impl Future<Output = T>) -> T {
    boxed(work, |work| run_on(runtime, work))
}

/// The same as [`block_on`], for a runtime that another thread drives.
pub fn block_in<T>(runtime: &Handle, work: impl Future<Output = T>) -> T {
    boxed(work, |work| run_in(runtime, work))
}

fn boxed<T>(work: impl Future<Output = T>, run: impl FnOnce(Work<'_>)) -> T {
    let mut done = None;
    run(Box::pin(async { done = Some(work.await) }));
    done.expect("a runtime returns when the work is done")
}

fn run_on(runtime: &Runtime, work: Work<'_>) {
    runtime.block_on(work);
}

fn run_in(runtime: &Handle, work: Work<'_>) {
    runtime.block_on(work);
}

/// The failure of a command that cannot start its threads.
pub fn no_threads(error: std::io::Error) -> Failure {
    Failure::runtime("threads", format!("cannot start threads: {error}"))
}
