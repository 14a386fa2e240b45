//! The limit on the rate of replication (KIP-73): Kafka's ReplicationQuotaManager for one direction.
//!
//! Only replicas that a topic names as throttled are measured, and left out while more than the quota is measured. A fetch is
//! not cut to what is left of the quota: a batch goes through as a whole, however large, and is paid for by the time that
//! follows. Times are monotonic, since an origin of the caller's choice.

use std::time::Duration;

use types::{SampleWindows, Samples};

/// Bytes a second, and how many of them there may be.
#[derive(Clone, Debug)]
pub struct ReplicationQuota {
    windows: SampleWindows,
    /// Bytes a second.
    bound: u64,
    measured: Samples,
}

impl ReplicationQuota {
    /// A quota that nothing exceeds, until [`Self::set_bound`] gives it a bound.
    pub fn new(windows: SampleWindows) -> Self {
        Self { windows, bound: u64::MAX, measured: Samples::default() }
    }

    /// Allows so many bytes a second from here on. What was measured before counts.
    pub fn set_bound(&mut self, bytes_per_second: u64) {
        self.bound = bytes_per_second;
    }

    /// Bytes a second.
    pub fn bound(&self) -> u64 {
        self.bound
    }

    /// Notes bytes of throttled replicas, whether the quota is exceeded or not.
    pub fn record(&mut self, bytes: u64, now: Duration) {
        self.measured.record(self.windows, bytes as f64, now);
    }

    /// When to check again, if the measured rate exceeds the quota; `None` if it does not.
    pub fn exceeded_until(&self, now: Duration) -> Option<Duration> {
        let oldest = self.measured.recent(self.windows, now).next()?;
        let (bytes, bound) = (self.measured.sum(self.windows, now), self.bound as f64);
        // As Kafka's `SimpleRate`, and unlike the rates of clients: time before the first sample does not count, so there is no burst.
        let elapsed = now.saturating_sub(oldest.begin).max(self.windows.size);
        if bytes <= bound * elapsed.as_secs_f64() {
            return None;
        }
        let forgotten = oldest.last_event + self.windows.size * self.windows.number;
        let paid = Duration::try_from_secs_f64(bytes / bound);
        let paid = paid.ok().and_then(|after| oldest.begin.checked_add(after)).unwrap_or(forgotten);
        // Where the times round down to this moment, it is looked at a moment later.
        Some(paid.min(forgotten).max(now + Duration::from_millis(1)))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const fn seconds(seconds: u64) -> Duration {
        Duration::from_secs(seconds)
    }

    /// 100 bytes a second over ten windows of a second.
    fn quota() -> ReplicationQuota {
        let mut quota = ReplicationQuota::new(SampleWindows { number: 10, size: seconds(1) });
        quota.set_bound(100);
        quota
    }

    #[test]
    fn what_is_within_the_quota_is_not_held_back() {
        let mut quota = quota();
        assert_eq!(quota.exceeded_until(seconds(5)), None);
        for second in 5..30 {
            quota.record(50, seconds(second));
            assert_eq!(quota.exceeded_until(seconds(second)), None, "{second}");
        }
    }

    #[test]
    fn a_batch_goes_through_and_is_paid_for_by_the_time_that_follows() {
        let mut quota = quota();
        quota.record(500, seconds(20));
        assert_eq!(quota.exceeded_until(seconds(20)), Some(seconds(25)));
        assert_eq!(quota.exceeded_until(seconds(24)), Some(seconds(25)));
        assert_eq!(quota.exceeded_until(seconds(25)), None);
    }

    #[test]
    fn no_debt_outlives_the_windows() {
        let mut quota = quota();
        quota.record(1_000_000, seconds(20));
        assert_eq!(quota.exceeded_until(seconds(20)), Some(seconds(30)));
        assert_eq!(quota.exceeded_until(seconds(30)), None);
        quota.set_bound(0);
        quota.record(1, seconds(40));
        assert_eq!(
            quota.exceeded_until(seconds(41)),
            Some(seconds(50)),
            "nothing is allowed, and a fetch in ten seconds"
        );
        assert_eq!(quota.exceeded_until(seconds(50)), None);
    }

    #[test]
    fn another_bound_counts_at_once_for_what_was_measured() {
        let mut quota = quota();
        quota.set_bound(u64::MAX);
        quota.record(1_000, seconds(20));
        assert_eq!(quota.exceeded_until(seconds(21)), None);
        quota.set_bound(200);
        assert_eq!(quota.exceeded_until(seconds(21)), Some(seconds(25)));
        quota.set_bound(u64::MAX);
        assert_eq!(quota.exceeded_until(seconds(21)), None);
    }

    /// A replica that fetches as much as it can, whenever it may.
    #[test]
    fn over_a_long_time_the_quota_is_kept() {
        for (batch, bound) in [(10, 100), (450, 100), (1_000, 777), (64 << 10, 8 << 10)] {
            let mut quota = quota();
            quota.set_bound(bound);
            let (mut now, mut bytes) = (seconds(3), 0_u64);
            while now < seconds(1_003) {
                match quota.exceeded_until(now) {
                    Some(until) => {
                        assert!(until > now, "time passes");
                        now = until;
                    }
                    None => {
                        quota.record(batch, now);
                        bytes += batch;
                        now += Duration::from_millis(1);
                    }
                }
            }
            let allowed = bound * 1_000;
            assert!((allowed * 9 / 10..=allowed * 11 / 10 + batch).contains(&bytes), "{bytes} of {allowed}");
        }
    }
}
