//! An event as one line of JSON, in a file or as the value of a record.

use std::collections::BTreeMap;
use std::fmt::Write;

use serde::{Deserialize, Serialize};
use types::calendar::DateTime;

use crate::event::Event;

/// With more ranges of lines, a reader begins anew: it may then show a repeat, and miss a gap.
const RANGES_MAX: usize = 1_000_000;

/// What the trail adds to an event.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Stamp {
    /// Milliseconds since the Unix epoch; in a sum, those of the last repeat. A line also has them as text, in `time`.
    pub time_ms: i64,
    /// `None` for a service that runs without a node.
    pub node: Option<i32>,
    /// A random number for each start of a process. It has 53 bits, which every reader of JSON keeps.
    pub run: u64,
    /// The number of the line in its run and destination, from 1 and without gaps.
    pub sequence: u64,
    /// How many events the line stands for. No event is counted in two lines.
    pub count: u64,
}

/// A line of the trail.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Entry {
    /// When, where and how often.
    pub stamp: Stamp,
    /// What.
    pub event: Event,
}

impl Stamp {
    /// Such as `2026-01-31T12:00:00.000Z`.
    pub fn time(&self) -> String {
        format!(
            "{}.{:03}Z",
            DateTime::of_seconds(self.time_ms.div_euclid(1000)),
            self.time_ms.rem_euclid(1000)
        )
    }

    /// One object with the fields of both.
    pub(crate) fn line(&self, body: &str) -> String {
        let own = serde_json::to_string(self).expect("numbers are JSON");
        ["{\"time\":\"", &self.time(), "\",", &own[1..own.len() - 1], ",", &body[1..]].concat()
    }
}

impl Entry {
    /// Reads a line; `None` if it is torn, or not of a trail. Unknown fields are ignored.
    pub fn parse(line: &[u8]) -> Option<Self> {
        Some(Self { stamp: serde_json::from_slice(line).ok()?, event: serde_json::from_slice(line).ok()? })
    }

    /// The line, without a line feed.
    pub fn to_json(&self) -> String {
        self.stamp.line(&body(&self.event))
    }
}

pub(crate) fn body(event: &Event) -> String {
    escaped(&serde_json::to_string(event).expect("texts are JSON"))
}

/// The text with `\uXXXX` for characters that control terminals, end lines, change the direction of writing or have no width.
pub fn escaped(text: &str) -> String {
    let mut safe = String::with_capacity(text.len());
    for letter in text.chars() {
        match u32::from(letter) {
            0..=0x1f
            | 0x7f..=0x9f
            | 0xad
            | 0x61c
            | 0x200b..=0x200f
            | 0x2028..=0x202e
            | 0x2060..=0x206f
            | 0xfeff
            | 0xe0000..=0xe007f => {
                for unit in letter.encode_utf16(&mut [0; 2]) {
                    _ = write!(safe, "\\u{unit:04x}");
                }
            }
            _ => safe.push(letter),
        }
    }
    safe
}

/// Recognises the lines that a retry has written again, for a reader of one destination. Rotated files may come in any order.
#[derive(Debug, Default)]
pub struct Seen {
    /// The last sequence number of each unbroken range of lines, by its run and its first number.
    ranges: BTreeMap<(u64, u64), u64>,
}

impl Seen {
    /// `None` for a line that was read before. Otherwise, how many lines are absent between it and the previous one of its run.
    pub fn admit(&mut self, &Stamp { run, sequence, .. }: &Stamp) -> Option<u64> {
        let (first, absent) = match self.ranges.range((run, 0)..=(run, sequence)).next_back() {
            Some((&(_, first), &last)) => match sequence.checked_sub(last)?.checked_sub(1)? {
                0 => (first, 0),
                absent => (sequence, absent),
            },
            None => (sequence, 0),
        };
        if self.ranges.len() == RANGES_MAX {
            self.ranges.clear();
        }
        self.ranges.insert((run, first), sequence);
        Some(absent)
    }
}
