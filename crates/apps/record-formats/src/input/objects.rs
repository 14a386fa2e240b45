//! JSON as programs write it: objects one after the other, with any line breaks between them or inside them, or in arrays.
//!
//! An object is a record as `milena consume --json` or `kcat -J` prints it, or simply a value. The first object decides for the whole
//! input, so that a field called `key` in a later one changes nothing.

use std::io::Read;

use serde::de::IgnoredAny;

use super::columns::{self, Columns};
use super::decoded::Source;
use super::kcat_envelope;
use super::line::Line;
use super::place::Unit;
use super::reading::{InputError, Output, Parsed};
use crate::record_json;

/// The size of a read in bytes.
const READ_BYTES: usize = 64 << 10;

/// The conversion of objects into records.
#[derive(Clone, Debug, Default)]
pub struct ObjectFormat {
    /// The fields with key, value and timestamp. If one is named, every object is a value.
    pub columns: Columns,
    /// Every object is a value, whatever its fields are.
    pub are_values: bool,
}

/// Sends the records of an input that begins in this line. An object may have up to `size_max` bytes.
pub(super) fn read(
    text: Source,
    line: u64,
    format: &ObjectFormat,
    size_max: usize,
    output: &Output,
) -> Result<(), InputError> {
    let parsed = Parsed::new(Unit::Line, output.clone());
    let read = read_objects(parsed.watch(text), line, format, size_max, &parsed, output);
    // Records before an error are sent. If the receiver is gone, the error cannot be reported either.
    if parsed.hand_over().is_err() { Ok(()) } else { read }
}

fn read_objects(
    mut text: impl Read,
    line: u64,
    format: &ObjectFormat,
    size_max: usize,
    parsed: &Parsed,
    output: &Output,
) -> Result<(), InputError> {
    let mut objects = Objects { line, ..Objects::default() };
    let mut meaning = (format.are_values || format.columns.is_any()).then_some(Meaning::Value);
    let at = |objects: &Objects, reason: String| {
        output.error(Unit::Line, objects.place(), reason + &objects.exact_place())
    };
    let mut buffer = vec![0; READ_BYTES];
    loop {
        let count = text.read(&mut buffer).map_err(|error| at(&objects, error.to_string()))?;
        if count == 0 {
            return objects.end().map_err(|reason| at(&objects, reason));
        }
        for byte in &buffer[..count] {
            if objects.take(*byte).map_err(|reason| at(&objects, reason))? {
                let record = match meaning.get_or_insert_with(|| Meaning::of(&objects.object)) {
                    Meaning::Value => value(&objects.object, &format.columns),
                    Meaning::Record => record_json::parse(&objects.object).map(Line::of_json),
                    Meaning::KcatEnvelope => kcat_envelope::parse(&objects.object).map(Line::of_json),
                };
                parsed.push(objects.first_line, record.map_err(|reason| at(&objects, reason))?);
                objects.object.clear();
                (objects.finished, objects.finished_in_line) = (objects.finished + 1, objects.line);
            }
        }
        if objects.object.len() > size_max {
            return Err(at(&objects, format!("an object is longer than {size_max} bytes")));
        }
    }
}

/// What the objects of an input stand for.
enum Meaning {
    Value,
    Record,
    KcatEnvelope,
}

impl Meaning {
    fn of(first: &[u8]) -> Self {
        match record_json::is_record(first) {
            true if kcat_envelope::is_envelope(first) => Self::KcatEnvelope,
            true => Self::Record,
            false => Self::Value,
        }
    }
}

/// An object as the value of a record.
fn value(object: &[u8], columns: &Columns) -> Result<Line<'static>, String> {
    let (names, cells): (Vec<_>, Vec<_>) = record_json::fields(object)?.into_iter().unzip();
    let cells = columns.find(|name| Ok(cells[columns::position(&names, name)?].clone()))?;
    cells.record(|| Ok(crate::json_parts::on_one_line(object)))
}

/// Finds the objects byte by byte, because an array may be larger than the memory.
#[derive(Default)]
struct Objects {
    /// The text of the current object.
    object: Vec<u8>,
    /// The line where it began.
    first_line: u64,
    /// The column where it began, in characters from 1.
    first_column: u64,
    line: u64,
    column: u64,
    /// The number of objects before the current one.
    finished: u64,
    /// The line where the previous object ended.
    finished_in_line: u64,
    /// The number of its open braces and brackets.
    depth: usize,
    is_text: bool,
    is_escaped: bool,
    /// The last byte outside of texts that was not white space.
    last: u8,
    is_in_array: bool,
}

impl Objects {
    /// Whether an object ends with this byte.
    fn take(&mut self, byte: u8) -> Result<bool, String> {
        self.line += u64::from(byte == b'\n');
        let begins_character = byte & 0xc0 != 0x80;
        self.column = if byte == b'\n' { 0 } else { self.column + u64::from(begins_character) };
        if self.depth == 0 {
            return self.take_between(byte).map(|()| false);
        }
        self.object.push(byte);
        match byte {
            // Without this, an object that was cut off would take the following lines along.
            b'\n' if self.is_text => return Err("a string in the object is not terminated".to_owned()),
            b'{' | b'[' if !self.is_text && !matches!(self.last, b':' | b',' | b'[') => {
                return Err("the object has no end".to_owned());
            }
            _ if self.is_escaped => self.is_escaped = false,
            b'\\' if self.is_text => self.is_escaped = true,
            b'"' => self.is_text = !self.is_text,
            _ if self.is_text => {}
            b'{' | b'[' => self.depth += 1,
            b'}' | b']' => self.depth -= 1,
            _ => {}
        }
        if !self.is_text && !byte.is_ascii_whitespace() {
            self.last = byte;
        }
        Ok(self.depth == 0)
    }

    fn take_between(&mut self, byte: u8) -> Result<(), String> {
        match byte {
            _ if byte.is_ascii_whitespace() => return Ok(()),
            b'{' if !self.is_in_array || matches!(self.last, b'[' | b',') => {
                self.object.push(byte);
                (self.depth, self.first_line, self.first_column) = (1, self.line, self.column);
            }
            b'[' if !self.is_in_array => self.is_in_array = true,
            b',' if self.is_in_array && self.last == b'}' => {}
            b']' if self.is_in_array => self.is_in_array = false,
            other if self.is_in_array => {
                return Err(format!("expected an object of the array, found {:?}", char::from(other)));
            }
            other => {
                return Err(format!(
                    "expected an object, found {:?}; without --json, each line is sent as it is",
                    char::from(other)
                ));
            }
        }
        self.last = byte;
        Ok(())
    }

    /// The line of an error.
    fn place(&self) -> u64 {
        if self.depth == 0 && self.object.is_empty() { self.line } else { self.first_line }
    }

    /// Locates an error for which [`Self::place`] is not enough: in a line with several objects, or in an object with several lines.
    /// Empty for other errors.
    fn exact_place(&self) -> String {
        let is_line_shared = self.finished_in_line == self.place();
        match serde_json::from_slice::<IgnoredAny>(self.object.trim_ascii_end()) {
            Err(error) if error.is_syntax() && error.line() > 1 => {
                format!(" (noticed in line {})", self.first_line + error.line() as u64 - 1)
            }
            _ if !is_line_shared => String::new(),
            _ if self.object.is_empty() => {
                format!(" (after object {}, at column {})", self.finished, self.column)
            }
            _ => format!(" (object {}, which starts at column {})", self.finished + 1, self.first_column),
        }
    }

    /// Checks that nothing is missing at the end of the input.
    fn end(&self) -> Result<(), String> {
        match (self.depth, self.is_in_array) {
            (1.., _) => Err("the object has no end".to_owned()),
            (0, true) => Err("the array has no end".to_owned()),
            (0, false) => Ok(()),
        }
    }
}
