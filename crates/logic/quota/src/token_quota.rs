//! The quota on partitions created and deleted (KIP-599): a client may use its credit at once, and then waits until it has earned some.

use std::time::Duration;

use types::SampleWindows;

use crate::Client;
use crate::limits::{Limit, Limits};
use crate::meters::Meters;
use crate::token_bucket::TokenBucket;

/// The credit of all clients that have a limit.
#[derive(Clone, Debug)]
pub struct TokenQuota {
    windows: SampleWindows,
    limits: Limits,
    buckets: Meters<TokenBucket>,
}

/// The client has used up its credit.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Exhausted {
    /// How long until it has some again.
    pub wait: Duration,
}

impl TokenQuota {
    /// A quota without limits, until [`Self::limits_mut`] gives it some.
    pub fn new(windows: SampleWindows) -> Self {
        Self { windows, limits: Limits::default(), buckets: Meters::default() }
    }

    /// The limits, to change them. What was used before counts.
    pub fn limits_mut(&mut self) -> &mut Limits {
        &mut self.limits
    }

    /// Uses credit of a client that is told to wait, and returns how long: zero if it had enough.
    pub fn record(&mut self, client: Client<'_>, amount: f64, now: Duration) -> Duration {
        let windows = self.windows;
        let Some((bucket, bound)) = self.bucket(client, now) else { return Duration::ZERO };
        bucket.take(windows, bound, amount, now);
        bucket.wait(windows, bound, now)
    }

    /// Uses credit of a client, if it has no debts. The last use may be larger than the credit.
    ///
    /// # Errors
    /// If the client has debts; then nothing is used.
    pub fn try_record(&mut self, client: Client<'_>, amount: f64, now: Duration) -> Result<(), Exhausted> {
        let windows = self.windows;
        let Some((bucket, bound)) = self.bucket(client, now) else { return Ok(()) };
        match bucket.wait(windows, bound, now) {
            Duration::ZERO => {
                bucket.take(windows, bound, amount, now);
                Ok(())
            }
            wait => Err(Exhausted { wait }),
        }
    }

    fn bucket(&mut self, client: Client<'_>, now: Duration) -> Option<(&mut TokenBucket, f64)> {
        let Self { windows, limits, buckets } = self;
        let Limit { shared_by, bound } = limits.of(client)?;
        Some((buckets.of(shared_by, |bucket| bucket.is_used(*windows, now)), bound))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::limits::tests::limits;

    const CLIENT: Client<'_> = Client { user: "ann", client_id: "app" };

    /// 2 a second, over 11 windows of a second.
    fn quota() -> TokenQuota {
        let mut quota = TokenQuota::new(SampleWindows::default());
        *quota.limits_mut() = limits(&[("ann", "", 2.0)]);
        quota
    }

    #[test]
    fn a_strict_quota_refuses_once_there_are_debts() {
        let mut quota = quota();
        let at = Duration::from_secs;
        assert_eq!(quota.try_record(CLIENT, 20.0, at(0)), Ok(()));
        assert_eq!(quota.try_record(CLIENT, 10.0, at(0)), Ok(()), "two are left");
        assert_eq!(quota.try_record(CLIENT, 1.0, at(1)), Err(Exhausted { wait: at(3) }));
        assert_eq!(quota.try_record(CLIENT, 1.0, at(4)), Ok(()));
    }

    #[test]
    fn a_permissive_quota_only_tells_how_long_to_wait() {
        let mut quota = quota();
        assert_eq!(quota.record(CLIENT, 22.0, Duration::ZERO), Duration::ZERO);
        assert_eq!(quota.record(CLIENT, 10.0, Duration::ZERO), Duration::from_secs(5));
        assert_eq!(quota.record(CLIENT, 10.0, Duration::ZERO), Duration::from_secs(10));
    }

    #[test]
    fn credit_does_not_grow_for_ever() {
        let mut quota = quota();
        let later = Duration::from_secs(1_000);
        assert_eq!(quota.record(CLIENT, 1.0, Duration::ZERO), Duration::ZERO);
        assert_eq!(quota.record(CLIENT, 24.0, later), Duration::from_secs(1));
    }

    #[test]
    fn others_are_not_limited() {
        let mut quota = quota();
        let other = Client { user: "bob", client_id: "app" };
        assert_eq!(quota.record(other, 1e9, Duration::ZERO), Duration::ZERO);
        assert_eq!(quota.try_record(other, 1e9, Duration::ZERO), Ok(()));
    }
}
