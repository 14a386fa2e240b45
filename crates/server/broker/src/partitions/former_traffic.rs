//! What clients did with partitions that this broker does not host any more: the counters of their topics must not decrease.

use std::collections::BTreeMap;

use types::TopicName;

use crate::partition::TrafficCounts;

/// The last counts of partitions that were removed.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct FormerTraffic {
    /// Of topics that still existed.
    pub(crate) by_topic: BTreeMap<TopicName, TrafficCounts>,
    /// Of all.
    pub(crate) all: TrafficCounts,
}

impl FormerTraffic {
    /// Adds a partition. If its topic was deleted, a new one with this name begins at zero.
    pub(super) fn add(&mut self, topic: &TopicName, counts: TrafficCounts, topic_exists: bool) {
        self.all += counts;
        match topic_exists {
            true => *self.by_topic.entry(topic.clone()).or_default() += counts,
            false => _ = self.by_topic.remove(topic),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_deleted_topic_is_forgotten_and_still_counts_in_all() {
        let mut former = FormerTraffic::default();
        let counts = TrafficCounts { bytes_in: 5, ..Default::default() };
        former.add(&"t".into(), counts, true);
        assert_eq!(former.by_topic[&TopicName::from("t")].bytes_in, 5);
        former.add(&"t".into(), counts, false);
        assert_eq!((former.by_topic.len(), former.all.bytes_in), (0, 10));
    }
}
