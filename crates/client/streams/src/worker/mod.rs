//! A worker: a thread that is a member of the group, and runs its active tasks.
//!
//! There is one way to recover, whether a transaction has failed, its outcome is unknown, or the member was
//! fenced: the worker drops its session, and begins a new one. Stores have only committed state, so the new
//! session restores the tails of the changelogs, and continues at the committed offsets.

mod active;
mod bell;
mod continuity;
mod copartition;
mod deliveries;
mod inputs;
mod limits;
mod membership;
mod opening;
mod quiet;
mod session;
mod sink;
mod starts;
mod tasks;
mod writer;

use std::sync::Arc;

use client::group::streams::MemberConfig;
use tokio::time::{Instant, sleep};

use crate::error::{Fault, StreamsError};
use crate::group::{Member, Seat};
use crate::metrics::WorkerMetrics;
use crate::restore::Restores;
use crate::rules::patience::Patience;
use crate::rules::refusals::Refusals;
use crate::shared::{Phase, Shared};
use session::Session;
use writer::Writer;

pub(crate) struct Worker {
    pub shared: Arc<Shared>,
    pub index: usize,
    pub member: Arc<MemberConfig>,
    pub restores: Restores,
}

impl Worker {
    /// Runs until the instance stops.
    pub fn run(self) -> Result<(), StreamsError> {
        let shared = &*self.shared;
        shared.block_until(Phase::Running, std::future::pending::<()>());
        let seat = Seat::new(self.shared.clone(), self.member.clone(), self.index);
        let (mut patience, mut refusals) = (Patience::default(), Refusals::default());
        while !shared.is_stopping() {
            let member = seat.join();
            let after = shared.settings.task_timeout;
            let pause = match self.serve(&member, &mut patience, &mut refusals) {
                Ok(()) => Ok(None),
                Err(Fault::Fatal(error)) => Err(error),
                Err(Fault::Transient(problem)) if shared.is_stopping() => {
                    Err(StreamsError::Uncommitted(problem))
                }
                Err(Fault::Transient(last)) => {
                    tracing::warn!(problem = last, "the worker returns to its last commit");
                    self.report(|report| {
                        report.recoveries += 1;
                        report.last_problem = Some(last.clone());
                    });
                    patience
                        .failed(Instant::now(), after)
                        .map(Some)
                        .ok_or(StreamsError::NoProgress { after, last })
                }
            };
            let continues = matches!(pause, Ok(Some(pause)) if shared.block_until(Phase::Stopping, sleep(pause)).is_some());
            // A member that joins again keeps its tasks. In a streams group, a static one releases its instance id first.
            if !continues || self.member.instance_id.is_some() {
                shared.block_until(Phase::Abandoning, member.leave());
            }
            pause?;
        }
        Ok(())
    }

    /// Runs one session. Its producer comes first, because that ends the transaction of the one before.
    fn serve(&self, member: &Member, patience: &mut Patience, refusals: &mut Refusals) -> Result<(), Fault> {
        let writer = Writer::open(&self.shared, &self.member.process_id, self.index);
        let Some(mut writer) = self.shared.block_until(Phase::Stopping, writer).transpose()? else {
            return Ok(());
        };
        let mut session = Session::new(self, member, patience);
        let result = session.run(&mut writer, refusals);
        self.report(|report| {
            (report.is_ready, report.is_at_rest) = (false, false);
            report.tasks.clear();
        });

        // Records that are still on their way must not reach a changelog after its restore.
        self.shared.block_until(Phase::Abandoning, writer.close());
        result.and(session.close())
    }

    fn report(&self, change: impl FnOnce(&mut WorkerMetrics)) {
        self.shared.reports.send_modify(|reports| change(&mut reports[self.index]));
    }
}
