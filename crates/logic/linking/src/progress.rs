//! How far a partition of a mirror is behind its source, in offsets and in time.

use std::time::Duration;

use types::Offset;

/// A partition that has everything is confirmed every one or two seconds, by an answer without it.
const CONFIRMED_MS: i64 = 3_000;
const FETCH_WAIT_MIN: Duration = Duration::from_millis(500);
const FETCH_WAIT_MAX: Duration = Duration::from_secs(2);

/// How long the source may hold a fetch without records. It examines every partition for each fetch, so a fetch of many partitions waits
/// longer. New records end the wait, but a partition that joins the fetcher has to wait for its end.
pub fn fetch_wait(partitions: usize, since_confirmed: Duration) -> Duration {
    let interval = Duration::from_millis(partitions as u64).min(FETCH_WAIT_MAX);
    interval.saturating_sub(since_confirmed).max(FETCH_WAIT_MIN)
}

/// What a leader has seen of its source. Times are milliseconds since 1970.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Progress {
    /// The source's high watermark in its last answer.
    pub source_end: Option<Offset>,
    /// The mirror has all that the source had at this time.
    current_ms: Option<i64>,
    /// An end of the source that the mirror has not reached, and when it was seen.
    awaited: Option<(Offset, i64)>,
}

impl Progress {
    /// The source has this high watermark now, and the mirror ends at `end`.
    pub fn observe(&mut self, source_end: Offset, end: Offset, now_ms: i64) {
        self.source_end = Some(source_end);
        self.awaited.get_or_insert((source_end, now_ms));
        if end >= source_end {
            self.awaited = Some((source_end, now_ms));
        }
        if let Some((_, seen_ms)) = self.awaited.take_if(|(awaited, _)| end >= *awaited) {
            self.current_ms = self.current_ms.max(Some(seen_ms));
        }
    }

    /// The mirror has a record with this timestamp, so those that it lacks were written later.
    pub fn note_record(&mut self, timestamp_ms: i64, now_ms: i64) {
        self.current_ms = self.current_ms.max((0..=now_ms).contains(&timestamp_ms).then_some(timestamp_ms));
    }

    /// How long ago the mirror had everything; `None` if that is not known.
    pub fn lag_ms(&self, end: Offset, now_ms: i64) -> Option<i64> {
        let lag_ms = now_ms.saturating_sub(self.current_ms?).max(0);
        Some(if self.source_end.is_some_and(|it| it <= end) && lag_ms < CONFIRMED_MS { 0 } else { lag_ms })
    }

    /// Whether the source may have removed a tombstone that is not copied. It keeps one for `delete_retention_ms` after it has removed the
    /// records before it, and those matter only if the mirror, which exists `since_ms`, has copied them.
    pub fn may_miss_deletions(&self, since_ms: i64, delete_retention_ms: i64, now_ms: i64) -> bool {
        now_ms.saturating_sub(self.current_ms.unwrap_or(since_ms).max(since_ms)) > delete_retention_ms
    }
}

#[test]
fn the_lag_is_the_age_of_the_newest_end_that_was_reached() {
    let mut progress = Progress::default();
    progress.observe(Offset(100), Offset(0), 10_000);
    assert_eq!(progress.lag_ms(Offset(0), 10_000), None);
    progress.note_record(4_000, 11_000);
    progress.note_record(99_000, 11_000);
    assert_eq!(progress.lag_ms(Offset(50), 11_000), Some(7_000));
    progress.observe(Offset(200), Offset(100), 12_000);
    assert_eq!(progress.lag_ms(Offset(100), 12_000), Some(2_000));
    assert!(
        progress.may_miss_deletions(0, 1_999, 12_000) && !progress.may_miss_deletions(11_000, 1_999, 12_000)
    );
    progress.observe(Offset(200), Offset(200), 13_000);
    assert_eq!([14_000, 60_000].map(|now| progress.lag_ms(Offset(200), now)), [Some(0), Some(47_000)]);
}

#[test]
fn an_idle_link_fetches_many_partitions_less_often_and_confirms_them_in_time() {
    let fetches_a_minute = |partitions| 60_000 / fetch_wait(partitions, Duration::ZERO).as_millis();
    assert_eq!([1, 500, 1000, 2000, 100_000].map(fetches_a_minute), [120, 120, 60, 30, 30]);
    for since_confirmed in (0..=1000).map(Duration::from_millis) {
        let unconfirmed = since_confirmed + fetch_wait(usize::MAX, since_confirmed);
        assert!(unconfirmed.as_millis() as i64 + 1000 <= CONFIRMED_MS, "a second is left for the round trip");
    }
}
