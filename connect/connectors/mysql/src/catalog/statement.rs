//! What a statement in the binlog means for tables.

use change_events::TableName;

use super::column;
use super::definition::Changes;
use super::tokens::{self, Token, Tokens};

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

#[derive(Debug)]
pub(crate) struct Statement(pub(super) Kind);

#[derive(Debug)]
pub(super) enum Kind {
    Create {
        table: TableName,
        content: Content,
        unless_exists: bool,
    },
    /// Without changes if they cannot be read.
    Alter {
        table: TableName,
        changes: Option<Changes>,
        new_name: Option<TableName>,
        /// The tables that gain or lose a whole partition or file of rows, or lose rows at `ALTER IGNORE`.
        moved: Vec<TableName>,
    },
    Rename(Vec<(TableName, TableName)>),
    Drop(Vec<TableName>),
    Truncate(TableName),
    /// It is created, or altered.
    Database {
        name: String,
        charset: Option<String>,
        is_new: Option<bool>,
    },
    DropDatabase(String),
    /// The first statement of a snapshot in the history, with the default character set.
    Reset(Option<String>),
    /// Rows have changed, but the binlog has only the statement. With the tables, views and functions that it may name.
    Rows(Vec<TableName>),
    /// It may have changed any table.
    Unreadable,
    Other,
}

#[derive(Debug)]
pub(super) enum Content {
    Columns(Changes),
    Like(TableName),
    Unknown,
}

impl Statement {
    /// `database` is that of the session.
    pub(crate) fn read(sql: &str, database: &str, has_escapes: bool) -> Self {
        let tokens = tokens::split(sql, has_escapes);
        let is_about_table = || sql.to_ascii_lowercase().contains("table");
        match tokens.and_then(|tokens| Reader { tokens: Tokens(&tokens), database }.statement()) {
            Some(kind) => Self(kind),
            None => Self(if is_about_table() { Kind::Unreadable } else { Kind::Other }),
        }
    }

    /// Whether the statement belongs into the history.
    pub(crate) fn is_ddl(&self) -> bool {
        !matches!(self.0, Kind::Truncate(_) | Kind::Rows(_) | Kind::Reset(_) | Kind::Other)
    }

    /// Whether the definition under this name can be another one afterwards. Case does not count, as on some servers.
    pub(crate) fn touches(&self, name: &TableName) -> bool {
        let is_meant =
            |other: &TableName| other.to_string().to_lowercase() == name.to_string().to_lowercase();
        match &self.0 {
            Kind::Create { unless_exists: true, .. } | Kind::Truncate(_) => false,
            Kind::Alter { changes: Some(changes), new_name: None, .. } if changes.is_empty() => false,
            Kind::DropDatabase(database) => database.eq_ignore_ascii_case(&name.schema),
            Kind::Rename(pairs) => pairs.iter().any(|(old, new)| is_meant(old) || is_meant(new)),
            Kind::Alter { table, new_name, .. } => is_meant(table) || new_name.as_ref().is_some_and(is_meant),
            Kind::Unreadable => true,
            _ => self.tables().iter().any(|(table, _)| is_meant(table)),
        }
    }

    /// The tables under their new names, each with Debezium's word for what has happened.
    pub(crate) fn tables(&self) -> Vec<(&TableName, &'static str)> {
        match &self.0 {
            Kind::Create { table, .. } => vec![(table, "CREATE")],
            Kind::Alter { table, new_name, .. } => vec![(new_name.as_ref().unwrap_or(table), "ALTER")],
            Kind::Rename(pairs) => pairs.iter().map(|(_, new)| (new, "ALTER")).collect(),
            Kind::Drop(tables) => tables.iter().map(|table| (table, "DROP")).collect(),
            _ => Vec::new(),
        }
    }

    pub(crate) fn database(&self) -> Option<&str> {
        if let Kind::Database { name, .. } | Kind::DropDatabase(name) = &self.0 { Some(name) } else { None }
    }

    /// A new table, and the one after `LIKE`.
    pub(crate) fn copied(&self) -> Option<(&TableName, &TableName)> {
        if let Kind::Create { table, content: Content::Like(template), .. } = &self.0 {
            Some((table, template))
        } else {
            None
        }
    }

    /// Whether it creates a database without a character set.
    pub(crate) fn inherits_charset(&self) -> bool {
        matches!(self.0, Kind::Database { charset: None, is_new: Some(_), .. })
    }

    pub(crate) fn truncated(&self) -> Option<&TableName> {
        if let Kind::Truncate(table) = &self.0 { Some(table) } else { None }
    }

    pub(crate) fn is_reset(&self) -> bool {
        matches!(self.0, Kind::Reset(_))
    }
}

struct Reader<'a> {
    tokens: Tokens<'a>,
    database: &'a str,
}

impl Reader<'_> {
    fn statement(&mut self) -> Option<Kind> {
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
        } else if tokens.is_at(&["create unique index", "create or replace unique index", "drop index"]) {
            self.index()?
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
        } else if tokens.eat_any(&["insert", "update", "delete", "replace", "load", "select"]) {
            Kind::Rows(self.targets())
        } else {
            Kind::Other
        })
    }

    fn table(&mut self) -> Option<TableName> {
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
        let has_query = self
            .tokens
            .0
            .iter()
            .any(|token| matches!(token, Token::Word(word) if word.eq_ignore_ascii_case("select")));
        let mut changes = Changes::default();
        changes.options(self.tokens);
        let content = match group {
            _ if inner.tokens.eat("like") => Content::Like(inner.table()?),
            Some(group) if !has_query && group.parts().all(|part| changes.add(part).is_some()) => {
                Content::Columns(changes)
            }
            _ => Content::Unknown,
        };
        Some(Kind::Create { table, content, unless_exists })
    }

    /// With `IGNORE`, the server deletes the rows that violate a constraint.
    fn alter(&mut self, ignores_errors: bool) -> Option<Kind> {
        self.tokens.eat("if exists");
        let (table, mut changes, mut new_name) = (self.table()?, Some(Changes::default()), None);
        let (mut rest, mut moved) = (self.tokens, Vec::new());
        if rest.eat_any(&MOVES) || rest.is_at(&["convert table"]) {
            moved.push(table.clone());
            while !rest.eat("table") && rest.next().is_some() {}
            moved.extend(Reader { tokens: rest, database: self.database }.table());
            // Commas separate partitions here.
            self.tokens.0 = &[];
        } else if ignores_errors {
            moved.push(table.clone());
        }
        for mut tokens in self.tokens.parts() {
            if !tokens.is_at(&["rename column", "rename index", "rename key"])
                && tokens.eat_any(&["rename to", "rename as", "rename"])
            {
                new_name = Some(Reader { tokens, database: self.database }.table()?);
            } else {
                changes = changes.and_then(|mut changes| changes.alter(tokens).map(|()| changes));
            }
        }
        Some(Kind::Alter { table, changes, new_name, moved })
    }

    fn index(&mut self) -> Option<Kind> {
        let is_dropped = self.tokens.eat("drop index")
            || !self.tokens.eat_any(&["create unique index", "create or replace unique index"]);
        self.tokens.eat_any(&["if exists", "if not exists"]);
        let (name, mut changes) = (self.tokens.name()?, Changes::default());
        while !self.tokens.eat("on") {
            self.tokens.next()?;
        }
        let table = self.table()?;
        changes.drop_index(name);
        if !is_dropped {
            changes.add_key(Some(name), false, self.tokens)?;
        }
        Some(Kind::Alter { table, changes: Some(changes), new_name: None, moved: Vec::new() })
    }
}

fn charset(mut tokens: Tokens<'_>) -> Option<String> {
    loop {
        match column::charset(&mut tokens) {
            Some(charset) => return Some(charset),
            None => tokens.next()?,
        };
    }
}
