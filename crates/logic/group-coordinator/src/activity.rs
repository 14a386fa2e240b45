//! What happens to groups and offsets, in numbers: Kafka's `kafka.server:type=group-coordinator-metrics`.

use std::time::Duration;

use coordinator::Now;
use types::{Mutex, Recent};

/// What is counted, at the same places as in Kafka.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum GroupEvent {
    /// The leader of a classic group has assigned the partitions.
    ClassicRebalance,
    /// A consumer group has begun a new epoch, because of a heartbeat. Members that only leave are not counted.
    ConsumerRebalance,
    /// The same for a share group.
    ShareRebalance,
    /// The same for a streams group.
    StreamsRebalance,
    /// An offset was committed, also in a transaction.
    OffsetCommit,
    /// An offset was deleted because it was not used for long.
    OffsetExpiration,
    /// An offset was deleted by a request for it. Those that are deleted with their group are not counted.
    OffsetDeletion,
}

impl GroupEvent {
    /// Every kind of event.
    pub const ALL: [Self; 7] = [
        Self::ClassicRebalance,
        Self::ConsumerRebalance,
        Self::ShareRebalance,
        Self::StreamsRebalance,
        Self::OffsetCommit,
        Self::OffsetExpiration,
        Self::OffsetDeletion,
    ];
}

/// Counts events. All shards of a broker share one, so that a count remains when another broker takes over a shard.
#[derive(Debug, Default)]
pub struct GroupActivity {
    meters: [Mutex<Meter>; GroupEvent::ALL.len()],
}

#[derive(Debug, Default)]
struct Meter {
    count: u64,
    recent: Recent,
}

impl GroupActivity {
    pub(crate) fn note(&self, event: GroupEvent, count: usize, now: Now) {
        if count > 0 {
            let mut meter = self.meters[event as usize].lock();
            meter.count += count as u64;
            meter.recent.record(uptime(now.uptime_ms), count as f64);
        }
    }

    /// How many events there were since the start of the broker, and how many for each second of the last minute.
    pub fn read(&self, event: GroupEvent, uptime_ms: i64) -> (u64, f64) {
        let meter = self.meters[event as usize].lock();
        (meter.count, meter.recent.per_second(uptime(uptime_ms)))
    }
}

fn uptime(uptime_ms: i64) -> Duration {
    Duration::from_millis(uptime_ms.unsigned_abs())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::classic::fixture::Fixture as Classic;
    use crate::consumer::fixture::Fixture as Consumer;

    #[test]
    fn a_rebalance_of_a_classic_group_counts_when_its_leader_has_assigned() {
        let count = |fixture: &Classic| {
            fixture.shard.groups().activity.read(GroupEvent::ClassicRebalance, fixture.now_ms).0
        };
        assert_eq!(count(&Classic::generation_of(&["a", "b"])), 0);
        assert_eq!(count(&Classic::stable(&["a", "b"])), 1);
    }

    #[test]
    fn a_rebalance_of_a_consumer_group_counts_when_a_member_joins() {
        let mut fixture = Consumer::with_topic("t", 4);
        for (name, expect) in [("a", 1), ("b", 2), ("a", 2)] {
            fixture.heartbeat(name);
            let now_ms = fixture.now().uptime_ms;
            let activity = &fixture.shard.groups().activity;
            assert_eq!(activity.read(GroupEvent::ConsumerRebalance, now_ms).0, expect, "{name}");
        }
    }
}
