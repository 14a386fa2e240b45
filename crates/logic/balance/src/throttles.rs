//! The settings that limit the rate at which moves copy records (KIP-73).

use std::collections::BTreeMap;

use metadata::{ConfigResource, MetadataImage};
use types::{ColdCollect, NodeId, TopicName, TopicPartition};

use crate::Move;

/// The broker settings that limit replication traffic in bytes per second: first for leaders, then for followers.
pub const THROTTLED_RATES: [&str; 2] =
    ["leader.replication.throttled.rate", "follower.replication.throttled.rate"];

/// The broker setting that limits copying between the log directories of one broker, in bytes per second (KIP-113).
pub const DIRECTORY_RATE: &str = "replica.alter.log.dirs.io.max.bytes.per.second";

/// All broker settings that limit the rate of moves.
pub const BROKER_RATES: [&str; 3] = [THROTTLED_RATES[0], THROTTLED_RATES[1], DIRECTORY_RATE];

/// The topic settings that list the throttled replicas: first on the leader side, then on the follower side.
pub const THROTTLED_REPLICAS: [&str; 2] =
    ["leader.replication.throttled.replicas", "follower.replication.throttled.replicas"];

/// The entries of [`THROTTLED_REPLICAS`] by topic. An entry is `PARTITION:BROKER`.
#[derive(Debug, Default)]
pub struct ThrottleLists(pub BTreeMap<TopicName, [Vec<String>; 2]>);

impl ThrottleLists {
    /// Adds the replicas of a partition: `senders` to the leader-side list, and `fetchers` to the follower-side list.
    pub fn add(&mut self, partition: &TopicPartition, senders: &[NodeId], fetchers: &[NodeId]) {
        let lists = self.0.entry(partition.topic.clone()).or_default();
        for (list, brokers) in lists.iter_mut().zip([senders, fetchers]) {
            list.extend(brokers.iter().map(|broker| format!("{}:{broker}", partition.partition)));
        }
    }
}

/// The values of [`THROTTLED_REPLICAS`] for these moves, by topic. A move that copies nothing needs no throttle.
pub fn throttled_replicas<'a>(moves: impl IntoIterator<Item = &'a Move>) -> BTreeMap<TopicName, [String; 2]> {
    let mut lists = ThrottleLists::default();
    for planned in moves {
        let fetchers: Vec<NodeId> = planned.adding().collect();
        if !fetchers.is_empty() {
            lists.add(&planned.partition, &planned.from, &fetchers);
        }
    }
    // A config value in the metadata log has at most 32,767 bytes. A longer list is replaced by `*`, which throttles all replicas of the
    // topic.
    let value = |list: Vec<String>| {
        Some(list.join(",")).filter(|value| value.len() <= 32_767).unwrap_or_else(|| "*".to_owned())
    };
    lists.0.into_iter().map(|(topic, lists)| (topic, lists.map(value))).cold_collect()
}

/// Whether the throttle rates in the cluster look like the ones that continuous balancing sets. They do if the cluster-wide defaults of
/// both [`THROTTLED_RATES`] equal `rate`, the rate that is configured for continuous balancing.
pub fn has_own_rates(image: &MetadataImage, rate: u64) -> bool {
    let settings = image.configs.of(&ConfigResource::broker_defaults());
    THROTTLED_RATES.iter().all(|key| settings.get(*key) == Some(&rate.to_string()))
}
