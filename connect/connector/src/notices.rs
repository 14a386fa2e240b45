//! What a person should know of a job that goes on running: what it has dropped, and standing warnings.

use std::collections::BTreeMap;
use std::fmt::Display;
use std::sync::Arc;
use std::time::Duration;

use tokio::time::Instant;
use types::Mutex;

use crate::Fault;

/// A drop is logged if this time has passed since the last line for its reason, or if the count has doubled.
const LOG_INTERVAL: Duration = Duration::from_secs(60);
/// Subjects can come from data, such as the names of tables.
const WARNINGS_MAX: usize = 1000;

/// The counts and warnings of one job; clones share them. They outlast temporary faults, and end when the job restarts or moves.
///
/// All texts appear in the log and in the status, so they contain neither passwords nor the content of records.
#[derive(Clone, Debug, Default)]
pub struct Notices(Arc<Mutex<Board>>);

/// A figure of a source, for the worker's metrics.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Gauge {
    /// The age of the last change that was read, in milliseconds; 0 while there is none to read.
    LagMs,
    /// The bytes of the server's log that are not read yet.
    UnreadBytes,
    /// The bytes of log that the server retains.
    RetainedBytes,
    /// The tables that snapshots have yet to finish.
    SnapshotTables,
    /// The rows that were read of the first of them.
    SnapshotRows,
}

#[derive(Debug, Default)]
struct Board {
    gauges: [Option<i64>; 5],
    job: String,
    drops: BTreeMap<&'static str, Drops>,
    warnings: BTreeMap<String, String>,
    /// Those of [`Notices::fail`], by subject.
    failures: BTreeMap<String, Fault>,
}

#[derive(Debug, Default)]
struct Drops {
    count: u64,
    last_place: String,
    /// The time and the count of the last line in the log.
    logged: Option<(Instant, u64)>,
}

impl Notices {
    /// Notices whose lines in the log name this job.
    pub fn of(job: impl Display) -> Self {
        Self(Arc::new(Mutex::new(Board { job: job.to_string(), ..Board::default() })))
    }

    /// Counts items that will never arrive, and logs them at a limited rate. `place` says where they were, such as a partition
    /// and an offset. A count of 0 has no effect.
    pub fn dropped(&self, reason: &'static str, count: u64, place: impl Display) {
        if count == 0 {
            return;
        }
        let board = &mut *self.0.lock();
        let drops = board.drops.entry(reason).or_default();
        drops.count = drops.count.saturating_add(count);
        drops.last_place = place.to_string();
        if drops.logged.is_none_or(|(at, count)| drops.count / 2 >= count || at.elapsed() >= LOG_INTERVAL) {
            drops.logged = Some((Instant::now(), drops.count));
            tracing::warn!(job = board.job, reason, count = drops.count, place = drops.last_place, "dropped");
        }
    }

    /// Sets the warning about `subject`, and logs it if there was none. Beyond 1,000 subjects, further warnings are only counted.
    pub fn warn(&self, subject: &str, text: impl Display) {
        let mut board = self.0.lock();
        board.failures.remove(subject);
        if let Some(standing) = board.warnings.get_mut(subject) {
            *standing = text.to_string();
        } else if board.warnings.len() < WARNINGS_MAX {
            tracing::warn!(job = board.job, subject, %text, "a warning");
            board.warnings.insert(subject.into(), text.to_string());
        } else {
            drop(board);
            self.dropped("too many warnings to show", 1, subject);
        }
    }

    /// Sets a warning about a part of the work that has stopped, such as one topic. The job goes on with the other parts, but its
    /// state is FAILED until that warning ends or is replaced.
    pub fn fail(&self, subject: &str, fault: Fault) {
        self.warn(subject, format_args!("{}; {}", fault.cause, fault.remedy.as_deref().unwrap_or_default()));
        self.0.lock().failures.insert(subject.into(), fault.about(subject));
    }

    /// The first fault of [`Self::fail`] that still stands.
    pub fn failure(&self) -> Option<Fault> {
        self.0.lock().failures.values().next().cloned()
    }

    /// Sets a line about `subject` that needs no action. It counts as a warning, but for its level in the log.
    pub fn note(&self, subject: &str, text: impl Display) {
        let board = &mut *self.0.lock();
        if board.warnings.len() < WARNINGS_MAX
            && board.warnings.insert(subject.into(), text.to_string()).is_none()
        {
            tracing::info!(job = board.job, subject, %text, "a note");
        }
    }

    /// Ends the warning about `subject`, if there is one.
    pub fn clear(&self, subject: &str) {
        let mut board = self.0.lock();
        board.failures.remove(subject);
        if board.warnings.remove(subject).is_some() {
            tracing::info!(job = board.job, subject, "a warning has ended");
        }
    }

    /// `dropped COUNT: REASON (last: PLACE)` for each reason, and then `SUBJECT: TEXT` for each warning.
    pub fn lines(&self) -> Vec<String> {
        let board = self.0.lock();
        let drops = board.drops.iter().map(|(reason, Drops { count, last_place, .. })| {
            format!("dropped {count}: {reason} (last: {last_place})")
        });
        drops.chain(board.warnings.iter().map(|(subject, text)| format!("{subject}: {text}"))).collect()
    }

    /// Sets a figure.
    pub fn measure(&self, gauge: Gauge, value: i64) {
        self.0.lock().gauges[gauge as usize] = Some(value);
    }

    /// The figures, in the order of [`Gauge`].
    pub fn gauges(&self) -> [Option<i64>; 5] {
        self.0.lock().gauges
    }

    /// The sum of the counts of all reasons.
    pub fn dropped_count(&self) -> u64 {
        self.0.lock().drops.values().fold(0, |sum, drops| sum.saturating_add(drops.count))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn counts_add_up_and_a_warning_stands_until_it_is_cleared() {
        let notices = Notices::default();
        notices.dropped("no key", 2, "orders-0");
        notices.clone().dropped("no key", 1, "orders-1");
        notices.dropped("too old", 0, "orders-1");
        notices.warn("slot", "1 GB behind");
        notices.warn("slot", "2 GB behind");
        assert_eq!(notices.lines(), ["dropped 3: no key (last: orders-1)", "slot: 2 GB behind"]);
        notices.clear("slot");
        assert_eq!((notices.lines().len(), notices.dropped_count()), (1, 3));
    }

    #[test]
    fn warnings_take_bounded_memory() {
        let notices = Notices::default();
        (0..WARNINGS_MAX + 5).for_each(|table| notices.warn(&table.to_string(), "no key"));
        assert_eq!((notices.lines().len(), notices.dropped_count()), (WARNINGS_MAX + 1, 5));
    }
}
