//! The limits of teams: a request waits for its team's rate, and each batch needs room in the storage of its topic's owner.

use std::time::Duration;

use broker::teams::{Direction, NoRoom, TeamLimits, Throttle};
use tokio::time::Instant;
use types::ErrorCode;

use super::Call;
use super::admission::Refusal;

/// What a request still has to wait for.
pub(super) struct Held {
    throttle: Throttle,
    /// The number of entries that have room already.
    reserved: usize,
}

impl Call<'_> {
    /// Lets a request pass that is within all limits. Returns how long its client should pause afterwards.
    pub(super) fn pass_limits(&self, limits: &TeamLimits) -> Result<Duration, Held> {
        if !self.charges.iter().any(|(_, charge)| charge.limits_writes()) {
            return Ok(Duration::ZERO);
        }
        let throttle = limits.throttle(Direction::Write, self.charges.iter().map(|(_, charge)| charge));
        let Some(pause) = throttle.passed() else { return Err(Held { throttle, reserved: 0 }) };
        match self.charges.iter().position(|(_, charge)| limits.reserve(charge).is_err()) {
            Some(reserved) => Err(Held { throttle, reserved }),
            None => Ok(pause),
        }
    }

    /// Waits for the rate and for leases, and rejects the entries without room. Returns how long the client should pause afterwards.
    pub(super) async fn await_limits(&mut self, limits: &TeamLimits, held: Held) -> Duration {
        let (arrived, pause) = (Instant::now(), limits.wait(held.throttle).await);
        let mut refusals = Vec::from_iter((0..held.reserved).map(|_| None));
        for (_, charge) in &self.charges[held.reserved..] {
            refusals.push(limits.reserve_until(charge, arrived).await.err().map(refusal));
        }
        self.refuse_entries(refusals);
        pause
    }
}

fn refusal(reason: NoRoom) -> Refusal {
    let error = match reason {
        NoRoom::Full { .. } => ErrorCode::PolicyViolation,
        // Every client retries after this error.
        NoRoom::Undecided { .. } => ErrorCode::NotEnoughReplicas,
    };
    Refusal { message: Some(reason.to_string()), ..error.into() }
}
