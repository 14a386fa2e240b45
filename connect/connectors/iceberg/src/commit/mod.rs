//! Adds the files of a draft to their table. Whatever an attempt ends with, the offsets in the table tell its outcome.
//!
//! A request that arrives late or twice changes nothing: it requires the snapshot on which it was built, and only one commit follows
//! each snapshot. No file is deleted, because such a request may still name it.

mod losses;
mod manifests;
mod merge;
mod snapshot;

use std::sync::Arc;
use std::time::Duration;

use connector::Fault;
use serde_json::json;
use uuid::Uuid;

pub(crate) use self::losses::Losses;
use self::manifests::Manifests;
use crate::catalog::Catalog;
use crate::draft::Draft;
use crate::name::Name;
use crate::offsets::{TableOffsets, Verdict};
use crate::settings::Rules;
use crate::stores::Stores;
use crate::table::Table;

/// In one call. The worker then shows the fault, and calls again.
const ATTEMPTS_MAX: u64 = 6;
/// Each attempt adds this time to the longest pause.
const PAUSE_MS: u64 = 100;

/// The tables of a task, and their files.
pub(crate) struct Warehouse {
    pub(crate) rules: Arc<Rules>,
    pub(crate) catalog: Arc<Catalog>,
    pub(crate) stores: Stores,
    pub(crate) losses: Losses,
}

impl Warehouse {
    pub(crate) async fn load(&self, name: &Name) -> Result<Option<Table>, Fault> {
        self.catalog.load(name, &self.rules.offsets_property).await
    }

    /// Stores some files of a draft, if it still fits its table.
    pub(crate) async fn store(&self, draft: &mut Draft) -> Result<Verdict, Fault> {
        let Some(table) = self.load(&draft.table.name).await? else { return Ok(Verdict::Outdated) };
        let verdict = draft.judge(&table);
        if verdict == Verdict::Fits {
            draft.store_some(table.into(), &self.stores).await?;
        }
        Ok(verdict)
    }

    /// Commits a draft whose files are stored, if it still fits its table. After a fault, the call can be repeated.
    pub(crate) async fn commit(&self, draft: &Draft) -> Result<Verdict, Fault> {
        let (mut failure, mut attempts) = (None, 0);
        loop {
            let Some(table) = self.load(&draft.table.name).await? else { return Ok(Verdict::Outdated) };
            match (draft.judge(&table), failure) {
                // Only another writer is a reason to try again at once.
                (Verdict::Fits, Some((version, fault)))
                    if version == table.version || attempts == ATTEMPTS_MAX =>
                {
                    return Err(fault);
                }
                (Verdict::Fits, _) => attempts += 1,
                (verdict, _) => return Ok(verdict),
            }
            let needs_history = attempts == 1 && losses::needs_history(&table, &self.rules)?;
            let history = if needs_history { self.history(&table.name).await } else { None };
            self.losses.check(history.as_ref().unwrap_or(&table), &draft.spans, &self.rules)?;
            let Err(fault) = self.attempt(&table, draft, attempts).await else {
                return Ok(Verdict::Committed);
            };
            if fault.pause.is_some() {
                return Err(fault);
            }
            failure = Some((table.version, fault));
            tokio::time::sleep(Duration::from_millis(random() % (attempts * PAUSE_MS))).await;
        }
    }

    /// A history can be too large to load. Only a warning depends on it, so the commit continues without it.
    async fn history(&self, name: &Name) -> Option<Table> {
        self.catalog.load_history(name, &self.rules.offsets_property).await.unwrap_or_else(|fault| {
            tracing::warn!(table = %name, cause = fault.cause, "the table is not checked for a rollback");
            None
        })
    }

    async fn attempt(&self, table: &Table, draft: &Draft, number: u64) -> Result<(), Fault> {
        let (branch, property) = (&self.rules.of(&table.name).branch, &self.rules.offsets_property);
        let parent = table.parent(branch)?;
        let manifests = Manifests { table, stores: &self.stores, snapshot_id: (random() >> 1).cast_signed() };
        let mut list = manifests.of(parent).await?;
        // A merge takes time, and could lose each race with other writers.
        if number == 1 {
            list = manifests.merge(list).await?;
        }
        list.extend(manifests.add(&draft.stored).await?);
        let mut snapshot = manifests.snapshot(parent, list, &draft.stored).await?;
        // The offsets of all tasks in each snapshot would let the metadata grow fast.
        snapshot["summary"][property] = TableOffsets::default().behind(&draft.spans).text().into();
        let properties = json!({
            property: table.offsets.behind(&draft.spans).text(),
            &self.rules.snapshot_property: format!("{}@{}", manifests.snapshot_id, snapshot["timestamp-ms"]),
        });
        let updates = [
            json!({ "action": "add-snapshot", "snapshot": snapshot }),
            table.moved(branch, manifests.snapshot_id),
            json!({ "action": "set-properties", "updates": properties }),
        ];
        self.catalog.update(table, &[table.unmoved(branch)], &updates).await
    }
}

fn random() -> u64 {
    let (high, low) = Uuid::new_v4().as_u64_pair();
    high ^ low
}
