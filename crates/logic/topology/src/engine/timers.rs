//! When punctuations are due (KIP-138).

use std::collections::BTreeMap;
use std::time::Duration;

use super::Context;
use crate::error::{Flow, Stage};
use crate::graph::NodeId;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Clock {
    Stream,
    Wall,
}

/// When a processor is punctuated. Intervals are at least a millisecond. Missed punctuations are skipped.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Schedule {
    clock: Clock,
    interval: Duration,
    anchor_ms: Option<i64>,
}

impl Schedule {
    /// After the first record, and then when the stream time reaches another multiple of the interval.
    pub fn stream_time(interval: Duration) -> Self {
        Self { clock: Clock::Stream, interval, anchor_ms: None }
    }

    /// After each interval of the wall clock, with or without records.
    pub fn wall_clock(interval: Duration) -> Self {
        Self { clock: Clock::Wall, interval, anchor_ms: None }
    }

    /// Counts the intervals from this time, in milliseconds since 1970 (KIP-1146).
    #[must_use]
    pub fn anchored_at(self, time_ms: i64) -> Self {
        Self { anchor_ms: Some(time_ms), ..self }
    }
}

/// Identifies a running schedule within its task.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Timer(u64);

#[derive(Default)]
pub(crate) struct Timers {
    /// For each clock: the node and the interval in milliseconds, by the time at which they are due.
    queues: [BTreeMap<(i64, Timer), (NodeId, i64)>; 2],
    started: u64,
}

impl Timers {
    pub fn next_due(&self, clock: Clock) -> Option<i64> {
        self.queues[clock as usize].first_key_value().map(|((due, _), _)| *due)
    }

    /// Returns a timer that is due, and moves it to its next time.
    pub fn pop_due(&mut self, clock: Clock, now: i64) -> Option<(NodeId, Timer)> {
        let queue = &mut self.queues[clock as usize];
        let ((due, timer), (node, interval)) =
            queue.first_entry().filter(|first| first.key().0 <= now)?.remove_entry();
        queue.extend(following(due, interval, now).map(|due| ((due, timer), (node, interval))));
        Some((node, timer))
    }

    pub fn cancel(&mut self, timer: Timer) {
        self.queues.iter_mut().for_each(|queue| queue.retain(|(_, other), _| *other != timer));
    }
}

/// Whole milliseconds, at most `i64::MAX`.
pub(crate) fn millis(duration: Duration) -> i64 {
    i64::try_from(duration.as_millis()).unwrap_or(i64::MAX)
}

/// The first time after `now` that is a whole number of intervals after `start`, unless that overflows.
fn following(start: i64, interval: i64, now: i64) -> Option<i64> {
    now.checked_add(interval - (now.abs_diff(start) % interval.unsigned_abs()) as i64)
}

impl Context<'_> {
    /// Starts calls of `Hooks::punctuate` of a node.
    pub(crate) fn start_timer(&mut self, node: NodeId, schedule: Schedule) -> Flow<Timer> {
        let interval = millis(schedule.interval);
        if interval == 0 {
            return Err(self.halt(Stage::Processing, "the interval of a schedule is less than 1 ms".into()));
        }
        let (now, first) = match schedule.clock {
            Clock::Stream => (self.task.stream_time, Some(0)),
            Clock::Wall => (self.now_ms, self.now_ms.checked_add(interval)),
        };
        let due = match schedule.anchor_ms {
            Some(anchor) if anchor < now => following(anchor, interval, now),
            anchor => anchor.or(first),
        };
        let timers = &mut self.task.timers;
        timers.started += 1;
        let timer = Timer(timers.started);
        timers.queues[schedule.clock as usize].extend(due.map(|due| ((due, timer), (node, interval))));
        Ok(timer)
    }
}
