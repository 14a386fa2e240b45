//! The controller and the metadata quorum: Kafka's `kafka.controller:type=KafkaController` and `kafka.server:type=raft-metrics` and
//! `raft-channel-metrics`.

use crate::Unit::{Bytes, Count, Flag, Information, Milliseconds, Offset, PerSecond};

items! {
    ACTIVE = gauge("kafka_controller_KafkaController_ActiveControllerCount", &[], Flag, "this node is the active controller. The sum over all nodes has to be 1");
    ACTIVE_BROKERS = gauge("kafka_controller_KafkaController_ActiveBrokerCount", &[], Count, "registered brokers that are not fenced");
    FENCED_BROKERS = gauge("kafka_controller_KafkaController_FencedBrokerCount", &[], Count, "registered brokers that are fenced: they are not running, or not ready");
    TOPICS = gauge("kafka_controller_KafkaController_GlobalTopicCount", &[], Count, "topics of the cluster");
    PARTITIONS = gauge("kafka_controller_KafkaController_GlobalPartitionCount", &[], Count, "partitions of the cluster");
    OFFLINE_PARTITIONS = gauge("kafka_controller_KafkaController_OfflinePartitionsCount", &[], Count, "partitions without a leader: nobody can read or write them");
    IMBALANCED = gauge("kafka_controller_KafkaController_PreferredReplicaImbalanceCount", &[], Count, "partitions that are not led by their first replica");
    UNCLEAN_ELECTIONS = rate("kafka_controller_ControllerStats_UncleanLeaderElections_total", &[], Count, "elections of a leader that may be missing records: acknowledged records may be lost");
    LAST_APPLIED = gauge("kafka_controller_KafkaController_LastAppliedRecordOffset", &[], Offset, "offset of the last metadata record that this node has applied");
    RAFT_LEADER = gauge("kafka_server_RaftMetrics_current_leader", &[], Information, "id of the active controller; -1 if none is known");
    RAFT_EPOCH = gauge("kafka_server_RaftMetrics_current_epoch", &[], Count, "epoch of the metadata quorum; it increases with each election");
    RAFT_VOTE = gauge("kafka_server_RaftMetrics_current_vote", &[], Information, "id of the controller for which this node has voted in this epoch; -1 if there is none");
    RAFT_STATE = gauge("kafka_server_RaftMetrics_current_state", &["current_state"], Information, "role of this node in the metadata quorum");
    RAFT_HIGH_WATERMARK = gauge("kafka_server_RaftMetrics_high_watermark", &[], Offset, "offset up to which the metadata is committed");
    RAFT_LOG_END = gauge("kafka_server_RaftMetrics_log_end_offset", &[], Offset, "offset of the next metadata record on this node");
    RAFT_LOG_END_EPOCH = gauge("kafka_server_RaftMetrics_log_end_epoch", &[], Count, "epoch of the last metadata record on this node");
    RAFT_VOTERS = gauge("kafka_server_RaftMetrics_number_of_voters", &[], Count, "controllers that vote");
    RAFT_OBSERVERS = gauge("kafka_server_RaftMetrics_number_of_observers", &[], Count, "other nodes that follow the metadata; from the active controller");
    RAFT_APPEND_RATE = gauge("kafka_server_RaftMetrics_append_records_rate", &[], PerSecond, "metadata records that this node writes as the active controller");
    RAFT_FETCH_RATE = gauge("kafka_server_RaftMetrics_fetch_records_rate", &[], PerSecond, "metadata records that this node copies from the active controller");
    COMMIT_LATENCY = gauge("kafka_server_RaftMetrics_commit_latency_avg", &[], Milliseconds, "time until a majority of the controllers has a change of the metadata, divided by its records; NaN if there was none in the last minute");
    COMMIT_LATENCY_MAX = gauge("kafka_server_RaftMetrics_commit_latency_max", &[], Milliseconds, "the longest such time");
    ELECTION_LATENCY = gauge("kafka_server_RaftMetrics_election_latency_avg", &[], Milliseconds, "time from the candidacy of this node until a controller was elected; NaN if there was none in the last minute");
    ELECTION_LATENCY_MAX = gauge("kafka_server_RaftMetrics_election_latency_max", &[], Milliseconds, "the longest such time");
    CHANNEL_REQUESTS = counter("kafka_server_RaftChannelMetrics_request_total", &[], Count, "requests of this node to controllers, for votes and metadata");
    CHANNEL_REQUEST_BYTES = counter("kafka_server_RaftChannelMetrics_outgoing_byte_total", &[], Bytes, "their bytes");
    CHANNEL_RESPONSES = counter("kafka_server_RaftChannelMetrics_response_total", &[], Count, "responses to them");
    CHANNEL_RESPONSE_BYTES = counter("kafka_server_RaftChannelMetrics_incoming_byte_total", &[], Bytes, "their bytes");
}
