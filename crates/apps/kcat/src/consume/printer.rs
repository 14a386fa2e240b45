//! Prints the records of a poll, up to `-c` and `-o e@`.

use std::io::ErrorKind;
use std::ops::ControlFlow;

use client::NetworkClient;
use client::consumer::PartitionRecords;
use record_formats::for_each_record;
use record_formats::record_format::Place;
use types::Offset;

use super::{failure, named};
use crate::cluster;
use crate::error_texts::of_system;
use crate::messages::{Outcome, Stop, fatal, write_out};
use crate::options::Options;

/// The output is written when it has this size, and at the end of a poll.
const WRITE_AT: usize = 64 << 10;

/// Without `-u`, kcat keeps this much until it ends, and so does not fail if the reader has gone by then.
const UNNOTICED_MAX: usize = 4096;

/// Why the rest of a poll is not printed.
pub(super) enum Halt {
    /// There are as many records as `-c` says.
    Count,
    /// The next record is as late as `-o e@`.
    Time,
    Stop(Stop),
}

pub(super) struct Printer<'a> {
    options: &'a Options,
    client: &'a NetworkClient,
    count: i64,
    output: Vec<u8>,
    written_bytes: usize,
}

impl<'a> Printer<'a> {
    pub(super) fn new(options: &'a Options, client: &'a NetworkClient) -> Self {
        Self { options, client, count: 0, output: Vec::new(), written_bytes: 0 }
    }

    /// Returns the offset of the first record that was not printed. After an error, some may be printed.
    pub(super) fn print(&mut self, records: &PartitionRecords) -> Outcome<(Offset, Option<Halt>)> {
        let (options, partition) = (self.options, &records.partition);
        let broker = cluster::leader(self.client, partition);
        let mut last = (records.position, 0);
        let visited = for_each_record(records, |batch, record| {
            if options.stop_ms.is_some_and(|stop_ms| record.timestamp >= stop_ms) {
                return ControlFlow::Break(Ok((record.offset, Halt::Time)));
            }
            last = (record.offset, record.value.map_or(0, <[u8]>::len));
            self.count += 1;
            let place = Place {
                topic: &partition.topic,
                partition: partition.partition.0,
                batch,
                number: self.count,
            };
            let (format, decoding) = (&options.format, &options.decoding);
            let written = match options.is_json {
                true => format
                    .write_json(&mut self.output, &decoding.avro, broker, place, &record)
                    .map_err(|(part, reason)| (Some(part), reason)),
                false => {
                    format.write(&mut self.output, decoding, place, &record).map_err(|reason| (None, reason))
                }
            };
            if let Err((part, reason)) = written {
                let action = part
                    .map_or_else(|| "format".to_owned(), |part| format!("deserialize {} in", part.name()));
                let message = format!(
                    "Failed to {action} message in {} at offset {}: {reason}",
                    named(partition),
                    record.offset.0
                );
                if let Err(stop) = options.tolerate(&message) {
                    return ControlFlow::Break(Ok((record.offset, Halt::Stop(stop))));
                }
            }
            if self.output.len() >= WRITE_AT
                && let Err(stop) = self.write(records, last)
            {
                return ControlFlow::Break(Err(stop));
            }
            match self.count == options.count_max {
                true => ControlFlow::Break(Ok((record.offset.plus(1), Halt::Count))),
                false => ControlFlow::Continue(()),
            }
        });
        self.write(records, last)?;
        match visited.map_err(|error| failure(self.client, &error))? {
            ControlFlow::Break(halted) => halted.map(|(offset, halt)| (offset, Some(halt))),
            ControlFlow::Continue(()) => Ok((records.next_position, None)),
        }
    }

    /// The offset and the size are those of the last record.
    fn write(&mut self, records: &PartitionRecords, (offset, size): (Offset, usize)) -> Outcome {
        if self.output.is_empty() {
            return Ok(());
        }
        let written = write_out(&self.output);
        self.written_bytes = self.written_bytes.saturating_add(self.output.len());
        self.output.clear();
        let is_unnoticed = self.written_bytes <= UNNOTICED_MAX && !self.options.is_unbuffered;
        if is_unnoticed && written.as_ref().is_err_and(|error| error.kind() == ErrorKind::BrokenPipe) {
            return Ok(());
        }
        written.map_err(|error| match of_system(&error) {
            reason if self.options.is_json => fatal(format!("Output write error: {reason}")),
            reason => {
                let (partition, offset) = (named(&records.partition), offset.0);
                fatal(format!(
                    "Write error for message of {size} bytes in {partition} at offset {offset}: {reason}"
                ))
            }
        })
    }
}
