//! Which changes the stream leaves to an interrupted snapshot.

use std::collections::BTreeSet;

use connector::Fault;

use super::reading::Order;
use crate::events::Table;
use crate::position::{Place, Progress};
use crate::server::Session;
use crate::values::Cell;

/// The rows that an interrupted snapshot has yet to read. It will see their inserts and updates, so the stream leaves these out.
/// Deletes are reported: without exactly once, Kafka can have rows beyond the offset.
pub(super) struct Unread {
    pub(super) view: Place,
    /// As `database.table`, with the one that is partly read.
    pub(super) tables: BTreeSet<String>,
}

impl Unread {
    /// If the key of the partly read table has changed, `progress` returns to its first row.
    pub(super) async fn contains(
        &self,
        side: &mut Session,
        table: &Table,
        row: &[Cell<'_>],
        progress: &mut Progress,
    ) -> Result<bool, Fault> {
        let path = &table.shape.path;
        if !self.tables.contains(path) || progress.row.is_empty() || !progress.is_within(path) {
            return Ok(self.tables.contains(path));
        }
        let order = Order::of(table);
        if order.identity == progress.order {
            match order.follows(side, row, &progress.row).await {
                // A column of the key has another name by now.
                Err(fault) if fault.has_code("1054") => {}
                answer => return answer,
            }
        }
        progress.row.clear();
        Ok(true)
    }
}

impl Progress {
    /// Whether the table is the one that is partly read.
    pub(super) fn is_within(&self, table: &str) -> bool {
        self.order.strip_prefix(table).is_some_and(|rest| rest.starts_with(':'))
    }
}
