//! Writes the same log line at most once a second, with the number of repetitions. Otherwise, a client that fails in a loop
//! would write hundreds.

use std::collections::BTreeMap;
use std::time::Duration;

use tokio::time::Instant;

/// The minimum time between two equal lines.
const INTERVAL: Duration = Duration::from_secs(1);

/// The maximum number of different lines that are tracked.
const LINES_MAX: usize = 100;

/// Lines of the last second. Lines with the same `K` are equal; `L` is the additional data of the last one.
pub(super) struct RepeatedLines<K, L> {
    lines: BTreeMap<K, Repeated<L>>,
}

struct Repeated<L> {
    written_at: Instant,
    /// Repetitions since then.
    times: u64,
    last: L,
}

impl<K: Ord + Clone, L> RepeatedLines<K, L> {
    pub(super) fn new() -> Self {
        Self { lines: BTreeMap::new() }
    }

    /// Whether the line can be tracked. Removes lines that were not repeated within a second.
    pub(super) fn has_room(&mut self, key: &K, now: Instant) -> bool {
        if self.lines.len() >= LINES_MAX && !self.lines.contains_key(key) {
            self.lines.retain(|_, line| line.times > 0 || now < line.written_at + INTERVAL);
        }
        self.lines.len() < LINES_MAX || self.lines.contains_key(key)
    }

    /// Records a line. If it has to be written now, returns the number of repetitions.
    pub(super) fn record(&mut self, key: K, last: L, now: Instant) -> Option<u64> {
        let Some(line) = self.lines.get_mut(&key) else {
            self.lines.insert(key, Repeated { written_at: now, times: 0, last });
            return Some(1);
        };
        line.times += 1;
        line.last = last;
        (now >= line.written_at + INTERVAL).then(|| {
            line.written_at = now;
            std::mem::take(&mut line.times)
        })
    }

    /// When the next delayed line has to be written.
    pub(super) fn next_due(&self) -> Option<Instant> {
        self.lines.values().filter(|line| line.times > 0).map(|line| line.written_at + INTERVAL).min()
    }

    /// The delayed lines that have to be written at `now`, with the number of repetitions.
    pub(super) fn take_due(&mut self, now: Instant) -> Vec<(K, L, u64)>
    where
        L: Clone,
    {
        self.lines.retain(|_, line| line.times > 0 || now < line.written_at + INTERVAL);
        let due =
            self.lines.iter_mut().filter(|(_, line)| line.times > 0 && now >= line.written_at + INTERVAL);
        due.map(|(key, line)| {
            line.written_at = now;
            (key.clone(), line.last.clone(), std::mem::take(&mut line.times))
        })
        .collect()
    }

    /// All delayed lines, with the number of repetitions.
    pub(super) fn take_all(&mut self) -> Vec<(K, L, u64)> {
        let held_back = std::mem::take(&mut self.lines).into_iter().filter(|(_, line)| line.times > 0);
        held_back.map(|(key, line)| (key, line.last, line.times)).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_same_line_is_written_once_a_second_with_its_count() {
        let start = Instant::now();
        let at = |ms| start + Duration::from_millis(ms);
        let mut lines = RepeatedLines::new();
        assert_eq!(lines.record("old client", 1, at(0)), Some(1));
        assert_eq!(lines.record("another", 2, at(0)), Some(1));
        assert_eq!(lines.next_due(), None, "nothing was held back");
        for number in 3..63 {
            assert_eq!(lines.record("old client", number, at(number * 16)), None);
        }
        assert_eq!(lines.next_due(), Some(at(1000)));
        assert!(lines.take_due(at(999)).is_empty());
        assert_eq!(lines.take_due(at(1000)), [("old client", 62, 60)]);
        assert_eq!(lines.record("old client", 63, at(1001)), None, "the next second has begun");
        assert_eq!(lines.record("old client", 64, at(2000)), Some(2), "written by the repetition itself");
        assert_eq!(lines.record("old client", 65, at(2001)), None);
        assert_eq!(lines.take_all(), [("old client", 65, 1)]);
    }

    #[test]
    fn what_is_remembered_is_bounded_and_ends() {
        let start = Instant::now();
        let mut lines = RepeatedLines::new();
        for number in 0..LINES_MAX {
            assert!(lines.has_room(&number, start));
            lines.record(number, (), start);
        }
        assert!(!lines.has_room(&LINES_MAX, start));
        assert!(lines.has_room(&0, start), "a line that is known has its place");
        assert!(lines.has_room(&LINES_MAX, start + INTERVAL));
        assert!(lines.lines.is_empty());
    }
}
