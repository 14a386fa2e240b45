//! What clients write and read, by topic: Kafka's `kafka.server:type=BrokerTopicMetrics`. Series without a topic are the sums of all
//! topics, those that were deleted or moved away included.

use crate::Unit::{Bytes, Count};

const TOPIC: &[&str] = &["topic"];

items! {
    MESSAGES_IN = rate("kafka_server_BrokerTopicMetrics_MessagesIn_total", TOPIC, Count, "records appended");
    BYTES_IN = rate("kafka_server_BrokerTopicMetrics_BytesIn_total", TOPIC, Bytes, "bytes appended, compressed as clients sent them");
    BYTES_OUT = rate("kafka_server_BrokerTopicMetrics_BytesOut_total", TOPIC, Bytes, "bytes sent to consumers");
    BYTES_REJECTED = rate("kafka_server_BrokerTopicMetrics_BytesRejected_total", TOPIC, Bytes, "bytes of batches that were larger than allowed");
    PRODUCE_REQUESTS = rate("kafka_server_BrokerTopicMetrics_TotalProduceRequests_total", TOPIC, Count, "batches that clients and coordinators wanted to append");
    FAILED_PRODUCE_REQUESTS = rate("kafka_server_BrokerTopicMetrics_FailedProduceRequests_total", TOPIC, Count, "batches rejected for a reason that should not occur in normal operation, such as too few replicas in sync");
    FETCH_REQUESTS = rate("kafka_server_BrokerTopicMetrics_TotalFetchRequests_total", TOPIC, Count, "reads of partitions for Fetch requests; a request that had to wait reads twice");
    FAILED_FETCH_REQUESTS = rate("kafka_server_BrokerTopicMetrics_FailedFetchRequests_total", TOPIC, Count, "reads that failed because a log is corrupt or its disk fails");
    REPLICATION_BYTES_IN = rate("kafka_server_BrokerTopicMetrics_ReplicationBytesIn_total", &[], Bytes, "bytes copied from leaders on other nodes");
    REPLICATION_BYTES_OUT = rate("kafka_server_BrokerTopicMetrics_ReplicationBytesOut_total", &[], Bytes, "bytes sent to followers on other nodes");
}
