//! Refusals of a Connect worker that share their HTTP status with others, so that only the message tells their cause.
//!
//! Milena's worker writes these messages here, and commands read them here. The words in the constants are those of Java's workers,
//! and other tools look for them, too; all other words may change.

const EXISTS: &str = "already exists";
const TIMED_OUT: &str = "timed out";
const REBALANCE: &str = "rebalance is expected";

/// The message of a 409 for a new connector whose name is taken.
pub fn name_taken(name: &str) -> String {
    format!("Connector {name} {EXISTS}")
}

/// The message of a 500 for a request that has reached its time limit.
pub fn timeout() -> String {
    format!("Request {TIMED_OUT}: the brokers do not respond. A change may still take effect")
}

/// Whether the message of a 500 reports a timeout, so that the request may still take effect.
pub fn means_timeout(message: &str) -> bool {
    message.contains(TIMED_OUT)
}

/// Whether the worker has done nothing because its group rebalances, or because it starts.
pub fn is_temporary(status: u16, message: &str) -> bool {
    match status {
        409 => !message.contains(EXISTS),
        500 => message.contains(REBALANCE),
        // A proxy's 503 has no message, and the request may have reached the worker.
        503 => !message.is_empty(),
        _ => false,
    }
}

/// The literal messages are those of Apache Kafka 4.4.0.
#[cfg(test)]
mod tests {
    use super::*;

    const REBALANCING: &str = "Request cannot be completed because a rebalance is expected";

    #[test]
    fn a_rebalance_passes_and_a_taken_name_does_not() {
        let conflict = "Cannot complete request because of a conflicting operation (e.g. worker rebalance)";
        assert!(is_temporary(409, conflict) && is_temporary(500, REBALANCING));
        assert!(!is_temporary(409, &name_taken("a")) && !is_temporary(409, "Connector a already exists"));
    }

    #[test]
    fn a_request_is_not_repeated_after_a_timeout() {
        for message in [&timeout(), "Request timed out"] {
            assert!(means_timeout(message) && !is_temporary(500, message), "{message}");
        }
        assert!(!means_timeout(REBALANCING));
    }
}
