//! A broker runs one check and one other job at a time, in a task of its own. So a restore goes on if its client goes away, and
//! `milena backup` does not wait for it.

use std::sync::Arc;
use std::time::Duration;

use protocol::private_messages::restore_request::RestoreRequest;
use protocol::private_messages::restore_response::RestoreResponse;
use tokio::sync::{MutexGuard, Notify, watch};
use types::{ErrorCode, Mutex, Uuid};

use super::{Action, Failed, Restore};
use crate::TopicCreation;
use crate::tiered_storage::TieredStorage;

const LISTINGS_MAX: u32 = 5;
const ANSWER_WAIT: Duration = Duration::from_secs(1);

#[derive(Debug, Default)]
pub(in crate::tiered_storage) struct Jobs {
    checks: Slot,
    others: Slot,
    /// What `packs_turn` is for the other jobs. With one lock, a check would queue behind a merge that waits for a restore.
    check_turn: tokio::sync::Mutex<()>,
}

/// Runs one job at a time.
#[derive(Debug, Default)]
struct Slot {
    latest: Mutex<Option<Arc<Job>>>,
    begun: Notify,
}

#[derive(Debug)]
struct Job {
    id: Uuid,
    request: RestoreRequest,
    has_authorizer: bool,
    report: Mutex<RestoreResponse>,
    outcome: watch::Sender<Option<Result<(), String>>>,
}

/// Keeps the backup, lets logs go on from it, and runs restores, until the future is dropped.
#[io::boxed]
pub async fn run(tier: Arc<TieredStorage>, creation: TopicCreation) {
    futures_util::future::join3(
        tier.keep_backups(&creation),
        tier.resume_logs(),
        futures_util::future::join(
            run_jobs(&tier, &tier.restores.checks, &creation),
            run_jobs(&tier, &tier.restores.others, &creation),
        ),
    )
    .await;
}

#[io::boxed]
async fn run_jobs(tier: &TieredStorage, slot: &Slot, creation: &TopicCreation) {
    loop {
        slot.begun.notified().await;
        let Some(job) = slot.latest.lock().clone() else { continue };
        let Job { request, report, .. } = &*job;
        let outcome = perform(tier, &job, creation).await.map_err(|Failed(reason)| reason);
        if !request.is_dry_run {
            // The client may be gone.
            report
                .lock()
                .notes
                .iter()
                .for_each(|note| tracing::info!(note, "a restore has a note for the operator"));
            tracing::info!(
                action = request.action,
                topic = request.topic,
                error = outcome.as_ref().err(),
                "a restore has ended"
            );
        }
        job.outcome.send_replace(Some(outcome));
    }
}

async fn perform(tier: &TieredStorage, job: &Job, creation: &TopicCreation) -> Result<(), Failed> {
    let Job { request, report, .. } = job;
    // The settings of closed topics show this id, so it is not the one that opens the report.
    let id = tier.ports.new_id();
    let action = Action::from_code(request.action).ok_or("the action is not known")?;
    let store = tier.segments.source(if action == Action::Restore { &request.from } else { "" })?;
    let _turns = match action {
        Action::Check => vec![tier.restores.check_turn.lock().await],
        Action::Restore | Action::Verify => vec![tier.backups.packs_turn.lock().await],
        Action::Erase | Action::TakeOver => tier.exclude_jobs().await.into(),
    };
    let mut listings_left = LISTINGS_MAX;
    loop {
        let attempt = Restore {
            tier,
            store,
            id,
            action,
            request,
            has_authorizer: job.has_authorizer,
            report,
            is_outdated: false.into(),
        };
        let outcome = match action {
            Action::Restore => attempt.run(creation).await,
            Action::Check | Action::Verify => attempt.check_own().await,
            Action::Erase if request.source_id.is_zero() => attempt.erase(creation).await,
            Action::Erase => attempt.erase_foreign(creation).await,
            Action::TakeOver => attempt.take_over().await,
        };
        listings_left -= 1;
        if !attempt.is_outdated.into_inner() || listings_left == 0 {
            return outcome;
        }
        *report.lock() = RestoreResponse::default();
    }
}

impl TieredStorage {
    /// Waits until no job of this broker reads packs. None begins while the guards are held.
    pub(in crate::tiered_storage) async fn exclude_jobs(&self) -> [MutexGuard<'_, ()>; 2] {
        [self.backups.packs_turn.lock().await, self.restores.check_turn.lock().await]
    }

    /// Begins a restore, unless the same one is under way. Returns its report, or after a second its progress.
    ///
    /// # Errors
    /// OPERATION_NOT_ATTEMPTED while another job runs, or else UNKNOWN_SERVER_ERROR; each with the reason for the operator.
    #[io::boxed]
    pub async fn restore(
        &self,
        request: RestoreRequest,
        has_authorizer: bool,
    ) -> Result<RestoreResponse, (ErrorCode, String)> {
        let job = self.job_for(request, has_authorizer)?;
        _ = tokio::time::timeout(ANSWER_WAIT, job.outcome.subscribe().wait_for(Option::is_some)).await;
        let (outcome, report) = (job.outcome.borrow().clone(), job.report.lock());
        match outcome {
            Some(outcome) => outcome
                .map_err(|reason| (ErrorCode::UnknownServerError, reason))
                .map(|()| RestoreResponse { is_done: true, ..report.clone() }),
            None => Ok(RestoreResponse {
                job_id: job.id,
                progress: report.progress.clone(),
                ..Default::default()
            }),
        }
    }

    fn job_for(
        &self,
        request: RestoreRequest,
        has_authorizer: bool,
    ) -> Result<Arc<Job>, (ErrorCode, String)> {
        let Jobs { checks, others, .. } = &self.restores;
        if !request.job_id.is_zero() {
            let mut known = [checks, others].into_iter().filter_map(|slot| slot.latest.lock().clone());
            let reason = "the broker no longer knows this restore; run the command again";
            return known
                .find(|job| job.id == request.job_id)
                .ok_or_else(|| (ErrorCode::UnknownServerError, reason.to_owned()));
        }
        let slot = if request.action == Action::Check as i8 { checks } else { others };
        let mut latest = slot.latest.lock();
        if let Some(job) = latest.clone().filter(|job| job.outcome.borrow().is_none()) {
            let busy = || (ErrorCode::OperationNotAttempted, "another restore is under way".to_owned());
            return Some(job).filter(|job| job.request == request).ok_or_else(busy);
        }
        slot.begun.notify_one();
        let job = Job {
            id: self.ports.new_id(),
            request,
            has_authorizer,
            report: Mutex::default(),
            outcome: watch::Sender::new(None),
        };
        Ok(latest.insert(Arc::new(job)).clone())
    }
}
