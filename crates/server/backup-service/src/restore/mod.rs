//! `milena restore`: one broker builds the tier of each partition, and then has every replica begin where the tier ends. The rules and terms
//! are in the crate `backup`.
//!
//! | file | what |
//! |---|---|
//! | `job` | the jobs that run on this broker, and the requests that ask about them |
//! | `steps` | the order of the steps |
//! | `source` | whose catalog is restored, and that of which time |
//! | `found`, `survey`, `choice`, `plan` | what the store has; what of it is a partition's log; which topics are restored, and how |
//! | `finished` | reports the topics that an earlier attempt has opened |
//! | `shortfall` | tells a repeated command what the restore has lacked |
//! | `adoption` | takes the objects over from a source that no longer runs |
//! | `segments`, `tail` | writes the ledger, copies segments, and turns tails into segments |
//! | `groups`, `topics` | commits offsets; creates topics, prepares their replicas and opens them |
//! | `replicas` | gives the replicas their start, and those of a local topic their records |
//! | `verify`, `erase`, `take_over` | the other jobs, of `milena backup` |
//!
//! *Invariant:* a restore changes no topic that is open, and deletes no object of its source.
//! *Invariant:* a topic exists before the ledger has its segments, which would otherwise be deleted as orphans.

mod adoption;
mod choice;
mod erase;
mod finished;
mod found;
mod groups;
mod job;
mod plan;
mod replicas;
mod segments;
mod shortfall;
mod source;
mod steps;
mod survey;
mod tail;
mod take_over;
mod topics;
mod verify;

use std::ops::Range;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use broker::tiered_storage::requests::{READS_AT_ONCE, all, is_lost, retried, unless_lost};
use broker::tiered_storage::{Failed, TierContext};
use io::BoxFuture;
use metadata::MetadataImage;
use protocol::private_messages::restore_request::RestoreRequest;
use protocol::private_messages::restore_response::RestoreResponse;
use protocol::restore_codes::Action;
use remote_storage::RemoteSegments;
use tokio::time::{Instant, sleep};
use types::{Mutex, Uuid};

pub use job::Restores;
pub use replicas::restore_replicas;

/// How many partitions or topics are worked on at once.
const AT_ONCE: usize = 4;
const LOSSES_MAX: usize = 1000;
/// How many ranges of lost offsets are named for a partition.
const RANGES_MAX: usize = 10;
const PAUSE: Duration = Duration::from_millis(200);
/// How long a step waits for leaders, coordinators and the controller.
const PATIENCE: Duration = Duration::from_secs(30);

/// A restore under way.
struct Restore<'a> {
    tier: &'a TierContext,
    restores: &'a Restores,
    /// The store that is read.
    store: &'a RemoteSegments,
    id: Uuid,
    action: Action,
    request: &'a RestoreRequest,
    /// Whether this broker enforces ACLs.
    has_authorizer: bool,
    report: &'a Mutex<RestoreResponse>,
    /// Whether an object has gone since the store was listed.
    is_outdated: AtomicBool,
}

impl Restore<'_> {
    /// Whether the cluster adopts the objects and the topic ids. Otherwise it copies the objects under new ids.
    fn is_in_place(&self) -> bool {
        self.request.topic.is_none()
            && self.until_ms().is_none()
            && std::ptr::eq(self.store, &self.tier.segments)
    }

    /// Whether the job only looks at this cluster's own backup.
    fn is_check(&self) -> bool {
        matches!(self.action, Action::Check | Action::Verify)
    }

    /// A source that runs merges packs and replaces segments. After this failure, the job begins again with a new listing.
    fn object_is_gone(&self) -> Failed {
        self.is_outdated.store(true, Ordering::Relaxed);
        "an object has gone since the store was listed".into()
    }

    /// The time to which the restore goes back.
    fn until_ms(&self) -> Option<i64> {
        Some(self.request.until_ms).filter(|ms| *ms >= 0)
    }

    /// The only source whose catalogs count.
    fn named_source(&self) -> Option<Uuid> {
        match self.action {
            Action::Restore => Some(self.request.source_id).filter(|id| !id.is_zero()),
            _ => self.tier.source_id(),
        }
    }

    fn image(&self) -> Arc<MetadataImage> {
        self.tier.partitions.metadata().image()
    }

    fn tell(&self, progress: impl Into<String>) {
        self.report.lock().progress = progress.into();
    }

    fn note(&self, note: impl Into<String>) {
        self.report.lock().notes.push(note.into());
    }

    fn note_retention(&self, topic: &str, options: &str) {
        self.note(format!(
            "{topic} has unlimited retention until you run: milena topic alter {topic} {options}"
        ));
    }

    /// Reports that the store lacks something, or cannot give it.
    fn note_loss(&self, loss: String) {
        let mut report = self.report.lock();
        if report.losses.len() <= LOSSES_MAX && !report.losses.contains(&loss) {
            let loss = if report.losses.len() < LOSSES_MAX {
                loss
            } else {
                "further losses are not listed".to_owned()
            };
            report.notes.push(loss.clone());
            report.losses.push(loss);
        }
    }

    /// Reports offsets of the partition `name` that the source could not save. No object can bring them back, so a restore goes on.
    fn note_damage(&self, name: &str, Range { start, end }: Range<i64>) {
        let last = end - 1;
        self.note_loss(format!(
            "the offsets {start} to {last} of {name} were corrupted before they were saved"
        ));
    }

    /// Goes on without some records if the operator has agreed to that, or if this is a dry run.
    fn accept_loss(&self, loss: String) -> Result<(), Failed> {
        let advice =
            "put the objects back, or discard records with --at-gap keep-older or --at-gap keep-newer";
        match (self.action, self.request.at_gap) {
            (Action::Restore, 0) if self.request.is_dry_run => self.note_loss(format!("{loss}; {advice}")),
            (Action::Restore, 0) => return Err(format!("{loss}; {advice}").into()),
            _ => self.note_loss(loss),
        }
        Ok(())
    }
}

/// Reports that the restore lacks something other than records.
fn omit(report: &mut RestoreResponse, omission: String) {
    report.notes.push(omission.clone());
    report.omissions.push(omission);
}

/// The sentence for a gap in the partition `name`.
fn lack(name: &str, gap: Range<i64>) -> String {
    format!("{name}: object storage is missing the offsets {} to {}", gap.start, gap.end - 1)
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
