//! The columns that order the rows, the position among them, and its offset in Java's form.

use connect_model::{Decimal, Map, Type};
use connector::Fault;

use super::rules::Rules;
use crate::database::{CellType, Declared, Row, Shape};
use crate::dialect::{Dialect, join};
use crate::times::{Micros, SECOND, Zone, moment_text, read_moment};

const REMEDY: &str = "correct incrementing.column.name or timestamp.column.name";

/// The values of a row in the columns of a cursor. The time is an instant in an offset, and otherwise that of the column.
#[derive(Clone, Copy, Debug, Default, PartialEq)]
pub(super) struct Position {
    pub(super) time: Option<Micros>,
    pub(super) count: Option<i64>,
}

impl Position {
    pub(super) fn read(offset: &Map) -> Result<Self, Fault> {
        let names = ["incrementing", "timestamp", "timestamp_nanos"];
        let numbers @ [count, ms, nanos] = names.map(|name| offset.get(name)?.as_i64());
        if numbers.iter().flatten().count() < offset.len()
            || nanos.is_some_and(|it| !(0..1_000_000_000).contains(&it))
        {
            let cause = format!("an offset can have only the integers {}", names.join(", "));
            return Err(Fault::lasting(cause, "stop the connector, and set valid offsets"));
        }
        // The nanoseconds are those of the whole second.
        let time = ms
            .map(Micros::from)
            .map(|ms| nanos.map_or(ms * 1000, |it| ms.div_euclid(1000) * SECOND + Micros::from(it / 1000)));
        Ok(Self { time, count })
    }

    pub(super) fn offset(self) -> Map {
        let time = self.time.map(|time| {
            [
                ("timestamp", time.div_euclid(1000) as i64),
                ("timestamp_nanos", time.rem_euclid(SECOND) as i64 * 1000),
            ]
        });
        self.count
            .map(|count| ("incrementing", count))
            .into_iter()
            .chain(time.into_iter().flatten())
            .collect()
    }
}

/// In the mode `bulk`, it has no columns.
pub(super) struct Cursor {
    dialect: Dialect,
    /// Expressions of SQL, on the relation `q`.
    time: Option<String>,
    count: Option<String>,
    /// That of the values of `time`.
    pub(super) zone: Zone,
}

impl Cursor {
    /// A query has no `declared` columns.
    pub(super) fn new(
        table: &[String],
        shape: &Shape,
        declared: &[Declared],
        rules: &Rules,
    ) -> Result<Self, Fault> {
        let dialect = rules.url.dialect;
        let mut cursor = Self { dialect, time: None, count: None, zone: Zone::UTC };
        if let Some(columns) = &rules.counter {
            let serial = Vec::from_iter(declared.iter().find(|it| it.is_serial).map(|it| it.name.clone()));
            let names = Some(columns.of(table, rules)).filter(|names| !names.is_empty()).unwrap_or(&serial);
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

    /// The query for the rows behind `from` whose times are before the instant `end`. The position follows the `columns`.
    pub(super) fn query(&self, columns: &str, relation: &str, from: Position, end: Micros) -> String {
        let order = Vec::from_iter(self.time.iter().chain(&self.count).map(String::as_str));
        if order.is_empty() {
            return format!("SELECT {columns} FROM {relation} q");
        }
        let moment = |time| match self.dialect {
            Dialect::Sqlite => format!("datetime('{}', 'subsec')", moment_text(time)),
            Dialect::Postgres | Dialect::MySql => format!("'{}'", moment_text(time)),
        };
        let mut conditions = Vec::from_iter(self.count.iter().map(|count| format!("{count} IS NOT NULL")));
        conditions.extend(self.time.iter().map(|time| match self.dialect {
            Dialect::Sqlite => format!("({time} < {} OR {time} = '?')", moment(self.zone.local(end))),
            Dialect::Postgres | Dialect::MySql => format!("{time} < {}", moment(self.zone.local(end))),
        }));
        conditions.extend(match (&self.time, from.time.map(moment), &self.count, from.count) {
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
        });
        let order = order.join(", ");
        format!(
            "SELECT {columns}, {order} FROM {relation} q WHERE {} ORDER BY {order}",
            conditions.join(" AND ")
        )
    }

    /// Removes the position from the end of a row.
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

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_offset_has_the_fraction_of_a_second_twice_as_in_java() {
        let position = Position { time: Some(-1), count: Some(7) };
        let offset =
            Map::from_iter([("incrementing", 7_i64), ("timestamp", -1), ("timestamp_nanos", 999_999_000)]);
        assert_eq!((Position::read(&offset), position.offset()), (Ok(position), offset));
        assert!(Position::read(&Map::from_iter([("incrementing", "7")])).is_err());
    }
}
