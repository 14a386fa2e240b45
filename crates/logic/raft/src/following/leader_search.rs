//! Chooses the next controller for a request, and its time.

use std::time::Duration;

use crate::Endpoint;

/// The maximum pause, unless the configured one is longer.
const PAUSE_MAX: Duration = Duration::from_secs(1);
/// The minimum pause: without one, a replica whose controllers are down would send requests in a busy loop.
const PAUSE_MIN: Duration = Duration::from_millis(1);
/// A pause is the time since the first failure divided by this: each controller is asked
/// again soon after a new leader may have been elected, and seldom while there is none for long.
const PAUSE_SHARE: u32 = 16;

/// The timeouts of a replica for requests to controllers.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct FollowerTimeouts {
    /// `controller.quorum.retry.backoff.ms`: the pause after a failure; pauses become longer while all requests fail.
    pub retry_backoff: Duration,
    /// `controller.quorum.fetch.timeout.ms`: after this time without a useful response, the leader is searched again.
    pub fetch_timeout: Duration,
}

impl Default for FollowerTimeouts {
    /// Kafka's defaults.
    fn default() -> Self {
        Self { retry_backoff: Duration::from_millis(20), fetch_timeout: Duration::from_secs(2) }
    }
}

/// The leader's address, and the way to find it again.
#[derive(Clone, Debug, Default)]
pub(crate) struct LeaderSearch {
    timeouts: FollowerTimeouts,
    leader: Option<Endpoint>,
    /// The leader did not answer: others may know a new one.
    is_leader_suspected: bool,
    /// The number of controllers that were asked for the leader.
    asked: usize,
    /// The time of the first failure since the last useful response.
    failing_since: Option<Duration>,
    /// The time of the last useful response.
    heard_at: Duration,
    ask_at: Duration,
}

impl LeaderSearch {
    pub(crate) fn new(timeouts: FollowerTimeouts) -> Self {
        Self { timeouts, ..Self::default() }
    }

    /// The endpoint of the leader.
    pub(crate) fn leader(&self) -> Option<&Endpoint> {
        self.leader.as_ref()
    }

    /// Sets the leader's endpoint according to a response, or that it is unknown.
    pub(crate) fn set_leader(&mut self, leader: Option<Endpoint>) {
        self.is_leader_suspected = false;
        self.leader = leader;
    }

    /// A useful response arrived: the next request is sent at once.
    pub(crate) fn succeeded(&mut self, now: Duration) {
        self.failing_since = None;
        (self.heard_at, self.ask_at) = (now, now);
    }

    /// The controller did not answer, or is not the leader.
    pub(crate) fn failed(&mut self, asked: &Endpoint, now: Duration) {
        self.is_leader_suspected |= self.leader.as_ref() == Some(asked);
        self.back_off(now);
    }

    /// The response was not useful: the same controller gets the request again after a pause, unless the fetch timeout
    /// has passed.
    pub(crate) fn pause(&mut self, now: Duration) {
        self.is_leader_suspected |= now.saturating_sub(self.heard_at) >= self.timeouts.fetch_timeout;
        self.back_off(now);
    }

    fn back_off(&mut self, now: Duration) {
        let first = self.timeouts.retry_backoff.max(PAUSE_MIN);
        let failing_for = now.saturating_sub(*self.failing_since.get_or_insert(now));
        self.ask_at = now + (failing_for / PAUSE_SHARE).min(PAUSE_MAX).max(first);
    }

    /// Whether the last response was useful.
    pub(crate) fn has_succeeded(&self) -> bool {
        self.failing_since.is_none()
    }

    /// When [`Self::next`] may be called.
    pub(crate) fn ask_at(&self) -> Duration {
        self.ask_at
    }

    /// The leader; while it is unknown, or does not answer, each of `others` in turn.
    pub(crate) fn next(&mut self, others: &[Endpoint]) -> Option<Endpoint> {
        if let Some(leader) = self.leader.as_ref().filter(|_| !self.is_leader_suspected || others.is_empty())
        {
            return Some(leader.clone());
        }
        let next = others.get(self.asked % others.len().max(1))?;
        self.asked += 1;
        Some(next.clone())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn endpoint(port: u16) -> Endpoint {
        Endpoint { host: "localhost".to_owned(), port }
    }

    #[test]
    fn others_are_asked_in_turn_while_the_leader_does_not_answer() {
        let others = [endpoint(1), endpoint(2)];
        let mut search = LeaderSearch::default();
        assert_eq!(search.next(&[]), None);
        assert_eq!(search.next(&others), Some(endpoint(1)));
        search.set_leader(Some(endpoint(2)));
        assert_eq!((search.next(&others), search.next(&others)), (Some(endpoint(2)), Some(endpoint(2))));
        search.failed(&endpoint(2), Duration::ZERO);
        assert_eq!((search.next(&others), search.next(&others)), (Some(endpoint(2)), Some(endpoint(1))));
        search.set_leader(Some(endpoint(2)));
        assert_eq!(search.next(&others), Some(endpoint(2)), "somebody still calls it the leader");
    }

    #[test]
    fn a_leader_that_others_name_is_asked_although_it_was_silent_for_long() {
        let others = [endpoint(1), endpoint(2)];
        let mut search = LeaderSearch::default();
        search.set_leader(Some(endpoint(3)));
        let late = Duration::from_secs(60);
        search.failed(&endpoint(3), late);
        assert_eq!(search.next(&others), Some(endpoint(1)));
        search.set_leader(Some(endpoint(3)));
        search.failed(&endpoint(1), late);
        assert_eq!(search.next(&others), Some(endpoint(3)), "it is not among the others");
    }

    #[test]
    fn a_leader_that_sends_nothing_of_use_for_too_long_is_looked_for_among_the_others() {
        let others = [endpoint(1), endpoint(2)];
        let mut search = LeaderSearch::default();
        search.set_leader(Some(endpoint(2)));
        search.succeeded(Duration::from_secs(5));
        search.pause(Duration::from_millis(6_999));
        assert_eq!(search.next(&others), Some(endpoint(2)));
        search.pause(Duration::from_secs(7));
        assert_eq!(search.next(&others), Some(endpoint(1)));
    }

    #[test]
    fn a_first_pause_may_be_longer_than_the_others_grow() {
        let pause_of = |retry_backoff| {
            let mut search =
                LeaderSearch::new(FollowerTimeouts { retry_backoff, ..FollowerTimeouts::default() });
            search.failed(&endpoint(1), Duration::ZERO);
            search.ask_at()
        };
        assert_eq!(pause_of(Duration::from_secs(3)), Duration::from_secs(3));
        assert_eq!(pause_of(Duration::ZERO), Duration::from_millis(1));
    }

    #[test]
    fn pauses_grow_with_the_time_without_a_leader_and_end_with_news() {
        let mut search = LeaderSearch::default();
        let mut now = Duration::ZERO;
        for _ in 0..100 {
            search.failed(&endpoint(1), now);
            let pause = search.ask_at() - now;
            let expected = (now / 16).clamp(Duration::from_millis(20), Duration::from_secs(1));
            assert_eq!(pause, expected, "after {now:?}");
            now = search.ask_at();
        }
        assert!(now > Duration::from_secs(16), "the longest pause was reached, {now:?}");
        search.succeeded(now);
        assert_eq!(search.ask_at(), now);
        search.failed(&endpoint(1), now);
        assert_eq!(search.ask_at() - now, Duration::from_millis(20));
    }
}
