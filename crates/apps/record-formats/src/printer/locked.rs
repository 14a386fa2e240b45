//! Prints the records that a share group has locked for this member.

use std::error::Error;
use std::io::Write;

use client::ClientError;
use client::share_consumer::ShareRecord;
use record::{AnyBatch, BatchBuilder, BatchOptions, HeaderRef, Limits, RecordView};

use super::{Printer, Stop};

impl Printer {
    /// Prints records, and flushes the output. Afterwards, also after an error, `records` has only those that are certainly written.
    pub fn print_locked(&mut self, records: &mut Vec<ShareRecord>) -> Result<(), Stop> {
        records.truncate(usize::try_from(self.left).unwrap_or(usize::MAX));
        let mut count = 0;
        let ended = records.iter().try_for_each(|record| {
            let written = with_view(record, |view| self.write_if_wanted(&record.partition, None, view));
            written.map_err(|error| ClientError::batch(error.to_string()))?.map(|()| count += 1)
        });
        let ended = self.output.flush().map_err(Stop::Output).and(ended);
        if matches!(ended, Err(Stop::Output(_))) {
            self.discard_buffer();
            count = 0;
        }
        records.truncate(count);
        ended
    }
}

/// Calls `visit` with a view of the record. A view has its headers in encoded form, so they go through a batch.
fn with_view<T>(record: &ShareRecord, visit: impl FnOnce(&RecordView<'_>) -> T) -> Result<T, Box<dyn Error>> {
    let headers = record.headers.iter().map(|(key, value)| HeaderRef { key, value: value.as_deref() });
    let mut builder = BatchBuilder::new(BatchOptions::default())?;
    builder.append(0, None, None, &Vec::from_iter(headers))?;
    let batch = AnyBatch::new(builder.build()?.unwrap_or_default())?;
    let mut encoded = batch.records(Limits::default())?;
    let headers = encoded.next()?.map(|view| view.headers).unwrap_or_default();
    let (key, value) = (record.key.as_deref(), record.value.as_deref());
    Ok(visit(&RecordView { offset: record.offset, timestamp: record.timestamp, key, value, headers }))
}
