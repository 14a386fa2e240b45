//! The columns that order the rows, and the queries for the rows at and behind a position.

use connect_model::{Decimal, Type};
use connector::Fault;

use super::limits::has_limit;
use super::place::Position;
use super::rules::Rules;
use crate::database::{CellType, Declared, Row, Session, Shape};
use crate::dialect::{Dialect, join};
use crate::times::{Micros, Zone, moment_text, read_moment};

pub(super) const CHANGED_COLUMNS: &str = "the columns have changed during a poll";
const REMEDY: &str = "correct incrementing.column.name or timestamp.column.name";

/// In the mode `bulk`, it has no columns.
pub(super) struct Cursor {
    dialect: Dialect,
    relation: String,
    /// That of the relation at the start of the poll.
    shape: Shape,
    /// Whether the user's query runs as it is, because MySQL ignores the order of an inner query.
    pub(super) is_verbatim: bool,
    /// The columns that are selected a second time: MySQL prints only six digits of a float, and all of a double.
    floats: Vec<usize>,
    /// Expressions of SQL, on the relation with the name `q`.
    time: Option<String>,
    count: Option<String>,
    /// Whether the database counts `count` up.
    pub(super) is_serial: bool,
    /// That of the values of `time`.
    pub(super) zone: Zone,
}

impl Cursor {
    /// A query has no `declared` columns.
    pub(super) fn new(
        table: &[String],
        relation: String,
        shape: &Shape,
        declared: &[Declared],
        rules: &Rules,
    ) -> Result<Self, Fault> {
        let dialect = rules.url.dialect;
        let is_verbatim = rules.query.is_some() && rules.clock.is_none() && rules.counter.is_none();
        let is_float = |at: &usize| shape[*at].1 == CellType::Plain(Type::Float32);
        let floats = (0..shape.len()).filter(is_float).filter(|_| dialect == Dialect::MySql);
        let mut cursor = Self {
            dialect,
            relation,
            shape: shape.clone(),
            is_verbatim,
            floats: floats.collect(),
            is_serial: false,
            time: None,
            count: None,
            zone: Zone::UTC,
        };
        if let Some(columns) = &rules.counter {
            let serial = Vec::from_iter(declared.iter().find(|it| it.is_serial).map(|it| it.name.clone()));
            let names = Some(columns.of(table, rules)).filter(|names| !names.is_empty()).unwrap_or(&serial);
            cursor.is_serial = names.concat().eq_ignore_ascii_case(&serial.concat());
            cursor.count = match &find(names, shape, declared, rules)?[..] {
                // Digits in a text have another order. `take` refuses all other values that are not integers.
                [(name, kind)] if !matches!(kind, CellType::Plain(Type::String | Type::Bytes)) => {
                    Some(name.clone())
                }
                _ => {
                    return Err(Fault::lasting(
                        "the incrementing column must be one column of integers",
                        REMEDY,
                    ));
                }
            };
        }
        if let Some(columns) = &rules.clock {
            let found = find(columns.of(table, rules), shape, declared, rules)?;
            let are = |kind| found.iter().all(|column| column.1 == kind);
            let is_time =
                |column: &(String, CellType)| matches!(column.1, CellType::Timestamp | CellType::Instant);
            if dialect == Dialect::Sqlite || are(CellType::Timestamp) {
                cursor.zone = rules.url.zone.clone();
            } else if !(are(CellType::Instant) || rules.url.zone == Zone::UTC && found.iter().all(is_time)) {
                return Err(Fault::lasting(
                    "the columns must be timestamps, all with a zone or all without one",
                    REMEDY,
                ));
            }
            let mut time = join(found.iter().map(|column| column.0.as_str()), ", ");
            if found.len() > 1 {
                time = format!("COALESCE({time})");
            }
            if dialect == Dialect::Sqlite {
                // The texts of SQLite have several forms, and its JDBC driver writes milliseconds. A text that is not a time
                // becomes one that every query finds, and that fails the task.
                let seconds =
                    format!("iif(typeof({time}) = 'integer', {time} / 1000.0, unixepoch({time}, 'subsec'))");
                time = format!(
                    "coalesce(datetime({seconds}, 'unixepoch', 'subsec'), iif({time} IS NULL, NULL, '?'))"
                );
            }
            cursor.time = Some(time);
        }
        Ok(cursor)
    }

    /// The query for the rows behind `from` whose times are before the instant `end`.
    pub(super) fn query(&self, from: Position, end: Micros) -> String {
        let moment = |time| self.moment(time);
        let mut conditions = Vec::from_iter(self.count.iter().map(|count| format!("{count} IS NOT NULL")));
        conditions.extend(self.time.iter().map(|time| match self.dialect {
            Dialect::Sqlite => {
                format!("({time} < {} OR {time} = '?')", moment(self.zone.earliest_local(end)))
            }
            Dialect::Postgres | Dialect::MySql => {
                format!("{time} < {}", moment(self.zone.earliest_local(end)))
            }
        }));
        conditions.extend(self.is_behind(from));
        self.select(&conditions.join(" AND "))
    }

    /// The query for the ties up to a position; `None` if the position lacks a part.
    pub(super) fn ties(&self, at: Position) -> Option<String> {
        Some(self.select(&self.is_tie(at)?))
    }

    pub(super) fn count_of_ties(&self, at: Position) -> Option<String> {
        Some(format!("SELECT count(*) FROM {} q WHERE {}", self.relation, self.is_tie(at)?))
    }

    /// The query for the rows with the highest count up to a position, in the mode `incrementing`.
    pub(super) fn last_rows(&self, at: Position) -> Option<String> {
        let count = self.count.as_ref().filter(|_| self.time.is_none())?;
        Some(self.select(&format!(
            "{count} = (SELECT max({count}) FROM {} q WHERE {count} <= {})",
            self.relation, at.count?
        )))
    }

    /// The query for the number of rows that have no position.
    pub(super) fn count_of_unordered(&self) -> String {
        let nulls = self.time.iter().chain(&self.count).map(|column| format!("{column} IS NULL"));
        let zeros = self
            .time
            .iter()
            .filter(|_| self.dialect == Dialect::MySql)
            .map(|time| format!("{time} < '0001-01-01'"));
        format!("SELECT count(*) FROM {} q WHERE {}", self.relation, join(nulls.chain(zeros), " OR "))
    }

    /// The query for the rows behind `from`, up to and with `to`; `None` if there can be none, or `to` is not of this mode.
    pub(super) fn rows_between(&self, from: Position, to: Position) -> Option<String> {
        Some(self.select(&self.is_between(from, to)?))
    }

    /// The query for the number of those rows.
    pub(super) fn count_between(&self, from: Position, to: Position) -> Option<String> {
        Some(format!("SELECT count(*) FROM {} q WHERE {}", self.relation, self.is_between(from, to)?))
    }

    /// The query for their positions, each after its number of rows.
    pub(super) fn positions_between(&self, from: Position, to: Position) -> Option<String> {
        let order = self.order();
        let condition = self.is_between(from, to)?;
        Some(format!(
            "SELECT count(*), {order} FROM {} q WHERE {condition} GROUP BY {order} ORDER BY {order}",
            self.relation
        ))
    }

    /// Whether a row can have this position. An offset can be from a user, or from another mode.
    pub(super) fn fits(&self, at: Position) -> bool {
        at.time.is_some() == self.time.is_some() && at.count.is_some() == self.count.is_some()
    }

    /// The position without the parts that this mode ignores.
    pub(super) fn reduced(&self, at: Position) -> Position {
        Position { time: self.time.as_ref().and(at.time), count: self.count.as_ref().and(at.count) }
    }

    fn is_between(&self, from: Position, to: Position) -> Option<String> {
        let mut conditions = vec![format!("NOT ({})", self.is_behind(to)?)];
        conditions.extend(self.is_behind(from));
        // This bound serves an index, and leaves out the rows without a time.
        conditions
            .extend(self.time.iter().zip(to.time).map(|(time, at)| format!("{time} <= {}", self.moment(at))));
        conditions.extend(self.count.iter().map(|count| format!("{count} IS NOT NULL")));
        (from < to && self.fits(to)).then(|| conditions.join(" AND "))
    }

    fn is_behind(&self, from: Position) -> Option<String> {
        match (&self.time, from.time.map(|time| self.moment(time)), &self.count, from.count) {
            (Some(time), Some(at), Some(count), Some(last)) => {
                Some(format!("{time} >= {at} AND ({time} > {at} OR {count} > {last})"))
            }
            (Some(time), Some(at), Some(_), None) => Some(format!("{time} >= {at}")),
            (Some(time), Some(at), None, _) => Some(format!("{time} > {at}")),
            // A zero date counts as null.
            (Some(time), None, ..) if self.dialect == Dialect::MySql => {
                Some(format!("{time} >= '0001-01-01'"))
            }
            (None, _, Some(count), Some(last)) => Some(format!("{count} > {last}")),
            _ => None,
        }
    }

    fn is_tie(&self, at: Position) -> Option<String> {
        Some(match (&self.time, &self.count) {
            (Some(time), Some(count)) => {
                format!("{time} = {} AND {count} <= {}", self.moment(at.time?), at.count?)
            }
            (Some(time), None) => format!("{time} = {}", self.moment(at.time?)),
            (None, count) => format!("{} = {}", count.as_ref()?, at.count?),
        })
    }

    /// The user's whole query for [`Self::is_verbatim`], with the exact floats behind its columns.
    pub(super) fn verbatim(&self, query: String) -> String {
        if self.floats.is_empty() {
            return query;
        }
        // The server keeps the order of an inner query that has a limit.
        let limit = if has_limit(&query) { "" } else { "LIMIT 18446744073709551615" };
        format!("SELECT q.*{} FROM ({query}\n{limit}) q", self.exact_floats())
    }

    fn exact_floats(&self) -> String {
        self.floats.iter().map(|at| format!(", q.{} * 1e0", self.dialect.name(&self.shape[*at].0))).collect()
    }

    /// The floats and the position of a row follow its columns. A list of the columns would leave out one that was just added.
    fn select(&self, condition: &str) -> String {
        let (floats, relation) = (self.exact_floats(), &self.relation);
        match self.order().as_str() {
            "" => format!("SELECT q.*{floats} FROM {relation} q"),
            order => {
                format!("SELECT q.*{floats}, {order} FROM {relation} q WHERE {condition} ORDER BY {order}")
            }
        }
    }

    fn order(&self) -> String {
        join(self.time.iter().chain(&self.count).map(String::as_str), ", ")
    }

    fn moment(&self, time: Micros) -> String {
        match self.dialect {
            Dialect::Sqlite => format!("datetime('{}', 'subsec')", moment_text(time)),
            Dialect::Postgres | Dialect::MySql => format!("'{}'", moment_text(time)),
        }
    }

    /// Starts a query for rows. It fails for now if the columns have changed since the start of the poll.
    pub(super) async fn start(&self, session: &mut Session, query: &str) -> Result<(), Fault> {
        if self.is_verbatim {
            return Ok(session.start(query).await?);
        }
        let found = session.start_described(query).await?;
        let added = self.floats.len() + self.time.iter().chain(&self.count).count();
        // In the other databases, a type can depend on the plan of the query, or on its first row.
        let has_fixed_types = self.dialect == Dialect::Postgres;
        let is_same = found.len() == self.shape.len() + added
            && found.iter().zip(&self.shape).all(|(a, b)| a.0 == b.0 && (a.1 == b.1 || !has_fixed_types));
        is_same.then_some(()).ok_or_else(|| Fault::temporary(CHANGED_COLUMNS))
    }

    /// Removes the position from the end of a row, and puts the exact floats in their places.
    pub(super) fn take(&self, row: &mut Row) -> Result<Position, Fault> {
        let mut pop = || String::from_utf8(row.pop()??).ok();
        let integer = |text: String| {
            text.parse().ok().or_else(|| Decimal::parse(&text)?.with_scale(0)?.unscaled()?.try_into().ok())
        };
        let count = self.count.as_ref().map(|_| pop().and_then(integer));
        let time = self.time.as_ref().map(|_| read_moment(&pop()?));
        if count == Some(None) || time == Some(None) {
            let cause =
                "a row has an invalid timestamp, or an incrementing value that is not an integer of 64 bits";
            return Err(Fault::lasting(cause, "correct the row, and restart the task"));
        }
        for at in self.floats.iter().rev() {
            row.swap_remove(*at);
        }
        Ok(Position { time: time.flatten(), count: count.flatten() })
    }
}

/// The expressions and the types of columns, of which one must be required.
fn find(names: &[String], shape: &Shape, declared: &[Declared], rules: &Rules) -> Result<Shape, Fault> {
    let (mut found, mut is_required) = (Shape::new(), declared.is_empty() || !rules.forbids_null);
    for name in names {
        // Without quotes, the name of a table in the query can precede that of the column.
        let unquoted = || name.rsplit('.').next().unwrap_or(name).to_ascii_lowercase();
        let name = if rules.keeps_case { name.clone() } else { unquoted() };
        let column = shape.iter().filter(|it| it.0.eq_ignore_ascii_case(&name)).max_by_key(|it| it.0 == name);
        let (name, kind) =
            column.ok_or_else(|| Fault::lasting(format!("the column {name} is missing"), REMEDY))?;
        is_required |= declared.iter().any(|it| it.name == *name && it.is_required);
        found.push((format!("q.{}", rules.url.dialect.name(name)), *kind));
    }
    if found.is_empty() {
        return Err(Fault::lasting("no column is known for this mode", REMEDY));
    }
    if !is_required {
        let cause = format!("rows with null in {} would never be read", names.join(", "));
        return Err(Fault::lasting(cause, "make the column NOT NULL, or set validate.non.null=false"));
    }
    Ok(found)
}
