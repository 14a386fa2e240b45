//! A broker runs one check and one other job at a time, in a task of its own. So a restore goes on if its client goes away, and
//! `milena backup` does not wait for it.

use std::sync::Arc;
use std::time::Duration;

use broker::TopicCreation;
use broker::tiered_storage::{
    Catalogs, Deletions, Limits, Ownership, Resumption, TierContext, TieredStorage,
};
use futures_util::future::join;
use protocol::private_messages::restore_request::RestoreRequest;
use protocol::private_messages::restore_response::RestoreResponse;
use tokio::sync::{Notify, watch};
use types::{ErrorCode, Mutex, Uuid};

use super::{Action, Failed, Restore};
use crate::Backups;

const LISTINGS_MAX: u32 = 5;
const ANSWER_WAIT: Duration = Duration::from_secs(1);

/// Runs restores, and the jobs that check, erase or take over a backup.
#[derive(Debug)]
pub struct Restores {
    tier: Arc<TierContext>,
    pub(super) backups: Arc<Backups>,
    pub(super) catalogs: Arc<Catalogs>,
    pub(super) ownership: Arc<Ownership>,
    pub(super) deletions: Arc<Deletions>,
    pub(crate) resumption: Arc<Resumption>,
    pub(super) copies: Arc<Limits>,
    checks: Slot,
    others: Slot,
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

#[io::boxed]
async fn run_jobs(restores: &Restores, slot: &Slot, creation: &TopicCreation) {
    loop {
        slot.begun.notified().await;
        let Some(job) = slot.latest.lock().clone() else { continue };
        let Job { request, report, .. } = &*job;
        let outcome = perform(restores, &job, creation).await.map_err(|Failed(reason)| reason);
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

async fn perform(restores: &Restores, job: &Job, creation: &TopicCreation) -> Result<(), Failed> {
    let Job { request, report, .. } = job;
    let Restores { tier, backups, .. } = restores;
    // The settings of closed topics show this id, so it is not the one that opens the report.
    let id = tier.ports.new_id();
    let action = Action::from_code(request.action).ok_or("the action is not known")?;
    let store = tier.segments.source(if action == Action::Restore { &request.from } else { "" })?;
    let _turns = match action {
        Action::Check => vec![backups.check_turn.lock().await],
        Action::Restore | Action::Verify => vec![backups.packs_turn.lock().await],
        Action::Erase | Action::TakeOver => backups.exclude_jobs().await.into(),
    };
    let mut listings_left = LISTINGS_MAX;
    loop {
        let attempt = Restore {
            tier,
            restores,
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

impl Restores {
    pub(crate) fn new(storage: &TieredStorage, backups: Arc<Backups>) -> Self {
        Self {
            tier: storage.tier.clone(),
            backups,
            catalogs: storage.catalogs.clone(),
            ownership: storage.ownership.clone(),
            deletions: storage.deletions.clone(),
            resumption: storage.resumption.clone(),
            copies: storage.copies.clone(),
            checks: Slot::default(),
            others: Slot::default(),
        }
    }

    /// Runs jobs until the future is dropped.
    pub(crate) async fn run(&self, creation: &TopicCreation) {
        join(run_jobs(self, &self.checks, creation), run_jobs(self, &self.others, creation)).await;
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
        let Self { checks, others, .. } = self;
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
            id: self.tier.ports.new_id(),
            request,
            has_authorizer,
            report: Mutex::default(),
            outcome: watch::Sender::new(None),
        };
        Ok(latest.insert(Arc::new(job)).clone())
    }
}
