//! Up to where a partition is replicated.

use std::time::Duration;

use types::{NodeId, Offset};

use super::{BrokerState, Conditions, LeaderLog, Leadership};

/// How long the only replica may wait for its sync if a request allows less. In Kafka such a request succeeds even with a timeout of 0.
const SYNC_WAIT_MIN: Duration = Duration::from_secs(5);

impl Leadership {
    /// Whether the response to a Produce request waits for the high watermark. As in Kafka, consumers can read what the only replica has
    /// acknowledged, so it treats acks=1 like acks=all.
    pub fn awaits_high_watermark(&self, acks: i16) -> bool {
        acks == -1 || acks == 1 && self.followers().is_empty()
    }

    /// How long a Produce request with this timeout may wait.
    pub fn produce_timeout(&self, requested: Duration) -> Duration {
        if self.followers().is_empty() { requested.max(SYNC_WAIT_MIN) } else { requested }
    }

    /// The replicas that have to be in sync before anything is acknowledged: `min.insync.replicas`, or all if there are
    /// fewer. Replicas that are being added do not count, so that a partition stays writable while it grows.
    pub fn needed_in_sync(&self, min_insync_replicas: usize) -> usize {
        min_insync_replicas.min(self.replicas.len().saturating_sub(self.adding.into()))
    }

    /// Whether what is replicated may be acknowledged to acks=all: enough replicas have it, counting one that is about to
    /// join the ISR.
    pub fn has_enough_in_sync(&self, min_insync_replicas: usize) -> bool {
        let joining = self.replicas.iter().filter(|replica| self.is_joining(**replica)).count();
        self.isr.len() + joining >= self.needed_in_sync(min_insync_replicas)
    }

    /// Where the high watermark moves to; `None` if it stays, or this replica does not lead.
    ///
    /// Every replica of the ISR holds it back, both of the committed ISR and of the proposed one, because the controller may have
    /// accepted either. A replica that has caught up and may join also holds it back: otherwise it could never reach the end of a
    /// log that grows constantly. With fewer in-sync replicas than `min.insync.replicas` it does not move (KIP-966), nor
    /// while the controller takes a replica that has left the ISR for complete.
    ///
    /// # Panics
    /// If the offsets of `log` are out of order.
    pub fn high_watermark<'a>(
        &self,
        log: &LeaderLog,
        conditions: impl FnOnce() -> Conditions<'a>,
    ) -> Option<Offset> {
        log.check();
        if !self.leads() || self.has_departures() {
            return None;
        }
        let reached = match self.followers() {
            [] => log.replicated_end,
            followers => {
                let conditions = conditions();
                if self.isr.len() < self.needed_in_sync(conditions.min_insync_replicas) {
                    return None;
                }
                let counts = |id: NodeId| self.isr.contains(&id) || self.is_joining(id);
                let holds_back = followers.iter().filter(|follower| {
                    follower.log_end() < log.replicated_end
                        && (counts(follower.id())
                            || follower.is_caught_up(log.log_end, conditions.now, conditions.lag_max)
                                && follower.is_eligible((conditions.brokers)(follower.id())))
                });
                holds_back.map(|follower| follower.log_end()).min().unwrap_or(log.replicated_end)
            }
        };
        assert!(reached <= log.replicated_end, "a leader acknowledges only what it has itself");
        (reached > log.high_watermark).then_some(reached)
    }

    /// The smallest start offset of all replicas whose brokers are alive: records below it are deleted everywhere (KIP-107).
    pub fn low_watermark(&self, log_start: Offset, brokers: impl Fn(NodeId) -> BrokerState) -> Offset {
        let alive = self.followers().iter().filter(|follower| brokers(follower.id()).alive_epoch().is_some());
        alive.map(|follower| follower.log_start()).fold(log_start, Offset::min)
    }
}
