//! Prints the batches of segment files, and their records.

mod batch;
mod metadata_record;
mod output;

use std::io::{self, Write};

use record::{AnyBatch, Limits, RecordError};
use record_formats::record_format::{Place, RecordFormat};

pub use self::batch::{JsonBatch, write_line};
pub use self::output::Output;

/// How the records of a file are printed as text.
pub struct RecordLines<'a> {
    /// The text for each record.
    pub format: &'a RecordFormat,
    /// The topic that the format shows.
    pub topic: &'a str,
    /// The partition that the format shows.
    pub partition: i32,
    /// Whether the records belong to the metadata log. Their secrets are then hidden.
    pub is_metadata: bool,
    /// Whether a metadata record is shown with its type and fields, in place of the format.
    pub decodes: bool,
}

/// Why the rest of a batch is not printed.
#[derive(Debug)]
pub enum DumpError {
    /// A record cannot be read.
    Damaged(RecordError),
    /// The output cannot be written.
    Output(io::Error),
}

impl RecordLines<'_> {
    /// Writes the records of a batch, and adds their number to `printed`.
    ///
    /// # Errors
    /// See [`DumpError`].
    pub fn write(&self, output: &mut Output, batch: &AnyBatch, printed: &mut i64) -> Result<(), DumpError> {
        let mut records = batch.records(Limits::default()).map_err(DumpError::Damaged)?;
        let header = batch.header();
        while let Some(record) = records.next().map_err(DumpError::Damaged)? {
            *printed += 1;
            let place = Place {
                topic: self.topic,
                partition: self.partition,
                batch: header.as_batch(),
                number: *printed,
            };
            let (record, metadata) =
                if self.is_metadata { metadata_record::shown(record, batch) } else { (record, None) };
            let written = match metadata.filter(|_| self.decodes) {
                Some(text) => writeln!(output, "  {}\t{}\t{text}", record.offset, record.timestamp),
                None => self.format.write(output, place, &record),
            };
            written.map_err(DumpError::Output)?;
        }
        Ok(())
    }
}
