//! Errors in the words of librdkafka and of the C library.

use client::ClientError;
use types::ErrorCode;

pub(crate) const TRANSPORT: &str = "Local: Broker transport failure";
pub(crate) const ALL_DOWN: &str = "Local: All broker connections are down";
pub(crate) const TIMED_OUT: &str = "Local: Timed out";
pub(crate) const UNKNOWN_PARTITION: &str = "Local: Unknown partition";
pub(crate) const INVALID: &str = "Local: Invalid argument or configuration";

/// The codes that can end one of kcat's requests.
const CODES: [(i16, &str); 34] = [
    (1, "Offset out of range"),
    (2, "Invalid message"),
    (3, "Unknown topic or partition"),
    (5, "Leader not available"),
    (6, "Not leader for partition"),
    (7, "Request timed out"),
    (9, "Replica not available"),
    (10, "Message size too large"),
    (15, "Coordinator not available"),
    (17, "Invalid topic"),
    (18, "Message batch larger than configured server segment size"),
    (19, "Not enough in-sync replicas"),
    (20, "Message(s) written to insufficient number of in-sync replicas"),
    (23, "Inconsistent group protocol"),
    (24, "Invalid group.id"),
    (26, "Invalid session timeout"),
    (29, "Topic authorization failed"),
    (30, "Group authorization failed"),
    (31, "Cluster authorization failed"),
    (32, "Invalid timestamp"),
    (35, "API version not supported"),
    (38, "Invalid replication factor"),
    (42, "Invalid request"),
    (44, "Policy violation"),
    (47, "Producer attempted an operation with an old epoch"),
    (
        50,
        "Transaction timeout is larger than the maximum value allowed by the broker's max.transaction.timeout.ms",
    ),
    (53, "Transactional Id authorization failed"),
    (56, "Disk error when trying to access log file on disk"),
    (72, "No matching listener"),
    (76, "Unsupported compression type"),
    (81, "Consumer group has reached maximum size"),
    (82, "Static consumer fenced by other consumer with same group.instance.id"),
    (87, "Broker failed to validate record"),
    (90, "There is a newer producer with the same transactionalId which fences the current one"),
];

pub(crate) fn of_code(code: ErrorCode) -> String {
    match CODES.iter().find(|(number, _)| *number == code.code()) {
        Some((_, text)) => format!("Broker: {text}"),
        None if code == ErrorCode::UnknownServerError => "Unknown broker error".to_owned(),
        None => format!("Broker: {code}"),
    }
}

/// Errors that librdkafka does not have keep their own words.
pub(crate) fn of_client(error: &ClientError) -> String {
    let text = match error {
        _ if error.is_login_refused() => "Local: Authentication failure",
        _ if error.is_tls_failure() => "Local: SSL error",
        ClientError::Unreachable { .. } | ClientError::Disconnected { .. } => TRANSPORT,
        ClientError::Timeout { .. } | ClientError::CallTimeout { .. } => TIMED_OUT,
        ClientError::DeliveryTimeout { .. } | ClientError::BufferExhausted { .. } => {
            "Local: Message timed out"
        }
        ClientError::NoSuchPartition { .. } => UNKNOWN_PARTITION,
        ClientError::TransactionAborted => "Local: Purged in queue",
        _ => return error.code().map_or_else(|| error.to_string(), of_code),
    };
    text.to_owned()
}

/// Without the number that Rust adds.
pub(crate) fn of_system(error: &std::io::Error) -> String {
    let text = error.to_string();
    text.split_once(" (os error").map_or(text.as_str(), |(words, _)| words).to_owned()
}
