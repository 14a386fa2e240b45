//! Decides when a command stops waiting for moves that do not advance. The moves themselves stay in the cluster.

use std::time::Duration;

use types::{NodeId, TopicPartition};

use super::look::Look;

/// How long all remaining moves may lack a leader or a broker. A broker that only restarts is usually back sooner.
const BLOCKED_MAX: Duration = Duration::from_secs(120);
/// How long nothing may be copied without a known cause. A low throttle causes long pauses between two fetches.
const STILL_MAX: Duration = Duration::from_secs(900);

/// Why a partition cannot be copied to the brokers `targets` now; `None` if nothing is known to prevent it.
pub fn obstacle(
    look: &Look,
    partition: &TopicPartition,
    has_leader: bool,
    targets: &[NodeId],
) -> Option<String> {
    match targets.iter().find(|node| !look.reports.contains_key(node)) {
        _ if !has_leader => Some(format!("{partition} has no leader")),
        away => away.map(|node| format!("{partition} needs node {node}")),
    }
}

/// The state of the remaining moves at one moment.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Standing {
    pub(super) moves: usize,
    /// The number of moves that have an [`obstacle`].
    pub(super) blocked: usize,
    pub(super) copied_bytes: u64,
}

/// Follows the moves of one command. Times count from the start of the wait.
#[derive(Debug, Default)]
pub(super) struct Stall {
    last: Standing,
    advanced_at: Duration,
    blocked_since: Option<Duration>,
}

impl Stall {
    /// Notes the state of the moves, and returns how much longer the command waits if that state does not change.
    pub(super) fn patience(&mut self, standing: Standing, now: Duration) -> Duration {
        if (standing.moves, standing.copied_bytes) != (self.last.moves, self.last.copied_bytes) {
            self.advanced_at = now;
        }
        self.last = standing;
        self.blocked_since = (standing.blocked == standing.moves).then(|| self.blocked_since.unwrap_or(now));
        self.blocked_since
            .map_or(self.advanced_at + STILL_MAX, |since| since + BLOCKED_MAX)
            .saturating_sub(now)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The second in which the wait for two moves ends, if it ends within an hour. `state` gives the blocked moves and the copied bytes.
    fn end(state: fn(u64) -> (usize, u64)) -> Option<u64> {
        let mut stall = Stall::default();
        (0..3_600).find(|second| {
            let (blocked, copied_bytes) = state(*second);
            stall
                .patience(Standing { moves: 2, blocked, copied_bytes }, Duration::from_secs(*second))
                .is_zero()
        })
    }

    #[test]
    fn a_wait_ends_when_no_move_can_advance() {
        assert_eq!(end(|_| (2, 0)), Some(120));
        assert_eq!(
            end(|second| (2, second)),
            Some(120),
            "other new replicas of the same partitions follow their leaders"
        );
        assert_eq!(end(|second| (0, second.min(50))), Some(950));
    }

    #[test]
    fn a_wait_outlasts_restarts_and_goes_on_while_one_move_advances() {
        assert_eq!(end(|second| (if second % 200 < 100 { 2 } else { 0 }, second / 200)), None);
        assert_eq!(end(|second| (1, second)), None);
    }
}
