//! The position of a record in the input.

use std::fmt;
use std::sync::Arc;

/// A line of a file, or a row of a table.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Place {
    pub(crate) unit: Unit,
    /// From 1.
    pub(crate) number: u64,
    /// The file; `None` for standard input alone.
    pub(crate) file: Option<Arc<str>>,
}

/// The unit of the number.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Unit {
    Line,
    /// Rows, numbered as in a spreadsheet: the header is row 1, and a cell may have several lines.
    Row,
}

impl fmt::Display for Place {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let unit = match self.unit {
            Unit::Line => "line",
            Unit::Row => "row",
        };
        write!(f, "{unit} {}", self.number)?;
        self.file.as_ref().map_or(Ok(()), |file| write!(f, " of {file}"))
    }
}
