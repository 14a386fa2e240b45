//! Finds out whether this cluster owns the objects under its source id. The rule is `backup::Standing`.
//!
//! | file | what |
//! |---|---|
//! | `markers` | the objects through which clusters tell each other |
//! | `look` | compares the markers with the ledger; asks at the start whether a twin runs |
//! | `stamp_driver` | writes stamps, and answers claims |
//! | `admission` | keeps records out of saved topics until the first look |
//!
//! *Invariant:* a broker begins a deletion, a catalog, a tail or a pack only within [`LEASE`] of a look that has found it the owner.

mod admission;
mod look;
pub mod markers;
mod stamp_driver;

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicI64, Ordering};
use std::time::Duration;

use backup::{Replacement, Standing};
use protocol::private_messages::marker::Marker;
use remote_storage::{Cause, StoreError};
use tokio::sync::{MutexGuard, watch};
use tokio::time::Instant;
use types::Uuid;

use super::{Catalogs, TierContext};

/// How long a broker relies on its last look at the markers.
const LEASE: Duration = Duration::from_secs(5);
/// For so long after a take-over, a starting broker compares all saved logs with the store.
const DOUBT_MS: i64 = 7 * 24 * 3_600_000;
/// The stamp by which a replaced cluster remembers that. No owner marker has it.
const REPLACED: Uuid = Uuid::from_halves(0, 2);
pub(super) const FORGETFUL: &str = "the metadata have lost their latest changes, so a missing topic may never have been deleted; check the topics and their retention, and run: milena backup --take-over";

/// Whether this cluster owns its objects in the store.
#[derive(Debug)]
pub struct Ownership {
    tier: Arc<TierContext>,
    catalogs: Arc<Catalogs>,
    /// Held during a look or a stamp.
    memory: tokio::sync::Mutex<Memory>,
    /// `None` until a look has ended, and `Some(None)` until one has succeeded.
    standing: watch::Sender<Option<Option<Standing>>>,
    was_stopped: AtomicBool,
    /// Whether the logs of the start are open.
    has_started: AtomicBool,
    has_read_marker: AtomicBool,
    chains_from_ms: AtomicI64,
}

/// What this process knows about one source id.
#[derive(Debug, Default)]
struct Memory {
    source: Uuid,
    /// When the last successful look began, and its result.
    looked: Option<(Instant, Standing)>,
    /// When the last look ended, if it failed.
    failure: Option<(Instant, StoreError)>,
    /// The owner marker at the last look.
    marker: Option<Marker>,
    /// Whether it is certain that no twin ran when this process started.
    is_settled: bool,
    /// A stamp that may be in the ledger, but not in the store yet.
    unpublished: Option<Uuid>,
    /// The last claim that this process has written or answered.
    claim: Option<Uuid>,
}

impl Ownership {
    pub(super) fn new(tier: Arc<TierContext>, catalogs: Arc<Catalogs>) -> Self {
        let (memory, standing, was_stopped, has_started, has_read_marker, chains_from_ms) =
            Default::default();
        Self { tier, catalogs, memory, standing, was_stopped, has_started, has_read_marker, chains_from_ms }
    }

    /// The result of the last successful look.
    pub fn known(&self) -> Option<Standing> {
        self.standing.borrow().flatten()
    }

    /// Whether this broker is the only one, and has started on the disks of an orderly stop.
    pub(super) fn was_stopped(&self) -> bool {
        self.was_stopped.load(Ordering::Relaxed)
    }

    /// Chains that began earlier may be of another history, or gone. The owner marker keeps this time.
    pub fn chains_from_ms(&self) -> i64 {
        self.chains_from_ms.load(Ordering::Relaxed)
    }

    /// Whether the store has answered, but no look has succeeded.
    fn awaits_ledger(&self) -> bool {
        self.known().is_none() && self.has_read_marker.load(Ordering::Relaxed)
    }

    /// Waits until a look has ended.
    pub(super) async fn looked(&self) {
        _ = self.standing.subscribe().wait_for(Option::is_some).await;
    }

    /// Why this cluster is not the owner, as far as it is known.
    pub fn replacement(&self) -> Option<Replacement> {
        self.known()?.replacement()
    }

    /// Fails if this cluster may not write to the store, or if the store does not tell. After a crash, the first call takes seconds.
    #[io::boxed]
    pub async fn check_owner(&self) -> Result<Standing, StoreError> {
        let asked_at = Instant::now();
        let Some(mut memory) = self.owner_memory().await else { return Ok(Standing::Owner) };
        // Those who have waited for a failing look do not repeat it one after another, and a store that is away gets few requests.
        let is_current = |(at, error): &&(Instant, StoreError)| {
            *at > asked_at || error.cause != Cause::Other && at.elapsed() < markers::CLAIM_INTERVAL
        };
        if let Some((_, error)) = memory.failure.as_ref().filter(is_current) {
            return Err(error.clone());
        }
        match memory.looked {
            Some((at, standing))
                if at.elapsed() < LEASE && (memory.is_settled || standing.replacement().is_some()) =>
            {
                allowed(standing)
            }
            _ => allowed(self.settle(&mut memory).await?),
        }
    }

    /// Like [`Self::check_owner`] for objects with new names. Any earlier look is enough: a store that takes objects but gives none must not
    /// fill the disks. Without one, a restore could take a stranger's segment for the newest.
    #[io::boxed]
    pub async fn check_not_replaced(&self) -> Result<(), StoreError> {
        let checked = self.check_owner().await;
        self.known().map_or(checked, allowed).map(drop)
    }

    /// `None` without a ledger, and for the format that cannot be restored.
    async fn owner_memory(&self) -> Option<MutexGuard<'_, Memory>> {
        let source = self.tier.source_id().filter(|_| self.tier.has_backups())?;
        let mut memory = self.memory.lock().await;
        if memory.source != source {
            *memory = Memory { source, ..Memory::default() };
        }
        Some(memory)
    }

    fn last_stamp(&self) -> Option<Uuid> {
        self.tier.ledger.shards().ok()?[0].state().stamps.back().copied()
    }

    /// Each partition begins a chain that replaces none.
    fn archive_anew(&self) {
        self.chains_from_ms.fetch_max(self.catalogs.after_last_catalog_ms(), Ordering::Relaxed);
    }

    /// Acts on the result of a look.
    fn publish(&self, standing: Standing) {
        let earlier = self.standing.send_replace(Some(Some(standing))).flatten();
        let since_take_over_ms = self.tier.ports.clock.now_ms().saturating_sub(self.chains_from_ms());
        match (earlier.and_then(Standing::replacement), standing.replacement()) {
            (None, Some(reason)) => {
                tracing::error!(code = "remote-storage", %reason, "this cluster does not own its objects: it changes none, and takes no records for them")
            }
            (Some(reason), None) => {
                tracing::info!("this cluster owns its objects again");
                // A take-over has done that in its marker.
                if reason != Replacement::Overtaken {
                    self.archive_anew();
                }
                self.tier.problems.forget();
                self.doubt_logs();
            }
            // The cluster may have ended before its logs had gone on from the store.
            (None, None) if earlier.is_none() && since_take_over_ms < DOUBT_MS => self.doubt_logs(),
            _ => {}
        }
        let replaced = standing.replacement().map(|it| (it, self.tier.selection()));
        self.tier.partitions.context().bucket.with_fence(|fence| {
            fence.replaced = replaced;
            fence.unconfirmed.clear();
        });
        let deletes = if standing == Standing::Forgetful { Err(FORGETFUL.into()) } else { Ok(()) };
        self.tier.problems.note("nothing is deleted from object storage", deletes);
    }

    /// After a take-over, any log may be older than the store.
    fn doubt_logs(&self) {
        self.tier.partitions.all().iter().filter(|it| self.tier.may_be_saved(it)).for_each(|it| it.doubt());
        self.tier.partitions.context().bucket.held.notify_one();
    }
}

fn allowed(standing: Standing) -> Result<Standing, StoreError> {
    standing.replacement().map_or(Ok(standing), |reason| Err(Cause::Denied.because(reason)))
}
