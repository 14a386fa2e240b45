//! Applies the rule to a store: reads the marks, decides, and writes the claims unless another task was faster.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use connector::Fault;

use super::entries::{self, Claim};
use super::rule::{Mark, Place, Progress, Stage, Verdict, decide};
use super::store::{Change, OnMismatch, Redis, Store};
use crate::server::Server;

/// A shorter wait is usual, and is not shown as a fault.
const QUIET_WAIT_MS: i64 = 2000;

/// The ids of one connector, or of one topic of a consumer group, in Redis.
pub struct Ledger {
    store: Box<dyn Store>,
    lease_ms: i64,
    /// What the store has yet to learn. No further claim comes before that.
    pub(super) unsent: Vec<Change>,
}

impl Ledger {
    /// Connects to nothing yet. A copy waits up to `lease` for its owner, and an id is forgotten after `lifetime`, at least 1 ms.
    pub fn new(server: Server, name: &str, lease: Duration, lifetime: Duration) -> Self {
        Self::with_store(Box::new(Redis::new(server, name, lifetime)), lease)
    }

    /// Whether the consumer has to work on this record, because its id is not known to be done.
    ///
    /// # Errors
    /// Temporary while another consumer works on the id, or Redis is away. Lasting if Redis refuses the login or the script.
    pub async fn begin(&mut self, claim: &Claim) -> Result<bool, Fault> {
        let verdict = self.claim(&[claim]).await?.pop().ok_or_else(|| waiting(claim))?;
        Ok(!matches!(verdict, Verdict::Copy | Verdict::Repeated))
    }

    /// Marks the id as done. Call it when the result of the work is durable.
    ///
    /// # Errors
    /// Temporary if Redis is away; the call can be repeated. Lasting if Redis refuses the login or the script.
    pub async fn finish(&mut self, claim: &Claim) -> Result<(), Fault> {
        let done = Change { expected: None, ..claim.ending(Some(Stage::Done)) };
        self.store.write(&[done], OnMismatch::Skip).await.map(drop)
    }

    pub(super) fn with_store(store: Box<dyn Store>, lease: Duration) -> Self {
        Self { store, lease_ms: lease.as_millis().try_into().unwrap_or(i64::MAX), unsent: Vec::new() }
    }

    /// The verdicts for the first claims, up to one that has to wait. No later claim is written, so no two tasks wait for each other.
    pub(super) async fn claim(&mut self, claims: &[&Claim]) -> Result<Vec<Verdict>, Fault> {
        self.settle().await?;
        let keys = Vec::from_iter(claims.iter().flat_map(|claim| claim.keys()));
        let (now_ms, values) = self.store.read(&keys).await?;
        let (found, _) = values.as_chunks::<2>();
        let owners = Vec::from_iter(found.iter().map(|[mark, _]| Mark::parse(mark)));
        let runs = owners.iter().flatten().map(|owner| owner.run.clone()).collect();
        let runs = self.progress(runs).await?;

        let (mut verdicts, mut changes, mut granted) = (Vec::new(), Vec::new(), BTreeMap::new());
        for ((claim, [mark, kept]), owner) in claims.iter().zip(found).zip(&owners) {
            let verdict = match (entries::kept_verdict(kept), granted.get(&claim.id), owner) {
                (Some(kept), ..) => kept,
                (_, Some(first), _) if claim.twin == Some(*first) => Verdict::Behind,
                // The sink may reject the first record, and take this one.
                (_, Some(_), _) => break,
                (_, None, None) => Verdict::New,
                (_, None, Some(owner)) => decide(&claim.mark, owner, runs[&owner.run], self.lease_ms),
            };
            if let (Verdict::Wait, Some(Mark { run, .. })) = (verdict, owner) {
                match runs[run].awaited_ms {
                    None => changes.push(entries::wish(run, runs[run].committed, now_ms)),
                    Some(QUIET_WAIT_MS..) if verdicts.is_empty() => return Err(waiting(claim)),
                    Some(_) => {}
                }
                break;
            }
            if matches!(verdict, Verdict::New | Verdict::Doubt) {
                granted.insert(&claim.id, claim.mark.place.offset);
            }
            changes.extend(claim.changes(verdict, mark));
            verdicts.push((verdict, changes.len()));
        }
        let written =
            if changes.is_empty() { 0 } else { self.store.write(&changes, OnMismatch::Stop).await? };
        Ok(verdicts
            .into_iter()
            .map_while(|(verdict, needed)| (needed <= written).then_some(verdict))
            .collect())
    }

    pub(super) async fn progress(
        &mut self,
        runs: BTreeSet<String>,
    ) -> Result<BTreeMap<String, Progress>, Fault> {
        if runs.is_empty() {
            return Ok(BTreeMap::new());
        }
        let keys = Vec::from_iter(runs.iter().flat_map(|run| entries::run_keys(run)));
        let (now_ms, values) = self.store.read(&keys).await?;
        let progress = values.as_chunks().0.iter().map(|values| entries::progress(values, now_ms));
        Ok(runs.into_iter().zip(progress).collect())
    }

    pub(super) async fn settle(&mut self) -> Result<(), Fault> {
        if !self.unsent.is_empty() {
            self.store.write(&self.unsent, OnMismatch::Skip).await?;
            self.unsent.clear();
        }
        Ok(())
    }
}

fn waiting(claim: &Claim) -> Fault {
    let Place { partition, offset } = claim.mark.place;
    Fault::temporary(format!(
        "the record at offset {offset} of partition {partition} waits for another with its id"
    ))
}
