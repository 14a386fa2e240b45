//! How long a problem may last, and when the next attempt is made.

use std::time::Duration;

use tokio::time::Instant;

const PAUSE_MIN: Duration = Duration::from_millis(50);
const PAUSE_MAX: Duration = Duration::from_secs(2);

/// Since when a problem has lasted.
#[derive(Debug, Default)]
pub(crate) struct Patience(Option<Instant>);

impl Patience {
    /// The problem is there. Returns the pause before the next attempt; `None` if it has lasted for `limit`.
    pub fn failed(&mut self, now: Instant, limit: Duration) -> Option<Duration> {
        let lasted = now - *self.0.get_or_insert(now);
        (lasted < limit).then(|| lasted.clamp(PAUSE_MIN, PAUSE_MAX))
    }

    /// The problem is gone.
    pub fn succeeded(&mut self) {
        self.0 = None;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn pauses_grow_until_the_limit_and_a_success_begins_anew() {
        let (mut patience, start, limit) = (Patience::default(), Instant::now(), Duration::from_secs(9));
        let pauses = [0, 1, 8, 9].map(|seconds| patience.failed(start + Duration::from_secs(seconds), limit));
        assert_eq!(pauses, [Some(PAUSE_MIN), Some(Duration::from_secs(1)), Some(PAUSE_MAX), None]);
        patience.succeeded();
        assert_eq!(patience.failed(start + limit, limit), Some(PAUSE_MIN));
    }
}
