//! What clients write and read, by topic and in all.

use std::collections::BTreeMap;

use ::metrics::Page;
use ::metrics::items::{exported_topics as exported, topics};
use metadata::MetadataImage;
use types::{NodeId, PartitionIndex, TopicName};

use crate::partition::TrafficCounts;
use crate::partitions::Partitions;

pub(super) fn write(partitions: &Partitions, image: &MetadataImage, page: &mut Page) {
    // The former counts are read last: a partition that is removed meanwhile counts twice for a moment, not never.
    let mut by_topic: BTreeMap<TopicName, TrafficCounts> = BTreeMap::new();
    let mut all = TrafficCounts::default();
    for partition in partitions.all() {
        let counts = partition.traffic().counts();
        *by_topic.entry(partition.name().topic.clone()).or_default() += counts;
        all += counts;
    }
    let former = partitions.former_traffic();
    all += former.all;
    for (topic, counts) in former.by_topic {
        // A topic that has no partition here any more has no series, as in Kafka.
        if let Some(known) = by_topic.get_mut(&topic) {
            *known += counts;
        }
    }
    write_counts("", &all, page);
    page.add(&topics::REPLICATION_BYTES_IN, &[], all.replication_bytes_in);
    page.add(&topics::REPLICATION_BYTES_OUT, &[], all.replication_bytes_out);
    for (topic, counts) in &by_topic {
        write_counts(topic, counts, page);
    }
    write_cluster(partitions.metadata().node_id(), image, page);
}

fn write_counts(topic: &str, counts: &TrafficCounts, page: &mut Page) {
    for (metric, count) in [
        (&topics::MESSAGES_IN, counts.messages_in),
        (&topics::BYTES_IN, counts.bytes_in),
        (&topics::BYTES_OUT, counts.bytes_out),
        (&topics::BYTES_REJECTED, counts.bytes_rejected),
        (&topics::PRODUCE_REQUESTS, counts.produces),
        (&topics::FAILED_PRODUCE_REQUESTS, counts.failed_produces),
        (&topics::FETCH_REQUESTS, counts.fetches),
        (&topics::FAILED_FETCH_REQUESTS, counts.failed_fetches),
    ] {
        page.add(metric, &[topic], count);
    }
}

/// What each broker knows. One of them writes it, so that sums over all nodes are right.
fn write_cluster(node: NodeId, image: &MetadataImage, page: &mut Page) {
    for topic in image.topics.iter() {
        let first = topic.partition(PartitionIndex(0));
        if first.is_some_and(|first| first.leader == Some(node)) {
            page.add(&exported::TOPIC_PARTITIONS, &[&topic.name], topic.partitions.len());
        }
    }
    if image.cluster.unfenced_brokers().next().is_some_and(|first| first.id == node) {
        page.add(&exported::BROKERS, &[], image.cluster.unfenced_brokers().count());
        for broker in image.cluster.unfenced_brokers() {
            let address = broker.listeners.values().next();
            let address = address.map_or_else(String::new, |it| format!("{}:{}", it.host, it.port));
            page.add(&exported::BROKER_INFO, &[&broker.id.to_string(), &address], 1_u64);
        }
    }
}
