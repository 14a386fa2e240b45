//! The task of a bus. It has its own clients and transactions, so the worker only starts, pauses and counts it.

use bus::Round;
use connect_model::topics::State;
use connector::Fault;

use crate::handle::{Counter, Handle, Wish};
use crate::worker::Worker;

pub(super) async fn run(worker: &Worker, handle: &Handle) -> Result<(), Fault> {
    let report = |round: Round| {
        if !round.is_waiting {
            handle.set_state(State::Running);
        }
        handle.add(Counter::Read, round.events);
        handle.add(Counter::Written, round.results);
        handle.add(Counter::DeadLetters, round.letters);
        handle.add(Counter::Commits, round.commits);
    };
    while handle.unless_stopped(worker.owning(&handle.job)).await.is_some() {
        bus::route(
            &worker.buses,
            &handle.job.connector,
            Box::pin(handle.wish_other_than(Wish::Run)),
            &report,
            &|cause| handle.set_fault(&cause),
        )
        .await?;
        handle.rest_while_paused().await;
    }
    Ok(())
}
