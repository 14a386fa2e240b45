//! Rows that a store cannot take: its codec refuses them, or they exceed a limit of the storage or of the changelog.
//!
//! A store must not differ from its changelog, so such a row is refused before anything is written. If the policy for producing
//! errors skips it, a [`Halt`] without a failure ends the work of the operator, and [`Context::contain`] lets the others continue.

use super::Context;
use crate::error::{BoxError, Flow, Halt, Stage};
use crate::graph::StoreId;
use crate::record::RawRecord;
use crate::state::admit_key;

impl Context<'_> {
    /// Ends the work of an operator on the current record. Unless that may be skipped, the task stops in `stage`.
    #[cold]
    pub(crate) fn refuse(&mut self, stage: Stage, cause: BoxError) -> Halt {
        if !self.task.skips_refused_rows {
            return self.halt(stage, cause);
        }
        if !self.task.is_tentative {
            // If the dead letter fails, the task keeps that error.
            let _ = self.fail(Stage::Producing, None, cause);
        }
        Halt
    }

    /// Whether a store takes what `write` gives it. A refusal counts as no drop, because the operator has another way.
    pub(crate) fn is_taken(&mut self, write: impl FnOnce(&mut Self) -> Flow) -> Flow<bool> {
        self.task.is_tentative = true;
        let written = self.unless_skipped(write);
        self.task.is_tentative = false;
        Ok(written?.is_some())
    }

    /// Refuses a changelog record that would stop the task later. A task that stops in any case needs no check.
    pub(crate) fn admit(&mut self, id: StoreId, record: &RawRecord<'_>) -> Flow {
        if !self.task.skips_refused_rows {
            return Ok(());
        }
        let admitted =
            admit_key(record).map_err(BoxError::from).and_then(|()| self.ask_changelog(id, record));
        admitted.map_err(|cause| self.refuse(Stage::State, cause))
    }

    /// Why a changelog refuses the time of an input record. Such a time must not close the windows of all other records.
    pub(crate) fn objection_to_time(&self, timestamp: i64) -> Option<BoxError> {
        if timestamp <= self.now_ms || !self.task.skips_refused_rows {
            return None;
        }
        let record = RawRecord::new(None, None, timestamp);
        self.task.stores.open.iter().find_map(|store| self.ask_changelog(store.id, &record).err())
    }

    fn ask_changelog(&self, id: StoreId, record: &RawRecord<'_>) -> Result<(), BoxError> {
        if self.is_logged(id) { self.output.admit(&self.graph.stores[id.0].topic, record) } else { Ok(()) }
    }
}
