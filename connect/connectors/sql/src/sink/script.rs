//! The statements of a transaction, in the order of their records. Neighbours with the same verb and columns share a statement.

use std::collections::BTreeSet;
use std::hash::{DefaultHasher, Hash, Hasher};
use std::sync::Arc;

use super::change::Change;
use super::literal::Literal;
use super::rows::Rows;
use super::rules::Verb;
use crate::database::{CopyIn, Relation, Transaction};
use crate::dialect::{Dialect, OTHER_IDENTITY, OTHER_ROW, join};

/// A quoted column, and its value.
pub(super) struct Cell<'a> {
    pub(super) column: &'a str,
    pub(super) literal: Literal,
    /// The record lacks the value, so a row that exists keeps its own.
    pub(super) is_unavailable: bool,
    /// Only an insert can write the column.
    pub(super) is_identity: bool,
    /// As in the catalog.
    pub(super) fits_array: bool,
    /// A string in MySQL, whose default collations find other strings equal to it.
    pub(super) is_collated: bool,
}

#[derive(Default)]
pub(super) struct Script {
    done: Transaction,
    open: Option<Shared>,
    /// The statements that follow the open one.
    checks: String,
    /// Whether a row that the database has now can be gone at the end of the script.
    pub(super) has_deletes: bool,
}

/// A statement that can take further rows.
struct Shared {
    table: Arc<[String]>,
    verb: Verb,
    key_count: usize,
    /// The text before and after the rows.
    head: String,
    tail: String,
    rows: Rows,
    /// The hashes of the keys of an upsert, because PostgreSQL refuses one that changes a row twice. A collision only ends the
    /// statement early.
    keys: BTreeSet<u64>,
    can_copy: bool,
    /// The type of the table's rows, if all columns fit into arrays.
    row_type: Option<String>,
}

impl Script {
    pub(super) fn size_bytes(&self) -> usize {
        let copied = self.done.copy.as_ref().map_or(0, |copy| copy.rows.len());
        let open = self.open.as_ref().map_or(0, |open| open.rows.size_bytes);
        copied + self.done.statements.len() + open + self.checks.len()
    }

    pub(super) fn finish(mut self) -> Transaction {
        self.close();
        self.done
    }

    pub(super) fn add(
        &mut self,
        change: &Change<'_>,
        cells: Vec<Cell<'_>>,
        relation: Option<&Relation>,
        dialect: Dialect,
    ) {
        let (table, (key, others)) = (|| dialect.path(&change.table), cells.split_at(change.key_count));
        let mut checks = String::new();
        for Cell { column, literal, .. } in
            others.iter().filter(|cell| cell.is_identity && change.verb != Verb::Insert)
        {
            checks += &format!(
                "SELECT ('{OTHER_IDENTITY}' || {column})::int FROM {} WHERE {} AND {column} <> {literal};",
                table(),
                condition(key)
            );
        }
        let update = || match join(
            others.iter().filter(|cell| !cell.is_unavailable && !cell.is_identity).map(equation),
            ", ",
        ) {
            nothing if nothing.is_empty() => nothing,
            assignments => format!("UPDATE {} SET {assignments} WHERE {};", table(), condition(key)),
        };
        self.has_deletes |= change.verb == Verb::Delete;
        match change.verb {
            // MySQL's TRUNCATE would end the transaction.
            Verb::Delete if key.is_empty() => self.push(&format!("DELETE FROM {};", table())),
            // One statement would delete its rows in any order.
            Verb::Delete if !relation.is_some_and(|it| it.is_bare) => {
                self.push(&format!("DELETE FROM {} WHERE {};", table(), condition(key)));
            }
            Verb::Update => self.push(&update()),
            // The caller has made sure that the row exists.
            Verb::Upsert if others.iter().any(|cell| cell.is_unavailable) => self.push(&update()),
            Verb::Insert | Verb::Upsert | Verb::Delete => self.share(change, cells, relation, dialect),
        }
        self.checks += &checks;
    }

    fn push(&mut self, statements: &str) {
        self.close();
        self.done.statements += statements;
    }

    fn share(
        &mut self,
        change: &Change<'_>,
        cells: Vec<Cell<'_>>,
        relation: Option<&Relation>,
        dialect: Dialect,
    ) {
        let key = (change.verb == Verb::Upsert).then(|| {
            let mut hasher = DefaultHasher::new();
            cells[..change.key_count].iter().for_each(|cell| cell.literal.text().hash(&mut hasher));
            hasher.finish()
        });
        let similar = self.open.as_mut().filter(|open| {
            (open.verb, open.key_count, &open.table) == (change.verb, change.key_count, &change.table)
                && open.rows.columns.iter().map(String::as_str).eq(cells.iter().map(|cell| cell.column))
        });
        if !similar.is_some_and(|open| key.is_none_or(|key| open.keys.insert(key))) {
            self.close();
        }
        let open = self.open.get_or_insert_with(|| Shared::new(change, &cells, key, relation, dialect));
        open.rows.push(cells.into_iter().map(|cell| cell.literal));
    }

    fn close(&mut self) {
        if let Some(open) = self.open.take() {
            open.write(&mut self.done);
        }
        self.done.statements += &std::mem::take(&mut self.checks);
    }
}

impl Shared {
    fn new(
        change: &Change<'_>,
        cells: &[Cell<'_>],
        key_hash: Option<u64>,
        relation: Option<&Relation>,
        dialect: Dialect,
    ) -> Self {
        let (table, names) = (dialect.path(&change.table), columns(cells));
        let (key, others) = cells.split_at(change.key_count);
        let overriding =
            if cells.iter().any(|cell| cell.is_identity) { " OVERRIDING SYSTEM VALUE" } else { "" };
        let insert = || format!("INSERT INTO {table} ({names}){overriding} ");
        let (head, tail) = match change.verb {
            Verb::Delete => (format!("DELETE FROM {table} WHERE ({names}) IN ("), ")".into()),
            Verb::Upsert => (insert(), on_conflict(key, others, dialect)),
            Verb::Insert | Verb::Update => (insert(), String::new()),
        };
        Self {
            table: change.table.clone(),
            verb: change.verb,
            key_count: change.key_count,
            head,
            tail,
            rows: Rows::new(cells.iter().map(|cell| cell.column.into()).collect()),
            keys: key_hash.into_iter().collect(),
            can_copy: change.verb == Verb::Insert && relation.is_some_and(|it| it.can_copy),
            row_type: relation
                .filter(|_| cells.iter().all(|cell| cell.fits_array))
                .map(|it| it.row_type.clone()),
        }
    }

    fn write(self, transaction: &mut Transaction) {
        let (rows, is_bulk) = (&self.rows, self.rows.is_bulk());
        if is_bulk && self.can_copy && transaction.is_empty() {
            let (table, columns) = (Dialect::Postgres.path(&self.table), rows.columns.join(","));
            transaction.copy = Some(CopyIn { table, columns, rows: rows.for_copy() });
            return;
        }
        let text = &mut transaction.statements;
        *text += &self.head;
        match self.row_type.filter(|_| is_bulk) {
            Some(row_type) => rows.write_query(&row_type, text),
            None if self.verb == Verb::Delete => rows.write_list(text),
            None => {
                *text += "VALUES ";
                rows.write_list(text);
            }
        }
        text.extend([&self.tail, ";"]);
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
