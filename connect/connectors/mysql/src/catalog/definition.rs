//! The definition of a table, and the changes that `CREATE TABLE` and `ALTER TABLE` make of it.

use super::column::{self, Column, Declared, Literal};
use super::indexes::{Addition, Index, IndexChanges, Removal, Role};
use super::tokens::Tokens;

/// The words before the name of an index, the longest first.
const INDEXES: [(Role, &[&str]); 4] = [
    (Role::Primary, &["primary key"]),
    (Role::Unique, &["unique key", "unique index", "unique"]),
    (Role::Implied, &["foreign key"]),
    (
        Role::Plain,
        &[
            "key",
            "index",
            "fulltext key",
            "fulltext index",
            "fulltext",
            "spatial key",
            "spatial index",
            "spatial",
            "vector key",
            "vector index",
        ],
    ),
];
/// What else is no column.
const CLAUSES: [&str; 4] = ["check", "constraint", "period for", "partition"];

#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct Definition {
    pub(crate) columns: Vec<Column>,
    /// In the order of the server.
    indexes: Vec<Index>,
    pub(crate) charset: String,
    /// MariaDB logs the changes of such a table as those of its history.
    pub(crate) is_versioned: bool,
}

/// What one statement does to a table. Names of columns and indexes are those before the statement, as in the server.
#[derive(Debug, Default)]
pub(super) struct Changes {
    columns: Vec<Change>,
    pub(super) indexes: IndexChanges,
    /// Empty for that of the database.
    charset: Option<String>,
    /// Whether all columns get that character set.
    converts: bool,
    is_versioned: Option<bool>,
}

#[derive(Debug)]
struct Change {
    /// Empty for a new column.
    old: String,
    action: Action,
    /// With `IF EXISTS` or `IF NOT EXISTS`.
    is_optional: bool,
}

#[derive(Debug)]
enum Action {
    Declare(Declared),
    Rename(String),
    Default(Option<Literal>),
    Drop,
}

impl Definition {
    /// The places of the key's columns. As in InnoDB, the first unique index without nulls can be the key.
    pub(crate) fn key(&self) -> Vec<usize> {
        let index = self.indexes.iter().find(|index| index.is_key(&self.columns));
        index.map(|index| index.places(&self.columns)).unwrap_or_default()
    }

    pub(crate) fn has_primary_key(&self) -> bool {
        self.indexes.iter().any(|index| index.role == Role::Primary)
    }

    /// How many additional columns the binlog can have at the end of a row.
    pub(crate) fn hidden_columns_max(&self) -> usize {
        self.indexes.iter().map(|index| index.hidden_columns_max(&self.columns)).sum()
    }
}

impl Changes {
    /// Whether a statement leaves the records of a table as they are.
    pub(super) fn is_empty(&self) -> bool {
        self.columns.is_empty()
            && !self.indexes.can_change_key()
            && !self.converts
            && self.is_versioned.is_none()
    }

    /// Whether all columns get the default character set of a database.
    pub(super) fn converts_to_default(&self) -> bool {
        self.converts && self.charset.as_deref() == Some("")
    }

    /// Reads a column or an index, of `CREATE TABLE` or after `ADD`.
    pub(super) fn add(&mut self, mut tokens: Tokens<'_>) -> Option<()> {
        let mut name = None;
        if tokens.eat("constraint") && !tokens.is_at(&["primary", "unique", "foreign", "check"]) {
            tokens.eat("if not exists");
            name = tokens.name();
        }
        if let Some(role) = index_role(&mut tokens) {
            let addition = if tokens.eat("if not exists") { Addition::IfNotExists } else { Addition::Always };
            let own = if tokens.is_at(&["using"]) { None } else { tokens.name() };
            let name = if role == Role::Implied { name.or(own) } else { own.or(name) };
            self.indexes.add(Index::read(name, role, tokens)?, addition);
        } else if tokens.eat("system versioning") {
            self.is_versioned = Some(true);
        } else if is_column(tokens) {
            tokens.eat("column");
            let is_optional = tokens.eat("if not exists");
            for mut part in tokens.group().map_or_else(|| vec![tokens], |group| group.parts().collect()) {
                match is_column(part) {
                    true => self.declare(String::new(), &mut part, is_optional)?,
                    false => self.add(part)?,
                }
            }
        }
        Some(())
    }

    fn declare(&mut self, old: String, tokens: &mut Tokens<'_>, is_optional: bool) -> Option<()> {
        let declared = column::read(tokens)?;
        let role =
            declared.is_primary.then_some(Role::Primary).or(declared.is_unique.then_some(Role::Unique));
        if let Some(role) = role {
            let addition = if is_optional { Addition::IfNotExists } else { Addition::Always };
            self.indexes.add(Index::of_column(&declared.column.name, role), addition);
        }
        self.columns.push(Change { old, action: Action::Declare(declared), is_optional });
        Some(())
    }

    /// Reads one of the parts of `ALTER TABLE`, except the table's new name.
    pub(super) fn alter(&mut self, mut tokens: Tokens<'_>) -> Option<()> {
        let column = |tokens: &mut Tokens<'_>| {
            tokens.eat("column");
            let is_optional = tokens.eat("if exists");
            Some((tokens.clone().column_name()?.to_owned(), is_optional))
        };
        let ((old, is_optional), action) = if tokens.eat("add") {
            return self.add(tokens);
        } else if tokens.eat("drop system versioning") {
            self.is_versioned = Some(false);
            return Some(());
        } else if tokens.eat("drop primary key") {
            self.indexes.remove("primary", Removal::Index);
            return Some(());
        } else if tokens.eat_any(&["drop key", "drop index"]) {
            let removal = if tokens.eat("if exists") { Removal::IfExists } else { Removal::Index };
            self.indexes.remove(tokens.column_name()?, removal);
            return Some(());
        } else if tokens.eat("drop constraint") {
            tokens.eat("if exists");
            self.indexes.remove(tokens.name()?, Removal::Constraint);
            return Some(());
        } else if tokens.eat_any(&["rename key", "rename index"]) {
            tokens.eat("if exists");
            self.indexes.rename(tokens.name()?, tokens.eat("to").then(|| tokens.name())??);
            return Some(());
        } else if tokens.is_at(&["change", "modify"]) {
            let has_new_name = tokens.eat("change") || !tokens.eat("modify");
            let (old, is_optional) = column(&mut tokens)?;
            has_new_name.then(|| tokens.column_name());
            return self.declare(old, &mut tokens, is_optional);
        } else if tokens.eat("rename") {
            let old = column(&mut tokens)?;
            (old, Action::Rename(tokens.next().and(tokens.eat("to").then(|| tokens.name())?)?.into()))
        } else if tokens.eat("drop") {
            if !is_column(tokens) {
                return Some(());
            }
            (column(&mut tokens)?, Action::Drop)
        } else if tokens.eat("alter") && is_column(tokens) {
            let old = column(&mut tokens)?;
            match tokens.column_name() {
                _ if tokens.eat("set default") => (old, Action::Default(column::literal(&mut tokens))),
                _ if tokens.eat("drop default") => (old, Action::Default(None)),
                _ => return Some(()),
            }
        } else {
            self.converts |= tokens.eat("convert to");
            self.options(tokens);
            return (!self.converts || self.charset.is_some()).then_some(());
        };
        self.columns.push(Change { old, action, is_optional });
        Some(())
    }

    /// Reads the options of a table, up to its partitions.
    pub(super) fn options(&mut self, mut tokens: Tokens<'_>) {
        while !tokens.0.is_empty() && !tokens.is_at(&["partition", "order by"]) {
            match column::charset(&mut tokens) {
                Some(charset) => self.charset = Some(charset),
                None if tokens.eat("with system versioning") => self.is_versioned = Some(true),
                None if tokens.eat_any(&["character set", "char set", "charset"]) => {
                    self.charset = Some(String::new())
                }
                None => _ = tokens.next(),
            }
        }
    }

    /// `None` if the statement does not fit the table, whose definition is then not the server's. `inherited` is the character set of
    /// its database, or empty if that is unknown.
    pub(super) fn apply(&self, mut table: Definition, inherited: &str) -> Option<Definition> {
        if let Some(charset) = &self.charset {
            table.charset = if charset.is_empty() { inherited } else { charset }.into();
        }
        table.is_versioned = self.is_versioned.unwrap_or(table.is_versioned);
        let (mut columns, names) = self.columns_after(&table.columns)?;
        let new_name = |name: &str| {
            let place = table.columns.iter().position(|column| column.is(name));
            place.map_or_else(|| Some(name.to_owned()), |at| names[at].clone())
        };
        table.indexes = self.indexes.apply(&table.indexes, &new_name, &mut columns)?;
        table.columns = columns;
        for column in &mut table.columns {
            if column.has_letters()
                && (column.charset.is_empty() || self.converts && column.charset != "binary")
            {
                column.charset = Some(table.charset.clone()).filter(|charset| !charset.is_empty())?;
            }
        }
        Some(table).filter(|table| !table.columns.is_empty())
    }

    /// The new columns, and the new name of each old one. First the old columns change in their places; then the others are put in.
    fn columns_after(&self, old: &[Column]) -> Option<(Vec<Column>, Vec<Option<String>>)> {
        let (mut columns, mut names) = (Vec::new(), Vec::new());
        for column in old {
            let new = match self
                .columns
                .iter()
                .find(|change| column.is(&change.old))
                .map(|change| &change.action)
            {
                None => Some(column.clone()),
                Some(Action::Drop) => None,
                Some(Action::Rename(name)) => Some(Column { name: name.clone(), ..column.clone() }),
                Some(Action::Default(default)) => Some(Column { default: default.clone(), ..column.clone() }),
                Some(Action::Declare(declared)) => Some(declared.column.clone()),
            };
            names.push(new.as_ref().map(|column| column.name.clone()));
            columns.extend(new);
        }
        for Change { old: name, action, is_optional } in &self.columns {
            let is_new = name.is_empty();
            if !is_new && !old.iter().any(|column| column.is(name)) {
                // MariaDB can change a column that the same statement has added.
                match (columns.iter_mut().find(|column| column.is(name)), action) {
                    _ if *is_optional => continue,
                    (Some(added), Action::Default(default)) => added.default.clone_from(default),
                    (Some(_), Action::Declare(declared)) if declared.column.is(name) => {
                        let column = declared.column.clone();
                        columns.retain(|other| !other.is(name));
                        columns.push(column);
                    }
                    _ => return None,
                }
            }
            let Action::Declare(Declared { column, after, .. }) = action else { continue };
            match columns.iter().position(|other| other.is(&column.name)) {
                Some(_) if is_new && *is_optional => continue,
                Some(_) if is_new => return None,
                Some(_) if after.is_none() => continue,
                Some(at) => _ = columns.remove(at),
                None => {}
            }
            let at = match after {
                None => columns.len(),
                Some(None) => 0,
                Some(Some(previous)) => columns.iter().position(|other| other.is(previous))? + 1,
            };
            columns.insert(at, column.clone());
        }
        Some((columns, names))
    }
}

/// Reads the words that begin an index.
fn index_role(tokens: &mut Tokens<'_>) -> Option<Role> {
    INDEXES.iter().find(|(_, words)| tokens.eat_any(words)).map(|(role, _)| *role)
}

fn is_column(mut tokens: Tokens<'_>) -> bool {
    !tokens.is_at(&CLAUSES) && index_role(&mut tokens).is_none()
}
