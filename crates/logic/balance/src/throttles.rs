//! The settings that limit the rate at which moves copy records (KIP-73).

use std::collections::BTreeMap;

use metadata::{ConfigResource, MetadataImage};
use types::TopicName;

use crate::Move;

/// The settings of brokers: the bytes a second that leaders send, and that followers fetch.
pub const THROTTLED_RATES: [&str; 2] =
    ["leader.replication.throttled.rate", "follower.replication.throttled.rate"];

/// The settings of topics: the replicas that send, and those that fetch.
pub const THROTTLED_REPLICAS: [&str; 2] =
    ["leader.replication.throttled.replicas", "follower.replication.throttled.replicas"];

/// The values of [`THROTTLED_REPLICAS`] for these moves, by topic. Moves that copy nothing need none.
pub fn throttled_replicas<'a>(moves: impl IntoIterator<Item = &'a Move>) -> BTreeMap<TopicName, [String; 2]> {
    let mut topics: BTreeMap<TopicName, [Vec<String>; 2]> = BTreeMap::new();
    for it in moves.into_iter().filter(|it| it.adding().next().is_some()) {
        let [senders, fetchers] = topics.entry(it.partition.topic.clone()).or_default();
        senders.extend(it.from.iter().map(|id| format!("{}:{id}", it.partition.partition)));
        fetchers.extend(it.adding().map(|id| format!("{}:{id}", it.partition.partition)));
    }
    // The metadata log takes no longer values.
    let value = |list: Vec<String>| {
        Some(list.join(",")).filter(|it| it.len() <= 32_767).unwrap_or_else(|| "*".to_owned())
    };
    topics.into_iter().map(|(topic, lists)| (topic, lists.map(value))).collect()
}

/// Whether the default rates of all brokers are `rate`, as continuous balancing sets them.
pub fn has_own_rates(image: &MetadataImage, rate: u64) -> bool {
    let settings = image.configs.of(&ConfigResource::broker_defaults());
    THROTTLED_RATES.iter().all(|key| settings.get(*key) == Some(&rate.to_string()))
}
