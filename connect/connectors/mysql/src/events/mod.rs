//! The records about rows and about DDL.

mod schema_changes;
mod source;
mod table;
#[cfg(test)]
mod table_test;

use change_events::Event;
use connect_model::Header;
use connector::Fault;
pub(crate) use schema_changes::SchemaChanges;
pub(crate) use source::Source;
pub(crate) use table::Table;

use crate::settings::Options;
use crate::values::Cell;

pub(crate) type Events = change_events::Events<Source>;

/// Adds the records of a change. An update of the key becomes a delete and an insert, so that compaction removes the old key.
/// Unless `has_new`, the new row is left to a snapshot.
pub(crate) fn change(
    events: &mut Events,
    table: &mut Table,
    [old, new]: [Option<&[Cell<'_>]>; 2],
    has_new: bool,
    options: &Options,
) -> Result<(), Fault> {
    let (old, new) = (
        old.map(|row| table.row(row, options)).transpose()?,
        new.map(|row| table.row(row, options)).transpose()?,
    );
    let header = |name: &str, row: &Event| Some(Header { name: name.into(), data: row.key.clone() });
    let delete = |old: Event, other_key| Event {
        operation: "d",
        key: old.key,
        before: old.after,
        other_key,
        ..Event::default()
    };
    let event = match (old, new) {
        (Some(old), Some(new)) if old.key.value != new.key.value => {
            let other_key = header("__debezium.oldkey", &old);
            events.emit(&table.shape, delete(old, header("__debezium.newkey", &new)));
            Event { operation: "c", other_key, ..new }
        }
        (Some(old), Some(new)) if options.skips_unchanged && old.after == new.after => return Ok(()),
        (Some(old), Some(new)) => Event { operation: "u", before: old.after, ..new },
        (Some(old), None) => delete(old, None),
        (None, new) => Event { operation: "c", ..new.unwrap_or_default() },
    };
    if has_new || event.operation == "d" {
        events.emit(&table.shape, event);
    }
    Ok(())
}
