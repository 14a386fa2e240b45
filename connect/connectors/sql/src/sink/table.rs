//! The columns of a target, and the statements that create the missing ones.

use std::collections::BTreeMap;

use connector::Fault;

use super::change::{Change, Member};
use super::column_types::{Slot, type_in_key, type_of};
use super::literal::{is_unavailable, literal};
use super::rules::{Rules, Verb};
use super::script::Cell;
use crate::database::{Error, Session};
use crate::dialect::{Dialect, join};

/// The columns by their names. A missing table has none.
#[derive(Default)]
pub(super) struct Table(BTreeMap<String, Column>);

struct Column {
    quoted: String,
    slot: Slot,
    is_computed: bool,
}

impl Table {
    /// Gives the table a column for each member. A missing table is not created for a delete.
    pub(super) async fn fit(
        &mut self,
        session: &mut Session,
        change: &Change<'_>,
        rules: &Rules,
    ) -> Result<(), Error> {
        if self.exists() && self.missing(change, rules).next().is_none() {
            return Ok(());
        }
        self.read(session, &change.table).await?;
        while let Some(statement) = self.amendment(change, rules)? {
            let (before, outcome) = (self.0.len(), session.transact(&statement).await);
            self.read(session, &change.table).await?;
            // An error does not count if another task was faster.
            if self.0.len() == before {
                outcome?;
                return Err(Fault::lasting(
                    "a new table or column is not in the catalog",
                    "grant the user the rights for it",
                )
                .into());
            }
            tracing::info!(table = change.table.join("."), columns = self.0.len(), "a table has new columns");
        }
        Ok(())
    }

    pub(super) fn exists(&self) -> bool {
        !self.0.is_empty()
    }

    /// The members of a change for which [`Self::fit`] has succeeded.
    pub(super) fn cells(&self, change: &Change<'_>, rules: &Rules) -> Result<Vec<Cell<'_>>, String> {
        let mut cells = Vec::<Cell<'_>>::with_capacity(change.members.len());
        for (at, member) in change.members.iter().enumerate() {
            let Column { quoted, slot, is_computed } = self.column(member, rules).expect("the table fits");
            let is_key = at < change.key_count;
            if *is_computed && !is_key {
                continue;
            }
            let is_unavailable = !is_key && is_unavailable(&member.value);
            let literal = match slot {
                Slot::Other(_) | Slot::Array(_) if is_unavailable => Some("NULL".into()),
                _ => literal(&member.schema, &member.value, slot, &rules.url),
            };
            let literal = literal.ok_or_else(|| format!("a value is not valid for the column {quoted}"))?;
            match cells.iter().find(|cell| cell.column == quoted) {
                // A value can repeat a field of the key in another case.
                Some(earlier) if !is_key && earlier.literal == literal => {}
                Some(_) => return Err(format!("two fields belong to the column {quoted}")),
                None => cells.push(Cell { column: quoted, literal, is_unavailable }),
            }
        }
        Ok(cells)
    }

    async fn read(&mut self, session: &mut Session, path: &[String]) -> Result<(), Error> {
        let dialect = session.dialect;
        let columns = session.columns(path).await?.into_iter().map(|it| {
            let (quoted, slot) = (dialect.name(&it.name), Slot::of(&it.type_name, dialect));
            (it.name, Column { quoted, slot, is_computed: it.is_computed })
        });
        self.0 = columns.collect();
        Ok(())
    }

    /// Case counts only between columns that differ in nothing else.
    fn column(&self, member: &Member<'_>, rules: &Rules) -> Option<&Column> {
        let name = column_name(member, rules);
        self.0.get(name).or_else(|| Some(self.0.iter().find(|(own, _)| own.eq_ignore_ascii_case(name))?.1))
    }

    fn missing<'a>(
        &self,
        change: &'a Change<'a>,
        rules: &Rules,
    ) -> impl Iterator<Item = (usize, &'a Member<'a>)> {
        change.members.iter().enumerate().filter(move |(_, member)| self.column(member, rules).is_none())
    }

    /// The next statement that the table needs.
    fn amendment(&self, change: &Change<'_>, rules: &Rules) -> Result<Option<String>, Error> {
        let table = rules.url.dialect.path(&change.table);
        let setting = |plain| if rules.is_debezium { "schema.evolution=basic" } else { plain };
        if !self.exists() && !rules.creates_tables {
            let remedy = format!("create it, or set {}, and restart the task", setting("auto.create=true"));
            return Err(Fault::lasting(format!("the table {table} is missing"), remedy).into());
        }
        if !self.exists() {
            return Ok((change.verb != Verb::Delete).then(|| creation(&table, change, rules)).transpose()?);
        }
        let Some((at, member)) = self.missing(change, rules).next() else { return Ok(None) };
        let name = new_name(member, rules)?;
        if at < change.key_count {
            return Err(format!("the table {table} lacks the column {name} of the key").into());
        }
        if !rules.adds_columns {
            return Err(format!(
                "the table {table} lacks the column {name}; add it, or set {}",
                setting("auto.evolve=true")
            )
            .into());
        }
        // The rows that exist need null or a default.
        let (type_name, schema) = (type_of(&member.schema, rules), &member.schema);
        let default = default(member, &type_name, rules).unwrap_or_default();
        let nulls = if schema.is_optional() || default.is_empty() { "" } else { " NOT NULL" };
        Ok(Some(format!("ALTER TABLE {table} ADD {name} {type_name}{default}{nulls};")))
    }
}

fn creation(table: &str, change: &Change<'_>, rules: &Rules) -> Result<String, String> {
    let (mut names, mut parts) = (Vec::<String>::new(), Vec::new());
    let has_case = rules.url.dialect == Dialect::Postgres;
    for (at, member) in change.members.iter().enumerate() {
        let (name, is_key) = (new_name(member, rules)?, at < change.key_count);
        if names.iter().any(|other| if has_case { *other == name } else { other.eq_ignore_ascii_case(&name) })
        {
            continue;
        }
        let type_name =
            if is_key { type_in_key(&member.schema, rules) } else { type_of(&member.schema, rules) };
        let nulls = if member.schema.is_optional() && !is_key { "" } else { " NOT NULL" };
        parts.push(format!(
            "{name} {type_name}{}{nulls}",
            default(member, &type_name, rules).unwrap_or_default()
        ));
        names.push(name);
    }
    if change.key_count > 0 {
        parts.push(format!("PRIMARY KEY ({})", join(names.into_iter().take(change.key_count), ", ")));
    }
    let options = rules.url.dialect.pick(["", " CHARACTER SET utf8mb4", ""]);
    Ok(format!("CREATE TABLE {table} ({}){options};", parts.join(", ")))
}

fn default(Member { schema, .. }: &Member<'_>, type_name: &str, rules: &Rules) -> Option<String> {
    let value = Some(schema.default_value()).filter(|value| !value.is_null())?;
    let literal = literal(schema, value, &Slot::of(type_name, rules.url.dialect), &rules.url)?;
    // For these types, MySQL takes only an expression.
    let is_large = matches!(type_name, "longtext" | "longblob" | "json" | "point" | "geometry");
    if !is_large {
        return Some(format!(" DEFAULT {literal}"));
    }
    Some(match bytes_of_fragile(&literal).filter(|_| rules.url.dialect == Dialect::MySql) {
        Some(bytes) => format!(" DEFAULT (CONVERT({bytes} USING utf8mb4))"),
        None => format!(" DEFAULT ({literal})"),
    })
}

/// A text as a literal of bytes, unless it is plain. The server prints an expression and parses it again: MariaDB omits escapes,
/// and MySQL writes backslashes even with `NO_BACKSLASH_ESCAPES`.
fn bytes_of_fragile(literal: &str) -> Option<String> {
    if let Some(bytes) = literal.strip_prefix("_utf8mb4 ") {
        return Some(bytes.into());
    }
    let text = literal.strip_prefix('\'')?.strip_suffix('\'')?.replace("''", "'");
    let is_plain = text.bytes().all(|byte| matches!(byte, b' '..=b'~') && byte != b'\'');
    (!is_plain).then(|| Dialect::MySql.bytes(text.as_bytes()))
}

/// Debezium keeps the name of the source's column if it has adjusted that of the field.
fn column_name<'a>(member: &'a Member<'_>, rules: &Rules) -> &'a str {
    member
        .schema
        .parameter("__debezium.source.column.name")
        .filter(|_| rules.is_debezium)
        .unwrap_or(member.name)
}

/// The quoted name of a new column.
fn new_name(member: &Member<'_>, rules: &Rules) -> Result<String, String> {
    let (dialect, name) = (rules.url.dialect, column_name(member, rules));
    if !dialect.allows(name) {
        return Err(format!("a column cannot have the name {:.200}", dialect.name(name)));
    }
    let folds = !rules.keeps_case && (rules.is_debezium || dialect == Dialect::Postgres);
    Ok(if folds { dialect.name(&name.to_ascii_lowercase()) } else { dialect.name(name) })
}
