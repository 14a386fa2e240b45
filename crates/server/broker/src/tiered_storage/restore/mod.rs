//! `milena restore`: one broker builds the tier of each partition, and then has every replica begin where the tier ends. The rules and terms
//! are in the crate `backup`.
//!
//! | file | what |
//! |---|---|
//! | `job` | the restore that runs on this broker, and the requests that ask about it |
//! | `steps` | the order of the steps |
//! | `found`, `survey`, `plan` | what the store has; what of it is a partition's log; which topics are restored |
//! | `finished` | reports the topics that an earlier attempt has opened |
//! | `adoption` | takes the objects over from a source that no longer runs |
//! | `segments`, `tail` | writes the ledger, copies segments, and turns tails into segments |
//! | `groups`, `topics` | commits offsets; creates topics, prepares their replicas and opens them |
//!
//! *Invariant:* a restore changes no topic that is open, and deletes no object of its source.
//! *Invariant:* a topic exists before the ledger has its segments, which would otherwise be deleted as orphans.

mod adoption;
mod finished;
mod found;
mod groups;
mod job;
mod plan;
mod segments;
mod steps;
mod survey;
mod tail;
mod topics;

use std::sync::Arc;
use std::time::Duration;

use futures_util::{StreamExt, TryStreamExt, stream};
use io::BoxFuture;
use metadata::MetadataImage;
use protocol::private_messages::restore_request::RestoreRequest;
use protocol::private_messages::restore_response::RestoreResponse;
use remote_storage::{Cause, RemoteSegments, StoreError};
use tokio::time::{Instant, sleep};
use types::{Mutex, Uuid};

use super::TieredStorage;
use super::backups::Failed;
pub(super) use job::Jobs;
pub use job::run;
pub use topics::restore_replicas;

/// How many partitions or topics are worked on at once, and how many small reads each of them has under way.
const AT_ONCE: usize = 4;
const READS_AT_ONCE: usize = 16;
const PAUSE: Duration = Duration::from_millis(200);
/// How long a step waits for leaders, coordinators and the controller.
const PATIENCE: Duration = Duration::from_secs(30);

/// A restore under way.
struct Restore<'a> {
    tier: &'a TieredStorage,
    /// The store that is read.
    store: &'a RemoteSegments,
    id: Uuid,
    request: &'a RestoreRequest,
    report: &'a Mutex<RestoreResponse>,
}

impl Restore<'_> {
    /// Whether the cluster adopts the objects and the topic ids. Otherwise it copies the objects under new ids.
    fn is_in_place(&self) -> bool {
        self.request.topic.is_none() && std::ptr::eq(self.store, &self.tier.segments)
    }

    fn image(&self) -> Arc<MetadataImage> {
        self.tier.partitions.metadata().image()
    }

    /// The metadata with all that the controller has committed.
    #[io::boxed]
    async fn current_image(&self) -> Result<Arc<MetadataImage>, Failed> {
        match self.tier.partitions.metadata().catch_up(&self.tier.controller).await {
            true => Ok(self.image()),
            false => Err("no controller answers".into()),
        }
    }

    fn tell(&self, progress: impl Into<String>) {
        self.report.lock().progress = progress.into();
    }

    fn note(&self, note: impl Into<String>) {
        self.report.lock().notes.push(note.into());
    }

    /// Goes on without some records if the operator has agreed to that, or if this is a dry run.
    fn accept_loss(&self, loss: String) -> Result<(), Failed> {
        let advice =
            "put the objects back, or give up records with --at-gap keep-older or --at-gap keep-newer";
        match self.request.at_gap {
            0 if self.request.is_dry_run => self.note(format!("{loss}; {advice}")),
            0 => return Err(format!("{loss}; {advice}").into()),
            _ => self.note(loss),
        }
        Ok(())
    }
}

/// The results in the order of `work`, of which `at_once` run at a time; or the first error.
fn all<'a, T: Send + 'a, E: Send + 'a>(
    work: Vec<BoxFuture<'a, Result<T, E>>>,
    at_once: usize,
) -> BoxFuture<'a, Result<Vec<T>, E>> {
    Box::pin(stream::iter(work).buffered(at_once).try_collect())
}

/// Repeats a request to a store a few times, unless the object is missing.
fn retried<'a, T: Send + 'a>(
    request: impl Fn() -> BoxFuture<'a, Result<T, StoreError>> + Send + 'a,
) -> BoxFuture<'a, Result<T, StoreError>> {
    Box::pin(async move {
        for attempt in 0..4 {
            match request().await {
                Err(error) if error.cause != Cause::NotFound => sleep(attempt * PAUSE).await,
                outcome => return outcome,
            }
        }
        request().await
    })
}

/// Repeats a step in the cluster for [`PATIENCE`].
async fn patiently<'a>(
    step: &(dyn Fn() -> BoxFuture<'a, Result<(), Failed>> + Sync + 'a),
) -> Result<(), Failed> {
    let began = Instant::now();
    loop {
        match step().await {
            Err(_) if began.elapsed() < PATIENCE => sleep(PAUSE).await,
            outcome => return outcome,
        }
    }
}

fn is_lost(error: &StoreError) -> bool {
    matches!(error.cause, Cause::NotFound | Cause::Damaged)
}
