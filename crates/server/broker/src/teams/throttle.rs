//! Requests that wait for their team's rate.
//!
//! A request is held until the team's earlier requests on this broker are paid for. Unlike a pause after the response, this also holds
//! for a team with many connections, and it ends as soon as the broker gets a larger share.

use std::sync::Arc;
use std::sync::atomic::Ordering::Relaxed;
use std::time::Duration;

use net::ConnectionContext;
use smallvec::SmallVec;
use teams::leases::{RateShare, Ticket};
use tokio::time::sleep;

use super::{Charge, Direction, HOLD_MAX, Meter, TeamLimits};
use crate::partition::Partition;

/// How often a held request looks whether the share has changed.
const LOOK_INTERVAL: Duration = Duration::from_millis(50);
/// A response has at most the bytes of this part of a second, so that a team's reads are even.
const RESPONSES_PER_SECOND: i64 = 20;

/// A request's place in the queues of its teams.
#[derive(Debug)]
pub struct Throttle {
    direction: Direction,
    /// The queues in which other requests are ahead.
    turns: SmallVec<(Arc<Meter>, Ticket), 1>,
    pause: Duration,
}

impl Throttle {
    /// How long the client should pause after the response (KIP-219); `None` if the request has to [wait](TeamLimits::wait) first.
    pub fn passed(&self) -> Option<Duration> {
        self.turns.is_empty().then_some(self.pause)
    }
}

impl TeamLimits {
    /// Queues a request with these charges.
    pub fn throttle<'a>(&self, direction: Direction, charges: impl Iterator<Item = &'a Charge>) -> Throttle {
        let mut sums = SmallVec::<(&Arc<Meter>, usize), 2>::new();
        for charge in charges {
            let Some(meter) = &charge.tab.rates[direction as usize] else { continue };
            match sums.iter_mut().find(|(known, _)| Arc::ptr_eq(known, meter)) {
                Some((_, bytes)) => *bytes += charge.bytes,
                None => sums.push((meter, charge.bytes)),
            }
        }
        let mut throttle = Throttle { direction, turns: SmallVec::new(), pause: Duration::ZERO };
        // A controller of Apache Kafka has taken over, and will never raise this broker's share.
        if !sums.is_empty() && self.controller_knows_teams() == Some(false) {
            return throttle;
        }
        for (meter, bytes) in sums {
            let (now, mut shares) = (self.now(), meter.shares.lock());
            let Some(rate) = shares.rate(direction) else { continue };
            let ticket = rate.take(bytes, now);
            match rate.wait(ticket, now) {
                Duration::ZERO => throttle.pause = throttle.pause.max(rate.throttle_time()),
                _ => throttle.turns.push((meter.clone(), ticket)),
            }
        }
        throttle
    }

    /// Holds a request until its turn. Returns how long the client should pause after the response, and whether to reject the request.
    ///
    /// A request that is held for too long is rejected if it `can_be_retried`. Otherwise it proceeds, and its connection pays afterwards.
    pub async fn wait(&self, throttle: Throttle, can_be_retried: bool) -> (Duration, bool) {
        let Throttle { direction, turns, mut pause } = throttle;
        let (began, mut is_rejected) = (self.now(), false);
        for (meter, ticket) in turns {
            loop {
                let now = self.now();
                let is_overdue = now >= began + HOLD_MAX;
                let look = |rate: &mut RateShare| {
                    let wait = rate.wait(ticket, now);
                    if can_be_retried && is_overdue && !wait.is_zero() {
                        rate.cancel(ticket, now);
                        is_rejected = true;
                        return (Duration::ZERO, Duration::ZERO);
                    }
                    (wait, rate.throttle_time())
                };
                let (wait, queue) = meter.shares.lock().rate(direction).map(look).unwrap_or_default();
                if wait.is_zero() || is_overdue || self.is_released.load(Relaxed) {
                    pause = pause.max(queue).max(wait);
                    meter.delayed_ms[direction as usize].fetch_add((now - began).as_millis() as u64, Relaxed);
                    break;
                }
                sleep(wait.min(LOOK_INTERVAL)).await;
            }
        }
        (pause, is_rejected)
    }

    /// The most bytes that a client should get in one response from these partitions; `None` if it has no read limit.
    pub fn fetch_bytes_max<'a>(
        &self,
        client: &ConnectionContext,
        partitions: impl Iterator<Item = &'a Arc<Partition>>,
    ) -> Option<usize> {
        if !self.has_read_limits.load(Relaxed) {
            return None;
        }
        let limit = |partition: &Arc<Partition>| {
            let meter = self.charge(client, partition, 0).tab.rates[Direction::Read as usize].clone()?;
            meter.shares.lock().rate(Direction::Read).map(|rate| rate.limit())
        };
        partitions.filter_map(limit).min().map(|limit| (limit / RESPONSES_PER_SECOND) as usize)
    }
}
