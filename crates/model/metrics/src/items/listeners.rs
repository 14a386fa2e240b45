//! What the connections of a listener do: Kafka's `kafka.server:type=socket-server-metrics`.

use crate::Unit::{Bytes, Count, Seconds};

const LISTENER: &[&str] = &["listener"];

items! {
    CONNECTIONS = gauge("kafka_server_socket_server_metrics_connection_count", LISTENER, Count, "open connections");
    CONNECTIONS_OPENED = counter("kafka_server_socket_server_metrics_connection_creation_total", LISTENER, Count, "connections accepted");
    CONNECTIONS_CLOSED = counter("kafka_server_socket_server_metrics_connection_close_total", LISTENER, Count, "connections closed");
    CONNECTIONS_REJECTED = counter("milena_listener_connections_rejected_total", LISTENER, Count, "connections closed immediately because their address has too many");
    REQUESTS = counter("kafka_server_socket_server_metrics_request_total", LISTENER, Count, "requests received");
    REQUEST_BYTES = counter("kafka_server_socket_server_metrics_incoming_byte_total", LISTENER, Bytes, "bytes received");
    RESPONSES = counter("kafka_server_socket_server_metrics_response_total", LISTENER, Count, "responses sent");
    RESPONSE_BYTES = counter("kafka_server_socket_server_metrics_outgoing_byte_total", LISTENER, Bytes, "bytes sent");
    CERTIFICATE_EXPIRY = gauge("milena_listener_certificate_expiry_timestamp_seconds", LISTENER, Seconds, "when the listener's certificate expires, since the Unix epoch");
}
