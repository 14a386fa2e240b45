//! One rate of a team, as the controller divides it among brokers.
//!
//! Shares follow demand with a delay. To make up for that, what a broker could not use goes to one that is short, as a one-time bonus.

use std::collections::BTreeMap;
use std::time::Duration;

use protocol::private_messages::lease_limits_request::RateReport;
use protocol::private_messages::lease_limits_response::RateLease;
use types::NodeId;

use super::{bounded, sum};

/// The seconds of the limit that the pool can save up: enough for the two reports in which a share moves.
const SAVED_SECONDS_MAX: f64 = 0.6;
/// Idle brokers together keep at least this part of the limit, so that they can serve clients while there is no controller.
pub(super) const IDLE_DIVISOR: i64 = 25;
/// Up to this part of the limit, the share of a broker shrinks slowly.
const LIGHT_DIVISOR: i64 = 4;

#[derive(Clone, Debug, Default)]
pub(super) struct RatePool {
    holdings: BTreeMap<NodeId, Holding>,
    /// Bytes that nobody has used, and when they were counted.
    unused: f64,
    counted_at: Duration,
}

#[derive(Clone, Copy, Debug)]
struct Holding {
    share: i64,
    bytes_per_second: i64,
    is_short: bool,
}

impl RatePool {
    /// `brokers` is the number of unfenced brokers.
    pub(super) fn lease(
        &mut self,
        (broker, report): (NodeId, &RateReport),
        limit: i64,
        brokers: usize,
        now: Duration,
    ) -> RateLease {
        let seconds = now.saturating_sub(std::mem::replace(&mut self.counted_at, now)).as_secs_f64();
        if self.holdings.len() == brokers {
            let unleased = (limit - sum(self.holdings.values().map(|it| it.share))) as f64 * seconds;
            let unused = self.unused + unleased + bounded(report.unused_bytes) as f64;
            self.unused = unused.clamp(0.0, limit as f64 * SAVED_SECONDS_MAX);
        }
        // A light load has reports without a request. It would be short after each of them, and take a full share from a heavy one.
        let earlier =
            self.holdings.get(&broker).map_or(0, |it| it.bytes_per_second.min(limit / LIGHT_DIVISOR) / 8 * 7);
        let (held, bytes_per_second) = (bounded(report.share), bounded(report.bytes_per_second).max(earlier));
        let holding = Holding { share: held, bytes_per_second, is_short: report.is_short };
        self.holdings.insert(broker, holding);
        if self.holdings.len() < brokers {
            return RateLease { share: held, ..Default::default() };
        }
        let of_others = sum(self.holdings.iter().filter(|(id, _)| **id != broker).map(|(_, it)| it.share));
        let share = self.fair_share(broker, limit).min((limit - of_others).max(held));
        self.holdings.insert(broker, Holding { share: share.max(held), ..holding });
        RateLease {
            share,
            bonus_bytes: if report.is_short { std::mem::take(&mut self.unused) as i64 } else { 0 },
            is_exhausted: self.holdings.values().any(|it| it.is_short),
            ..Default::default()
        }
    }

    /// Max-min fairness: each broker gets what it uses, the brokers that are short divide the rest, and otherwise all do.
    fn fair_share(&self, broker: NodeId, limit: i64) -> i64 {
        let count = self.holdings.len() as i64;
        let wanted = |it: &Holding| match it.is_short {
            true => limit,
            false => (it.bytes_per_second + it.bytes_per_second / 4).max(limit / IDLE_DIVISOR / count),
        };
        let mut wants = Vec::from_iter(self.holdings.iter().map(|(id, it)| (wanted(it), *id)));
        wants.sort_unstable();
        let (mut left, mut own) = (limit, 0);
        for ((wanted, id), waiting) in wants.into_iter().zip((1..=count).rev()) {
            let given = wanted.min(left / waiting);
            left -= given;
            own = if id == broker { given } else { own };
        }
        own + left / count
    }
}
