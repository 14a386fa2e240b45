//! Which replicas are throttled, and to how many bytes a second (KIP-73).

use types::{NodeId, PartitionIndex};

use crate::broker_layers::BrokerLayers;
use crate::node_key::{NodeKey, Value};

/// The replicas that a topic names by `leader.replication.throttled.replicas`, or by the key of followers.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub enum ThrottledReplicas {
    /// None of the topic.
    #[default]
    None,
    /// All of the topic.
    All,
    /// These partitions on these brokers.
    These(Vec<(PartitionIndex, NodeId)>),
}

impl ThrottledReplicas {
    /// The replicas that a value names which its key takes.
    pub(crate) fn parse(text: &str) -> Self {
        if text == "*" {
            return Self::All;
        }
        let replica = |entry: &str| {
            let (partition, broker) = entry.split_once(':')?;
            Some((PartitionIndex(partition.parse().ok()?), NodeId(broker.parse().ok()?)))
        };
        match text.split(',').filter_map(replica).collect::<Vec<_>>() {
            none if none.is_empty() => Self::None,
            these => Self::These(these),
        }
    }

    /// Whether the replica of this partition on this broker is among them.
    pub fn contains(&self, partition: PartitionIndex, broker: NodeId) -> bool {
        match self {
            Self::None => false,
            Self::All => true,
            Self::These(replicas) => replicas.contains(&(partition, broker)),
        }
    }
}

/// How many bytes a second replication may take from a broker, and bring to it, for throttled replicas.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ReplicationRates {
    /// `leader.replication.throttled.rate`.
    pub leader: u64,
    /// `follower.replication.throttled.rate`.
    pub follower: u64,
    /// `replica.alter.log.dirs.io.max.bytes.per.second`, for all copies between the directories of the broker.
    pub between_directories: u64,
}

impl BrokerLayers<'_> {
    /// The rates of this broker. They can be set while it runs and nowhere else: its file does not count.
    pub fn replication_rates(&self) -> ReplicationRates {
        let rate = |name: &str| {
            let key = NodeKey::of_broker(name).expect("the table has every key that is looked up");
            let layers = [self.dynamic_broker.get(name), self.dynamic_default.get(name)];
            let set = layers.into_iter().flatten().find_map(|text| key.parse(text).ok());
            match set {
                Some(Value::Number(rate)) => u64::try_from(rate).unwrap_or(u64::MAX),
                _ => u64::MAX,
            }
        };
        ReplicationRates {
            leader: rate("leader.replication.throttled.rate"),
            follower: rate("follower.replication.throttled.rate"),
            between_directories: rate("replica.alter.log.dirs.io.max.bytes.per.second"),
        }
    }
}

#[cfg(test)]
mod tests {

    use std::collections::BTreeMap;

    use super::*;
    use crate::Properties;

    #[test]
    fn a_topic_names_replicas_one_by_one_or_all() {
        let contains = |text: &str, partition, broker| {
            ThrottledReplicas::parse(text).contains(PartitionIndex(partition), NodeId(broker))
        };
        assert!(!contains("", 0, 1));
        assert!(contains("*", 7, 8));
        assert!(contains("0:1,2:3", 2, 3));
        assert!(!contains("0:1,2:3", 0, 3), "partition and broker belong together");
    }

    #[test]
    fn the_rate_of_one_broker_counts_before_that_of_all() {
        let set = |pairs: &[(&str, &str)]| -> BTreeMap<String, String> {
            pairs.iter().map(|(name, value)| ((*name).to_owned(), (*value).to_owned())).collect()
        };
        let all = set(&[
            ("leader.replication.throttled.rate", "10"),
            ("follower.replication.throttled.rate", "20"),
        ]);
        let own = set(&[("leader.replication.throttled.rate", "30")]);
        let mut properties = Properties::default();
        properties.set("follower.replication.throttled.rate".to_owned(), "1".to_owned());
        let (none, properties) = (BTreeMap::new(), &properties);
        let rates = |dynamic_default, dynamic_broker| {
            BrokerLayers { properties, dynamic_default, dynamic_broker }.replication_rates()
        };
        assert_eq!(
            rates(&all, &own),
            ReplicationRates { leader: 30, follower: 20, between_directories: u64::MAX }
        );
        assert_eq!(
            rates(&none, &none),
            ReplicationRates { leader: u64::MAX, follower: u64::MAX, between_directories: u64::MAX }
        );
    }
}
