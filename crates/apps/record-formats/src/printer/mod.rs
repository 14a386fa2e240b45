//! Prints the records of `milena consume` on standard output.

mod decoder;
mod locked;
mod selection;
mod table;

use std::io::{self, BufWriter, Stdout, Write};
use std::ops::ControlFlow;

use client::ClientError;
use client::consumer::PartitionRecords;
use record::{BatchHeader, RecordView};
use registry_client::{Matchable, Part};
use schemas::json::Quoted;
use terminal::failure::Failure;
use types::{Offset, TopicPartition};

pub use self::decoder::{Decoder, Undecoded};
pub use self::selection::Selection;
pub use self::table::Table;
use crate::record_format::{Place, RecordFormat};
use crate::record_json;

/// The size of the output buffer in bytes.
const OUTPUT_BUFFER: usize = 64 << 10;

/// The layout of a record.
#[derive(Clone, Debug)]
pub enum Layout {
    /// The value, after the key and a separator if there is a separator.
    Value {
        /// `None` prints no key.
        key_separator: Option<Vec<u8>>,
    },
    /// In this format.
    Format(RecordFormat),
    /// A JSON object.
    Json,
    /// A row of a table.
    Table(Table),
}

/// Why printing stopped early.
pub enum Stop {
    /// The command failed.
    Failed(Failure),
    /// The output cannot be written.
    Output(io::Error),
    /// A second signal came before the member had left its group.
    Interrupted,
}

impl From<Failure> for Stop {
    fn from(failure: Failure) -> Self {
        Self::Failed(failure)
    }
}

impl From<ClientError> for Stop {
    fn from(error: ClientError) -> Self {
        Self::Failed(error.into())
    }
}

/// Prints records.
pub struct Printer {
    output: BufWriter<Stdout>,
    layout: Layout,
    /// Only records with this key are printed.
    key: Option<String>,
    /// The number of records that may still be printed.
    left: u64,
    /// The number of printed records.
    printed: i64,
    decoder: Option<Decoder>,
    selection: Option<Selection>,
}

impl Printer {
    /// Prints at most `count` records, and only those with this key.
    pub fn new(layout: Layout, key: Option<String>, count: Option<u64>) -> Self {
        Self {
            output: output(),
            layout,
            key,
            left: count.unwrap_or(u64::MAX),
            printed: 0,
            decoder: None,
            selection: None,
        }
    }

    /// With a decoder, the layout and the filter see keys and values as JSON.
    pub fn with_decoder(mut self, decoder: Option<Decoder>) -> Self {
        self.decoder = decoder;
        self
    }

    /// Prints only the records that are selected.
    pub fn with_selection(mut self, selection: Option<Selection>) -> Self {
        self.selection = selection;
        self
    }

    /// Whether the requested number of records is printed.
    pub fn is_done(&self) -> bool {
        self.left == 0
    }

    /// Prints the records before `end`, flushes the output, and returns the next offset.
    pub fn print(&mut self, records: &PartitionRecords, end: Offset) -> Result<Offset, Stop> {
        let printed = self.try_print(records, end);
        if matches!(printed, Err(Stop::Output(_))) {
            self.discard_buffer();
        }
        printed
    }

    fn try_print(&mut self, records: &PartitionRecords, end: Offset) -> Result<Offset, Stop> {
        let mut next = records.next_position;
        let stopped = records.for_each_with_batch(|batch, record| {
            if record.offset >= end || self.left == 0 {
                next = record.offset;
                return ControlFlow::Break(Ok(()));
            }
            match self.write_if_wanted(&records.partition, batch, &record) {
                Ok(()) => ControlFlow::Continue(()),
                stopped => ControlFlow::Break(stopped),
            }
        })?;
        if let ControlFlow::Break(Err(stop)) = stopped {
            return Err(stop);
        }
        self.output.flush().map_err(Stop::Output)?;
        Ok(next)
    }

    #[inline(always)]
    fn write_if_wanted(
        &mut self,
        partition: &TopicPartition,
        batch: Option<&BatchHeader>,
        record: &RecordView<'_>,
    ) -> Result<(), Stop> {
        if self.decoder.is_some() || self.selection.is_some() {
            return self.decode_and_select(partition, batch, record);
        }
        if self.key.as_ref().is_some_and(|key| record.key != Some(key.as_bytes())) {
            return Ok(());
        }
        self.write(partition, batch, record)
    }

    /// Not inlined, so that the loop over records without schemas and patterns stays small.
    #[inline(never)]
    fn decode_and_select(
        &mut self,
        partition: &TopicPartition,
        batch: Option<&BatchHeader>,
        record: &RecordView<'_>,
    ) -> Result<(), Stop> {
        let key = self.decoded(partition, Part::Key, record)?.map(|it| it.json);
        let is_wanted = |wanted: &String| match &key {
            Some(json) => json == wanted || *json == Quoted(wanted).to_string(),
            None => record.key == Some(wanted.as_bytes()),
        };
        if !self.key.as_ref().is_none_or(is_wanted) {
            return Ok(());
        }
        let record = &RecordView { key: key.as_deref().map(str::as_bytes).or(record.key), ..*record };
        if let Some(selection) = &self.selection
            && let Some(registry) =
                self.decoder.as_ref().map_or(selection.registry(), Decoder::plain_registry)
            && selection.rules_out(registry, partition, record)
        {
            return Ok(());
        }
        let decoded = self.decoded(partition, Part::Value, record)?;
        let record =
            &RecordView { value: decoded.as_ref().map(|it| it.json.as_bytes()).or(record.value), ..*record };
        match &self.selection {
            Some(selection) if !selection.wants(partition, record, decoded.as_ref())? => Ok(()),
            _ => self.write(partition, batch, record),
        }
    }

    fn decoded(
        &mut self,
        partition: &TopicPartition,
        part: Part,
        record: &RecordView<'_>,
    ) -> Result<Option<Matchable>, Failure> {
        self.decoder.as_mut().map_or(Ok(None), |decoder| decoder.json(partition, part, record))
    }

    /// Writes one record into the buffer, and counts it.
    #[inline]
    fn write(
        &mut self,
        TopicPartition { topic, partition }: &TopicPartition,
        batch: Option<&BatchHeader>,
        record: &RecordView<'_>,
    ) -> Result<(), Stop> {
        self.left -= 1;
        self.printed += 1;
        let printed = match &mut self.layout {
            Layout::Table(table) => match table.write(&mut self.output, record) {
                Ok(Err(failure)) => return Err(Stop::Failed(failure)),
                Ok(Ok(())) => Ok(()),
                Err(error) => Err(error),
            },
            Layout::Format(format) => {
                let place = Place { topic, partition: partition.0, batch, number: self.printed };
                format.write(&mut self.output, place, record)
            }
            Layout::Json => record_json::write(&mut self.output, topic, partition.0, record),
            Layout::Value { key_separator } => {
                write_value(&mut self.output, key_separator.as_deref(), record)
            }
        };
        printed.map_err(Stop::Output)
    }

    /// Drops a buffer that cannot be written, so that it is not flushed again on drop.
    fn discard_buffer(&mut self) {
        let _ = std::mem::replace(&mut self.output, output()).into_parts();
    }
}

impl Drop for Printer {
    fn drop(&mut self) {
        if let Layout::Table(table) = &self.layout
            && let Some(doubt) = table.doubt()
        {
            terminal::log_output::print(format_args!("warning: {doubt}"));
        }
    }
}

fn output() -> BufWriter<Stdout> {
    BufWriter::with_capacity(OUTPUT_BUFFER, io::stdout())
}

fn write_value(
    output: &mut impl Write,
    key_separator: Option<&[u8]>,
    record: &RecordView<'_>,
) -> io::Result<()> {
    if let Some(separator) = key_separator {
        output.write_all(record.key.unwrap_or_default())?;
        output.write_all(separator)?;
    }
    output.write_all(record.value.unwrap_or_default())?;
    output.write_all(b"\n")
}
