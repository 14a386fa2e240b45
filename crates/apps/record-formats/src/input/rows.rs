//! Tables (CSV, RFC 4180) as spreadsheets and databases save them: a header, then one record in each row.

use std::io::{Cursor, Read};
use std::sync::Arc;

use csv::ByteRecord;
use terminal::output::words;

use super::cells::Rows;
use super::columns::{self, Columns};
use super::decoded::Source;
use super::line::Line;
use super::place::Unit;
use super::reading::{InputError, Output, Parsed};
use super::separators::{self, SEPARATOR_LINE};
use super::table::Name;

/// How many rows after a short header are read before the first record is sent.
const ROWS_AHEAD: usize = 10;

/// The conversion of rows into records.
#[derive(Clone, Debug, Default)]
pub struct RowFormat {
    /// The separator between cells; `None`: the most frequent one in the header.
    pub separator: Option<u8>,
    /// The names of the columns with key, value and timestamp.
    pub columns: Columns,
    /// Whether an empty cell in the value column is null.
    pub empty_is_null: bool,
    /// Whether a row may omit empty cells at its end. Otherwise it is rejected, because the file may be truncated.
    pub allows_short_rows: bool,
}

/// Sends the records of a table, which begins after `skipped` rows. A row may have up to `size_max` bytes.
pub(super) fn read(
    text: Source,
    skipped: u64,
    format: &RowFormat,
    size_max: usize,
    output: &Output,
) -> Result<(), InputError> {
    let parsed = Parsed::new(Unit::Row, output.clone());
    let mut text = parsed.watch(text);
    let at = |row: u64, reason: String| output.error(Unit::Row, row, reason);
    let (start, separator) =
        separators::find(&mut text, format.separator).map_err(|reason| at(skipped + 1, reason))?;
    let mut rows = Rows::new(Cursor::new(start).chain(text), separator, skipped, size_max);
    let read = read_rows(&mut rows, format, &parsed);
    // Records before an error are sent. If the receiver is gone, the error cannot be reported either.
    if parsed.hand_over().is_err() { Ok(()) } else { read.map_err(|(row, reason)| at(row, reason)) }
}

fn read_rows(rows: &mut Rows<impl Read>, format: &RowFormat, parsed: &Parsed) -> Result<(), (u64, String)> {
    let mut header = next_filled(rows)?;
    if header.as_ref().is_some_and(|(_, row)| row[0].starts_with(SEPARATOR_LINE)) {
        // Spreadsheets do not show this line, so it has no number.
        rows.number -= 1;
        header = next_filled(rows)?;
    }
    let Some((number, names)) = header else { return Ok(()) };
    if names.iter().any(|name| name.contains(&0)) {
        let encoding = if names[0].starts_with(&[0]) { "utf-16be" } else { "utf-16le" };
        return Err((number, format!("has zero bytes, as in UTF-16: add --encoding {encoding}")));
    }
    if matches!(names[0].trim_ascii(), [b'[' | b'{'] | [b'[', b'{', ..] | [b'{', b'"', ..]) {
        return Err((
            number,
            "looks like JSON, not like a CSV header: --json sends each object as a record".into(),
        ));
    }
    rows.is_spaced = rows.separator != b' ' && names.iter().skip(1).all(|name| name.starts_with(b" "));
    let ahead = read_ahead(rows, &names)?;
    let header = Header::new(&names, format).map_err(|reason| (number, reason))?;
    let push = |number: u64, row: &mut ByteRecord| {
        while format.allows_short_rows && row.len() < names.len() {
            row.push_field(b"");
        }
        header
            .record(row, parsed)
            .map(|record| parsed.push(number, record))
            .map_err(|reason| (number, reason))
    };
    ahead.into_iter().try_for_each(|(number, mut row)| push(number, &mut row))?;
    let mut row = ByteRecord::new();
    while read_filled(rows, &mut row)? {
        push(rows.number, &mut row)?;
    }
    Ok(())
}

/// The next row and its number.
fn next_filled(rows: &mut Rows<impl Read>) -> Result<Option<(u64, ByteRecord)>, (u64, String)> {
    let mut row = ByteRecord::new();
    Ok(read_filled(rows, &mut row)?.then_some((rows.number, row)))
}

/// False at the end of the input. Spreadsheets save empty rows below a table.
fn read_filled(rows: &mut Rows<impl Read>, row: &mut ByteRecord) -> Result<bool, (u64, String)> {
    while rows.read(row).map_err(|reason| (rows.number, reason))? {
        if !row.as_slice().trim_ascii().is_empty() {
            return Ok(true);
        }
    }
    Ok(false)
}

fn filled(row: &ByteRecord) -> usize {
    row.iter().filter(|cell| !cell.trim_ascii().is_empty()).count()
}

/// Reads the rows after a header that may be a title, such as `Report 2026;;`, or `Owner;Ann` in the export of an account. The real
/// header follows then, and has more cells.
fn read_ahead(
    rows: &mut Rows<impl Read>,
    header: &ByteRecord,
) -> Result<Vec<(u64, ByteRecord)>, (u64, String)> {
    let names = filled(header);
    let mut ahead = Vec::new();
    // The last column may have no name.
    let is_short = !header[0].is_empty() && (names <= 2 || names + 1 < header.len());
    let begins_with_digit = |cell: &[u8]| cell.first().is_some_and(u8::is_ascii_digit);
    let is_title = names == 1 || header.iter().any(begins_with_digit);
    while is_short
        && ahead.len() < ROWS_AHEAD
        && let Some((number, row)) = next_filled(rows)?
    {
        let cells = filled(&row);
        let is_longer = row.iter().skip(header.len()).any(|cell| !cell.is_empty());
        if cells > names && (is_title || is_longer || cells > names + 1) {
            return Err((
                number,
                format!(
                    "{}: if this row is the header, --skip {} leaves out what is above it; --csv-separator names \
                     another separator",
                    other_length(cells, names),
                    number - 1
                ),
            ));
        }
        ahead.push((number, row));
    }
    Ok(ahead)
}

/// The header, and the positions of the columns with a meaning.
struct Header {
    names: Arc<[Name]>,
    columns: Columns<usize>,
    empty_is_null: bool,
}

impl Header {
    fn new(header: &ByteRecord, format: &RowFormat) -> Result<Self, String> {
        let mut names: Vec<String> = Vec::new();
        let mut columns = Vec::new();
        for (cell, number) in header.iter().zip(1..) {
            let column = Name::new(text(cell)?.trim(), number);
            let name = column.text().to_owned();
            if names.contains(&name) {
                return Err(format!("two columns are called {name}"));
            }
            columns.push(column);
            names.push(name);
        }
        let found = format.columns.find(|name| columns::position(&names, name))?;
        Ok(Self { names: columns.into(), columns: found, empty_is_null: format.empty_is_null })
    }

    /// If the value is the whole row, it is empty here, and `parsed` gets the cells.
    fn record(&self, row: &ByteRecord, parsed: &Parsed) -> Result<Line<'static>, String> {
        let is_longer = row.iter().skip(self.names.len()).any(|cell| !cell.is_empty());
        if row.len() < self.names.len() || is_longer {
            let remedy =
                if is_longer { "" } else { "; if the missing cells are empty, add --csv-short-rows" };
            return Err(other_length(row.len(), self.names.len()) + remedy);
        }
        let mut cells = self.columns.find(|column| Ok(Some(row[*column].to_vec())))?;
        cells.key = cells.key.filter(|key| key.as_ref().is_some_and(|key| !key.is_empty()));
        if self.empty_is_null {
            cells.value = cells.value.map(|value| value.filter(|value| !value.is_empty()));
        }
        cells.record(|| {
            let cells = row.iter().take(self.names.len());
            // Two invalid cells can be valid together.
            if !row.as_slice().is_ascii() {
                cells.clone().try_for_each(|cell| text(cell).map(drop))?;
            }
            parsed.table(&self.names).push_row(text(row.as_slice())?, cells.map(<[u8]>::len));
            Ok(Vec::new())
        })
    }
}

fn other_length(cells: usize, names: usize) -> String {
    format!("has {}, and the header has {names}", words::counted(cells, "cell"))
}

fn text(cell: &[u8]) -> Result<&str, String> {
    std::str::from_utf8(cell).map_err(|_| {
        let seen = String::from_utf8_lossy(cell);
        format!("{seen:?} is not UTF-8: name the encoding of the file, such as --encoding windows-1252")
    })
}
