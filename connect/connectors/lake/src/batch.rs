//! The files for a range of offsets of one partition. They follow from the records and the batch's clock alone.

use std::borrow::Cow;
use std::collections::BTreeMap;

use bytes::Bytes;
use connect_model::{Data, DataError};
use connector::SinkRecord;
use remote_storage::Key;
use types::Offset;

use crate::formats::{Writer, schema_of};
use crate::layout::{Layout, Output};
use crate::naming::Moment;
use crate::projection::project;

pub(crate) struct Batch {
    pub(crate) start: Offset,
    pub(crate) cut: Cut,
    /// The time of the first record.
    pub(crate) time_ms: i64,
    pub(crate) records: usize,
    /// Before compression.
    pub(crate) size_bytes: usize,
    /// By their groups.
    pub(crate) files: BTreeMap<String, File>,
    /// The finished files that the store does not have yet.
    pub(crate) objects: BTreeMap<Key, Bytes>,
}

pub(crate) struct File {
    pub(crate) key: Key,
    pub(crate) writer: Box<dyn Writer>,
}

/// What another task has to know to make the same batch.
#[derive(Clone, Copy)]
pub(crate) struct Cut {
    /// Behind the last record.
    pub(crate) end: Offset,
    /// The worker's clock at the first record.
    pub(crate) clock_ms: i64,
}

impl Cut {
    pub(crate) fn note(self) -> String {
        format!("files until {} at {}", self.end.0, self.clock_ms)
    }

    pub(crate) fn of_note(note: &str) -> Option<Self> {
        let (end, clock_ms) = note.strip_prefix("files until ")?.split_once(" at ")?;
        Some(Self { end: Offset(end.parse().ok()?), clock_ms: clock_ms.parse().ok()? })
    }
}

/// What became of a good record.
#[derive(PartialEq)]
pub(crate) enum Fit {
    Added,
    /// Its file has another schema.
    NeedsNewBatch,
}

impl Batch {
    pub(crate) fn new(start: Offset, clock_ms: i64, time_ms: i64) -> Self {
        let (files, objects) = Default::default();
        Self { start, cut: Cut { end: start, clock_ms }, time_ms, records: 0, size_bytes: 0, files, objects }
    }

    /// Adds a record to all of its files, or to none. Without `time_ms`, its time is the batch's clock.
    pub(crate) fn add(
        &mut self,
        layout: &Layout,
        record: &SinkRecord,
        time_ms: Option<i64>,
    ) -> Result<Fit, DataError> {
        let moment = layout.moment(time_ms.unwrap_or(self.cut.clock_ms));
        let fit = self.add_to(layout.outputs_of(&record.record)?, layout, record, moment)?;
        if fit == Fit::Added {
            self.records += 1;
            self.cut.end = Offset(record.origin.offset.0 + 1);
        }
        Ok(fit)
    }

    fn add_to(
        &mut self,
        outputs: &[Output],
        layout: &Layout,
        record: &SinkRecord,
        moment: Moment,
    ) -> Result<Fit, DataError> {
        let Some((output, others)) = outputs.split_first() else { return Ok(Fit::Added) };
        let (group, data) = (output.name.group(record, moment)?, output.view.of(record)?);
        let (mut file, is_new) = match self.files.remove(&group) {
            Some(file) => (file, false),
            None => {
                (File { key: output.name.key(record, moment)?, writer: output.format.writer(&data)? }, true)
            }
        };
        let fit = fitted(data, &*file.writer, layout).and_then(|data| {
            let Some(data) = data else { return Ok(Fit::NeedsNewBatch) };
            let before = file.writer.size_bytes();
            let fit = file.writer.push(&data).and_then(|()| self.add_to(others, layout, record, moment));
            match fit {
                Ok(Fit::Added) => self.size_bytes += file.writer.size_bytes() - before,
                _ => file.writer.undo(),
            }
            fit
        });
        if !is_new || fit == Ok(Fit::Added) {
            self.files.insert(group, file);
        }
        fit
    }
}

/// The data in the schema of a file; `None` if it needs another file.
fn fitted<'a>(
    data: Cow<'a, Data>,
    writer: &dyn Writer,
    layout: &Layout,
) -> Result<Option<Cow<'a, Data>>, DataError> {
    let Some(wanted) = writer.schema() else { return Ok(Some(data)) };
    let own = schema_of(&data)?;
    if own == *wanted {
        return Ok(Some(data));
    }
    let projected = layout.projects.then(|| project(&data.value, &own, wanted)).flatten();
    Ok(projected.map(|value| Cow::Owned(Data::new(wanted.clone(), value))))
}
