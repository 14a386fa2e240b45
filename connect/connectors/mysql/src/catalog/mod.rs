//! The definitions of tables at some place in the binlog.
//!
//! *Invariant:* a definition is the server's, or it is absent. After DDL that cannot be read or does not fit, the table is forgotten,
//! and the task asks the server for it.

#[cfg(test)]
mod catalog_test;
mod column;
mod definition;
mod foreign_keys;
mod statement;
mod tokens;

use std::collections::BTreeMap;

use change_events::TableName;
pub(crate) use column::{Column, Literal};
pub(crate) use definition::Definition;
pub(crate) use foreign_keys::ForeignKey;
pub(crate) use statement::Statement;
use statement::{Content, Kind};

#[derive(Default)]
pub(crate) struct Catalog {
    tables: BTreeMap<TableName, Definition>,
    /// The last definitions of dropped tables, until their names are used again.
    dropped: BTreeMap<TableName, Definition>,
    /// The character sets of databases.
    databases: BTreeMap<String, String>,
    /// That of the server.
    charset: String,
    /// With `lower_case_table_names`.
    ignores_case: bool,
}

impl Catalog {
    pub(crate) fn new(charset: &str, ignores_case: bool) -> Self {
        Self { charset: charset.into(), ignores_case, ..Self::default() }
    }

    pub(crate) fn get(&self, name: &TableName) -> Option<&Definition> {
        self.tables.get(&self.key(name))
    }

    /// The definition in the answer to `SHOW CREATE TABLE`.
    pub(crate) fn definition(sql: &str) -> Option<Definition> {
        let Kind::Create { content: Content::Columns(changes), .. } = Statement::read(sql, "", true).0 else {
            return None;
        };
        changes.apply(Definition::default())
    }

    /// The tables whose rows a statement may have changed without events for these rows, and how.
    pub(crate) fn unlogged(&self, statement: &Statement) -> (Vec<&TableName>, &'static str) {
        match &statement.0 {
            // Views, triggers and functions lead to other tables, and the user need not be allowed to see them.
            Kind::Rows(names) => {
                let databases = Vec::from_iter(names.iter().map(|name| self.folded(&name.schema)));
                (
                    self.tables
                        .keys()
                        .filter(|table| databases.iter().any(|name| table.schema == *name))
                        .collect(),
                    "a session with another binlog_format than ROW has changed the database of a captured table",
                )
            }
            Kind::Alter { moved, .. } => (
                moved.iter().filter_map(|name| Some(self.tables.get_key_value(&self.key(name))?.0)).collect(),
                "a table has gained or lost the rows of a partition or a file, or rows at ALTER IGNORE, which the binlog lacks",
            ),
            _ => (Vec::new(), ""),
        }
    }

    /// The table that a statement creates in the place of an earlier one, whose rows consumers still have; and the earlier definition.
    pub(crate) fn replaced<'a>(&self, statement: &'a Statement) -> Option<(&'a TableName, &Definition)> {
        let Kind::Create { table, unless_exists, .. } = &statement.0 else { return None };
        let earlier =
            self.get(table).filter(|_| !*unless_exists).or_else(|| self.dropped.get(&self.key(table)));
        Some((table, earlier?))
    }

    pub(crate) fn apply(&mut self, statement: &Statement) {
        match &statement.0 {
            Kind::Create { table, content, unless_exists } => {
                let known = self.take(table).filter(|_| *unless_exists);
                let created = match content {
                    Content::Columns(changes) => {
                        let mut empty = Definition::default();
                        empty.charset =
                            self.databases.get(&self.folded(&table.schema)).cloned().unwrap_or_default();
                        changes.apply(empty)
                    }
                    Content::Like(other) => self.get(other).cloned(),
                    Content::Unknown => None,
                };
                self.put(table, known.or(created));
            }
            Kind::Alter { table, changes, new_name, .. } => {
                let altered =
                    self.take(table).zip(changes.as_ref()).and_then(|(known, changes)| changes.apply(known));
                self.put(new_name.as_ref().unwrap_or(table), altered);
            }
            Kind::Rename(pairs) => {
                for (old, new) in pairs {
                    let moved = self.take(old);
                    self.put(new, moved);
                }
            }
            Kind::Drop(tables) => {
                for table in tables {
                    let name = self.key(table);
                    self.dropped.extend(self.tables.remove_entry(&name));
                }
            }
            Kind::Database { name, charset, is_new } => {
                let name = self.folded(name);
                let is_kept = *is_new == Some(false) && self.databases.contains_key(&name);
                let charset = charset.as_ref().or(is_new.map(|_| &self.charset)).filter(|_| !is_kept);
                self.databases.extend(charset.cloned().map(|charset| (name, charset)));
            }
            Kind::DropDatabase(name) => {
                let name = self.folded(name);
                self.dropped.extend(self.tables.extract_if(.., |table, _| table.schema == name));
                self.databases.remove(&name);
            }
            Kind::Reset(charset) => {
                *self = Self::new(charset.as_ref().unwrap_or(&self.charset), self.ignores_case)
            }
            Kind::Unreadable => self.tables.clear(),
            Kind::Truncate(_) | Kind::Rows(_) | Kind::Other => {}
        }
    }

    fn take(&mut self, name: &TableName) -> Option<Definition> {
        self.tables.remove(&self.key(name))
    }

    fn put(&mut self, name: &TableName, definition: Option<Definition>) {
        self.take(name);
        self.dropped.remove(&self.key(name));
        self.tables.extend(definition.map(|definition| (self.key(name), definition)));
    }

    /// The name as the binlog's rows have it.
    pub(crate) fn key(&self, name: &TableName) -> TableName {
        TableName { schema: self.folded(&name.schema).into(), table: self.folded(&name.table).into() }
    }

    fn folded(&self, name: &str) -> String {
        if self.ignores_case { name.to_lowercase() } else { name.to_owned() }
    }
}
