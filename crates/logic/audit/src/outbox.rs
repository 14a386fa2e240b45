//! The lines that wait for one destination.

use std::collections::VecDeque;

use crate::event::{Event, Lane};
use crate::kind::Kind;
use crate::line::{self, Stamp};

/// A batch ends with the line that reaches this size.
const BATCH_BYTES: usize = 256 << 10;

/// What a collection needs for an item, besides its text.
pub(crate) const ITEM_BYTES: usize = 96;

/// Numbers of events of one destination. A sum adds its count, and the trail's own lines add nothing.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Counters {
    /// The destination has them.
    pub written: u64,
    /// They are in its queue.
    pub waiting: u64,
    /// They were dropped.
    pub missing: u64,
}

#[derive(Debug, Default)]
pub(crate) struct Outbox {
    last: Stamp,
    lines: VecDeque<(Lane, u64, String)>,
    bytes: [usize; Lane::COUNT],
    /// Missing events that no line tells of yet.
    untold: u64,
    pub(crate) is_stopped: bool,
    pub(crate) counters: Counters,
}

impl Outbox {
    pub(crate) fn new(node: Option<i32>, run: u64, now_ms: i64) -> Self {
        let mut outbox = Self { last: Stamp { node, run, ..Stamp::default() }, ..Self::default() };
        outbox.push_own("started", 1, now_ms);
        outbox
    }

    pub(crate) fn push(&mut self, lane: Lane, body: &str, count: u64, time_ms: i64) {
        if self.is_stopped || self.bytes[lane as usize] >= lane.bytes_max() {
            return self.miss(count);
        }
        self.last = Stamp { time_ms, count, sequence: self.last.sequence + 1, ..self.last };
        let line = self.last.line(body);
        let events = if lane == Lane::Own { 0 } else { count };
        self.bytes[lane as usize] += line.len() + ITEM_BYTES;
        self.counters.waiting += events;
        self.lines.push_back((lane, events, line));
    }

    pub(crate) fn push_own(&mut self, what: &str, count: u64, now_ms: i64) {
        let event = Event { request: what.to_owned(), ..Event::new(Kind::Trail, true) };
        self.push(Lane::Own, &line::body(&event), count, now_ms);
    }

    pub(crate) fn miss(&mut self, count: u64) {
        self.untold += count;
        self.counters.missing += count;
    }

    pub(crate) fn tell_missing(&mut self, now_ms: i64) {
        let count = std::mem::take(&mut self.untold);
        if count > 0 {
            self.push_own("missing", count, now_ms);
        }
    }

    pub(crate) fn batch(&self) -> Vec<String> {
        let (mut batch, mut bytes) = (Vec::new(), 0);
        for (_, _, line) in &self.lines {
            batch.push(line.clone());
            bytes += line.len();
            if bytes >= BATCH_BYTES {
                break;
            }
        }
        batch
    }

    pub(crate) fn written(&mut self, lines: usize) {
        for (lane, events, line) in self.lines.drain(..lines) {
            self.bytes[lane as usize] -= line.len() + ITEM_BYTES;
            self.counters.waiting -= events;
            self.counters.written += events;
        }
    }
}
