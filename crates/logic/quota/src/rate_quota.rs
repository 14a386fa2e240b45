//! Quotas on bytes and time a second: what was used is measured afterwards, and the client waits until it is within its limit again.

use std::time::Duration;

use types::{SampleWindows, Samples};

use crate::Client;
use crate::limits::{Limit, Limits};
use crate::meters::Meters;
use crate::wait::wait;

/// What clients that share a limit use.
#[derive(Clone, Debug, PartialEq)]
pub struct Usage {
    /// The user; empty if the limit is that of a client id alone.
    pub user: Box<str>,
    /// The client id; empty if all clients of the user share the limit.
    pub client_id: Box<str>,
    /// What they use in a second.
    pub rate: f64,
    /// How long they have to wait now.
    pub wait: Duration,
}

/// The usage of all clients that have a limit.
#[derive(Clone, Debug)]
pub struct RateQuota {
    windows: SampleWindows,
    wait_max: Duration,
    limits: Limits,
    rates: Meters<Samples>,
}

impl RateQuota {
    /// A quota without limits, until [`Self::limits_mut`] gives it some. No client has to wait longer than `wait_max` at a time.
    pub fn new(windows: SampleWindows, wait_max: Duration) -> Self {
        Self { windows, wait_max, limits: Limits::default(), rates: Meters::default() }
    }

    /// The quota on the time of threads (`request_percentage`, KIP-124). As in Kafka, no client waits longer than a window at a time, so
    /// that one which was busy for long is not cut off for long.
    pub fn of_requests(windows: SampleWindows) -> Self {
        Self::new(windows, windows.size)
    }

    /// The limits, to change them. What was measured before counts.
    pub fn limits_mut(&mut self) -> &mut Limits {
        &mut self.limits
    }

    /// Whether nobody is limited.
    pub fn is_unlimited(&self) -> bool {
        self.limits.is_empty()
    }

    /// Notes what a client has used, and returns how long it has to wait: zero if it is within its limit.
    pub fn record(&mut self, client: Client<'_>, amount: f64, now: Duration) -> Duration {
        let Self { windows, wait_max, limits, rates } = self;
        let Some(Limit { shared_by, bound }) = limits.of(client) else { return Duration::ZERO };
        let used = rates.of(shared_by, |used| used.has_recent(*windows, now));
        used.record(*windows, amount, now);
        wait(used, *windows, bound, now).min(*wait_max)
    }

    /// Notes how long a request of a client has occupied a thread, in a quota made by [`Self::of_requests`]. Returns how long the client
    /// has to wait.
    pub fn record_time(&mut self, client: Client<'_>, time: Duration, now: Duration) -> Duration {
        self.record(client, time.as_secs_f64() * 100.0, now)
    }

    /// How long a client has to wait for what it has used before.
    pub fn debt(&mut self, client: Client<'_>, now: Duration) -> Duration {
        let Self { windows, wait_max, limits, rates } = self;
        let Some(Limit { shared_by, bound }) = limits.of(client) else { return Duration::ZERO };
        let used = rates.of(shared_by, |used| used.has_recent(*windows, now));
        wait(used, *windows, bound, now).min(*wait_max)
    }

    /// Takes back what was recorded and not used after all.
    pub fn take_back(&mut self, client: Client<'_>, amount: f64, now: Duration) {
        let Self { windows, limits, rates, .. } = self;
        if let Some(Limit { shared_by, .. }) = limits.of(client) {
            rates.of(shared_by, |used| used.has_recent(*windows, now)).record(*windows, -amount, now);
        }
    }

    /// What every client with a limit uses.
    pub fn usage(&mut self, now: Duration) -> Vec<Usage> {
        let Self { windows, wait_max, limits, rates } = self;
        let usage = rates.iter_mut().filter_map(|(client, used)| {
            let Limit { bound, .. } = limits.of(client)?;
            Some(Usage {
                user: client.user.into(),
                client_id: client.client_id.into(),
                rate: used.rate(*windows, now).0,
                wait: wait(used, *windows, bound, now).min(*wait_max),
            })
        });
        usage.collect()
    }

    /// The most that a client can use at once without having to wait, after it was idle; `None`: it is not limited.
    pub fn burst(&self, client: Client<'_>) -> Option<f64> {
        let limit = self.limits.of(client)?;
        Some(limit.bound * f64::from(self.windows.number - 1) * self.windows.size.as_secs_f64())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::limits::tests::limits;

    const fn ann(client_id: &str) -> Client<'_> {
        Client { user: "ann", client_id }
    }

    fn quota(entities: &[(&str, &str, f64)]) -> RateQuota {
        let mut quota = RateQuota::new(SampleWindows::default(), Duration::MAX);
        *quota.limits_mut() = limits(entities);
        quota
    }

    #[test]
    fn clients_of_a_user_share_its_limit() {
        let mut quota = quota(&[("ann", "", 100.0)]);
        assert_eq!(quota.burst(ann("a")), Some(1_000.0));
        assert_eq!(quota.record(ann("a"), 1_000.0, Duration::ZERO), Duration::ZERO);
        assert_eq!(quota.record(ann("b"), 100.0, Duration::ZERO), Duration::from_secs(1));
        assert_eq!(quota.record(Client { user: "bob", client_id: "a" }, 1e9, Duration::ZERO), Duration::ZERO);
    }

    #[test]
    fn clients_with_limits_by_id_are_measured_each_for_itself() {
        let mut quota = quota(&[("*", "*", 100.0)]);
        for id in ["a", "b"] {
            assert_eq!(quota.record(ann(id), 1_000.0, Duration::ZERO), Duration::ZERO);
        }
        assert_eq!(quota.record(ann("a"), 200.0, Duration::ZERO), Duration::from_secs(2));
        quota.take_back(ann("a"), 200.0, Duration::ZERO);
        assert_eq!(quota.record(ann("a"), 0.0, Duration::ZERO), Duration::ZERO);
    }

    #[test]
    fn another_limit_applies_to_what_was_measured_before() {
        let mut quota = quota(&[("ann", "", 1e9)]);
        assert_eq!(quota.record(ann(""), 2_000.0, Duration::ZERO), Duration::ZERO);
        *quota.limits_mut() = limits(&[("ann", "", 100.0)]);
        assert_eq!(quota.record(ann(""), 0.0, Duration::ZERO), Duration::from_secs(10));
        *quota.limits_mut() = Limits::default();
        assert_eq!(quota.record(ann(""), 0.0, Duration::ZERO), Duration::ZERO);
        assert!(quota.is_unlimited());
    }

    #[test]
    fn the_usage_of_each_client_with_a_limit_is_told() {
        let mut quota = quota(&[("ann", "", 100.0), ("", "app", 1e6)]);
        quota.record(ann("a"), 1_100.0, Duration::ZERO);
        quota.record(Client { user: "bob", client_id: "app" }, 20.0, Duration::ZERO);
        let usage = quota.usage(Duration::ZERO);
        let told: Vec<_> =
            usage.iter().map(|it| (&*it.user, &*it.client_id, it.rate, it.wait.as_secs())).collect();
        assert_eq!(told, [("", "app", 2.0, 0), ("ann", "", 110.0, 1)]);
    }

    #[test]
    fn no_wait_is_longer_than_the_longest() {
        let mut quota = RateQuota::new(SampleWindows::default(), Duration::from_secs(1));
        *quota.limits_mut() = limits(&[("ann", "", 1.0)]);
        assert_eq!(quota.record(ann(""), 1e18, Duration::ZERO), Duration::from_secs(1));
    }

    /// A client that waits as it is told.
    #[test]
    fn the_limit_is_kept_over_a_long_time() {
        for (amount, bound) in [(10.0, 100.0), (450.0, 100.0), (4_096.0, 8_192.0)] {
            let mut quota = quota(&[("ann", "", bound)]);
            let (mut now, mut used, end) = (Duration::ZERO, 0.0, Duration::from_secs(1_000));
            while now < end {
                used += amount;
                now += quota.record(ann("a"), amount, now) + Duration::from_millis(1);
            }
            let allowed = bound * end.as_secs_f64();
            assert!((allowed * 0.85..=allowed * 1.15 + amount).contains(&used), "{used} of {allowed}");
        }
    }
}
