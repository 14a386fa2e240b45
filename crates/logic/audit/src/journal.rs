//! Decides which events become lines at once, which are summed, and which are dropped.

use std::collections::BTreeMap;

use crate::event::{Event, Lane};
use crate::line;
use crate::outbox::{Counters, ITEM_BYTES, Outbox};
use crate::settings::Settings;

/// Where lines are written.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Destination {
    /// `milena.audit.file`.
    File,
    /// `milena.audit.topic`.
    Topic,
}

impl Destination {
    /// Both, in the order of their numbers.
    pub const ALL: [Self; 2] = [Self::File, Self::Topic];

    /// Its name in metrics and in the log.
    pub fn name(self) -> &'static str {
        ["file", "topic"][self as usize]
    }
}

#[derive(Debug)]
struct Repeats {
    lane: Lane,
    count: u64,
    last_ms: i64,
}

/// The state of the trail of one process.
#[derive(Debug, Default)]
pub struct Journal {
    outboxes: [Option<Outbox>; 2],
    /// By the JSON of their event.
    sums: BTreeMap<Box<str>, Repeats>,
    sums_bytes: [usize; Lane::COUNT],
}

impl Journal {
    /// A trail that begins with the line `started`. `random` has to differ at each start.
    pub fn new(settings: &Settings, node: Option<i32>, random: u64, now_ms: i64) -> Self {
        let are_used = [settings.file.is_some(), settings.topic.is_some()];
        let outboxes = are_used.map(|is_used| is_used.then(|| Outbox::new(node, random >> 11, now_ms)));
        Self { outboxes, ..Self::default() }
    }

    /// Takes an event, and returns whether there is something new to write.
    pub fn record(&mut self, event: Event, now_ms: i64) -> bool {
        let (lane, is_counted) = (event.lane(), !event.noted);
        let body = line::body(&event.bounded());
        if let Some(repeats) = self.sums.get_mut(body.as_str()) {
            if is_counted {
                (repeats.count, repeats.last_ms) = (repeats.count + 1, now_ms);
            }
            return false;
        }
        // This also limits how fast a flood fills a disk.
        if self.sums_bytes[lane as usize] >= lane.bytes_max() {
            self.outboxes().for_each(|outbox| outbox.miss(1));
            return true;
        }
        self.outboxes().for_each(|outbox| outbox.push(lane, &body, 1, now_ms));
        if lane != Lane::Change {
            self.sums_bytes[lane as usize] += body.len() + ITEM_BYTES;
            self.sums.insert(body.into(), Repeats { lane, count: 0, last_ms: now_ms });
        }
        true
    }

    /// Whether an interval has begun, so that [`Self::end_interval`] is due at its end.
    pub fn has_interval(&self) -> bool {
        !self.sums.is_empty()
    }

    /// Turns the sums into lines. Every event is then new again.
    pub fn end_interval(&mut self) {
        self.sums_bytes.fill(0);
        for (body, Repeats { lane, count, last_ms }) in std::mem::take(&mut self.sums) {
            if count > 0 {
                self.outboxes().for_each(|outbox| outbox.push(lane, &body, count, last_ms));
            }
        }
    }

    /// Ends a destination with the sums, what is missing, and the line `stopped`. Later events count as missing there.
    pub fn stop(&mut self, destination: Destination, now_ms: i64) {
        self.end_interval();
        if let Some(outbox) = self.outboxes[destination as usize].as_mut().filter(|it| !it.is_stopped) {
            outbox.tell_missing(now_ms);
            outbox.push_own("stopped", 1, now_ms);
            outbox.is_stopped = true;
        }
    }

    /// The JSON of an allowed change that comes too late for a destination.
    pub fn late_change(&self, event: &Event) -> Option<String> {
        let is_late = event.lane() == Lane::Change && self.outboxes.iter().flatten().any(|it| it.is_stopped);
        is_late.then(|| line::body(&event.clone().bounded()))
    }

    /// The oldest lines; `None` if there will be no more. The caller retries them until it can call [`Self::written`].
    pub fn batch(&mut self, destination: Destination, now_ms: i64) -> Option<Vec<String>> {
        let outbox = self.outboxes[destination as usize].as_mut()?;
        if !outbox.is_stopped {
            outbox.tell_missing(now_ms);
        }
        Some(outbox.batch()).filter(|batch| !batch.is_empty() || !outbox.is_stopped)
    }

    /// The last batch, which had this number of lines, is durable.
    pub fn written(&mut self, destination: Destination, lines: usize) {
        if let Some(outbox) = &mut self.outboxes[destination as usize] {
            outbox.written(lines);
        }
    }

    /// `None` for a destination that is not used.
    pub fn counters(&self, destination: Destination) -> Option<Counters> {
        self.outboxes[destination as usize].as_ref().map(|outbox| outbox.counters)
    }

    fn outboxes(&mut self) -> impl Iterator<Item = &mut Outbox> {
        self.outboxes.iter_mut().flatten()
    }
}
