//! Reads the tokens of a statement.

use change_events::TableName;

use super::{Content, Kind};
use crate::catalog::column;
use crate::catalog::definition::Changes;
use crate::catalog::indexes::{Addition, Index, Removal, Role};
use crate::catalog::tokens::{Token, Tokens};

const MOVES: [&str; 7] = [
    "truncate partition",
    "drop partition",
    "exchange partition",
    "convert partition",
    "discard",
    "import tablespace",
    "import partition",
];

/// The words that can precede the table whose rows change.
const MODIFIERS: [&str; 7] = ["into", "from", "ignore", "low_priority", "high_priority", "delayed", "quick"];

/// The first words of the statements that can change rows.
pub(super) const CHANGES: [&str; 11] = [
    "insert",
    "update",
    "delete",
    "replace",
    "load",
    "select",
    "with",
    "do",
    "analyze insert",
    "analyze update",
    "analyze delete",
];

pub(super) struct Reader<'a> {
    pub(super) tokens: Tokens<'a>,
    /// That of the session.
    pub(super) database: &'a str,
}

impl Reader<'_> {
    /// `None` for a statement about tables that cannot be read.
    pub(super) fn statement(&mut self) -> Option<Kind> {
        if self.tokens.eat("set statement") {
            while !self.tokens.eat("for") {
                self.tokens.next()?;
            }
        }
        let tokens = &mut self.tokens;
        Some(if tokens.eat_any(&["create table", "create or replace table"]) {
            self.create()?
        } else if tokens.eat_any(&["alter table", "alter online table"]) {
            self.alter(false)?
        } else if tokens.eat_any(&["alter ignore table", "alter online ignore table"]) {
            self.alter(true)?
        } else if tokens.eat_any(&["rename table", "rename tables"]) {
            tokens.eat("if exists");
            let pair = |tokens| {
                let mut part = Reader { tokens, database: self.database };
                Some((part.table()?, part.tokens.eat("to").then(|| part.table())??))
            };
            Kind::Rename(self.tokens.parts().map(pair).collect::<Option<_>>()?)
        } else if tokens.eat_any(&["drop table", "drop tables"]) {
            tokens.eat("if exists");
            Kind::Drop(
                self.tokens
                    .parts()
                    .map(|tokens| Reader { tokens, database: self.database }.table())
                    .collect::<Option<_>>()?,
            )
        } else if tokens.eat_any(&["truncate table", "truncate"]) {
            Kind::Truncate(self.table()?)
        } else if tokens.eat("drop index") {
            self.drop_index()?
        } else if tokens.eat_any(&[
            "create database",
            "create schema",
            "create or replace database",
            "create or replace schema",
        ]) {
            let is_new = Some(!tokens.eat("if not exists"));
            Kind::Database { name: tokens.name()?.into(), charset: charset(*tokens), is_new }
        } else if tokens.eat_any(&["alter database", "alter schema"]) {
            let is_unnamed = tokens.is_at(&["default", "character", "charset", "collate"]);
            Kind::Database {
                name: if is_unnamed { self.database } else { tokens.name()? }.into(),
                charset: charset(*tokens),
                is_new: None,
            }
        } else if tokens.eat_any(&["drop database", "drop schema"]) {
            tokens.eat("if exists");
            Kind::DropDatabase(tokens.name()?.into())
        } else if tokens.eat("set character_set_server") {
            Kind::Reset(tokens.symbol('=').then(|| tokens.name())?.map(Into::into))
        } else if tokens.eat_any(&CHANGES) {
            Kind::Rows(self.targets())
        } else if tokens.eat("create") {
            self.create_index()?
        } else {
            Kind::Other
        })
    }

    fn table(&mut self) -> Option<TableName> {
        self.tokens.symbol('.');
        let first = self.tokens.name()?;
        let (schema, table) =
            if self.tokens.symbol('.') { (first, self.tokens.name()?) } else { (self.database, first) };
        _ = self.tokens.eat("nowait") || self.tokens.eat("wait") && self.tokens.next().is_some();
        Some(TableName { schema: schema.into(), table: table.into() })
    }

    /// The names at the start of a statement that changes rows. The server logs the call of a function as a `SELECT` of its name.
    fn targets(&mut self) -> Vec<TableName> {
        if self.tokens.is_at(&["data", "xml"]) {
            let mut rest = self.tokens;
            while !rest.eat("into table") && rest.next().is_some() {}
            if let Some(table) = (Reader { tokens: rest, database: self.database }).table() {
                return vec![table];
            }
        }
        let mut tables = Vec::new();
        while !self.tokens.0.is_empty() && !self.tokens.is_at(&["set", "values", "value", "select", "where"])
        {
            if !self.tokens.eat_any(&MODIFIERS) {
                match self.table() {
                    Some(table) => tables.push(table),
                    None => _ = self.tokens.next(),
                }
            }
        }
        tables
    }

    fn create(&mut self) -> Option<Kind> {
        let (unless_exists, table) = (self.tokens.eat("if not exists"), self.table()?);
        let group = self.tokens.group();
        let mut inner = Reader { tokens: group.unwrap_or(self.tokens), database: self.database };
        let has_query = group.is_some_and(|group| group.is_at(&["select", "with"])) || has_query(self.tokens);
        let mut changes = Changes::default();
        changes.options(self.tokens);
        let content = match group {
            _ if inner.tokens.eat("like") => Content::Like(inner.table()?),
            _ if has_query => Content::Query,
            Some(group) if group.parts().all(|part| changes.add(part).is_some()) => Content::Columns(changes),
            _ => Content::Unknown,
        };
        Some(Kind::Create { table, content, unless_exists })
    }

    /// With `IGNORE`, the server deletes the rows that violate a constraint.
    fn alter(&mut self, ignores_errors: bool) -> Option<Kind> {
        self.tokens.eat("if exists");
        let (table, mut changes, mut new_name) = (self.table()?, Some(Changes::default()), None);
        let (mut rest, mut moved) = (self.tokens, Vec::new());
        // MySQL accepts options before the command for a partition.
        while rest.is_at(&["algorithm", "lock", "with validation", "without validation"]) {
            while !rest.symbol(',') && rest.next().is_some() {}
        }
        if rest.eat_any(&MOVES) || rest.is_at(&["convert table"]) {
            moved.push(table.clone());
            while !rest.eat("table") && rest.next().is_some() {}
            moved.extend(Reader { tokens: rest, database: self.database }.table());
            // Commas separate partitions here.
            self.tokens.0 = &[];
        } else if ignores_errors {
            moved.push(table.clone());
        }
        for mut tokens in self.tokens.before("partition by").parts() {
            if !tokens.is_at(&["rename column", "rename index", "rename key"])
                && tokens.eat_any(&["rename to", "rename as", "rename"])
            {
                tokens.symbol('=');
                new_name = Some(Reader { tokens, database: self.database }.table()?);
            } else {
                changes = changes.and_then(|mut changes| changes.alter(tokens).map(|()| changes));
            }
        }
        // Servers disagree on whether that is the database of the table or of the session.
        changes.take_if(|changes| changes.converts_to_default() && table.schema != self.database);
        Some(Kind::Alter { table, changes, new_name, moved })
    }

    /// Reads what follows `CREATE`, which can also be a view, a user and much else.
    fn create_index(&mut self) -> Option<Kind> {
        let (replaces, mut changes) = (self.tokens.eat("or replace"), Changes::default());
        let role = if self.tokens.eat("unique") { Role::Unique } else { Role::Plain };
        if !self.tokens.eat_any(&["index", "fulltext index", "spatial index", "vector index"]) {
            return Some(Kind::Other);
        }
        let addition =
            if self.tokens.eat("if not exists") { Addition::IfNotExists } else { Addition::Always };
        let (name, table) = self.index_on_table()?;
        changes.indexes.add(Index::read(Some(&name), role, self.tokens)?, addition);
        if replaces {
            changes.indexes.remove(&name, Removal::IfExists);
        } else if role == Role::Plain {
            return Some(Kind::PlainIndex(table, changes));
        }
        Some(Kind::Alter { table, changes: Some(changes), new_name: None, moved: Vec::new() })
    }

    fn drop_index(&mut self) -> Option<Kind> {
        let removal = if self.tokens.eat("if exists") { Removal::IfExists } else { Removal::Index };
        let ((name, table), mut changes) = (self.index_on_table()?, Changes::default());
        changes.indexes.remove(&name, removal);
        Some(Kind::Alter { table, changes: Some(changes), new_name: None, moved: Vec::new() })
    }

    fn index_on_table(&mut self) -> Option<(String, TableName)> {
        let name = self.tokens.name()?.into();
        while !self.tokens.eat("on") {
            self.tokens.next()?;
        }
        Some((name, self.table()?))
    }
}

/// Whether a query follows the columns of `CREATE TABLE`.
fn has_query(tokens: Tokens<'_>) -> bool {
    tokens.0.iter().enumerate().any(|(at, token)| match token {
        Token::Group(inner) => Tokens(inner).is_at(&["select", "with"]),
        _ => Tokens(&tokens.0[at..]).is_at(&["select", "table", "values"]),
    })
}

fn charset(mut tokens: Tokens<'_>) -> Option<String> {
    loop {
        match column::charset(&mut tokens) {
            Some(charset) => return Some(charset),
            None => tokens.next()?,
        };
    }
}
