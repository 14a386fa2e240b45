//! The check of one batch. Its ids are read in the pass in which the log validates its records.

use std::time::Duration;

use bytes::Bytes;
use config::SchemaValidation;
use record::RecordView;
use record::validate::REJECTED_MAX;
use registry::validation::{IdCheck, Violation};
use tokio::time::Instant;
use types::RwLock;

use super::{ReadOutcome, SchemaValidator, Table};
use crate::partition::{CheckedAppend, Partition, PartitionAppendError, SchemaError};

/// The circumstances of a check.
#[derive(Clone, Copy)]
pub(crate) struct Attempt<'a> {
    pub(crate) acks: i16,
    pub(crate) now_ms: i64,
    pub(crate) time_max: Option<Duration>,
    /// The result of [`SchemaValidator::next_read`], if the request has waited for it.
    pub(crate) read: Option<&'a ReadOutcome>,
}

/// What a batch needs before another attempt.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Unfinished {
    /// More time than [`Attempt::time_max`].
    NeedsTime,
    /// [`SchemaValidator::next_read`].
    NeedsRead,
}

type Verdict = Result<CheckedAppend, PartitionAppendError>;

impl SchemaValidator {
    /// [`Partition::check`], with the check of schema ids if the topic asks for it.
    #[inline]
    pub(crate) fn check(
        &self,
        partition: &Partition,
        records: Bytes,
        attempt: Attempt<'_>,
    ) -> Result<Verdict, Unfinished> {
        let settings = partition.log().schema_validation();
        // The registry could not register the first schema if its own records needed one.
        if settings.is_on() && *partition.name().topic != *self.topic {
            return self.check_with_ids(partition, records, attempt, settings);
        }
        let checked = partition.check(records, attempt.acks, attempt.now_ms, attempt.time_max, None);
        checked.transpose().ok_or(Unfinished::NeedsTime)
    }

    fn check_with_ids(
        &self,
        partition: &Partition,
        records: Bytes,
        Attempt { acks, now_ms, time_max, read }: Attempt<'_>,
        settings: SchemaValidation,
    ) -> Result<Verdict, Unfinished> {
        let (table, topic) = (self.table.load(), &partition.name().topic);
        let mut findings = Findings {
            keys: settings.key.map(|strategy| IdCheck::of_keys(topic, strategy)),
            values: settings.value.map(|strategy| IdCheck::of_values(topic, strategy)),
            table: table.as_deref(),
            is_table_current: table.is_some() && matches!(read, Some(Ok(()))),
            ..Findings::default()
        };
        let mut inspector = |record: &RecordView<'_>| findings.see(record);
        let checked = match partition.check(records, acks, now_ms, time_max, Some(&mut inspector)) {
            Ok(checked) => checked.ok_or(Unfinished::NeedsTime)?,
            Err(error) => return Ok(Err(error)),
        };
        let (header, id) = (checked.batch.header(), partition.id());
        let overtakes = header.has_producer_id() && self.postponed.lock().arrive(id, header, &Instant::now);
        let passes = !overtakes && !findings.is_in_doubt && findings.refused.is_empty();
        // A retry must get the answer of the batch in the log, even if a setting or a subject has changed since.
        if passes || partition.log().is_duplicate(&checked.batch) {
            return Ok(Ok(checked));
        }
        let reason = match read {
            _ if overtakes => "an earlier batch of this producer still waits for it",
            None if findings.is_in_doubt => return Err(Unfinished::NeedsRead),
            _ if !findings.refused.is_empty() => {
                return Ok(Err(SchemaError::Refused(findings.refused).into()));
            }
            Some(Err(reason)) => reason.as_str(),
            _ => "it was deleted",
        };
        if !overtakes && header.has_producer_id() {
            self.postponed.lock().insert(id, header, Instant::now());
        }
        Ok(Err(SchemaError::Unavailable { topic: self.topic.clone(), reason: reason.to_owned() }.into()))
    }
}

/// What the records of a batch have shown so far.
#[derive(Default)]
struct Findings<'a> {
    keys: Option<IdCheck>,
    values: Option<IdCheck>,
    table: Option<&'a RwLock<Table>>,
    /// Whether an id that the table lacks is certainly not registered.
    is_table_current: bool,
    next_index: i32,
    refused: Vec<(i32, Violation)>,
    /// Whether a record has an id that a more recent table may have. Further records are not checked then.
    is_in_doubt: bool,
}

impl Findings<'_> {
    fn see(&mut self, record: &RecordView<'_>) {
        if self.is_in_doubt || self.refused.len() == REJECTED_MAX {
            return;
        }
        for (check, bytes) in [(&mut self.keys, record.key), (&mut self.values, record.value)] {
            let Some(check) = check else { continue };
            let header = record.headers.iter().filter(|header| header.key == check.header.as_bytes()).last();
            let verdict = check.check(header.and_then(|header| header.value), bytes, &|id, subjects| {
                self.table.is_some_and(|table| table.read().ids.has(id, subjects))
            });
            match verdict {
                Ok(()) => continue,
                Err(Violation::Unregistered(..)) if !self.is_table_current => self.is_in_doubt = true,
                Err(violation) => self.refused.push((self.next_index, violation)),
            }
            break;
        }
        self.next_index += 1;
    }
}
