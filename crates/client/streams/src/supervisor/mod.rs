//! The first and last thread of an instance. It owns the runtime of the clients, and starts and joins all other threads.

mod bounded;
mod chores;
mod member_config;
mod start;
mod topics;

use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::Arc;
use std::thread::Scope;
use std::time::Duration;

use tokio::sync::mpsc;
use tokio::time::sleep;

use crate::error::StreamsError;
use crate::restore::{self, Restores};
use crate::shared::{Phase, Shared};
use crate::state::Identity;
use crate::worker::Worker;
pub(crate) use start::{Launch, Span};

/// How long a stop waits for the cluster.
const STOP_TIMEOUT: Duration = Duration::from_secs(30);

/// Runs an instance on this thread until it has stopped. `started` gets it as soon as the cluster has answered.
pub(crate) fn run(launch: Launch, started: impl FnOnce(Result<Arc<Shared>, StreamsError>)) {
    let (network, shared, identity) = match start::prepare(launch) {
        Ok(prepared) => prepared,
        Err(error) => return started(Err(error)),
    };
    started(Ok(shared.clone()));
    let timed = shared.clone();
    let deadline = io::spawn_on(&shared.network, async move {
        timed.reached(Phase::Stopping).await;
        sleep(STOP_TIMEOUT).await;
        timed.enter(Phase::Abandoning);
    });
    guard(&shared, || {
        std::thread::scope(|scope| {
            spawn_all(scope, &shared, &identity);
            guard(&shared, || shared.block_until(Phase::Stopping, supervise(&shared)).unwrap_or(Ok(())));
            shared.enter(Phase::Stopping);
        });
        shared.block_until(Phase::Abandoning, chores::purge(&shared));
        Ok(())
    });
    deadline.abort();
    // Its tasks may hold leases.
    drop(network);
    shared.states.close();
    shared.enter(Phase::Stopped);
}

async fn supervise(shared: &Shared) -> Result<(), StreamsError> {
    tokio::select! {
        biased;
        over = bounded::until_over(shared) => over,
        failure = chores::repeat(shared) => Err(failure),
        failure = topics::follow(shared) => Err(failure),
    }
}

fn spawn_all<'a>(scope: &'a Scope<'a, '_>, shared: &'a Arc<Shared>, identity: &Identity) {
    let spawn = |name: String, work: Box<dyn FnOnce() -> Result<(), StreamsError> + Send + 'a>| {
        if let Err(error) =
            std::thread::Builder::new().name(name).spawn_scoped(scope, move || guard(shared, work))
        {
            shared.fail(StreamsError::system(error));
        }
    };
    match shared.topology.describe().global_stores.is_empty() {
        true => shared.enter(Phase::Running),
        false => spawn("streams-global".into(), Box::new(|| crate::global::run(shared))),
    }
    for (index, member_id) in identity.member_ids.iter().enumerate() {
        let (jobs, requests) = mpsc::unbounded_channel();
        if start::has_task_stores(&shared.topology) {
            spawn(
                format!("streams-restore-{}", index + 1),
                Box::new(move || restore::run(shared, index, requests)),
            );
        }
        let member = Arc::new(member_config::of(shared, &identity.process_id, index, member_id));
        let worker = Worker { shared: shared.clone(), index, member, restores: Restores(jobs) };
        spawn(format!("streams-{}", index + 1), Box::new(|| worker.run()));
    }
}

/// Stops the whole instance if `work` fails or panics.
fn guard(shared: &Shared, work: impl FnOnce() -> Result<(), StreamsError>) {
    let _network = shared.network.enter();
    let result = catch_unwind(AssertUnwindSafe(work));
    if let Err(error) = result.unwrap_or_else(|_| Err(StreamsError::system("a thread has panicked"))) {
        tracing::warn!(%error, "the instance stops");
        shared.fail(error);
    }
}
