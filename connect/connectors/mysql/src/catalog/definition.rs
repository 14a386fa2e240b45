//! The definition of a table, and the changes that `CREATE TABLE` and `ALTER TABLE` make of it.

use super::column::{self, Column, Declared, Literal};
use super::tokens::Tokens;

const INDEXES: [&str; 8] =
    ["key", "index", "fulltext", "spatial", "foreign", "check", "period for", "vector index"];

#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct Definition {
    pub(crate) columns: Vec<Column>,
    /// The names of the columns.
    pub(crate) primary: Vec<String>,
    /// The name of each unique index, and those of its columns.
    unique: Vec<(String, Vec<String>)>,
    pub(crate) charset: String,
    /// MariaDB logs the changes of such a table as those of its history.
    pub(crate) is_versioned: bool,
}

/// What one statement does to a table. Names of columns and indexes are those before the statement, as in the server.
#[derive(Debug, Default)]
pub(super) struct Changes {
    columns: Vec<Change>,
    dropped_indexes: Vec<String>,
    renamed_indexes: Vec<(String, String)>,
    /// Without a name, it is the primary key.
    keys: Vec<(Option<String>, Vec<String>)>,
    /// Empty for that of the database, which is not known here.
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
        let places = |names: &Vec<String>| {
            let place =
                |name: &String| self.columns.iter().position(|column| column.is(name) && column.is_required);
            names.iter().map(place).collect::<Option<Vec<_>>>().filter(|places| !places.is_empty())
        };
        [&self.primary]
            .into_iter()
            .chain(self.unique.iter().map(|(_, names)| names))
            .find_map(places)
            .unwrap_or_default()
    }
}

impl Changes {
    /// Whether a statement leaves the records of a table as they are.
    pub(super) fn is_empty(&self) -> bool {
        self.columns.is_empty() && self.keys.is_empty() && !self.converts && self.is_versioned.is_none()
    }

    /// Reads a column or an index, of `CREATE TABLE` or after `ADD`.
    pub(super) fn add(&mut self, mut tokens: Tokens<'_>) -> Option<()> {
        let mut name = None;
        if tokens.eat("constraint") && !tokens.is_at(&["primary", "unique", "foreign", "check"]) {
            tokens.eat("if not exists");
            name = tokens.name();
        }
        let is_primary = tokens.eat("primary key");
        if is_primary || tokens.eat_any(&["unique key", "unique index", "unique"]) {
            tokens.eat("if not exists");
            name = if tokens.is_at(&["using"]) { name } else { tokens.name().or(name) };
            return self.add_key(name, is_primary, tokens);
        }
        if tokens.eat("system versioning") {
            self.is_versioned = Some(true);
        } else if !tokens.is_at(&INDEXES) && !tokens.is_at(&["partition", "vector key"]) {
            tokens.eat("column");
            let is_optional = tokens.eat("if not exists");
            for mut part in tokens.group().map_or_else(|| vec![tokens], |group| group.parts().collect()) {
                match part.is_at(&INDEXES) || part.is_at(&["primary", "unique", "constraint"]) {
                    true => self.add(part)?,
                    false => self.declare(String::new(), &mut part, is_optional)?,
                }
            }
        }
        Some(())
    }

    /// `tokens` has the columns in its first group. A part that is an expression gets an empty name, which no column has.
    pub(super) fn add_key(
        &mut self,
        name: Option<&str>,
        is_primary: bool,
        mut tokens: Tokens<'_>,
    ) -> Option<()> {
        let group = loop {
            match tokens.group() {
                Some(group) => break group,
                None => tokens.next()?,
            };
        };
        let columns =
            Vec::from_iter(group.parts().map(|mut part| part.name().unwrap_or_default().to_owned()));
        let name = name.unwrap_or(columns.first()?).to_owned();
        self.keys.push(((!is_primary).then_some(name), columns));
        Some(())
    }

    pub(super) fn drop_index(&mut self, name: &str) {
        self.dropped_indexes.push(name.into());
    }

    fn declare(&mut self, old: String, tokens: &mut Tokens<'_>, is_optional: bool) -> Option<()> {
        let declared = column::read(tokens)?;
        let name = &declared.column.name;
        self.keys.extend(declared.is_primary.then(|| (None, vec![name.clone()])));
        self.keys.extend(declared.is_unique.then(|| (Some(name.clone()), vec![name.clone()])));
        self.columns.push(Change { old, action: Action::Declare(declared), is_optional });
        Some(())
    }

    /// Reads one of the parts of `ALTER TABLE`, except the table's new name.
    pub(super) fn alter(&mut self, mut tokens: Tokens<'_>) -> Option<()> {
        let is_index =
            |tokens: Tokens<'_>| tokens.is_at(&INDEXES) || tokens.is_at(&["constraint", "partition"]);
        let column = |tokens: &mut Tokens<'_>| {
            tokens.eat("column");
            let is_optional = tokens.eat("if exists");
            Some((tokens.clone().name()?.to_owned(), is_optional))
        };
        let ((old, is_optional), action) = if tokens.eat("add") {
            return self.add(tokens);
        } else if tokens.eat("drop system versioning") {
            self.is_versioned = Some(false);
            return Some(());
        } else if tokens.eat("drop primary key") {
            self.drop_index("primary");
            return Some(());
        } else if tokens.eat_any(&["drop key", "drop index", "drop constraint"]) {
            tokens.eat("if exists");
            self.drop_index(tokens.name()?);
            return Some(());
        } else if tokens.eat_any(&["rename key", "rename index"]) {
            tokens.eat("if exists");
            self.renamed_indexes
                .push((tokens.name()?.into(), tokens.eat("to").then(|| tokens.name())??.into()));
            return Some(());
        } else if tokens.is_at(&["change", "modify"]) {
            let has_new_name = tokens.eat("change") || !tokens.eat("modify");
            let (old, is_optional) = column(&mut tokens)?;
            has_new_name.then(|| tokens.next());
            return self.declare(old, &mut tokens, is_optional);
        } else if tokens.eat("rename") {
            let old = column(&mut tokens)?;
            (old, Action::Rename(tokens.next().and(tokens.eat("to").then(|| tokens.name())?)?.into()))
        } else if tokens.eat("drop") {
            if is_index(tokens) {
                return Some(());
            }
            (column(&mut tokens)?, Action::Drop)
        } else if tokens.eat("alter") && !is_index(tokens) {
            let old = column(&mut tokens)?;
            match tokens.next() {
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

    /// `None` if the statement does not fit the table, whose definition is then not the server's.
    pub(super) fn apply(&self, mut table: Definition) -> Option<Definition> {
        self.charset.iter().for_each(|charset| table.charset.clone_from(charset));
        table.is_versioned = self.is_versioned.unwrap_or(table.is_versioned);
        let (columns, names) = self.columns_after(&table.columns)?;
        let is_dropped =
            |name: &str| self.dropped_indexes.iter().any(|dropped| dropped.eq_ignore_ascii_case(name));
        table.primary.retain(|_| !is_dropped("primary"));
        table.unique.retain(|(name, _)| !is_dropped(name));
        for key in table.unique.iter_mut().map(|(_, key)| key).chain([&mut table.primary]) {
            let new_name = |name: &String| {
                table
                    .columns
                    .iter()
                    .position(|column| column.is(name))
                    .map_or(Some(name.clone()), |at| names[at].clone())
            };
            *key = key.iter().filter_map(new_name).collect();
        }
        for (name, _) in &mut table.unique {
            self.renamed_indexes
                .iter()
                .find(|(old, _)| old.eq_ignore_ascii_case(name))
                .inspect(|(_, new)| name.clone_from(new));
        }
        for (name, key) in self.keys.iter().cloned() {
            match name {
                Some(name) => table.unique.push((name, key)),
                None => table.primary = key,
            }
        }
        table.columns = columns;
        for column in &mut table.columns {
            column.is_required |= table.primary.iter().any(|name| column.is(name));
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
                is_optional.then_some(())?;
                continue;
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
