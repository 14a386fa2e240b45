//! Reads the inputs in a separate thread, and sends the records in chunks: this limits the memory and the number of wake-ups.

use std::cell::{RefCell, RefMut};
use std::io::{self, Read};
use std::rc::Rc;
use std::sync::Arc;

use tokio::sync::mpsc;

use super::decoded::Source;
use super::encoders::Encoders;
use super::line::{Line, LineFormat};
use super::objects::ObjectFormat;
use super::place::{Place, Unit};
use super::rows::RowFormat;
use super::sources::{Encoded, Input};
use super::table::{Name, Table};
use super::{format_hint, lines, objects, rows, skipped};

/// The maximum number of waiting chunks.
const CHUNKS_WAITING: usize = 4;

/// The format of the inputs.
#[derive(Clone, Debug)]
pub enum Form {
    /// One record on each line.
    Lines(LineFormat),
    /// JSON objects.
    Objects(ObjectFormat),
    /// A table with a header, and one record in each row.
    Csv(RowFormat),
}

/// Why reading stopped.
#[derive(Debug, thiserror::Error)]
#[error("{place}: {reason}")]
pub struct InputError {
    /// The position.
    pub(super) place: Place,
    pub(super) reason: String,
}

/// A chunk of records of one input.
#[derive(Debug)]
pub struct Chunk {
    pub(crate) file: Option<Arc<str>>,
    contents: Contents,
    /// The values of the records, if they are whole rows.
    pub(super) table: Option<Table>,
}

#[derive(Debug)]
enum Contents {
    /// Complete lines, each with its `\n` except perhaps the last one of the input, and the number of the first line.
    Lines(Vec<u8>, u64),
    /// Parsed records with their numbers.
    Parsed(Unit, Vec<(u64, Line<'static>)>),
}

/// A record and its position.
pub(crate) type Numbered<'a> = (Unit, u64, Line<'a>);

impl Chunk {
    /// Its size in the input in bytes, if it is known.
    pub fn size(&self) -> usize {
        match &self.contents {
            Contents::Lines(text, _) => text.len(),
            Contents::Parsed(_, records) => {
                records.iter().map(|(_, record)| record.size()).sum::<usize>()
                    + self.table.as_ref().map_or(0, Table::size)
            }
        }
    }

    /// The number of its records.
    pub fn count(&self, form: &Form) -> u64 {
        self.stored(form).count() as u64
    }

    /// For the first chunk of plain lines: the option that is probably missing, if the lines look like JSON or CSV.
    pub fn format_hint(&self, form: &Form) -> Option<&'static str> {
        match (&self.contents, form) {
            (
                Contents::Lines(text, _),
                Form::Lines(LineFormat { key_separator: None, is_raw: false, .. }),
            ) => format_hint::of(text, self.file.as_deref()),
            _ => None,
        }
    }

    /// Whether any of its records has a timestamp of its own.
    pub fn has_timestamps(&self) -> bool {
        matches!(&self.contents, Contents::Parsed(_, records) if records.iter().any(|(_, it)| it.timestamp.is_some()))
    }

    /// Its records with their schemas, up to the first that does not fit; and the error of that record.
    pub fn encoded(&self, form: &Form, encoders: &mut Encoders) -> (Self, Option<InputError>) {
        let (mut records, mut error, mut cells) = (Vec::new(), None, Vec::new());
        let table = self.table.as_ref().filter(|_| encoders.takes_cells());
        let read = if table.is_some() { self.stored(form) } else { self.records(form) };
        for (row, (unit, number, record)) in read.enumerate() {
            if matches!(form, Form::Lines(_)) && encoders.means_nothing(&record) {
                continue;
            }
            if let Some(table) = table {
                table.copy_row(row, &mut cells);
            }
            match encoders.encode(record, table.map(|_| &cells[..])) {
                Ok(record) => records.push((number, record)),
                Err(reason) => {
                    error =
                        Some(InputError { place: Place { unit, number, file: self.file.clone() }, reason });
                    break;
                }
            }
        }
        let unit = if let Contents::Parsed(unit, _) = self.contents { unit } else { Unit::Line };
        (Self { file: self.file.clone(), contents: Contents::Parsed(unit, records), table: None }, error)
    }

    /// Its records in order.
    pub(crate) fn records<'a>(
        &'a self,
        form: &'a Form,
    ) -> Box<dyn Iterator<Item = Numbered<'a>> + Send + 'a> {
        let Some(table) = &self.table else { return self.stored(form) };
        Box::new(self.stored(form).enumerate().map(|(row, (unit, number, record))| {
            (unit, number, Line { value: Some(table.object(row).into()), ..record })
        }))
    }

    /// [`Self::records`] without the values that are in the table.
    fn stored<'a>(&'a self, form: &'a Form) -> Box<dyn Iterator<Item = Numbered<'a>> + Send + 'a> {
        match (&self.contents, form) {
            (Contents::Lines(text, first), Form::Lines(format)) => {
                let numbered = (*first..).zip(lines::split(text));
                Box::new(numbered.map(|(number, line)| (Unit::Line, number, format.read(line))))
            }
            (Contents::Lines(..), _) => unreachable!("rows and objects are handed over parsed"),
            (Contents::Parsed(unit, records), _) => {
                Box::new(records.iter().map(|(number, record)| (*unit, *number, record.borrowed())))
            }
        }
    }
}

/// Reads the inputs to their end in a thread, each without its first `skip` lines. A line may have up to `line_max` bytes.
pub fn read_in_thread(
    input: Input,
    form: Form,
    encoded: Encoded,
    skip: u64,
    line_max: usize,
) -> io::Result<mpsc::Receiver<Result<Chunk, InputError>>> {
    let (output, chunks) = mpsc::channel(CHUNKS_WAITING);
    // The thread is not joined: it may wait for input that never comes, and ends with the process.
    std::thread::Builder::new().name("stdin".to_owned()).spawn(move || {
        for named in input.sources {
            let output = Output { sender: output.clone(), file: named.name };
            let read = match named.content.text(encoded).and_then(|text| skipped::lines(text, skip)) {
                Ok(text) => read(text, skip, &form, line_max, &output),
                Err(error) => Err(output.error(Unit::Line, 1, error)),
            };
            if let Err(error) = read {
                // The receiver may be gone.
                let _ = output.sender.blocking_send(Err(error));
                return;
            }
        }
    })?;
    Ok(chunks)
}

fn read(text: Source, skipped: u64, form: &Form, line_max: usize, output: &Output) -> Result<(), InputError> {
    match form {
        Form::Lines(_) => lines::read(text, skipped + 1, line_max, output),
        Form::Objects(format) => objects::read(text, skipped + 1, format, line_max, output),
        Form::Csv(format) => rows::read(text, skipped, format, line_max, output),
    }
}

/// Sends the records of one input.
#[derive(Clone, Debug)]
pub(super) struct Output {
    sender: mpsc::Sender<Result<Chunk, InputError>>,
    file: Option<Arc<str>>,
}

impl Output {
    /// An error that ends the reading.
    pub(super) fn error(&self, unit: Unit, number: u64, reason: impl ToString) -> InputError {
        let place = Place { unit, number, file: self.file.clone() };
        InputError { place, reason: reason.to_string() }
    }

    /// Sends complete lines; false if the receiver is gone.
    pub(super) fn lines(&self, text: Vec<u8>, first: u64) -> bool {
        self.send(Contents::Lines(text, first), None)
    }

    fn send(&self, contents: Contents, table: Option<Table>) -> bool {
        self.sender.blocking_send(Ok(Chunk { file: self.file.clone(), contents, table })).is_ok()
    }
}

/// Collects the records of a parser. They are sent before the next read of the input, which may take a long time.
#[derive(Clone, Debug)]
pub(super) struct Parsed {
    records: Rc<RefCell<Vec<(u64, Line<'static>)>>>,
    table: Rc<RefCell<Option<Table>>>,
    unit: Unit,
    output: Output,
}

impl Parsed {
    pub(super) fn new(unit: Unit, output: Output) -> Self {
        Self { records: Rc::default(), table: Rc::default(), unit, output }
    }

    pub(super) fn push(&self, number: u64, record: Line<'static>) {
        self.records.borrow_mut().push((number, record));
    }

    /// The cells of the records that are not sent yet.
    pub(super) fn table(&self, names: &Arc<[Name]>) -> RefMut<'_, Table> {
        RefMut::map(self.table.borrow_mut(), |table| {
            table.get_or_insert_with(|| Table::new(Arc::clone(names)))
        })
    }

    /// # Errors
    /// `BrokenPipe` if the receiver is gone.
    pub(super) fn hand_over(&self) -> io::Result<()> {
        let records = self.records.take();
        if records.is_empty() || self.output.send(Contents::Parsed(self.unit, records), self.table.take()) {
            return Ok(());
        }
        Err(io::ErrorKind::BrokenPipe.into())
    }

    /// Reads `source`, and first sends the records that are already parsed.
    pub(super) fn watch<R: Read>(&self, source: R) -> impl Read + use<R> {
        Watched { source, parsed: self.clone() }
    }
}

struct Watched<R> {
    source: R,
    parsed: Parsed,
}

impl<R: Read> Read for Watched<R> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        self.parsed.hand_over()?;
        self.source.read(buffer)
    }
}
