//! Counts dropped records, and reports them at a limited rate.

use std::fmt;

use super::{Context, Origin, TaskId};
use crate::error::{Flow, Stage, TaskError};

/// A task reports each reason at most once in this time.
const REPORT_INTERVAL_MS: u64 = 10_000;

/// Why an operator has dropped a record.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
#[non_exhaustive]
pub enum DropReason {
    /// The operator needs a key.
    NullKey,
    /// The operator needs a value.
    NullValue,
    /// The time that was extracted from the record is negative.
    NegativeTime,
    /// An update of a versioned table is out of order, or an answer in a foreign-key join is for a row that has changed since.
    Outdated,
    /// A window of the record has closed, or its time has expired in a store.
    Late,
    /// The record has failed, and was skipped or became a dead letter.
    Failed(Stage),
}

/// A dropped record, for a log. `Display` says where it is from, and why it is dropped.
#[derive(Debug)]
pub struct Dropped<'a> {
    /// The task.
    pub task: TaskId,
    /// The reason.
    pub reason: DropReason,
    /// How many records the task has dropped for this reason, with those that were not reported.
    pub total: u64,
    origin: Option<&'a Origin>,
    behind_ms: i64,
    error: Option<&'a TaskError>,
}

impl fmt::Display for Dropped<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.reason {
            DropReason::Failed(_) => return self.error.map_or(Ok(()), |error| write!(f, "{error}")),
            DropReason::NullKey => write!(f, "the key, or the foreign key of a join, is null"),
            DropReason::NullValue => write!(f, "the value is null"),
            DropReason::NegativeTime => write!(f, "the time is negative"),
            DropReason::Outdated => write!(f, "the row has a newer version"),
            DropReason::Late => {
                write!(f, "too late, {} ms behind the newest input of the task", self.behind_ms)
            }
        }?;
        let Some(Origin { topic, partition, offset }) = self.origin else { return Ok(()) };
        write!(f, " (topic {topic}, partition {partition}, offset {offset})")
    }
}

impl Context<'_> {
    /// Counts the current record as dropped. It never fails; an operator returns its result.
    pub(crate) fn drop_record(&mut self, reason: DropReason) -> Flow {
        self.note_drop(reason, None);
        Ok(())
    }

    /// Drops the current record as late if the application has asked for that. Otherwise it is a processing error.
    pub(crate) fn reject_late(&mut self, may_drop: bool) -> Flow {
        if may_drop {
            return self.drop_record(DropReason::Late);
        }
        let (time, stream_time) = (self.timestamp(), self.task.stream_time);
        let cause = format!(
            "the window of the record has closed (its time is {time}, and the newest input has {stream_time}); give the window a \
             `grace` period, after which records are dropped"
        );
        self.fail(Stage::Processing, None, cause.into())
    }

    pub(super) fn note_drop(&mut self, reason: DropReason, error: Option<&TaskError>) {
        let task = &mut *self.task;
        let total = *task.drops.entry(reason).and_modify(|total| *total += 1).or_insert(1);
        if task.drops_reported_ms.get(&reason).is_some_and(|at| at.abs_diff(self.now_ms) < REPORT_INTERVAL_MS)
        {
            return;
        }
        task.drops_reported_ms.insert(reason, self.now_ms);
        let behind_ms = task.stream_time.saturating_sub(task.current.timestamp);
        let origin = task.current.origin.as_ref();
        self.output.dropped(&Dropped { task: task.id, reason, total, origin, behind_ms, error });
    }
}
