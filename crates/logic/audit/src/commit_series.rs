//! Tells a reset of offsets from the commits of a consumer that assigns its own partitions.
//!
//! Both commit without a membership in the group. The consumer does so again and again, so only the first commit of a series counts.

use std::collections::BTreeMap;
use std::time::Duration;

/// The pause that ends a series. It is longer than usual intervals of commits and checkpoints.
const PAUSE: Duration = Duration::from_secs(600);

/// With so many, all series are forgotten, and those that go on begin again.
const SERIES_MAX: usize = 65_536;

/// The time of the latest commit of each series.
#[derive(Debug, Default)]
pub struct CommitSeries(BTreeMap<u64, Duration>);

impl CommitSeries {
    /// Takes a commit, and returns whether it is the first of a series. `fingerprint` is that of its connection, group and topic; `now`
    /// is the time since any fixed moment.
    pub fn begins(&mut self, fingerprint: u64, now: Duration) -> bool {
        if self.0.len() >= SERIES_MAX {
            self.0.clear();
        }
        self.0.insert(fingerprint, now).is_none_or(|last| now.saturating_sub(last) >= PAUSE)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_flood_costs_bounded_memory_and_hides_no_reset() {
        let mut series = CommitSeries::default();
        for fingerprint in 0..=SERIES_MAX as u64 {
            assert!(series.begins(fingerprint, Duration::ZERO));
        }
        assert_eq!(series.0.len(), 1);
    }
}
