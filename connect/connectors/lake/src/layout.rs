//! What the settings of every class come to: the files of a record, and the limits of a batch.

use connect_model::{DataError, Record};

use crate::formats::Format;
use crate::naming::{Moment, Template};
use crate::times::{TimeSource, Zone};
use crate::views::View;

pub(crate) struct Layout {
    pub(crate) outputs: Vec<Output>,
    /// Empty if tombstones are skipped; `None` if they are bad records.
    pub(crate) tombstones: Option<Vec<Output>>,
    /// Whether a record joins a file whose schema has more fields than its own.
    pub(crate) projects: bool,
    /// Whether files are written without a look for older ones.
    pub(crate) replaces_files: bool,
    pub(crate) time: TimeSource,
    pub(crate) zone: Zone,
    /// To which the time in a name is rounded down; `None` if names have no time.
    pub(crate) period_ms: Option<i64>,
    pub(crate) limits: Limits,
}

/// One of the files into which a record goes.
#[derive(Clone)]
pub(crate) struct Output {
    pub(crate) name: Template,
    pub(crate) view: View,
    pub(crate) format: Format,
}

pub(crate) struct Limits {
    pub(crate) batch_records: Option<usize>,
    pub(crate) batch_bytes: Option<usize>,
    /// From the time of a batch's first record.
    pub(crate) span_ms: Option<i64>,
    /// By the clock, from midnight.
    pub(crate) schedule_ms: Option<i64>,
    pub(crate) task_bytes: usize,
    pub(crate) task_files: usize,
}

impl Layout {
    pub(crate) fn outputs_of(&self, record: &Record) -> Result<&[Output], DataError> {
        let outputs =
            if record.value.value.is_null() { self.tombstones.as_deref() } else { Some(&self.outputs[..]) };
        outputs.ok_or_else(|| {
            DataError::new("the value is null; behavior.on.null.values=ignore skips such records")
        })
    }

    pub(crate) fn moment(&self, time_ms: i64) -> Moment {
        let start_ms =
            self.period_ms.map_or(time_ms, |period_ms| self.zone.period_start_ms(time_ms, period_ms));
        Moment { time_ms: start_ms, minutes_east: self.zone.minutes_east(time_ms) }
    }

    /// When the clock ends a batch that began at `clock_ms`.
    pub(crate) fn deadline_ms(&self, clock_ms: i64) -> Option<i64> {
        let span = self.limits.span_ms.map(|span_ms| clock_ms + span_ms);
        let period = self.period_ms.map(|period_ms| self.moment(clock_ms).time_ms + period_ms);
        let scheduled =
            self.limits.schedule_ms.map(|interval_ms| self.zone.next_turn_ms(clock_ms, interval_ms));
        span.into_iter()
            .chain(period)
            .filter(|_| matches!(self.time, TimeSource::Clock))
            .chain(scheduled)
            .min()
    }
}
