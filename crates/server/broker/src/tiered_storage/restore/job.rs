//! A broker runs one restore at a time, in a task of its own. So a restore goes on if its client goes away.

use std::sync::Arc;
use std::time::Duration;

use protocol::private_messages::restore_request::RestoreRequest;
use protocol::private_messages::restore_response::RestoreResponse;
use tokio::sync::{Notify, watch};
use types::{Mutex, Uuid};

use super::{Action, Failed, PACK_IS_GONE, Restore};
use crate::TopicCreation;
use crate::tiered_storage::TieredStorage;

const LISTINGS_MAX: u32 = 5;
const ANSWER_WAIT: Duration = Duration::from_secs(1);

#[derive(Debug, Default)]
pub(in crate::tiered_storage) struct Jobs {
    latest: Mutex<Option<Arc<Job>>>,
    begun: Notify,
}

#[derive(Debug)]
struct Job {
    id: Uuid,
    request: RestoreRequest,
    report: Mutex<RestoreResponse>,
    outcome: watch::Sender<Option<Result<(), String>>>,
}

/// Keeps the backup, lets logs go on from it, and runs restores, until the future is dropped.
#[io::boxed]
pub async fn run(tier: Arc<TieredStorage>, creation: TopicCreation) {
    futures_util::future::join3(
        tier.keep_backups(&creation),
        tier.resume_logs(),
        run_restores(&tier, &creation),
    )
    .await;
}

async fn run_restores(tier: &TieredStorage, creation: &TopicCreation) {
    loop {
        tier.restores.begun.notified().await;
        let Some(job) = tier.restores.latest.lock().clone() else { continue };
        let Job { request, report, .. } = &*job;
        // The settings of closed topics show this id, so it is not the one that opens the report.
        let id = tier.ports.new_id();
        let attempt = || async {
            let actions = [Action::Restore, Action::Check, Action::Verify, Action::Erase, Action::TakeOver];
            let action = actions
                .into_iter()
                .find(|it| *it as i8 == request.action)
                .ok_or("the action is not known")?;
            let store = tier.segments.source(if action == Action::Restore { &request.from } else { "" })?;
            let job = Restore { tier, store, id, action, request, report };
            let _turn = tier.backups.packs_turn.lock().await;
            match action {
                Action::Restore => job.run(creation).await,
                Action::Check | Action::Verify => job.check_own().await,
                Action::Erase => job.erase(creation).await,
                Action::TakeOver => job.take_over().await,
            }
        };
        let mut listings_left = LISTINGS_MAX;
        let outcome = loop {
            listings_left -= 1;
            match attempt().await.map_err(|Failed(reason)| reason) {
                Err(reason) if reason.starts_with(PACK_IS_GONE) && listings_left > 0 => {
                    *report.lock() = RestoreResponse::default()
                }
                outcome => break outcome,
            }
        };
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

impl TieredStorage {
    /// Begins a restore, unless the same one is under way. Returns its report, or after a second its progress.
    ///
    /// # Errors
    /// The reason for the operator.
    #[io::boxed]
    pub async fn restore(
        &self,
        request: RestoreRequest,
        has_authorizer: bool,
    ) -> Result<RestoreResponse, String> {
        let job = self.job_for(request)?;
        _ = tokio::time::timeout(ANSWER_WAIT, job.outcome.subscribe().wait_for(Option::is_some)).await;
        let (outcome, report) = (job.outcome.borrow().clone(), job.report.lock());
        match outcome {
            Some(outcome) => outcome.map(|()| {
                let mut done = RestoreResponse { is_done: true, ..report.clone() };
                done.notes.extend(backup::note_on_acls(done.acls, has_authorizer));
                done
            }),
            None => Ok(RestoreResponse {
                job_id: job.id,
                progress: report.progress.clone(),
                ..Default::default()
            }),
        }
    }

    fn job_for(&self, request: RestoreRequest) -> Result<Arc<Job>, &'static str> {
        let mut latest = self.restores.latest.lock();
        if !request.job_id.is_zero() {
            return latest
                .clone()
                .filter(|job| job.id == request.job_id)
                .ok_or("the broker no longer knows this restore; run the command again");
        }
        if let Some(job) = latest.clone().filter(|job| job.outcome.borrow().is_none()) {
            return Some(job).filter(|job| job.request == request).ok_or("another restore is under way");
        }
        self.restores.begun.notify_one();
        let job = Job {
            id: self.ports.new_id(),
            request,
            report: Mutex::default(),
            outcome: watch::Sender::new(None),
        };
        Ok(latest.insert(Arc::new(job)).clone())
    }
}
