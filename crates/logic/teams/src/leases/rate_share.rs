//! A broker's share of one rate of a team: a token bucket whose requests queue up in the order of their arrival.

use std::time::Duration;

use protocol::private_messages::lease_limits_request::RateReport;
use protocol::private_messages::lease_limits_response::RateLease;

use super::bounded;
use super::rate_pool::IDLE_DIVISOR;

/// The seconds of its share that a broker can save up. What it cannot save goes back to the controller, for other brokers.
const SAVED_SECONDS_MAX: f64 = 0.2;

/// See the module's text.
#[derive(Clone, Debug)]
pub struct RateShare {
    /// Bytes per second, of the whole cluster and of this broker.
    limit: i64,
    share: i64,
    /// Bytes of all requests so far, and bytes that they were allowed.
    taken: f64,
    earned: f64,
    earned_at: Duration,
    /// The bonus of the last lease, which it may save up until the next report.
    bonus: f64,
    /// Since the last report.
    unused: f64,
    has_waited: bool,
    reported: (f64, Duration),
    is_exhausted: bool,
}

/// The place of a request in the queue.
#[derive(Clone, Copy, Debug)]
pub struct Ticket {
    ahead: f64,
    bytes: f64,
}

impl RateShare {
    /// The share of an idle broker, until the first lease: the other `brokers` may hold all the rest.
    pub(super) fn new(limit: i64, brokers: usize, now: Duration) -> Self {
        Self {
            limit,
            share: if brokers > 1 { limit / IDLE_DIVISOR / brokers as i64 } else { limit },
            taken: 0.0,
            earned: 0.0,
            earned_at: now,
            bonus: 0.0,
            unused: 0.0,
            has_waited: false,
            reported: (0.0, now),
            is_exhausted: false,
        }
    }

    /// Keeps this broker's fraction of a limit that has changed.
    pub(super) fn rescale(&mut self, limit: i64, now: Duration) {
        self.earn(0.0, now);
        self.share = (i128::from(self.share) * i128::from(limit) / i128::from(self.limit.max(1))) as i64;
        self.limit = limit;
    }

    /// The team's limit, in bytes per second.
    pub fn limit(&self) -> i64 {
        self.limit
    }

    /// This broker's part of it.
    pub fn share(&self) -> i64 {
        self.share
    }

    /// Whether the team as a whole wanted more than its limit, as of the last lease.
    pub fn is_exhausted(&self) -> bool {
        self.is_exhausted
    }

    /// Queues a request. It may proceed once the earlier ones are paid for, so that no request is too large.
    pub fn take(&mut self, bytes: usize, now: Duration) -> Ticket {
        self.earn(0.0, now);
        let ticket = Ticket { ahead: self.taken, bytes: bytes as f64 };
        self.has_waited |= self.earned < self.taken;
        self.taken += bytes as f64;
        ticket
    }

    /// How long a request still has to wait if the share does not change; zero if it may proceed.
    pub fn wait(&mut self, ticket: Ticket, now: Duration) -> Duration {
        self.earn(0.0, now);
        time_for(ticket.ahead - self.earned, self.share)
    }

    /// Removes the first waiting request from the queue, so that the later ones move up.
    pub fn cancel(&mut self, ticket: Ticket, now: Duration) {
        self.earn(ticket.bytes, now);
    }

    /// How long the queue takes even if this broker gets the whole limit. A client loses nothing by pausing for that long.
    pub fn throttle_time(&self) -> Duration {
        time_for(self.taken - self.earned, self.limit)
    }

    /// Whether there is anything to report.
    pub(super) fn is_active(&self) -> bool {
        self.taken > self.reported.0 || self.earned < self.taken || self.is_exhausted
    }

    pub(super) fn report(&mut self, now: Duration) -> RateReport {
        self.earn(0.0, now);
        let (taken, at) = std::mem::replace(&mut self.reported, (self.taken, now));
        let seconds = now.saturating_sub(at).max(super::REPORT_INTERVAL).as_secs_f64();
        // What is left of the bonus returns with this report.
        self.bonus = 0.0;
        self.earn(0.0, now);
        RateReport {
            share: self.share,
            bytes_per_second: ((self.taken - taken) / seconds).ceil() as i64,
            unused_bytes: std::mem::take(&mut self.unused) as i64,
            is_short: std::mem::take(&mut self.has_waited) || self.earned < self.taken,
            ..Default::default()
        }
    }

    /// Returns whether the share has become smaller.
    pub(super) fn apply(&mut self, lease: &RateLease, now: Duration) -> bool {
        self.earn(0.0, now);
        let before = std::mem::replace(&mut self.share, lease.share.clamp(0, self.limit));
        self.is_exhausted = lease.is_exhausted;
        self.bonus = bounded(lease.bonus_bytes) as f64;
        self.earn(self.bonus, now);
        self.share < before
    }

    fn earn(&mut self, bonus: f64, now: Duration) {
        let seconds = now.saturating_sub(self.earned_at).as_secs_f64();
        let earned = self.earned + bonus + self.share as f64 * seconds;
        self.earned = earned.min(self.taken + (self.share as f64 * SAVED_SECONDS_MAX).max(self.bonus));
        self.unused += earned - self.earned;
        self.earned_at = self.earned_at.max(now);
    }
}

fn time_for(bytes: f64, bytes_per_second: i64) -> Duration {
    Duration::try_from_secs_f64(bytes.max(0.0) / bytes_per_second.max(1) as f64).unwrap_or(Duration::MAX)
}
