//! The records about rows and tables.

use change_events::Event;
use connect_model::Header;
use connector::Fault;

use super::{Events, Table};
use crate::pgoutput::Operation;
use crate::relation::Cell;

type Row<'a> = &'a [Cell<'a>];

impl Events {
    /// A row of a snapshot; `label` is its `source.snapshot`.
    pub(crate) fn read(&mut self, table: &mut Table, row: Row<'_>, label: &'static str) -> Result<(), Fault> {
        let event = self.event(table, "r", None, Some(row))?;
        self.emit(&table.shape, Event { snapshot: Some(label), ..event });
        Ok(())
    }

    /// The key and the value of a row for an incremental snapshot.
    pub(crate) fn converted(&self, table: &mut Table, row: Row<'_>) -> Result<Event, Fault> {
        self.event(table, "r", None, Some(row))
    }

    /// An update of the key becomes a delete and an insert, so that compaction removes the old key.
    pub(crate) fn change(
        &mut self,
        table: &mut Table,
        operation: Operation,
        old: Option<Row<'_>>,
        new: Option<Row<'_>>,
    ) -> Result<(), Fault> {
        let event = match (operation, old, new) {
            (Operation::Update, Some(old), Some(new)) if table.changes_key(old, new) => {
                self.leave_key(table, Some(old), new)?;
                let header =
                    Header { name: "__debezium.oldkey".into(), data: table.key(old, &self.options)? };
                Event { other_key: Some(header), ..self.event(table, "c", None, Some(new))? }
            }
            (Operation::Update, ..) => self.event(table, "u", old, new)?,
            (Operation::Insert, ..) => self.event(table, "c", None, new)?,
            (Operation::Delete, ..) => return self.delete(table, old, None),
        };
        if let (Some(occupants), Some(new)) = (&mut table.occupants, new) {
            occupants.enter(self.source.xid, new, event.operation == "c");
        }
        if !self.options.skips_unchanged || event.before != event.after || !table.has_whole_old_rows() {
            self.emit(&table.shape, event);
        }
        Ok(())
    }

    /// The delete of the old key, if an update changes the key.
    pub(crate) fn leave_key(
        &mut self,
        table: &mut Table,
        old: Option<Row<'_>>,
        new: Row<'_>,
    ) -> Result<(), Fault> {
        if old.is_some_and(|old| table.changes_key(old, new)) {
            let header = Header { name: "__debezium.newkey".into(), data: table.key(new, &self.options)? };
            self.delete(table, old, Some(header))?;
        }
        Ok(())
    }

    pub(crate) fn truncate(&mut self, table: &Table) {
        self.emit(&table.shape, Event { operation: "t", ..Event::default() });
    }

    fn delete(
        &mut self,
        table: &mut Table,
        old: Option<Row<'_>>,
        other_key: Option<Header>,
    ) -> Result<(), Fault> {
        if let (Some(occupants), Some(old)) = (&mut table.occupants, old)
            && occupants.leave(self.source.xid, old)
        {
            return Ok(());
        }
        let event = self.event(table, "d", old, None)?;
        self.emit(&table.shape, Event { other_key, ..event });
        Ok(())
    }

    fn event(
        &self,
        table: &mut Table,
        operation: &'static str,
        old: Option<Row<'_>>,
        new: Option<Row<'_>>,
    ) -> Result<Event, Fault> {
        if let (Some(old), None) = (old, new)
            && !self.options.skips(operation)
        {
            table.check_old_key(old)?;
        }
        let key = new.or(old).map(|row| table.key(row, &self.options)).transpose()?.unwrap_or_default();
        let before = table.value(old, &self.options)?;
        let after = table.value(new, &self.options)?;
        table.keep_nulls(&before, &after, &self.options)?;
        Ok(Event {
            operation,
            key,
            before,
            after,
            lacking: table.lacking(new.unwrap_or_default()),
            ..Event::default()
        })
    }
}
