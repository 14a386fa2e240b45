//! Requests by API: Kafka's `kafka.network:type=RequestMetrics`.

use crate::Unit::{Count, Milliseconds, Seconds};

const REQUEST: &[&str] = &["request"];
const QUANTILE: &[&str] = &["request", "quantile"];

items! {
    REQUESTS = rate("kafka_network_RequestMetrics_requests_total", &["request", "version"], Count, "requests completed, by API and version");
    ERRORS = rate("kafka_network_RequestMetrics_errors_total", &["request", "error"], Count, "error codes in responses; NONE is success. A response can contain several");
    TOTAL_TIME = gauge("kafka_network_RequestMetrics_TotalTimeMs", QUANTILE, Milliseconds, "time from a request's arrival until its response is ready");
    TOTAL_TIME_COUNT = counter("kafka_network_RequestMetrics_TotalTimeMs_count", REQUEST, Count, "requests in totaltimems");
    QUEUE_TIME = gauge("kafka_network_RequestMetrics_RequestQueueTimeMs", QUANTILE, Milliseconds, "part of it: until the handler starts");
    QUEUE_TIME_COUNT = counter("kafka_network_RequestMetrics_RequestQueueTimeMs_count", REQUEST, Count, "requests in requestqueuetimems");
    LOCAL_TIME = gauge("kafka_network_RequestMetrics_LocalTimeMs", QUANTILE, Milliseconds, "part of it: in the handler");
    LOCAL_TIME_COUNT = counter("kafka_network_RequestMetrics_LocalTimeMs_count", REQUEST, Count, "requests in localtimems");
    REMOTE_TIME = gauge("kafka_network_RequestMetrics_RemoteTimeMs", QUANTILE, Milliseconds, "part of it: waiting for records, replicas or other nodes");
    REMOTE_TIME_COUNT = counter("kafka_network_RequestMetrics_RemoteTimeMs_count", REQUEST, Count, "requests in remotetimems");
    SEND_TIME = gauge("kafka_network_RequestMetrics_ResponseSendTimeMs", QUANTILE, Milliseconds, "time until a client has taken its response; 0 if its socket had room");
    SEND_TIME_COUNT = counter("kafka_network_RequestMetrics_ResponseSendTimeMs_count", REQUEST, Count, "requests in responsesendtimems");
    DURATION = histogram("milena_request_duration_seconds", &["request", "stage"], Seconds, "the same times as a histogram, for quantiles over several nodes");
}
