//! How many records and bytes some partitions have. Only its leader can tell the size of a partition, so the size of a partition without a
//! leader is estimated from the other partitions of its topic.

use std::collections::BTreeMap;

use client::admin::{Admin, ReplicaFilter};
use terminal::output::words;
use types::TopicPartition;

use super::{Holdings, topic_names};
use crate::connect::with_short_timeouts;
use crate::extent;

/// The records and the bytes of the partitions whose leaders have answered.
type Sizes = BTreeMap<TopicPartition, [i64; 2]>;

/// The total size of `partitions`, such as `12 records, 1.2 kB`. The text says what is estimated or unknown. `holdings` has their topics.
pub async fn size_in_words(admin: &Admin, holdings: &Holdings, partitions: &[TopicPartition]) -> String {
    let admin = &with_short_timeouts(admin);
    let topics = topic_names(partitions);
    let is_meant = |name: &TopicPartition| topics.binary_search_by(|it| it.as_str().cmp(&name.topic)).is_ok();
    let led = holdings.iter().filter(|(name, held)| held.partition.leader.is_some() && is_meant(name));
    let led: Vec<TopicPartition> = led.map(|(name, _)| name.clone()).collect();
    let extents = extent::of_partitions(admin, led.iter().cloned()).await.unwrap_or_default();
    let mut sizes = Sizes::new();
    for (node, directories) in
        admin.describe_log_dirs_by_broker(ReplicaFilter::Of(&led)).await.unwrap_or_default()
    {
        for (name, replica) in directories.unwrap_or_default().into_iter().flat_map(|it| it.partitions) {
            if let Some(extent) = extents.get(&name)
                && holdings[&name].partition.leader == Some(node)
                && !replica.is_future
            {
                sizes.insert(name, [extent.records(), replica.bytes]);
            }
        }
    }
    in_words(&sizes, partitions)
}

fn in_words(sizes: &Sizes, partitions: &[TopicPartition]) -> String {
    let sum = |a: [i64; 2], b: [i64; 2]| [a[0].saturating_add(b[0]), a[1].saturating_add(b[1])];
    let mut topics: BTreeMap<&str, ([i64; 2], i64)> = BTreeMap::new();
    for (name, size) in sizes {
        let (total, count) = topics.entry(&name.topic).or_default();
        (*total, *count) = (sum(*total, *size), *count + 1);
    }
    let (mut total, mut is_estimate, mut unknown) = ([0, 0], false, 0);
    for name in partitions {
        match (sizes.get(name), topics.get(&*name.topic)) {
            (Some(size), _) => total = sum(total, *size),
            // Empty partitions are no measure for another one, which may have got all records of the topic.
            (None, Some((of_topic, count))) if of_topic[0] >= *count => {
                total = sum(total, of_topic.map(|amount| amount / count));
                is_estimate = true;
            }
            (None, _) => unknown += 1,
        }
    }
    if unknown == partitions.len() {
        return "an unknown number of records and bytes, because no leader reports them".to_owned();
    }
    let mut text = format!("{}, {}", words::counted(total[0], "record"), words::bytes(total[1]));
    if is_estimate {
        text = format!("about {text}, estimated from the other partitions of the same topic");
    }
    if unknown > 0 {
        text += &format!(", and {} of unknown size", words::counted(unknown, "partition"));
    }
    text
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_size_that_no_leader_reports_is_never_told_as_exact_or_as_zero() {
        let name = |topic: &str, index: i32| TopicPartition::new(topic, index);
        let sizes =
            Sizes::from([(name("t", 0), [10, 100]), (name("t", 1), [30, 500]), (name("u", 0), [0, 0])]);
        assert_eq!(in_words(&sizes, &[name("t", 0), name("t", 1)]), "40 records, 600 B");
        assert!(in_words(&sizes, &[name("t", 2)]).starts_with("about 20 records, 300 B, estimated"));
        assert!(in_words(&sizes, &[name("u", 1)]).starts_with("an unknown number"));
        assert_eq!(
            in_words(&sizes, &[name("t", 0), name("v", 0)]),
            "10 records, 100 B, and 1 partition of unknown size"
        );
    }
}
