//! The records about rows and tables.

use connect_model::{Data, Header, Record, Text, Value};
use connector::Fault;

use super::schemas::SNAPSHOT_PATH;
use super::{Events, Table, now_us};
use crate::pgoutput::Operation;
use crate::relation::Cell;

type Row<'a> = &'a [Cell<'a>];

#[derive(Default)]
struct Event {
    operation: &'static str,
    key: Data,
    before: Value,
    after: Value,
    other_key: Option<Header>,
    snapshot: Option<&'static str>,
}

impl Events {
    /// A row of a snapshot; `label` is its `source.snapshot`.
    pub(crate) fn read(&mut self, table: &mut Table, row: Row<'_>, label: &'static str) -> Result<(), Fault> {
        let event = self.event(table, "r", None, Some(row))?;
        self.emit(table, Event { snapshot: Some(label), ..event });
        Ok(())
    }

    /// Changes `source.snapshot` of the last record. Only `last` replaces `first`.
    pub(crate) fn relabel(&mut self, label: &'static str) {
        if let Some(Value::Struct(envelope)) = self.records.last_mut().map(|record| &mut record.value.value)
            && let Some(Value::Struct(source)) = envelope.get_mut(SNAPSHOT_PATH.0)
            && (label == "last" || source[SNAPSHOT_PATH.1].as_str() != Some("first"))
        {
            source[SNAPSHOT_PATH.1] = label.into();
        }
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
            occupants.enter(self.source.xid, new);
        }
        if !self.options.skips_unchanged || event.before != event.after || !table.has_whole_old_rows() {
            self.emit(table, event);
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
        self.emit(table, Event { operation: "t", ..Event::default() });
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
        self.emit(table, Event { other_key, ..event });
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
        if self.options.adapts_to_nulls {
            table.keep_nulls(&before, &after, &self.options)?;
        }
        Ok(Event { operation, key, before, after, ..Event::default() })
    }

    fn emit(&mut self, table: &Table, Event { operation, key, before, after, other_key, snapshot }: Event) {
        if self.options.skips(operation) {
            return;
        }
        let now_us = now_us();
        let envelope = vec![
            before,
            after,
            self.source.value(&table.relation.name, snapshot),
            self.counts.as_mut().map(|counts| counts.next(&self.source, &table.name)).into(),
            Text::new_static(operation).into(),
            (now_us / 1000).into(),
            now_us.into(),
            (now_us * 1000).into(),
        ];
        let headers = other_key.into_iter().chain(self.headers.iter().cloned()).collect();
        let empty = Record { topic: table.topic.clone(), key, headers, ..Record::default() };
        let tombstone = (operation == "d" && self.options.has_tombstones).then(|| empty.clone());
        self.push(Record { value: Data::new(table.envelope.clone(), Value::Struct(envelope)), ..empty });
        if let Some(tombstone) = tombstone {
            self.push(tombstone);
        }
    }
}
