//! The settings that limit the rate at which moves copy records (KIP-73).
//!
//! A topic may have a list of throttled replicas of its own. Moves add their entries to that list with a leading zero: `03:1` is
//! partition 3 on broker 1. Brokers ignore the zero. It tells the command or the controller that ends the moves which entries to remove.

use std::collections::{BTreeMap, BTreeSet};

use metadata::{ConfigResource, MetadataImage};
use types::{NodeId, TopicName, TopicPartition};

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

/// The maximum length of a config value in the metadata log.
const VALUE_BYTES_MAX: usize = 32_767;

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

/// The entries of [`THROTTLED_REPLICAS`] for these moves, by topic. A move that copies nothing needs no throttle.
pub fn throttled_replicas<'a>(
    moves: impl IntoIterator<Item = &'a Move>,
) -> BTreeMap<TopicName, [Vec<String>; 2]> {
    let mut lists = ThrottleLists::default();
    for planned in moves {
        let fetchers: Vec<NodeId> = planned.adding().collect();
        if !fetchers.is_empty() {
            lists.add(&planned.partition, &planned.from, &fetchers);
        }
    }
    lists.0
}

/// Adds the `entries` of moves to `list`, a value of one of the [`THROTTLED_REPLICAS`]. The list `*` has all replicas, and stays as it is.
///
/// If the combined list is too long for a config value, the function returns `*`. The exception is a `list` with entries of the topic's
/// own: these entries are kept, and only as many of the new `entries` are added as fit.
pub fn extended_throttle_list(list: &str, entries: &[String]) -> String {
    let mut extended = list.to_owned();
    if list.trim() == "*" {
        return extended;
    }
    let known: BTreeSet<&str> = list.split(',').filter_map(|entry| entry.strip_prefix('0')).collect();
    for entry in entries.iter().filter(|entry| !known.contains(entry.as_str())) {
        let prefix = if extended.is_empty() { "0" } else { ",0" };
        if extended.len() + prefix.len() + entry.len() > VALUE_BYTES_MAX {
            return if split_throttle_list(list).0.is_empty() { "*".to_owned() } else { extended };
        }
        extended.extend([prefix, entry]);
    }
    extended
}

/// Splits a value of one of the [`THROTTLED_REPLICAS`] into two lists: the topic's own entries, and the entries that moves have added.
pub fn split_throttle_list(list: &str) -> (String, String) {
    let is_of_move = |entry: &&str| matches!(entry.as_bytes(), [b'0', b'0'..=b'9', ..]);
    let (of_moves, own): (Vec<&str>, Vec<&str>) = list.split(',').partition(is_of_move);
    (own.join(","), of_moves.join(","))
}

/// Whether the throttle rates in the cluster look like the ones that continuous balancing sets. They do if the cluster-wide defaults of
/// both [`THROTTLED_RATES`] equal `rate`, the rate that is configured for continuous balancing.
pub fn has_own_rates(image: &MetadataImage, rate: u64) -> bool {
    let settings = image.configs.of(&ConfigResource::broker_defaults());
    THROTTLED_RATES.iter().all(|key| settings.get(*key) == Some(&rate.to_string()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_topics_own_list_is_as_it_was_without_the_entries_of_moves() {
        let entries = ["0:1", "10:2"].map(str::to_owned);
        for (own, expected) in [("", "00:1,010:2"), ("0:1, 7:3", "0:1, 7:3,00:1,010:2"), ("*", "*")] {
            let extended = extended_throttle_list(own, &entries);
            assert_eq!(extended, expected);
            assert_eq!(extended_throttle_list(&extended, &entries), expected, "no entry is added twice");
            assert_eq!(split_throttle_list(&extended).0, own);
        }
    }

    #[test]
    fn too_many_entries_do_not_replace_a_topics_own_list() {
        let entries: Vec<String> = (0..9_000).map(|partition| format!("{partition}:1")).collect();
        assert_eq!(extended_throttle_list("", &entries), "*");
        let extended = extended_throttle_list("0:1", &entries);
        assert!((32_000..=VALUE_BYTES_MAX).contains(&extended.len()));
        assert_eq!(split_throttle_list(&extended).0, "0:1");
    }
}
