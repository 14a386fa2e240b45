//! The columns of a table, or the fields of objects, that have a meaning for their records.

use std::borrow::Cow;

use terminal::output::suggest::{nearest, or_nearest};

use super::line::Line;
use crate::datetime::{self, DateOrder};

/// The number of digits of seconds since 1970. Shorter numbers are the days of spreadsheets, or dates such as 20261121, which are read.
const SHORTEST_TIME: usize = 10;

/// Which columns have the key, the value and the timestamp of a record: their names or positions.
#[derive(Clone, Debug, Default)]
pub struct Columns<C = String> {
    /// `None`: the records have no key.
    pub key: Option<C>,
    /// `None`: each value is an object with all cells.
    pub value: Option<C>,
    /// An empty cell is no timestamp.
    pub timestamp: Option<C>,
    /// `None`: a timestamp such as `01/02/2000` is refused.
    pub date_order: Option<DateOrder>,
}

impl<C> Columns<C> {
    /// Whether any of them is named.
    pub(super) fn is_any(&self) -> bool {
        self.key.is_some() || self.value.is_some() || self.timestamp.is_some()
    }

    /// Finds each column.
    ///
    /// # Errors
    /// The first one of `find`.
    pub(super) fn find<D>(&self, find: impl Fn(&C) -> Result<D, String>) -> Result<Columns<D>, String> {
        let found = |column: &Option<C>| column.as_ref().map(&find).transpose();
        Ok(Columns {
            key: found(&self.key)?,
            value: found(&self.value)?,
            timestamp: found(&self.timestamp)?,
            date_order: self.date_order,
        })
    }
}

impl Columns<Option<Vec<u8>>> {
    /// The record with these cells; `whole` is its value if no column is named for it.
    ///
    /// # Errors
    /// If the timestamp cannot be read, or that of `whole`.
    pub(super) fn record(
        self,
        whole: impl FnOnce() -> Result<Vec<u8>, String>,
    ) -> Result<Line<'static>, String> {
        let time = self.timestamp.flatten().unwrap_or_default();
        let time = String::from_utf8_lossy(time.trim_ascii());
        let is_short =
            !time.is_empty() && time.len() < SHORTEST_TIME && time.bytes().all(|byte| byte.is_ascii_digit());
        if is_short && datetime::parse_digits(&time).is_none() {
            return Err(format!(
                "the timestamp {time} would be in early 1970: expected seconds or milliseconds since then, or a time such \
                 as 2026-11-21T15:04:05Z"
            ));
        }
        Ok(Line {
            key: self.key.flatten().map(Cow::Owned),
            value: self.value.map_or_else(|| whole().map(Some), Ok)?.map(Cow::Owned),
            headers: Cow::default(),
            timestamp: if time.is_empty() {
                None
            } else {
                Some(datetime::parse_cell_ms(&time, self.date_order)?)
            },
        })
    }
}

/// The column with this name. Upper and lower case matter only if there are both.
///
/// # Errors
/// If there is none.
pub(super) fn position(names: &[String], wanted: &str) -> Result<usize, String> {
    if let Some(exact) = names.iter().position(|name| name == wanted) {
        return Ok(exact);
    }
    let folded = wanted.to_lowercase();
    let mut alike = (0..).zip(names).filter(|(_, name)| name.to_lowercase() == folded);
    match (alike.next(), alike.next()) {
        (Some((found, _)), None) => Ok(found),
        _ => {
            let meant = or_nearest(nearest(wanted, names.iter().map(String::as_str)));
            Err(format!("there is no column {wanted}{meant}"))
        }
    }
}
