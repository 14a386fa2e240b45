//! The timers of the controller's automatic elections, and of its removal of expired delegation tokens.

use std::time::Duration;

use controller::Decision;
use tokio::time::Instant;

use crate::controller_driver::ControllerContext;
use crate::decision_batches::UnwritableDecision;
use crate::{ControllerOptions, delegation_tokens};

/// The delay until the next check if some work is left, so that requests are handled in between (as in Kafka).
const REST: Duration = Duration::from_millis(10);

/// One kind of work, and when it is due.
struct Timer {
    interval: Duration,
    due_at: Instant,
}

impl Timer {
    fn new(interval: Duration) -> Self {
        Self { interval, due_at: Instant::now() + interval }
    }

    /// Calls `look` if it is due. If `look` leaves some work, it is due again soon.
    fn run(
        &mut self,
        now: Instant,
        look: impl FnOnce() -> Result<bool, UnwritableDecision>,
    ) -> Result<(), UnwritableDecision> {
        if self.due_at <= now {
            self.due_at = now + if look()? { REST } else { self.interval };
        }
        Ok(())
    }
}

/// The periodic work of an active controller.
pub(crate) struct Timers {
    /// `None` if preferred leaders are not elected automatically.
    preferred: Option<Timer>,
    unclean: Timer,
    /// `None` without a secret for tokens.
    tokens: Option<Timer>,
}

impl Timers {
    /// They are due one interval from now.
    pub(crate) fn new(options: &ControllerOptions) -> Self {
        let (config, properties) = (&options.elections, &options.settings.properties);
        let tokens_ms =
            properties.token_secret().map(|_| properties.token_times().check_interval_ms.unsigned_abs());
        let seconds = u64::try_from(config.leader_imbalance_check_interval_seconds).unwrap_or(1);
        let unclean_ms = u64::try_from(config.unclean_leader_election_interval_ms).unwrap_or(1);
        let preferred = config.auto_leader_rebalance_enable;
        // A year is as good as never, and no time overflows.
        let bounded = |interval: Duration| interval.min(Duration::from_secs(365 * 24 * 3600));
        Self {
            preferred: preferred.then(|| Timer::new(bounded(Duration::from_secs(seconds)))),
            unclean: Timer::new(bounded(Duration::from_millis(unclean_ms))),
            tokens: tokens_ms.map(|ms| Timer::new(bounded(Duration::from_millis(ms)))),
        }
    }

    /// When the next check is due.
    pub(crate) fn due_at(&self) -> Instant {
        self.preferred.iter().chain(&self.tokens).fold(self.unclean.due_at, |at, timer| at.min(timer.due_at))
    }

    /// Does what is due.
    pub(crate) fn run(&mut self, context: &mut ControllerContext) -> Result<(), UnwritableDecision> {
        let now = Instant::now();
        if let Some(preferred) = &mut self.preferred {
            preferred.run(now, || {
                let decision = context.controller().decide_balance_leaders();
                elect(context, "preferred", decision)
            })?;
        }
        if let Some(tokens) = &mut self.tokens {
            tokens.run(now, || delegation_tokens::sweep(context))?;
        }
        self.unclean.run(now, || {
            let decision = context.controller().decide_unclean_elections();
            elect(context, "unclean", decision)
        })
    }
}

fn elect(
    context: &mut ControllerContext,
    kind: &str,
    decision: Decision<bool>,
) -> Result<bool, UnwritableDecision> {
    if !decision.records.is_empty() {
        tracing::info!(kind, partitions = decision.records.len(), "electing leaders");
        context.append(&decision.records, decision.atomic)?;
    }
    Ok(decision.response)
}
