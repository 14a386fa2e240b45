//! The query for the rows of a table in the order of its key, so that a snapshot can continue after any row.

use change_events::TableName;
use connector::Fault;
use mysql_connection::{Fields, malformed};

use super::Site;
use crate::catalog::{Catalog, Column};
use crate::events::Table;
use crate::server::{Session, identifier, literal, quoted};
use crate::values::{Cell, Charset};

/// The types whose texts do not compare as their columns sort.
const UNORDERED: [&str; 6] = ["set", "float", "double", "bit", "time", "json"];

/// With a number, it names the result of [`stored`] for a column of the key.
const STORED: &str = "stored key #";

/// The key of a table. Without columns, reading cannot be continued.
pub(super) struct Order {
    /// Changes whenever the same values would stand for another place.
    pub(super) identity: String,
    /// Each with its place in a row.
    columns: Vec<(usize, Column)>,
    table: String,
    /// The number of the table's columns.
    width: usize,
}

/// The table as it is now. The session's transaction keeps DDL from it afterwards.
pub(super) async fn present_table(
    site: Site<'_>,
    session: &mut Session,
    name: &TableName,
) -> Result<Table, Fault> {
    session.execute(&format!("SELECT 1 FROM {} LIMIT 0", quoted(name))).await?;
    let unreadable = || {
        Fault::lasting(
            "the definition of the table cannot be read",
            "report its SHOW CREATE TABLE, and leave the table out",
        )
    };
    let definition =
        session.ddl(name).await?.as_deref().and_then(Catalog::definition).ok_or_else(unreadable)?;
    Table::new(name, definition, site.options, site.notices)
}

impl Order {
    pub(super) fn of(table: &Table) -> Self {
        let mut columns = Vec::from_iter(
            table.definition.key().into_iter().map(|at| (at, table.definition.columns[at].clone())),
        );
        if columns.iter().any(|(_, column)| UNORDERED.contains(&column.kind.as_str())) {
            columns.clear();
        }
        let key = String::from_iter(
            columns.iter().map(|(_, column)| format!(" {} {} {}", column.name, column.kind, column.charset)),
        );
        Self {
            identity: format!("{}:{key}", table.shape.path),
            columns,
            table: quoted(&table.shape.name),
            width: table.definition.columns.len(),
        }
    }

    pub(super) fn is_empty(&self) -> bool {
        self.columns.is_empty()
    }

    /// The query for the rows after `last`, which can be empty.
    pub(super) fn select(&self, table: &Table, last: &[String], condition: Option<&str>) -> String {
        let is_wanted = |at: &usize| table.uses(*at) || self.columns.iter().any(|(own, _)| own == at);
        let columns = (0..table.definition.columns.len())
            .filter(is_wanted)
            .map(|at| &table.definition.columns[at])
            .map(|column| {
                // The server prints only six digits of a `FLOAT`.
                format!(
                    "{0}{1} AS {0}",
                    identifier(&column.name),
                    if column.kind == "float" { " + 0e0" } else { "" }
                )
            });
        let stored = self
            .columns
            .iter()
            .enumerate()
            .filter_map(|(rank, (_, column))| Some(format!("{} AS `{STORED}{rank}`", stored(column)?)));
        let columns = columns.chain(stored);
        let names = Vec::from_iter(self.columns.iter().map(|(_, column)| identifier(&column.name)));
        let after = (!last.is_empty()).then(|| self.is_after(&names, last));
        let conditions = after
            .into_iter()
            .chain(condition.map(|condition| format!("{condition}\n")))
            .map(|condition| format!(" AND ({condition})"));
        let order = if names.is_empty() { String::new() } else { format!(" ORDER BY {}", names.join(", ")) };
        format!(
            "SELECT {} FROM {} WHERE TRUE{}{order}",
            Vec::from_iter(columns).join(", "),
            self.table,
            String::from_iter(conditions)
        )
    }

    /// The place of a row in the order. The rows of [`Self::select`] have the stored forms behind the table's columns.
    pub(super) fn place(&self, row: &[Cell<'_>]) -> Vec<String> {
        let text =
            |(rank, (at, column)): (usize, &(usize, Column))| match (row.get(self.width + rank), &row[*at]) {
                (Some(Cell::Text(stored)), _) => stored.to_string(),
                (_, Cell::Text(text)) if column.kind == "enum" => {
                    column.labels.iter().position(|label| label == text).map_or(0, |at| at + 1).to_string()
                }
                (_, Cell::Text(text)) if stored(column).is_some() => format!("'{text}"),
                (_, Cell::Text(text)) => text.to_string(),
                (_, Cell::Integer(number)) => number.to_string(),
                (_, Cell::Bytes(bytes)) => hex::encode(bytes),
                (_, Cell::Null | Cell::Real(_)) => String::new(),
            };
        self.columns.iter().enumerate().map(text).collect()
    }

    /// Whether a row comes after `last`. Only the server knows the order of other types than integers.
    pub(super) async fn follows(
        &self,
        side: &mut Session,
        row: &[Cell<'_>],
        last: &[String],
    ) -> Result<bool, Fault> {
        let own = self.place(&row[..self.width]);
        let numbers =
            |texts: &[String]| texts.iter().map(|text| text.parse().ok()).collect::<Option<Vec<i128>>>();
        if self.columns.iter().all(|(_, column)| column.kind.ends_with("int") || column.kind == "enum") {
            return Ok(numbers(&own) > numbers(last));
        }
        // The union gives the values the types and collations of the columns.
        let names = Vec::from_iter(self.columns.iter().map(|(_, column)| identifier(&column.name)));
        let values =
            Vec::from_iter(self.columns.iter().zip(&own).map(|((_, column), text)| constant(column, text)));
        let typed = format!(
            "SELECT {} FROM {} WHERE FALSE UNION ALL SELECT {}",
            Vec::from_iter(self.columns.iter().zip(&names).map(|((_, column), name)| {
                match column.kind == "enum" {
                    true => format!("{name} + 0 AS {name}"),
                    false => name.clone(),
                }
            }))
            .join(", "),
            self.table,
            values.join(", ")
        );
        Ok(side.row(&format!("SELECT {} FROM ({typed}) AS own", self.is_after(&names, last))).await? == ["1"])
    }

    /// MySQL would not seek in an index for a comparison of rows.
    fn is_after(&self, names: &[String], last: &[String]) -> String {
        let parts =
            names.iter().zip(self.columns.iter().zip(last).map(|((_, column), text)| constant(column, text)));
        parts.rfold("FALSE".to_owned(), |rest, (name, value)| {
            format!("{name} > {value} OR {name} = {value} AND ({rest})")
        })
    }
}

/// An expression for a column of a key whose text does not tell its place: several sequences of bytes can have the same letter.
fn stored(column: &Column) -> Option<String> {
    let name = identifier(&column.name);
    match column.kind.as_str() {
        "enum" => Some(format!("{name} + 0")),
        _ => (column.has_letters() && Charset::named(&column.charset).is_none())
            .then(|| format!("HEX({name})")),
    }
}

/// The texts come from offsets, which people can change.
fn constant(column: &Column, text: &str) -> String {
    let is_number = !text.is_empty()
        && text.trim_start_matches('-').bytes().all(|byte| byte.is_ascii_digit() || byte == b'.')
        && !text.starts_with("--");
    let is_coded = column.kind != "enum" && stored(column).is_some();
    match hex::decode(text).ok().filter(|_| column.has_bytes() || is_coded) {
        Some(bytes) if is_coded => format!(
            "_{} X'{}'",
            column.charset.replace(|letter: char| !letter.is_ascii_alphanumeric(), ""),
            hex::encode(bytes)
        ),
        None if is_coded => literal(text.strip_prefix('\'').unwrap_or(text)),
        Some(bytes) => format!("X'{}'", hex::encode(bytes)),
        None if is_number
            && (column.kind.ends_with("int")
                || ["decimal", "year", "enum"].contains(&column.kind.as_str())) =>
        {
            text.into()
        }
        None => literal(text),
    }
}

/// For each column of a result, its place in the table and whether it has bytes.
pub(super) struct Layout(Vec<Option<(usize, bool)>>, usize);

impl Layout {
    pub(super) fn of(session: &Session, table: &Table) -> Self {
        let columns = &table.definition.columns;
        let ranks = table.definition.key().len();
        let place = |name: &str| match columns.iter().position(|column| column.is(name)) {
            Some(at) => Some((at, columns[at].has_bytes())),
            None => name
                .strip_prefix(STORED)?
                .parse()
                .ok()
                .filter(|rank| *rank < ranks)
                .map(|rank: usize| (columns.len() + rank, false)),
        };
        Self(
            session.connection.columns.iter().map(|column| place(&column.name)).collect(),
            columns.len() + ranks,
        )
    }

    /// A cell for each column of the table, and then for each of its key. Those that the result lacks are null.
    pub(super) fn cells<'a>(&self, row: &'a [u8]) -> Result<Vec<Cell<'a>>, Fault> {
        let (mut fields, mut cells) = (Fields(row), vec![Cell::Null; self.1]);
        for place in &self.0 {
            if let (Some(bytes), Some((at, has_bytes))) = (fields.cell().ok_or_else(malformed)?, place) {
                cells[*at] = if *has_bytes {
                    Cell::Bytes(bytes.into())
                } else {
                    Cell::Text(String::from_utf8_lossy(bytes))
                };
            }
        }
        Ok(cells)
    }
}
