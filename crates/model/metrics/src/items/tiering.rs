//! What a broker with tiered storage does (KIP-963). Series without a topic are the sums of all topics.

use crate::Unit::{Bytes, Count, Seconds};

const TOPIC: &[&str] = &["topic"];
const PARTITION: &[&str] = &["topic", "partition"];

items! {
    COPY_BYTES = rate("kafka_server_BrokerTopicMetrics_RemoteCopyBytes_total", TOPIC, Bytes, "bytes of the segments that were copied to remote storage");
    COPIES = rate("kafka_server_BrokerTopicMetrics_RemoteCopyRequests_total", TOPIC, Count, "copies of segments that have begun");
    FAILED_COPIES = rate("kafka_server_BrokerTopicMetrics_RemoteCopyErrors_total", TOPIC, Count, "copies that have failed");
    FETCH_BYTES = rate("kafka_server_BrokerTopicMetrics_RemoteFetchBytes_total", TOPIC, Bytes, "bytes from remote storage that were sent to consumers");
    FETCHES = rate("kafka_server_BrokerTopicMetrics_RemoteFetchRequests_total", TOPIC, Count, "downloads of records for consumers");
    FAILED_FETCHES = rate("kafka_server_BrokerTopicMetrics_RemoteFetchErrors_total", TOPIC, Count, "such downloads that have failed");
    DELETIONS = rate("kafka_server_BrokerTopicMetrics_RemoteDeleteRequests_total", TOPIC, Count, "attempts to delete a segment from remote storage");
    FAILED_DELETIONS = rate("kafka_server_BrokerTopicMetrics_RemoteDeleteErrors_total", TOPIC, Count, "such attempts that have failed");
    REBUILDS = rate("kafka_server_BrokerTopicMetrics_BuildRemoteLogAuxStateRequests_total", TOPIC, Count, "attempts of a follower to start where remote storage ends");
    FAILED_REBUILDS = rate("kafka_server_BrokerTopicMetrics_BuildRemoteLogAuxStateErrors_total", TOPIC, Count, "such attempts that have failed");
    COPY_LAG_BYTES = gauge("kafka_server_BrokerTopicMetrics_RemoteCopyLagBytes", TOPIC, Bytes, "bytes of the closed segments that are not copied yet");
    COPY_LAG_SEGMENTS = gauge("kafka_server_BrokerTopicMetrics_RemoteCopyLagSegments", TOPIC, Count, "closed segments that are not copied yet");
    DELETE_LAG_BYTES = gauge("kafka_server_BrokerTopicMetrics_RemoteDeleteLagBytes", TOPIC, Bytes, "bytes of the segments that wait for their deletion from remote storage");
    DELETE_LAG_SEGMENTS = gauge("kafka_server_BrokerTopicMetrics_RemoteDeleteLagSegments", TOPIC, Count, "segments that wait for their deletion from remote storage");
    SEGMENTS = gauge("kafka_server_BrokerTopicMetrics_RemoteLogMetadataCount", TOPIC, Count, "segments in remote storage, of the partitions that this broker leads");
    SIZE = gauge("kafka_server_BrokerTopicMetrics_RemoteLogSizeBytes", TOPIC, Bytes, "bytes of these segments, before the compression of the store");
    RETENTION_PERCENT = gauge("kafka_log_remote_RemoteLogManager_RetentionSizeInPercent", PARTITION, Count, "the size of a partition in percent of retention.bytes, if that is set");
    LOCAL_RETENTION_PERCENT = gauge("kafka_log_remote_RemoteLogManager_LocalRetentionSizeInPercent", PARTITION, Count, "the size of its local log in percent of local.retention.bytes, if that is set");
    WAITING_READS = gauge("org_apache_kafka_storage_internals_log_RemoteStorageThreadPool_RemoteLogReaderTaskQueueSize", &[], Count, "downloads for consumers that wait or run");
    CACHE_BYTES = gauge("milena_remote_cache_bytes", &[], Bytes, "what downloaded records take of the local disks");
    CLEANINGS = counter("milena_remote_cleanings_total", TOPIC, Count, "compactions of a partition in remote storage that have finished");
    STORE_WRITES = counter("milena_remote_write_requests_total", TOPIC, Count, "requests that write to object storage or list it, for the partitions that are on this broker");
    STORE_READS = counter("milena_remote_read_requests_total", TOPIC, Count, "requests that read from object storage, for the same");
    UPLOADED_BYTES = counter("milena_remote_uploaded_bytes_total", TOPIC, Bytes, "bytes in the former");
    DOWNLOADED_BYTES = counter("milena_remote_downloaded_bytes_total", TOPIC, Bytes, "bytes that the latter have returned");
    UNSAVED_AGE = gauge("milena_backup_unsaved_age_seconds", &[], Seconds, "age of the oldest record that is not in the backup yet, of the diskless and archived partitions that this broker leads; 0 if there is none");
    CATALOG_AGE = gauge("milena_backup_catalog_age_seconds", &[], Seconds, "age of the newest catalog that this broker knows of; the lowest value of all brokers counts");
    BACKUP_FAULTS = gauge("milena_backup_faults", &[], Count, "failures that stop the backup on this broker: the cluster does not own its objects, or a lost log waits");
}
