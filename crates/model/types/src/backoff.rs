//! Exponential backoff.

use std::time::Duration;

/// A delay that doubles with each retry, up to a maximum.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Backoff {
    /// The delay before the first retry.
    pub first: Duration,
    /// The longest delay.
    pub max: Duration,
}

impl Backoff {
    /// A backoff with these delays, in milliseconds.
    pub const fn from_millis(first: u64, max: u64) -> Self {
        Self { first: Duration::from_millis(first), max: Duration::from_millis(max) }
    }

    /// The delay after `retries` earlier retries.
    pub fn delay(self, retries: u32) -> Duration {
        self.first.saturating_mul(2_u32.saturating_pow(retries)).min(self.max)
    }

    /// The delay that follows `previous`.
    pub fn after(self, previous: Duration) -> Duration {
        previous.saturating_mul(2).min(self.max)
    }

    /// [`Self::delay`] with up to 20 % of jitter, so that clients that failed together do not retry together (KIP-580). It never
    /// exceeds the maximum. `random_below` returns a random number below its argument.
    pub fn jittered(self, retries: u32, random_below: impl FnOnce(u64) -> u64) -> Duration {
        let percent = 80 + random_below(41) as u32;
        (self.delay(retries).saturating_mul(percent) / 100).min(self.max)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const BACKOFF: Backoff = Backoff::from_millis(100, 1000);

    #[test]
    fn delays_double_up_to_the_maximum() {
        let delays = [0, 1, 3, 4, u32::MAX].map(|retries| BACKOFF.delay(retries));
        assert_eq!(delays.map(|it| it.as_millis()), [100, 200, 800, 1000, 1000]);
        assert_eq!(delays.map(|it| BACKOFF.after(it).as_millis()), [200, 400, 1000, 1000, 1000]);
        let unlimited = Backoff { first: Duration::MAX, max: Duration::MAX };
        assert_eq!([unlimited.delay(9), unlimited.after(Duration::MAX)], [Duration::MAX; 2]);
    }

    #[test]
    fn jitter_is_at_most_a_fifth_and_respects_the_maximum() {
        let range = |retries| [BACKOFF.jittered(retries, |_| 0), BACKOFF.jittered(retries, |end| end - 1)];
        assert_eq!(range(0).map(|it| it.as_millis()), [80, 120]);
        assert_eq!(range(9).map(|it| it.as_millis()), [800, 1000]);
    }
}
