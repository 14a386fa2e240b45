//! Which changes the stream leaves to an interrupted snapshot.

use std::collections::BTreeSet;

use connector::Fault;
use postgres_connection::Connection;

use crate::database::order::Order;
use crate::pgoutput::Message;
use crate::position::{Lsn, Progress};
use crate::relation::{Cell, Oid, Relation};

/// The rows that an interrupted snapshot has yet to read. It will see their inserts and updates, so the stream leaves these out.
/// Deletes are reported: without exactly once, Kafka can have rows beyond the offset.
pub(super) struct Unread {
    pub(super) view: Lsn,
    pub(super) tables: BTreeSet<Oid>,
    /// The table that is partly read, with its last row.
    pub(super) partial: Option<(Oid, Order, Vec<String>)>,
}

impl Unread {
    pub(super) fn ends_before(&self, lsn: Lsn, message: &Message<'_>) -> bool {
        match message {
            Message::Begin { commit, .. } => *commit >= self.view,
            Message::Keepalive { .. } => lsn >= self.view,
            _ => lsn > self.view,
        }
    }

    /// Only the server knows the order of all types and collations.
    pub(super) async fn contains(
        &self,
        side: &mut Connection,
        relation: &Relation,
        row: &[Cell<'_>],
    ) -> Result<bool, Fault> {
        match &self.partial {
            Some((oid, order, last)) if *oid == relation.oid => match order.comparison(relation, row, last) {
                Some(sql) => Ok(side.row(&sql).await? == ["t"]),
                None => Ok(false),
            },
            _ => Ok(self.tables.contains(&relation.oid)),
        }
    }

    /// An update lacks the large values that it has not changed. If it may have moved its row out of the unread part, no record
    /// would ever have them, so `progress` returns to the first row of the table.
    pub(super) async fn keep_values(
        &self,
        side: &mut Connection,
        relation: &Relation,
        old: Option<&[Cell<'_>]>,
        new: &[Cell<'_>],
        progress: &mut Progress,
    ) -> Result<(), Fault> {
        let Some((oid, order, last)) = &self.partial else { return Ok(()) };
        if *oid != relation.oid || progress.row.is_empty() || !new.contains(&Cell::Unchanged) {
            return Ok(());
        }
        // Without an old row, the columns of the replica identity have not changed.
        let cells = relation.columns.iter().zip(old.unwrap_or(new));
        let known = Vec::from_iter(
            cells.map(|(column, cell)| if column.is_outside_identity { Cell::Null } else { *cell }),
        );
        if let Some(sql) = order.comparison(relation, &known, last)
            && side.row(&sql).await? == ["f"]
        {
            return Ok(());
        }
        tracing::warn!(table = ?relation.name.to_string(), "the snapshot reads a table again, because a large value may have moved");
        progress.row.clear();
        Ok(())
    }
}
