//! How many records a task processes before the next task has its turn.
//!
//! Long turns save reads of the clock. Short turns keep commits punctual if records are slow.

use std::time::Duration;

const TURN: Duration = Duration::from_millis(4);
const RECORDS_MAX: usize = 512;

/// The limit for the next turn, after one that has processed `records` of at most `limit` records.
pub(crate) fn next_limit(limit: usize, records: usize, took: Duration) -> usize {
    match took.as_nanos() / TURN.as_nanos() {
        0 if records == limit => (2 * limit).min(RECORDS_MAX),
        0 => limit,
        turns => (records / usize::try_from(turns).unwrap_or(usize::MAX)).max(1),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn quick_turns_grow_and_slow_ones_shrink_at_once() {
        assert_eq!(next_limit(8, 8, TURN / 2), 16);
        assert_eq!(next_limit(8, 3, TURN / 2), 8);
        assert_eq!(next_limit(RECORDS_MAX, RECORDS_MAX, Duration::ZERO), RECORDS_MAX);
        assert_eq!(next_limit(500, 500, 10 * TURN), 50);
        assert_eq!(next_limit(500, 2, 10 * TURN), 1);
    }
}
