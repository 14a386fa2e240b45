//! The statements of a transaction, in the order of their records. Neighbours with the same columns share an insert.

use std::collections::BTreeSet;

use super::change::Change;
use super::rules::Verb;
use crate::dialect::{Dialect, OTHER_IDENTITY, OTHER_ROW, join};

/// A quoted column, and its value.
pub(super) struct Cell<'a> {
    pub(super) column: &'a str,
    pub(super) literal: String,
    /// The record lacks the value, so a row that exists keeps its own.
    pub(super) is_unavailable: bool,
    /// Only an insert can write the column.
    pub(super) is_identity: bool,
    /// A string in MySQL, whose default collations find other strings equal to it.
    pub(super) is_collated: bool,
}

#[derive(Default)]
pub(super) struct Script {
    text: String,
    open: Option<Insert>,
    /// The statements that follow the open insert.
    checks: String,
    /// Whether a row that the database has now can be gone at the end of the script.
    pub(super) has_deletes: bool,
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
        self.text.len() + self.checks.len()
    }

    pub(super) fn finish(mut self) -> String {
        self.close();
        self.text
    }

    pub(super) fn add(&mut self, change: &Change<'_>, cells: &[Cell<'_>], dialect: Dialect) {
        let (table, (key, others)) = (dialect.path(&change.table), cells.split_at(change.key_count));
        let condition = || condition(key);
        self.has_deletes |= change.verb == Verb::Delete;
        let overriding =
            if cells.iter().any(|cell| cell.is_identity) { " OVERRIDING SYSTEM VALUE" } else { "" };
        let head = || format!("INSERT INTO {table} ({}){overriding}", columns(cells));
        let update = || match join(
            others.iter().filter(|cell| !cell.is_unavailable && !cell.is_identity).map(equation),
            ", ",
        ) {
            nothing if nothing.is_empty() => nothing,
            assignments => format!("UPDATE {table} SET {assignments} WHERE {};", condition()),
        };
        match change.verb {
            // MySQL's TRUNCATE would end the transaction.
            Verb::Delete if key.is_empty() => self.push(&format!("DELETE FROM {table};")),
            Verb::Delete => self.push(&format!("DELETE FROM {table} WHERE {};", condition())),
            Verb::Update => self.push(&update()),
            // The caller has made sure that the row exists.
            Verb::Upsert if others.iter().any(|cell| cell.is_unavailable) => self.push(&update()),
            Verb::Upsert => self.insert(head(), key, cells, || on_conflict(key, others, dialect)),
            Verb::Insert => return self.insert(head(), &[], cells, String::new),
        }
        for Cell { column, literal, .. } in others.iter().filter(|cell| cell.is_identity) {
            self.checks += &format!(
                "SELECT ('{OTHER_IDENTITY}' || {column})::int FROM {table} WHERE {} AND {column} <> {literal};",
                condition()
            );
        }
    }

    fn push(&mut self, statements: &str) {
        self.close();
        self.text += statements;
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
        self.text += &std::mem::take(&mut self.checks);
    }
}

/// The condition for the row with this key.
pub(super) fn condition(key: &[Cell<'_>]) -> String {
    let test = |cell @ Cell { column, literal, .. }: &Cell<'_>| {
        if !cell.is_collated {
            return equation(cell);
        }
        // The first comparison uses the index.
        format!(
            "{} AND CAST(CONVERT({column} USING utf8mb4) AS BINARY) = CAST({literal} AS BINARY)",
            equation(cell)
        )
    };
    join(key.iter().map(test), " AND ")
}

fn equation(cell: &Cell<'_>) -> String {
    format!("{} = {}", cell.column, cell.literal)
}

fn on_conflict(key: &[Cell<'_>], others: &[Cell<'_>], dialect: Dialect) -> String {
    let assignment = |Cell { column, .. }: &Cell<'_>| match dialect {
        Dialect::MySql => format!("{column} = VALUES({column})"),
        Dialect::Postgres | Dialect::Sqlite => format!("{column} = excluded.{column}"),
    };
    let mut assignments = Vec::from_iter(others.iter().filter(|cell| !cell.is_identity).map(assignment));
    if dialect == Dialect::MySql {
        // MySQL updates the row that has the same value in any unique key, by the collation of that key.
        let test = |Cell { column, is_collated, .. }: &Cell<'_>| {
            if *is_collated {
                format!("CAST({column} AS BINARY) <=> CAST(VALUES({column}) AS BINARY)")
            } else {
                format!("{column} <=> VALUES({column})")
            }
        };
        let is_same = join(key.iter().map(test), " AND ");
        let first = key[0].column;
        assignments.insert(0, format!("{first} = IF({OTHER_ROW}(NOT ({is_same})), {first}, {first})"));
    }
    if assignments.is_empty() {
        return format!(" ON CONFLICT ({}) DO NOTHING", columns(key));
    }
    format!(" {} {}", dialect.on_conflict(&columns(key)), assignments.join(", "))
}

fn columns(cells: &[Cell<'_>]) -> String {
    join(cells.iter().map(|cell| cell.column), ",")
}

fn literals(cells: &[Cell<'_>]) -> String {
    join(cells.iter().map(|cell| cell.literal.as_str()), ",")
}
