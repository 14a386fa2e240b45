//! A row as the input of a codec.

use std::borrow::Cow;
use std::cell::RefCell;
use std::collections::BTreeSet;

use schemas::json::Json;
use schemas::{Datum, Fault, Named, Source, Writer};

pub(super) struct Row<'a> {
    pub cells: Vec<Cell<'a>>,
    /// About the size of the row as a JSON object.
    pub json_bytes: usize,
}

pub(super) struct Cell<'a> {
    pub field: &'a str,
    /// The index of its column.
    pub column: usize,
    pub content: Content<'a>,
}

/// What a cell is taken for.
pub(super) enum Content<'a> {
    Text(Cow<'a, str>),
    Integer(i64),
    Null,
    /// Any other value.
    Json(Json),
    /// The row is to be written without this cell.
    Missing,
}

/// A row whose encoding continues after a rejected cell. Its bytes are of no use.
pub(super) struct Probe<'a> {
    row: &'a Row<'a>,
    rejected: RefCell<BTreeSet<usize>>,
}

impl Cell<'_> {
    #[inline]
    fn write<W: Writer>(&self, writer: &mut W, place: W::Place) -> Result<(), Fault> {
        let datum = match &self.content {
            Content::Text(text) => Datum::Text(text),
            Content::Integer(number) => Datum::Integer(*number),
            Content::Null | Content::Missing => Datum::Null,
            Content::Json(json) => return writer.json(place, json),
        };
        writer.scalar(place, datum)
    }
}

impl Named for Cell<'_> {
    fn name(&self) -> &str {
        self.field
    }

    fn is_null(&self) -> bool {
        matches!(self.content, Content::Null)
    }
}

impl Source for Row<'_> {
    fn write<W: Writer>(&self, writer: &mut W, place: W::Place) -> Result<(), Fault> {
        writer.object(place, &self.cells, |writer, place, cell| cell.write(writer, place))
    }

    fn json_bytes(&self) -> usize {
        self.json_bytes
    }
}

impl<'a> Probe<'a> {
    pub fn new(row: &'a Row<'a>) -> Self {
        Self { row, rejected: RefCell::default() }
    }

    /// The columns of the rejected cells. A JSON Schema judges only the whole row, so it rejects none.
    pub fn rejected(self) -> BTreeSet<usize> {
        self.rejected.into_inner()
    }
}

impl Source for Probe<'_> {
    fn write<W: Writer>(&self, writer: &mut W, place: W::Place) -> Result<(), Fault> {
        writer.object(place, &self.row.cells, |writer, place, cell| match cell.write(writer, place) {
            Err(fault) if fault.rejects_whole() => {
                self.rejected.borrow_mut().insert(cell.column);
                Ok(())
            }
            written => written,
        })
    }

    fn json_bytes(&self) -> usize {
        self.row.json_bytes
    }
}
