//! Splits a table (CSV, RFC 4180) into rows and cells.
//!
//! Libraries for CSV read on after a quote that is never closed, so that the rest of the file becomes one cell. Here it is an error
//! of the row in which it was opened.

use std::io::Read;

use csv::ByteRecord;

/// The size of a read in bytes.
const READ_BYTES: usize = 64 << 10;

/// Reads one row after the other.
pub(super) struct Rows<R> {
    text: R,
    pub(super) separator: u8,
    /// The maximum size of a row in bytes.
    size_max: usize,
    buffer: Vec<u8>,
    /// The next byte in `buffer`.
    next: usize,
    /// The number of the last row, counted as in a spreadsheet: blank lines are rows, and a cell may have several lines.
    pub(super) number: u64,
    /// Whether the last row ended with a carriage return. A line feed after it belongs to the same line end.
    is_after_return: bool,
    /// Whether a space after a separator belongs to the separator.
    pub(super) is_spaced: bool,
}

/// Where in a cell the next byte is.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Within {
    Start,
    /// After the space of a separator.
    Spaced,
    Plain,
    Quoted,
    /// After a quote in a quoted cell: its end, or the first of two quotes that stand for one.
    Quote,
}

impl<R: Read> Rows<R> {
    /// Reads the rows after the row `number`.
    pub(super) fn new(text: R, separator: u8, number: u64, size_max: usize) -> Self {
        let buffer = Vec::with_capacity(READ_BYTES);
        Self { text, separator, size_max, buffer, next: 0, number, is_after_return: false, is_spaced: false }
    }

    /// Reads the next row; false at the end of the input.
    ///
    /// # Errors
    /// Describes what is wrong with row `self.number`.
    pub(super) fn read(&mut self, row: &mut ByteRecord) -> Result<bool, String> {
        row.clear();
        self.number += 1;
        if self.read_plain(row) {
            return Ok(true);
        }
        let (mut cell, mut within, mut size) = (Vec::new(), Within::Start, 0);
        loop {
            let Some(byte) = self.byte()? else {
                if within == Within::Quoted {
                    return Err(open_quote(row));
                }
                let is_row = !row.is_empty() || within != Within::Start;
                if is_row {
                    row.push_field(&cell);
                }
                return Ok(is_row);
            };
            if std::mem::take(&mut self.is_after_return) && byte == b'\n' {
                continue;
            }
            size += 1;
            if size > self.size_max {
                return Err(match within {
                    Within::Quoted => open_quote(row),
                    _ => format!("is longer than {} bytes", self.size_max),
                });
            }
            within = match (within, byte) {
                (Within::Quoted, b'"') => Within::Quote,
                (Within::Start | Within::Spaced, b'"') => Within::Quoted,
                (Within::Start, b' ') if self.is_spaced && !row.is_empty() => Within::Spaced,
                (Within::Quoted, _) | (Within::Quote, b'"') => {
                    cell.push(byte);
                    Within::Quoted
                }
                (_, b'\n' | b'\r') => {
                    row.push_field(&cell);
                    self.is_after_return = byte == b'\r';
                    return Ok(true);
                }
                _ if byte == self.separator => {
                    row.push_field(&cell);
                    cell.clear();
                    Within::Start
                }
                (Within::Quote, _) => {
                    return Err(format!(
                        "cell {} has text after its closing quote: a quote inside a cell is written twice",
                        row.len() + 1
                    ));
                }
                (Within::Start | Within::Spaced | Within::Plain, _) => {
                    cell.push(byte);
                    Within::Plain
                }
            };
        }
    }

    /// Reads a row at once if it has no quotes, and is complete in the buffer.
    fn read_plain(&mut self, row: &mut ByteRecord) -> bool {
        let rest = &self.buffer[self.next..];
        let skipped = usize::from(self.is_after_return && rest.starts_with(b"\n"));
        let rest = &rest[skipped..];
        let Some(end) = memchr::memchr3(b'\n', b'\r', b'"', rest) else { return false };
        if rest[end] == b'"' || end >= self.size_max || self.is_spaced {
            return false;
        }
        rest[..end].split(|byte| *byte == self.separator).for_each(|cell| row.push_field(cell));
        self.is_after_return = rest[end] == b'\r';
        self.next += skipped + end + 1;
        true
    }

    fn byte(&mut self) -> Result<Option<u8>, String> {
        if self.next == self.buffer.len() {
            self.buffer.resize(READ_BYTES, 0);
            let count = self.text.read(&mut self.buffer);
            self.buffer.truncate(*count.as_ref().unwrap_or(&0));
            self.next = 0;
            count.map_err(|error| error.to_string())?;
        }
        let byte = self.buffer.get(self.next).copied();
        self.next += usize::from(byte.is_some());
        Ok(byte)
    }
}

fn open_quote(row: &ByteRecord) -> String {
    format!("the quote at the beginning of cell {} is never closed", row.len() + 1)
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The rows with their numbers, and the error that ended the reading.
    fn rows(text: &str) -> Vec<String> {
        let mut rows = Rows::new(text.as_bytes(), b',', 0, 40);
        let (mut row, mut found) = (ByteRecord::new(), Vec::new());
        loop {
            match rows.read(&mut row) {
                Ok(false) => return found,
                Ok(true) => found.push(format!("{} {:?}", rows.number, row)),
                Err(reason) => {
                    found.push(format!("{} {reason}", rows.number));
                    return found;
                }
            }
        }
    }

    #[test]
    fn cells_may_have_separators_quotes_and_line_breaks() {
        assert_eq!(
            rows("a,\"b \"\"c\"\", d\"\r\n\r\n,\"e\r\nf\"\rg \"h\",\"\""),
            [
                r#"1 ByteRecord(["a", "b \"c\", d"])"#,
                r#"2 ByteRecord([""])"#,
                r#"3 ByteRecord(["", "e\r\nf"])"#,
                r#"4 ByteRecord(["g \"h\"", ""])"#,
            ]
        );
        assert!(rows("").is_empty());
    }

    #[test]
    fn one_space_may_belong_to_the_separator() {
        let mut rows = Rows::new(&b" a, \"b, c\",  d"[..], b',', 0, 40);
        let mut row = ByteRecord::new();
        rows.is_spaced = true;
        assert!(rows.read(&mut row).unwrap());
        assert_eq!(row, vec![" a", "b, c", " d"]);
    }

    #[test]
    fn a_quote_that_is_not_closed_or_not_doubled_is_found() {
        let last = |text: &str| rows(text).pop().expect("an error");
        assert_eq!(last("a\n1,\"open\n2,3"), "2 the quote at the beginning of cell 2 is never closed");
        let long = format!("a\n\"open{}\"", "\n1,2".repeat(20));
        assert_eq!(last(&long), "2 the quote at the beginning of cell 1 is never closed");
        assert!(last("a\n1,\"open\n2,\"x\"").starts_with("2 cell 2 has text after its closing quote"));
        assert_eq!(last(&"x".repeat(50)), "1 is longer than 40 bytes");
    }
}
