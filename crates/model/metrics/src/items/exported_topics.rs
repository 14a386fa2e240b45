//! The metrics of kafka_exporter, which asks a cluster from outside. Here, each series comes from one node: the leader of the partition,
//! or the coordinator of the group. Sums over all nodes have the same values as with kafka_exporter, which lacks share groups.

use crate::Unit::{Count, Flag, Information, Offset, Seconds};

const TOPIC: &[&str] = &["topic"];
const PARTITION: &[&str] = &["topic", "partition"];
const GROUP: &[&str] = &["consumergroup"];
const GROUP_PARTITION: &[&str] = &["consumergroup", "topic", "partition"];

items! {
    BROKERS = gauge("kafka_brokers", &[], Count, "brokers that are not fenced; from the one with the lowest id");
    BROKER_INFO = gauge("kafka_broker_info", &["id", "address"], Information, "a broker and its address");
    TOPIC_PARTITIONS = gauge("kafka_topic_partitions", TOPIC, Count, "partitions of a topic; from the leader of partition 0");
    CURRENT_OFFSET = gauge("kafka_topic_partition_current_offset", PARTITION, Offset, "offset up to which consumers can read");
    OLDEST_OFFSET = gauge("kafka_topic_partition_oldest_offset", PARTITION, Offset, "first offset that consumers can read");
    LEADER = gauge("kafka_topic_partition_leader", PARTITION, Information, "id of the node that leads the partition");
    REPLICAS = gauge("kafka_topic_partition_replicas", PARTITION, Count, "replicas of a partition");
    IN_SYNC_REPLICAS = gauge("kafka_topic_partition_in_sync_replica", PARTITION, Count, "replicas of a partition that are in sync");
    UNDER_REPLICATED = gauge("kafka_topic_partition_under_replicated_partition", PARTITION, Flag, "replicas are missing or not in sync");
    LEADER_IS_PREFERRED = gauge("kafka_topic_partition_leader_is_preferred", PARTITION, Flag, "the first replica leads");
    GROUP_MEMBERS = gauge("kafka_ConsumerGroup_members", GROUP, Count, "members of a group");
    GROUP_OFFSET = gauge("kafka_ConsumerGroup_current_offset", GROUP_PARTITION, Offset, "offset that a group has committed; of a share group, the offset of its first open record");
    GROUP_LAG = gauge("kafka_ConsumerGroup_lag", GROUP_PARTITION, Count, "records that a group has not processed yet, according to its committed offset; of a share group, its open records");
    GROUP_LAG_SECONDS = gauge("kafka_ConsumerGroup_lag_seconds", GROUP_PARTITION, Seconds, "age of the first record that a group has not processed yet; 0 if there is none");
}
