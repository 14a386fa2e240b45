//! The partitions of a broker: Kafka's `kafka.server:type=ReplicaManager` and `kafka.cluster:type=Partition`.

use crate::Unit::{Count, Flag, Offset};

const PARTITION: &[&str] = &["topic", "partition"];

items! {
    PARTITIONS = gauge("kafka_server_ReplicaManager_PartitionCount", &[], Count, "partitions with a replica on this node");
    LEADERS = gauge("kafka_server_ReplicaManager_LeaderCount", &[], Count, "partitions that this node leads");
    UNDER_REPLICATED = gauge("kafka_server_ReplicaManager_UnderReplicatedPartitions", &[], Count, "partitions led here with replicas that are not in sync");
    UNDER_MIN_ISR = gauge("kafka_server_ReplicaManager_UnderMinIsrPartitionCount", &[], Count, "partitions led here with fewer replicas in sync than min.insync.replicas: producers with acks=all are rejected");
    AT_MIN_ISR = gauge("kafka_server_ReplicaManager_AtMinIsrPartitionCount", &[], Count, "partitions led here that reject producers with acks=all if one more replica fails");
    REASSIGNING = gauge("kafka_server_ReplicaManager_ReassigningPartitions", &[], Count, "partitions led here that are moving to other nodes");
    OFFLINE_REPLICAS = gauge("kafka_server_ReplicaManager_OfflineReplicaCount", &[], Count, "replicas of this node whose logs are not available");
    ISR_SHRINKS = rate("kafka_server_ReplicaManager_IsrShrinks_total", &[], Count, "times that replicas have left the ISR of a partition led here");
    ISR_EXPANDS = rate("kafka_server_ReplicaManager_IsrExpands_total", &[], Count, "times that replicas have returned to the ISR of a partition led here");
    FAILED_ISR_UPDATES = rate("kafka_server_ReplicaManager_FailedIsrUpdates_total", &[], Count, "changes of an ISR that the controller has rejected");
    MAX_LAG = gauge("kafka_server_ReplicaFetcherManager_MaxLag", &["clientId"], Count, "records that the follower on this node which is furthest behind its leader has to copy");
    FOLLOWER_LAG = gauge("kafka_server_FetcherLagMetrics_ConsumerLag", &["clientId", "topic", "partition"], Count, "records that the follower on this node has to copy from its leader");
    PARTITION_UNDER_REPLICATED = gauge("kafka_cluster_partition_UnderReplicated", PARTITION, Flag, "this node leads, and replicas are not in sync");
    PARTITION_UNDER_MIN_ISR = gauge("kafka_cluster_partition_UnderMinIsr", PARTITION, Flag, "this node leads, and fewer replicas than min.insync.replicas are in sync");
    PARTITION_AT_MIN_ISR = gauge("kafka_cluster_partition_AtMinIsr", PARTITION, Flag, "this node leads, and exactly min.insync.replicas are in sync");
    PARTITION_REPLICAS = gauge("kafka_cluster_partition_ReplicasCount", PARTITION, Count, "replicas, if this node leads; otherwise 0");
    PARTITION_IN_SYNC = gauge("kafka_cluster_partition_InSyncReplicasCount", PARTITION, Count, "replicas in sync, if this node leads; otherwise 0");
    PARTITION_LAST_STABLE_LAG = gauge("kafka_cluster_partition_LastStableOffsetLag", PARTITION, Offset, "records that read_committed consumers cannot read yet, because of open transactions");
}
