//! The statements of a transaction, in the order of their records. Neighbours with the same columns share an insert.

use std::collections::BTreeSet;

use super::change::Change;
use super::rules::Verb;
use crate::dialect::{Dialect, join};

/// A quoted column, and its value.
pub(super) struct Cell<'a> {
    pub(super) column: &'a str,
    pub(super) literal: String,
    /// The record lacks the value, so a row that exists keeps its own.
    pub(super) is_unavailable: bool,
}

#[derive(Default)]
pub(super) struct Script {
    text: String,
    open: Option<Insert>,
}

/// An insert that can take further rows.
struct Insert {
    head: String,
    tail: String,
    key_count: usize,
    /// PostgreSQL refuses a statement that changes a row twice.
    keys: BTreeSet<String>,
}

impl Script {
    pub(super) fn size_bytes(&self) -> usize {
        self.text.len()
    }

    pub(super) fn finish(mut self) -> String {
        self.close();
        self.text
    }

    pub(super) fn add(&mut self, change: &Change<'_>, cells: &[Cell<'_>], dialect: Dialect) {
        let (table, (key, others)) = (dialect.path(&change.table), cells.split_at(change.key_count));
        let equation = |cell: &Cell<'_>| format!("{} = {}", cell.column, cell.literal);
        let condition = || join(key.iter().map(equation), " AND ");
        let head = || format!("INSERT INTO {table} ({})", columns(cells));
        let update = || match join(others.iter().filter(|cell| !cell.is_unavailable).map(equation), ", ") {
            nothing if nothing.is_empty() => nothing,
            assignments => format!("UPDATE {table} SET {assignments} WHERE {};", condition()),
        };
        let statements = match change.verb {
            // MySQL's TRUNCATE would end the transaction.
            Verb::Delete if key.is_empty() => format!("DELETE FROM {table};"),
            Verb::Delete => format!("DELETE FROM {table} WHERE {};", condition()),
            Verb::Update => update(),
            // An upsert would check the placeholder against the constraints even if the row exists.
            Verb::Upsert if others.iter().any(|cell| cell.is_unavailable) => {
                let (row, from) = (literals(cells), dialect.pick(["", " FROM DUAL", ""]));
                let absent = format!("NOT EXISTS (SELECT 1 FROM {table} WHERE {})", condition());
                format!("{}{} SELECT {row}{from} WHERE {absent};", update(), head())
            }
            Verb::Upsert => return self.insert(head(), key, cells, || on_conflict(key, others, dialect)),
            Verb::Insert => return self.insert(head(), &[], cells, String::new),
        };
        self.close();
        self.text += &statements;
    }

    fn insert(&mut self, head: String, key: &[Cell<'_>], cells: &[Cell<'_>], tail: impl FnOnce() -> String) {
        let similar = self.open.as_mut().filter(|open| open.head == head && open.key_count == key.len());
        if similar.is_some_and(|open| key.is_empty() || open.keys.insert(literals(key))) {
            self.text.push(',');
        } else {
            self.close();
            self.text.extend([head.as_str(), " VALUES "]);
            self.open =
                Some(Insert { head, tail: tail(), key_count: key.len(), keys: [literals(key)].into() });
        }
        self.text.extend(["(", &literals(cells), ")"]);
    }

    fn close(&mut self) {
        self.text.extend(self.open.take().map(|open| open.tail + ";"));
    }
}

fn on_conflict(key: &[Cell<'_>], others: &[Cell<'_>], dialect: Dialect) -> String {
    let assignment = |Cell { column, .. }: &Cell<'_>| match dialect {
        Dialect::MySql => format!("{column} = VALUES({column})"),
        Dialect::Postgres | Dialect::Sqlite => format!("{column} = excluded.{column}"),
    };
    let assigned = if others.is_empty() { key } else { others };
    format!(" {} {}", dialect.on_conflict(&columns(key)), join(assigned.iter().map(assignment), ", "))
}

fn columns(cells: &[Cell<'_>]) -> String {
    join(cells.iter().map(|cell| cell.column), ",")
}

fn literals(cells: &[Cell<'_>]) -> String {
    join(cells.iter().map(|cell| cell.literal.as_str()), ",")
}
